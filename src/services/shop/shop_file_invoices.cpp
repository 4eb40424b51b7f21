// The part of ShopFile that stores invoices and incoming payments, and matches them.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using codec::Json;
using sqlite::Statement;

namespace {

constexpr std::uint64_t expiries_at_once = 1000;

// The setting that marks an invoice which was cancelled, and then accepted. Its later payments still go back, as they would
// after the restore of a backup from in between.
std::string once_cancelled(const std::string& reference) { return "cancelled " + reference; }
constexpr std::string_view select_invoices =
    "SELECT reference, account, amount, description, created_at, expires_at, status, paid, paid_late, number,"
    " return_url, refunds_from FROM invoices";
constexpr std::string_view select_payments =
    "SELECT number, id, account, sender, sequence_number, amount, memo, received_at, invoice, returned, refunds_from,"
    " excess_sent, unwanted, excess_min, payment_id FROM payments";

Result<IncomingPayment> payment_of(const Statement& row) {
  IncomingPayment payment{.number = number_at(row, 0),
                          .id = row.text(1),
                          .payment_id = row.text(14),
                          .account = row.text(2),
                          .sender = row.text(3),
                          .sequence_number = row.text(4),
                          .memo = row.text(6),
                          .received_at = row.integer(7),
                          .invoice = row.text(8),
                          .returned = row.integer(9) != 0,
                          .refunds_from = number_at(row, 10),
                          .unwanted = row.integer(12) != 0};
  ZEF_TRY_SET(payment.amount, amount_at(row, 5));
  ZEF_TRY_SET(payment.excess_sent, amount_at(row, 11));
  ZEF_TRY_ASSIGN(const protocol::Amount excess_min, amount_at(row, 13));
  if (excess_min.value() > 0) payment.excess_min = excess_min;
  if (payment.excess_sent > payment.amount) return damaged_row("payment");
  return payment;
}

// An entry of an event's `payments`.
Json event_entry(const IncomingPayment& payment) {
  Json entry{{"id", payment.id}, {"amount", std::to_string(payment.amount.value())}, {"memo", payment.memo}};
  if (!payment.payment_id.empty()) entry["payment_id"] = payment.payment_id;
  return entry;
}

Json transfer_data(const IncomingPayment& payment, protocol::Amount total, Json entries) {
  return {{"account", payment.account},
          {"from", payment.sender},
          {"sequence_number", payment.sequence_number},
          {"amount", std::to_string(total.value())},
          {"payments", std::move(entries)}};
}

// The data of an event about one payment, in the form of payment.received, so that one handler ships for all types.
Json event_data(const IncomingPayment& payment, const Invoice& invoice, bool settled_now) {
  Json entry = event_entry(payment);
  entry["invoice"] = summary_of(invoice, settled_now);
  return transfer_data(payment, payment.amount, Json::array({std::move(entry)}));
}

// The data of an event about an invoice alone. `payments` is empty, so that a handler which ignores the type ships nothing.
Json invoice_data(const Invoice& invoice, bool settled_now) {
  return {
      {"account", invoice.account.text()}, {"invoice", summary_of(invoice, settled_now)}, {"payments", Json::array()}};
}

}  // namespace

Result<void> ShopFile::add_transfer(const client::Arrival& arrival, const ExcessMinimum& excess_min, WallTime now) {
  const std::string subject = subject_of(arrival);
  IncomingPayment shared{.account = arrival.account.text(),
                         .sender = arrival.credit.sender.text(),
                         .sequence_number = std::to_string(arrival.credit.sequence_number.value()),
                         .received_at = unix_seconds(now)};
  ZEF_TRY_SET(shared.refunds_from, refund_watermark(shared.account));
  ZEF_TRY(add_credits(arrival, now));  // first, because receive() reads the payer's time there
  Json entries = Json::array();
  std::map<std::string, Invoice> named;  // each is tallied once, because that reads all its payments
  std::set<std::string> ended;           // those that were cancelled once, or have a refund from before this transfer
  std::vector<Invoice> settled;
  for (const protocol::Payment& payment : arrival.payments) {
    IncomingPayment incoming = shared;
    incoming.id = fmt::format("{}:{}", subject, entries.size());
    if (!arrival.ids.empty()) incoming.payment_id = arrival.ids.at(entries.size()).text();
    incoming.amount = payment.amount;
    incoming.memo = as_text(protocol::memo_of(payment));
    entries.push_back(event_entry(incoming));
    if (const auto customer = protocol::customer_of(payment)) {
      entries.back()["customer"] = std::to_string(*customer);
      continue;
    }
    if (incoming.memo == opening_memo && arrival.account.parent() == arrival.credit.sender) continue;
    if (!named.contains(incoming.memo)) {
      auto found = invoice(incoming.memo);
      if (!found && found.error().kind != ErrorKind::not_found) return std::unexpected(found.error());
      if (found && found->account == arrival.account) {
        ZEF_TRY_ASSIGN(const auto& refunds, refunds_of(*found));
        ZEF_TRY_ASSIGN(const std::uint64_t was_cancelled, number_setting(once_cancelled(found->reference)));
        if (was_cancelled != 0 ||
            (!refunds.empty() && refunds.back().sequence_number < std::max(shared.refunds_from, found->refunds_from)))
          ended.insert(incoming.memo);
        named.emplace(incoming.memo, std::move(*found));
      }
    }
    Invoice* paid = named.contains(incoming.memo) ? &named.at(incoming.memo) : nullptr;
    // A payment that can settle its invoice must count towards the price.
    incoming.unwanted = paid != nullptr && paid->status != InvoiceStatus::open &&
                        (paid->status == InvoiceStatus::cancelled || ended.contains(incoming.memo));
    ZEF_TRY(add_payment(incoming, paid, excess_min));
    if (paid == nullptr || incoming.invoice.empty()) continue;
    ZEF_TRY_ASSIGN(const bool settled_now, receive(*paid, incoming, now));
    entries.back()["invoice"] = summary_of(*paid, settled_now);
    if (settled_now) settled.push_back(*paid);
  }
  for (auto& [reference, paid] : named) {
    ZEF_TRY(tally(paid));
    ZEF_TRY(save(paid));
  }
  ZEF_TRY(add_event(payment_received, subject, transfer_data(shared, arrival.credit.amount, std::move(entries)), now));
  for (const Invoice& it : settled) ZEF_TRY(report_settled(it, now));
  return {};
}

// After a restore, the ledger may show that the payment has gone back already, in whole or in part.
Result<void> ShopFile::add_payment(IncomingPayment& payment, const Invoice* found, const ExcessMinimum& excess_min) {
  ZEF_TRY_ASSIGN(const auto& returns, refunds_with(payment.account, return_memo(payment.id)));
  ZEF_TRY_SET(payment.excess_sent, excess_sent_for(payment));
  if (!returns.empty()) payment.unwanted = false;
  if (found != nullptr && returns.empty()) {
    payment.invoice = found->reference;
    payment.refunds_from = std::max(payment.refunds_from, found->refunds_from);
    ZEF_TRY_ASSIGN(const std::uint64_t may_be_old, number_setting(just_upgraded));
    if (excess_min && may_be_old == 0) payment.excess_min = excess_min(payment);
  }
  ZEF_TRY(database_->run(
      "INSERT INTO payments(id, account, sender, sequence_number, amount, memo, received_at, invoice, refunds_from,"
      " excess_sent, unwanted, excess_min, payment_id) VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?)",
      payment.id, payment.account, payment.sender, payment.sequence_number, std::to_string(payment.amount.value()),
      payment.memo, payment.received_at, payment.invoice, payment.refunds_from,
      std::to_string(payment.excess_sent.value()), payment.unwanted,
      std::to_string(payment.excess_min.value_or(protocol::Amount(0)).value()), payment.payment_id));
  return returns.empty() ? Result<void>() : mark_returned(payment.account, returns.front().memo);
}

Result<bool> ShopFile::receive(Invoice& invoice, const IncomingPayment& payment, WallTime now) {
  invoice.paid += payment.amount.value();
  if (invoice.status == InvoiceStatus::open && invoice.paid >= invoice.amount.value()) ZEF_TRY(tally(invoice));
  // Payments may be read in any order, so a late one must not close the invoice to a punctual one.
  protocol::Balance late = 0;
  if (invoice.status == InvoiceStatus::open && invoice.expires_at != 0 && invoice.expires_at <= unix_seconds(now)) {
    ZEF_TRY_ASSIGN(
        const auto& amounts,
        database_->all(
            "SELECT p.amount FROM payments AS p CROSS JOIN transactions AS t ON t.id = p.payment_id"
            " WHERE p.invoice = ?1 AND t.direction = 1 AND min(p.received_at, CAST(t.stated_at AS INTEGER)) >= ?2",
            [](const Statement& row) { return sum_at(row, 0); }, invoice.reference, invoice.expires_at));
    for (const protocol::Balance amount : amounts) late += amount;
  }
  return invoice.receive(payment.remaining(), unix_seconds(now), late);
}

// The key follows from the reference alone, so it is the same whichever payment settles the invoice after a restore.
Result<void> ShopFile::report_settled(const Invoice& invoice, WallTime now) {
  return add_event(invoice_settled, invoice.reference, invoice_data(invoice, true), now);
}

Result<IncomingPayment> ShopFile::payment(const std::string& id) {
  const std::string_view column = protocol::PaymentId::parse(id) ? "payment_id" : "id";
  ZEF_TRY_ASSIGN(auto& found,
                 database_->first(fmt::format("{} WHERE {} = ?", select_payments, column), payment_of, id));
  if (found) return std::move(*found);
  return fail(
      ErrorKind::not_found,
      fmt::format("there is no incoming payment '{}', or it is a deposit: /v1/unmatched-payments lists the ids", id));
}

Result<std::vector<IncomingPayment>> ShopFile::unmatched(Paging page) {
  return database_->all(fmt::format("{} WHERE invoice = '' AND returned < 2 AND excess_sent != amount AND number < ?"
                                    " ORDER BY number DESC LIMIT ?",
                                    select_payments),
                        payment_of, page.below, page.limit);
}

Result<std::vector<IncomingPayment>> ShopFile::payments_of(const Invoice& invoice, Paging page) {
  return database_->all(
      fmt::format("{} WHERE invoice = ? AND returned < 2 AND number < ? ORDER BY number DESC LIMIT ?", select_payments),
      payment_of, invoice.reference, page.below, page.limit);
}

Result<std::vector<IncomingPayment>> ShopFile::earlier_payments(const Invoice& invoice) {
  return database_->all(
      fmt::format("{} WHERE memo = ? AND invoice = '' AND returned = 0 AND account = ? ORDER BY number",
                  select_payments),
      payment_of, invoice.reference, invoice.account.text());
}

Result<std::vector<IncomingPayment>> ShopFile::payers_of(const Invoice& invoice) {
  return database_->all(
      fmt::format("{} WHERE number IN (SELECT number FROM (SELECT number, min(CAST(sequence_number AS INTEGER))"
                  " FROM payments WHERE invoice = ?"
                  " AND excess_sent != amount GROUP BY sender LIMIT 2))",
                  select_payments),
      payment_of, invoice.reference);
}

Result<std::optional<std::string>> ShopFile::similar_invoice(const IncomingPayment& payment) {
  return database_->first("SELECT reference FROM invoices WHERE folded = ? AND account = ? ORDER BY number DESC",
                          first_text, fold_memo(payment.memo), payment.account);
}

Result<Invoice> ShopFile::invoice_of(const Statement& row) {
  const auto account = protocol::Uid::parse(row.text(1));
  const auto status = parse_invoice_status(row.text(6));
  if (!account || !status) return damaged_row("invoice");
  Invoice found{.reference = row.text(0),
                .account = *account,
                .description = row.text(3),
                .return_url = row.text(10),
                .created_at = row.integer(4),
                .expires_at = row.integer(5),
                .status = *status,
                .paid_late = row.integer(8) != 0,
                .number = number_at(row, 9),
                .refunds_from = number_at(row, 11)};
  ZEF_TRY_SET(found.amount, amount_at(row, 2));
  ZEF_TRY_SET(found.paid, sum_at(row, 7));
  ZEF_TRY(tally(found));
  return found;
}

Result<Invoice> ShopFile::invoice(const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& found, database_->first(fmt::format("{} WHERE reference = ?", select_invoices),
                                               std::bind_front(&ShopFile::invoice_of, this), reference));
  if (!found) return fail(ErrorKind::not_found, fmt::format("there is no invoice '{}'", reference));
  return std::move(*found);
}

Result<std::vector<Invoice>> ShopFile::invoices(std::optional<InvoiceStatus> status, Paging page, TimeRange created) {
  const auto seconds = [](Microseconds time) { return (time + microseconds_per_second - 1) / microseconds_per_second; };
  // With both ends, the index bounds the work. Otherwise '+' keeps SQLite from sorting all invoices for each page.
  const std::string_view column = created.from > 0 && created.to < TimeRange::end ? "created_at" : "+created_at";
  return database_->all(
      fmt::format("{0} WHERE number < ? AND {1} >= ? AND {1} < ?{2} ORDER BY number DESC LIMIT ?", select_invoices,
                  column, status ? fmt::format(" AND status = '{}'", name_of(*status)) : ""),
      std::bind_front(&ShopFile::invoice_of, this), page.below, seconds(created.from), seconds(created.to), page.limit);
}

Result<std::vector<protocol::Uid>> ShopFile::likely_recipients() {
  const auto read = [](const Statement& row) -> Result<protocol::Uid> {
    if (auto account = protocol::Uid::parse(row.text(0))) return std::move(*account);
    return damaged_row("invoice");
  };
  return database_->all(
      "SELECT account FROM (SELECT account, created_at * 1000000 AS time, number FROM"
      " (SELECT account, created_at, number FROM invoices WHERE status = 'open' ORDER BY number DESC LIMIT 256)"
      " UNION ALL SELECT account, time, 0 FROM"
      " (SELECT account, time, direction, customer FROM transactions ORDER BY time DESC LIMIT 256)"
      " WHERE direction = 1 AND customer != '') GROUP BY account ORDER BY max(time) DESC, max(number) DESC",
      read);
}

Result<void> ShopFile::save(const Invoice& invoice) {
  return database_->run("UPDATE invoices SET paid = ?, status = ?, paid_late = ?, owes_excess = ? WHERE number = ?",
                        codec::to_decimal(invoice.paid), name_of(invoice.status), invoice.paid_late,
                        !invoice.excess.owed.empty(), invoice.number);
}

Result<Invoice> ShopFile::add_invoice(const Invoice& wanted, bool count_earlier, WallTime now) {
  Invoice stored;
  ZEF_TRY(in_transaction(*database_, [&]() -> Result<void> {
    ZEF_TRY(database_->run(
        "INSERT INTO invoices(reference, folded, account, amount, paid, status, description, created_at, expires_at,"
        " return_url) VALUES(?,?,?,?,'0','open',?,?,?,?) ON CONFLICT DO NOTHING",
        wanted.reference, fold_memo(wanted.reference), wanted.account.text(), std::to_string(wanted.amount.value()),
        wanted.description, wanted.created_at != 0 ? wanted.created_at : unix_seconds(now), wanted.expires_at,
        wanted.return_url));
    ZEF_TRY_SET(stored, invoice(wanted.reference));
    if (const std::string_view field = first_difference(stored, wanted); !field.empty())
      return fail(
          ErrorKind::refused,
          fmt::format("another invoice has this reference, and a different {}: give each invoice its own", field));
    if (!count_earlier) return {};
    ZEF_TRY_ASSIGN(const auto& earlier, earlier_payments(stored));
    for (const IncomingPayment& payment : earlier) ZEF_TRY(assign_to(stored, payment, now));
    return earlier.empty() ? Result<void>() : save(stored);
  }));
  return stored;
}

Result<Invoice> ShopFile::change_invoice(const std::string& reference,
                                         const std::function<Result<void>(Invoice&)>& change) {
  ZEF_TRY_ASSIGN(Invoice changed, invoice(reference));
  ZEF_TRY(in_transaction(*database_, [&]() -> Result<void> {
    ZEF_TRY(change(changed));
    return save(changed);
  }));
  return changed;
}

Result<Invoice> ShopFile::cancel(const std::string& reference) {
  return change_invoice(reference, [](Invoice& it) -> Result<void> {
    if (it.settled())
      return fail(ErrorKind::refused, fmt::format("invoice '{}' is settled: refund it instead", it.reference));
    it.status = InvoiceStatus::cancelled;
    return {};
  });
}

Result<void> ShopFile::assign_to(Invoice& invoice, const IncomingPayment& payment, WallTime now) {
  if (payment.excess_sent > protocol::Amount(0) && payment.memo != invoice.reference)
    return fail(ErrorKind::refused,
                fmt::format("payment {} has paid the invoice of its memo, and its excess has gone back: "
                            "create that invoice again with count_earlier",
                            payment.id));
  ZEF_TRY(check_not_refunded(payment, invoice.reference));
  // It counts last. Otherwise it would turn the invoice's own payments into excess, which the server sends back.
  ZEF_TRY(database_->run(
      "UPDATE payments SET invoice = ?, number = (SELECT max(number) + 1 FROM payments) WHERE number = ?",
      invoice.reference, payment.number));
  ZEF_TRY_ASSIGN(const bool settled_now, receive(invoice, payment, now));
  ZEF_TRY(tally(invoice));
  // Repeated after a restore, an assignment may settle what it left open before, and must not pass for a duplicate
  // then. A payment.received keeps its key in that case, because it reports money.
  const std::string subject = fmt::format("{}{} {}", settled_now ? "settles " : "", payment.id, invoice.reference);
  ZEF_TRY(add_event("payment.assigned", subject, event_data(payment, invoice, settled_now), now));
  return settled_now ? report_settled(invoice, now) : Result<void>();
}

Result<Invoice> ShopFile::assign(const std::string& reference, const std::string& payment_id, WallTime now) {
  return change_invoice(reference, [&](Invoice& it) -> Result<void> {
    ZEF_TRY_ASSIGN(const auto& found, payment(payment_id));
    if (found.returned)
      return fail(ErrorKind::refused, fmt::format("payment {} is returned, or is being returned", payment_id));
    if (found.invoice == reference) return {};
    if (!found.invoice.empty())
      return fail(ErrorKind::refused,
                  fmt::format("payment {} already belongs to invoice '{}'", payment_id, found.invoice));
    if (found.account != it.account.text())
      return fail(ErrorKind::refused, fmt::format("payment {} went to account {}, but the invoice is for account {}",
                                                  payment_id, found.account, it.account.text()));
    return assign_to(it, found, now);
  });
}

Result<Invoice> ShopFile::accept(const std::string& reference, WallTime now) {
  return change_invoice(reference, [&](Invoice& it) -> Result<void> {
    if (it.settled()) return {};
    ZEF_TRY_ASSIGN(const auto& newest, payments_of(it, {.limit = 1}));
    if (newest.empty() || it.net() <= 0)
      return fail(ErrorKind::refused,
                  fmt::format("invoice '{}' is unpaid or fully refunded, so it has no payment to accept", reference));
    if (it.status == InvoiceStatus::cancelled) ZEF_TRY(set(once_cancelled(reference), "1"));
    it.status = InvoiceStatus::settled;
    // The merchant now wants the payments to a cancelled invoice, except those that are on their way back.
    ZEF_TRY_ASSIGN(const auto& ids,
                   database_->all("SELECT id FROM payments WHERE invoice = ? AND unwanted = 1", first_text, reference));
    for (const std::string& id : ids)
      if (std::ranges::count(it.excess.owed, id, &OwedExcess::payment) == 0)
        ZEF_TRY(database_->run("UPDATE payments SET unwanted = 0 WHERE id = ?", id));
    ZEF_TRY(tally(it));
    ZEF_TRY(add_event("payment.accepted", reference, event_data(newest.front(), it, true), now));
    return report_settled(it, now);
  });
}

Result<bool> ShopFile::has_overdue(WallTime now) {
  return has_row(*database_, "SELECT 1 FROM invoices WHERE status = 'open' AND expires_at BETWEEN 1 AND ?",
                 unix_seconds(now));
}

Result<void> ShopFile::expire(WallTime read_until, WallTime now) {
  ZEF_TRY_ASSIGN(
      auto& overdue,
      database_->all(fmt::format("{} WHERE status = 'open' AND expires_at BETWEEN 1 AND ?"
                                 " AND account NOT IN (SELECT account FROM held WHERE withheld = 0) LIMIT ?",
                                 select_invoices),
                     std::bind_front(&ShopFile::invoice_of, this), unix_seconds(read_until), expiries_at_once));
  if (overdue.empty()) return {};
  return in_transaction(*database_, [&]() -> Result<void> {
    for (Invoice& it : overdue) {
      it.status = InvoiceStatus::expired;
      ZEF_TRY(save(it));
      ZEF_TRY(add_event("invoice.expired", it.reference, invoice_data(it, false), now));
    }
    return {};
  });
}

}  // namespace zef::shop
