// What the audit commands share: their inputs, the event loop, Ctrl-C and the progress line. Thread rule: the main thread.
#pragma once

#include "cli/audit/report.h"
#include "net/system_rng.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

struct AuditPlan {
  std::vector<std::string> urls;
  protocol::Genesis genesis;
};
// `dir`: a local network, whose validators are added; may be empty.
[[nodiscard]] Result<AuditPlan> plan_of(std::vector<std::string> urls, const std::filesystem::path& dir,
                                        std::filesystem::path genesis);

class AuditSession {
 public:
  explicit AuditSession(AuditPlan plan) : plan_(std::move(plan)) {}

  // Temporary failures are retried for `delay_max`, or a minute.
  [[nodiscard]] Result<void> open(audit::Auditor::Options options);
  [[nodiscard]] Result<AuditReport> advance();
  // cancelled: a signal asked to stop.
  template <class T>
  [[nodiscard]] Result<T> run(Task<Result<T>> task) {
    auto result = terminal::run_unless_stopped(loop_, stop_, std::move(task));
    progress_.reset();
    return result ? std::move(*result) : fail(ErrorKind::cancelled, "the audit was interrupted");
  }
  // False: a signal asked to stop.
  [[nodiscard]] bool pause(Duration time);

  [[nodiscard]] net::Loop& loop() { return loop_; }
  [[nodiscard]] const protocol::Genesis& genesis() const { return plan_.genesis; }
  [[nodiscard]] const protocol::Network& network() const { return network_; }
  [[nodiscard]] audit::Auditor& auditor() { return auditor_.value(); }

 private:
  net::Loop loop_;
  terminal::StopSignals stop_{loop_};
  net::SystemRng rng_;
  AuditPlan plan_;
  protocol::Network network_{plan_.genesis};
  MonotonicTime began_ = loop_.now();
  std::string step_;
  std::optional<terminal::Progress> progress_;
  std::optional<audit::Auditor> auditor_;
};

}  // namespace zef::cli
