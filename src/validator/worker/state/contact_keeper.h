// Keeps the validator contacts (protocol/contacts.h), which healers bring and gateways read. They are cached, so a query
// without news costs no store request.
//
// Thread rule: one executor.
#pragma once

#include <map>

#include "base/executor.h"
#include "protocol/messages.h"
#include "worker/state/epoch_keeper.h"

namespace zef::worker {

class ContactKeeper {
 public:
  // Each change costs every validator a write, so a faulty member gets only so many in a period.
  static constexpr unsigned changes_max = 20;
  static constexpr Duration change_period = std::chrono::hours(1);
  // The pause after a failure of the store, because any client can cause another attempt.
  static constexpr Duration store_gap = std::chrono::milliseconds(200);

  // All must outlive it.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    const protocol::Network& network;
    EpochKeeper& epochs;
  };
  explicit ContactKeeper(Parts parts) : parts_(parts) {}

  // `shard_epoch`: that of shard 0, whose owner receives these queries. A change shows that some may have gone elsewhere.
  Task<protocol::Answer> respond(protocol::QueryContacts query, std::uint64_t shard_epoch);

 private:
  struct Changes {
    MonotonicTime period_end = MonotonicTime::min();
    unsigned count = 0;
  };
  [[nodiscard]] bool may_change(const protocol::PublicKey& key);
  // Returns whether the store and `known_` have agreed since the last change.
  Task<bool> await_store();
  Task<> merge_with_store();

  Parts parts_;
  protocol::Contacts known_;
  std::map<protocol::PublicKey, Changes> changes_;
  std::uint64_t shard_epoch_ = 0;
  // A change raises `wanted_`. The first merge that begins afterwards serves it.
  std::uint64_t wanted_ = 1;
  std::uint64_t served_ = 0;
  bool has_failed_ = false;  // the last merge
  bool is_merging_ = false;
  MonotonicTime next_merge_ = MonotonicTime::min();
  Event merged_{parts_.executor};  // set and reset at once
  TaskScope scope_;                // last: its task uses everything above
};

}  // namespace zef::worker
