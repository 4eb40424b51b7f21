// Runs a bounded number of jobs at a time. Waiting jobs start in round-robin order over addresses, and within an address
// over its flows, so a job waits for at most one job of each other address per round.
//
// Pure; one thread. The caller bounds the number of waiting jobs (net/fair_shares.h).
#pragma once

#include <list>
#include <map>

#include "base/executor.h"
#include "net/fair_shares.h"

namespace zef::net {

class FairQueue {
 public:
  // Sets how many jobs may run at a time, from the next add() or finish() on.
  void set_slots(std::size_t slots) { slots_ = slots; }
  // `start` may run inside this call. One finish() must follow it, possibly from inside `start`.
  void add(FlowId flow, Callback start);
  void finish();
  // Whether nothing runs or waits and no call is in progress, so that the queue may be destroyed.
  [[nodiscard]] bool idle() const { return running_ == 0 && !starting_; }

 private:
  void start_waiting();
  [[nodiscard]] Callback take_next();

  std::list<std::uint64_t> addresses_;                       // with waiting jobs, the next one first
  std::map<std::uint64_t, std::list<std::uint64_t>> flows_;  // of each address, likewise
  std::map<FlowId, std::list<Callback>> jobs_;
  std::size_t slots_ = 1;
  std::size_t running_ = 0;
  bool starting_ = false;
};

}  // namespace zef::net
