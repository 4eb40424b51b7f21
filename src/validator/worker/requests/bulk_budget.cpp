#include "worker/requests/bulk_budget.h"

#include <algorithm>

#include "base/check.h"
#include "worker/requests/cold_reads.h"

namespace zef::worker {
namespace {

Duration time_to_earn(double count, double per_second) {
  return std::chrono::ceil<Duration>(std::chrono::duration<double>(count / per_second));
}

}  // namespace

BulkBudget::Allowances::Allowances(double per_second, double burst, std::size_t addresses_max)
    : per_second_(per_second), burst_time_(time_to_earn(burst, per_second)), addresses_max_(addresses_max) {
  ZEF_CHECK(per_second > 0);
}

std::uint64_t BulkBudget::Allowances::bucket_of(std::uint64_t address) const {
  constexpr std::uint64_t of_all_others = UINT64_MAX;
  return full_at_.size() < addresses_max_ || full_at_.contains(address) ? address : of_all_others;
}

void BulkBudget::Allowances::spend(std::uint64_t address, std::size_t count, MonotonicTime now) {
  if (count == 0) return;
  std::erase_if(full_at_, [now](const auto& bucket) { return bucket.second <= now; });
  MonotonicTime& full_at = full_at_.try_emplace(bucket_of(address), now).first->second;
  full_at += time_to_earn(static_cast<double>(count * full_at_.size()), per_second_);
}

MonotonicTime BulkBudget::Allowances::funded_at(std::uint64_t address) const {
  const auto found = full_at_.find(bucket_of(address));
  return found == full_at_.end() ? MonotonicTime::min() : found->second - burst_time_;
}

BulkBudget::BulkBudget(Executor& executor, BulkOptions options, std::size_t reads_max)
    : executor_(executor),
      options_(options),
      reads_(options.reads_per_second, options.reads_burst, options.addresses_max),
      bytes_(options.bytes_per_second, options.bytes_burst, options.addresses_max) {
  running_.set_slots(std::min(options.running_max, reads_max));
}

void BulkBudget::set_rates(double reads_per_second, double bytes_per_second) {
  ZEF_CHECK(reads_per_second > 0 && bytes_per_second > 0);
  reads_.set_rate(reads_per_second);
  bytes_.set_rate(bytes_per_second);
}

Task<bool> BulkBudget::enter(net::FlowId flow) {
  if (!waiting_.admits(flow, options_.waiting_max)) co_return false;
  waiting_.take(flow);
  const bool has_entered = co_await await_turn(flow);
  waiting_.release(flow);
  co_return has_entered;
}

// A query holds no turn while it waits for funds.
Task<bool> BulkBudget::await_turn(net::FlowId flow) {
  const MonotonicTime give_up = executor_.now() + options_.wait_max;
  for (;;) {
    if (is_funded(flow)) {
      co_await wait_for_turn(running_, flow);
      if (is_funded(flow)) co_return true;
      leave();  // a query that ran meanwhile has spent the funds
    }
    if (executor_.now() >= give_up) co_return false;
    co_await sleep_for(executor_, std::min(funded_at(flow), give_up) - executor_.now());
  }
}

}  // namespace zef::worker
