// The optional tables of a wallet's file, and the named values in one of them. Earlier releases ignore these tables.
#include "wallet/sql.h"
#include "wallet/wallet_file.h"
#include "wallet/wallet_rows.h"

namespace zef::wallet {

Result<bool> has_table(Database& database, std::string_view name) {
  return has_row(database, "SELECT 1 FROM sqlite_master WHERE name = ?", name);
}

Result<void> add_optional_tables(Database& database) {
  return database.run(R"sql(
CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS retired_phrases (
  id INTEGER PRIMARY KEY, nonce BLOB NOT NULL, sealed BLOB NOT NULL, keys INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS transfer_tags (
  uid TEXT NOT NULL, tag BLOB NOT NULL, number INTEGER NOT NULL, PRIMARY KEY (uid, tag)) STRICT, WITHOUT ROWID;
)sql");
}

Result<void> write_setting(Database& database, std::string_view name, const std::optional<std::string>& value) {
  ZEF_TRY(add_optional_tables(database));
  return value ? database.run("INSERT OR REPLACE INTO settings VALUES (?,?)", name, *value)
               : database.run("DELETE FROM settings WHERE name = ?", name);
}

Result<void> WalletFile::put_setting(std::string_view name, const std::optional<std::string>& value) {
  return write_now([&] { return write_setting(*database_, name, value); });
}

Result<bool> WalletFile::is_reported(const Request& request) {
  ZEF_TRY_ASSIGN(const auto& number, read_setting(setting::reported(request.account)));
  return number == std::to_string(request.sequence_number.value());
}

Result<std::optional<std::string>> WalletFile::read_setting(std::string_view name) {
  ZEF_TRY_ASSIGN(const bool exists, has_table(*database_, "settings"));
  if (!exists) return std::nullopt;
  const auto read = [](const Statement& row) -> Result<std::string> { return row.text(0); };
  return database_->first("SELECT value FROM settings WHERE name = ?", read, name);
}

}  // namespace zef::wallet
