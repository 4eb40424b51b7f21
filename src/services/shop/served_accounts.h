// The accounts that the shop serves, and whether the wallet still controls each of them.
//
// These are the wallet's own and shared accounts, and those of a wallet that has only watch-only ones. Beside other accounts, a
// watch-only account is served from its first invoice on: it may be a treasury, whose income is no sale. An account that another wallet takes or closes stays in the list as
// lost, also across restarts, until the operator runs `zef wallet rekey` or ignores the account.
//
// Thread rule: the loop's thread.
#pragma once

#include <map>
#include <set>

#include "rest/problem.h"
#include "shop/custody.h"
#include "shop/refund_index.h"

namespace zef::shop {

class ServedAccounts {
 public:
  ServedAccounts(wallet::Session& session, ShopFile& file, RefundIndex& refunds, std::set<protocol::Uid> ignored)
      : session_(session), file_(file), refunds_(refunds), ignored_(std::move(ignored)) {}

  [[nodiscard]] Result<void> load();
  // Adds the accounts that the wallet has found since load(). The list never shrinks.
  [[nodiscard]] Result<void> add_found(const std::optional<protocol::Uid>& invoiced = std::nullopt);

  // As of the last check.
  [[nodiscard]] const std::map<protocol::Uid, Custody>& all() const { return accounts_; }
  // Empty if the account is not served.
  [[nodiscard]] std::optional<Custody> custody(const protocol::Uid& account) const;

  // How many operations each open account is known to have made before any loss.
  using Operations = std::map<protocol::Uid, std::uint64_t>;
  [[nodiscard]] const Operations& operations() const { return operations_; }
  // Takes in the operations that the wallet has made or found.
  void note(const wallet::AccountView& view);

  // An account whose check fails keeps its last custody.
  [[nodiscard]] Task<> check(protocol::Uid account);
  [[nodiscard]] Task<> check_all();
  // Only an operation changes an owner. check_changed() checks the accounts that may have executed one since their last
  // check, according to note_next().
  void note_next(const protocol::Uid& account, protocol::SequenceNumber next);
  [[nodiscard]] Task<> check_changed();
  // Must precede counting any payment to a served account: checks the account, and indexes all of its refunds.
  [[nodiscard]] Task<client::Outcome<Custody>> verify(protocol::Uid account);

 private:
  [[nodiscard]] bool was_served(const protocol::Uid& account) const;
  void record(const protocol::Uid& account, Custody custody);
  void record(const protocol::Uid& account, const Holding& holding);
  Result<void> save();
  Task<> check_each(std::vector<protocol::Uid> accounts);

  wallet::Session& session_;
  ShopFile& file_;
  RefundIndex& refunds_;
  std::set<protocol::Uid> ignored_;
  CustodyCheck check_{session_};
  std::map<protocol::Uid, Custody> accounts_;
  std::map<protocol::Uid, protocol::SequenceNumber> checked_at_;
  Operations operations_;
  std::set<protocol::Uid> changed_;
  std::string saved_;  // the list as the state file has it
};

// Status 404 for an account that ServedAccounts lacks.
[[nodiscard]] std::unexpected<rest::Problem> not_served(const protocol::Uid& account);
// What happened to those of `accounts` that are lost, and what the operator can do. Empty if none is lost.
[[nodiscard]] std::string loss_message(const std::map<protocol::Uid, Custody>& accounts);

}  // namespace zef::shop
