// The part of ShopFile that holds incoming transfers back until the shop knows that the wallet can spend them.

#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using codec::Json;
using sqlite::Statement;

namespace {

// Stored as BCS. Formats 2 and 3 have only the HeldTransfer, so the payments get their IDs when the statement opens.
struct HeldTransfer {
  protocol::Uid account;
  protocol::ReceivedCredit credit;
  std::vector<protocol::Payment> payments;
  static constexpr auto fields = codec::fields<&HeldTransfer::account, &HeldTransfer::credit, &HeldTransfer::payments>;
};

struct HeldArrival {
  HeldTransfer transfer;
  Bytes indexes;  // of the payments' IDs
  std::optional<std::uint64_t> stated_at;
  static constexpr auto fields = codec::fields<&HeldArrival::transfer, &HeldArrival::indexes, &HeldArrival::stated_at>;
};

Result<client::Arrival> held_arrival(const Statement& row) {
  if (auto old = codec::decode<HeldTransfer>(row.bytes(0)))
    return client::Arrival{old->account, old->credit, std::move(old->payments)};
  auto held = codec::decode<HeldArrival>(row.bytes(0));
  if (!held || held->indexes.size() != held->transfer.payments.size()) return damaged_row("transfer");
  client::Arrival arrival{held->transfer.account, held->transfer.credit, std::move(held->transfer.payments)};
  for (const std::uint8_t index : held->indexes)
    arrival.ids.push_back({arrival.credit.sender, arrival.credit.sequence_number, index});
  arrival.stated_at = held->stated_at;
  return arrival;
}

// `payments` is empty and there is no `amount`, so that a handler which ignores the type neither ships nor credits.
Json withheld_data(const client::Arrival& arrival) {
  Json payments = Json::array();
  for (const protocol::Payment& payment : arrival.payments) {
    Json entry{{"amount", std::to_string(payment.amount.value())}, {"memo", as_text(protocol::memo_of(payment))}};
    if (!arrival.ids.empty()) entry["payment_id"] = arrival.ids.at(payments.size()).text();
    if (const auto customer = protocol::customer_of(payment)) entry["customer"] = std::to_string(*customer);
    payments.push_back(std::move(entry));
  }
  return {{"account", arrival.account.text()},
          {"payments", Json::array()},
          {"withheld",
           {{"from", arrival.credit.sender.text()},
            {"sequence_number", std::to_string(arrival.credit.sequence_number.value())},
            {"amount", std::to_string(arrival.credit.amount.value())},
            {"payments", std::move(payments)}}}};
}

}  // namespace

Result<void> ShopFile::add(const std::vector<client::Arrival>& arrivals, const std::string& state, WallTime now,
                           const Clearances& clearances, const std::string& changes, const ExcessMinimum& excess_min) {
  return in_transaction(*database_, [&]() -> Result<void> {
    for (const auto& [account, clearance] : clearances)
      if (clearance == Clearance::cleared) ZEF_TRY(release_held(account, excess_min, now));
    for (const client::Arrival& arrival : arrivals) {
      ZEF_TRY_ASSIGN(const bool known, has_event(payment_received, subject_of(arrival)));
      const auto found = clearances.find(arrival.account);
      const bool cleared = found == clearances.end() || found->second == Clearance::cleared;
      if (!known) ZEF_TRY(cleared ? add_transfer(arrival, excess_min, now) : hold(arrival));
    }
    for (const auto& [account, clearance] : clearances)
      if (clearance == Clearance::lost) ZEF_TRY(withhold(account, now));
    if (!state.empty()) ZEF_TRY(set_progress("arrivals", state));
    return state.empty() && changes.empty() ? Result<void>() : set_progress("arrivals changes", changes);
  });
}

Result<void> ShopFile::hold(const client::Arrival& arrival) {
  HeldArrival held{{arrival.account, arrival.credit, arrival.payments}, {}, arrival.stated_at};
  for (std::size_t i = 0; i < arrival.payments.size(); ++i) held.indexes.push_back(arrival.ids.at(i).index);
  return database_->run("INSERT OR IGNORE INTO held(subject, account, transfer) VALUES(?,?,?)", subject_of(arrival),
                        arrival.account.text(), codec::encode(held));
}

Result<void> ShopFile::release_held(const protocol::Uid& account, const ExcessMinimum& excess_min, WallTime now) {
  ZEF_TRY_ASSIGN(const auto& arrivals, database_->all("SELECT transfer FROM held WHERE account = ? ORDER BY number",
                                                      held_arrival, account.text()));
  for (const client::Arrival& arrival : arrivals) ZEF_TRY(add_transfer(arrival, excess_min, now));
  return database_->run("DELETE FROM held WHERE account = ?", account.text());
}

Result<void> ShopFile::withhold(const protocol::Uid& account, WallTime now) {
  ZEF_TRY_ASSIGN(const auto& arrivals,
                 database_->all("SELECT transfer FROM held WHERE account = ? AND withheld = 0 ORDER BY number",
                                held_arrival, account.text()));
  for (const client::Arrival& arrival : arrivals)
    ZEF_TRY(add_event("payment.withheld", subject_of(arrival), withheld_data(arrival), now));
  return database_->run("UPDATE held SET withheld = 1 WHERE account = ? AND withheld = 0", account.text());
}

Result<std::vector<HeldAccount>> ShopFile::held_accounts() {
  const auto read = [](const Statement& row) -> Result<HeldAccount> {
    auto account = protocol::Uid::parse(row.text(0));
    if (!account) return damaged_row("transfer");
    return HeldAccount{std::move(*account), row.integer(1) != 0};
  };
  return database_->all("SELECT account, min(withheld) FROM held GROUP BY account", read);
}

}  // namespace zef::shop
