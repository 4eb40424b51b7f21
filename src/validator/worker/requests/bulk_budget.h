// Bounds what large free queries cost a worker's operator: store reads and bytes sent, which are both billed.
//
// A query's cost is known only afterwards, so a query starts while its client's address has funds, and may leave it in
// debt. Later queries of that address wait until the debt is repaid, so the rates hold on average. The addresses that
// use the budget share its rates equally, and none waits for another's debt.
//
// Thread rule: one executor.
#pragma once

#include <map>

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
  std::size_t free_bytes = 4U << 10;  // a response up to this size that needs no read is neither counted nor delayed
  std::size_t addresses_max = 256;    // further ones count as one
  std::size_t running_max = 4;        // which bounds the debt
  std::size_t waiting_max = 512;
  Duration wait_max = std::chrono::seconds(1);  // less than any client's timeout
};

class BulkBudget {
 public:
  static constexpr std::uint32_t retry_after_ms = 200;  // for a query that enter() refuses

  // `reads_max`: the worker's limit on concurrent reads, which lowers `running_max`.
  BulkBudget(Executor& executor, BulkOptions options, std::size_t reads_max = SIZE_MAX);

  // Waits for funds and for the client's turn. After true, the caller must call leave().
  [[nodiscard]] Task<bool> enter(net::FlowId flow);
  void leave() { running_.finish(); }

  void spend_reads(net::FlowId flow, std::size_t count) { reads_.spend(flow.address, count, executor_.now()); }
  void spend_bytes(net::FlowId flow, std::size_t count) { bytes_.spend(flow.address, count, executor_.now()); }
  [[nodiscard]] bool has_spare_bytes(net::FlowId flow) const {
    return bytes_.funded_at(flow.address) <= executor_.now();
  }
  [[nodiscard]] std::size_t free_bytes() const { return options_.free_bytes; }
  [[nodiscard]] bool is_funded(net::FlowId flow) const { return funded_at(flow) <= executor_.now(); }
  // Changes the rates, and the bursts in proportion. The share that is spent stays.
  void set_rates(double reads_per_second, double bytes_per_second);
  // The budget that the caller has of its own, or else this one.
  [[nodiscard]] BulkBudget& of(const Caller& caller) { return caller.budget != nullptr ? *caller.budget : *this; }

 private:
  // A token bucket for each address, kept as the time at which it is full again. With n buckets in use, a token takes n
  // times as long to earn.
  class Allowances {
   public:
    Allowances(double per_second, double burst, std::size_t addresses_max);
    void spend(std::uint64_t address, std::size_t count, MonotonicTime now);
    [[nodiscard]] MonotonicTime funded_at(std::uint64_t address) const;
    void set_rate(double per_second) { per_second_ = per_second; }

   private:
    [[nodiscard]] std::uint64_t bucket_of(std::uint64_t address) const;

    double per_second_;
    Duration burst_time_;
    std::size_t addresses_max_;
    std::map<std::uint64_t, MonotonicTime> full_at_;
  };
  Task<bool> await_turn(net::FlowId flow);

  [[nodiscard]] MonotonicTime funded_at(net::FlowId flow) const {
    return std::max(reads_.funded_at(flow.address), bytes_.funded_at(flow.address));
  }

  Executor& executor_;
  BulkOptions options_;
  Allowances reads_;
  Allowances bytes_;
  net::FairShares waiting_;
  net::FairQueue running_;
};

}  // namespace zef::worker
