// The network that a wallet remembers, as two of its settings. Thread rule: any thread; blocking.
#pragma once

#include <filesystem>

#include "client/find_network.h"
#include "sqlite/database.h"

namespace zef::wallet {

class WalletFile;

struct SavedNetwork {
  protocol::NetworkId id;
  std::optional<client::FoundNetwork> found;  // empty if the wallet was only ever used with a genesis file
};
// It takes no lock. Errors: those of Wallet::open().
[[nodiscard]] Result<SavedNetwork> read_saved_network(const std::filesystem::path& wallet);

// The genesis is written last, so that a wallet without it remembers nothing.
[[nodiscard]] Result<void> save_network(WalletFile& file, const client::FoundNetwork& found);
[[nodiscard]] Result<void> save_directory(WalletFile& file, const client::SavedDirectory& saved);
// For a file that is being created.
[[nodiscard]] Result<void> insert_network(sqlite::Database& database, const client::FoundNetwork& found);

}  // namespace zef::wallet
