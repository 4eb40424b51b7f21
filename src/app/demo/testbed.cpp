#include "demo/testbed.h"

#include "crypto/passphrase.h"
#include "crypto/sealed.h"

namespace zef::demo {

Result<void> Testbed::open(std::string_view purpose, localnet::LocalNetworkOptions options,
                           const std::filesystem::path& dir) {
  if (options.store == "") options.store.reset();  // a network that exists keeps its store
  if (dir.empty() || options.store) ZEF_TRY_SET(scratch, localnet::ScratchDirectory::make(purpose));
  if (options.store) options.store = scratch->store_url(*options.store);
  terminal::Progress progress(loop, "keys generated");
  const auto show = [&](std::string_view, std::uint64_t done, std::uint64_t all) { progress.update(done, all); };
  ZEF_TRY_SET(network, localnet::LocalNetwork::open(loop, dir.empty() ? scratch->path() : dir, options, show));
  network->on_news([](const std::string& line) { terminal::print_err(line + "\n"); });
  quorum = std::make_unique<client::QuorumDriver>(loop, rng, *clients, network->network(), network->addresses());
  return {};
}

Task<bool> Testbed::wait_until(std::function<bool()> holds, Duration limit) {
  const MonotonicTime until = loop.now() + limit;
  while (!holds()) {
    if (loop.now() >= until) co_return false;
    co_await sleep_for(loop, std::chrono::milliseconds(50));
  }
  co_return true;
}

Result<std::unique_ptr<wallet::Wallet>> Testbed::open_wallet() {
  const localnet::NetworkDirectory& files = network->directory();
  ZEF_TRY_ASSIGN(const auto& passphrase, crypto::passphrase_from_file(files.passphrase_path()));
  ZEF_TRY_ASSIGN(auto& opened, wallet::Wallet::open(files.wallet_path(), loop, network->network()));
  ZEF_TRY(opened->unlock(passphrase));
  opened->connect(*quorum);
  return std::move(opened);
}

Result<crypto::SigningKey> Testbed::validator_key(std::size_t validator) const {
  ZEF_TRY_ASSIGN(const auto& passphrase, crypto::passphrase_from_file(network->directory().passphrase_path()));
  return crypto::read_sealed_file(network->directory().key_path(validator), passphrase);
}

Result<std::vector<crypto::SigningKey>> Testbed::cosigner_keys() const {
  std::vector<crypto::SigningKey> keys;
  for (std::size_t i = 1; i < network->size(); ++i) {
    ZEF_TRY_ASSIGN(auto& key, validator_key(i));
    keys.push_back(std::move(key));
  }
  return keys;
}

void add_store_option(CLI::App& app, std::string& store) {
  terminal::add_nonempty(app, "--store", store,
                         "Object store URL. slow:///path is a directory with 20 to 40 ms of added latency. Default: a "
                         "temporary directory");
}

}  // namespace zef::demo
