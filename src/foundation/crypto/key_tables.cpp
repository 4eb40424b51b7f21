#include "crypto/key_tables.h"

#include <algorithm>
#include <bit>
#include <functional>

#include "base/check.h"
#include "crypto/ed25519/dispatch.h"

namespace zef::crypto {
namespace {

constexpr std::size_t ways = 4;                // of a set
constexpr std::size_t large_tables_max = 128;  // 22 MiB; more pinned keys get small tables

// Making one to eight tables takes as long as 24 uses of them save. So a key that came `often` waits, until there are
// eight or those that wait came again so many times.
constexpr std::uint8_t often = 8;
constexpr std::size_t uses_that_pay = 24;
constexpr std::size_t seen_per_slot = 4;
constexpr std::uint64_t idle_after = 4;  // times as many signatures as there are slots

// The index of the key's set; the number of sets is a power of two. The hash is keyed, so clients cannot choose it.
std::size_t set_index(const PublicKey& key, std::size_t sets) { return std::hash<PublicKey>{}(key) & (sets - 1); }

}  // namespace

// Items that are verified in one call: all with tables from the same memory, or all without using tables.
struct KeyTables::Group {
  static constexpr std::size_t size_max = 64;
  std::array<SignedItem, size_max> items;
  std::array<ed25519::KnownKey, size_max> tables;  // without words if the key has no table
  std::array<std::size_t, size_max> indexes;       // of the results
  std::size_t size = 0;
  const ed25519::TableMemory* memory;

  explicit Group(const ed25519::TableMemory* of_tables) : memory(of_tables) {}
  void add(const SignedItem& item, const ed25519::KnownKey& table, std::size_t index) {
    items[size] = item;
    tables[size] = table;
    indexes[size] = index;
    ++size;
  }
  void move_to(Group& other) {
    for (std::size_t i = 0; i < size; ++i) other.add(items[i], tables[i], indexes[i]);
    size = 0;
  }
};

KeyTables::KeyTables(std::span<const PublicKey> pinned, std::size_t others, VerifyPath path) : path_(path) {
  if (path == VerifyPath::libsodium) return;
  const auto& shape = pinned.size() <= large_tables_max ? ed25519::large_key_shape : ed25519::small_key_shape;
  pinned_tables_ = std::make_unique<ed25519::TableMemory>(shape, pinned.size());
  ed25519::make_key_tables(path, shape, pinned, pinned_tables_->tables());
  for (std::size_t i = 0; i < pinned.size(); ++i) pinned_.try_emplace(pinned[i], &pinned_tables_->tables()[i]);
  if (others == 0) return;
  slots_.resize(std::bit_ceil(std::max(others, ways)));
  tables_ = std::make_unique<ed25519::TableMemory>(ed25519::small_key_shape, slots_.size());
  seen_.resize(slots_.size() * seen_per_slot);
  next_seen_.resize(seen_.size() / ways);
}

KeyTables::KeyTables(KeyTables&&) noexcept = default;
KeyTables& KeyTables::operator=(KeyTables&&) noexcept = default;
KeyTables::~KeyTables() = default;

std::span<KeyTables::Slot> KeyTables::set_of(const PublicKey& key) {
  if (slots_.empty()) return {};
  return std::span(slots_).subspan(ways * set_index(key, slots_.size() / ways), ways);
}

bool KeyTables::contains(const PublicKey& key) const {
  return pinned_.contains(key) ||
         std::ranges::any_of(slots_, [&](const Slot& slot) { return slot.last_use != 0 && slot.key == key; });
}

// The table of a key that is not pinned, if it has one.
const ed25519::KnownKey* KeyTables::use(const PublicKey& key) {
  ++uses_;
  for (Slot& slot : set_of(key)) {
    if (slot.last_use == 0 || slot.key != key) continue;
    slot.last_use = uses_;
    return &tables_->tables()[static_cast<std::size_t>(&slot - slots_.data())];
  }
  return nullptr;
}

void KeyTables::verify(std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
  ZEF_CHECK(items.size() == valid.size());
  if (pinned_.empty() && slots_.empty()) return verify_many(items, valid, path_);
  Group pinned(pinned_tables_.get());
  Group busy(tables_.get());
  Group without(nullptr);
  for (std::size_t i = 0; i < items.size(); ++i) {
    const auto found = pinned_.find(items[i].key);
    const ed25519::KnownKey* const table = found != pinned_.end() ? found->second : use(items[i].key);
    Group& group = found != pinned_.end() ? pinned : table != nullptr ? busy : without;
    group.add(items[i], table != nullptr ? *table : ed25519::KnownKey{}, i);
    if (group.size == Group::size_max) flush(group, valid);
  }
  for (Group* group : {&busy, &pinned}) {
    // Lanes that would stay empty cost less than any table.
    if (group->size <= ed25519::spare_lanes(path_, without.size)) group->move_to(without);
    flush(*group, valid);
  }
  flush(without, valid);
  // Not before all are verified: a new table evicts another.
  if (waiting_count_ == waiting_.size() || waiting_uses_ >= uses_that_pay) make_tables();
}

void KeyTables::flush(Group& group, std::span<std::uint8_t> valid) {
  if (group.size == 0) return;
  const auto items = std::span(group.items).first(group.size);
  std::array<std::uint8_t, Group::size_max> answers;
  const auto found = std::span(answers).first(group.size);
  if (group.memory != nullptr) {
    ed25519::verify_with_tables(path_, group.memory->shape(), items, std::span(group.tables).first(group.size), found);
  } else {
    verify_many(items, found, path_);
  }
  for (std::size_t i = 0; i < group.size; ++i) {
    valid[group.indexes[i]] = found[i];
    if (group.tables[i].words == nullptr && found[i] == 1) count(items[i].key);
  }
  group.size = 0;
}

// A valid signature by a key without a table.
void KeyTables::count(const PublicKey& key) {
  if (slots_.empty()) return;
  const auto waiting = std::span(waiting_).first(waiting_count_);
  if (std::ranges::find(waiting, key) != waiting.end()) {
    ++waiting_uses_;
    return;
  }
  const std::size_t set = set_index(key, next_seen_.size());
  const auto seen = std::span(seen_).subspan(ways * set, ways);
  auto found = std::ranges::find(seen, key, &Seen::key);
  if (found == seen.end()) {
    found = seen.begin() + next_seen_[set];
    next_seen_[set] = static_cast<std::uint8_t>((next_seen_[set] + 1) % ways);
    *found = {.key = key};
  }
  if (found->times < often) ++found->times;
  if (found->times < often || waiting_count_ == waiting_.size()) return;
  waiting_[waiting_count_++] = key;
  found->times = 0;  // to be earned again after the table is lost
}

void KeyTables::make_tables() {
  const std::uint64_t before = uses_;
  constexpr std::size_t count_max = std::tuple_size_v<decltype(waiting_)>;
  std::array<std::size_t, count_max> indices;
  std::array<ed25519::KnownKey, count_max> made;
  std::size_t count = 0;
  for (const PublicKey& key : std::span(waiting_).first(waiting_count_)) {
    Slot& slot = *std::ranges::min_element(set_of(key), {}, &Slot::last_use);
    // Never evicts a table in use: with more busy keys than slots, tables would be evicted before they pay off. Nor may
    // a fifth new key of this set evict the first.
    if (slot.last_use != 0 && slot.last_use + idle_after * slots_.size() > before) continue;
    slot = {.key = key, .last_use = ++uses_};
    indices[count] = static_cast<std::size_t>(&slot - slots_.data());
    made[count] = tables_->tables()[indices[count]];
    waiting_[count++] = key;
  }
  ed25519::make_key_tables(path_, tables_->shape(), std::span(waiting_).first(count), std::span(made).first(count));
  for (std::size_t i = 0; i < count; ++i) tables_->tables()[indices[i]] = made[i];
  waiting_count_ = 0;
  waiting_uses_ = 0;
}

}  // namespace zef::crypto
