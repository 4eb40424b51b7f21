// Finds and reads a validator's public heads, with the epochs that they depend on. Every reader of public
// buckets starts here. Thread rule: that of the reader.
#pragma once

#include <optional>

#include "audit/public_reader.h"
#include "books/public_files.h"

namespace zef::audit {

inline constexpr std::uint64_t head_bytes_max = 4096;
inline constexpr std::uint64_t epoch_bytes_max = 1U << 20;
inline constexpr std::uint64_t catalog_bytes_max = 8U << 20;
inline constexpr std::uint64_t links_required = 64;  // heads that a clean verdict needs, back from the newest

struct HeadId {
  std::uint64_t number = 0;
  protocol::Hash hash;  // of the signed object
  friend bool operator==(const HeadId&, const HeadId&) = default;
  static constexpr auto fields = codec::fields<&HeadId::number, &HeadId::hash>;
};

struct PublicHead : books::SignedHead {
  HeadId id;
  [[nodiscard]] HeadId previous() const { return {id.number - 1, head.before}; }
};
// Does not check the signature. Errors: those of books::decode_head.
[[nodiscard]] Result<PublicHead> decode_public_head(const protocol::Network& network, ByteView bytes);

struct NewestHead {
  std::optional<PublicHead> head;          // the newest valid one
  std::optional<protocol::PublicKey> key;  // empty if no known key has signed the heads
  // An invalid object where a head or an epoch would be; set if there is no head.
  std::optional<Error> stray;
  std::optional<Error> stray_epoch;  // the same, of an epoch only
  // Access to the next epoch was denied: it may exist, so its absence proves no fault.
  std::optional<Error> unreadable_epoch;
};
// The network learns the published epochs. `known`: the number of a head that was there earlier.
[[nodiscard]] Task<Result<NewestHead>> find_newest_head(PublicReader& certified, const protocol::Network& network,
                                                        std::uint64_t known = 0);
// The same, but anything short of a head with a known key is an error.
[[nodiscard]] Task<Result<NewestHead>> require_newest_head(PublicReader& certified, const protocol::Network& network);

// A head that a later one names. Its neighbours from `lowest` to `highest` are read ahead.
[[nodiscard]] Task<Result<PublicHead>> read_linked_head(PublicReader& certified, const protocol::Network& network,
                                                        HeadId id, std::uint64_t lowest, std::uint64_t highest);
// A head of this key that contradicts the given one directly: it has the same number, or the next.
[[nodiscard]] Task<Result<std::optional<PublicHead>>> find_contradiction(PublicReader& certified,
                                                                         const protocol::Network& network,
                                                                         protocol::PublicKey key, HeadId id);
// Without book sets if the head names no catalog for the group.
[[nodiscard]] Task<Result<books::Catalog>> read_catalog(PublicReader& certified, const books::Head& head,
                                                        std::size_t group);

}  // namespace zef::audit
