// A validator that knows nothing catches up from the public books of another one.
#include "audit/follower.h"

#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "books/testing/public_validator.h"

namespace zef::audit {
namespace {

using namespace protocol;
using books::testing::PublicValidator;
using shard::testing::LocalValidator;

// What a validator answers to SubmitProof; effects arrive a little later.
struct Target {
  explicit Target(const protocol::testing::TestNetwork& net) : validator(net) {}

  Task<Result<Answer>> submit(Proof proof) {
    if (busy > 0) {
      --busy;
      co_return Answer(Refused{Overloaded{10}});
    }
    shard::Outcome outcome = validator.execute(proof);
    ++submitted;
    if (auto* refusal = std::get_if<Refusal>(&outcome.answer)) co_return Answer(Refused{std::move(*refusal)});
    co_return Answer(SignedAccountState{std::get<AccountState>(outcome.answer), ValidatorIndex(0), {}});
  }
  Follower follower(Executor& executor, std::size_t waiting_bytes_max = Follower::waiting_bytes_usual) {
    return Follower({executor, validator.net().network(), [this](Proof proof) { return submit(std::move(proof)); }},
                    waiting_bytes_max);
  }
  Task<> deliver(Executor& executor) {
    for (;;) {
      co_await sleep_for(executor, std::chrono::milliseconds(50));
      validator.deliver_all();
    }
  }
  // Requests that it has executed, and has not, of all that the other one has.
  std::string lacks(LocalValidator& other) {
    validator.deliver_all();
    std::string text;
    for (const ShardId id : other.shards())
      for (const Uid& uid : other.shard(id).accounts()) {
        const AccountState theirs = *other.account(uid);
        const auto ours = validator.account(uid);
        if (!ours || ours->next != theirs.next || ours->head != theirs.head) text += uid.text() + " ";
      }
    return text;
  }

  LocalValidator validator;
  std::size_t submitted = 0;
  int busy = 0;
};

TEST(Follower, brings_a_validator_that_knows_nothing_up_to_date_and_then_only_what_is_new) {
  const protocol::testing::TestNetwork net({.accounts = 12, .fees = protocol::testing::test_fees});
  PublicValidator source(net, {.workers = 3, .seed = 5});
  source.live(1500);
  source.settle();
  zef::testing::ManualExecutor executor;
  const auto certified = store::make_memory_store(executor, source.certified());
  Target target(net);
  target.busy = 3;
  TaskScope effects;
  effects.spawn(target.deliver(executor));
  Follower follower = target.follower(executor);
  const auto first = executor.run_until(follower.follow(*certified));
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_EQ(target.lacks(source.core()), "");
  EXPECT_EQ(follower.metrics().waiting, 0U);

  const std::size_t before = target.submitted;
  source.live(60);
  source.settle();
  ASSERT_TRUE(executor.run_until(follower.follow(*certified)));
  EXPECT_EQ(target.lacks(source.core()), "");
  EXPECT_LT(target.submitted - before, before / 3);
}

TEST(Follower, reads_books_again_when_it_has_no_room_for_accounts_that_are_not_open_yet) {
  const protocol::testing::TestNetwork net({.accounts = 12, .fees = protocol::testing::test_fees});
  PublicValidator source(net, {.workers = 3, .seed = 5});
  source.live(1500);
  source.settle();
  zef::testing::ManualExecutor executor;
  const auto certified = store::make_memory_store(executor, source.certified());
  std::uint64_t books[2];
  for (const bool has_room : {true, false}) {
    Target target(net);
    TaskScope effects;
    effects.spawn(target.deliver(executor));
    Follower follower = target.follower(executor, has_room ? Follower::waiting_bytes_usual : 0);
    const auto done = executor.run_until(follower.follow(*certified));
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(target.lacks(source.core()), "");
    EXPECT_EQ(follower.metrics().waiting, 0U);
    books[has_room ? 0 : 1] = follower.metrics().books;
  }
  EXPECT_GT(books[1], books[0]);
}

TEST(Follower, says_what_is_wrong_with_a_bucket) {
  const protocol::testing::TestNetwork net;
  const protocol::testing::TestNetwork other({.seed = 2});
  PublicValidator source(other, {});
  source.live(100);
  source.settle();
  zef::testing::ManualExecutor executor;
  Target target(net);
  Follower follower = target.follower(executor);
  const auto foreign = store::make_memory_store(executor, source.certified());
  EXPECT_EQ(executor.run_until(follower.follow(*foreign)).error().kind, ErrorKind::refused);
  const auto empty = store::make_memory_store(executor);
  EXPECT_EQ(executor.run_until(follower.follow(*empty)).error().kind, ErrorKind::not_found);
  EXPECT_EQ(target.submitted, 0U);
}

}  // namespace
}  // namespace zef::audit
