// Keeps the statements of the served accounts complete. Incoming adds the payments that it reads to the state file, and this
// class adds the rest: what an account did before the server followed it, and the account's own operations.
//
// A statement opens once, with the account's whole history from the wallet, so its running balance starts at the genesis.
// Operations come from the ledger, whichever wallet has signed them, so a restored state file finds them all again. An
// operation waits for the credits that it has spent. The statement of a lost account stops growing.
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "base/log_digest.h"
#include "shop/served_accounts.h"

namespace zef::shop {

class Statements {
 public:
  // `on_added` is called when there may be new events.
  Statements(wallet::Session& session, ShopFile& file, ServedAccounts& accounts, std::function<void()> on_added)
      : session_(session), file_(file), accounts_(accounts), on_added_(std::move(on_added)) {}

  // Call it after the first read of incoming payments. It continues in the background.
  [[nodiscard]] Result<void> start();

  // Returns each account whose statement is not open, once. The caller synchronises its credits, and then calls open().
  [[nodiscard]] std::vector<protocol::Uid> take_unopened();
  // Does nothing if the statement is open. Retry a failure.
  [[nodiscard]] Task<client::Outcome<void>> open(protocol::Uid account);

  // Adds the operations that the shop knows of in the background. Call it regularly.
  void wake() { changed_.set(); }
  // Adds the operations that the wallet has just made. wake() retries a failure.
  [[nodiscard]] Task<> update(protocol::Uid account);
  // Whether an operation waits for a read of incoming payments.
  [[nodiscard]] bool awaits_credits() const { return !overdrawn_.empty(); }
  // Declares that the state file has all credits that the operations below these numbers have spent.
  void note_complete_read(ServedAccounts::Operations known) { funded_below_ = std::move(known); }

  [[nodiscard]] bool is_open(const protocol::Uid& account) const { return recorded_.contains(account); }
  // An account whose statement will add transactions with past times when it opens.
  [[nodiscard]] std::optional<protocol::Uid> missing_past() const;
  // Returns when a statement has opened, or after `limit`.
  [[nodiscard]] Task<> wait_for_opening(Duration limit);

 private:
  Task<> keep();
  Result<void> save_histories();
  Task<client::Outcome<void>> add_operations(protocol::Uid account, std::uint64_t end);
  Result<AccountHistory> history_of(const protocol::Uid& account);
  void note_reward_accounts();

  wallet::Session& session_;
  ShopFile& file_;
  ServedAccounts& accounts_;
  std::function<void()> on_added_;
  std::map<protocol::Uid, std::uint64_t> recorded_;  // how many operations each open statement has
  std::set<protocol::Uid> backdated_;                // unopened accounts of the first start
  std::set<protocol::Uid> taken_;                    // by take_unopened()
  std::vector<AccountHistory> unsaved_;              // they share one commit
  ServedAccounts::Operations funded_below_;
  std::set<protocol::Uid> overdrawn_;
  std::optional<protocol::Epoch> rewards_epoch_;
  Event changed_{session_.loop};
  Event opened_{session_.loop};
  log::Digest digest_{session_.loop, "shop"};
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
