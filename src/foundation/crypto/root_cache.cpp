#include "crypto/root_cache.h"

#include <algorithm>
#include <bit>

#include "base/keyed_hash.h"

namespace zef::crypto {

RootCache::RootCache(std::size_t entries)
    : entries_(std::bit_ceil(std::max(entries, ways))), next_(entries_.size() / ways), used_(entries_.size() / ways) {}

// The process's secret key selects the set, so an attacker cannot choose which roots to evict. Hashing the signature's
// R and the root suffices: entries share both only if one root is signed many times with one R.
std::size_t RootCache::set_of(const Entry& entry) const {
  KeyedHash hash;
  hash.add(entry.signature.view().first(32));
  hash.add(entry.root.view());
  return hash.finish() & (next_.size() - 1);
}

bool RootCache::set_contains(std::size_t set, const Entry& entry) const {
  const auto* first = entries_.data() + set * ways;
  return std::find(first, first + used_[set], entry) != first + used_[set];
}

bool RootCache::contains(const PublicKey& key, const Hash& root, const Signature& signature) const {
  const Entry entry{signature, root, key};
  return set_contains(set_of(entry), entry);
}

void RootCache::insert(const PublicKey& key, const Hash& root, const Signature& signature) {
  const Entry entry{signature, root, key};
  const std::size_t set = set_of(entry);
  if (set_contains(set, entry)) return;
  entries_[set * ways + next_[set]] = entry;
  next_[set] = static_cast<std::uint8_t>((next_[set] + 1) % ways);
  used_[set] = static_cast<std::uint8_t>(std::min<std::size_t>(used_[set] + 1U, ways));
}

}  // namespace zef::crypto
