// The changes that an operator drafts for the next epoch, as the flags of `zef epoch propose` give them. Pure, except for
// reading the files that the changes name.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "costs/fee_plan.h"
#include "protocol/epochs.h"
#include "reconfig/descriptor.h"

namespace zef::reconfig {

// With the tag and the time that wallets add.
inline constexpr costs::RequestKind tagged_payment{"tagged payment", 114, 1, 0, 0};

// NAME is that of a validator in the current epoch, or of one that is added. FILE is a descriptor.
struct EpochChanges {
  std::vector<std::string> replace;  // NAME=KEY[@ADDRESS], NAME=FILE or FILE
  std::vector<std::string> add;      // NAME=KEY@ADDRESS, NAME=FILE or FILE
  std::vector<std::string> remove;   // NAME
  std::vector<std::string> address;  // NAME=ADDRESS
  std::vector<std::string> reward;   // NAME=ACCOUNT
  std::vector<std::string> rename;   // NAME=NEW_NAME
  double fees_by = 0;                // percent
  std::optional<std::uint64_t> base, per_byte, per_remote_effect, per_creation, per_instance_account, min_credit;

  // Whether --reward names the account of the validator that has this name before any renaming.
  [[nodiscard]] bool names_reward_of(const std::string& name) const;
};

// Turns KEY, which is hexadecimal or a file, into a public key.
using ReadKey = std::function<Result<protocol::PublicKey>(const std::string& key)>;

// Changes `next`, and returns the descriptors that it read. Errors: invalid_input, naming the flag.
[[nodiscard]] Result<std::vector<ValidatorDescriptor>> apply(const EpochChanges& changes,
                                                             const protocol::Genesis& genesis, const ReadKey& read_key,
                                                             protocol::NewEpoch& next);

// The schedule under which a plain payment's fee changes by `percent`, to the nearest unit. Each price is rounded to the
// nearest unit, and the base fee makes up for the rounding of the others.
[[nodiscard]] protocol::FeeSchedule scaled_fees(const protocol::FeeSchedule& fees, double percent);

}  // namespace zef::reconfig
