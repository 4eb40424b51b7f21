#include "sim/storage_faults.h"

#include <array>

#include "ledger/anchor/anchor.h"

namespace zef::sim {

StorageFaults::StorageFaults(Bucket& bucket, Journal& journal, SimRng rng, bool external_anchor)
    : bucket_(bucket), journal_(journal), rng_(rng), external_anchor_(external_anchor) {
  const auto keys = bucket.state().list("", "", bucket.state().object_count());
  for (const std::string& key : *keys) record(key);
  initial_ = writes_.size();
  bucket.on_written([this](const std::string& key) { record(key); });
}

void StorageFaults::record(const std::string& key) {
  if (external_anchor_ && key.starts_with(ledger::anchor_prefix)) return;
  auto got = bucket_.state().get(key, std::nullopt).value();
  writes_.emplace_back(key, got ? store::content(std::move(got->bytes)) : nullptr);
}

void StorageFaults::overwrite(const std::string& key, store::Content bytes) {
  ZEF_CHECK(bucket_.state().del(key));
  if (bytes) ZEF_CHECK(bucket_.state().put_if_absent(key, bytes));
  writes_.emplace_back(key, std::move(bytes));
}

StorageFaults::Objects StorageFaults::objects_after(std::size_t writes) const {
  Objects objects;
  for (std::size_t i = 0; i < writes; ++i) objects[writes_[i].first] = writes_[i].second;
  return objects;
}

// An index below `count`, at any scale of distance from the end: recent objects are the ones in use.
std::size_t StorageFaults::draw_recent(std::size_t count) {
  return count - 1 - rng_.pick(std::min<std::size_t>(count, std::size_t{2} << rng_.pick(std::bit_width(count))));
}

void StorageFaults::hit_one_object() {
  constexpr std::array<std::string_view, 10> kinds = {"shards/",       "shards/",           "/head",  "/log/",
                                                      "/log/",         "checkpoints/",      "books/", "format",
                                                      "anchor/owners", "anchor/watermarks/"};
  const Objects present = objects_after(writes_.size());
  std::vector<std::string> keys;
  std::string_view kind;
  while (keys.empty()) {
    kind = rng_.one_of(kinds);
    for (const auto& [key, bytes] : writes_)
      if (key.contains(kind) && present.at(key)) keys.push_back(key);
  }
  hit(keys[draw_recent(keys.size())], kind, true);
}

void StorageFaults::hit(const std::string& key, std::string_view kind, bool may_be_stale) {
  const store::Content present = objects_after(writes_.size())[key];
  if (!present) return;
  std::vector<store::Content> earlier;
  for (const auto& [written, bytes] : writes_)
    if (written == key && bytes && *bytes != *present) earlier.push_back(bytes);
  const char* fault = "lost";
  store::Content next;
  if (may_be_stale && !earlier.empty() && rng_.chance(600'000)) {
    fault = "stale";
    next = earlier[draw_recent(earlier.size())];
  } else if (rng_.chance(500'000)) {
    fault = "rotten";
    Bytes bytes = *present;
    const std::size_t at = rng_.pick(bytes.size());
    bytes[at] ^= static_cast<std::uint8_t>(1U << rng_.pick(8));
    next = store::content(std::move(bytes));
  }
  journal_.event("{} is {}", key, fault);
  journal_.count(fmt::format("storage: {} {}", fault, kind));
  overwrite(key, std::move(next));
}

void StorageFaults::roll_back() {
  const std::size_t writes = initial_ + draw_recent(writes_.size() - initial_ + 1);
  journal_.event("the store is rolled back by {} writes", writes_.size() - writes);
  journal_.count("storage: rollbacks");
  before_rollback_ = writes_.size();
  restore(writes);
}

void StorageFaults::undo_roll_back() {
  journal_.event("the right store is back");
  restore(before_rollback_);
}

void StorageFaults::restore(std::size_t writes) {
  Objects backup = objects_after(writes);
  for (const auto& [key, bytes] : objects_after(writes_.size()))
    if (backup[key] != bytes) overwrite(key, backup[key]);
}

}  // namespace zef::sim
