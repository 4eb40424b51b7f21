// Account segments and books: what is written is read again, whole or an account at a time, and merged without a loss.
#include "books/book.h"

#include <gtest/gtest.h>

#include <map>

#include "books/compactor.h"
#include "books/testing/segment_reader.h"
#include "protocol/testing/agreement.h"
#include "protocol/testing/fixture.h"

namespace zef::books {
namespace {

using namespace protocol;
using protocol::testing::Agreement;
using protocol::testing::TestNetwork;
using TestChain = protocol::testing::Chain;

Operation pay(std::uint64_t to, std::uint64_t amount) { return protocol::testing::pay(Uid::genesis(to), amount); }

class BookTest : public ::testing::Test {
 protected:
  std::vector<Request> requests(TestChain& chain, std::size_t count) {
    std::vector<Request> result;
    for (std::size_t i = 0; i < count; ++i) result.push_back(chain.next(pay(1, i + 1)));
    return result;
  }
  // Each request with a certificate of its own, added one after the other.
  AccountSegment segment_of(std::uint64_t account, std::size_t executed, std::size_t received) {
    AccountSegment segment;
    segment.account = Uid::genesis(account);
    TestChain chain(net_, account);
    for (const Request& request : requests(chain, executed))
      add(segment.executed, certified_of(net_.proof(request), request.sequence_number));
    for (std::size_t i = 0; i < received; ++i)
      segment.received.push_back({Uid::genesis(i % 8), SequenceNumber(i), Amount(i * 3)});
    return segment;
  }
  static std::vector<AccountSegment> in_order(std::vector<AccountSegment> segments) {
    std::ranges::sort(segments, {},
                      [](const AccountSegment& it) { return std::pair(shard_of(it.account), it.account); });
    return segments;
  }
  WrittenBook write(const std::vector<AccountSegment>& segments, std::uint32_t tier = 0) {
    BookWriter writer({.network = net_.id(), .validator = ValidatorIndex(2), .group = 3, .tier = tier, .merged = {}});
    for (const AccountSegment& segment : segments) writer.add(segment);
    return std::move(writer).finish();
  }
  static std::vector<AccountSegment> read_all(const WrittenBook& book) {
    std::vector<AccountSegment> result;
    auto reader = SegmentReader::open(book.bytes, book.hash);
    EXPECT_TRUE(reader) << reader.error().message;
    for (;;) {
      auto next = reader->next();
      EXPECT_TRUE(next) << next.error().message;
      if (!next || !*next) return result;
      result.push_back(std::move(**next));
    }
  }

  TestNetwork net_;
};

TEST_F(BookTest, consecutive_requests_share_the_newest_certificate_up_to_a_multiple_of_256) {
  const AccountSegment segment = segment_of(0, 600, 0);
  ASSERT_EQ(segment.executed.size(), 3U);
  std::uint64_t next = 0;
  for (const Certified& certified : segment.executed) {
    const Proof proof = proof_of(net_.id(), segment.account, certified);
    const VerifiedProof verified = net_.verified(proof);  // fails the test unless it is valid
    EXPECT_EQ(verified.requests().front().request->sequence_number.value(), next);
    next += verified.requests().size();
  }
  EXPECT_EQ(next, 600U);
}

TEST_F(BookTest, a_proof_comes_back_as_it_was_or_from_a_later_number_on) {
  TestChain alice(net_, 0);
  const std::vector<Request> all = requests(alice, 5);
  const Proof proof = net_.chain_proof(all);
  EXPECT_EQ(proof_of(net_.id(), Uid::genesis(0), certified_of(proof, SequenceNumber(0))), proof);
  EXPECT_EQ(proof_of(net_.id(), Uid::genesis(0), certified_of(proof, SequenceNumber(3))),
            net_.chain_proof(std::span(all).subspan(3)));
  const auto numbers = numbers_of(certified_of(proof, SequenceNumber(3)));
  ASSERT_TRUE(numbers);
  EXPECT_EQ(numbers->first, SequenceNumber(3));
  EXPECT_EQ(numbers->end, SequenceNumber(5));
}

TEST_F(BookTest, what_instances_decided_stays_as_it_is) {
  TestChain alice(net_, 0);
  TestChain bob(net_, 1);
  const Agreement swap(net_, alice, {&alice, &bob});
  for (const Decision& decision : {Decision(Confirmed{}), Decision(Aborted{})}) {
    const Proof proof = swap.proof(1, decision);
    const Certified certified = certified_of(proof, SequenceNumber(0));
    EXPECT_EQ(proof_of(net_.id(), proof.account, certified), proof);
    ASSERT_TRUE(numbers_of(certified));
    EXPECT_EQ(numbers_of(certified)->end, SequenceNumber(1));
  }
}

TEST_F(BookTest, gives_back_all_that_was_written_also_of_an_account_that_fills_many_blocks) {
  std::vector<AccountSegment> segments = {segment_of(0, 3000, 20'000), segment_of(1, 1, 0), segment_of(2, 0, 5),
                                          segment_of(3, 300, 300)};
  segments[1].evidence.push_back({1, 2, 3});
  segments = in_order(std::move(segments));
  const WrittenBook book = write(segments);
  EXPECT_EQ(book.counts, (Counts{.accounts = 4, .executed = 3301, .received = 20'305}));
  EXPECT_EQ(read_all(book), segments);
  EXPECT_GT(Index::decode(ByteView(book.bytes).first(book.index_bytes), book.hash)->block_count(), 5U);
}

TEST_F(BookTest, finds_each_request_and_credit_with_one_block) {
  const std::vector<AccountSegment> segments =
      in_order({segment_of(0, 2000, 9000), segment_of(1, 3, 0), segment_of(2, 9, 5)});
  const WrittenBook book = write(segments);
  const auto index = Index::decode(ByteView(book.bytes).first(book.index_bytes), book.hash);
  ASSERT_TRUE(index);
  const auto block_with = [&](std::size_t block) {
    const store::Range range = index->range_of(block);
    return index->read_block(block, ByteView(book.bytes).subspan(range.from, range.length)).value();
  };
  for (const AccountSegment& segment : segments) {
    EXPECT_TRUE(index->may_contain(segment.account));
    for (std::uint64_t number = 0; number < 2000; number += 97) {
      bool wanted = false;
      for (const Certified& it : segment.executed) wanted |= number < numbers_of(it)->end.value();
      bool found = false;
      for (const AccountSegment& part : block_with(index->block_of_executed(segment.account, SequenceNumber(number))))
        for (const Certified& it : part.executed)
          found |= part.account == segment.account && numbers_of(it)->first.value() <= number &&
                   number < numbers_of(it)->end.value();
      EXPECT_EQ(found, wanted) << segment.account.text() << " request " << number;
    }
    for (std::uint64_t number = 0; number < 9000; number += 211) {
      bool found = false;
      for (const AccountSegment& part : block_with(index->block_of_received(segment.account, number)))
        found |= part.account == segment.account && part.received_from <= number &&
                 number < part.received_from + part.received.size();
      EXPECT_EQ(found, number < segment.received.size()) << segment.account.text() << " credit " << number;
    }
  }
}

TEST_F(BookTest, rarely_points_to_an_account_that_it_does_not_tell_of) {
  std::vector<AccountSegment> segments;
  for (std::uint64_t i = 0; i < 2000; ++i)
    segments.push_back({.account = Uid::genesis(i),
                        .executed_from = {},
                        .executed = {},
                        .received_from = 0,
                        .received = {{Uid::genesis(1), SequenceNumber(i), Amount(1)}},
                        .evidence = {}});
  const WrittenBook book = write(in_order(std::move(segments)));
  const auto index = Index::decode(book.bytes, book.hash);
  ASSERT_TRUE(index);
  int wrong = 0;
  for (std::uint64_t i = 0; i < 2000; ++i) EXPECT_TRUE(index->may_contain(Uid::genesis(i)));
  for (std::uint64_t i = 2000; i < 12'000; ++i) wrong += index->may_contain(Uid::genesis(i)) ? 1 : 0;
  EXPECT_LT(wrong, 200);
}

TEST_F(BookTest, books_of_busy_accounts_merge_into_what_one_book_would_have_said) {
  AccountSegment merchant = segment_of(0, 700, 9000);
  merchant.evidence = {Bytes(70'000, 1), Bytes(70'000, 2)};
  const std::vector<AccountSegment> all = in_order({merchant, segment_of(1, 300, 2)});
  std::vector<BookReader> books;
  for (const std::uint64_t part : {0, 1, 2}) {  // each repeats a little
    std::vector<AccountSegment> segments;
    for (const AccountSegment& it : all) {
      AccountSegment segment;
      segment.account = it.account;
      if (part == 0) segment.evidence = it.evidence;
      const std::uint64_t from =
          it.received.size() * part / 3 - std::min<std::uint64_t>(part * 10, it.received.size() * part / 3);
      segment.received_from = from;
      segment.received.assign(it.received.begin() + static_cast<std::ptrdiff_t>(from),
                              it.received.begin() + static_cast<std::ptrdiff_t>(it.received.size() * (part + 1) / 3));
      if (part < it.executed.size()) segment.executed = {it.executed[part]};
      if (part < it.executed.size()) segment.executed_from = numbers_of(it.executed[part])->first;
      segments.push_back(std::move(segment));
    }
    WrittenBook book = write(segments);
    books.push_back(BookReader::open(std::move(book.bytes), book.hash).value());
  }
  Compactor compactor(std::move(books));
  std::size_t steps = 0;
  for (auto more = compactor.step(); more.value(); more = compactor.step()) ++steps;
  EXPECT_GT(steps, 6U) << "a block at a time";
  EXPECT_EQ(read_all(std::move(compactor).finish()), all);
}

TEST_F(BookTest, keeps_its_format) {
  AccountSegment segment = segment_of(0, 3, 2);
  segment.evidence.push_back({1, 2, 3});
  // Stores hold books of this format: when this changes, its version must, and old ones must still be read.
  EXPECT_EQ(write({segment}).hash.hex().substr(0, 16), "fcce2f7dc334d7d9");
}

TEST_F(BookTest, every_flipped_bit_and_every_cut_is_found) {
  const WrittenBook book = write(in_order({segment_of(0, 3, 2), segment_of(1, 2, 0)}));
  const auto reads = [&](const Bytes& bytes) {
    auto reader = SegmentReader::open(bytes, book.hash);
    while (reader) {
      const auto next = reader->next();
      if (!next) return false;
      if (!*next) return true;
    }
    return false;
  };
  ASSERT_TRUE(reads(book.bytes));
  for (std::size_t bit = 0; bit < book.bytes.size() * 8; ++bit) {
    Bytes damaged = book.bytes;
    damaged[bit / 8] ^= static_cast<std::uint8_t>(1U << bit % 8);
    EXPECT_FALSE(reads(damaged)) << "bit " << bit;
  }
  for (std::size_t length = 0; length < book.bytes.size(); ++length)
    EXPECT_FALSE(reads({book.bytes.begin(), book.bytes.begin() + static_cast<std::ptrdiff_t>(length)}));
}

}  // namespace
}  // namespace zef::books
