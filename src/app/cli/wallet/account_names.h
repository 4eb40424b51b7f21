// Names in the place of account numbers: labels of the wallet's own accounts, and what it calls those of others.
//
// Thread rule: the main thread; blocking.
#pragma once

#include <string>
#include <vector>

#include "cli/wallet/session.h"

namespace zef::cli {

class AccountNames {
 public:
  explicit AccountNames(const WalletFlags& flags) : flags_(flags) {}

  // Puts the number in the place of the name. What is a number, "burn" or no name stays: whoever reads it says so.
  // Fails if the name says several accounts. The wallet is opened only if there is something to look up.
  [[nodiscard]] Result<void> replace(std::string& text);
  [[nodiscard]] Result<void> replace(std::vector<std::string>& texts);
  // Of TO AMOUNT, or of TO:AMOUNT ...
  [[nodiscard]] Result<void> replace_recipients(std::vector<std::string>& payments);
  // Of FROM:TO:AMOUNT ...
  [[nodiscard]] Result<void> replace_legs(std::vector<std::string>& legs);

 private:
  const WalletFlags& flags_;
  std::unique_ptr<WalletSession> session_;
  bool opened_ = false;
};

}  // namespace zef::cli
