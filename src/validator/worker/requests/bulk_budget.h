// Bounds what bulk queries cost a worker's operator: store reads and bytes sent, which are both billed. Bulk queries
// are those of catch-ups and sweeps. They pay no fee, and any client may send them.
//
// A query's cost is known only afterwards, so a query starts while the budget has funds, and may leave it in debt.
// Later queries wait until that is repaid, so the rates hold on average. Clients take turns. Nothing that a payment
// needs waits here.
//
// Thread rule: one executor.
#pragma once

#include "base/executor.h"
#include "base/task.h"
#include "net/fair_queue.h"
#include "worker/state/release.h"

namespace zef::worker {

struct BulkOptions {
  double reads_per_second = 50;
  double reads_burst = 200;
  double bytes_per_second = 2U << 20;
  double bytes_burst = 16U << 20;
  std::size_t running_max = 4;  // which bounds the debt
  std::size_t waiting_max = 512;
  Duration wait_max = std::chrono::seconds(1);  // less than any client's timeout
};

class BulkBudget {
 public:
  static constexpr std::uint32_t retry_after_ms = 200;  // for a query that enter() refuses

  // `reads_max`: the worker's limit on concurrent reads, which lowers `running_max`.
  BulkBudget(Executor& executor, BulkOptions options, std::size_t reads_max = SIZE_MAX);

  // Waits for the client's turn and for funds. After true, the caller must call leave().
  [[nodiscard]] Task<bool> enter(net::FlowId flow);
  void leave() { running_.finish(); }

  void spend_reads(std::size_t count) { reads_.spend(count, executor_.now()); }
  void spend_bytes(std::size_t count) { bytes_.spend(count, executor_.now()); }
  // Whether a large response may leave without waiting, and without overtaking a query that does wait.
  [[nodiscard]] bool has_spare_bytes() const { return queued_ == 0 && bytes_.funded_at() <= executor_.now(); }
  [[nodiscard]] bool is_funded() const { return funded_at() <= executor_.now(); }
  // Changes the rates, and the bursts in proportion. The share that is spent stays.
  void set_rates(double reads_per_second, double bytes_per_second);
  // The budget that the caller has of its own, or else this one.
  [[nodiscard]] BulkBudget& of(const Caller& caller) { return caller.budget != nullptr ? *caller.budget : *this; }

 private:
  // A token bucket, kept as the time at which it is full again.
  class Allowance {
   public:
    Allowance(double per_second, double burst, MonotonicTime now);
    void spend(std::size_t count, MonotonicTime now);
    void set_rate(double per_second) { per_second_ = per_second; }
    [[nodiscard]] MonotonicTime funded_at() const { return full_at_ - burst_time_; }

   private:
    double per_second_;
    Duration burst_time_;
    MonotonicTime full_at_;
  };

  [[nodiscard]] MonotonicTime funded_at() const { return std::max(reads_.funded_at(), bytes_.funded_at()); }

  Executor& executor_;
  BulkOptions options_;
  Allowance reads_;
  Allowance bytes_;
  std::size_t queued_ = 0;
  net::FairShares waiting_;
  net::FairQueue running_;
};

}  // namespace zef::worker
