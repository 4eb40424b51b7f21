#include "crypto/merkle.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "crypto/sha256.h"
#include "crypto/sha256_lanes.h"

namespace zef::crypto {
namespace {

// Puts the padded blocks together itself, since they differ in two hashes only.
Hash node_hash(const Hash& left, const Hash& right) {
  constexpr std::size_t size = 1 + 2 * Hash::size;
  std::array<std::uint8_t, sha256_padded_size(size)> blocks{0x01};
  std::memcpy(blocks.data() + 1, left.bytes.data(), Hash::size);
  std::memcpy(blocks.data() + 1 + Hash::size, right.bytes.data(), Hash::size);
  blocks[size] = 0x80;
  blocks[blocks.size() - 2] = size * 8 >> 8;
  blocks[blocks.size() - 1] = size * 8 & 0xff;
  return sha256_padded(blocks);
}

constexpr std::size_t width_above(std::size_t width) { return width / 2 + width % 2; }

// The shape of the path for an index and size: its length, and one bit per hash that is set for a left sibling.
struct PathForm {
  std::size_t length;
  std::uint64_t lefts;
};

// From some level on, the nodes above this leaf are the nodes above the last leaf too. Below it, each has a neighbour;
// from there on only those with an odd index, and it is on the left.
PathForm path_form(std::uint64_t index, std::uint64_t size) {
  const int level = std::bit_width(index ^ (size - 1));
  return {.length = static_cast<std::size_t>(level + std::popcount(index >> level)),
          .lefts = index | ~std::uint64_t{0} << level};
}

// The rest of a way to a root.
struct Way {
  std::span<const Hash> path;
  std::uint64_t lefts = 0;
};

// Nothing if size, index and path length do not fit.
std::optional<Way> find_way(std::uint32_t index, std::uint32_t size, std::span<const Hash> path) {
  if (size > BatchSignature::batch_size_max || index >= size) return std::nullopt;
  const PathForm form = path_form(index, size);
  if (path.size() != form.length) return std::nullopt;
  return Way{.path = path, .lefts = form.lefts};
}

// Adjacent leaves share most of their paths, so a run of them costs about one hash each.
Hash cached_node_hash(const Hash& left, const Hash& right) {
  struct Node {
    Hash left, right, parent;
    bool used = false;
  };
  thread_local constinit std::array<Node, 1024> recent{};
  Node& node = recent[(left.bytes[0] + 256U * left.bytes[1]) % recent.size()];
  if (!node.used || node.left != left || node.right != right) node = {left, right, node_hash(left, right), true};
  return node.parent;
}

Hash follow(Hash hash, Way way) {
  for (const Hash& next : way.path) {
    hash = (way.lefts & 1) != 0 ? cached_node_hash(next, hash) : cached_node_hash(hash, next);
    way.lefts >>= 1;
  }
  return hash;
}

}  // namespace

#if defined(__x86_64__)
namespace sha256_lanes {

ZEF_SHA256_LANES_BEGIN

namespace {

// The hash of 0x01, left and right: 65 bytes, of which the second block holds one.
Words hash_nodes(const Words& left, const Words& right) {
  std::array<Lanes, 16> words;
  Lanes before = broadcast(0x01);
  for (std::size_t i = 0; i < words.size(); ++i) {
    const Lanes word = i < left.size() ? left[i] : right[i - left.size()];
    words[i] = before << 24 | word >> 8;
    before = word;
  }
  const Words state = compress(initial_words(), words);
  words.fill(Lanes{});
  words.front() = before << 24 | 0x800000;
  words.back() = broadcast(65 * 8);
  return compress(state, words);
}

// above[i] becomes the node of below[2 i] and below[2 i + 1]. Returns how many are done: all but a few at the end.
std::size_t hash_level(std::span<const Hash> below, std::span<Hash> above) {
  Hash unused;
  std::size_t done = 0;
  while (above.size() - done >= worthwhile_count) {
    const std::size_t count = std::min(lane_count, above.size() - done);
    Rows left;
    Rows right;
    WritableRows nodes;
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      const std::size_t node = done + std::min(lane, count - 1);
      left[lane] = below[2 * node].bytes.data();
      right[lane] = below[2 * node + 1].bytes.data();
      nodes[lane] = lane < count ? above[node].bytes.data() : unused.bytes.data();
    }
    store(hash_nodes(load<8>(left), load<8>(right)), nodes);
    done += count;
  }
  return done;
}

// As crypto::roots_of. Each lane takes the next climb as soon as it has finished one.
void find_roots(std::span<const Climb> climbs, std::span<std::optional<Hash>> roots) {
  Hash unused;
  std::array<Way, lane_count> ways;
  std::array<Hash*, lane_count> results;
  Words hashes{};
  Mask busy = 0;
  std::size_t taken = 0;

  while (true) {
    Mask started = 0;
    Rows leaves;
    leaves.fill(unused.bytes.data());
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      while ((busy >> lane & 1) == 0 && taken < climbs.size()) {
        const auto& [leaf, batch] = climbs[taken];
        std::optional<Hash>& root = roots[taken++];
        const std::optional<Way> way = find_way(batch->index, batch->size, batch->path);
        root = way ? std::optional(leaf) : std::nullopt;
        if (!way || way->path.empty()) continue;
        ways[lane] = *way;
        results[lane] = &*root;
        leaves[lane] = leaf.bytes.data();
        started |= static_cast<Mask>(1U << lane);
        busy |= started;
      }
    }
    if (started != 0) hashes = choose(started, load<8>(leaves), hashes);
    if (static_cast<std::size_t>(std::popcount(busy)) < worthwhile_count) break;

    Mask lefts = 0;
    Mask finished = 0;
    Rows neighbours;
    neighbours.fill(unused.bytes.data());
    WritableRows finished_rows;
    finished_rows.fill(unused.bytes.data());
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      if ((busy >> lane & 1) == 0) continue;
      Way& way = ways[lane];
      neighbours[lane] = way.path.front().bytes.data();
      lefts |= static_cast<Mask>((way.lefts & 1) << lane);
      way = {.path = way.path.subspan(1), .lefts = way.lefts >> 1};
      if (!way.path.empty()) continue;
      finished |= static_cast<Mask>(1U << lane);
      finished_rows[lane] = results[lane]->bytes.data();
    }
    const Words neighbour = load<8>(neighbours);
    hashes = hash_nodes(choose(lefts, neighbour, hashes), choose(lefts, hashes, neighbour));
    if (finished != 0) store(hashes, finished_rows);
    busy &= static_cast<Mask>(~finished);
  }

  // Few are left: they continue one by one from where they are.
  std::array<Hash, lane_count> reached;
  WritableRows reached_rows;
  for (std::size_t lane = 0; lane < lane_count; ++lane) reached_rows[lane] = reached[lane].bytes.data();
  store(hashes, reached_rows);
  for (std::size_t lane = 0; lane < lane_count; ++lane)
    if ((busy >> lane & 1) != 0) *results[lane] = follow(reached[lane], ways[lane]);
}

}  // namespace

ZEF_SHA256_LANES_END

}  // namespace sha256_lanes
#endif

Hash leaf_hash(ByteView message) {
  constexpr std::array<std::uint8_t, 1> tag{0x00};
  return sha256(tag, message);
}

// RFC 9162 splits a tree at the largest power of two below its size. Pairing neighbours level by level and moving an
// odd last node up unchanged gives the same tree: every complete left part pairs up within itself.
MerkleTree::MerkleTree(std::span<const Hash> leaves) : size_(leaves.size()) {
  ZEF_CHECK(!leaves.empty() && leaves.size() <= BatchSignature::batch_size_max);
  std::size_t count = 1;
  for (std::size_t width = size_; width > 1; width = width_above(width)) count += width;
  nodes_.reserve(count);
  nodes_.assign(leaves.begin(), leaves.end());
  nodes_.resize(count);

  std::span<Hash> rest = nodes_;
  for (std::size_t width = size_; width > 1; width = width_above(width)) {
    const std::span<const Hash> below = rest.first(width);
    rest = rest.subspan(width);
    const std::span<Hash> above = rest.first(width / 2);
    std::size_t done = 0;
#if defined(__x86_64__)
    if (sha256_lanes::is_supported()) done = sha256_lanes::hash_level(below, above);
#endif
    for (; done < above.size(); ++done) above[done] = node_hash(below[2 * done], below[2 * done + 1]);
    if (width % 2 == 1) rest[width / 2] = below.back();
  }
}

codec::Bounded<Hash, 0, 16> MerkleTree::path(std::size_t index) const {
  ZEF_CHECK(index < size());
  codec::Bounded<Hash, 0, 16> path;
  path.reserve(path_length(static_cast<std::uint32_t>(index), static_cast<std::uint32_t>(size_)));
  std::span<const Hash> rest = nodes_;
  for (std::size_t width = size_; width > 1; width = width_above(width), index /= 2) {
    const std::size_t neighbour = index ^ 1;
    if (neighbour < width) path.push_back(rest[neighbour]);
    rest = rest.subspan(width);
  }
  return path;
}

std::size_t path_length(std::uint32_t index, std::uint32_t size) {
  ZEF_CHECK(index < size);
  return path_form(index, size).length;
}

std::optional<Hash> root_of(const Hash& leaf, std::uint32_t index, std::uint32_t size, std::span<const Hash> path) {
  const std::optional<Way> way = find_way(index, size, path);
  if (!way) return std::nullopt;
  return follow(leaf, *way);
}

void roots_of(std::span<const Climb> climbs, std::span<std::optional<Hash>> roots) {
  ZEF_CHECK(climbs.size() == roots.size());
#if defined(__x86_64__)
  if (climbs.size() >= sha256_lanes::worthwhile_count && sha256_lanes::is_supported())
    return sha256_lanes::find_roots(climbs, roots);
#endif
  for (std::size_t i = 0; i < climbs.size(); ++i) {
    const BatchSignature& batch = *climbs[i].batch;
    roots[i] = root_of(climbs[i].leaf, batch.index, batch.size, batch.path);
  }
}

}  // namespace zef::crypto
