// A payer and a newcomer with an empty wallet on a network with fees, for the tests of cheques and payments to keys.
#pragma once

#include <gtest/gtest.h>

#include "wallet/testing/wallets.h"

namespace zef::wallet::testing {

class PayerAndNewcomer : public ::testing::Test {
 protected:
  [[nodiscard]] AccountSummary summary(const Uid& account) { return net.run(observer->query_account(account)).value(); }
  [[nodiscard]] Balance balance(const Uid& account) {
    net.executor.advance(std::chrono::seconds(1));  // for credits in flight
    return summary(account).balance;
  }
  void slow_down() {
    for (const auto& validator : net.validators) validator->set_delays([] { return tick; });
  }
  // Starts a task of `who`, and restarts that wallet after so many round trips. Returns whether the task had finished.
  template <class T>
  bool crash_after(int ticks, Person& who, Task<T> task) {
    bool finished = false;
    {
      TaskScope scope;
      const Running running(scope, std::move(task));
      for (int i = 0; i < ticks && !running.done(); ++i) net.executor.advance(tick);
      finished = running.done();
    }
    who.restart();
    return finished;
  }

  static constexpr Duration tick = std::chrono::microseconds(400);
  zef::testing::TempDirectory directory;
  LocalNetwork net{{.balance = 1'000'000'000, .fees = protocol::testing::test_fees}};
  std::unique_ptr<QuorumDriver> observer = net.driver();
  const Uid a = Uid::genesis(4);
  const Uid b = Uid::genesis(5);
  Person alice{net, directory / "alice", 4, 2};
  Person bob{net, directory / "bob", 0, 0};
};

}  // namespace zef::wallet::testing
