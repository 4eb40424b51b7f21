#include "cli/wallet/account_names.h"

namespace zef::cli {

Result<void> AccountNames::replace(std::string& text) {
  if (text.empty() || text == "burn" || protocol::Uid::parse(text)) return {};
  if (!std::exchange(opened_, true))
    if (auto session = WalletSession::open(flags_, Reach::offline, Keys::locked)) session_ = std::move(*session);
  if (!session_) return {};  // the command itself says what is wrong with the wallet
  ZEF_TRY_ASSIGN(const auto& found, session_->wallet->find_account(text));
  if (found) text = found->text();
  return {};
}

Result<void> AccountNames::replace(std::vector<std::string>& texts) {
  for (std::string& text : texts) ZEF_TRY(replace(text));
  return {};
}

Result<void> AccountNames::replace_recipients(std::vector<std::string>& payments) {
  if (payments.size() == 2 && payments[0].find(':') == std::string::npos) return replace(payments[0]);
  for (std::string& payment : payments) {
    const std::size_t colon = payment.find(':');
    if (colon == std::string::npos) continue;
    std::string to = payment.substr(0, colon);
    ZEF_TRY(replace(to));
    payment = to + payment.substr(colon);
  }
  return {};
}

Result<void> AccountNames::replace_legs(std::vector<std::string>& legs) {
  for (std::string& leg : legs) {
    const std::size_t first = leg.find(':');
    const std::size_t second = first == std::string::npos ? first : leg.find(':', first + 1);
    if (second == std::string::npos) continue;
    std::vector<std::string> accounts{leg.substr(0, first), leg.substr(first + 1, second - first - 1)};
    ZEF_TRY(replace(accounts));
    leg = accounts[0] + ":" + accounts[1] + leg.substr(second);
  }
  return {};
}

}  // namespace zef::cli
