// The part of ShopFile that concerns outgoing money: the tokens' daily totals, and the index of refunds.
#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using wallet::Statement;

Result<bool> ShopFile::reserve(const std::string& reference, const std::string& token, std::int64_t day,
                               protocol::Amount amount, protocol::Amount a_day) {
  ZEF_TRY_ASSIGN(const auto& replaced, spender_of(reference));
  if (replaced) spent_.clear();
  protocol::Balance sum = amount.value();
  if (const auto cached = spent_.find({day, token}); cached != spent_.end()) {
    sum += cached->second;
  } else {
    ZEF_TRY_ASSIGN(const auto& amounts,
                   database_->all(
                       "SELECT amount FROM spent WHERE token = ? AND day = ? AND reference != ?",
                       [](const Statement& row) { return sum_at(row, 0); }, token, day, reference));
    for (const protocol::Balance spent : amounts) sum += spent;
  }
  if (sum > a_day.value()) return false;
  ZEF_TRY(database_->run("INSERT OR REPLACE INTO spent(reference, token, day, amount) VALUES(?, ?, ?, ?)", reference,
                         token, day, std::to_string(amount.value())));
  spent_[{day, token}] = sum;
  return true;
}

Result<void> ShopFile::release(const std::string& reference) {
  spent_.clear();
  return database_->run("DELETE FROM spent WHERE reference = ?", reference);
}

Result<std::optional<std::string>> ShopFile::spender_of(const std::string& reference) {
  return database_->first("SELECT token FROM spent WHERE reference = ?", first_text, reference);
}

Result<void> ShopFile::attribute(const std::string& reference, const std::string& token) {
  return database_->run("INSERT OR IGNORE INTO spent(reference, token, day, amount) VALUES(?, ?, 0, '0')", reference,
                        token);
}

Result<void> ShopFile::add_spender(const std::string& token) {
  return database_->run("INSERT OR IGNORE INTO token_names VALUES(?)", token);
}

Result<std::vector<std::string>> ShopFile::spenders() {
  return database_->all("SELECT DISTINCT token FROM spent UNION SELECT name FROM token_names", first_text);
}

Result<std::uint64_t> ShopFile::refunds_read_until(const protocol::Uid& account) {
  ZEF_TRY_ASSIGN(const auto& text, setting("refunds " + account.text()));
  return static_cast<std::uint64_t>(codec::parse_decimal(text).value_or(0));
}

Result<void> ShopFile::add_refunds(const protocol::Uid& account, const std::vector<Refund>& refunds,
                                   std::uint64_t read_until) {
  return in_transaction([&]() -> Result<void> {
    for (const Refund& refund : refunds)
      ZEF_TRY(database_->run("INSERT OR IGNORE INTO refunds VALUES(?,?,?,?,?,?)", account.text(), refund.memo,
                             refund.sequence_number, refund.index, refund.recipient,
                             std::to_string(refund.amount.value())));
    return set("refunds " + account.text(), std::to_string(read_until));
  });
}

Result<std::vector<Refund>> ShopFile::refunds_of(const Invoice& invoice) {
  const auto read = [](const Statement& row) -> Result<Refund> {
    ZEF_TRY_ASSIGN(const protocol::Amount amount, amount_at(row, 4));
    return Refund{number_at(row, 0), number_at(row, 1), row.text(2), row.text(3), amount};
  };
  return database_->all(
      "SELECT sequence_number, position, memo, recipient, amount FROM refunds WHERE account = ? AND memo = ?"
      " ORDER BY sequence_number DESC, position",
      read, invoice.account.text(), refund_memo(invoice.reference));
}

}  // namespace zef::shop
