// The shop's state file: one SQLite database beside the wallet. Each method is one transaction, on disk when it returns.
//
//   shop_file.cpp             the schema, its migration, and settings
//   shop_file_invoices.cpp    invoices and incoming payments
//   shop_file_statements.cpp  transactions and running balances
//   shop_file_held.cpp        incoming transfers that do not count yet
//   shop_file_events.cpp      events and their webhook deliveries
//   shop_file_spending.cpp    daily spending totals
//   shop_file_refunds.cpp     the index of refunds, and the payments that they pay back
//   shop_file_excess.cpp      the excess of invoices that has gone back, or must
//
// An older copy may replace the file at any time while the shop is stopped, so nothing here is the only record of money:
// incoming payments and refunds are read from the ledger again, and an event's key follows from what the event reports.
//
// An event id never names two events, even across restores. Ids count from 1 as long as no lost copy of the file can have
// issued the next one. From then on they are microseconds of the wall clock, which a lost copy has left behind.
//
// Thread rule: one thread, blocking.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/arrivals.h"
#include "protocol/currency.h"
#include "shop/invoice.h"
#include "shop/transaction.h"
#include "sqlite/database.h"

namespace zef::shop {

// One page of a list, newest first.
struct Paging {
  static constexpr std::uint64_t start = (std::uint64_t{1} << 53) - 1;  // above every position, and exact in JavaScript
  std::uint64_t below = start;
  std::uint64_t limit = 100;
};

// Returns IncomingPayment::excess_min for a payment that has just arrived.
using ExcessMinimum = std::function<std::optional<protocol::Amount>(const IncomingPayment&)>;

// Whether the transfers to an account count.
enum class Clearance {
  cleared,     // the wallet controls the account, and all of its refunds are indexed
  unverified,  // transfers are held
  lost,        // transfers are held, and each is reported once as withheld
};
using Clearances = std::map<protocol::Uid, Clearance>;

struct HeldAccount {
  protocol::Uid account;
  bool withheld = false;  // all of its held transfers are reported as such
};

// How far an account's statement has come.
struct StatementState {
  bool is_open = false;           // it has the account's earlier history, and so its balances are true
  bool is_backdated = false;      // that history keeps its times, because the account was served at the first start
  std::uint64_t events_from = 0;  // the first operation that causes an event
  std::uint64_t operations = 0;   // how many it has
  Microseconds newest = 0;        // the time of its last transaction
  protocol::Balance balance = 0;
};

// What the wallet knows of an account, oldest first.
struct AccountHistory {
  protocol::Uid account;
  protocol::Balance opening = 0;  // in the genesis
  std::vector<std::pair<client::Arrival, Microseconds>> credits{};
  std::vector<Debits> operations{};  // from number 0 on, without a gap
};

struct TransactionFilter {
  std::optional<protocol::Uid> account{};
  std::optional<protocol::Customer> customer{};  // selects deposits
  TimeRange range{};
};

struct ShopEvent {
  std::uint64_t id = 0;
  std::string key;
  std::string json;  // {"id": 7, "key": ..., "type": ..., "timestamp": ..., "data": {...}}
};

// The values are stored.
enum class DeliveryStatus { pending = 0, delivered = 1, retrying = 2, failed = 3 };
struct WebhookDelivery {
  ShopEvent event;
  DeliveryStatus status = DeliveryStatus::pending;
  std::uint64_t attempts = 0;
  WallTime next_attempt{};
  std::string error{};  // of the last attempt
};

[[nodiscard]] protocol::Balance total_of(const std::vector<Refund>& refunds);

struct ShopCounts {
  std::uint64_t open_invoices = 0;
  std::uint64_t unmatched_payments = 0;
  std::uint64_t pending_webhooks = 0;
  std::uint64_t retrying_webhooks = 0;
  std::uint64_t failed_webhooks = 0;
  std::uint64_t held_transfers = 0;
};

[[nodiscard]] inline std::int64_t unix_seconds(WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
}

class ShopFile {
 public:
  // Creates the file (0600) or migrates it. invalid_input: it has a later format, or is no state file.
  // refused: another shop has it open; each would allow the whole daily limits.
  [[nodiscard]] static Result<std::unique_ptr<ShopFile>> open(const std::filesystem::path& path,
                                                              const protocol::NetworkId& network);

  // Empty: never set.
  [[nodiscard]] Result<std::string> setting(std::string_view name);
  [[nodiscard]] Result<void> set(std::string_view name, std::string_view value);
  // Writes nothing unless the disk has failed. It then fails until a write succeeds that is larger than those of a sale.
  [[nodiscard]] Result<void> check_disk();
  // Costs the same for a file of any size. Without a webhook receiver, no event counts as pending.
  [[nodiscard]] Result<ShopCounts> counts(bool has_webhooks = true);

  // ---- incoming payments
  // Where client::Arrivals resumes; empty at first.
  [[nodiscard]] Result<std::string> arrivals_state() { return progress("arrivals"); }
  [[nodiscard]] Result<std::string> arrivals_changes() { return progress("arrivals changes"); }  // since that state
  // The accounts of the newest deposits and open invoices, each once.
  [[nodiscard]] Result<std::vector<protocol::Uid>> likely_recipients();
  // Each transfer becomes one payment.received, however often it is added. `clearances` also applies to the transfers
  // that are held already. Arrivals of an account that it lacks count at once. An empty `state` keeps the saved one.
  // Without `excess_min`, excess stays in `overpaid`.
  [[nodiscard]] Result<void> add(const std::vector<client::Arrival>& arrivals, const std::string& state, WallTime now,
                                 const Clearances& clearances = {}, const std::string& changes = {},
                                 const ExcessMinimum& excess_min = {});
  [[nodiscard]] Result<std::vector<HeldAccount>> held_accounts();
  // By its `id` or its `payment_id`. Deposits are only transactions, so no invoice can count one and none is returned.
  [[nodiscard]] Result<IncomingPayment> payment(const std::string& id);
  // Those that `count_earlier` would assign to the invoice, oldest first.
  [[nodiscard]] Result<std::vector<IncomingPayment>> earlier_payments(const Invoice& invoice);
  [[nodiscard]] Result<std::vector<IncomingPayment>> unmatched(Paging page);
  [[nodiscard]] Result<std::vector<IncomingPayment>> payments_of(const Invoice& invoice, Paging page);
  // The first payments of up to two accounts that paid the invoice, without payments that went back whole as excess.
  [[nodiscard]] Result<std::vector<IncomingPayment>> payers_of(const Invoice& invoice);
  // The reference of the newest invoice that differs from the memo only as fold_memo() allows.
  [[nodiscard]] Result<std::optional<std::string>> similar_invoice(const IncomingPayment& payment);

  // ---- invoices. Changes are idempotent. not_found: no such invoice or payment; refused: its state forbids the change.
  // `count_earlier`: unmatched payments whose memo is the reference are assigned to the invoice.
  [[nodiscard]] Result<Invoice> add_invoice(const Invoice& wanted, bool count_earlier, WallTime now);
  [[nodiscard]] Result<Invoice> invoice(const std::string& reference);
  [[nodiscard]] Result<std::vector<Invoice>> invoices(std::optional<InvoiceStatus> status, Paging page,
                                                      TimeRange created = {});
  [[nodiscard]] Result<Invoice> cancel(const std::string& reference);
  [[nodiscard]] Result<Invoice> assign(const std::string& reference, const std::string& payment_id, WallTime now);
  // Settles an invoice that was paid late or in part.
  [[nodiscard]] Result<Invoice> accept(const std::string& reference, WallTime now);
  [[nodiscard]] Result<bool> has_overdue(WallTime now);  // whether an open invoice is past its deadline
  // Expires up to 1,000 open invoices. All payments made before `read_until` must have been added. An invoice
  // waits while a transfer to its account is unverified.
  [[nodiscard]] Result<void> expire(WallTime read_until, WallTime now);
  // After a complete read: cancels the open invoices that have a refund or a returned payment below their account's watermark.
  // All payments that may have preceded such a transfer have been added, so none of them can still settle the invoice.
  [[nodiscard]] Result<void> finish_reading();

  // ---- statements
  // A sequence number for each account, by its ID.
  using Positions = std::map<std::string, std::uint64_t>;
  // Only the file's first call counts. It makes these accounts backdated, and their operations so far cause no events.
  [[nodiscard]] Result<void> begin_statements(const Positions& operations);
  [[nodiscard]] Result<StatementState> statement(const std::string& account);
  // Skips the statements that are open. The history of an account that is not backdated gets the time `now`.
  [[nodiscard]] Result<void> open_statements(const std::vector<AccountHistory>& histories, WallTime now);
  // Adds those of the operations from number `first` on that the statement lacks, and returns how many it then has. It stops
  // before one that would overdraw the account, unless its number is below `funded_below`.
  [[nodiscard]] Result<std::uint64_t> add_operations(const protocol::Uid& account, std::uint64_t first,
                                                     std::vector<Debits> operations, std::uint64_t funded_below,
                                                     WallTime now);
  [[nodiscard]] Result<std::vector<Transaction>> transactions(const TransactionFilter& filter, Paging page);
  [[nodiscard]] Result<std::optional<Transaction>> transaction(const std::string& id, Direction direction);
  // Their transactions show no balance, because no payment brings their income from fees.
  void set_reward_accounts(std::set<std::string> accounts) { reward_accounts_ = std::move(accounts); }

  // ---- events
  // A lost copy of the file may have issued the next ids: all further ids come from the clock.
  [[nodiscard]] Result<void> skip_event_ids() { return set("clock_ids", "1"); }
  [[nodiscard]] Result<std::vector<ShopEvent>> events(std::uint64_t after, std::uint64_t limit);
  // Whether a reader of this very history can hold the cursor.
  [[nodiscard]] Result<bool> knows_cursor(std::uint64_t after);

  // ---- webhook deliveries
  [[nodiscard]] Result<std::vector<std::string>> accounts_with_pending();
  [[nodiscard]] Result<std::optional<WebhookDelivery>> first_pending(const std::string& account);
  // A retry more than `delay_max` ahead is due too: the clock was set back since.
  [[nodiscard]] Result<std::optional<WebhookDelivery>> first_due_retry(WallTime now, Duration delay_max);
  [[nodiscard]] Result<void> save(const WebhookDelivery& delivery);
  // Without a status: all that are not delivered.
  [[nodiscard]] Result<std::vector<WebhookDelivery>> deliveries(std::optional<DeliveryStatus> status, Paging page);
  // Schedules the events from `first` to `last` for an immediate retry, and returns their number.
  [[nodiscard]] Result<std::uint64_t> replay(std::uint64_t first, std::uint64_t last, bool delivered_too);

  // ---- spending
  // Counts a payment that is not signed yet against a token's daily limit, in place of what was counted under its
  // reference before. False: the payment would exceed the limit.
  [[nodiscard]] Result<bool> reserve(const std::string& reference, const std::string& token, std::int64_t day,
                                     protocol::Amount amount, protocol::Amount a_day);
  [[nodiscard]] Result<void> release(const std::string& reference);  // it was never signed
  // The name of the token that reserved the reference.
  [[nodiscard]] Result<std::optional<std::string>> spender_of(const std::string& reference);
  // Records the token of a payment that a restore has made unknown, without counting the payment.
  [[nodiscard]] Result<void> attribute(const std::string& reference, const std::string& token);
  // Adds the name to spenders().
  [[nodiscard]] Result<void> add_spender(const std::string& token);
  [[nodiscard]] Result<std::vector<std::string>> spenders();

  // ---- refunds, as found in an account's operations
  // The sequence number below which all refunds have been added.
  [[nodiscard]] Result<std::uint64_t> refunds_read_until(const protocol::Uid& account) {
    return number_setting("refunds " + account.text());
  }
  [[nodiscard]] Result<void> add_refunds(const protocol::Uid& account, const std::vector<Refund>& refunds,
                                         std::uint64_t read_until);
  // Newest first, and only as far as they pay back the invoice's payments.
  [[nodiscard]] Result<std::vector<Refund>> refunds_of(const Invoice& invoice);
  [[nodiscard]] Result<Positions> refund_positions();  // each refunds_read_until()
  // Declares that all payments that are added from now on followed the operations below these numbers.
  [[nodiscard]] Result<void> raise_refund_watermarks(const Positions& positions);
  // Declares that the shop signed the invoice's refund with this sequence number when the invoice's newest payment had
  // the number `newest`. The refund then pays back no later payment, although the watermark may not show that yet.
  [[nodiscard]] Result<void> limit_refund(const std::string& reference, std::uint64_t sequence_number,
                                          std::uint64_t newest);
  // refused: the payment belongs to an invoice, or has been paid back.
  [[nodiscard]] Result<void> check_returnable(const IncomingPayment& payment);
  // Declares that payments with this refund memo pay back no manually assigned payment.
  [[nodiscard]] Result<void> mark_unrelated(std::string_view memo);
  // Keeps an unmatched payment from invoices while its return may be signed.
  [[nodiscard]] Result<void> set_returning(const std::string& payment_id, bool returning);
  // Frees the account's payments whose returns were not made. Call it while none is pending or being signed.
  [[nodiscard]] Result<void> clear_returning(const protocol::Uid& account);

  // ---- excess (excess.h)
  // May include invoices for which next_excess() finds nothing.
  [[nodiscard]] Result<std::vector<std::string>> invoices_owing_excess();
  // The invoice's oldest excess that must go back, according to the refunds that have been added.
  [[nodiscard]] Result<std::optional<OwedExcess>> next_excess(const std::string& reference);
  // Leaves the payment's excess in `overpaid`. No transfer of it may be signed.
  [[nodiscard]] Result<void> keep_excess(const std::string& payment_id);

  // The network's, in which events also show their amounts.
  void set_currency(protocol::Currency currency) { currency_ = std::move(currency); }
  [[nodiscard]] const protocol::Currency& currency() const { return currency_; }

 private:
  ShopFile(std::unique_ptr<sqlite::Database> database, const protocol::NetworkId& network)
      : database_(std::move(database)), network_(network) {}
  Result<void> create_tables();
  Result<void> migrate_format_1();
  Result<void> migrate_format_2();
  Result<std::string> progress(std::string_view name);
  Result<void> set_progress(std::string_view name, std::string_view value);
  // Loads the invoice, applies the change and saves the invoice, in one transaction.
  Result<Invoice> change_invoice(const std::string& reference, const std::function<Result<void>(Invoice&)>& change);

  // Inside a transaction:
  Result<Invoice> invoice_of(const sqlite::Statement& row);
  Result<void> save(const Invoice& invoice);
  // Counts a payment whose row names the invoice, and returns whether that settled it. The caller then tallies it.
  Result<bool> receive(Invoice& invoice, const IncomingPayment& payment, WallTime now);
  // Sets `refunded` and `excess` from the invoice's payments and the indexed refunds.
  Result<void> tally(Invoice& invoice);
  Result<void> report_settled(const Invoice& invoice, WallTime now);
  // The payment to the account whose return_memo() or excess_memo() this is.
  Result<std::optional<IncomingPayment>> payment_named_by(const std::string& account, const std::string& memo);
  Result<protocol::Amount> excess_sent_for(const IncomingPayment& payment);
  Result<void> mark_excess_sent(const std::string& account, const std::string& memo);
  Result<std::vector<Refund>> refunds_with(const std::string& account, const std::string& memo);  // oldest first
  Result<std::uint64_t> number_setting(std::string_view name);                                    // 0: never set
  Result<std::uint64_t> refund_watermark(const std::string& account) { return number_setting("watermark " + account); }
  Result<std::vector<Refund>> counted_refunds(const std::string& account, const std::string& memo);
  Result<protocol::Balance> uncounted_since(const IncomingPayment& payment, const std::string& memo);
  Result<std::vector<std::string>> unexplained_refunds(const IncomingPayment& payment);
  // refused: the payment may have been refunded under another invoice than this one.
  Result<void> check_not_refunded(const IncomingPayment& payment, const std::string& reference);
  Result<void> unmatch_returned();
  Result<void> mark_returned(const std::string& account, const std::string& memo);
  Result<void> add_transfer(const client::Arrival& arrival, const ExcessMinimum& excess_min, WallTime now);
  // Completes and stores the payment's row. `found` is its account's invoice with its memo, if there is one.
  Result<void> add_payment(IncomingPayment& payment, const Invoice* found, const ExcessMinimum& excess_min);
  Result<void> add_credits(const client::Arrival& arrival, WallTime now);
  // Completes and stores the transaction, unless the file has it. The caller saves `state`.
  Result<void> append(StatementState& state, Transaction& transaction);
  Result<void> save(const std::string& account, const StatementState& state);
  Result<std::vector<Transaction>> take_credits(const AccountHistory& history);
  [[nodiscard]] Transaction as_shown(Transaction transaction) const;
  [[nodiscard]] Result<Transaction> shown_transaction(const sqlite::Statement& row) const;
  Result<void> hold(const client::Arrival& arrival);
  Result<void> release_held(const protocol::Uid& account, const ExcessMinimum& excess_min, WallTime now);
  Result<void> withhold(const protocol::Uid& account, WallTime now);
  Result<void> assign_to(Invoice& invoice, const IncomingPayment& payment, WallTime now);
  // Type and subject identify an event.
  Result<bool> has_event(std::string_view type, const std::string& subject);
  Result<void> add_event(std::string_view type, const std::string& subject, codec::Json data, WallTime now);

  std::unique_ptr<sqlite::Database> database_;
  protocol::NetworkId network_;
  protocol::Currency currency_;
  std::set<std::string> reward_accounts_;
  std::map<std::pair<std::int64_t, std::string>, protocol::Balance> spent_;  // cached totals, by day and token
};

}  // namespace zef::shop
