// Payments among a few accounts of their own, so that the web UI of a local network has something to show.
//
// Thread rule: the loop's thread. The accounts outlive it.
#pragma once

#include "demo/steady_pace.h"
#include "localnet/live_accounts.h"
#include "localnet/local_network.h"

namespace zef::demo {

class BackgroundTraffic {
 public:
  static constexpr std::size_t account_count = 8;

  // `news` is called when payments begin to fail, and when they succeed again.
  BackgroundTraffic(localnet::LiveAccounts& accounts, localnet::LocalNetworkNews news);

  // The rate varies around `per_second`. Errors: those of LiveAccounts::prepare.
  [[nodiscard]] Task<Result<void>> start(double per_second);
  [[nodiscard]] std::vector<protocol::Uid> uids() const;

 private:
  Task<> pay(std::size_t payer);
  Task<> vary_rate(double mean);

  localnet::LiveAccounts& accounts_;
  client::QuorumDriver& quorum_;
  localnet::LocalNetworkNews news_;
  std::vector<std::unique_ptr<client::AccountDriver>> payers_;
  std::vector<bool> failing_ = std::vector<bool>(account_count);  // by payer
  SteadyPace pace_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::demo
