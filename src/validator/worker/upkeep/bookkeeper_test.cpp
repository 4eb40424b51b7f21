// Account history in books, across worker crashes, shard moves, compaction and garbage collection.
#include "worker/upkeep/bookkeeper.h"

#include <gtest/gtest.h>

#include <deque>

#include "store/faulty_store.h"
#include "worker/testing/two_workers.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::Chain;
using protocol::testing::pay;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t booked_accounts = 16;

struct BookkeeperTest : testing::TwoWorkers {
  BookkeeperTest() {
    for (std::size_t i = 0; i < booked_accounts; ++i) chains.emplace_back(net, i);
    validator.options().checkpoints.every = seconds(4);
    validator.options().garbage_grace = seconds(20);
    validator.options().books.compact_from = 3;
  }

  void pay_next(std::size_t from) {
    const Request request = chains[from].next(pay(net.uid((from * 7 + 3) % booked_accounts), 5));
    hashes[from].push_back(hash_of(net.id(), request));
    ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{net.proof(request)})));
  }
  void pay_for_a_while(int payments) {
    for (int i = 0; i < payments; ++i) {
      pay_next(paid++ % booked_accounts);
      validator.executor().advance(milliseconds(100));
    }
  }
  // Page by page, whole and in order.
  std::vector<Hash> executed(std::size_t account) {
    std::vector<Hash> result;
    for (std::optional<SequenceNumber> from = SequenceNumber(0); from;) {
      const Answer answer = validator.ask(QueryExecuted{net.uid(account), *from, 5});
      const auto* page = std::get_if<ExecutedPage>(&answer);
      if (page == nullptr) {
        ADD_FAILURE() << "no page";
        return result;
      }
      for (const Proof& proof : page->proofs) {
        const VerifiedProof verified = net.verified(proof);
        for (const auto& item : verified.requests())
          if (item.request->sequence_number.value() == result.size()) result.push_back(item.hash);
      }
      from = page->more_from;
    }
    return result;
  }
  std::vector<ReceivedCredit> received(std::size_t account) {
    std::vector<ReceivedCredit> result;
    for (;;) {
      const Answer answer = validator.ask(QueryReceived{net.uid(account), result.size(), 5});
      const auto* page = std::get_if<ReceivedPage>(&answer);
      if (page == nullptr || (page->credits.empty() && page->total > result.size())) {
        ADD_FAILURE() << "no page";
        return result;
      }
      result.insert(result.end(), page->credits.begin(), page->credits.end());
      if (result.size() == page->total) return result;
    }
  }
  void expect_whole_past() {
    ASSERT_TRUE(validator.settle());
    std::size_t credits = 0;
    for (std::size_t i = 0; i < booked_accounts; ++i) {
      EXPECT_EQ(executed(i), hashes[i]) << i;
      const auto all = received(i);
      credits += all.size();
      for (const ReceivedCredit& credit : all) EXPECT_EQ(credit.amount, Amount(5));
    }
    EXPECT_EQ(credits, paid);
    expect_supply();
  }
  std::size_t objects(const std::string& prefix) {
    return validator.bucket()->list(prefix, "", 100'000).value().size();
  }

  std::deque<Chain> chains;
  std::map<std::size_t, std::vector<Hash>> hashes;
  std::size_t paid = 0;
};

TEST_F(BookkeeperTest, the_whole_past_is_served_from_few_books_after_each_restart) {
  validator.options().checkpoints.skipped_slots_max = 0;  // QuietTest bounds the slots that skipped groups keep
  std::uint64_t merged = 0;
  for (int generation = 0; generation < 5; ++generation) {
    validator.start_all();
    pay_for_a_while(150);
    expect_whole_past();
    merged += validator.find("w0")->metrics().books.merged + validator.find("w1")->metrics().books.merged;
  }
  EXPECT_GT(merged, 5U);
  validator.executor().advance(seconds(60));
  EXPECT_EQ(objects("archive/"), 0U);
  EXPECT_EQ(objects("history/"), 0U);
  EXPECT_LT(objects("workers/"), 150U) << "old slots are deleted";
  EXPECT_GT(validator.find("w0")->metrics().garbage.books, 0U);
  expect_whole_past();
}

TEST_F(BookkeeperTest, a_slow_store_shortens_a_page_of_history_instead_of_delaying_it) {
  static zef::testing::SeededRng rng(1);  // outlives the stores
  std::vector<store::FaultyStore*> stores;
  validator.wrap_stores([&](std::unique_ptr<store::ObjectStore> inner) {
    auto faulty = std::make_unique<store::FaultyStore>(std::move(inner), validator.executor(), rng);
    stores.push_back(faulty.get());
    return faulty;
  });
  validator.options().books.compact_from = 100;
  validator.options().checkpoints.skipped_slots_max = 0;
  validator.start_all();
  for (int book = 0; book < 16; ++book) {
    pay_next(0);
    validator.executor().advance(seconds(10));
  }
  for (store::FaultyStore* slow : stores)
    slow->set_plan({.delay_min = milliseconds(250), .delay_max = milliseconds(250)});
  const MonotonicTime asked = validator.executor().now();
  const auto page = std::get<ExecutedPage>(validator.ask(QueryExecuted{net.uid(0), SequenceNumber(0), 256}));
  EXPECT_LT(validator.executor().now() - asked, seconds(5)) << "the timeout of clients";
  EXPECT_FALSE(page.proofs.empty());
  EXPECT_TRUE(page.more_from);
  EXPECT_EQ(executed(0), hashes[0]);
}

// Three accounts of one group, each in a shard of its own, with several blocks of requests in each of two books.
TEST(Bookkeeper, merges_books_that_are_too_long_together_for_some_of_their_shards_at_a_time) {
  const protocol::testing::TestNetwork net({.accounts = 256});
  zef::testing::ManualExecutor executor;
  const auto store = store::make_memory_store(executor);
  constexpr std::size_t group = 0;
  std::map<ShardId, std::uint64_t> owners;
  for (std::uint64_t i = 0; i < 256 && owners.size() < 3; ++i)
    if (const ShardId shard = shard_of(net.uid(i)); ledger::group_of(shard) == group) owners.emplace(shard, i);
  ASSERT_EQ(owners.size(), 3U);

  ShardTable shards;
  std::vector<Bookkeeper::Saved> saved;
  std::map<ShardId, Chain> chains;
  for (const auto& [shard, account] : owners) {
    shards.add(shard, {shard::Shard(shard, net.network()), 1});
    saved.push_back({shard, 1});
    chains.emplace(shard, Chain(net, account));
  }
  const ledger::WorkerId self;
  std::uint32_t number = 0;
  std::uint64_t bytes = 0;
  const auto write_old = [&] {
    books::BookWriter writer({net.id(), {}, group, ledger::converted_tier});
    for (auto& [shard, chain] : chains) {
      books::AccountSegment segment;
      segment.account = chain.account();
      segment.executed_from = chain.sequence_number();
      for (int i = 0; i < 24; ++i) {
        std::vector<Request> requests;
        for (std::size_t n = 0; n < proof_requests_max; ++n)
          requests.push_back(chain.next(pay(net.uid(n * 31 % 64), 1 + n * 7919 % 100'003)));
        segment.executed.push_back(books::certified_of(net.chain_proof(requests), {}));
      }
      writer.add(segment);
    }
    const books::WrittenBook book = std::move(writer).finish();
    const ledger::BookName name{self, number++, ledger::converted_tier, book.bytes.size(), book.index_bytes, book.hash};
    ASSERT_TRUE(executor.run_until(ledger::put_book(executor, *store, group, name, store::content(book.bytes))));
    bytes += name.bytes;
    for (const auto& [shard, account] : owners) shards.find(shard)->books.push_back(name);
  };
  for (int i = 0; i < 2; ++i) write_old();

  Bookkeeper books({executor, *store, self, net.id(), shards}, {.compact_from = 2, .merged_bytes_max = bytes * 2 / 3});
  Chain& newest = chains.begin()->second;
  shards.find(chains.begin()->first)
      ->journal.note(0, shard::Executed{net.proof(newest.next(pay(net.uid(1), 1)))}, {},
                     shards.find(saved[0].shard)->shard);
  const auto lists = executor.run_until(books.write(group, saved, number));
  ASSERT_TRUE(lists) << lists.error().message;
  EXPECT_GE(books.metrics().parts, 2U);
  for (const auto& [shard, chain] : chains) {
    const ledger::BookList& list = lists->at(shard);
    ASSERT_EQ(list.size(), 2U) << "one that was merged, and the new one";
    EXPECT_LT(list.front().bytes, bytes * 2 / 3);
    for (const std::uint64_t at : {0, 6143, 6144, 12'287}) {
      const auto found = executor.run_until(books.library().find(group, list, {chain.account(), true, at}));
      EXPECT_TRUE(found && *found) << at;
    }
  }
}

TEST_F(BookkeeperTest, old_requests_are_compared_with_books) {
  validator.start_all();
  Chain fork(net, 0);
  const Proof first = net.proof(fork.next(pay(net.uid(3), 5)));
  Chain liar(net, 0);
  const Proof other = net.proof(liar.next(pay(net.uid(2), 1)));
  for (int i = 0; i < 300; ++i) pay_next(0);
  validator.executor().advance(seconds(10));
  const auto conflicts_after = [this](const Proof& proof) {
    EXPECT_TRUE(std::holds_alternative<SignedAccountState>(validator.ask(SubmitProof{proof})));
    validator.executor().advance(seconds(1));
    return validator.totals().conflicts;
  };
  EXPECT_EQ(conflicts_after(first), 0U);
  EXPECT_EQ(conflicts_after(other), 1U);
  EXPECT_EQ(conflicts_after(other), 1U);
  validator.start_all();
  EXPECT_EQ(validator.totals().conflicts, 1U);
}

// Two accounts of one group: one goes on, the other one rests, and so do both in the end.
TEST_F(BookkeeperTest, a_shard_that_rests_keeps_its_past_while_the_books_of_its_group_merge) {
  std::map<std::size_t, std::size_t> by_group;
  std::optional<std::pair<std::size_t, std::size_t>> pair;
  for (std::size_t i = 0; i < booked_accounts && !pair; ++i) {
    const auto [other, fresh] = by_group.emplace(ledger::group_of(shard_of(net.uid(i))), i);
    if (!fresh && shard_of(net.uid(i)) != shard_of(net.uid(other->second))) pair = {other->second, i};
  }
  ASSERT_TRUE(pair);
  const auto& [resting, busy] = *pair;
  validator.start_all();
  for (int i = 0; i < 5; ++i) pay_next(resting), ++paid;
  validator.executor().advance(seconds(10));
  for (int i = 0; i < 60; ++i) {
    pay_next(busy), ++paid;
    validator.executor().advance(seconds(1));
  }
  for (int restart = 0; restart < 4; ++restart) {
    validator.executor().advance(seconds(100));
    validator.start_all();
    expect_whole_past();
  }
  validator.executor().advance(seconds(100));
  expect_whole_past();
}

TEST_F(BookkeeperTest, shards_take_their_past_along_when_they_move_there_and_back) {
  validator.start_all();
  std::vector<ShardId> some;
  for (std::size_t i = 0; i < booked_accounts; i += 2) some.push_back(shard_of(net.uid(i)));
  for (int round = 0; round < 6; ++round) {
    pay_for_a_while(60);
    const char* names[] = {"w0", "w1"};
    Worker& from = *validator.find(names[round % 2]);
    std::vector<ShardId> its;
    for (const ShardId shard : some)
      if (from.serves(shard)) its.push_back(shard);
    if (!its.empty())
      EXPECT_TRUE(validator.executor().run_until(from.give(its, validator.find(names[1 - round % 2])->id())));
    pay_for_a_while(30);
    if (round % 3 == 2) validator.start(names[round % 2]);
  }
  validator.executor().advance(seconds(60));
  expect_whole_past();
  validator.start_all();
  expect_whole_past();
}

}  // namespace
}  // namespace zef::worker
