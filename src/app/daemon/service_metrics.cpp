#include "daemon/service_metrics.h"

#include "daemon/server_flags.h"
#include "daemon/version.h"

namespace zef::daemon {

void ServiceMetricsFlags::add_to(CLI::App& app) {
  app.add_option("--metrics", listen, "Where monitoring finds /metrics and /healthz; port 0: any; \"off\": nowhere")
      ->capture_default_str();
}

Result<ServiceMetrics> ServiceMetrics::open(net::Loop& loop, const ServiceMetricsFlags& flags, std::string role,
                                            const rest::Router& router, std::function<void(metrics::Figures&)> more) {
  ServiceMetrics result;
  if (flags.listen == "off") return result;
  ZEF_TRY_ASSIGN(const auto& address, listen_address("--metrics", flags.listen));
  const auto pages = [role = std::move(role), &router, more = std::move(more)](std::string_view path) -> net::Page {
    if (path == "/healthz") return {.body = "ok\n"};
    if (path != "/metrics") return {.status = 404, .body = "there are /metrics and /healthz\n"};
    metrics::Figures page({{"role", role}, {"name", role}});
    page.gauge("zef_build_info", "The program that runs", 1,
               {{"version", std::string(version.number)}, {"commit", std::string(version.commit)}});
    page.counter("zef_" + role + "_requests_total", "HTTP requests", static_cast<double>(router.counts().requests));
    page.counter("zef_" + role + "_problems_total", "Requests that were answered with a problem",
                 static_cast<double>(router.counts().problems));
    if (more) more(page);
    return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = page.text()};
  };
  auto server = net::HttpServer::listen(loop, address, pages, net::HttpServer::Options());
  if (!server) return fail(server.error().kind, "--metrics: " + server.error().message);
  result.server_ = std::move(*server);
  return result;
}

}  // namespace zef::daemon
