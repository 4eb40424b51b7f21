// proof_of() for many entries. The requests of one chain must be hashed in turn, but those of different chains share the
// lanes of SHA-256. Pure; any thread.
#pragma once

#include "books/account_segment.h"

namespace zef::books {

[[nodiscard]] std::vector<protocol::Proof> proofs_of(const protocol::NetworkId& network,
                                                     std::vector<std::pair<protocol::Uid, Certified>> entries);

}  // namespace zef::books
