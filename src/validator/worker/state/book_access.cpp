#include "worker/state/book_access.h"

#include <utility>

namespace zef::worker {

using protocol::ShardId;

BookAccess::BookAccess(Parts parts, std::size_t cache_bytes)
    : parts_(std::move(parts)),
      library_(parts_.executor, parts_.store, cache_bytes, std::bind_front(&BookAccess::suspect, this)) {}

void BookAccess::suspect(const protocol::Hash& book) {
  if (suspects_.insert(book).second && parts_.on_suspect) parts_.on_suspect();
}

Task<Result<void>> BookAccess::find_list(ShardId shard) {
  for (;;) {
    const ServedShard* owned = parts_.shards.find(shard);
    if (owned == nullptr || !owned->listed_in) co_return Result<void>{};
    const ledger::CheckpointName from = *owned->listed_in;
    ZEF_CO_TRY_ASSIGN(auto& lists, co_await ledger::read_book_lists(parts_.store, ledger::group_of(shard), from));
    ServedShard* now = parts_.shards.find(shard);
    if (now == nullptr || now->listed_in != from) continue;
    now->books = std::move(lists[shard]);
    now->listed_in.reset();
  }
}

}  // namespace zef::worker
