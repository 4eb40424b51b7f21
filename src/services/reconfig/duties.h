// What a healer does for the next epoch (docs/reference/epoch-rules.md, E13): a member's runs an Adopter, and a new key's
// reports when it has caught up.
//
// Thread rule: the executor's thread. The transport outlives the healer.
#pragma once

#include "migration/healer.h"

namespace zef::reconfig {

// `own_rests` tells whether a query would wake the own validator. It is empty if that validator never rests.
void add_epoch_duties(migration::Healer& healer, net::Transport& transport, std::function<bool()> own_rests);

}  // namespace zef::reconfig
