#include "books/block_parser.h"

#include <gtest/gtest.h>

namespace zef::books {
namespace {

using namespace protocol;

// The account segment, put together again from the entries of all its blocks.
Result<AccountSegment> parse_again(const AccountSegment& segment) {
  BookWriter writer({});
  writer.add(segment);
  const WrittenBook book = std::move(writer).finish();
  const Index index = Index::decode(book.bytes, book.hash).value();
  AccountSegment parsed{.received_from = segment.received_from};
  for (std::size_t block = 0; block < index.block_count(); ++block) {
    const auto [from, length] = index.range_of(block);
    ZEF_TRY_ASSIGN(auto& parser, BlockParser::open(index, block, ByteView(book.bytes).subspan(from, length)));
    for (Result<bool> more = parser.next(); more != false; more = parser.next()) {
      ZEF_TRY(more);
      parsed.account = parser.account();
      if (const auto* certified = std::get_if<Certified>(&parser.entry())) {
        parsed.executed.push_back(*certified);
      } else if (const auto* numbered = std::get_if<NumberedCredit>(&parser.entry())) {
        EXPECT_EQ(numbered->arrival, parsed.received_end());
        parsed.received.push_back(numbered->credit);
      } else {
        parsed.evidence.push_back({1});
      }
    }
  }
  return parsed;
}

Chain unsigned_chain(std::uint64_t first, const Operation& operation) {
  Chain chain{.first = SequenceNumber(first)};
  chain.operations.assign(proof_requests_max, operation);
  chain.votes.resize(1);
  return chain;
}

TEST(BlockParser, returns_every_entry_of_an_account_that_spans_blocks) {
  AccountSegment segment{.account = Uid::genesis(7), .received_from = 5, .evidence = {{1}, {1}}};
  for (std::uint64_t i = 0; i < 300; ++i) segment.executed.emplace_back(unsigned_chain(i * proof_requests_max, Skip()));
  for (std::uint64_t i = 0; i < 9000; ++i) segment.received.push_back({Uid(), SequenceNumber(i), Amount(i)});
  EXPECT_TRUE(parse_again(segment) == segment);
}

TEST(BlockParser, refuses_a_certificate_that_no_valid_proof_can_fill) {
  Transfer transfer;
  transfer.payments.assign(256, {.recipient = Account{Uid(std::vector<std::uint64_t>(8))}});
  const auto parsed = parse_again({.executed = {unsigned_chain(0, transfer)}});
  ASSERT_FALSE(parsed);
  EXPECT_EQ(parsed.error().message, "a certificate exceeds the limit of 4 MiB");
}

}  // namespace
}  // namespace zef::books
