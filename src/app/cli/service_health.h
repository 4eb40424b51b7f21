// Runs the shop or the faucet with its metrics port. Thread rule: the loop's thread.
#pragma once

#include "base/log.h"
#include "daemon/server_flags.h"
#include "daemon/service_metrics.h"
#include "daemon/startup.h"
#include "shop/service.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

inline void describe_health(metrics::Exposition& page, const shop::Health& health) {
  for (const shop::Gauge& gauge : health.gauges) page.gauge(gauge.name, gauge.help, gauge.value);
}

[[nodiscard]] inline Result<void> serve_until_stopped(net::Loop& loop, terminal::ServerSignals& stop,
                                                      shop::WalletService& service, const std::string& role,
                                                      const daemon::HttpFlags::Listener& listener,
                                                      const daemon::ServiceMetricsFlags& flags) {
  const auto describe = [&](metrics::Exposition& page) {
    daemon::describe_service(page, role, service.router().counts());
    describe_health(page, service.health());
  };
  const auto obstacle = [&] { return service.health().obstacle; };
  ZEF_TRY_ASSIGN(const auto& pages, daemon::ServiceMetrics::open(loop, flags, role, describe, obstacle));
  ZEF_TRY_ASSIGN(const auto& real, net::run_flow(loop, service.start()));
  stop.serving();
  const std::string address = listener.address_text(real);
  log::info("cli", "the {} is listening on {}", role, address);
  daemon::print_server_line(
      {{"ready", true}, {"client", address}, {"url", listener.url(real)}, {"metrics", pages.address()}});
  while (!stop.asked().is_set()) loop.turn();
  return {};
}

}  // namespace zef::cli
