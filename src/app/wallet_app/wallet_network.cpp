// How WalletFlags find a network without files: in the wallet, or at a gateway's URL.
#include <fmt/core.h>

#include "net/http_address.h"
#include "wallet/file/saved_network.h"
#include "wallet/file/wallet_file.h"
#include "wallet_app/session.h"

namespace zef::wallet_app {
namespace {

constexpr const char* default_wallet = "wallet.sqlite";

Result<protocol::PinnedId> parse_id(const std::string& id) {
  if (!id.empty()) return terminal::attributed_to("--id", protocol::PinnedId::parse(id));
  return terminal::invalid_usage(
      "--network with a URL needs --id, the network's ID; take the ID from a source that you trust, because the server "
      "at that URL could name any network or committee");
}

Result<client::FoundNetwork> connect_new(const std::string& url, const std::string& id) {
  ZEF_TRY_ASSIGN(const auto& pinned, parse_id(id));
  return client::find_network(url, pinned);
}

// Whether the flags add nothing to what the wallet remembers, so that their gateway need not respond.
bool is_remembered(const client::SavedDirectory& saved, const std::string& url, const protocol::PinnedId& id) {
  const auto gateway = net::parse_public_address(url);
  const auto is_pinned = [&](const protocol::Adoption& it) { return protocol::hash_of(it.what.next) == id.epoch; };
  return gateway && gateway->host == saved.url &&
         (!id.epoch || std::ranges::any_of(saved.directory.adoptions, is_pinned));
}

// The wallet remembers the result. One that has used files needs the ID too, because its epochs were not in the wallet.
Result<client::FoundNetwork> connect_existing(const std::filesystem::path& path, const std::string& url,
                                              const std::string& id) {
  ZEF_TRY_ASSIGN(const auto& saved, wallet::read_saved_network(path));
  protocol::PinnedId pinned{saved.id, std::nullopt};
  if (!id.empty() || !saved.found) ZEF_TRY_SET(pinned, parse_id(id));
  if (pinned.network != saved.id)
    return fail(ErrorKind::refused, fmt::format("the wallet {} belongs to network {}, but --id names another; a wallet "
                                                "has one network, so create another wallet",
                                                path.string(), saved.id.hex()));
  if (saved.found && is_remembered(saved.found->saved, url, pinned)) return *saved.found;
  ZEF_TRY_ASSIGN(auto& found, client::find_network(url, pinned, saved.found ? &*saved.found : nullptr));
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& file, wallet::WalletFile::open(path, loop, saved.id, wait_for_wallet()));
  ZEF_TRY(wallet::save_network(*file, found));
  return std::move(found);
}

Result<void> connect_to_url(WalletFlags& flags) {
  if (flags.wallet.empty() && flags.role != WalletRole::optional) flags.wallet = default_wallet;
  if (flags.role == WalletRole::created) ZEF_TRY(terminal::require_absent(flags.wallet));
  const bool has_wallet = flags.role != WalletRole::created && !flags.wallet.empty();
  const std::string url = std::exchange(flags.network, {}).string();
  ZEF_TRY_ASSIGN(auto& found, has_wallet ? connect_existing(flags.wallet, url, flags.id) : connect_new(url, flags.id));
  flags.found = std::make_shared<const client::FoundNetwork>(std::move(found));
  return {};
}

}  // namespace

Result<void> WalletFlags::find_network() {
  if (found || loaded) return {};
  const bool has_url = net::is_http(std::string_view(network.native()));
  const bool has_files = !dir.empty() || !genesis.empty();
  if (!has_url && !id.empty())
    return terminal::invalid_usage("--id needs --network with a gateway's URL, such as https://node.example.com");
  if (has_url && has_files)
    return terminal::invalid_usage("--network with a URL replaces --genesis and --dir; remove them");
  if (has_url) ZEF_TRY(connect_to_url(*this));
  if (has_url || has_files || !network.empty()) {
    if (wallet.empty() && dir.empty() && (role == WalletRole::created || terminal::path_exists(default_wallet)))
      wallet = default_wallet;
    return {};
  }
  const bool has_variable = !with_directory().genesis.empty();  // $ZEF_DIR
  if (has_variable && wallet.empty() && role != WalletRole::created)
    if (const auto saved = wallet::read_saved_network(default_wallet); saved && saved->found)
      return terminal::invalid_usage(
          "both {0} and ZEF_DIR name a wallet; choose one with --wallet {0} or --dir, or unset ZEF_DIR",
          default_wallet);
  const bool has_default = !has_variable && terminal::path_exists(default_wallet);
  if (wallet.empty() && has_default) wallet = default_wallet;
  // A further wallet gets the network of the default one. complete() reports why a wallet cannot be read.
  const std::filesystem::path source = role != WalletRole::created ? wallet : has_default ? default_wallet : "";
  if (source.empty()) return {};
  if (auto saved = wallet::read_saved_network(source); saved && saved->found)
    found = std::make_shared<const client::FoundNetwork>(std::move(*saved->found));
  return {};
}

}  // namespace zef::wallet_app
