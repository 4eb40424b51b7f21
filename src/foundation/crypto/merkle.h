// RFC 9162 Merkle trees over signed messages: leaf = SHA-256(0x00 || message), node = SHA-256(0x01 || left || right).
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "crypto/types.h"

namespace zef::crypto {

[[nodiscard]] Hash leaf_hash(ByteView message);

// A whole tree, built once for a batch; gives its root and any leaf's path.
class MerkleTree {
 public:
  explicit MerkleTree(std::span<const Hash> leaves);  // 1 to BatchSignature::batch_size_max leaf hashes
  [[nodiscard]] const Hash& root() const { return nodes_.back(); }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] codec::Bounded<Hash, 0, 16> path(std::size_t index) const;  // RFC 9162 section 2.1.3.1

 private:
  std::size_t size_;
  std::vector<Hash> nodes_;  // level after level, the leaves first; an odd last node moves up unchanged
};

// The number of hashes in the path of leaf `index` in a tree of `size` leaves (index < size).
[[nodiscard]] std::size_t path_length(std::uint32_t index, std::uint32_t size);

// The root that this leaf and path lead to (RFC 9162 section 2.1.3.2); nothing if size, index or path length are
// wrong, which is checked before any hashing.
[[nodiscard]] std::optional<Hash> root_of(const Hash& leaf, std::uint32_t index, std::uint32_t size,
                                          std::span<const Hash> path);

// A leaf and the batch signature that is to lead from it to a root.
struct Climb {
  Hash leaf;
  const BatchSignature* batch;
};

// roots[i] becomes what root_of gives for climbs[i]; both spans have the same length. Many at once take far less time
// where the processor has AVX-512. Any thread.
void roots_of(std::span<const Climb> climbs, std::span<std::optional<Hash>> roots);

}  // namespace zef::crypto
