// Finds the payments that an idempotency key has made, in the wallet and on the ledger.
//
// A key names a wallet reference, and the wallet derives a tag from the reference and the paying account. So the ledger
// records which keys have paid, and no restore forgets one. The reference of a key is:
//
//   /KEY       It has no token in it, so the key outlives any token. The wallet treats it as the same payment as the
//              reference KEY of a command, a payout file or the SDK.
//   NAME/KEY   Only found, never made: earlier releases used this form, and kept the quotes of a quoted key.
//
// A reference pays once from one account, but a key must pay once among all of a token's `pay_from`. What the shop signs
// from now on is in the wallet's table of references. To find what a restore has lost, the shop completes the locks that
// validators show for those accounts and reads their histories, once per start. A history may reveal further accounts of a
// subtree, which are read in turn. A new key waits for all that. An account that is locked, or that the wallet lacks, is searched at the validators for each key instead.
//
// Thread rule: the loop's thread.
#pragma once

#include <set>

#include "base/log_digest.h"
#include "shop/key_uses.h"
#include "shop/refund_index.h"
#include "shop/requests.h"

namespace zef::shop {

class KeyLookup {
 public:
  using Uses = std::expected<std::vector<KeyUse>, Problem>;
  struct Found {
    std::string reference;
    std::optional<wallet::ReferencedPayment> payment{};  // Empty if the reference is unused.
    bool is_of_other_token = false;
  };

  KeyLookup(wallet::Session& session, ShopFile& file, RefundIndex& refunds, const Rights& rights)
      : session_(session), file_(file), refunds_(refunds), rights_(rights) {}

  // Reads the histories of all tokens' accounts in the background.
  [[nodiscard]] Result<void> start();

  // The payment that a request repeats or conflicts with, or else the reference for a new one. `accounts` are those that
  // the request may pay from.
  [[nodiscard]] Task<std::expected<Found, Problem>> look_up(const std::string& key, const Token& token,
                                                            std::vector<protocol::Uid> accounts,
                                                            const PaymentMatcher& matches);
  [[nodiscard]] Uses uses_in_wallet(const std::string& key);
  // Also searches the ledger: all accounts of the token, and those of other names if the key is in use. `accounts` are
  // brought up to date first. Fails with status 503 while the history of one of the token's accounts is unread.
  [[nodiscard]] Task<Uses> uses_on_ledger(const std::string& key, const Token& token,
                                          std::vector<protocol::Uid> accounts);
  // Those that tokens of this name can pay from; for a name that has been removed, those of all tokens.
  [[nodiscard]] std::vector<protocol::Uid> accounts_of(const std::string& name) const;

 private:
  // Takes in the names and accounts that are new since the last call: of reloaded tokens, or in a subtree.
  Result<void> track_accounts();
  Task<> read_histories();
  Task<> read_or_warn(protocol::Uid account);
  Task<client::Outcome<void>> read_history(protocol::Uid account);
  Task<std::expected<void, Problem>> recall(std::vector<protocol::Uid> accounts, std::vector<std::string> references);
  // The payments of the token's accounts under the key's references.
  Task<Uses> search(const std::string& key, const Token& token);
  Task<std::expected<std::optional<wallet::ReferencedPayment>, Problem>> find_in(const protocol::Uid& account,
                                                                                 const std::string& reference);
  [[nodiscard]] bool is_in_wallet(const protocol::Uid& account);

  wallet::Session& session_;
  ShopFile& file_;
  RefundIndex& refunds_;
  const Rights& rights_;
  std::set<std::string> token_names_;     // present and earlier ones
  std::vector<protocol::Uid> in_wallet_;  // the open accounts, if a token has a subtree
  std::set<protocol::Uid> tracked_;
  std::set<protocol::Uid> unread_;  // since the start
  std::set<protocol::Uid> locked_;  // by an operation that the shop cannot complete, such as a swap
  std::set<protocol::Uid> unused_;  // the accounts that had made no operation when they were read
  Event has_new_{session_.loop};
  Event all_tried_{session_.loop};  // each tracked account has been read, or has failed once
  log::Digest digest_{session_.loop, "shop"};
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
