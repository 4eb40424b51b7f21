// Counts what a store is asked, for the price sheet and the dashboards: requests by class with failures included (a
// provider bills them too), bytes both ways, latencies. Wrap it directly around the provider, below the retries.
#pragma once

#include <cstdint>

#include "base/executor.h"
#include "base/latency_summary.h"
#include "store/forwarding_store.h"

namespace zef::store {

struct RequestMetrics {
  std::uint64_t requests = 0;   // sent, whatever came of them
  std::uint64_t failures = 0;   // ended with a StoreError
  std::uint64_t throttled = 0;  // of the failures
  std::uint64_t ambiguous = 0;  // of the failures
  std::uint64_t refused = 0;    // conditional writes that returned Exists or Mismatch
  LatencySummary latency;       // of all requests that ended
};

struct StoreMetrics {
  RequestMetrics put;  // put_if_absent, append and put_if_match
  RequestMetrics get;
  RequestMetrics del;
  RequestMetrics list;
  std::uint64_t bytes_written = 0;  // bodies sent, also of puts that failed or were refused
  std::uint64_t bytes_read = 0;     // bodies received
};

class MeteredStore final : public ForwardingStore {
 public:
  MeteredStore(StoreRef inner, const Clock& clock) : ForwardingStore(std::move(inner)), clock_(clock) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override;
  Task<StoreResult<PutIfAbsent>> append(std::string key, Content bytes) override;
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override;
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range = std::nullopt) override;
  Task<StoreResult<std::monostate>> del(std::string key) override;
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override;

  [[nodiscard]] const StoreMetrics& metrics() const { return metrics_; }

 private:
  Task<StoreResult<PutIfAbsent>> create(Create call, std::string key, Content bytes);
  template <class T>
  Task<StoreResult<T>> measure(RequestMetrics& metrics, Task<StoreResult<T>> call);

  const Clock& clock_;
  StoreMetrics metrics_;
};

}  // namespace zef::store
