// An LRU cache of values read from a store. It holds up to `bytes_max`, but at least one value. Concurrent requests for
// a key share one read.
//
// Thread rule: one executor. A caller that resumes from get() must not destroy the cache synchronously.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "base/task.h"

namespace zef::ledger {

// Cache hits and misses so far.
struct ReadCounts {
  std::uint64_t from_memory = 0;
  std::uint64_t read = 0;
};

template <class Key, class Value>
class SharedReads {
 public:
  using Shared = Result<std::shared_ptr<const Value>>;
  using Read = std::function<Task<Shared>(Key)>;

  SharedReads(std::size_t bytes_max, std::function<std::size_t(const Value&)> bytes_of, Read read)
      : bytes_max_(bytes_max), bytes_of_(std::move(bytes_of)), read_(std::move(read)) {}

  Task<Shared> get(Key key) {
    if (auto value = find(key)) {
      ++counts_.from_memory;
      co_return value;
    }
    ++counts_.read;
    co_return co_await from_callback<Shared>([this, &key](auto done) {
      const auto [at, first] = under_way_.try_emplace(key);
      at->second.emplace_back(std::move(done));
      if (first) scope_.spawn(fetch(key));
    });
  }

  // Null unless the value is in memory.
  [[nodiscard]] std::shared_ptr<const Value> find(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return nullptr;
    ages_.splice(ages_.end(), ages_, found->second.age);
    return found->second.value;
  }
  void erase(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return;
    bytes_ -= found->second.bytes;
    ages_.erase(found->second.age);
    entries_.erase(found);
    ZEF_CHECK(!entries_.empty() || bytes_ == 0);  // the byte count has not drifted
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] bool has_space_for(const Value& value) const { return bytes_ + bytes_of_(value) <= bytes_max_; }

  // Caches a value that was obtained without a request.
  void insert(const Key& key, std::shared_ptr<const Value> value) {
    if (entries_.contains(key)) return;
    const std::size_t bytes = bytes_of_(*value);
    read_bytes_ += bytes;
    while (!ages_.empty() && bytes_ + bytes > bytes_max_) erase(ages_.front());
    ages_.push_back(key);
    entries_.emplace(key, Entry{std::move(value), bytes, std::prev(ages_.end())});
    bytes_ += bytes;
    ZEF_CHECK(ages_.size() == entries_.size());               // every value can be evicted
    ZEF_CHECK(bytes_ <= bytes_max_ || entries_.size() == 1);  // only a single value may exceed the limit
  }

  [[nodiscard]] const ReadCounts& counts() const { return counts_; }
  // Bytes that were read and unpacked since the last call, for the caller's work budget.
  [[nodiscard]] std::size_t take_read_bytes() { return std::exchange(read_bytes_, 0); }

 private:
  struct Entry {
    std::shared_ptr<const Value> value;
    std::size_t bytes = 0;
    typename std::list<Key>::iterator age;
  };

  Task<void> fetch(Key key) {
    const Shared result = co_await read_(key);
    if (result) insert(key, *result);
    auto waiters = std::move(under_way_.extract(key).mapped());
    for (auto& waiter : waiters) waiter(result);
  }

  const std::size_t bytes_max_;
  std::function<std::size_t(const Value&)> bytes_of_;
  Read read_;
  std::size_t bytes_ = 0;
  std::size_t read_bytes_ = 0;
  ReadCounts counts_;
  std::map<Key, Entry> entries_;
  std::list<Key> ages_;  // least recently used first
  std::map<Key, std::vector<std::move_only_function<void(Shared)>>> under_way_;
  TaskScope scope_;  // last: a read may outlive its request, but not the cache
};

}  // namespace zef::ledger
