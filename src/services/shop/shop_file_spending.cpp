// The part of ShopFile that keeps the tokens' daily totals.
#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using sqlite::Statement;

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

}  // namespace zef::shop
