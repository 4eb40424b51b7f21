// Follows the payments to the wallet's accounts. It stores them as events, expires invoices, and keeps the wallet's own
// history current, so that `zef wallet history` shows the sales of a running shop.
//
// A payment counts only if its account is verified after the payment was read (ServedAccounts::verify). Until then the
// state file holds it, so that one account does not delay the others, and a lost account settles no invoice.
//
// Few accounts have long polls, and an idle shop reads them only so often that each validator gets under five queries per
// second. Many accounts are scanned for changes, and only those that changed are read. Those with recent deposits or open
// invoices come first.
//
// The ledger has no timestamps. So an invoice expires only after a complete read that started after its deadline, and a
// payment that was made in time is never late because the shop or the network was unavailable.
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>
#include <set>

#include "base/concurrent.h"
#include "base/log_digest.h"
#include "shop/excess_returns.h"
#include "shop/statements.h"

namespace zef::shop {

class Incoming {
 public:
  // `on_read` is called after each read and at least once per `interval`, when there may be new events.
  Incoming(wallet::Session& session, ShopFile& file, ServedAccounts& accounts, RefundIndex& refunds,
           Statements& statements, Duration interval, std::function<void()> on_read)
      : session_(session),
        file_(file),
        accounts_(accounts),
        refunds_(refunds),
        statements_(statements),
        interval_(interval),
        on_read_(std::move(on_read)) {}

  // Reads once, and continues in the background. With a new state file, it waits for a quorum.
  [[nodiscard]] Task<Result<void>> start();

  // Verifies a payer's receipt, has a quorum execute it, and stores its payments to the shop, once. Returns its request.
  // invalid: it proves no payment to a served account.
  [[nodiscard]] Task<client::Outcome<protocol::Request>> accept_receipt(std::string text);

  // Call this when an invoice was added.
  void expect_invoiced();

  // Whether all payments that were made before start() are stored.
  [[nodiscard]] bool caught_up() const { return caught_up_; }
  [[nodiscard]] bool network_reachable() const;
  [[nodiscard]] bool storage_works() const { return storage_works_; }
  [[nodiscard]] Duration lag() const { return session_.loop.now() - read_until_; }

 private:
  // A verification that started when validators announced a credit, and so covers that credit only.
  struct EarlyCheck {
    client::CreditId credit;
    MonotonicTime started;
    std::shared_ptr<Concurrent<client::Outcome<Custody>>> custody;
  };
  void check_early(const protocol::Uid& account, const client::CreditId& credit);
  [[nodiscard]] bool has_held(const protocol::Uid& account);
  Result<void> follow_served_accounts();
  Task<Result<void>> exclude_earlier_refunds();
  Task<Result<void>> find_starting_point();
  [[nodiscard]] bool has_many_accounts() const { return followed_ > client::Arrivals::few_accounts_max; }
  Task<> read(bool may_scan);
  Task<bool> scan();
  Task<> read_due_for(Duration time);
  Task<> read_due();
  void add_unsaved(std::vector<client::Arrival> found);
  void note_stored(const Result<void>& stored);
  // `started`: when the read of all accounts began; nothing if only some were read.
  Task<Result<void>> verify_and_store(std::optional<WallTime> started);
  Task<> verify(protocol::Uid account, Clearance& clearance);
  [[nodiscard]] bool may_postpone_state() const;
  Result<void> store(const Clearances& clearances);
  [[nodiscard]] Duration idle_period() const;
  bool has_reason_to_read();
  Task<> watch_committee();
  Task<> follow();
  Task<> watch_owners();
  void open_statements();
  void follow_operations();
  Task<> keep_history();
  Task<> update_history(protocol::Uid account);

  wallet::Session& session_;
  ShopFile& file_;
  ServedAccounts& accounts_;
  RefundIndex& refunds_;
  Statements& statements_;
  Duration interval_;
  std::function<void()> on_read_;
  const ExcessMinimum excess_min_ = std::bind_front(smallest_return, std::ref(session_));
  std::unique_ptr<client::Arrivals> arrivals_;
  std::size_t followed_ = 0;  // accounts
  std::string saved_state_;
  std::string saved_changes_;
  MonotonicTime state_compared_at_ = MonotonicTime::min();  // with the saved one
  bool may_save_changes_ = false;                           // arrivals_ counts its changes from saved_state_
  ShopFile::Positions watermarks_;                          // as last saved
  std::vector<client::Arrival> unsaved_;                    // as on a full disk
  bool complete_ = false;                                   // the last read missed no payment, and left none unverified
  bool caught_up_ = false;
  bool storage_works_ = true;
  std::uint64_t incomplete_reads_ = 0;  // in a row
  MonotonicTime read_until_ = session_.loop.now();
  bool committee_is_in_doubt_ = false;      // no quorum has responded, or there is a new epoch
  std::set<protocol::Uid> unsynchronised_;  // since the start, or since another wallet's operation
  ServedAccounts::Operations operations_seen_;
  std::set<protocol::Uid> stale_history_;
  std::map<protocol::Uid, EarlyCheck> early_checks_;
  Event history_changed_{session_.loop};
  log::Digest digest_{session_.loop, "shop"};
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
