// Reads pages of an account's history. The older part is in books, and the newest in the shard's journal.
#pragma once

#include "books/library.h"
#include "protocol/messages.h"
#include "worker/state/page_work.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

// Returns a page, or Unavailable if the store fails. `owned` is used only before the first suspension, because the
// shard may move. The other references must outlive the read.
struct PageReader {
  const ServedShard& owned;
  books::Library& library;
  const protocol::NetworkId& network;
  PageWork& work;
  std::uint64_t query_number;  // priority in `work`
  ledger::RecordNumber end;    // the next WAL record number when the query arrived
  std::uint64_t count;         // the account's number of requests or credits at that time
  std::size_t bytes_max = page_bytes_max;

  [[nodiscard]] Task<protocol::Answer> read(protocol::QueryExecuted query) const;
  // Does not use `count`. Adds its store reads to `gets`.
  [[nodiscard]] Task<protocol::Answer> read(protocol::QueryHistories query, std::size_t& gets) const;
  [[nodiscard]] Task<protocol::Answer> read(protocol::QueryReceived query) const;
};

}  // namespace zef::worker
