// A validator's limits, scaled down by about 100 so that a small simulated network reaches them. Values only.
#pragma once

#include "balancer/balancer.h"
#include "worker/worker.h"

namespace zef::sim {

inline constexpr net::Limits scaled_transport{.frame_bytes_max = 48U << 10, .queued_bytes_max = 256U << 10};
inline constexpr Duration scaled_free_period = std::chrono::milliseconds(250);  // of a key outside the process

inline void scale_down(worker::WorkerOptions& options) {
  options.server.limits = scaled_transport;
  options.history.page_bytes = 8U << 10;
}

inline void scale_down(balancer::Options& options) {
  options.server.limits = scaled_transport;
  options.server.queued_bytes_pause = 16U << 10;
  options.admission = {.room_min = 32, .room_max = 64, .bytes_max = 24U << 10};
  options.retried_max = 64;
  options.pages_per_client_max = 2;
  options.pages_per_worker_max = 2;
}

}  // namespace zef::sim
