// Checkpoints: the states of a worker's shards in one shard group, as one immutable object, and the map update that
// publishes it (docs/internals/storage.md#checkpoints). This module treats a state as opaque bytes.
//
// A shard's checkpoint is a chain of objects: a full state, then increments. Objects hold only confirmed records. Only
// the shard's owner at its shard epoch publishes one, and it truncates the lineage in the same compare-and-set. A
// checkpoint is never replaced by an older one.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <map>

#include "ledger/objects/packed.h"
#include "ledger/ownership/takeover.h"

namespace zef::ledger {

// One shard's part of an object. It is split into sections, because packing one blocks the event loop.
struct CheckpointPart {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  LogPosition at;
  bool whole = false;                // otherwise an increment to the previous object
  std::vector<PackedSection> state;  // one byte string, split at arbitrary offsets
};

// An object books/<group>/<worker>-<number>, which holds history of the group's accounts (books/book.h).
struct BookName {
  WorkerId worker;
  std::uint32_t number = 0;
  std::uint32_t tier = 0;         // the number of compactions behind it
  std::uint64_t bytes = 0;        // of the object
  std::uint32_t index_bytes = 0;  // length of the index at its start
  crypto::Hash hash;
  friend bool operator==(const BookName&, const BookName&) = default;
  static constexpr auto fields = codec::fields<&BookName::worker, &BookName::number, &BookName::tier, &BookName::bytes,
                                               &BookName::index_bytes, &BookName::hash>;
};
// Books that the upgrade has converted from a history index have this tier or a higher one. They come first in a list,
// and are compacted only with each other.
inline constexpr std::uint32_t converted_tier = 1000;
[[nodiscard]] inline bool is_converted(const BookName& book) { return book.tier >= converted_tier; }

// The books with the history of a shard's accounts, oldest first. They may overlap.
using BookList = std::vector<BookName>;
using BookLists = std::map<protocol::ShardId, BookList>;

// `books` must cover every shard whose map entry will refer to the object, including shards without a part in it.
[[nodiscard]] Bytes encode_checkpoint(std::size_t group, const CheckpointName& name,
                                      const std::vector<CheckpointPart>& parts, const BookLists& books = {});

// A decoded object whose header matches its name. Sections are verified when they are unpacked.
class Checkpoint {
 public:
  [[nodiscard]] static Result<Checkpoint> decode(std::size_t group, const CheckpointName& name, Bytes bytes);

  struct Part {
    bool whole = false;
    Bytes state;
    std::size_t object_bytes = 0;  // of the states of all shards in the object, unpacked
  };
  // Errors: corrupt (the shard is absent, or its part is damaged or needs the upgrade).
  [[nodiscard]] Result<Part> part(protocol::ShardId shard) const;
  [[nodiscard]] const BookLists& books() const { return books_; }
  [[nodiscard]] bool holds(protocol::ShardId shard) const;

 private:
  struct Position {
    protocol::ShardId shard;
    bool whole = false;
    std::vector<Section> state;
    bool has_history_index = false;
    std::size_t begin = 0;
  };
  std::string key_;
  Bytes bytes_;
  std::vector<Position> positions_;
  BookLists books_;
};

// Writes the object, and retries transient errors with the same bytes.
Task<Result<void>> put_checkpoint(Executor& executor, store::ObjectStore& store, std::size_t group, CheckpointName name,
                                  store::Content bytes);

// Writes a book of this worker, with retries.
Task<Result<void>> put_book(Executor& executor, store::ObjectStore& store, std::size_t group, BookName name,
                            store::Content bytes);

// A shard's new checkpoint, to be recorded in the map.
struct NewCheckpoint {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  LogPosition at;
  // The chain, already stored. Empty: the shard has never changed, so only its lineage is truncated.
  std::vector<CheckpointName> objects;
  std::optional<CheckpointName> last{};  // the newest object that the entry is known to have named
};
// Returns the shards whose entries now match. It skips those that this worker no longer owns at the given epoch. It also
// skips those whose entries are older than `last`, because the store has lost writes, and adds them to `lost`.
Task<Result<std::vector<protocol::ShardId>>> publish_checkpoint(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                                WorkerId self, std::size_t group,
                                                                std::vector<NewCheckpoint> publications,
                                                                std::set<protocol::ShardId>* lost = nullptr);

// Reads these shards' checkpoints, if any. Delivers each shard's parts in chain order. Errors: corrupt (names the missing or damaged object), and those of `load`. With `blocked`, damage
// only adds shards there.
using LoadPart = std::function<Result<void>(protocol::ShardId shard, Checkpoint::Part part)>;
// Called for each shard whose newest checkpoint lists books.
using LoadBooks = std::function<void(protocol::ShardId shard, BookList books)>;
Task<Result<void>> load_checkpoints(Executor& executor, store::ObjectStore& store,
                                    const std::vector<OwnedShard>& shards, LoadPart load, LoadBooks load_books = {},
                                    BlockedShards* blocked = nullptr);

// Reads the lists of books in a checkpoint.
Task<Result<BookLists>> read_book_lists(store::ObjectStore& store, std::size_t group, CheckpointName name);

// The total size of all listed books. It reads the newest checkpoint of every shard, so use it only for measurements.
Task<Result<std::uint64_t>> measure_books(store::ObjectStore& store);

}  // namespace zef::ledger
