#include "daemon/server_pages.h"

#include <algorithm>
#include <map>

#include "base/unix_time.h"
#include "crypto/verify_path.h"
#include "daemon/process_usage.h"
#include "daemon/server_flags.h"
#include "daemon/version.h"
#include "health/diagnosis.h"
#include "metrics/roles.h"
#include "net/tls.h"

namespace zef::daemon {
namespace {

// A faulty process gets no work that would show its recovery, so it is tested more often.
constexpr Duration check_faulty_every = std::chrono::seconds(2);
constexpr Duration real_work_counts_for = std::chrono::seconds(5);

// Proxies limit the size of headers, and a detail may quote a store or a path.
std::string header_value(std::string text) {
  constexpr std::size_t size_max = 500;
  text.resize(std::min(text.size(), size_max));
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

}  // namespace

void MetricsFlags::add_to(CLI::App& app) {
  app.add_option("--metrics", listen,
                 "Address for /metrics, /healthz and /readyz, as HOST:PORT or 'off'. Port 0: any free port");
}

void MetricsFlags::add_health_to(CLI::App& app) {
  terminal::add_ranged(app, "--health-every-s", health_every_s, 0, 86'400,
                       "Seconds between test writes and test signatures of an idle worker, made only while /readyz or "
                       "/metrics is polled. 0: test only after a failure");
}

Result<std::unique_ptr<net::HttpServer>> listen_for_metrics(net::Loop& loop, const std::string& listen,
                                                            std::function<net::Page(std::string_view path)> pages) {
  if (listen == "off") return nullptr;
  ZEF_TRY_ASSIGN(const auto& address, listen_address("--metrics", listen));
  return terminal::attributed_to("--metrics",
                                 net::HttpServer::listen(loop, address, std::move(pages), net::HttpServer::Options()));
}

net::Page metrics_response(const metrics::Exposition& metrics) {
  return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = metrics.text()};
}

Result<void> ServerPages::open(const MetricsFlags& flags) {
  ZEF_TRY_SET(server_, listen_for_metrics(parts_.loop, flags.listen, [this](auto path) { return page(path); }));
  check_every_ = std::chrono::seconds(flags.health_every_s);
  return {};
}

void ServerPages::serving(std::function<void(metrics::Exposition&)> describe, std::function<std::string()> look,
                          std::function<codec::Json()> report) {
  describe_ = std::move(describe);
  render_status_ = std::move(look);
  status_json_ = std::move(report);
  state_.clear();
}

void ServerPages::watch(HealthSource source) {
  checks_.clear();
  health_ = std::move(source);
}

std::vector<ledger::peer::WorkerFault> ServerPages::faults() const {
  using ledger::peer::WorkerFault;
  std::vector<WorkerFault> all = health_.known ? health_.known() : std::vector<WorkerFault>();
  const auto add = [&all](WorkerFault fault) {
    if (std::ranges::count(all, fault.cause, &WorkerFault::cause) == 0) all.push_back(std::move(fault));
  };
  if (std::string error = parts_.needs_store ? parts_.store.known_outage() : ""; !error.empty())
    add({ledger::peer::cause::store, std::move(error)});
  if (committee_) std::ranges::for_each(committee_(), add);
  return all;
}

std::string ServerPages::why_unready() const {
  if (!state_.empty()) return fmt::format("{} {} {}\n", parts_.role, parts_.name, state_);
  std::string lines;
  for (const ledger::peer::WorkerFault& fault : faults())
    if (health::stops_payments(fault.cause)) lines += fmt::format("{}: {}\n", fault.cause, fault.detail);
  return lines;
}

net::Page ServerPages::readiness() const {
  net::Page page{.body = why_unready(), .headers = identity_};
  if (page.body.empty())
    page.body = resting_ ? "rests\n" : "serves\n";
  else
    page.status = 503;
  page.headers.emplace_back(clock_header, std::to_string(to_unix_ms(parts_.loop.wall_now())));
  for (const ledger::peer::WorkerFault& fault : faults())
    page.headers.emplace_back(fault_header, header_value(fmt::format("{}: {}", fault.cause, fault.detail)));
  return page;
}

void ServerPages::check_if_due() {
  if (!health_.check || !state_.empty() || checks_.running() > 0) return;
  const bool faulty = std::ranges::any_of(faults(), [](const ledger::peer::WorkerFault& fault) {
    return health::stops_payments(fault.cause) && fault.cause != "lost_votes";  // which never ends
  });
  if (!faulty && (resting_ || check_every_ == Duration::zero())) return;
  if (checked_ && parts_.loop.now() - *checked_ < (faulty ? check_faulty_every : check_every_)) return;
  checks_.spawn(check());
}

Task<> ServerPages::check() {
  (void)co_await health_.check(real_work_counts_for);  // the source remembers the result
  checked_ = parts_.loop.now();
}

net::Page ServerPages::page(std::string_view path) {
  if (path == "/metrics" || path == "/readyz") check_if_due();
  if (path == "/metrics") return metrics_response(metrics());
  if (path == "/healthz") return {.body = "ok\n"};
  if (path == "/readyz") return readiness();
  if (path == "/" && render_status_) return {.content_type = "text/html; charset=utf-8", .body = render_status_()};
  if (path == "/status.json" && status_json_)
    return {.content_type = "application/json", .body = codec::json_line(status_json_()) + "\n"};
  if (path == "/")
    return {.body = fmt::format("{} {}: see /metrics, /healthz and /readyz\n", parts_.role, parts_.name)};
  return {.status = 404, .body = "not found; the endpoints are /metrics, /healthz and /readyz\n"};
}

void describe_process(metrics::Exposition& page, const ProcessState& state) {
  page.gauge("zef_build_info", "Always 1; the labels identify the build of the running program", 1,
             {{"version", std::string(version.number)},
              {"commit", std::string(version.commit)},
              {"signatures", std::string(name_of(zef_verify_path()))}});
  page.gauge("zef_serving", "1 if the process has finished starting and is not draining; otherwise 0", state.serving);
  page.gauge("zef_ready", "1 if /readyz responds with 200; otherwise 0", state.ready);
  const ProcessLimits process = process_limits();
  page.counter("process_cpu_seconds_total", "CPU time in seconds used by the process",
               metrics::seconds(processor_time()));
  page.gauge("process_resident_memory_bytes", "Resident memory of the process in bytes", memory_bytes());
  page.gauge("process_start_time_seconds", "Unix time at which the process started", process.started);
  page.gauge("process_open_fds", "Open file descriptors of the process", process.open_descriptors);
  page.gauge("process_max_fds", "Limit on the open file descriptors of the process", process.descriptors_max);
  if (state.certificate_end)
    page.gauge("zef_certificate_end_seconds",
               "Unix time at which the process's TLS certificate expires; 0 if the certificate or its key is unusable",
               metrics::seconds(state.certificate_end->time_since_epoch()));
  if (state.credentials_end)
    page.gauge("zef_store_credentials_end_seconds",
               "Unix time at which the store's temporary credentials expire; they are renewed five minutes earlier",
               metrics::seconds(state.credentials_end->time_since_epoch()));
  if (state.rollback_unprotected)
    page.gauge("zef_rollback_unprotected",
               "1 if no external anchor would detect a restored store, which needs --accept-rollback-risk; otherwise 0",
               *state.rollback_unprotected);
}

void describe_faults(metrics::Exposition& page, const std::vector<ledger::peer::WorkerFault>& faults) {
  namespace names = ledger::peer::cause;
  std::map<std::string, bool> causes;
  for (const char* cause : {names::store, names::signer, names::lost_votes, names::publication, names::damage,
                            names::object_refused, names::retired, names::backing_off})
    causes[cause] = false;
  for (const ledger::peer::WorkerFault& fault : faults) causes[fault.cause] = true;
  for (const auto& [cause, present] : causes)
    page.gauge("zef_fault", "1 while the process has a fault with this cause; otherwise 0", present,
               {{"cause", cause}});
}

metrics::Exposition ServerPages::metrics() const {
  ProcessState state{.serving = state_.empty(),
                     .ready = why_unready().empty(),
                     .credentials_end = parts_.store.keys_end(),
                     .rollback_unprotected = rollback_unprotected_};
  for (const net::PublicTlsFiles& files : parts_.certificates) {
    if (files.certificate.empty()) continue;
    // A certificate without its key is not used, and the next start would fail.
    const auto end = net::end_of_certificate(files.certificate);
    const WallTime usable_until = end && net::TlsContext::load(files).has_value() ? *end : WallTime();
    state.certificate_end = std::min(usable_until, state.certificate_end.value_or(usable_until));
  }
  metrics::Exposition page({{"role", parts_.role}, {"name", parts_.name}});
  describe_process(page, state);
  metrics::describe(page, parts_.store.metrics(), parts_.store.hedges(), !parts_.store.known_outage().empty());
  describe_faults(page, faults());
  if (describe_) describe_(page);
  return page;
}

}  // namespace zef::daemon
