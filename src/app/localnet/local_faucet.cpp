#include "localnet/local_faucet.h"

#include <algorithm>

#include "crypto/passphrase.h"
#include "terminal/command.h"
#include "wallet/wallet.h"

namespace zef::localnet {
namespace {

constexpr std::uint64_t faucet_grant_max = 1'000'000;  // without a currency
constexpr std::uint64_t faucet_grants_min = 20;        // that its allowance must cover
constexpr Duration faucet_poll_period = std::chrono::milliseconds(100);
constexpr Duration faucet_start_time_max = std::chrono::seconds(120);

Result<void> create_faucet_wallet(const std::filesystem::path& path, const NetworkDirectory& directory,
                                  wallet::NewAccount account, WallTime now) {
  if (terminal::path_exists(path)) return {};
  ZEF_TRY_ASSIGN(const auto& passphrase, crypto::passphrase_from_file(directory.passphrase_path()));
  std::vector<wallet::NewAccount> accounts;
  accounts.push_back(std::move(account));
  return wallet::Wallet::create(path, directory.settings.network, passphrase, std::move(accounts), now,
                                crypto::seal_parameters_min);
}

}  // namespace

Task<Result<void>> LocalFaucet::start(LiveAccounts& accounts) {
  const NetworkDirectory& directory = network_.directory();
  ZEF_CO_TRY_ASSIGN(const auto& chains, co_await accounts.prepare(LiveRole::faucet, 1));
  const client::ChainState& chain = chains.front();
  const std::filesystem::path wallet = directory.live_path() / "faucet.sqlite";
  ZEF_CO_TRY(create_faucet_wallet(
      wallet, directory,
      {.uid = chain.account, .key = accounts.key(LiveRole::faucet), .chain = chain, .label = "faucet", .number = {}},
      loop_.wall_now()));

  const std::string& url = network_.faucet_url();
  std::uint64_t grant = accounts.allowance() / faucet_grants_min;
  if (!protocol::Currency::of_network(directory.genesis.network_name)) grant = std::min(grant, faucet_grant_max);
  // All clients of a local faucet share one IP address.
  std::vector<std::string> arguments{"faucet", "--dir", directory.dir.string(), "--wallet", wallet.string()};
  arguments.insert(arguments.end(), {"--account", chain.account.text(), "--listen", url.substr(url.rfind('/') + 1)});
  arguments.insert(arguments.end(), {"--gives", std::to_string(grant), "--bits", "10", "--an-address", "1000"});
  process_.emplace(
      loop_, "live",
      ProcessPlan{ProcessKind::faucet, "faucet", directory.live_path() / "faucet.log", std::move(arguments)},
      faucet_poll_period, [] {});
  process_->want();
  scope_.spawn(supervise());
  for (const MonotonicTime give_up = loop_.now() + faucet_start_time_max; !process_->ready();) {
    if (auto failure = process_->start_failure()) co_return std::unexpected(std::move(*failure));
    if (loop_.now() >= give_up)
      co_return fail(ErrorKind::unavailable, "the faucet is not serving; see " + process_->plan.log.string());
    co_await sleep_for(loop_, faucet_poll_period);
  }
  co_return Result<void>{};
}

void LocalFaucet::stop() {
  if (!process_) return;
  process_->release();
  process_->signal(SIGKILL);
}

Task<> LocalFaucet::supervise() {
  for (;; co_await sleep_for(loop_, faucet_poll_period))
    if (const auto line = process_->poll()) news_(*line);
}

}  // namespace zef::localnet
