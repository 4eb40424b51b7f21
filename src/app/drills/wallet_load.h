// Steady load by wallets, as people have them: each knows the genesis and the addresses that the network began with, and has
// some accounts, which it drives with the client library. What becomes of the network, it finds out by itself.
//
// What was acknowledged is kept, and compared at the end with what each validator of the newest committee has.
//
// Thread rule: the loop's thread. All that it is given outlives it.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "client/account_driver.h"
#include "drills/acknowledged.h"
#include "drills/drill_report.h"
#include "drills/steady_pace.h"

namespace zef::drills {

class WalletLoad {
 public:
  struct Parts {
    Executor& executor;
    Rng& rng;
    net::Transport& transport;
    const protocol::Genesis& genesis;
    std::vector<net::Address> validators;      // of the genesis
    std::vector<crypto::SigningKey> accounts;  // of the genesis accounts 0, 1, ...
    std::size_t paying = 0;                    // so many of them pay; all are paid
  };
  explicit WalletLoad(Parts parts);
  ~WalletLoad();

  void start(double per_second);
  [[nodiscard]] Task<void> stop() { return pace_.stop(); }

  // By the epoch in which they were signed.
  [[nodiscard]] const std::map<protocol::Epoch, std::uint64_t>& payments() const { return payments_; }

  // After stop(): until nothing is under way in any validator.
  [[nodiscard]] Task<void> settle(DrillReport& report);
  // Then compares. What differs between validators is told to the result.
  [[nodiscard]] Task<DrillFindings> check(DrillReport& report);
  // Of one of the wallets.
  [[nodiscard]] client::QuorumDriver& quorum() const;

 private:
  struct Wallet;
  Task<void> pay(std::size_t account);
  void acknowledge(const protocol::Request& request);

  Parts parts_;
  protocol::Network network_;  // as it began
  std::vector<std::unique_ptr<Wallet>> wallets_;
  std::vector<std::unique_ptr<client::AccountDriver>> payers_;
  Acknowledged acknowledged_;
  std::map<protocol::Epoch, std::uint64_t> payments_;
  DrillFindings found_;
  SteadyPace pace_;  // last: its tasks use everything above
};

}  // namespace zef::drills
