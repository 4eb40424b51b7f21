#include "daemon/server_logs.h"

#include <fmt/core.h>

#include "base/log.h"
#include "net/system_rng.h"

namespace zef::daemon {

using terminal::ExitCode;

namespace {

constexpr Duration last_shipment_max = std::chrono::seconds(2);

}  // namespace

Result<std::unique_ptr<ServerLogs>> ServerLogs::open(const LogFlags& flags, log::Process who) {
  log::set_level(level_named(flags.level));
  log::set_format(flags.format == "json" ? log::Format::json : log::Format::text);
  log::set_process(who);
  auto logs = std::unique_ptr<ServerLogs>(new ServerLogs());
  if (flags.keep != "store") return logs;
  logs->keep_ = std::chrono::days(flags.days);
  net::SystemRng rng;
  ZEF_TRY_SET(logs->spool_, logs::Spool::open(who, fmt::format("{:016x}", rng.next_u64()), {.directory = flags.spool}));
  log::set_collector([spool = logs->spool_.get()](log::Level level, WallTime time, std::string_view json) {
    spool->add(level, time, json, std::chrono::steady_clock::now());
  });
  return logs;
}

ServerLogs::~ServerLogs() {
  if (spool_ != nullptr) log::set_collector({});
}

LogShipping::LogShipping(ServerLogs& logs, Executor& executor, Rng& rng, store::ObjectStore& store, bool short_lived) {
  if (logs.spool_ == nullptr) return;
  shipper_ = std::make_unique<logs::Shipper>(executor, rng, store, *logs.spool_,
                                             logs::Shipper::Options{.keep = logs.keep_, .sweep_at_start = short_lived});
}

void LogShipping::start() {
  started_ = shipper_ != nullptr;
  if (started_) shipper_->start();
}

Task<> LogShipping::finish() {
  if (started_) co_await shipper_->finish(last_shipment_max);
}

Task<Result<ExitCode>> LogShipping::around(Task<Result<ExitCode>> serve) {
  auto outcome = co_await std::move(serve);
  // The program prints the error only on stderr.
  if (!outcome) log::error("cli", "exiting because of an error", {{"why", outcome.error().message}});
  log::set_collector({});  // peers still cause lines, which would stay in the spool after the last shipment
  co_await finish();
  co_return outcome;
}

}  // namespace zef::daemon
