// The part of ShopFile that keeps each account's statement.
//
// A transaction's time in microseconds is its primary key. So a cursor and a date range are both bounds of that key, every
// index ends in it, and a page costs one descent of one index. Until an account's statement is open, its incoming
// transactions wait without a balance, and no query returns them.
//
// The key ascends within an account, also after the clock is set back. `seen` then has the clock's time, which is the one
// that is shown and that date ranges select by.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/text.h"
#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using sqlite::Statement;

namespace {

constexpr std::string_view transaction_columns =
    "time, id, direction, kind, account, other, customer, amount, fee, memo, stated_at, balance, seen";

Result<Transaction> transaction_of(const Statement& row) {
  Transaction found{.time = number_at(row, 0),
                    .id = row.text(1),
                    .direction = row.integer(2) != 0 ? Direction::in : Direction::out,
                    .kind = static_cast<TransactionKind>(row.integer(3)),
                    .account = row.text(4),
                    .other = row.text(5),
                    .customer = parse_integer<protocol::Customer>(row.text(6)),
                    .memo = row.text(9),
                    .stated_at = parse_integer<std::uint64_t>(row.text(10)),
                    .balance = codec::parse_decimal(row.text(11)),
                    .seen = number_at(row, 12)};
  if (number_at(row, 3) > static_cast<std::uint64_t>(TransactionKind::fee)) return damaged_row("transaction");
  ZEF_TRY_SET(found.amount, amount_at(row, 7));
  ZEF_TRY_SET(found.fee, amount_at(row, 8));
  return found;
}

Result<StatementState> statement_state_of(const Statement& row) {
  StatementState state{.is_open = row.integer(0) != 0,
                       .is_backdated = row.integer(1) != 0,
                       .events_from = number_at(row, 2),
                       .operations = number_at(row, 3),
                       .newest = number_at(row, 4)};
  ZEF_TRY_SET(state.balance, sum_at(row, 5));
  return state;
}

std::string text_or_empty(const std::optional<std::uint64_t>& number) { return number ? std::to_string(*number) : ""; }

// The first unused time from `time` on that follows all others of its second.
Result<Microseconds> unused_time(sqlite::Database& database, Microseconds time) {
  while (true) {
    const Microseconds next_second = (time / microseconds_per_second + 1) * microseconds_per_second;
    ZEF_TRY_ASSIGN(const auto& used,
                   database.first("SELECT time FROM transactions WHERE time >= ? AND time < ? ORDER BY time DESC",
                                  first_number, time, next_second));
    if (!used) return time;
    time = *used + 1;
    if (time < next_second) return time;
  }
}

}  // namespace

Result<StatementState> ShopFile::statement(const std::string& account) {
  ZEF_TRY_ASSIGN(const auto& found, database_->first("SELECT open, backdated, events_from, operations, newest, balance"
                                                     " FROM statements WHERE account = ?",
                                                     statement_state_of, account));
  return found.value_or(StatementState{});
}

Result<void> ShopFile::save(const std::string& account, const StatementState& state) {
  return database_->run("INSERT OR REPLACE INTO statements VALUES(?,?,?,?,?,?,?)", account, state.is_open,
                        state.is_backdated, state.events_from, state.operations, state.newest,
                        codec::to_decimal(state.balance));
}

Result<void> ShopFile::begin_statements(const Positions& operations) {
  constexpr std::string_view begun = "statements begun";
  ZEF_TRY_ASSIGN(const std::uint64_t has_begun, number_setting(begun));
  if (has_begun != 0) return {};
  return in_transaction(*database_, [&]() -> Result<void> {
    for (const auto& [account, known] : operations) {
      ZEF_TRY_ASSIGN(const std::uint64_t watermark, refund_watermark(account));
      ZEF_TRY(save(account, {.is_backdated = true, .events_from = std::max(known, watermark)}));
    }
    return set(begun, "1");
  });
}

Result<void> ShopFile::append(StatementState& state, Transaction& transaction) {
  const Microseconds seen = transaction.time;
  ZEF_TRY_SET(transaction.time, unused_time(*database_, std::max(seen, state.newest + 1)));
  transaction.seen = seen / microseconds_per_second != transaction.time / microseconds_per_second ? seen : 0;
  if (state.is_open) transaction.balance = state.balance + transaction.change();
  ZEF_TRY(database_->run(
      fmt::format(
          "INSERT INTO transactions({}) VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?) ON CONFLICT(id, direction) DO NOTHING",
          transaction_columns),
      transaction.time, transaction.id, transaction.direction == Direction::in,
      static_cast<std::int64_t>(transaction.kind), transaction.account, transaction.other,
      text_or_empty(transaction.customer), std::to_string(transaction.amount.value()),
      std::to_string(transaction.fee.value()), transaction.memo, text_or_empty(transaction.stated_at),
      transaction.balance ? codec::to_decimal(*transaction.balance) : "", transaction.seen));
  if (database_->changed_rows() == 0 || !state.is_open) return {};
  state.balance += transaction.change();
  state.newest = transaction.time;
  return {};
}

Result<void> ShopFile::add_credits(const client::Arrival& arrival, WallTime now) {
  const std::string account = arrival.account.text();
  ZEF_TRY_ASSIGN(auto& state, statement(account));
  for (Transaction& credit : credits_of(arrival, microseconds_of(now))) ZEF_TRY(append(state, credit));
  return state.is_open ? save(account, state) : Result<void>();
}

// The waiting transactions, and the credits of the history that are not among them.
Result<std::vector<Transaction>> ShopFile::take_credits(const AccountHistory& history) {
  const std::string account = history.account.text();
  ZEF_TRY_ASSIGN(auto& credits,
                 database_->all(fmt::format("SELECT {} FROM transactions WHERE account = ?", transaction_columns),
                                transaction_of, account));
  ZEF_TRY(database_->run("DELETE FROM transactions WHERE account = ?", account));
  std::set<std::string> waiting;
  for (const Transaction& credit : credits) waiting.insert(credit.id);
  for (const auto& [arrival, time] : history.credits) {
    std::size_t position = 0;
    for (Transaction& credit : credits_of(arrival, time)) {
      const std::string id = fmt::format("{}:{}", subject_of(arrival), position++);
      if (waiting.contains(credit.id)) continue;
      // An earlier release has recorded the payment without its ID.
      ZEF_TRY_ASSIGN(const auto& seen,
                     database_->first("SELECT received_at FROM payments WHERE id = ?", first_number, id));
      if (seen) {
        ZEF_TRY(database_->run("UPDATE payments SET payment_id = ? WHERE id = ?", credit.id, id));
        credit.time = *seen * microseconds_per_second;
        credit.customer.reset();  // it is an unmatched payment, which may be returned, so it must not be credited too
      }
      credits.push_back(std::move(credit));
    }
  }
  return std::move(credits);
}

Result<void> ShopFile::open_statements(const std::vector<AccountHistory>& histories, WallTime now) {
  return in_transaction(*database_, [&]() -> Result<void> {
    for (const AccountHistory& history : histories) {
      ZEF_TRY_ASSIGN(auto& state, statement(history.account.text()));
      if (state.is_open) continue;
      ZEF_TRY_ASSIGN(auto& credits, take_credits(history));
      state.is_open = true;
      state.balance = history.opening;
      state.operations = std::min<std::uint64_t>(history.operations.size(), state.events_from);
      std::vector<Debits> operations = history.operations;
      operations.resize(state.operations);
      for (Transaction& transaction : in_order_seen(std::move(credits), std::move(operations), history.opening)) {
        const Microseconds latest = microseconds_of(now);
        transaction.time = state.is_backdated ? std::min(std::max(transaction.time, state.newest), latest) : latest;
        ZEF_TRY(append(state, transaction));
      }
      ZEF_TRY(save(history.account.text(), state));
    }
    return {};
  });
}

Result<std::uint64_t> ShopFile::add_operations(const protocol::Uid& account, std::uint64_t first,
                                               std::vector<Debits> operations, std::uint64_t funded_below,
                                               WallTime now) {
  ZEF_TRY_ASSIGN(auto& state, statement(account.text()));
  if (!state.is_open || state.operations < first) return state.operations;
  const auto can_add = [&] {
    return state.operations - first < operations.size() &&
           (state.operations < funded_below || state.balance + change_of(operations[state.operations - first]) >= 0);
  };
  if (!can_add()) return state.operations;
  ZEF_TRY(in_transaction(*database_, [&]() -> Result<void> {
    for (; can_add(); ++state.operations)
      for (Transaction& debit : operations[state.operations - first]) {
        ZEF_TRY(append(state, debit));
        if (state.operations < state.events_from) continue;
        // `payments` is empty and there is no `amount`, so that a handler which ignores the type credits nothing.
        const codec::Json data{
            {"account", debit.account}, {"payments", codec::Json::array()}, {"transaction", json_of(as_shown(debit))}};
        ZEF_TRY(add_event("payment.sent", debit.id, data, now));
      }
    return save(account.text(), state);
  }));
  return state.operations;
}

Transaction ShopFile::as_shown(Transaction transaction) const {
  if (reward_accounts_.contains(transaction.account)) transaction.balance.reset();
  return transaction;
}

Result<Transaction> ShopFile::shown_transaction(const Statement& row) const {
  ZEF_TRY_ASSIGN(auto& found, transaction_of(row));
  return as_shown(std::move(found));
}

Result<std::vector<Transaction>> ShopFile::transactions(const TransactionFilter& filter, Paging page) {
  // INDEXED BY makes SQLite fail rather than scan.
  std::string_view selection = "WHERE ?1 = '' AND ?2 = ''";
  if (filter.customer && filter.account)
    selection =
        "INDEXED BY deposits_by_account WHERE direction = 1 AND customer != '' AND account = ?1 AND customer = ?2";
  else if (filter.customer)
    selection = "INDEXED BY deposits_by_customer WHERE direction = 1 AND customer != '' AND ?1 = '' AND customer = ?2";
  else if (filter.account)
    selection = "INDEXED BY transactions_by_account WHERE account = ?1 AND ?2 = ''";
  ZEF_TRY_ASSIGN(
      const auto& last_raised,
      database_->first("SELECT coalesce(max(time), 0) FROM transactions INDEXED BY transactions_by_seen"
                       " WHERE seen != 0 AND seen >= ? AND seen < ?",
                       first_number, filter.range.from, filter.range.to < TimeRange::end ? filter.range.to : 0));
  return database_->all(
      fmt::format("SELECT {} FROM transactions {} AND time >= ?3 AND time < ?4 AND balance != ''"
                  " AND iif(seen, seen, time) >= ?3 AND iif(seen, seen, time) < ?5 ORDER BY time DESC LIMIT ?6",
                  transaction_columns, selection),
      std::bind_front(&ShopFile::shown_transaction, this), filter.account ? filter.account->text() : "",
      text_or_empty(filter.customer), filter.range.from,
      std::min(std::max(filter.range.to, last_raised.value_or(0) + 1), page.below), filter.range.to, page.limit);
}

Result<std::optional<Transaction>> ShopFile::transaction(const std::string& id, Direction direction) {
  return database_->first(
      fmt::format("SELECT {} FROM transactions WHERE id = ? AND direction = ? AND balance != ''", transaction_columns),
      std::bind_front(&ShopFile::shown_transaction, this), id, direction == Direction::in);
}

}  // namespace zef::shop
