// The metrics port of the shop and the faucet. Thread rule: the loop's thread.
#pragma once

#include "daemon/service_metrics.h"
#include "shop/service.h"

namespace zef::cli {

inline void describe_health(metrics::Exposition& page, const shop::Health& health) {
  for (const shop::Gauge& gauge : health.gauges) page.gauge(gauge.name, gauge.help, gauge.value);
}

// The service outlives the result.
[[nodiscard]] inline Result<daemon::ServiceMetrics> open_service_metrics(net::Loop& loop,
                                                                         const daemon::ServiceMetricsFlags& flags,
                                                                         std::string role, shop::Service& service) {
  return daemon::ServiceMetrics::open(
      loop, flags, std::move(role), service.router(),
      [&service](metrics::Exposition& page) { describe_health(page, service.health()); },
      [&service] { return service.health().obstacle; });
}

}  // namespace zef::cli
