// The part of ShopFile that stores invoices and incoming payments, and matches them.
#include <fmt/format.h>

#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using codec::Json;
using sqlite::Statement;

namespace {

constexpr std::uint64_t expiries_at_once = 1000;
constexpr std::string_view select_invoices =
    "SELECT reference, account, amount, description, created_at, expires_at, status, paid, paid_late, number,"
    " return_url FROM invoices";
constexpr std::string_view select_payments =
    "SELECT number, id, account, sender, sequence_number, amount, memo, received_at, invoice, returned, refunds_from"
    " FROM payments";

Result<IncomingPayment> payment_of(const Statement& row) {
  ZEF_TRY_ASSIGN(const protocol::Amount amount, amount_at(row, 5));
  return IncomingPayment{number_at(row, 0), row.text(1),    row.text(2), row.text(3),         row.text(4),       amount,
                         row.text(6),       row.integer(7), row.text(8), row.integer(9) != 0, number_at(row, 10)};
}

// An entry of an event's `payments`.
Json event_entry(const IncomingPayment& payment) {
  return {{"id", payment.id}, {"amount", std::to_string(payment.amount.value())}, {"memo", payment.memo}};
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

// Whether an open invoice was paid in full, if only the refunds count that certainly preceded its last payment.
Result<bool> was_paid_before_refunds(ShopFile& file, const Invoice& invoice, const std::vector<Refund>& refunds) {
  if (invoice.status != InvoiceStatus::open || invoice.paid < invoice.amount.value()) return false;
  ZEF_TRY_ASSIGN(const auto& newest, file.payments_of(invoice, {.limit = 1}));
  if (newest.empty()) return false;
  protocol::Balance held = invoice.paid;
  for (const Refund& refund : refunds)
    if (refund.sequence_number < newest.front().refunds_from) held -= refund.amount.value();
  return held >= invoice.amount.value();
}

}  // namespace

Result<void> ShopFile::add_transfer(const client::Arrival& arrival, WallTime now) {
  IncomingPayment incoming{.account = arrival.account.text(),
                           .sender = arrival.credit.sender.text(),
                           .sequence_number = std::to_string(arrival.credit.sequence_number.value())};
  const std::string subject = subject_of(arrival);
  ZEF_TRY_SET(incoming.refunds_from, refund_watermark(incoming.account));
  Json entries = Json::array();
  for (const protocol::Payment& payment : arrival.payments) {
    incoming.id = fmt::format("{}:{}", subject, entries.size());
    incoming.amount = payment.amount;
    incoming.memo = as_text(payment.memo);
    entries.push_back(event_entry(incoming));
    auto found = invoice(incoming.memo);
    if (!found && found.error().kind != ErrorKind::not_found) return std::unexpected(found.error());
    ZEF_TRY_ASSIGN(const auto& returns, refunds_with(incoming.account, return_memo(incoming.id)));  // before a restore
    const bool matches = found && found->account == arrival.account && returns.empty();
    ZEF_TRY(database_->run(
        "INSERT INTO payments(id, account, sender, sequence_number, amount, memo, received_at, invoice, refunds_from)"
        " VALUES(?,?,?,?,?,?,?,?,?)",
        incoming.id, incoming.account, incoming.sender, incoming.sequence_number,
        std::to_string(payment.amount.value()), incoming.memo, unix_seconds(now), matches ? incoming.memo : "",
        incoming.refunds_from));
    if (!returns.empty()) ZEF_TRY(mark_returned(incoming.account, returns.front().memo));
    if (!matches) continue;
    ZEF_TRY_ASSIGN(const bool settled_now, receive(*found, payment.amount, now));
    entries.back()["invoice"] = summary_of(*found, settled_now);
    ZEF_TRY(save(*found));
  }
  return add_event(payment_received, subject, transfer_data(incoming, arrival.credit.amount, std::move(entries)), now);
}

Result<bool> ShopFile::receive(Invoice& invoice, protocol::Amount payment, WallTime now) {
  ZEF_TRY_ASSIGN(const auto& refunds, refunds_of(invoice));
  invoice.refunded = total_of(refunds);
  const bool settled_now = invoice.receive(payment, unix_seconds(now));
  ZEF_TRY_SET(invoice.may_have_settled, was_paid_before_refunds(*this, invoice, refunds));
  return settled_now;
}

Result<IncomingPayment> ShopFile::payment(const std::string& id) {
  ZEF_TRY_ASSIGN(auto& found, database_->first(fmt::format("{} WHERE id = ?", select_payments), payment_of, id));
  if (found) return std::move(*found);
  return fail(ErrorKind::not_found,
              fmt::format("there is no incoming payment '{}': /v1/unmatched-payments lists the ids", id));
}

Result<std::vector<IncomingPayment>> ShopFile::unmatched(Paging page) { return payments_of(Invoice{}, page); }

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

Result<std::vector<std::string>> ShopFile::payers_of(const Invoice& invoice) {
  return database_->all("SELECT DISTINCT sender FROM payments WHERE invoice = ? LIMIT 2", first_text,
                        invoice.reference);
}

Result<IncomingPayment> ShopFile::oldest_payment(const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& oldest, database_->first(fmt::format("{} WHERE invoice = ? ORDER BY number", select_payments),
                                                payment_of, reference));
  if (!oldest) return fail(ErrorKind::not_found, fmt::format("invoice '{}' has no payment", reference));
  return std::move(*oldest);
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
                .number = number_at(row, 9)};
  ZEF_TRY_SET(found.amount, amount_at(row, 2));
  ZEF_TRY_SET(found.paid, sum_at(row, 7));
  ZEF_TRY_ASSIGN(const auto& refunds, refunds_of(found));
  found.refunded = total_of(refunds);
  ZEF_TRY_SET(found.may_have_settled, was_paid_before_refunds(*this, found, refunds));
  return found;
}

Result<Invoice> ShopFile::invoice(const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& found, database_->first(fmt::format("{} WHERE reference = ?", select_invoices),
                                               std::bind_front(&ShopFile::invoice_of, this), reference));
  if (!found) return fail(ErrorKind::not_found, fmt::format("there is no invoice '{}'", reference));
  return std::move(*found);
}

Result<std::vector<Invoice>> ShopFile::invoices(std::optional<InvoiceStatus> status, Paging page) {
  return database_->all(fmt::format("{} WHERE number < ?{} ORDER BY number DESC LIMIT ?", select_invoices,
                                    status ? fmt::format(" AND status = '{}'", name_of(*status)) : ""),
                        std::bind_front(&ShopFile::invoice_of, this), page.below, page.limit);
}

Result<std::vector<protocol::Uid>> ShopFile::invoiced_accounts() {
  const auto read = [](const Statement& row) -> Result<protocol::Uid> {
    if (auto account = protocol::Uid::parse(row.text(0))) return std::move(*account);
    return damaged_row("invoice");
  };
  return database_->all(
      "SELECT account FROM (SELECT account, number FROM invoices WHERE status = 'open' ORDER BY number DESC LIMIT 256)"
      " GROUP BY account ORDER BY max(number) DESC",
      read);
}

Result<void> ShopFile::save(const Invoice& invoice) {
  return database_->run("UPDATE invoices SET paid = ?, status = ?, paid_late = ? WHERE number = ?",
                        codec::to_decimal(invoice.paid), name_of(invoice.status), invoice.paid_late, invoice.number);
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
  ZEF_TRY(check_not_refunded(payment, invoice.reference));
  ZEF_TRY(database_->run("UPDATE payments SET invoice = ? WHERE number = ?", invoice.reference, payment.number));
  ZEF_TRY_ASSIGN(const bool settled_now, receive(invoice, payment.amount, now));
  // Repeated after a restore, an assignment may settle what it left open before, and must not pass for a duplicate
  // then. A payment.received keeps its key in that case, because it reports money.
  const std::string subject = fmt::format("{}{} {}", settled_now ? "settles " : "", payment.id, invoice.reference);
  return add_event("payment.assigned", subject, event_data(payment, invoice, settled_now), now);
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
    it.status = InvoiceStatus::settled;
    return add_event("payment.accepted", reference, event_data(newest.front(), it, true), now);
  });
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
      ZEF_TRY(add_event(
          "invoice.expired", it.reference,
          {{"account", it.account.text()}, {"invoice", summary_of(it, false)}, {"payments", Json::array()}}, now));
    }
    return {};
  });
}

}  // namespace zef::shop
