// Which formats the workers of a validator may write, while its processes are replaced by those of another release: a
// stored form that not all of them read is written only once all do (docs/reference/compatibility.md, "During an upgrade").
//
// A worker says what it reads before it owns anything. When every owner of a shard has said so for a while, the store's
// format is raised, for ever.
//
// Thread rule: that of the store.
#pragma once

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "ledger/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

// Of a whole store.
enum class StoreFormat : std::uint32_t {
  places = 1,  // checkpoints say where in logs and archives an account's past stands
  books = 2,   // checkpoints name books (books/book.h); no archives
  epochs =
      3,  // accounts may be in several epochs (docs/reference/epoch-rules.md), and votes have their owners' signatures
  revised_rules = 4,  // shards log shard::RulesRevised, and the records and effects that depend on it
  anchored = 5,       // the store has an anchor (ledger/anchor.h); only upgrade_store raises a store to it
};
inline constexpr StoreFormat newest_format = StoreFormat::anchored;
// The highest to which workers raise a store themselves. set_up_store() gives a new store the newest.
inline constexpr StoreFormat default_format = StoreFormat::revised_rules;

// What a worker says of itself.
struct WorkerFormat {
  std::uint32_t reads = static_cast<std::uint32_t>(newest_format);  // up to this format
  std::uint32_t began = 0;  // the store's format at its start: nobody has saved its log in an older one
  friend bool operator==(const WorkerFormat&, const WorkerFormat&) = default;
  static constexpr auto fields = codec::fields<&WorkerFormat::reads, &WorkerFormat::began>;
};

// An anchor implies format 5 where `format` is damaged, lost or below the default.
Task<Result<StoreFormat>> read_format(store::ObjectStore& store);
// To this format at least. Format 5 also replaces a damaged object. Idempotent.
Task<Result<void>> raise_format(store::ObjectStore& store, StoreFormat to = default_format);

// Says what this worker reads; the store's format at this moment.
Task<Result<StoreFormat>> declare_format(store::ObjectStore& store, WorkerId self);
// Nothing: a worker of a release that did not say.
Task<Result<std::optional<WorkerFormat>>> read_worker_format(store::ObjectStore& store, WorkerId worker);

}  // namespace zef::ledger
