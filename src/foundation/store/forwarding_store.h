// The base of store wrappers: it forwards every call that the wrapper does not override. append() is the exception. It
// goes through the wrapper's put_if_absent(), so that no write bypasses the wrapper.
//
// Thread rule: that of the inner store. Tasks must finish, or be dropped, before the wrapper is destroyed.
#pragma once

#include <concepts>
#include <memory>
#include <utility>

#include "base/check.h"
#include "store/object_store.h"

namespace zef::store {

// What a wrapper wraps: a store that it owns, or one that outlives it.
class StoreRef {
 public:
  StoreRef(ObjectStore& store) : store_(&store) {}  // NOLINT(google-explicit-constructor): reads well at the call
  template <std::derived_from<ObjectStore> Store>
  StoreRef(std::unique_ptr<Store> store)  // NOLINT(google-explicit-constructor)
      : owned_(std::move(store)), store_(owned_.get()) {
    ZEF_CHECK(store_ != nullptr);
  }
  ObjectStore* operator->() const { return store_; }
  ObjectStore& operator*() const { return *store_; }

 private:
  std::unique_ptr<ObjectStore> owned_;
  ObjectStore* store_;
};

class ForwardingStore : public ObjectStore {
 public:
  explicit ForwardingStore(StoreRef inner) : inner_(std::move(inner)) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override {
    return inner_->put_if_absent(std::move(key), std::move(bytes));
  }
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override {
    return inner_->put_if_match(std::move(key), std::move(bytes), std::move(tag));
  }
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range = std::nullopt) override {
    return inner_->get(std::move(key), range);
  }
  Task<StoreResult<std::monostate>> del(std::string key) override { return inner_->del(std::move(key)); }
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override {
    return inner_->list(std::move(prefix), std::move(start_after), limit);
  }
  Task<StoreResult<std::monostate>> check_settings() override { return inner_->check_settings(); }

 protected:
  StoreRef inner_;
};

}  // namespace zef::store
