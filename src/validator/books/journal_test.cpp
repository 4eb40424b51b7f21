// A validator's past through journals, books and merged books: what comes out is what its log says.
#include "books/journal.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "books/compactor.h"
#include "books/testing/segment_reader.h"
#include "protocol/testing/fixture.h"
#include "shard/received.h"
#include "shard/testing/local_validator.h"

namespace zef::books {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;
using shard::testing::LocalValidator;
using TestChain = protocol::testing::Chain;

// Of one account: the hashes of its requests, and its credits, in their order.
struct Told {
  std::vector<Hash> executed;
  std::vector<ReceivedCredit> received;
  friend bool operator==(const Told&, const Told&) = default;
};
using AccountHistory = std::map<Uid, Told>;

class JournalTest : public ::testing::Test {
 protected:
  JournalTest() : net_({.accounts = accounts, .balance = 1'000'000}), validator_(net_) {
    for (std::uint64_t i = 0; i < accounts; ++i) chains_.emplace_back(net_, i);
  }

  // Notes what the validator has logged since.
  void note(SequenceNumber executed_from = {}) {
    for (; noted_ < validator_.log().size(); ++noted_) {
      const auto& [id, body] = validator_.log()[noted_];
      const auto record = codec::decode<shard::Record>(body).value();
      journals_[id].note(noted_, record, executed_from, validator_.shard(id));
      if (const auto* executed = std::get_if<shard::Executed>(&record)) {
        const auto items = requests_of(net_.network(), *executed->proof).value();
        for (const auto& item : items)
          if (item.request->sequence_number >= executed_from)
            log_[executed->proof->account].executed.push_back(item.hash);
      } else if (const auto* received = std::get_if<shard::EffectsReceived>(&record)) {
        for (const Effect& effect : received->effects)
          if (const auto entry = shard::received_entry(effect))
            log_[entry->recipient].received.push_back(entry->credit);
      }
    }
  }
  // Some requests with one certificate, which may vouch again for requests that were executed before.
  void pay(std::mt19937_64& random) {
    const std::size_t from = random() % accounts;
    std::vector<Request>& sent = sent_[from];
    const std::size_t fresh = 1 + random() % 5;
    const SequenceNumber next = validator_.account(net_.uid(from))->next;
    for (std::size_t i = 0; i < fresh; ++i)
      sent.push_back(chains_[from].next(protocol::testing::pay(net_.uid(random() % accounts), 1 + random() % 9)));
    const std::size_t block = sent.size() - 1 - (sent.size() - 1) % proof_requests_max;
    const std::size_t begin = std::max(block, next.value() - std::min<std::uint64_t>(next.value(), random() % 4));
    if (begin > next.value()) {  // a proof never crosses a multiple of 256
      validator_.execute(std::span(sent).subspan(next.value(), begin - next.value()));
      note(next);
    }
    validator_.execute(std::span(sent).subspan(begin));
    note(std::max(next, SequenceNumber(begin)));
  }
  // One record after the other, as a journal needs them.
  void deliver_all() {
    for (const ShardId source : validator_.shards())
      for (const ShardId destination : validator_.shard(source).destinations()) {
        validator_.deliver(source, destination, 1000);
        note();
      }
  }
  void write_book(std::size_t end) {
    BookWriter writer({.network = net_.id(), .validator = {}, .group = 0, .tier = 0, .merged = {}});
    for (auto& [id, journal] : journals_)
      for (AccountSegment& segment : journal.segments(end)) writer.add(segment);
    if (writer.empty()) return;
    books_.push_back(std::move(writer).finish());
  }
  void forget(std::size_t end) {
    for (auto& [id, journal] : journals_) journal.forget(end);
  }
  static BookReader open(const WrittenBook& book) { return BookReader::open(book.bytes, book.hash).value(); }
  void merge(std::size_t from, std::size_t count) {
    std::vector<BookReader> sources;
    for (std::size_t i = from; i < from + count; ++i) sources.push_back(open(books_[i]));
    Compactor compactor(std::move(sources));
    for (;;) {
      const auto more = compactor.step();
      ASSERT_TRUE(more) << more.error().message;
      if (!*more) break;
    }
    const auto at = books_.erase(books_.begin() + static_cast<std::ptrdiff_t>(from),
                                 books_.begin() + static_cast<std::ptrdiff_t>(from + count));
    books_.insert(at, std::move(compactor).finish());
  }
  // What the books say, one after the other; a repetition must say the same.
  AccountHistory told() {
    std::map<Uid, AccountSegment> all;
    for (const WrittenBook& book : books_) {
      SegmentReader reader(open(book));
      for (auto segment = reader.next().value(); segment; segment = reader.next().value()) {
        const Uid uid = segment->account;
        const auto [it, added] = all.try_emplace(uid, *segment);
        if (!added) {
          EXPECT_TRUE(continue_with(net_.id(), it->second, std::move(*segment))) << uid.text();
        }
      }
    }
    AccountHistory past;
    for (const auto& [uid, segment] : all) {
      Told& told = past[uid];
      EXPECT_EQ(segment.received_from, 0U);
      told.received = segment.received;
      for (const Certified& certified : segment.executed) {
        const Proof proof = proof_of(net_.id(), uid, certified);
        const VerifiedProof verified = validator_.certifier().verified(proof);
        for (const auto& item : verified.requests()) told.executed.push_back(item.hash);
      }
    }
    return past;
  }

  static constexpr std::uint64_t accounts = 12;
  TestNetwork net_;
  LocalValidator validator_;
  std::deque<TestChain> chains_;
  std::map<std::size_t, std::vector<Request>> sent_;
  std::map<ShardId, Journal> journals_;
  std::size_t noted_ = 0;
  AccountHistory log_;
  std::vector<WrittenBook> books_;
};

TEST_F(JournalTest, books_say_what_the_log_said_whatever_was_written_twice_or_merged) {
  std::mt19937_64 random(7);
  for (int round = 0; round < 60 && !HasFatalFailure(); ++round) {
    for (int i = 0; i < 40; ++i) pay(random);
    deliver_all();
    const std::size_t end = noted_ - random() % 20;  // the rest is not durable yet
    write_book(end);
    if (random() % 4 != 0) forget(end);  // else nobody knows that it was written
    while (books_.size() > 8 && !HasFatalFailure()) merge(random() % (books_.size() - 4), 2 + random() % 3);
  }
  write_book(noted_);
  EXPECT_EQ(told(), log_);
  EXPECT_GT(log_.begin()->second.executed.size(), 256U);
}

TEST_F(JournalTest, serves_what_is_in_no_book_yet_and_not_what_is_not_durable) {
  const Uid alice = net_.uid(0);
  const Uid bob = net_.uid(1);
  for (std::uint64_t i = 0; i < 5; ++i) {
    validator_.execute(chains_[0].next(protocol::testing::pay(bob, i + 1)));
    note(SequenceNumber(i));
    deliver_all();
  }
  const Journal& hers = journals_[shard_of(alice)];
  EXPECT_EQ(hers.executed(alice, SequenceNumber(3), 9, noted_, 1U << 20).size(), 2U);
  EXPECT_EQ(hers.executed(alice, SequenceNumber(0), 2, noted_, 1U << 20).size(), 2U);
  EXPECT_TRUE(hers.executed(alice, SequenceNumber(0), 9, 0, 1U << 20).empty());
  Journal& his = journals_[shard_of(bob)];
  const auto received = his.received(bob, 1, 2, noted_);
  EXPECT_EQ(received.from, 1U);
  ASSERT_EQ(received.credits.size(), 2U);
  EXPECT_EQ(received.credits[0].amount, Amount(2));

  his.forget(noted_);
  EXPECT_TRUE(his.empty());
  validator_.execute(chains_[0].next(protocol::testing::pay(bob, 6)));
  note(SequenceNumber(5));
  deliver_all();
  EXPECT_EQ(his.received(bob, 4, 9, noted_).from, 5U) << "the one before stands in a book";
  EXPECT_EQ(his.received(bob, 4, 9, noted_).credits.size(), 1U);
}

}  // namespace
}  // namespace zef::books
