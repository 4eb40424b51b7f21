// The accounts of a local network's faucet and background traffic. The network's last user account opens and funds
// them. Their keys are not in the network's wallet, so that wallet stays free for the user's commands.
//
// Files, in the network's directory:
//   live/seed          0600: the accounts' keys are derived from it
//   live/<role>.json   the UIDs of a role's accounts
//
// Thread rule: the loop's thread. The loop and the directory outlive it.
#pragma once

#include "client/account_driver.h"
#include "localnet/network_directory.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "net/transport.h"

namespace zef::localnet {

enum class LiveRole { faucet, traffic };

// A smaller initial balance cannot pay the fees of a faucet and of traffic for long enough to be of use.
inline constexpr std::uint64_t live_balance_min = 1'000'000;

class LiveAccounts {
 public:
  // Errors: io, corrupt.
  [[nodiscard]] static Result<std::unique_ptr<LiveAccounts>> open(net::Loop& loop, const NetworkDirectory& directory);

  // The role's accounts. Missing ones are opened, and those that are nearly empty are refilled if the sponsor can pay.
  // Errors: unavailable, refused (the sponsor cannot open an account), io, corrupt.
  [[nodiscard]] Task<Result<std::vector<client::ChainState>>> prepare(LiveRole role, std::size_t count);

  [[nodiscard]] crypto::SigningKey key(LiveRole role) const;
  // What each role is funded with, in units.
  [[nodiscard]] std::uint64_t allowance() const { return directory_.settings.balance / 4; }
  [[nodiscard]] protocol::Uid sponsor() const { return protocol::Uid::genesis(directory_.settings.accounts - 1); }
  [[nodiscard]] client::QuorumDriver& quorum() { return *quorum_; }

 private:
  LiveAccounts(net::Loop& loop, const NetworkDirectory& directory, crypto::SecretBytes seed);
  Task<Result<client::ChainState>> wait_until_open(protocol::Uid account);
  // Opens a new account if `account` is empty. Returns the account that was paid.
  Task<Result<protocol::Uid>> fund(std::optional<protocol::Uid> account, LiveRole role, protocol::Amount amount);

  net::Loop& loop_;
  const NetworkDirectory& directory_;
  crypto::SecretBytes seed_;
  net::SystemRng rng_;
  protocol::Network network_;
  std::unique_ptr<net::Transport> transport_;
  std::unique_ptr<client::QuorumDriver> quorum_;
};

}  // namespace zef::localnet
