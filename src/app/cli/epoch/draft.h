// The changes that `zef epoch draft` makes to an epoch: how flags give them, and how they are shown.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "protocol/epochs.h"

namespace zef::cli {

// What the next epoch changes, a line for each thing.
[[nodiscard]] std::vector<std::string> differences(const protocol::NewEpoch& now, const protocol::NewEpoch& next);

// What `draft` changes of the epoch before. Each text is NAME=..., of a validator that is there, but for `add`.
struct EpochChanges {
  std::vector<std::string> replace;  // NAME=KEY[@ADDRESS]
  std::vector<std::string> add;      // NAME=KEY@ADDRESS
  std::vector<std::string> remove;   // NAME
  std::vector<std::string> address;  // NAME=ADDRESS
  std::vector<std::string> reward;   // NAME=ACCOUNT
  std::vector<std::string> rename;   // NAME=NEW_NAME
  double fees_by = 0;                // percent
  std::optional<std::uint64_t> base, per_byte, per_remote_effect, per_creation, per_instance_account;
};
[[nodiscard]] Result<void> apply(const EpochChanges& changes, protocol::NewEpoch& next);

}  // namespace zef::cli
