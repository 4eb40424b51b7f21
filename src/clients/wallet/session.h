// A wallet together with its network and the way to the validators: all that a program needs to look and to pay.
//
//   auto session = Session::open({.wallet = "w.sqlite", .genesis = "genesis.json", .network = "network.json"});
//   auto unlocked = (*session)->unlock(passphrase);
//   auto paid = (*session)->run((*session)->wallet->transfer(from, {payment}));
//
// Thread rule: one thread; blocking. A program with its own event loop uses the parts (wallet/wallet.h).
#pragma once

#include <filesystem>
#include <memory>
#include <utility>

#include "client/quorum_driver.h"
#include "crypto/passphrase.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "net/transport.h"
#include "protocol/genesis.h"
#include "wallet/wallet.h"

namespace zef::wallet {

struct SessionFiles {
  std::filesystem::path wallet;
  std::filesystem::path genesis;
  std::filesystem::path network;  // where the validators are; empty: only what is in the wallet can be seen
};

class Session {
 public:
  // Fails with the errors of the three files' readers, or with refused if the files belong to different networks.
  [[nodiscard]] static Result<std::unique_ptr<Session>> open(const SessionFiles& files, const WalletUse& use = {});
  virtual ~Session() = default;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Before anything is signed. refused: wrong passphrase.
  [[nodiscard]] Result<void> unlock(const crypto::Passphrase& passphrase);

  // Waits for what an operation of the wallet or the driver comes to.
  template <class T>
  [[nodiscard]] T run(Task<T> task) {
    return net::run_flow(loop, std::move(task));
  }

  net::Loop loop;
  net::SystemRng rng;
  protocol::Genesis genesis;
  protocol::Network network;
  std::unique_ptr<net::Transport> transport;
  std::unique_ptr<client::QuorumDriver> quorum;  // with SessionFiles::network
  std::unique_ptr<Wallet> wallet;

 protected:
  explicit Session(protocol::Genesis of) : genesis(std::move(of)), network(genesis) {}
  [[nodiscard]] Result<void> begin(const SessionFiles& files, const WalletUse& use);
  // To the validators, without a wallet too.
  [[nodiscard]] Result<void> connect(const std::filesystem::path& network_file);
};

}  // namespace zef::wallet
