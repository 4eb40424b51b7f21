#include "daemon/service_metrics.h"

#include "daemon/server_pages.h"
#include "daemon/version.h"

namespace zef::daemon {

void ServiceMetricsFlags::add_to(CLI::App& app) {
  app.add_option("--metrics", listen,
                 "Address for /metrics and /healthz, as HOST:PORT or 'off'. Port 0: any free port");
}

void describe_service(metrics::Exposition& page, const std::string& role, const rest::RequestCounts& counts) {
  page.gauge("zef_build_info", "Always 1; the labels identify the build of the running program", 1,
             {{"version", std::string(version.number)}, {"commit", std::string(version.commit)}});
  describe_requests(page, role, counts);
}

void describe_requests(metrics::Exposition& page, const std::string& role, const rest::RequestCounts& counts) {
  page.counter("zef_" + role + "_requests_total", "HTTP requests received from clients", counts.requests);
  page.counter("zef_" + role + "_problems_total", "HTTP requests answered with an error (problem details)",
               counts.problems);
}

Result<ServiceMetrics> ServiceMetrics::open(net::Loop& loop, const ServiceMetricsFlags& flags, std::string role,
                                            std::function<void(metrics::Exposition&)> describe,
                                            std::function<std::string()> obstacle) {
  const auto pages = [role = std::move(role), describe = std::move(describe),
                      obstacle = std::move(obstacle)](std::string_view path) -> net::Page {
    if (path == "/readyz" && obstacle) {
      const std::string why = obstacle();
      return {.status = why.empty() ? 200U : 503U, .body = (why.empty() ? "ok" : why) + "\n"};
    }
    if (path == "/healthz") return {.body = "ok\n"};
    if (path != "/metrics") return {.status = 404, .body = "not found; the endpoints are /metrics and /healthz\n"};
    metrics::Exposition page({{"role", role}, {"name", role}});
    describe(page);
    return metrics_response(page);
  };
  ServiceMetrics result;
  ZEF_TRY_SET(result.server_, listen_for_metrics(loop, flags.listen, pages));
  return result;
}

}  // namespace zef::daemon
