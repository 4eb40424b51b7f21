// Serves pages of an account's past. It stands in up to three places, one after the other: records that the history
// names (of stores that had no books yet), books, and what no book has. A page ends where one of them does.
#pragma once

#include "books/library.h"
#include "worker/legacy/record_reader.h"
#include "worker/page_work.h"
#include "worker/shard_table.h"

namespace zef::worker {

// Always answers: a page, or Unavailable when the store does not. The shard is used before the first wait only: it may
// leave meanwhile. The rest must outlive the reading.
struct PageReader {
  const OwnedShard& owned;
  ledger::SegmentCache& segments;
  books::Library& library;
  const protocol::NetworkId& network;
  PageWork& work;
  std::uint64_t query_number;  // its place among all that wait for work
  ledger::RecordNumber end;    // records that were there when it was asked, and so many ...
  std::uint64_t count;         // ... requests or credits that the account had
  std::size_t bytes_max = page_bytes_max;

  [[nodiscard]] Task<protocol::Answer> read(protocol::QueryExecuted query) const;
  [[nodiscard]] Task<protocol::Answer> read(protocol::QueryReceived query) const;
};

}  // namespace zef::worker
