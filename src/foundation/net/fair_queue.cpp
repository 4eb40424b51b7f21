#include "net/fair_queue.h"

#include <utility>

#include "base/check.h"

namespace zef::net {

void FairQueue::add(FlowId flow, Callback start) {
  std::list<Callback>& jobs = jobs_[flow];
  std::list<std::uint64_t>& flows = flows_[flow.address];
  if (flows.empty()) addresses_.push_back(flow.address);
  if (jobs.empty()) flows.push_back(flow.number);
  jobs.push_back(std::move(start));
  start_waiting();
}

void FairQueue::finish() {
  ZEF_CHECK(running_ > 0);
  --running_;
  start_waiting();
}

void FairQueue::start_waiting() {
  if (std::exchange(starting_, true)) return;  // called by a job, inside the loop below
  while (running_ < slots_ && !addresses_.empty()) {
    ++running_;
    take_next()();
  }
  starting_ = false;
}

Callback FairQueue::take_next() {
  std::list<std::uint64_t>& flows = flows_.at(addresses_.front());
  const FlowId flow{addresses_.front(), flows.front()};
  std::list<Callback>& jobs = jobs_.at(flow);
  Callback next = std::move(jobs.front());
  jobs.pop_front();
  flows.pop_front();
  addresses_.pop_front();
  if (jobs.empty())
    jobs_.erase(flow);
  else
    flows.push_back(flow.number);
  if (flows.empty())
    flows_.erase(flow.address);
  else
    addresses_.push_back(flow.address);
  return next;
}

}  // namespace zef::net
