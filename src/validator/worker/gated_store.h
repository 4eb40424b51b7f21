// A store whose writes wait until it is opened, and fail once it is barred. Reads pass.
//
// Thread rule: that of the store inside, which outlives this.
#pragma once

#include <optional>
#include <utility>

#include "store/forwarding_store.h"

namespace zef::worker {

class GatedStore final : public store::ForwardingStore {
 public:
  GatedStore(Executor& executor, store::ObjectStore& inner) : ForwardingStore(inner), decided_(executor) {}

  void open() { decided_.set(); }
  void bar(std::string why) {
    barred_ = store::StoreError{store::StoreErrorKind::denied, std::move(why)};
    decided_.set();
  }

  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    return when_open(inner_->put_if_absent(std::move(key), std::move(bytes)));
  }
  Task<store::StoreResult<store::PutIfAbsent>> append(std::string key, store::Content bytes) override {
    return when_open(inner_->append(std::move(key), std::move(bytes)));
  }
  Task<store::StoreResult<store::PutIfMatch>> put_if_match(std::string key, store::Content bytes,
                                                           store::Tag tag) override {
    return when_open(inner_->put_if_match(std::move(key), std::move(bytes), std::move(tag)));
  }
  Task<store::StoreResult<std::monostate>> del(std::string key) override {
    return when_open(inner_->del(std::move(key)));
  }

 private:
  [[nodiscard]] bool must_wait() const;
  // A task does nothing until it is awaited.
  template <class T>
  Task<store::StoreResult<T>> when_open(Task<store::StoreResult<T>> write) {
    if (must_wait()) co_await decided_.wait();
    if (barred_) co_return std::unexpected(*barred_);
    co_return co_await std::move(write);
  }

  Event decided_;
  std::optional<store::StoreError> barred_;
};

}  // namespace zef::worker
