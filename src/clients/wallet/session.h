// A Session opens a wallet and connects it to the validators of its network. It is all that a program needs to read
// accounts and make payments:
//
//   auto session = Session::open({.wallet = "wallet.sqlite"});
//   auto unlocked = (*session)->unlock(passphrase);
//   auto paid = (*session)->run((*session)->wallet->payments().pay({.from = from, .payments = {payment}}));
//
// Use a session from one thread. Its calls block. A program that has its own event loop uses Wallet (wallet/wallet.h)
// and QuorumDriver directly.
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

namespace zef::client {
class DirectoryFollower;
}

namespace zef::wallet {

struct SessionFiles {
  std::filesystem::path wallet;
  // If the path is empty, the session uses the network that the wallet remembers (Wallet::create()), and follows its
  // validators as they are replaced.
  std::filesystem::path genesis{};
  // With `genesis`: the network.json with the validators' addresses. If the path is empty, the session is offline, and
  // only the wallet's calls that need no network work.
  std::filesystem::path network{};
};

class Session {
 public:
  // Opens the files without contacting a validator. Fails as client::read_known_genesis(), Wallet::open(),
  // client::read_network_file() and client::read_epochs_file() do, in particular with `refused` if the files belong to
  // different networks. Without a genesis, it fails with `invalid_input` if the wallet remembers no network.
  [[nodiscard]] static Result<std::unique_ptr<Session>> open(const SessionFiles& files, const WalletUse& use = {});
  virtual ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Unlocks the wallet's keys, which is required before anything is signed. Fails with `refused` if the passphrase is
  // wrong.
  [[nodiscard]] Result<void> unlock(const crypto::Passphrase& passphrase);

  // Runs the event loop until a task of the wallet or the driver has finished, and returns its result. It must not be
  // called from a task or a callback.
  template <class T>
  [[nodiscard]] T run(Task<T> task) {
    return net::run_flow(loop, std::move(task));
  }

  net::Loop loop;
  net::SystemRng rng;
  protocol::Genesis genesis;
  protocol::Network network;
  std::unique_ptr<net::Transport> transport;
  std::unique_ptr<client::QuorumDriver> quorum;  // null if the session is offline
  std::unique_ptr<Wallet> wallet;

 protected:
  explicit Session(protocol::Genesis of);
  // Learns the saved epochs and contacts.
  [[nodiscard]] Result<void> recall(const client::SavedDirectory& saved);
  // Creates `transport` and `quorum` for the validators in this file, or after recall() for those of the
  // directory. It needs no wallet.
  [[nodiscard]] Result<void> connect(const std::filesystem::path& network_file);

 private:
  void connect_by_directory();

  std::unique_ptr<client::DirectoryFollower> follower_;
};

}  // namespace zef::wallet
