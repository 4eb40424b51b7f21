// Writes the history that indexes refer to as books.
//
// Each account has two cursors, for its requests and for its credits. A cursor waits for the WAL block that holds its
// next entry. The oldest awaited block is read, and all its cursors advance until they need another. So a block is read
// once for each shard group, or a few times if shards moved between workers, and memory holds one block and one book.
//
// Thread rule: one executor.
#pragma once

#include <functional>

#include "books/account_segment.h"
#include "upgrade/evidence.h"
#include "upgrade/old_checkpoints.h"

namespace zef::upgrade {

// Receives consecutive periods of the history, oldest first. The segments ascend by shard and account.
using WriteBook = std::function<Task<Result<void>>(std::vector<books::AccountSegment>)>;

// A book ends after about `book_bytes` of records. It includes the evidence that the chains' states cover. Errors:
// corrupt (a record is missing or does not match its index), and those of the store and of `write`.
Task<Result<void>> convert_history(Executor& executor, store::ObjectStore& store, const OldChains& chains,
                                   std::span<const Evidence> evidence, std::size_t book_bytes, WriteBook write);

}  // namespace zef::upgrade
