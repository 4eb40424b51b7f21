// The part of ShopFile that indexes refunds, and decides which payments they pay back.
//
// The ledger has every refund, but the file lacks payments from before its creation, and a restore unmatches others. A
// refund therefore counts only up to the invoice's payments that may have preceded it. Each account has a watermark: the
// operations below it were known before the last complete read, so they preceded every payment that is found later.
#include <fmt/format.h>

#include <algorithm>

#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using sqlite::Statement;

Result<std::uint64_t> ShopFile::number_setting(std::string_view name) {
  ZEF_TRY_ASSIGN(const auto& text, setting(name));
  return static_cast<std::uint64_t>(codec::parse_decimal(text).value_or(0));
}

Result<void> ShopFile::add_refunds(const protocol::Uid& account, const std::vector<Refund>& refunds,
                                   std::uint64_t read_until) {
  return in_transaction(*database_, [&]() -> Result<void> {
    for (const Refund& refund : refunds)
      ZEF_TRY(database_->run("INSERT OR IGNORE INTO refunds VALUES(?,?,?,?,?,?,?)", account.text(), refund.memo,
                             refund.sequence_number, refund.index, refund.recipient,
                             std::to_string(refund.amount.value()), refund.made_at));
    for (const Refund& refund : refunds) {
      if (refund.memo.starts_with(return_memo_prefix)) ZEF_TRY(mark_returned(account.text(), refund.memo));
      if (refund.memo.starts_with(excess_memo_prefix)) ZEF_TRY(mark_excess_sent(account.text(), refund.memo));
    }
    return set("refunds " + account.text(), std::to_string(read_until));
  });
}

Result<ShopFile::Positions> ShopFile::refund_positions() {
  const auto read = [](const Statement& row) -> Result<std::pair<std::string, std::uint64_t>> {
    return std::pair(row.text(0), number_at(row, 1));
  };
  ZEF_TRY_ASSIGN(
      const auto& rows,
      database_->all("SELECT substr(name, 9), CAST(value AS INTEGER) FROM settings WHERE name GLOB 'refunds *'", read));
  return Positions(rows.begin(), rows.end());
}

Result<void> ShopFile::raise_refund_watermarks(const Positions& positions) {
  return in_transaction(*database_, [&]() -> Result<void> {
    for (const auto& [account, number] : positions) {
      ZEF_TRY_ASSIGN(const std::uint64_t before, refund_watermark(account));
      if (number > before) ZEF_TRY(set("watermark " + account, std::to_string(number)));
    }
    return {};
  });
}

Result<void> ShopFile::limit_refund(const std::string& reference, std::uint64_t sequence_number, std::uint64_t newest) {
  return in_transaction(*database_, [&]() -> Result<void> {
    ZEF_TRY(database_->run("UPDATE invoices SET refunds_from = max(refunds_from, ?) WHERE reference = ?",
                           sequence_number + 1, reference));
    ZEF_TRY(database_->run(
        "UPDATE payments SET refunds_from = max(refunds_from, ?), unwanted = 1 WHERE invoice = ? AND number > ?",
        sequence_number + 1, reference, newest));
    ZEF_TRY_ASSIGN(const auto& changed, invoice(reference));
    return save(changed);
  });
}

Result<void> ShopFile::finish_reading() {
  ZEF_TRY_ASSIGN(const std::uint64_t is_first, number_setting(just_upgraded));
  if (is_first != 0) ZEF_TRY(set(just_upgraded, "0"));
  ZEF_TRY_ASSIGN(
      const auto& candidates,
      database_->all("SELECT reference FROM invoices INDEXED BY invoices_paid_in_part"
                     " WHERE status = 'open' AND paid != '0' AND (length(CAST(reference AS BLOB)) > ?"
                     " OR EXISTS (SELECT 1 FROM refunds WHERE account = invoices.account AND memo = ? || reference)"
                     " OR EXISTS (SELECT 1 FROM payments WHERE invoice = reference AND excess_sent = payments.amount))",
                     first_text, memo_bytes_max - refund_memo_prefix.size(), refund_memo_prefix));
  for (const std::string& reference : candidates) {
    ZEF_TRY_ASSIGN(const auto& open, invoice(reference));
    ZEF_TRY_ASSIGN(auto& paid_back, refunds_of(open));
    ZEF_TRY_ASSIGN(const auto& payments, payments_of(open, {.limit = Paging::start}));
    for (const IncomingPayment& payment : payments) {
      if (payment.excess_sent != payment.amount) continue;  // a part goes back only once the price is paid
      ZEF_TRY_ASSIGN(const auto& sent, refunds_with(payment.account, excess_memo(payment.id)));
      paid_back.insert(paid_back.end(), sent.begin(), sent.end());
    }
    ZEF_TRY_ASSIGN(const std::uint64_t watermark, refund_watermark(open.account.text()));
    if (std::ranges::any_of(paid_back, [&](const Refund& it) { return it.sequence_number < watermark; }))
      ZEF_TRY(cancel(reference));
  }
  return {};
}

Result<std::vector<Refund>> ShopFile::refunds_with(const std::string& account, const std::string& memo) {
  const auto read = [](const Statement& row) -> Result<Refund> {
    ZEF_TRY_ASSIGN(const protocol::Amount amount, amount_at(row, 4));
    return Refund{number_at(row, 0), number_at(row, 1), row.text(2), row.text(3), amount, row.integer(5)};
  };
  return database_->all(
      "SELECT sequence_number, position, memo, recipient, amount, made_at FROM refunds WHERE account = ? AND memo = ?"
      " ORDER BY sequence_number, position",
      read, account, memo);
}

Result<std::vector<Refund>> ShopFile::refunds_of(const Invoice& invoice) {
  ZEF_TRY_ASSIGN(auto& refunds, refunds_with(invoice.account.text(), refund_memo(invoice.reference)));
  if (refunds.empty()) return std::move(refunds);
  ZEF_TRY_ASSIGN(auto& payments, payments_of(invoice, {.limit = Paging::start}));
  std::ranges::sort(payments, std::greater(), &IncomingPayment::refunds_from);  // an assigned one may be the oldest
  protocol::Balance refundable = 0;
  for (Refund& refund : refunds) {
    for (; !payments.empty() && payments.back().refunds_from <= refund.sequence_number; payments.pop_back())
      refundable += payments.back().remaining().value();
    if (refundable < refund.amount.value()) refund.amount = protocol::Amount(static_cast<std::uint64_t>(refundable));
    refundable -= refund.amount.value();
  }
  std::erase_if(refunds, [](const Refund& it) { return it.amount.value() == 0; });
  std::ranges::reverse(refunds);
  return std::move(refunds);
}

// The memo has a hash in place of a long reference.
Result<std::vector<Refund>> ShopFile::counted_refunds(const std::string& account, const std::string& memo) {
  std::vector<std::string> references{memo.substr(refund_memo_prefix.size())};
  ZEF_TRY_ASSIGN(const bool is_plain, has_row(*database_, "SELECT 1 FROM invoices WHERE account = ? AND reference = ?",
                                              account, references.front()));
  if (!is_plain) {
    ZEF_TRY_SET(
        references,
        database_->all("SELECT reference FROM invoices WHERE account = ? AND length(CAST(reference AS BLOB)) > ?",
                       first_text, account, memo_bytes_max - refund_memo_prefix.size()));
  }
  const auto reference = std::ranges::find(references, memo, refund_memo);
  if (reference == references.end()) return std::vector<Refund>();
  ZEF_TRY_ASSIGN(const auto& found, invoice(*reference));
  return refunds_of(found);
}

Result<protocol::Balance> ShopFile::uncounted_since(const IncomingPayment& payment, const std::string& memo) {
  ZEF_TRY_ASSIGN(auto& made, refunds_with(payment.account, memo));
  if (made.empty()) return 0;
  ZEF_TRY_ASSIGN(auto& counted, counted_refunds(payment.account, memo));
  for (auto* refunds : {&made, &counted})
    std::erase_if(*refunds, [&](const Refund& it) { return it.sequence_number < payment.refunds_from; });
  return total_of(made) - total_of(counted);
}

Result<void> ShopFile::mark_unrelated(std::string_view memo) { return set(fmt::format("unrelated {}", memo), "1"); }

// Later refunds, to any account, that neither an invoice nor an unmatched payment with their reference accounts for.
Result<std::vector<std::string>> ShopFile::unexplained_refunds(const IncomingPayment& payment) {
  ZEF_TRY_ASSIGN(const auto& memos,
                 database_->all("SELECT DISTINCT memo FROM refunds WHERE account = ? AND sequence_number >= ?"
                                " AND 'unrelated ' || memo NOT IN (SELECT name FROM settings)",
                                first_text, payment.account, payment.refunds_from));
  std::vector<std::string> unexplained;
  std::vector<IncomingPayment> others;
  for (const std::string& memo : memos) {
    if (!memo.starts_with(refund_memo_prefix)) continue;
    ZEF_TRY_ASSIGN(protocol::Balance left, uncounted_since(payment, memo));
    if (left == 0) continue;
    if (others.empty()) ZEF_TRY_SET(others, unmatched({.limit = Paging::start}));
    for (const IncomingPayment& other : others)
      if (other.account == payment.account && refund_memo(other.memo) == memo) left -= other.remaining().value();
    if (left > 0) unexplained.push_back(memo);
  }
  return unexplained;
}

// A restore may have lost the invoice or the assignment under which the payment was refunded. The payment can then go only
// to an invoice that would count that refund.
Result<void> ShopFile::check_not_refunded(const IncomingPayment& payment, const std::string& reference) {
  ZEF_TRY_ASSIGN(const protocol::Balance own, uncounted_since(payment, refund_memo(payment.memo)));
  if (own > 0 && payment.memo == reference) return {};
  if (own > 0)
    return fail(ErrorKind::refused, fmt::format("payment {} may be refunded already: create the invoice of its memo "
                                                "with count_earlier, and refund what is left",
                                                payment.id));
  ZEF_TRY_ASSIGN(const auto& memos, unexplained_refunds(payment));
  if (memos.empty() || std::ranges::count(memos, refund_memo(reference)) > 0) return {};
  return fail(ErrorKind::refused,
              fmt::format("payment {} may be refunded already, as '{}': first assign the refunded payment to that "
                          "invoice. If there was no invoice, pass that memo to assign as 'unrelated_refund'",
                          payment.id, fmt::join(memos, "' or '")));
}

// ---- returns of unmatched payments

Result<std::optional<IncomingPayment>> ShopFile::payment_named_by(const std::string& account, const std::string& memo) {
  static_assert(return_memo_prefix.size() == excess_memo_prefix.size());
  std::vector<std::string> ids{memo.substr(return_memo_prefix.size())};
  if (!ids.front().contains(':')) {  // the hash of a long id
    ZEF_TRY_SET(ids, database_->all("SELECT id FROM payments WHERE length(id) > ?", first_text,
                                    memo_bytes_max - return_memo_prefix.size()));
  }
  for (const std::string& id : ids) {
    if (return_memo(id) != memo && excess_memo(id) != memo) continue;
    auto found = payment(id);
    if (!found && found.error().kind != ErrorKind::not_found) return std::unexpected(found.error());
    if (found && found->account == account) return std::move(*found);
  }
  return std::nullopt;
}

Result<void> ShopFile::mark_returned(const std::string& account, const std::string& memo) {
  ZEF_TRY_ASSIGN(const auto& named, payment_named_by(account, memo));
  if (named) ZEF_TRY(database_->run("UPDATE payments SET returned = 2 WHERE number = ?", named->number));
  return unmatch_returned();
}

// A backup, or a release without returns, may have counted such a payment.
Result<void> ShopFile::unmatch_returned() {
  ZEF_TRY_ASSIGN(const auto& ids,
                 database_->all("SELECT id FROM payments WHERE returned = 2 AND invoice != ''", first_text));
  for (const std::string& id : ids) {
    ZEF_TRY_ASSIGN(const auto& returned, payment(id));
    ZEF_TRY_ASSIGN(auto& counting, invoice(returned.invoice));
    counting.paid -= returned.amount.value();
    ZEF_TRY(save(counting));
    ZEF_TRY(database_->run("UPDATE payments SET invoice = '' WHERE id = ?", id));
  }
  return {};
}

Result<void> ShopFile::set_returning(const std::string& payment_id, bool returning) {
  return database_->run("UPDATE payments SET returned = ? WHERE id = ? AND invoice = '' AND returned < 2", returning,
                        payment_id);
}

Result<void> ShopFile::clear_returning(const protocol::Uid& account) {
  return database_->run("UPDATE payments SET returned = 0 WHERE invoice = '' AND returned = 1 AND account = ?",
                        account.text());
}

Result<void> ShopFile::check_returnable(const IncomingPayment& payment) {
  if (!payment.invoice.empty())
    return fail(ErrorKind::refused, fmt::format("payment {} belongs to invoice '{}': refund the invoice instead",
                                                payment.id, payment.invoice));
  ZEF_TRY_ASSIGN(const auto& returns, refunds_with(payment.account, return_memo(payment.id)));
  if (!returns.empty() || payment.remaining().value() == 0)
    return fail(ErrorKind::refused, fmt::format("payment {} is returned already", payment.id));
  return check_not_refunded(payment, "");
}

protocol::Balance total_of(const std::vector<Refund>& refunds) {
  protocol::Balance total = 0;
  for (const Refund& refund : refunds) total += refund.amount.value();
  return total;
}

}  // namespace zef::shop
