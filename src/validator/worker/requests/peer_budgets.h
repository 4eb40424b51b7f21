// The budgets for the bulk queries of healers (docs/internals/healing.md, H4). Each key that is current, outgoing or in
// this validator's consent may cause what two full passes a day cost. The validator's own healer has no limit.
//
// Thread rule: one executor.
#pragma once

#include <map>

#include "crypto/root_cache.h"
#include "crypto/signer.h"
#include "store/object_store.h"
#include "worker/requests/bulk_budget.h"
#include "worker/state/shard_table.h"

namespace zef::worker {

class PeerBudgets {
 public:
  // All must outlive it.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    const protocol::Network& network;
    const crypto::Signer& key;
    crypto::RootCache& roots;
    const ShardTable& shards;
  };
  // `reads_max`: as for BulkBudget.
  PeerBudgets(Parts parts, std::size_t reads_max) : parts_(parts), reads_max_(reads_max) {}

  // Null if the credential is not valid here and now, or if its budget is spent. A budget lives as long as this object.
  [[nodiscard]] BulkBudget* find(const protocol::Credential& credential);

 private:
  struct Entry {
    BulkBudget budget;
    MonotonicTime sized_at = MonotonicTime::min();
  };
  [[nodiscard]] bool is_entitled(const protocol::PublicKey& key);
  Task<> read_invited();
  void resize(Entry& entry, bool is_own);

  Parts parts_;
  std::size_t reads_max_;
  std::map<protocol::PublicKey, std::unique_ptr<Entry>> entries_;
  std::vector<protocol::PublicKey> invited_;
  MonotonicTime next_consent_read_ = MonotonicTime::min();
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
