// Changes each object at most once per second, which is the limit of Google Cloud Storage and Cloudflare R2. Other
// processes' writes are not seen here; the store throttles those, and RetryingStore repeats them.
//
// Thread rule: that of the store inside. Tasks must end, or be dropped, before the wrapper.
#pragma once

#include <map>
#include <string>

#include "base/executor.h"
#include "store/object_store.h"
#include "store/store_ref.h"

namespace zef::store {

class PacedStore final : public ObjectStore {
 public:
  static constexpr Duration interval = std::chrono::seconds(1);

  PacedStore(StoreRef inner, Executor& executor) : inner_(std::move(inner)), executor_(executor) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override;
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override;
  Task<StoreResult<std::monostate>> del(std::string key) override;
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range = std::nullopt) override {
    return inner_->get(std::move(key), range);
  }
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override {
    return inner_->list(std::move(prefix), std::move(start_after), limit);
  }
  Task<StoreResult<std::monostate>> check_settings() override { return inner_->check_settings(); }

 private:
  Task<> await_turn(std::string key);
  void note_change(std::string key);

  StoreRef inner_;
  Executor& executor_;
  std::map<std::string, MonotonicTime> next_change_;
  MonotonicTime next_pruning_{};
};

}  // namespace zef::store
