// The metrics port of the gateway, the shop, the faucet and the auditor: /metrics and /healthz (docs/operate/monitoring.md).
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "metrics/exposition.h"
#include "rest/router.h"
#include "terminal/command.h"

namespace zef::daemon {

struct ServiceMetricsFlags {
  std::string listen = "off";
  void add_to(CLI::App& app);
};

// Adds the metrics that gateway, shop and faucet have in common.
void describe_service(metrics::Exposition& page, const std::string& role, const rest::RequestCounts& counts);

// Of those, the counts of requests.
void describe_requests(metrics::Exposition& page, const std::string& role, const rest::RequestCounts& counts);

class ServiceMetrics {
 public:
  // `role`: "gateway". With `obstacle`, there is a /readyz, which fails with that text unless it is empty.
  // Errors: invalid_input, io (a busy port).
  [[nodiscard]] static Result<ServiceMetrics> open(net::Loop& loop, const ServiceMetricsFlags& flags, std::string role,
                                                   std::function<void(metrics::Exposition&)> describe,
                                                   std::function<std::string()> obstacle = {});
  // "127.0.0.1:40001"; empty: it is off.
  [[nodiscard]] std::string address() const { return server_ ? net::to_string(server_->address()) : std::string(); }

 private:
  std::unique_ptr<net::HttpServer> server_;
};

}  // namespace zef::daemon
