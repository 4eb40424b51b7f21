// What the demo, the benchmarks and the drills share: a local network of their own, the event loop that runs it, and
// helpers for flags and results. Thread rule: the main thread.
#pragma once

#include "client/connection/transport.h"
#include "client/quorum_driver.h"
#include "demo/results.h"
#include "localnet/local_network.h"
#include "localnet/scratch_directory.h"
#include "net/asio_transport.h"
#include "net/system_rng.h"
#include "terminal/command.h"
#include "terminal/stop_signals.h"
#include "wallet/wallet.h"

namespace zef::demo {

// Members are destroyed in reverse order: clients, then processes, then files.
struct Testbed {
  // Creates or opens the network in `dir`, or in a temporary directory, and starts nothing. The network gets a prefix of its
  // own in `options.store`. News of its processes go to stderr.
  [[nodiscard]] Result<void> open(std::string_view purpose, localnet::LocalNetworkOptions options,
                                  const std::filesystem::path& dir = {});
  // Runs the flow to its end. cancelled: a signal came first.
  template <class T>
  [[nodiscard]] Result<T> run(Task<Result<T>> flow) {
    auto result = terminal::run_unless_stopped(loop, stop, std::move(flow));
    if (!result) return fail(ErrorKind::cancelled, "interrupted");
    return std::move(*result);
  }
  // Polls until `holds`; whether that came in time.
  [[nodiscard]] Task<bool> wait_until(std::function<bool()> holds, Duration limit);

  // The network's wallet, unlocked and connected to `quorum`.
  [[nodiscard]] Result<std::unique_ptr<wallet::Wallet>> open_wallet();
  [[nodiscard]] Result<crypto::SigningKey> validator_key(std::size_t validator) const;
  [[nodiscard]] Result<std::vector<crypto::SigningKey>> cosigner_keys() const;  // of validators 1, 2, ...

  net::Loop loop;
  net::SystemRng rng;
  terminal::StopSignals stop{loop};
  std::unique_ptr<localnet::ScratchDirectory> scratch;
  std::unique_ptr<localnet::LocalNetwork> network;
  std::unique_ptr<net::Transport> tcp = net::make_tcp_transport(loop);
  std::unique_ptr<net::Transport> clients = client::make_transport(loop);  // as wallets connect
  std::unique_ptr<client::QuorumDriver> quorum;                            // connects when it is first used
};

void add_store_option(CLI::App& app, std::string& store);

}  // namespace zef::demo
