#include "store/paced_store.h"

namespace zef::store {

// Writes that wait together are sent together: they are conditional, so only one of them changes the object.
Task<> PacedStore::await_turn(std::string key) {
  const auto next = next_change_.find(key);
  if (next != next_change_.end() && next->second > executor_.now())
    co_await sleep_for(executor_, next->second - executor_.now());
}

void PacedStore::note_change(std::string key) {
  const MonotonicTime now = executor_.now();
  if (now >= next_pruning_) {
    std::erase_if(next_change_, [now](const auto& entry) { return entry.second <= now; });
    next_pruning_ = now + interval;
  }
  next_change_[std::move(key)] = now + interval;
}

Task<StoreResult<PutIfAbsent>> PacedStore::put_if_absent(std::string key, Content bytes) {
  co_await await_turn(key);
  auto outcome = co_await inner_->put_if_absent(key, std::move(bytes));
  if (outcome && std::holds_alternative<Created>(*outcome)) note_change(std::move(key));
  co_return outcome;
}

Task<StoreResult<PutIfMatch>> PacedStore::put_if_match(std::string key, Content bytes, Tag tag) {
  co_await await_turn(key);
  auto outcome = co_await inner_->put_if_match(key, std::move(bytes), std::move(tag));
  if (outcome && std::holds_alternative<Updated>(*outcome)) note_change(std::move(key));
  co_return outcome;
}

Task<StoreResult<std::monostate>> PacedStore::del(std::string key) {
  co_await await_turn(key);
  auto outcome = co_await inner_->del(key);
  if (outcome) note_change(std::move(key));
  co_return outcome;
}

}  // namespace zef::store
