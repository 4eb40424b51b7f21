// Reads a book as one account segment per account, however many blocks the account fills.
#pragma once

#include <algorithm>
#include <iterator>

#include "books/book.h"
#include "ledger/objects/corrupt.h"

namespace zef::books {

// Appends a later account segment of the same account, without what it repeats. False, and nothing is added: there is a gap.
[[nodiscard]] inline bool continue_with(const protocol::NetworkId& network, AccountSegment& segment,
                                        AccountSegment next) {
  ZEF_CHECK(segment.account == next.account);
  if (!segment.executed.empty() && !next.executed.empty() && next.executed_from > segment.executed_end()) return false;
  if (!segment.received.empty() && !next.received.empty() && next.received_from > segment.received_end()) return false;
  if (segment.executed.empty()) segment.executed_from = next.executed_from;
  for (Certified& certified : next.executed) {
    const protocol::SequenceNumber end = segment.executed_end();
    const auto numbers = numbers_of(certified);
    if (!segment.executed.empty() && numbers && numbers->first < end) {
      if (numbers->end <= end) continue;
      certified = certified_of(proof_of(network, segment.account, certified), end);
    }
    add(segment.executed, std::move(certified));
  }
  if (segment.received.empty()) segment.received_from = next.received_from;
  const std::uint64_t known = segment.received_end() - std::min(segment.received_end(), next.received_from);
  if (known < next.received.size())
    std::move(next.received.begin() + static_cast<std::ptrdiff_t>(known), next.received.end(),
              std::back_inserter(segment.received));
  for (Bytes& record : next.evidence)
    if (std::ranges::find(segment.evidence, record) == segment.evidence.end())
      segment.evidence.push_back(std::move(record));
  return true;
}

class SegmentReader {
 public:
  [[nodiscard]] static Result<SegmentReader> open(Bytes book, const protocol::Hash& hash) {
    ZEF_TRY_ASSIGN(auto& reader, BookReader::open(std::move(book), hash));
    return SegmentReader(std::move(reader));
  }
  explicit SegmentReader(BookReader reader) : reader_(std::move(reader)) {}
  [[nodiscard]] const Index& index() const { return reader_.index(); }

  // Empty if no segment is left.
  [[nodiscard]] Result<std::optional<AccountSegment>> next() {
    std::optional<AccountSegment> result = std::exchange(ahead_, std::nullopt);
    for (;;) {
      ZEF_TRY_ASSIGN(auto& part, reader_.next_part());
      if (!part || (result && part->account != result->account)) {
        ahead_ = std::move(part);
        return result;
      }
      if (!result)
        result = std::move(part);
      else if (!continue_with(index().title().network, *result, std::move(*part)))
        return ledger::corrupt("gap between the segments of an account");
    }
  }

 private:
  BookReader reader_;
  std::optional<AccountSegment> ahead_;
};

}  // namespace zef::books
