// What users write in place of a UID: a checked or deposit address, the label of one of the wallet's accounts, or a contact's name.
// Every account argument of a wallet command passes through here.
//
// Thread rule: the main thread; blocking.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "wallet_app/session.h"

namespace zef::wallet_app {

// Whether `text` is a UID, a checked address of this network, or one typing error away from one. Such a text is never a name.
[[nodiscard]] bool resembles_address(const protocol::NetworkId& network, std::string_view text);

// Returns the payee that `text` denotes. `named` is the payee that has this name, if any. Empty if `text` is
// neither a name nor meant as an address. Fails with `invalid_input` for a wrong address, or for a name that could be
// taken for an address.
[[nodiscard]] Result<std::optional<protocol::Payee>> resolve_payee(const protocol::NetworkId& network,
                                                                   const std::string& text,
                                                                   const std::optional<protocol::Payee>& named);

class AccountNames {
 public:
  explicit AccountNames(const WalletFlags& flags) : flags_(flags) {}

  // Replaces a name or a verified address by the UID. A UID, "burn" and unknown names stay, for the command to judge.
  // Fails for a wrong address, an ambiguous name and a deposit address. The wallet is opened only if there is something to
  // look up.
  [[nodiscard]] Result<void> replace(std::string& text);
  // Works like replace(), for the recipient of a transfer. A deposit address, or its name, becomes the verified address,
  // which parse_recipient() reads.
  [[nodiscard]] Result<void> replace_payee(std::string& text);
  // Replaces the first `fields` colon-separated fields of each text: 1 for TO:AMOUNT, 2 for FROM:TO:AMOUNT. 0: the whole text.
  // The last of those fields is a recipient, which may be a deposit address in TO:AMOUNT only.
  [[nodiscard]] Result<void> replace(std::vector<std::string>& texts, std::size_t fields = 0);
  // Fails if the user's text is a UID or "burn", and also the label of another account. Call it before replace().
  [[nodiscard]] Result<void> check_recipient(const std::string& text);

 private:
  void open();
  Result<std::optional<protocol::Payee>> find(const std::string& text);

  const WalletFlags& flags_;
  Result<std::unique_ptr<WalletSession>> session_;
  std::optional<protocol::NetworkId> network_;  // also known without a wallet
  std::map<std::string, protocol::Uid> ambiguous_labels_;
  bool has_read_labels_ = false;
  bool opened_ = false;
};

// Of a command that takes one account, or several.
struct AccountFlags : WalletFlags {
  std::string account;
  std::vector<std::string> accounts;

  Result<void> replace_names(AccountNames names) {
    ZEF_TRY(names.replace(account));
    return names.replace(accounts);
  }
};

}  // namespace zef::wallet_app
