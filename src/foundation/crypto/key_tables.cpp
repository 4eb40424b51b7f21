#include "crypto/key_tables.h"

#include <algorithm>
#include <bit>
#include <functional>

#include "base/check.h"
#include "crypto/ed25519/key_table.h"

namespace zef::crypto {
namespace {

constexpr std::size_t ways = 4;   // of a set
constexpr std::size_t lanes = 8;  // verified at a time, for the price of one; tables are made by as many

// Making one to eight tables takes as long as 24 uses of them save. So a key that came `often` waits, until there are
// eight or those that wait came again so many times.
constexpr std::uint8_t often = 8;
constexpr std::size_t uses_that_pay = 24;
constexpr std::size_t seen_for_each_place = 4;
constexpr std::uint64_t idle_after = 4;  // times as many signatures as there are places

// Which of so many sets, a power of two. Nobody can choose keys that share one: the hash has a secret.
std::size_t set_index(const PublicKey& key, std::size_t sets) { return std::hash<PublicKey>{}(key) & (sets - 1); }

#if defined(__x86_64__)
using ed25519::make_key_tables_ifma;
using ed25519::verify_known_ifma;
#else
// Other CPUs have no path with tables, so these are never called. They are objects, as argument-dependent lookup would
// find the declarations in ed25519 beside functions of the same names.
constexpr auto unavailable_kernel = [](const auto&...) { ZEF_CHECK(false); };
constexpr auto make_key_tables_ifma = unavailable_kernel;
constexpr auto verify_known_ifma = unavailable_kernel;
#endif

}  // namespace

// Items that are verified in one call, all with tables or all without.
struct KeyTables::Group {
  static constexpr std::size_t size_max = 8 * lanes;
  std::array<SignedItem, size_max> items;
  std::array<const ed25519::KeyTable*, size_max> tables;
  std::array<std::size_t, size_max> places;  // of the answers
  std::size_t size = 0;
  bool with_tables;

  explicit Group(bool tables_too) : with_tables(tables_too) {}
  void add(const SignedItem& item, const ed25519::KeyTable* table, std::size_t place) {
    items[size] = item;
    tables[size] = table;
    places[size] = place;
    ++size;
  }
  void move_last_to(Group& other) {
    --size;
    other.add(items[size], tables[size], places[size]);
  }
};

KeyTables::KeyTables(std::span<const PublicKey> pinned, std::size_t others, VerifyPath path) {
  if (path != VerifyPath::ifma) return;
  pinned_tables_ = std::make_unique_for_overwrite<ed25519::KeyTable[]>(pinned.size());
  std::vector<ed25519::KeyTable*> made;
  for (std::size_t i = 0; i < pinned.size(); ++i) {
    made.push_back(&pinned_tables_[i]);
    pinned_.try_emplace(pinned[i], made.back());
  }
  make_key_tables_ifma(pinned, made);
  if (others == 0) return;
  places_.resize(std::bit_ceil(std::max(others, ways)));
  tables_ = std::make_unique_for_overwrite<ed25519::KeyTable[]>(places_.size());
  seen_.resize(places_.size() * seen_for_each_place);
  next_seen_.resize(seen_.size() / ways);
}

KeyTables::KeyTables(KeyTables&&) noexcept = default;
KeyTables& KeyTables::operator=(KeyTables&&) noexcept = default;
KeyTables::~KeyTables() = default;

std::span<KeyTables::Place> KeyTables::set_of(const PublicKey& key) {
  if (places_.empty()) return {};
  return std::span(places_).subspan(ways * set_index(key, places_.size() / ways), ways);
}

bool KeyTables::contains(const PublicKey& key) const {
  return pinned_.contains(key) ||
         std::ranges::any_of(places_, [&](const Place& place) { return place.last_use != 0 && place.key == key; });
}

const ed25519::KeyTable* KeyTables::use(const PublicKey& key) {
  if (const auto found = pinned_.find(key); found != pinned_.end()) return found->second;
  ++uses_;
  for (Place& place : set_of(key)) {
    if (place.last_use == 0 || place.key != key) continue;
    place.last_use = uses_;
    return &tables_[static_cast<std::size_t>(&place - places_.data())];
  }
  return nullptr;
}

void KeyTables::verify(std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
  ZEF_CHECK(items.size() == valid.size());
  if (pinned_.empty() && places_.empty()) return verify_many(items, valid);
  Group with_table(true);
  Group without(false);
  for (std::size_t i = 0; i < items.size(); ++i) {
    const ed25519::KeyTable* const table = use(items[i].key);
    Group& group = table != nullptr ? with_table : without;
    group.add(items[i], table, i);
    if (group.size == Group::size_max) flush(group, valid);
  }
  // What is left over with tables takes free lanes of the others, if that saves a turn.
  const std::size_t free_lanes = (lanes - without.size % lanes) % lanes;
  if (with_table.size % lanes <= free_lanes)
    while (with_table.size % lanes != 0) with_table.move_last_to(without);
  flush(with_table, valid);
  flush(without, valid);
  // Not before all are verified: a new table takes the place of another.
  if (waiting_count_ == waiting_.size() || waiting_uses_ >= uses_that_pay) make_tables();
}

void KeyTables::flush(Group& group, std::span<std::uint8_t> valid) {
  const auto items = std::span(group.items).first(group.size);
  std::array<std::uint8_t, Group::size_max> answers;
  const auto found = std::span(answers).first(group.size);
  if (group.with_tables) {
    if (!items.empty()) verify_known_ifma(items, std::span(group.tables).first(group.size), found);
  } else {
    verify_many(items, found);
  }
  for (std::size_t i = 0; i < group.size; ++i) {
    valid[group.places[i]] = found[i];
    if (group.tables[i] == nullptr && found[i] == 1) count(items[i].key);
  }
  group.size = 0;
}

// A valid signature by a key without a table.
void KeyTables::count(const PublicKey& key) {
  if (places_.empty()) return;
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
  std::array<ed25519::KeyTable*, lanes> made;
  std::size_t count = 0;
  for (const PublicKey& key : std::span(waiting_).first(waiting_count_)) {
    Place& place = *std::ranges::min_element(set_of(key), {}, &Place::last_use);
    // Not the place of one that is in use itself: more busy keys than places would push each other out before their
    // tables have paid. Nor a fifth one of this set that of the first.
    if (place.last_use != 0 && place.last_use + idle_after * places_.size() > before) continue;
    place = {.key = key, .last_use = ++uses_};
    made[count] = &tables_[static_cast<std::size_t>(&place - places_.data())];
    waiting_[count++] = key;
  }
  make_key_tables_ifma(std::span(waiting_).first(count), std::span(made).first(count));
  waiting_count_ = 0;
  waiting_uses_ = 0;
}

}  // namespace zef::crypto
