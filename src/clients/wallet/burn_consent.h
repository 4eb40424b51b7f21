// Whether the user has agreed that closing an account destroys its balance. It is kept in the file, so that an interrupted
// closing resumes with the consent that it began with.
#pragma once

#include "wallet/wallet_file.h"

namespace zef::wallet {

// The file must outlive the result. A setting that cannot be read counts as no consent.
[[nodiscard]] inline client::BurnConsent burn_consent_in(WalletFile& file) {
  const auto load = [&file](const Uid& account) {
    return file.read_setting("burn " + account.text()).value_or(std::nullopt).has_value();
  };
  const auto save = [&file, load](const Uid& account, bool agrees) -> Result<void> {
    if (load(account) == agrees) return {};
    return file.put_setting("burn " + account.text(), agrees ? std::optional<std::string>("1") : std::nullopt);
  };
  return {.load = load, .save = save};
}

}  // namespace zef::wallet
