// What the audit commands share: their inputs, the current committee, the event loop, Ctrl-C and the progress line. Thread rule: the main thread.
#pragma once

#include "cli/audit/report.h"
#include "cli/committee_flags.h"
#include "terminal/stop_signals.h"
#include "wallet/session.h"

namespace zef::cli {

struct AuditPlan {
  std::vector<std::string> urls;
  protocol::Genesis genesis;
  std::filesystem::path genesis_file;
  std::filesystem::path dir;
};
// `dir`: a local network, whose validators are added; may be empty.
[[nodiscard]] Result<AuditPlan> plan_of(std::vector<std::string> urls, const std::filesystem::path& dir,
                                        std::filesystem::path genesis);

class AuditSession : private wallet::Session {
 public:
  explicit AuditSession(AuditPlan plan);

  // Reads the known epochs, and prepares to ask the validators for later ones, unless the flags say --offline.
  [[nodiscard]] Result<void> find_committee(const CommitteeFlags& flags);
  // Temporary failures are retried for `delay_max`, or a minute.
  [[nodiscard]] Result<void> open(audit::Auditor::Options options);
  // Asks the validators for new epochs, and audits what is new. unavailable: no quorum responded, and nothing was read.
  [[nodiscard]] Result<AuditReport> advance();
  // cancelled: a signal asked to stop.
  template <class T>
  [[nodiscard]] Result<T> run(Task<Result<T>> task) {
    auto result = terminal::run_unless_stopped(loop(), stop_, std::move(task));
    progress_.reset();
    return result ? std::move(*result) : fail(ErrorKind::cancelled, "the audit was interrupted");
  }
  // False: a signal asked to stop.
  [[nodiscard]] bool pause(Duration time);

  [[nodiscard]] net::Loop& loop() { return Session::loop; }
  [[nodiscard]] const protocol::Genesis& genesis() const { return Session::genesis; }
  [[nodiscard]] const protocol::Network& network() const { return audited_; }
  [[nodiscard]] audit::Auditor& auditor() { return auditor_.value(); }

 private:
  Task<Result<void>> ask_for_epochs();
  [[nodiscard]] Result<void> share_epochs();

  terminal::StopSignals stop_{loop()};
  std::vector<std::string> urls_;
  std::filesystem::path genesis_file_;
  std::filesystem::path dir_;
  // Also learns the sources' epochs. The session's own network must not, or a source could choose whom it asks.
  protocol::Network audited_;
  MonotonicTime began_ = loop().now();
  std::string step_;
  std::optional<terminal::Progress> progress_;
  std::optional<audit::Auditor> auditor_;
};

}  // namespace zef::cli
