// What processes have used, and what was earned with it: the quantities that providers bill, by class. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace zef::costs {

// How a validator runs: named workers on its own machines, a pool of containers, or one process that scales to zero.
enum class Mode { machines, pool, single };

struct Usage {
  std::uint64_t run_ms = 0;                                  // how long the processes ran, all together
  std::uint64_t puts = 0, gets = 0, lists = 0, deletes = 0;  // requests to the store, failed ones included
  std::uint64_t failed = 0;                                  // of these
  std::uint64_t bytes_written = 0, bytes_read = 0;           // bodies, to and from the store
  std::uint64_t bytes_sent = 0;                              // responses to clients
  std::uint64_t cpu_us = 0;                                  // processor time
  std::uint64_t kept_mb_s = 0;   // books and tables in the store: megabytes, each times the seconds that it was there
  std::uint64_t operations = 0;  // requests of accounts that were executed
  std::uint64_t fees = 0;        // this validator's share of what they paid, in units of the network
  std::uint64_t kms_signatures = 0;  // made by a cloud KMS, which bills each
  // The part of run_ms and cpu_us in pool workers and in `zef validator`, which a platform bills by running time.
  std::uint64_t hosted_ms = 0, hosted_cpu_us = 0;
  std::uint64_t wakes = 0;                       // of `zef validator`
  std::uint64_t cold_hits = 0, cold_misses = 0;  // lookups of cold accounts; a miss is about one of `gets`
  friend bool operator==(const Usage&, const Usage&) = default;
};

// Under these names the quantities are stored and printed. Names are added, never changed.
struct Measure {
  std::string_view name;
  std::uint64_t Usage::* member;
};
inline constexpr std::array measures{
    Measure{"run_ms", &Usage::run_ms},
    Measure{"puts", &Usage::puts},
    Measure{"gets", &Usage::gets},
    Measure{"lists", &Usage::lists},
    Measure{"deletes", &Usage::deletes},
    Measure{"failed", &Usage::failed},
    Measure{"bytes_written", &Usage::bytes_written},
    Measure{"bytes_read", &Usage::bytes_read},
    Measure{"bytes_sent", &Usage::bytes_sent},
    Measure{"cpu_us", &Usage::cpu_us},
    Measure{"kept_mb_s", &Usage::kept_mb_s},
    Measure{"operations", &Usage::operations},
    Measure{"fees", &Usage::fees},
    Measure{"kms_signatures", &Usage::kms_signatures},
    Measure{"hosted_ms", &Usage::hosted_ms},
    Measure{"hosted_cpu_us", &Usage::hosted_cpu_us},
    Measure{"wakes", &Usage::wakes},
    Measure{"cold_hits", &Usage::cold_hits},
    Measure{"cold_misses", &Usage::cold_misses},
};

// Nothing if no cold account was looked up.
[[nodiscard]] inline std::optional<double> cache_hit_rate(const Usage& used) {
  if (used.cold_hits + used.cold_misses == 0) return std::nullopt;
  return static_cast<double>(used.cold_hits) / static_cast<double>(used.cold_hits + used.cold_misses);
}

inline Usage& operator+=(Usage& sum, const Usage& more) {
  for (const Measure& measure : measures) sum.*measure.member += more.*measure.member;
  return sum;
}
// What came since `before`; nothing where it is not more.
[[nodiscard]] inline Usage since(const Usage& before, const Usage& now) {
  Usage more;
  for (const auto& [name, member] : measures)
    more.*member = now.*member > before.*member ? now.*member - before.*member : 0;
  return more;
}

}  // namespace zef::costs
