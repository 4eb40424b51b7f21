#include "daemon/single_validator.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "base/testing/manual_executor.h"
#include "base/testing/temp_directory.h"
#include "client/quorum/survey.h"
#include "daemon/store_setup.h"
#include "daemon/worker_process.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "protocol/testing/fixture.h"

namespace zef::daemon {
namespace {

using protocol::testing::TestNetwork;

// Validator 0 on loopback ports, with one client.
struct SingleProcess : ServerProcess {
  SingleProcess(const TestNetwork& network, const std::string& url, Duration idle_time = {}) {
    ZEF_CHECK(open_store({url}) && open_metrics({}, "validator", "w0", /*needs_store=*/true));
    SingleValidator::Options options;
    options.on_demand.idle_time = idle_time;
    options.balancer.address = options.gateway.address = {"127.0.0.1", 0};
    validator.emplace(SingleValidator::Parts{*this, *logs, *transport, network.genesis(), network.validator_key(0)},
                      std::move(options));
    connection.emplace(loop, *transport, network.network(), caches, protocol::ValidatorIndex(0),
                       validator->listen().value().binary.value());
  }
  Result<void> start() { return net::run_flow(loop, validator->start()); }
  protocol::Answer submit(const protocol::RequestOrder& order) {
    return net::run_flow(loop, connection->ask(protocol::SubmitOrder{order}, std::chrono::minutes(1))).value();
  }

  std::unique_ptr<ServerLogs> logs = ServerLogs::open({.keep = "stderr"}, {"validator", "w0"}).value();
  std::unique_ptr<net::Transport> transport = net::make_tcp_transport(loop);
  protocol::RootCaches caches = protocol::testing::test_caches();
  std::optional<SingleValidator> validator;
  std::optional<client::ValidatorConnection> connection;
};

struct SingleValidatorTest : ::testing::Test {
  void SetUp() override {
    ASSERT_TRUE(initialise({.store = {url}, .identity = {network.id(), protocol::ValidatorIndex(0)}}));
  }
  // All have the same sequence number.
  [[nodiscard]] protocol::RequestOrder payment(std::uint64_t amount) const {
    return protocol::testing::Chain(network, 5).order(protocol::testing::pay(network.uid(6), amount));
  }
  void expect_only_a_vote_for(SingleProcess& process, std::uint64_t amount) const {
    EXPECT_TRUE(std::holds_alternative<protocol::Refused>(process.submit(payment(amount + 1))));
    EXPECT_TRUE(std::holds_alternative<protocol::Voted>(process.submit(payment(amount))));
  }

  TestNetwork network;
  zef::testing::TempDirectory directory;
  std::string url = "file://" + directory / "store";
};

TEST_F(SingleValidatorTest, wakes_for_a_query_and_keeps_its_vote_across_a_rest) {
  SingleProcess process(network, url, std::chrono::milliseconds(200));
  ASSERT_TRUE(process.start());
  EXPECT_EQ(process.validator->metrics().on_demand.wakes, 0U);
  ASSERT_TRUE(std::holds_alternative<protocol::Voted>(process.submit(payment(1))));
  while (process.validator->metrics().awake) process.loop.turn();
  expect_only_a_vote_for(process, 1);
  EXPECT_GE(process.validator->metrics().on_demand.wakes, 2U);
  EXPECT_TRUE(net::run_flow(process.loop, process.validator->stop()));
}

TEST_F(SingleValidatorTest, counts_clients_across_a_rest_but_not_probes) {
  SingleProcess process(network, url, std::chrono::milliseconds(200));
  ASSERT_TRUE(process.start());
  client::Survey survey(process.loop, *process.transport, network.network(), {process.connection->address()});
  const client::CommitteeStatus seen = net::run_flow(process.loop, survey.probe(std::chrono::minutes(1)));
  ASSERT_TRUE(seen.validators[0].votes());
  EXPECT_EQ(process.validator->activity(), SingleValidator::Activity{});
  ASSERT_TRUE(std::holds_alternative<protocol::Voted>(process.submit(payment(1))));
  while (process.validator->metrics().awake) process.loop.turn();
  EXPECT_EQ(process.validator->activity(), (SingleValidator::Activity{.queries = 1, .votes = 1}));
}

TEST_F(SingleValidatorTest, a_second_process_takes_over_the_votes_of_a_frozen_one) {
  SingleProcess frozen(network, url);
  ASSERT_TRUE(frozen.start());
  ASSERT_TRUE(std::holds_alternative<protocol::Voted>(frozen.submit(payment(1))));
  SingleProcess successor(network, url);
  ASSERT_TRUE(successor.start());
  expect_only_a_vote_for(successor, 1);
}

TEST_F(SingleValidatorTest, refuses_the_store_of_another_network) {
  const TestNetwork other({.seed = 2});
  EXPECT_EQ(SingleProcess(other, url).start().error().kind, ErrorKind::refused);
}

TEST(LimitStop, a_repair_postpones_the_deadline) {
  zef::testing::ManualExecutor executor;
  bool is_repairing = false;
  TaskScope scope;
  scope.spawn(limit_stop(executor, std::chrono::hours(1), [&is_repairing] { return is_repairing; }));
  EXPECT_GT(::alarm(0), 0U);
  executor.advance(std::chrono::seconds(1));
  EXPECT_EQ(::alarm(0), 0U);
  is_repairing = true;
  executor.advance(std::chrono::seconds(1));
  EXPECT_GT(::alarm(0), 0U);
}

}  // namespace
}  // namespace zef::daemon
