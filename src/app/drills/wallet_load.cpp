#include "drills/wallet_load.h"

#include <algorithm>

#include "base/parallel.h"
#include "drills/demo_check.h"

namespace zef::drills {
namespace {

using namespace protocol;
using namespace std::chrono_literals;

constexpr std::size_t wallets = 8;
constexpr std::size_t compared_at_once = 8;
constexpr Duration wallet_quiet_time_max = 60s;
constexpr int tries_to_finish = 3;  // of a payment that was signed and not acknowledged

}  // namespace

// Knows the network by itself: epochs that one learns of are unknown to the others.
struct WalletLoad::Wallet {
  explicit Wallet(const Parts& parts)
      : network(parts.genesis), quorum(parts.executor, parts.rng, parts.transport, network, parts.validators) {}
  Network network;
  client::QuorumDriver quorum;
};

WalletLoad::WalletLoad(Parts parts)
    : parts_(std::move(parts)),
      network_(parts_.genesis),
      acknowledged_(network_),
      pace_(parts_.executor, parts_.paying, [this](std::size_t account) { return pay(account); }) {
  for (std::size_t i = 0; i < wallets; ++i) wallets_.push_back(std::make_unique<Wallet>(parts_));
  for (std::size_t i = 0; i < parts_.paying; ++i) {
    Wallet& wallet = *wallets_[i % wallets];
    payers_.push_back(std::make_unique<client::AccountDriver>(
        wallet.quorum, client::genesis_chain(parts_.genesis, wallet.network, i, true), std::move(parts_.accounts[i])));
  }
}

WalletLoad::~WalletLoad() = default;

client::QuorumDriver& WalletLoad::quorum() const { return wallets_.front()->quorum; }

void WalletLoad::start(double per_second) {
  pace_.set_rate(per_second);
  pace_.start();
}

void WalletLoad::acknowledge(const Request& request) {
  ++found_.acknowledged;
  ++payments_[request.epoch];
  acknowledged_.add(request);
}

Task<void> WalletLoad::pay(std::size_t account) {
  client::AccountDriver& payer = *payers_[account];
  const std::size_t other = (account + 1 + parts_.rng.below(parts_.accounts.size() - 1)) % parts_.accounts.size();
  const MonotonicTime began = parts_.executor.now();
  const auto done = co_await payer.transfer({Payment{Account{Uid::genesis(other)}, Amount(1 + account % 10), {}}});
  if (done) acknowledge(done->request);
  if (!done) found_.add_error(done.error().message);
  for (int i = 0; i < tries_to_finish && payer.pending(); ++i) {
    const Request signed_already = payer.pending()->request;
    if (co_await payer.finish_pending()) acknowledge(signed_already);
  }
  found_.longest_gap = std::max(found_.longest_gap, parts_.executor.now() - began);
}

// ---- afterwards

Task<void> WalletLoad::settle(DrillReport& report) {
  for (const auto& wallet : wallets_) (void)co_await wallet->quorum.finish_background(wallet_quiet_time_max);
  co_await quorum().learn_epochs();
  report.must(co_await wait_until_quiet(quorum(), wallet_quiet_time_max),
              "the validators still have effects in flight");
}

Task<DrillFindings> WalletLoad::check(DrillReport& report) {
  std::vector<Uid> accounts;
  for (std::size_t i = 0; i < parts_.genesis.accounts.size(); ++i) accounts.push_back(Uid::genesis(i));
  const NetworkCheck check = co_await check_network(quorum(), supply_of(parts_.genesis), accounts);
  for (const std::string& difference : check.unequal) report.add_failure(difference);
  found_.supply_ok = check.supply_ok;
  for (std::size_t i = 0; i < quorum().size(); ++i)
    co_await in_parallel(parts_.executor, parts_.accounts.size(), compared_at_once, [this, i](std::size_t account) {
      return acknowledged_.compare(parts_.executor, quorum().validator(i), Uid::genesis(account), found_);
    });
  co_return found_;
}

}  // namespace zef::drills
