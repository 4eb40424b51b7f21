#include "protocol/root_checks.h"

#include <algorithm>
#include <utility>

#include "base/keyed_hash.h"
#include "base/reuse.h"

namespace zef::protocol {
namespace {

// Hashes every field: nothing is verified yet, so an attacker can send many roots with one signature.
std::size_t hash_of(const SignedRoot& signed_root) {
  KeyedHash hash;
  hash.add(signed_root.signature.view());
  hash.add(signed_root.root.view());
  hash.add(signed_root.key.view());
  return hash.finish();
}

}  // namespace

RootChecks::RootChecks(const NetworkId& network, RootCaches& caches)
    : caches_(caches), prefix_(batch_root_prefix(network)) {
  make_table(64);
}

void RootChecks::make_table(std::size_t size) {
  table_.assign(size, 0);
  for (std::size_t i = 0; i < checks_.size(); ++i) slot_of(checks_[i].signed_root) = static_cast<std::uint32_t>(i + 1);
}

// The root's slot, or the free slot where it belongs.
std::uint32_t& RootChecks::slot_of(const SignedRoot& signed_root) {
  const std::size_t mask = table_.size() - 1;
  std::size_t at = hash_of(signed_root) & mask;
  while (table_[at] != 0 && checks_[table_[at] - 1].signed_root != signed_root) at = (at + 1) & mask;
  return table_[at];
}

std::size_t RootChecks::index_of(crypto::RootCache& cache, const SignedRoot& signed_root) {
  if (cache.contains(signed_root.key, signed_root.root, signed_root.signature)) return known;
  if (checks_.size() * 2 >= table_.size()) make_table(table_.size() * 2);
  std::uint32_t& slot = slot_of(signed_root);
  if (slot == 0) {
    checks_.push_back({.signed_root = signed_root, .cache = &cache});
    slot = static_cast<std::uint32_t>(checks_.size());
  }
  return slot - 1;
}

void RootChecks::run(std::span<const std::size_t> indexes) {
  wanted_.clear();
  for (const std::size_t index : indexes)
    if (index != known && !std::exchange(checks_[index].done, true)) wanted_.push_back(&checks_[index]);
  if (wanted_.empty()) return;

  const std::size_t message_size = prefix_.size() + Hash::size;
  messages_.clear();
  messages_.reserve(wanted_.size() * message_size);
  for (const Check* check : wanted_) {
    append(messages_, prefix_);
    append(messages_, check->signed_root.root.view());
  }
  items_.clear();
  for (std::size_t i = 0; i < wanted_.size(); ++i) {
    const SignedRoot& signed_root = wanted_[i]->signed_root;
    items_.push_back({.key = signed_root.key,
                      .message = ByteView(messages_).subspan(i * message_size, message_size),
                      .signature = signed_root.signature});
  }
  verified_ += items_.size();
  valid_.resize(items_.size());
  caches_.keys.verify(items_, valid_);
  for (std::size_t i = 0; i < wanted_.size(); ++i) {
    Check& check = *wanted_[i];
    check.valid = valid_[i] != 0;
    if (check.valid) check.cache->insert(check.signed_root.key, check.signed_root.root, check.signed_root.signature);
  }
}

void RootChecks::clear() {
  constexpr std::size_t kept_max = 1U << 14;
  verified_ = 0;
  empty_for_reuse(checks_);
  empty_for_reuse(messages_);
  empty_for_reuse(items_);
  if (table_.size() > kept_max) table_ = std::vector<std::uint32_t>(kept_max);
  std::ranges::fill(table_, 0);
}

}  // namespace zef::protocol
