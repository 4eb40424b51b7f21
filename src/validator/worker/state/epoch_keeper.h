// Learns epochs from the store and from clients (docs/reference/epoch-rules.md). Workers share them through the store,
// which a worker rereads when a message refers to an unknown epoch.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/executor.h"
#include "ledger/identity/epochs.h"
#include "protocol/messages.h"

namespace zef::worker {

class EpochKeeper {
 public:
  // `on_new` is called when the newest known epoch advances.
  EpochKeeper(Executor& executor, store::ObjectStore& store, const protocol::Network& network, std::size_t page_bytes,
              std::function<void()> on_new)
      : executor_(executor), store_(store), network_(network), page_bytes_(page_bytes), on_new_(std::move(on_new)) {}

  Task<Result<void>> refresh();
  // Rereads the store at most five times per second, because any client can refer to an unknown epoch.
  void refresh_soon();
  // Stores and learns the decisions of a query. One query at a time: a sweep shows the same decision for hundreds of
  // accounts at once, and only the first needs a verification and a write.
  Task<protocol::Answer> take(protocol::ShowEpochs shown);
  // One page of decisions; a client repeats the query until it learns nothing new.
  [[nodiscard]] protocol::KnownEpochs known(protocol::Epoch from) const;

 private:
  Task<> refresh_once();
  void notify();

  Executor& executor_;
  store::ObjectStore& store_;
  const protocol::Network& network_;
  std::size_t page_bytes_;
  std::function<void()> on_new_;
  protocol::Epoch reported_ = protocol::first_epoch;
  MonotonicTime next_refresh_{};
  bool refreshing_ = false;
  bool taking_ = false;
  Event taken_{executor_};
  std::optional<std::string> outage_;  // why the last take() could not use the store
  TaskScope scope_;                    // last: its task uses everything above
};

}  // namespace zef::worker
