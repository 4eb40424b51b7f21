// What a worker knows of epochs: all that its validator's store has, and what clients show it (docs/epochs.md). Workers learn
// of them from each other through the store, when somebody speaks of an epoch that they do not know.
//
// Thread rule: one executor.
#pragma once

#include <functional>

#include "base/executor.h"
#include "ledger/epochs.h"
#include "protocol/messages.h"

namespace zef::worker {

class EpochKeeper {
 public:
  // `on_new`: there is another epoch.
  EpochKeeper(Executor& executor, store::ObjectStore& store, const protocol::Network& network,
              std::function<void()> on_new)
      : executor_(executor), store_(store), network_(network), on_new_(std::move(on_new)) {}

  Task<Result<void>> look();
  // Five times a second at most: anybody can speak of epochs that nobody knows.
  void look_soon();
  // The answer for who shows decisions.
  Task<protocol::Answer> take(protocol::ShowEpochs shown);
  [[nodiscard]] protocol::KnownEpochs known(protocol::Epoch from) const;

 private:
  Task<> look_once();
  void tell();

  Executor& executor_;
  store::ObjectStore& store_;
  const protocol::Network& network_;
  std::function<void()> on_new_;
  protocol::Epoch told_ = protocol::first_epoch;
  MonotonicTime next_look_{};
  bool looking_ = false;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
