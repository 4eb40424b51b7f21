// The measurements of `zef_measure bench scale`: what a transfer costs one validator, at an equal load for each of its workers.
//
// The clients and the other validators are not measured. Each client has its own key, signs each order alone and pays a
// random account. The other validators vote in the same batches as the measured one, so the number of votes that share
// a root is a result, not a parameter. Messages of clients take a random 0.5 to 2.5 ms of virtual time per round trip.
//
// Thread rule: the loop's thread, outside its turns.
#pragma once

#include <filesystem>
#include <functional>

#include "measurements/scale_cluster.h"

namespace zef::measurements {

struct ScalePoint {
  std::size_t validators = 4;
  std::size_t workers = 1;
  std::size_t in_flight = 1;  // transfers, per worker
  friend auto operator<=>(const ScalePoint&, const ScalePoint&) = default;
};

// What the measurements of one command share.
struct ScaleContext {
  net::Loop& loop;  // of the clients
  Rng& rng;
  std::filesystem::path directory;  // temporary
  std::size_t rounds = 1;           // measured transfers per client
  std::function<bool()> interrupted;
};

// The counters per transfer. Fails unless every transfer was executed and the supply is exact.
[[nodiscard]] Result<ScaleCounters> measure_scale_point(const ScaleContext& context, const ScalePoint& point);
// CPU microseconds of one small WAL write to a store in the directory, on all threads.
[[nodiscard]] Result<double> measure_put_cost(const ScaleContext& context);

}  // namespace zef::measurements
