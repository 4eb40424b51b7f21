#include "wallet/file/saved_network.h"

#include "sqlite/sql.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

// Both hold hexadecimal BCS.
constexpr std::string_view genesis_setting = "genesis", directory_setting = "directory";

template <class T>
Result<std::optional<T>> read_encoded_setting(Database& database, std::string_view name) {
  const auto read = [](const Statement& row) {
    return decoded<T>(from_hex(row.text(0)).value_or(Bytes()), "a network");
  };
  return database.first("SELECT value FROM settings WHERE name = ?", read, name);
}

}  // namespace

Result<SavedNetwork> read_saved_network(const std::filesystem::path& wallet) {
  ZEF_TRY(check_private(wallet));
  ZEF_TRY_ASSIGN(const auto& database, Database::open(wallet));
  ZEF_TRY(read_format(*database, wallet));
  ZEF_TRY_ASSIGN(const auto& id, read_network_id(*database));
  ZEF_TRY_ASSIGN(const bool has_settings, has_row(*database, "SELECT 1 FROM sqlite_master WHERE name = 'settings'"));
  if (!has_settings) return SavedNetwork{id, std::nullopt};
  ZEF_TRY_ASSIGN(auto& genesis, read_encoded_setting<Genesis>(*database, genesis_setting));
  if (!genesis) return SavedNetwork{id, std::nullopt};
  ZEF_TRY_ASSIGN(auto& saved, read_encoded_setting<SavedDirectory>(*database, directory_setting));
  if (!saved || network_id_of(*genesis) != id) return std::unexpected(damaged("a network"));
  return SavedNetwork{id, FoundNetwork{std::move(*genesis), std::move(*saved)}};
}

Result<void> save_directory(WalletFile& file, const SavedDirectory& saved) {
  return file.put_setting(directory_setting, to_hex(codec::encode(saved)));
}

Result<void> save_network(WalletFile& file, const FoundNetwork& found) {
  ZEF_TRY(save_directory(file, found.saved));
  return file.put_setting(genesis_setting, to_hex(codec::encode(found.genesis)));
}

Result<void> insert_network(Database& database, const FoundNetwork& found) {
  ZEF_TRY(write_setting(database, directory_setting, to_hex(codec::encode(found.saved))));
  return write_setting(database, genesis_setting, to_hex(codec::encode(found.genesis)));
}

}  // namespace zef::wallet
