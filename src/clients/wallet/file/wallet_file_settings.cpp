// The named values in a wallet's file.
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {

Result<void> write_setting(Database& database, std::string_view name, const std::optional<std::string>& value) {
  return value ? database.run("INSERT OR REPLACE INTO settings VALUES (?,?)", name, *value)
               : database.run("DELETE FROM settings WHERE name = ?", name);
}

Result<void> WalletFile::put_setting(std::string_view name, const std::optional<std::string>& value) {
  return write_now([&] { return write_setting(*database_, name, value); });
}

Result<void> WalletFile::mark_reported(const Request& request) {
  return put_setting(setting::reported(request.account), std::to_string(request.sequence_number.value()));
}

Result<bool> WalletFile::is_reported(const Request& request) {
  ZEF_TRY_ASSIGN(const auto& number, read_setting(setting::reported(request.account)));
  return number == std::to_string(request.sequence_number.value());
}

Result<std::optional<std::string>> WalletFile::read_setting(std::string_view name) {
  const auto read = [](const Statement& row) -> Result<std::string> { return row.text(0); };
  return database_->first("SELECT value FROM settings WHERE name = ?", read, name);
}

Result<std::uint64_t> WalletFile::read_number(std::string_view name) {
  return select_number(*database_, "SELECT CAST(value AS INTEGER) FROM settings WHERE name = ?", name);
}

}  // namespace zef::wallet
