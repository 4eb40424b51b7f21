// Networks whose validators have their keys in processes of their own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "load.h"
#include "net/flow.h"
#include "rig.h"

namespace zef::networks {
namespace {

using namespace std::chrono_literals;
using ::testing::IsEmpty;

constexpr std::size_t users = 12;
constexpr Duration limit = 120s;

Task<bool> operations_reached(Rig& rig, Load& load, std::uint64_t operations) {
  const MonotonicTime give_up = rig.loop.now() + limit;
  while (load.operations() < operations && load.problems().empty() && rig.loop.now() < give_up)
    co_await sleep_for(rig.loop, 10ms);
  co_return load.operations() >= operations;
}

Task<bool> load_stopped(Load& load) {
  co_await load.stop();
  co_await load.pay_once_each();
  co_return load.problems().empty();
}

Task<bool> stopped(Rig& rig) {
  co_await rig.network->stop();
  co_return std::ranges::all_of(rig.network->validators(),
                                [](const localnet::ValidatorView& validator) { return validator.signer->pid < 0; });
}

TEST(Signers, are_killed_and_start_again_and_payments_go_on) {
  const TempDirectory directory;
  localnet::LocalNetworkOptions options = small_network(users);
  options.signer = true;
  const auto opened = Rig::open(directory.path() / "net", options);
  ASSERT_TRUE(opened) << opened.error().message;
  Rig& rig = **opened;
  const auto started = net::run_flow(rig.loop, rig.network->start());
  ASSERT_TRUE(started) << started.error().message;
  demo::DemoBook book(rig.network->genesis(), rig.network->network());
  Load load(rig, book, users, 1);
  load.start();
  ASSERT_TRUE(net::run_flow(rig.loop, operations_reached(rig, load, 50)));
  for (std::size_t validator = 0; validator < rig.network->size(); ++validator)
    EXPECT_TRUE(rig.network->kill(validator, "signer"));
  EXPECT_TRUE(net::run_flow(rig.loop, operations_reached(rig, load, load.operations() + 50)));
  EXPECT_TRUE(net::run_flow(rig.loop, rig.network->wait_until_serving(limit)));
  EXPECT_TRUE(net::run_flow(rig.loop, rig.witness->check(*rig.quorum, limit)));
  EXPECT_TRUE(net::run_flow(rig.loop, load_stopped(load)));

  std::vector<std::string> problems;
  const auto check = net::run_flow(rig.loop, settle_and_compare(rig, book, problems));
  EXPECT_THAT(problems, IsEmpty());
  EXPECT_TRUE(check.supply_ok && check.heads_equal && check.balances_equal);
  EXPECT_THAT(rig.witness->problems(), IsEmpty());
  EXPECT_THAT(load.problems(), IsEmpty());
  for (const localnet::ValidatorView& validator : rig.network->validators()) {
    ASSERT_TRUE(validator.signer);
    EXPECT_EQ(validator.signer->restarts, 1U) << validator.name;
    for (const localnet::ProcessView& worker : validator.workers) EXPECT_EQ(worker.restarts, 0U) << validator.name;
  }
  EXPECT_TRUE(net::run_flow(rig.loop, stopped(rig)));
}

}  // namespace
}  // namespace zef::networks
