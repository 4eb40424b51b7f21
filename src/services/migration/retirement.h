// When a validator that has left the committee may stop (docs/reference/epoch-rules.md, H13). Pure.
#pragma once

#include <span>

#include "protocol/reports.h"

namespace zef::migration {

// The last epoch in which the key had a seat. Empty if it has one in the newest epoch, or never had one.
[[nodiscard]] std::optional<protocol::Epoch> last_epoch_of(const protocol::Network& network,
                                                           const protocol::PublicKey& key);

// Why a validator whose last epoch was `last` must keep running; empty if it may stop. `reports` are those of the members
// of `committee`, by seat.
[[nodiscard]] std::vector<std::string> obstacles_to_stopping(
    const protocol::Network& committee, protocol::Epoch last,
    std::span<const std::optional<protocol::ValidatorReport>> reports);

}  // namespace zef::migration
