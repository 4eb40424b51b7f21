#include "sim/generator.h"

#include <gtest/gtest.h>

#include <set>

#include "protocol/testing/fixture.h"

namespace zef::sim {
namespace {

using namespace protocol;

struct Generated : ::testing::Test {
  protocol::testing::TestNetwork net;
  protocol::testing::Chain alice{net, 0};
  protocol::testing::Chain bob{net, 1};
  Pool pool;
  Generator generator{net.network(), pool, {&alice.key(), {{ValidatorIndex(2), &net.validator_key(2)}}}, SimRng(1)};
  SimRng path{2};
  crypto::RootCache cache{16};

  template <class Message>
  void expect_every_kind() {
    std::set<std::size_t> kinds;
    for (int i = 0; i < 600; ++i) {
      const Bytes made = generator.make(shape_of<Message>(), alice.account());
      const auto message = codec::decode<Message>(made);
      ASSERT_TRUE(message.has_value());
      kinds.insert(message->index());
      ASSERT_TRUE(codec::decode<Message>(generator.change(shape_of<Message>(), made, alice.account(), path)));
      std::same_as<Message, Query> ? pool.add_query(made) : pool.add_answer(made);
    }
    EXPECT_EQ(kinds.size(), std::variant_size_v<Message>);
  }
};

TEST_F(Generated, messages_are_well_typed_and_of_every_kind) {
  expect_every_kind<Query>();
  expect_every_kind<Answer>();
}

TEST_F(Generated, orders_mostly_fit_the_account_and_carry_its_signature) {
  generator.accounts()[alice.account()].head = alice.head();
  int valid = 0;
  for (int i = 0; i < 100; ++i) {
    const RequestOrder order =
        codec::decode<SubmitOrder>(generator.make(shape_of<SubmitOrder>(), alice.account()))->order;
    valid += order.request == alice.peek(order.request.operation) &&
             verify_signed(net.network(), cache, alice.key().public_key(), order.request, order.signature);
  }
  EXPECT_GT(valid, 60);
  EXPECT_LT(valid, 100);
}

TEST_F(Generated, lies_use_values_that_were_seen_and_are_signed_again) {
  const RequestOrder heard = bob.order(Skip{});
  pool.add_query(codec::encode(Query(SubmitOrder{heard})));
  const Standing truth{.account = bob.account()};
  const Bytes answer =
      codec::encode(Answer(SignedStanding{truth, ValidatorIndex(2), net.sign(truth, net.validator_key(2))}));
  bool names_order = false;
  bool changes_next = false;
  for (int i = 0; i < 200; ++i) {
    const auto lie = codec::decode<Answer>(generator.change(shape_of<Answer>(), answer, bob.account(), path));
    const auto* said = std::get_if<SignedStanding>(&*lie);
    if (!said ||
        !verify_signed(net.network(), cache, net.validator_key(2).public_key(), said->standing, said->signature))
      continue;
    names_order |= std::ranges::count(said->standing.pending, heard) > 0;
    changes_next |= said->standing.next != truth.next;
  }
  EXPECT_TRUE(names_order);
  EXPECT_TRUE(changes_next);
}

TEST_F(Generated, values_are_never_signed_for_an_honest_party) {
  const RequestOrder honest = bob.order(Skip{});
  const Bytes bytes = codec::encode(honest);
  for (int i = 0; i < 200; ++i) {
    const auto order =
        codec::decode<RequestOrder>(generator.change(shape_of<RequestOrder>(), bytes, bob.account(), path));
    if (verify_signed(net.network(), cache, honest.owner, order->request, order->signature))
      EXPECT_EQ(order->request, honest.request);
  }
}

}  // namespace
}  // namespace zef::sim
