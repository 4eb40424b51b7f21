// Changes each object at most once per second, which is the limit of Google Cloud Storage and Cloudflare R2. Other
// processes' writes are not seen here; the store throttles those, and RetryingStore repeats them.
#pragma once

#include <map>
#include <string>

#include "base/executor.h"
#include "store/forwarding_store.h"

namespace zef::store {

class PacedStore final : public ForwardingStore {
 public:
  static constexpr Duration interval = std::chrono::seconds(1);

  PacedStore(StoreRef inner, Executor& executor) : ForwardingStore(std::move(inner)), executor_(executor) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override;
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override;
  Task<StoreResult<std::monostate>> del(std::string key) override;

 private:
  Task<> await_turn(std::string key);
  void note_change(std::string key);

  Executor& executor_;
  std::map<std::string, MonotonicTime> next_change_;
  MonotonicTime next_pruning_{};
};

}  // namespace zef::store
