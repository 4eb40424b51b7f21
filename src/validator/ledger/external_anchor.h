// An anchor outside the store, which a restored backup does not roll back (docs/operate/object-stores.md#the-anchor).
//
// Thread rule: that of the stores.
#pragma once

#include "ledger/anchor/anchor.h"
#include "store/forwarding_store.h"

namespace zef::ledger {

// A store whose keys under `anchor/` are kept in another store. An internal anchor is rebuilt when it is lost; here a
// read of missing or damaged `owners` is denied.
class ExternalAnchor final : public store::ForwardingStore {
 public:
  ExternalAnchor(store::StoreRef store, store::StoreRef anchor)
      : ForwardingStore(std::move(store)), anchor_(std::move(anchor)) {}

  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    return holder_of(key).put_if_absent(key, std::move(bytes));
  }
  Task<store::StoreResult<store::PutIfAbsent>> append(std::string key, store::Content bytes) override {
    return inner_->append(std::move(key), std::move(bytes));
  }
  Task<store::StoreResult<store::PutIfMatch>> put_if_match(std::string key, store::Content bytes,
                                                           store::Tag tag) override {
    return holder_of(key).put_if_match(key, std::move(bytes), std::move(tag));
  }
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override;
  Task<store::StoreResult<std::monostate>> del(std::string key) override { return holder_of(key).del(key); }
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                          std::size_t limit) override {
    return holder_of(prefix).list(prefix, std::move(start_after), limit);
  }

 private:
  [[nodiscard]] ObjectStore& holder_of(std::string_view key) const {
    return key.starts_with(anchor_prefix) ? *anchor_ : *inner_;
  }

  store::StoreRef anchor_;
};

// A store and its external anchor, not joined by ExternalAnchor.
struct AnchorPair {
  Executor& executor;
  store::ObjectStore& store;
  store::ObjectStore& anchor;
  std::string store_url;
};

// Checks that the store is enrolled in this anchor under this URL, since another URL may name a lagging replica (A6).
// Errors: refused, and those of the stores.
Task<Result<void>> check_enrolment(AnchorPair pair);

// Runs the conformance probe on the store and, at the same time, on its external anchor if it has one. A process that
// fails this must not seal another. Errors: those of store::probe.
Task<Result<void>> probe_store(Executor& executor, store::ObjectStore& store, Rng& rng, bool has_external_anchor);

// What only the operator can know.
struct OperatorConfirmation {
  // The store's URL is another path to the enrolled objects, so the validator may be running.
  bool same_objects = false;
  bool anchor_lost = false;  // the store's external anchor is lost, and the store is current
};

// Enrols the store of a stopped validator and upgrades it, or adds the store's URL to an intact anchor. Idempotent.
// Errors: refused, and those of the stores.
Task<Result<void>> enrol(AnchorPair pair, Rng& rng, OperatorConfirmation confirmed = {});

}  // namespace zef::ledger
