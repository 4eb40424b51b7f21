// The steps of `zef demo` on a running network, and the balances that their acknowledged operations must produce.
//
// Thread rule: the loop's thread. Everything that waits has a bound, and waits for the thing itself.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "demo/direct_orders.h"
#include "localnet/local_network.h"
#include "terminal/command.h"
#include "wallet/wallet.h"

namespace zef::demo {

// What the demo found out. A check that was not reached counts as failed.
struct DemoResults {
  std::uint64_t payments = 0;     // confirmed, of the many
  std::uint64_t operations = 0;   // confirmed in all
  double payments_seconds = 0;    // that the many took
  std::uint64_t killed = 0;       // workers, with -9
  std::size_t accounts = 0;       // compared in the end
  std::uint64_t swaps = 0;        // confirmed
  std::uint64_t settlements = 0;  // confirmed
  bool payment_ok = false;
  bool batch_ok = false;
  bool child_ok = false;
  bool rotation_ok = false;
  bool double_spend_refused = false;
  bool swap_ok = false;
  bool settlement_ok = false;
  bool way_out_ok = false;  // of a settlement in which a participant never joins
  bool validator_down_ok = false;
  bool killed_worker_ok = false;
  bool elastic_ok = false;  // workers were added, and the validator rested and woke
  bool quiet = false;       // all effects arrived, all fees credited
  bool supply_ok = false;
  bool heads_equal = false;
  bool balances_equal = false;
  bool nothing_lost = false;  // balances match the acknowledged operations
  std::vector<std::string> problems;
  [[nodiscard]] bool all_held() const;
};

// What every account must hold, from the operations that were acknowledged.
class DemoBook {
 public:
  DemoBook(const protocol::Genesis& genesis, const protocol::Network& network);
  void enter(const protocol::Request& executed);
  [[nodiscard]] protocol::Balance balance(const protocol::Uid& account) const;  // reward accounts with their shares
  [[nodiscard]] std::vector<protocol::Uid> accounts() const;

 private:
  const protocol::Network* network_;
  std::map<protocol::Uid, protocol::Balance> balances_;
  protocol::Balance share_ = 0;  // of each validator, in all fees
  std::map<protocol::Uid, std::uint64_t> shares_of_;
};

inline constexpr unsigned demo_decimals = 6;
inline constexpr std::uint64_t demo_coin = 1'000'000;  // in base units

class Demo {
 public:
  using Print = std::function<void(const std::string& text)>;
  Demo(net::Loop& loop, localnet::LocalNetwork& network, client::QuorumDriver& quorum, wallet::Wallet& wallet,
       std::uint64_t payments, Print print);

  [[nodiscard]] Task<void> run();
  [[nodiscard]] const DemoResults& results() const { return results_; }

 private:
  using Uid = protocol::Uid;
  Task<void> pay_across_workers();
  Task<void> pay_many_at_once();
  Task<void> open_child();
  Task<void> rotate_key();
  Task<void> spend_twice();
  Task<void> swap_accounts();       // demo_instances.cpp
  Task<void> settle_together();     // demo_instances.cpp
  Task<void> get_out_of_waiting();  // demo_instances.cpp
  Task<void> go_on_without_a_validator();
  Task<void> kill_a_worker();
  Task<void> compare_validators();

  Task<std::map<Uid, std::string>> workers_of_accounts();
  // Locks the account, and records any failure.
  Task<bool> join(Uid instance, Uid account);
  // Drives the instance to this decision, and records what the accounts have executed since `before`.
  Task<bool> decide(Uid instance, client::DesiredDecision desired, std::map<Uid, protocol::SequenceNumber> before);
  std::map<Uid, protocol::SequenceNumber> positions(const std::vector<Uid>& accounts);
  Task<bool> pay(Uid from, std::vector<client::Payment> payments);
  Task<void> pay_one_of_many(std::size_t index, terminal::Progress& progress);
  Task<void> pay_without_a_validator(std::size_t index);
  // Waits until a quorum reports the expected balance.
  Task<bool> wait_for_balance(Uid account);
  // Until every validator has the account at the same operation.
  Task<bool> wait_for_catch_up(Uid account);
  Task<void> settle(Uid account);
  void enter(const protocol::Request& executed);
  bool done(const client::Outcome<client::Completed>& outcome, const std::string& what);
  // Records the error, if there is one, after `prefix`.
  template <class Expected>
  bool succeeded(const Expected& result, const std::string& prefix = "") {
    return result || holds(false, prefix + result.error().message);
  }
  bool holds(bool condition, std::string otherwise);
  [[nodiscard]] Uid account(std::uint64_t index) const;
  [[nodiscard]] std::string name_of(std::size_t validator) const;

  net::Loop& loop_;
  localnet::LocalNetwork& network_;
  client::QuorumDriver& quorum_;
  wallet::Wallet& wallet_;
  std::uint64_t payments_;
  Print print_;
  protocol::Currency currency_ = protocol::Currency::of_network(network_.genesis().network_name);
  DemoResults results_;
  DemoBook book_;
  std::uint64_t confirmed_down_ = 0;  // payments while a validator was down
};

// The last act (demo_elastic.cpp). An error names the step that failed.
[[nodiscard]] Task<Result<void>> show_elasticity(net::Loop& loop, std::function<void(const std::string& text)> print);

}  // namespace zef::demo
