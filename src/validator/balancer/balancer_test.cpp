#include "balancer/balancer.h"

#include <gtest/gtest.h>

#include "balancer/admission.h"
#include "balancer/page_queue.h"
#include "balancer/query_size.h"
#include "ledger/balancer_calls.h"
#include "ledger/ownership/ownership.h"
#include "worker/testing/test_validator.h"

namespace zef::balancer {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using protocol::testing::TestNetwork;
using protocol::testing::TestNetworkOptions;
using worker::testing::TestValidator;

struct BalancerTest : ::testing::Test {
  TestNetwork net{TestNetworkOptions{.validators = 4, .accounts = 16}};
  TestValidator validator{net, {"w0", "w1"}};
  zef::testing::SeededRng rng{5};
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(validator.executor(), validator.bucket());
  std::unique_ptr<net::Transport> transport = validator.transport().transport();
  std::unique_ptr<net::Transport> outside = validator.transport().transport();
  Options options;
  std::unique_ptr<Balancer> balancer;
  std::unique_ptr<net::RpcClient> client;

  void start() {
    options.address = {"127.0.0.1", 0};
    options.directory.period = std::chrono::seconds(1);
    balancer = std::make_unique<Balancer>(validator.executor(), rng, *store, *transport, options);
    const auto address = balancer->start();
    ASSERT_TRUE(address) << address.error().message;
    client = std::make_unique<net::RpcClient>(validator.executor(), *outside, *address);
  }
  Answer ask(const Query& query) { return ask_bytes(codec::encode(query)); }
  Answer ask_bytes(Bytes bytes) {
    const auto answer = validator.executor().run_until(client->call(std::move(bytes), std::chrono::seconds(60)));
    if (!answer) {
      ADD_FAILURE() << answer.error().message;
      return Refused{};
    }
    auto decoded = codec::decode<Answer>(*answer);
    if (!decoded) {
      ADD_FAILURE() << "an answer that does not decode";
      return Refused{};
    }
    return std::move(*decoded);
  }
  template <class R>
  bool refused_as(const Answer& answer) {
    const auto* refused = std::get_if<Refused>(&answer);
    return refused && std::holds_alternative<R>(refused->why);
  }
  std::string worker_of(const Uid& uid) { return shard_of(uid).value() < 512 ? "w0" : "w1"; }
};

TEST_F(BalancerTest, routes_every_account_to_the_worker_that_serves_it) {
  validator.start_all();
  start();
  for (std::uint64_t i = 0; i < 16; ++i) {
    const Answer answer = ask(QueryAccount{net.uid(i), {}});
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(answer));
    EXPECT_EQ(std::get<SignedAccountState>(answer).state.account, net.uid(i));
  }
  EXPECT_EQ(balancer->metrics().given_up, 0U);
}

TEST_F(BalancerTest, a_long_poll_ends_with_a_credit_a_timeout_or_a_drain) {
  validator.start_all();
  start();
  Chain alice(net, 0);
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(1), {}})));
  std::optional<Answer> held;
  const auto hold = [&](std::uint64_t from) {
    held.reset();
    client->call(codec::encode(Query(AwaitReceived{net.uid(1), from})), std::chrono::seconds(60),
                 [&](Result<Bytes> answer) { held = codec::decode<Answer>(answer.value()).value(); });
    validator.executor().advance(std::chrono::seconds(3));
    EXPECT_FALSE(held);
  };
  hold(0);
  ask(SubmitProof{alice.proof(pay(net.uid(1), 10))});
  validator.executor().advance(std::chrono::milliseconds(100));
  EXPECT_EQ(std::get<ReceivedPage>(held.value()).credits.at(0).amount, Amount(10));
  EXPECT_EQ(std::get<ReceivedPage>(ask(AwaitReceived{net.uid(1), 0})).total, 1U);
  hold(1);
  validator.executor().advance(std::chrono::milliseconds(1100));
  EXPECT_TRUE(std::get<ReceivedPage>(held.value()).credits.empty());
  hold(1);
  balancer->drain([] {});
  validator.executor().advance(std::chrono::milliseconds(100));
  EXPECT_TRUE(refused_as<Overloaded>(held.value()));
}

TEST_F(BalancerTest, refuses_a_burst_in_parts) {
  validator.start_all();
  start();
  ask(QueryNetwork{});
  std::size_t refused = 0;
  for (int i = 0; i < 2000; ++i)
    client->call(Bytes{0x7f}, std::chrono::seconds(60), [&](const Result<Bytes>&) { ++refused; });
  validator.executor().run_while_not([&] { return refused > 0; });
  EXPECT_LE(balancer->metrics().refused, 512U);
  validator.executor().advance(std::chrono::milliseconds(100));
  EXPECT_EQ(refused, 2000U);
}

TEST_F(BalancerTest, a_worker_that_is_killed_and_comes_back_costs_time_not_errors) {
  validator.start_all();
  start();
  Chain alice(net, 0);
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(SubmitProof{alice.proof(pay(net.uid(1), 10))})));
  const std::string name = worker_of(net.uid(0));
  validator.crash(name);
  std::optional<Result<Bytes>> late;
  client->call(codec::encode(Query(SubmitProof{alice.proof(pay(net.uid(1), 10))})), std::chrono::seconds(60),
               [&](Result<Bytes> answer) { late = std::move(answer); });
  validator.executor().advance(std::chrono::seconds(2));
  EXPECT_FALSE(late.has_value());
  validator.start(name);
  validator.executor().run_while_not([&] { return late.has_value(); });
  ASSERT_TRUE(late->has_value());
  const auto answer = codec::decode<Answer>(**late);
  ASSERT_TRUE(answer && std::holds_alternative<SignedAccountState>(*answer));
  EXPECT_EQ(std::get<SignedAccountState>(*answer).state.next, SequenceNumber(2));
  EXPECT_GT(balancer->metrics().retried, 0U);
}

TEST_F(BalancerTest, another_validators_worker_at_a_dead_workers_address_gets_no_queries) {
  validator.start_all();
  options.hold_time_max = std::chrono::seconds(3);
  start();
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  const std::string victim = worker_of(net.uid(0));
  worker::WorkerOptions reused = validator.options();
  reused.name = victim;
  reused.client_address = validator.find(victim)->client_address();
  reused.internal_address = {"127.0.0.1", 0};
  validator.crash(victim);

  const auto other_store = store::make_memory_store(validator.executor(), std::make_shared<store::MemoryState>());
  ASSERT_TRUE(validator.executor().run_until(
      ledger::initialise_store(*other_store, rng, {net.id(), ValidatorIndex(0)}, {victim})));
  worker::Worker other({validator.executor(), rng, *other_store, *outside, *outside}, net.genesis(),
                       net.validator_key(0), reused);
  ASSERT_TRUE(validator.executor().run_until(other.start()));

  Chain alice(net, 0);
  const Query payment = SubmitProof{alice.proof(pay(net.uid(1), 10))};
  EXPECT_TRUE(refused_as<Unavailable>(ask(payment)));
  validator.start(victim);
  EXPECT_TRUE(std::holds_alternative<SignedAccountState>(ask(payment)));
  EXPECT_EQ(validator.account(net.uid(0))->next, SequenceNumber(1));
}

TEST_F(BalancerTest, a_client_cannot_send_the_call_that_names_a_worker) {
  validator.start_all();
  start();
  EXPECT_TRUE(refused_as<Malformed>(ask_bytes(ledger::encode_addressee({}))));
}

TEST_F(BalancerTest, what_waits_for_a_worker_that_stands_still_goes_to_its_heirs_at_once) {
  validator.start_all();
  options.directory.period = std::chrono::hours(1);  // nothing but the silence makes it look
  options.answer_time_max = std::chrono::hours(1);
  start();
  const std::string victim = worker_of(net.uid(0));
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  const ledger::WorkerId new_owner = validator.find(victim == "w0" ? "w1" : "w0")->id();
  // Its machine has lost its power: the connection stays, and nothing answers.
  validator.transport().freeze(validator.find(victim)->client_address());
  std::optional<Result<Bytes>> late;
  client->call(codec::encode(Query(QueryAccount{net.uid(0), {}})), std::chrono::hours(1),
               [&](Result<Bytes> answer) { late = std::move(answer); });
  validator.executor().advance(std::chrono::seconds(1));
  EXPECT_FALSE(late.has_value());
  const auto store = store::make_memory_store(validator.executor(), validator.bucket());
  zef::testing::SeededRng rng(3);
  ASSERT_TRUE(
      validator.executor()
          .run_until(ledger::fail_over(validator.executor(), *store, rng, new_owner, validator.find(victim)->id(),
                                       [new_owner](ShardId) { return new_owner; }))
          .has_value());
  validator.executor().advance(std::chrono::seconds(3));
  ASSERT_TRUE(late.has_value() && late->has_value());
  const auto answer = codec::decode<Answer>(**late);
  EXPECT_TRUE(answer && std::holds_alternative<SignedAccountState>(*answer));
}

TEST_F(BalancerTest, a_page_that_a_worker_has_no_time_for_is_not_asked_for_again) {
  validator.start_all();
  options.answer_time_max = std::chrono::seconds(1);
  start();
  ASSERT_TRUE(std::holds_alternative<ExecutedPage>(ask(QueryExecuted{net.uid(0), SequenceNumber(0), 1})));
  const std::uint64_t retried = balancer->metrics().retried;  // until the map was known
  validator.transport().freeze(validator.find(worker_of(net.uid(0)))->client_address());
  EXPECT_TRUE(refused_as<Overloaded>(ask(QueryExecuted{net.uid(0), SequenceNumber(0), 1})));
  EXPECT_TRUE(refused_as<Overloaded>(ask(QueryReceived{net.uid(0), 0, 1})));
  EXPECT_EQ(balancer->metrics().retried, retried);
}

TEST_F(BalancerTest, a_slow_batch_gets_more_time_and_is_not_sent_again) {
  validator.start_all();
  options.hold_time_max = std::chrono::seconds(1);
  start();
  QueryBatch batch{shard_of(net.uid(0)), {}};
  batch.queries.emplace_back(QueryAccount{net.uid(0), {}});
  ASSERT_TRUE(std::holds_alternative<BatchAnswers>(ask(batch)));
  const std::uint64_t retried = balancer->metrics().retried;  // until the map was known
  validator.transport().freeze(validator.find(worker_of(net.uid(0)))->client_address());
  const MonotonicTime asked = validator.executor().now();
  EXPECT_TRUE(refused_as<Overloaded>(ask(batch)));
  EXPECT_GE(validator.executor().now() - asked, 3 * options.answer_time_max);
  EXPECT_EQ(balancer->metrics().retried, retried);
}

TEST_F(BalancerTest, says_unavailable_when_no_worker_comes_back_in_time) {
  validator.start_all();
  options.hold_time_max = std::chrono::seconds(3);
  start();
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  validator.crash(worker_of(net.uid(0)));
  EXPECT_TRUE(refused_as<Unavailable>(ask(QueryAccount{net.uid(0), {}})));
  EXPECT_EQ(balancer->metrics().given_up, 1U);
  // One that is away holds up nobody else.
  for (std::uint64_t i = 0; i < 16; ++i) {
    if (worker_of(net.uid(i)) == worker_of(net.uid(0))) continue;
    EXPECT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(i), {}})));
  }
}

TEST_F(BalancerTest, gives_a_workers_own_cause_and_at_once_if_it_lasts) {
  std::string cause = "the signing key is unavailable";
  net::RpcServer* self = nullptr;
  net::RpcServer worker(validator.executor(), *outside,
                        {.on_call = [&](net::ConnectionId connection, std::uint64_t id, ByteView) {
                          self->respond(connection, id, codec::encode(Answer(Refused{Unavailable{cause}})));
                        }});
  self = &worker;
  options.local = [] { return std::optional<Refusal>(); };
  start();
  ledger::WorkerHead head;
  head.client_address = net::to_string(worker.listen({"127.0.0.1", 0}).value());
  balancer->route_all_to(head);
  const Query query = QueryAccount{net.uid(0), {}};
  EXPECT_EQ(cause_of_unavailable(codec::encode(ask(query))), cause);
  EXPECT_EQ(balancer->metrics().given_up, 1U);
  // The protocol specifies the prefix, and released workers send it, so the test spells it out.
  cause = "this validator cannot vote: it has lost votes";
  const MonotonicTime asked = validator.executor().now();
  EXPECT_EQ(cause_of_unavailable(codec::encode(ask(query))), cause);
  EXPECT_EQ(validator.executor().now(), asked);
}

TEST_F(BalancerTest, a_drain_lets_a_payment_finish_and_closes_the_connection_afterwards) {
  validator.start_all();
  start();
  const Query query = QueryAccount{net.uid(0), {}};
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(query)));
  validator.transport().set_delay(std::chrono::milliseconds(40));
  bool drained = false;
  balancer->drain([&] { drained = true; });
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(std::holds_alternative<SignedAccountState>(ask(query)));
  net::RpcClient late(validator.executor(), *outside, client->address());
  EXPECT_FALSE(validator.executor().run_until(late.call(codec::encode(query), std::chrono::seconds(1))));
  validator.executor().advance(std::chrono::milliseconds(600));
  EXPECT_TRUE(drained);
}

TEST_F(BalancerTest, a_drain_answers_what_is_held_and_ends_although_a_client_never_pauses) {
  validator.start_all();
  start();
  const Bytes query = codec::encode(Query(QueryAccount{net.uid(0), {}}));
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask_bytes(query)));
  validator.crash(worker_of(net.uid(0)));
  bool drained = false;
  balancer->drain([&] { drained = true; });
  std::size_t answered = 0;
  for (Duration time{}; time < balancer->drain_time_max(); time += std::chrono::milliseconds(100)) {
    client->call(query, std::chrono::seconds(60), [&](const Result<Bytes>& answer) { answered += answer.has_value(); });
    validator.executor().advance(std::chrono::milliseconds(100));
  }
  EXPECT_TRUE(drained);
  EXPECT_GT(answered, 15U);
  EXPECT_EQ(answered + 1, balancer->metrics().queries);
}

TEST_F(BalancerTest, sums_the_totals_of_all_workers) {
  validator.start_all();
  start();
  const Answer answer = ask(QueryTotals{});
  ASSERT_TRUE(std::holds_alternative<Totals>(answer));
  EXPECT_EQ(std::get<Totals>(answer), validator.totals());
  EXPECT_EQ(std::get<Totals>(answer).balances, supply_of(net.genesis()));
}

TEST_F(BalancerTest, the_totals_include_shards_that_have_just_moved_to_a_new_worker) {
  validator.start_all();
  const ledger::WorkerId newcomer = validator.start("w2").id();
  start();
  const Totals before = std::get<Totals>(ask(QueryTotals{}));
  worker::Worker& giver = *validator.find(worker_of(net.uid(0)));
  ASSERT_TRUE(validator.executor().run_until(giver.give({shard_of(net.uid(0))}, newcomer)));
  EXPECT_EQ(std::get<Totals>(ask(QueryTotals{})), before);
}

TEST_F(BalancerTest, lists_the_accounts_of_keys_over_all_workers_and_after_a_restart) {
  validator.start_all();
  start();
  QueryOwned query;
  for (std::size_t i = 0; i < 16; ++i) query.owners.push_back({net.account_key(i).public_key(), {}});
  const auto expect_listed = [&] {
    const Answer answer = ask(query);
    const auto* owned = std::get_if<OwnedPages>(&answer);
    ASSERT_NE(owned, nullptr);
    EXPECT_EQ(owned->shards, shard_count);
    ASSERT_EQ(owned->pages.size(), 16U);
    for (std::size_t i = 0; i < 16; ++i) {
      ASSERT_EQ(owned->pages[i].accounts.size(), 1U);
      EXPECT_EQ(owned->pages[i].accounts[0], (OwnedAccount{net.uid(i), 20}));
    }
  };
  expect_listed();
  validator.start("w1");
  expect_listed();
  const std::string from = worker_of(net.uid(0));
  const ledger::WorkerId to = validator.find(from == "w0" ? "w1" : "w0")->id();
  ASSERT_TRUE(validator.executor().run_until(validator.find(from)->give({shard_of(net.uid(0))}, to)));
  expect_listed();
  validator.crash("w0");
  EXPECT_TRUE(refused_as<Unavailable>(ask(query))) << "half of a list would pass for the whole";
}

TEST_F(BalancerTest, owner_queries_that_wait_do_not_take_the_retries_of_payments) {
  options.retried_max = 8;
  start();  // without workers: whatever is admitted waits
  for (int i = 0; i < 100; ++i)
    client->call(codec::encode(Query(QueryOwned{{OwnerCursor()}})), std::chrono::hours(1), [](const Result<Bytes>&) {});
  EXPECT_TRUE(refused_as<Unavailable>(ask(QueryAccount{net.uid(0), {}}))) << "held and retried, not Overloaded";
  EXPECT_EQ(balancer->metrics().refused, 0U);
}

TEST_F(BalancerTest, answers_about_the_network_from_any_worker) {
  validator.start_all();
  start();
  const Answer answer = ask(QueryNetwork{});
  ASSERT_TRUE(std::holds_alternative<NetworkInfo>(answer));
  EXPECT_EQ(std::get<NetworkInfo>(answer).network, net.id());
}

TEST_F(BalancerTest, unparsable_queries_get_a_typed_refusal_and_the_connection_goes_on) {
  validator.start_all();
  start();
  EXPECT_TRUE(refused_as<Malformed>(ask_bytes({})));
  EXPECT_TRUE(refused_as<Malformed>(ask_bytes({0xff, 0xff, 0xff})));
  EXPECT_TRUE(refused_as<Malformed>(ask_bytes({0x02, 0x00})));  // a UID of no parts
  Bytes half = codec::encode(Query(QueryAccount{net.uid(0), {}}));
  half.pop_back();
  EXPECT_TRUE(refused_as<Malformed>(ask_bytes(half)));  // routed, then refused by the worker's decoder
  EXPECT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
}

TEST_F(BalancerTest, too_much_under_way_is_told_overloaded) {
  validator.start_all();
  options.held_bytes_max = 16;
  start();
  EXPECT_TRUE(refused_as<Overloaded>(ask(QueryAccount{net.uid(0), {}})));
  EXPECT_EQ(balancer->metrics().refused, 1U);
}

TEST_F(BalancerTest, padded_queries_of_every_kind_are_refused_before_they_are_queued) {
  start();  // without workers: whatever is admitted waits
  for (std::uint8_t kind = 0; kind < std::variant_size_v<Query>; ++kind) {
    Bytes padded(small_query_bytes_max + 1, 1);
    padded.front() = kind;
    EXPECT_TRUE(refused_as<Malformed>(ask_bytes(padded))) << int{kind};
  }
  EXPECT_EQ(balancer->metrics().retried, 0U);
}

TEST(QuerySize, the_longest_query_of_a_kind_passes_and_one_more_byte_does_not) {
  const Uid deepest(std::vector<std::uint64_t>(Uid::depth_max, 1));
  for (const Query& query : {Query(QueryExecuted{deepest, SequenceNumber(0), 1}), Query(QueryReceived{deepest, 0, 1}),
                             Query(AskTestimony{deepest, SequenceNumber(0)}), Query(QueryAccount{deepest, {}}),
                             Query(QueryTotals{}), Query(QueryBehind{ShardId(0), Epoch(1), deepest}),
                             Query(AskEpochs{Epoch(1)}), Query(AskPending{.asking = {deepest}})}) {
    Bytes bytes = codec::encode(query);
    EXPECT_TRUE(check_query_size(bytes)) << query.index();
    bytes.push_back(0);
    EXPECT_EQ(check_query_size(bytes), std::unexpected(codec::DecodeError::too_long)) << query.index();
  }
}

// docs/reference/protocol.md, section 12, states these sizes.
TEST(QuerySize, standings_of_the_largest_group_orders_fit_a_frame) {
  const Uid deepest(std::vector<std::uint64_t>(Uid::depth_max, 1));
  RequestOrder order{.request = {.account = deepest, .operation = Transfer{}}};
  auto& payments = std::get<Transfer>(order.request.operation).payments;
  payments.resize(256);
  for (std::size_t i = 0; encoded_size(order.request) < request_bytes_max; ++i) payments[i % 256].memo.push_back(0);
  const std::size_t ordinary_size = codec::encode(order).size();
  order.approved.emplace().group.keys.resize(group_size_max);
  order.approved->approvals.resize(group_size_max);
  EXPECT_EQ(codec::encode(order).size() - ordinary_size, 1'557U);

  SignedStanding single{.standing = {.account = deepest, .pending = {order}}};
  single.signature.path.resize(16);
  SignedStanding pair = single;
  pair.standing.pending.push_back(order);
  EXPECT_EQ(codec::encode(pair).size(), 20'603U);
  const auto fits = [&](std::size_t singles, std::size_t pairs) {
    ShowStandings shown{.account = deepest, .standings = {}};
    shown.standings.resize(singles, single);
    shown.standings.resize(singles + pairs, pair);
    const Bytes query = codec::encode(Query(std::move(shown)));
    return net::request_id_bytes + query.size() <= Options().server.limits.frame_bytes_max &&
           check_query_size(query).has_value();
  };
  EXPECT_TRUE(fits(171, 85)) << "all of 256, of which a third lies";
  EXPECT_TRUE(fits(0, 203));
  EXPECT_FALSE(fits(0, 204));
}

TEST_F(BalancerTest, well_formed_queries_that_wait_leave_memory_for_payments) {
  validator.start_all();
  options.held_bytes_max = 256U << 10;
  start();
  Chain alice(net, 0);
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  Uid stuck = net.uid(0);
  for (std::uint64_t i = 0; worker_of(stuck) == worker_of(net.uid(0)); ++i)
    stuck = Uid(std::vector<std::uint64_t>(Uid::depth_max, i));
  validator.transport().freeze(validator.find(worker_of(stuck))->client_address());
  Proof large = Chain(net, 2).proof(pay(net.uid(1), 1));
  large.account = stuck;
  large.earlier.assign(proof_requests_max, Chain(net, 2).next(pay(net.uid(1), 1)));
  ASSERT_GT(codec::encode(large).size(), small_query_bytes_max);
  const auto send = [&](const Query& query, int times) {
    for (int i = 0; i < times; ++i)
      client->call(codec::encode(query), std::chrono::seconds(60), [](const Result<Bytes>&) {});
    validator.executor().advance(std::chrono::milliseconds(100));
  };
  send(SubmitProof{large}, 32);
  EXPECT_LT(balancer->metrics().held_bytes, options.held_bytes_max * 3 / 4);
  send(QueryReceived{stuck, 0, 1}, 1024);
  EXPECT_TRUE(std::holds_alternative<Voted>(ask(SubmitOrder{alice.order(pay(net.uid(1), 1))})));
}

TEST_F(BalancerTest, frames_that_are_too_long_and_too_many_connections_are_refused) {
  validator.start_all();
  options.server.limits.frame_bytes_max = 256;
  options.server.connections_max = 1;
  start();
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  const auto another = validator.transport().transport();
  net::RpcClient second(validator.executor(), *another, client->address());
  const auto refused = validator.executor().run_until(
      second.call(codec::encode(Query(QueryAccount{net.uid(0), {}})), std::chrono::seconds(1)));
  EXPECT_FALSE(refused);
  const auto too_long = validator.executor().run_until(client->call(Bytes(1000, 2), std::chrono::seconds(1)));
  EXPECT_FALSE(too_long);
}

// A flood of orders is told to come back; who asks little, and whoever finishes something, is answered meanwhile.
TEST_F(BalancerTest, a_worker_with_too_much_to_do_gets_no_more) {
  validator.start_all();
  start();
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  const std::string busy = worker_of(net.uid(0));
  validator.transport().freeze(validator.find(busy)->client_address());
  std::size_t refused = 0;
  Chain alice(net, 0);
  const Bytes order = codec::encode(Query(SubmitOrder{alice.order(pay(net.uid(1), 1))}));
  for (int i = 0; i < 5000; ++i)
    client->call(order, std::chrono::seconds(60), [&](const Result<Bytes>& bytes) {
      const auto answer = bytes ? codec::decode<Answer>(*bytes) : std::unexpected(codec::DecodeError{});
      refused += answer && refused_as<Overloaded>(*answer);
    });
  validator.executor().advance(std::chrono::milliseconds(100));
  EXPECT_EQ(refused, 5000 - 3072);
  for (std::uint64_t i = 1; i < 16; ++i) {
    if (worker_of(net.uid(i)) == busy) continue;
    EXPECT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(i), {}})));
  }
}

struct AdmissionTest : ::testing::Test {
  Admission admission;

  // Half a second with so many answers, each after this time.
  void pass(std::size_t answers, Duration after, std::size_t refusals) {
    for (std::size_t i = 0; i < answers; ++i) admission.answered(after);
    for (std::size_t i = 0; i < refusals; ++i) admission.refused();
    admission.adjust();
  }
};

using namespace std::chrono_literals;

TEST_F(AdmissionTest, lets_in_what_is_answered_soon) {
  EXPECT_EQ(admission.room(false), 4096U);
  EXPECT_EQ(admission.room(true), 3072U);
  pass(100, 10ms, 0);  // nothing to do is no reason to let less in
  EXPECT_EQ(admission.room(false), 4096U);
  pass(8000, 10ms, 1);
  EXPECT_EQ(admission.room(false), 8000U);
  pass(0, 10ms, 1);  // it stands still
  EXPECT_EQ(admission.room(false), 8000U);
  pass(1500, 400ms, 1);
  EXPECT_EQ(admission.room(false), 1500U);
  pass(10, 400ms, 1);
  EXPECT_EQ(admission.room(false), 1000U);
}

TEST_F(AdmissionTest, the_room_of_a_burst_is_bounded_and_ends_with_it) {
  pass(100'000, 10ms, 0);
  EXPECT_EQ(admission.room(false), 26'000U);
  pass(100, 10ms, 0);
  EXPECT_EQ(admission.room(false), 4096U);
}

// Half a second of answers would be fewer than are under way all the time, and less and less.
TEST_F(AdmissionTest, lets_more_in_where_each_answer_takes_long) {
  pass(1000, 600ms, 0);
  std::size_t room = admission.room(false);
  for (int i = 0; i < 10; ++i) {
    pass(std::min<std::size_t>(room * 500 / 600, 10'000), 600ms, 100);
    room = admission.room(false);
  }
  EXPECT_EQ(room, 24'000U);
}

TEST_F(AdmissionTest, tells_those_who_wait_to_come_back_when_it_is_their_turn) {
  EXPECT_EQ(admission.retry_after_ms(), 100U);
  pass(2000, 10ms, 20'000);  // 4,000 that came five times
  EXPECT_EQ(admission.retry_after_ms(), 1000U);
  pass(2000, 10ms, 2000);  // each of them every second time
  EXPECT_EQ(admission.retry_after_ms(), 1000U);
  pass(2000, 10ms, 30'000);
  EXPECT_EQ(admission.retry_after_ms(), 3000U);
  pass(2000, 10ms, 0);
  EXPECT_EQ(admission.retry_after_ms(), 100U);
}

TEST(PageQueue, a_client_has_few_pages_under_way_and_none_while_it_does_not_read) {
  const net::ConnectionId one{1};
  const net::ConnectionId other{2};
  std::vector<std::uint64_t> asked;
  bool reads = true;
  PageQueue queue({.asked_max = 2, .bytes_max = 1000},
                  {.ask = [&](const PageQueue::WaitingQuery& query) { asked.push_back(query.request_id); },
                   .reads = [&](net::ConnectionId) { return reads; }});
  for (std::uint64_t id = 1; id <= 5; ++id) queue.add({one, id, {}, Bytes(10)});
  queue.add({other, 9, {}, Bytes(10)});
  EXPECT_EQ(asked, (std::vector<std::uint64_t>{1, 2, 9}));
  EXPECT_EQ(queue.bytes(), 30U);
  queue.answered(one);
  EXPECT_EQ(asked.back(), 3U);
  reads = false;
  queue.answered(one);
  queue.answered(one);
  EXPECT_EQ(asked.back(), 3U);
  reads = true;
  queue.drained(one);
  EXPECT_EQ(asked, (std::vector<std::uint64_t>{1, 2, 9, 3, 4, 5}));
  queue.add({one, 6, {}, Bytes(10)});
  queue.closed(one);
  queue.answered(one);  // too late
  EXPECT_EQ(queue.bytes(), 0U);
  EXPECT_EQ(asked.size(), 6U);
}

TEST(PageQueue, a_full_queue_still_takes_a_few_queries_of_each_client) {
  PageQueue queue({.asked_max = 2, .bytes_max = 50},
                  {.ask = [](const PageQueue::WaitingQuery&) {}, .reads = [](net::ConnectionId) { return false; }});
  const auto taken = [&](net::ConnectionId client) {
    std::uint64_t count = 0;
    while (queue.add({client, count, {}, Bytes(10)})) ++count;
    return count;
  };
  EXPECT_EQ(taken(net::ConnectionId{1}), 5U);
  EXPECT_EQ(taken(net::ConnectionId{2}), 2U);
}

TEST_F(BalancerTest, who_asks_for_hundreds_of_pages_gets_them_and_nobody_waits_for_him) {
  validator.options().history.queries_max = 4;  // more would be refused
  validator.start_all();
  start();
  std::size_t pages = 0;
  for (int i = 0; i < 300; ++i)
    client->call(codec::encode(Query(QueryExecuted{net.uid(0), SequenceNumber(0), 256})), std::chrono::seconds(60),
                 [&](const Result<Bytes>& bytes) {
                   const auto answer = bytes ? codec::decode<Answer>(*bytes) : std::unexpected(codec::DecodeError{});
                   pages += answer && std::holds_alternative<ExecutedPage>(*answer);
                 });
  ASSERT_TRUE(std::holds_alternative<SignedAccountState>(ask(QueryAccount{net.uid(0), {}})));
  EXPECT_LT(pages, 50U);
  validator.executor().run_while_not([&] { return pages == 300; });
}

TEST(Route, finds_the_account_of_every_query) {
  const TestNetwork net;
  Chain alice(net, 3);
  const Request request = alice.next(pay(net.uid(1), 5));
  const ShardId shard = shard_of(net.uid(3));
  const Query queries[] = {SubmitOrder{net.order(request, alice.key())},
                           SubmitProof{net.proof(request)},
                           QueryAccount{net.uid(3), {}},
                           QueryExecuted{net.uid(3), SequenceNumber(0), 1},
                           QueryReceived{net.uid(3), 0, 1},
                           SubmitProposal{.proposal = {.instance = net.uid(3)}},
                           SubmitInstanceCertificate{.instance = net.uid(3)},
                           AskTimeout{.instance = net.uid(3)},
                           QueryInstance{net.uid(3)},
                           AskPending{.asking = {net.uid(3), SequenceNumber(5)}},
                           AskTestimony{net.uid(3), SequenceNumber(0)},
                           SubmitTestified{net.proof(request), {first_epoch, net.proof(request).certificate.votes}}};
  for (const Query& query : queries) {
    const auto route = route_of(codec::encode(query));
    ASSERT_TRUE(route) << query.index();
    ASSERT_TRUE(std::holds_alternative<ToShard>(*route)) << query.index();
    EXPECT_EQ(std::get<ToShard>(*route).shard, shard) << query.index();
    EXPECT_EQ(std::get<ToShard>(*route).is_history, std::holds_alternative<QueryExecuted>(query) ||
                                                        std::holds_alternative<QueryReceived>(query) ||
                                                        std::holds_alternative<AskTestimony>(query));
  }
  EXPECT_TRUE(std::holds_alternative<ToAnyWorker>(*route_of(codec::encode(Query(QueryNetwork{})))));
  EXPECT_TRUE(std::holds_alternative<ToAllWorkers>(*route_of(codec::encode(Query(QueryTotals{})))));
  EXPECT_EQ(route_of(Bytes{50}).error(), codec::DecodeError::unknown_variant);
}

TEST(Route, only_answers_that_another_try_may_change_are_tried_again) {
  const auto again = [](Refusal why) { return asks_for_another_try(codec::encode(Answer(Refused{std::move(why)}))); };
  EXPECT_TRUE(again(Moved{}));
  EXPECT_TRUE(again(Unavailable{}));
  EXPECT_FALSE(again(Overloaded{}));
  EXPECT_FALSE(again(InvalidOwner{}));
  EXPECT_FALSE(asks_for_another_try(codec::encode(Answer(Totals{}))));
}

}  // namespace
}  // namespace zef::balancer
