// A worker's watermark in the anchor: how many slots of its WAL the store has confirmed (docs/internals/storage.md#the-anchor).
//
// It is one object that changes by compare-and-set. Where a provider allows one write per second and object, it rotates
// instead (A10): version v goes to object v mod 32, and the highest version counts. Object 0 shows which form is in use,
// so readers need not know the provider.
//
// Thread rule: that of the store.
#pragma once

#include "base/executor.h"
#include "crypto/sha256.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

inline constexpr std::size_t watermark_objects = 32;
[[nodiscard]] std::string watermark_key(const WorkerId& worker);  // of object 0
[[nodiscard]] std::string watermark_object_key(const WorkerId& worker, std::size_t object);

// Identifies a WAL's first `slots` slots by the hash of the last one, which covers the others. A count alone would not
// tell a reverted worker's slots from those that it wrote before the revert.
struct WalPrefix {
  Slot slots = 0;  // at least one
  crypto::Hash hash;
  friend bool operator==(const WalPrefix&, const WalPrefix&) = default;
  static constexpr auto fields = codec::fields<&WalPrefix::slots, &WalPrefix::hash>;
};

struct Watermark {
  Slot slots = 0;       // confirmed
  bool closed = false;  // the WAL is sealed
  // The prefix that the worker itself anchored last. It is stored after the other fields; release 0.4.0 omits it.
  std::optional<WalPrefix> prefix{};
  friend bool operator==(const Watermark&, const Watermark&) = default;
  static constexpr auto fields = codec::fields<&Watermark::slots, &Watermark::closed>;
};
// The form that does not rotate.
[[nodiscard]] store::Content encode_watermark(const Watermark& watermark);
[[nodiscard]] std::optional<Watermark> decode_watermark(ByteView bytes);

// A watermark as it was read or written last. If object 0 is missing or damaged, the value is the default, which proves
// nothing.
struct StoredWatermark {
  Watermark value;
  bool intact = false;
  bool rotates = false;
  std::uint64_t version = 0;
  // By object. Empty if the object is missing, or was not read.
  std::vector<std::optional<store::Tag>> tags = std::vector<std::optional<store::Tag>>(watermark_objects);
};

// Returns at least the last version that was written before the call. Without an executor, the objects of a rotating
// watermark are read in turn.
Task<Result<StoredWatermark>> read_watermark(store::ObjectStore& store, WorkerId worker, Executor* executor = nullptr);

// The same, but with one request if the next version of `known` has not been written.
Task<Result<StoredWatermark>> refresh_watermark(store::ObjectStore& store, WorkerId worker, StoredWatermark known,
                                                Executor* executor);

// Compare-and-set: replaces `stored` with `next`, there and in memory. False: the watermark has changed. With
// `starts_rotation`, one that does not rotate yet continues in object 0, with a version above `stored.version`.
Task<Result<bool>> write_watermark(store::ObjectStore& store, WorkerId worker, StoredWatermark& stored, Watermark next,
                                   bool starts_rotation = false);

}  // namespace zef::ledger
