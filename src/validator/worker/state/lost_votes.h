// Prevents equivocation by a validator whose store was lost or rolled back while its key stayed in use. That key could
// help to certify two requests with one sequence number, so it never votes again. The validator still executes
// certificates and serves queries.
//
// Workers share the finding through the store. A sealed worker does not know its successor's votes either, so a worker
// records lost votes only if its own worker head is still Active after it saw the certificate (rule Z1).
//
// Thread rule: one executor.
#pragma once

#include <functional>

#include "base/executor.h"
#include "base/task.h"
#include "ledger/objects/ids.h"
#include "protocol/types.h"
#include "store/object_store.h"

namespace zef::worker {

class LostVotes {
 public:
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    const ledger::WorkerId& self;
    std::function<void(Error)> on_fenced;  // the unknown vote may be a successor's: this worker must stop
    std::function<void()> on_recorded{};   // the finding is stored, and other workers should read it
  };
  // `object`: the store key of the finding (lost_votes_object).
  LostVotes(Parts parts, std::string object) : parts_(std::move(parts)), object_(std::move(object)) {}

  // Reads whether any worker of this validator has recorded lost votes.
  Task<Result<void>> refresh();
  // Calls refresh() every minute.
  void start() { scope_.spawn(watch()); }
  // Reports a valid certificate with a vote by this validator that the shard has no record of.
  void report(const protocol::Uid& account, protocol::SequenceNumber number);
  // Whether this worker must not vote: votes are lost, or a report is still being checked.
  [[nodiscard]] bool any() const { return reported_ || confirmed_; }
  [[nodiscard]] bool confirmed() const { return confirmed_; }

 private:
  Task<> watch();
  Task<> confirm(protocol::Uid account, protocol::SequenceNumber number);

  Parts parts_;
  std::string object_;
  bool reported_ = false;
  bool confirmed_ = false;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::worker
