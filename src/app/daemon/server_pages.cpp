#include "daemon/server_pages.h"

#include "crypto/verify_path.h"
#include "daemon/process_usage.h"
#include "daemon/server_flags.h"
#include "daemon/version.h"
#include "metrics/roles.h"
#include "net/tls.h"

namespace zef::daemon {
namespace {

constexpr std::string_view nowhere = "off";

double unix_seconds(WallTime time) { return std::chrono::duration<double>(time.time_since_epoch()).count(); }

}  // namespace

void MetricsFlags::add_to(CLI::App& app) {
  app.add_option("--metrics", listen,
                 "Where monitoring finds /metrics, /healthz and /readyz; port 0: any; \"off\": nowhere")
      ->capture_default_str();
}

Result<void> ServerPages::open(const MetricsFlags& flags) {
  if (flags.listen == nowhere) return {};
  ZEF_TRY_ASSIGN(const auto& address, listen_address("--metrics", flags.listen));
  auto server = net::HttpServer::listen(
      parts_.loop, address, [this](std::string_view path) { return page(path); }, net::HttpServer::Options());
  if (!server) return fail(server.error().kind, "--metrics: " + server.error().message);
  server_ = std::move(*server);
  return {};
}

void ServerPages::serving(std::function<void(metrics::Figures&)> describe, std::function<std::string()> look,
                          std::function<codec::Json()> tell) {
  describe_ = std::move(describe);
  look_ = std::move(look);
  tell_ = std::move(tell);
  state_.clear();
}

net::Page ServerPages::page(std::string_view path) const {
  if (path == "/metrics") return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = figures()};
  if (path == "/healthz") return {.body = "ok\n"};
  if (path == "/readyz") {
    if (!state_.empty()) return {.status = 503, .body = fmt::format("{} {} {}\n", parts_.role, parts_.name, state_)};
    if (const std::string trouble = parts_.store.known_trouble(); parts_.needs_store && !trouble.empty())
      return {.status = 503, .body = trouble + "\n"};
    return {.body = "serves\n"};
  }
  if (path == "/" && look_) return {.content_type = "text/html; charset=utf-8", .body = look_()};
  if (path == "/status.json" && tell_)
    return {.content_type = "application/json",
            .body = tell_().dump(-1, ' ', false, codec::Json::error_handler_t::replace) + "\n"};
  if (path == "/")
    return {.body = fmt::format("{} {}: see /metrics, /healthz and /readyz\n", parts_.role, parts_.name)};
  return {.status = 404, .body = "there are /metrics, /healthz and /readyz\n"};
}

std::string ServerPages::figures() const {
  metrics::Figures page({{"role", parts_.role}, {"name", parts_.name}});
  page.gauge("zef_build_info", "The program that runs", 1,
             {{"version", std::string(version.number)},
              {"commit", std::string(version.commit)},
              {"signatures", std::string(name_of(zef_verify_path()))}});
  page.gauge("zef_serving", "1: it has begun to serve, and does not drain", state_.empty() ? 1 : 0);
  const ProcessLimits process = process_limits();
  page.counter("process_cpu_seconds_total", "Processor time", metrics::seconds(processor_time()));
  page.gauge("process_resident_memory_bytes", "Memory in use", static_cast<double>(memory_bytes()));
  page.gauge("process_start_time_seconds", "When it started, in Unix time", process.started);
  page.gauge("process_open_fds", "Open descriptors", static_cast<double>(process.open_descriptors));
  page.gauge("process_max_fds", "Descriptors that it may have", static_cast<double>(process.descriptors_max));
  if (const net::PublicTlsFiles& files = parts_.certificate; !files.certificate.empty()) {
    // A certificate without its key is not used, and the next start would fail.
    const auto end = net::end_of_certificate(files.certificate);
    const bool usable = end && net::TlsContext::load(files).has_value();
    page.gauge("zef_certificate_end_seconds", "When its certificate expires, in Unix time; 0: the files are not usable",
               usable ? unix_seconds(*end) : 0);
  }
  if (const auto end = parts_.store.keys_end())
    page.gauge("zef_store_credentials_end_seconds",
               "When the store's lent credentials expire, in Unix time; they are renewed five minutes before",
               unix_seconds(*end));
  metrics::describe(page, parts_.store.metrics(), parts_.store.hedges(), !parts_.store.known_trouble().empty());
  if (describe_) describe_(page);
  return page.text();
}

}  // namespace zef::daemon
