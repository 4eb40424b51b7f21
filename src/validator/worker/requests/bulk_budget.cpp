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

BulkBudget::Allowance::Allowance(double per_second, double burst, MonotonicTime now)
    : per_second_(per_second), burst_time_(time_to_earn(burst, per_second)), full_at_(now) {
  ZEF_CHECK(per_second > 0);
}

void BulkBudget::Allowance::spend(std::size_t count, MonotonicTime now) {
  full_at_ = std::max(full_at_, now) + time_to_earn(static_cast<double>(count), per_second_);
}

BulkBudget::BulkBudget(Executor& executor, BulkOptions options, std::size_t reads_max)
    : executor_(executor),
      options_(options),
      reads_(options.reads_per_second, options.reads_burst, executor.now()),
      bytes_(options.bytes_per_second, options.bytes_burst, executor.now()) {
  running_.set_slots(std::min(options.running_max, reads_max));
}

void BulkBudget::set_rates(double reads_per_second, double bytes_per_second) {
  ZEF_CHECK(reads_per_second > 0 && bytes_per_second > 0);
  reads_.set_rate(reads_per_second);
  bytes_.set_rate(bytes_per_second);
}

Task<bool> BulkBudget::enter(net::FlowId flow) {
  if (!waiting_.admits(flow, options_.waiting_max)) co_return false;
  const MonotonicTime give_up = executor_.now() + options_.wait_max;
  waiting_.take(flow);
  ++queued_;
  co_await wait_for_turn(running_, flow);
  // A running query may add to the debt meanwhile.
  while (executor_.now() < std::min(funded_at(), give_up))
    co_await sleep_for(executor_, std::min(funded_at(), give_up) - executor_.now());
  --queued_;
  waiting_.release(flow);
  if (is_funded()) co_return true;
  leave();
  co_return false;
}

}  // namespace zef::worker
