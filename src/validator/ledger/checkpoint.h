// Checkpoints: the states of the shards of one group that a worker owns, in one immutable object, and the change of the
// map that names it (docs/internals/checkpoints.md, "Checkpoints"). What is in a state is the caller's: for this module it is
// bytes.
//
// A shard's checkpoint is a chain of objects: the first holds its whole state, each other what changed since the one
// before. Objects hold only what is confirmed; only the owner at its epoch names one in the map, and cuts the lineage
// that it replaces in the same compare-and-set; never back to an older one.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <map>

#include "ledger/packed.h"
#include "ledger/takeover.h"

namespace zef::ledger {

// A place in a worker's log: everything in slots before `slot`, and in it the records before `record`.
struct LogPosition {
  Slot slot = 0;
  std::uint32_t record = 0;
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
  static constexpr auto fields = codec::fields<&LogPosition::slot, &LogPosition::record>;
};

// One shard in an object. What a shard holds is cut into sections, as each is packed in one turn of the event loop.
//
// A piece is a section of history that stands in an object of its own: the past does not change, so the whole states of
// a shard name the pieces that those before them have named, and no piece is ever written again.
struct CheckpointPart {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  LogPosition at;
  bool whole = false;                  // else what changed since the object before
  std::vector<PackedSection> state;    // one text, cut anywhere
  std::vector<PackedSection> history;  // each says something by itself
  std::vector<Section> pieces;         // in the store already; all that `history` follows. Of whole states only
};

// An object books/<group>/<worker>-<number>, with the past of accounts of the group (books/book.h).
struct BookName {
  WorkerId worker;
  std::uint32_t number = 0;
  std::uint32_t tier = 0;         // how often it was merged
  std::uint64_t bytes = 0;        // of the object
  std::uint32_t index_bytes = 0;  // of its beginning, which says where everything in it stands
  crypto::Hash hash;
  friend bool operator==(const BookName&, const BookName&) = default;
  static constexpr auto fields = codec::fields<&BookName::worker, &BookName::number, &BookName::tier, &BookName::bytes,
                                               &BookName::index_bytes, &BookName::hash>;
};
// What tells the past of a shard's accounts, oldest first. Books may repeat what those before them say.
using BookList = std::vector<BookName>;
using BookLists = std::map<protocol::ShardId, BookList>;

// With `books`, of all shards for which the map will name the object, also those of which it has no part.
[[nodiscard]] Bytes encode_checkpoint(std::size_t group, const CheckpointName& name,
                                      const std::vector<CheckpointPart>& parts,
                                      const std::optional<BookLists>& books = std::nullopt);

// An object, checked to be the one of that name; its sections are checked when they are unpacked.
class Checkpoint {
 public:
  [[nodiscard]] static Result<Checkpoint> decode(std::size_t group, const CheckpointName& name, Bytes bytes);

  struct Part {
    bool whole = false;
    Bytes state;
    std::vector<Bytes> history;
    std::vector<Section> pieces;
    std::size_t object_bytes = 0;  // of the states of all shards in the object, unpacked
  };
  // corrupt: not in it, or damaged.
  [[nodiscard]] Result<Part> part(protocol::ShardId shard) const;
  // Of all shards that have a list here; none at all: it was written without books.
  [[nodiscard]] const BookLists& books() const { return books_; }
  [[nodiscard]] bool holds(protocol::ShardId shard) const;

 private:
  struct Position {
    protocol::ShardId shard;
    bool whole = false;
    std::vector<Section> state;
    std::vector<Section> history;
    std::vector<Section> pieces;  // their list
    std::size_t begin = 0;
  };
  // Unpacks and concatenates the sections that start at offset `at`, and advances it.
  [[nodiscard]] Result<Bytes> unpack_joined(std::span<const Section> sections, std::size_t& at) const;
  std::string key_;
  Bytes bytes_;
  std::vector<Position> positions_;
  BookLists books_;
};

// Puts the object; the same bytes again if the store gives trouble.
Task<Result<void>> put_checkpoint(Executor& executor, store::ObjectStore& store, std::size_t group, CheckpointName name,
                                  store::Content bytes);

// Puts a piece, under a name that says what is in it: who is killed and does the same again leaves nothing behind.
Task<Result<void>> put_piece(Executor& executor, store::ObjectStore& store, std::size_t group, PackedSection piece);

// Puts a book of this worker.
Task<Result<void>> put_book(Executor& executor, store::ObjectStore& store, std::size_t group, BookName name,
                            store::Content bytes);

// What the map shall say of a shard from now on.
struct Publication {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  LogPosition at;
  // The chain, its last object put. Empty: nothing has ever changed this shard, so only its lineage is cut.
  std::vector<CheckpointName> objects;
};
// Returns the shards of which the map says so now. Not among them: shards that this worker does not own at that epoch
// any more.
Task<Result<std::vector<protocol::ShardId>>> publish_checkpoint(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                                WorkerId self, std::size_t group,
                                                                std::vector<Publication> publications);

// Reads the checkpoints of these shards, where they have any, and hands over the parts of each, in the order of its
// chain; the pieces of its history before them, each in a turn of its own. Fails with corrupt, naming the object, if
// one is missing or damaged, or with what `load` says. With `blocked`, damage only adds shards there.
using LoadPart = std::function<Result<void>(protocol::ShardId shard, Checkpoint::Part part)>;
using LoadPiece = std::function<Result<void>(protocol::ShardId shard, const Section& piece, Bytes history)>;
// At last, of each shard whose newest checkpoint lists books.
using LoadBooks = std::function<void(protocol::ShardId shard, BookList books)>;
Task<Result<void>> load_checkpoints(Executor& executor, store::ObjectStore& store,
                                    const std::vector<OwnedShard>& shards, LoadPart load, LoadPiece load_piece,
                                    LoadBooks load_books = {}, BlockedShards* blocked = nullptr);

// The lists of books in a checkpoint; none if it was written without.
Task<Result<BookLists>> read_book_lists(store::ObjectStore& store, std::size_t group, CheckpointName name);

// The size of all books that are listed. Reads the newest checkpoint of every shard: for measurements.
Task<Result<std::uint64_t>> measure_books(store::ObjectStore& store);

}  // namespace zef::ledger
