#include <fmt/format.h>

#include <algorithm>

#include "audit/export.h"
#include "audit/mirror.h"
#include "cli/audit/metrics.h"
#include "cli/audit/session.h"
#include "cli/commands.h"
#include "client/epochs_file.h"
#include "daemon/service_metrics.h"
#include "files/files.h"
#include "protocol/address.h"
#include "store/public_store.h"
#include "terminal/html.h"

namespace zef::cli {

using namespace terminal;

namespace {

struct AuditFlags {
  std::vector<std::string> urls;
  std::filesystem::path genesis;
  std::filesystem::path dir;
  CommitteeFlags committee;
  std::filesystem::path html;
  std::filesystem::path resume;
  bool watch = false;
  std::string through;
  daemon::ServiceMetricsFlags metrics;
  std::uint64_t every = 10;
  bool votes = false;
  bool json = false;
};

void print_source_errors(const AuditReport& report) {
  for (const audit::SourceReport& source : report.sources)
    if (source.error) print_err("zef: {}\n", visible(source.url + ": " + source.error->message));
}

// `outcome` is a report, or the error that prevents one.
Result<void> write_page(const AuditFlags& flags, const auto& outcome) {
  if (flags.html.empty()) return {};
  return files::write_file(flags.html, as_bytes(to_html(outcome)));
}

Result<ExitCode> show_report(const AuditFlags& flags, const AuditReport& report) {
  flags.json ? print_json(to_json(report)) : print_out(to_text(report, flags.votes));
  print_source_errors(report);
  ZEF_TRY(write_page(flags, report));
  return exit_code_for(report);
}

Result<ExitCode> watch_sources(const AuditFlags& flags, AuditSession& session) {
  AuditReport report;
  const auto describe = [&](metrics::Exposition& page) {
    describe_audit(page, report, report.now.value_or(0), audit::unix_seconds(session.loop()));
  };
  ZEF_TRY_ASSIGN(const auto& pages, daemon::ServiceMetrics::open(session.loop(), flags.metrics, "auditor", describe));
  if (!pages.address().empty()) print_err("zef: metrics are at http://{}/metrics\n", pages.address());
  std::vector<std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, audit::AuditVerdict, bool>> shown;
  ExitCode last = ExitCode::unavailable;  // until there is a verdict
  bool had_quorum = true;
  do {
    auto next = session.advance();
    if (!next && next.error().kind == ErrorKind::cancelled) {
      if (shown.empty()) ZEF_TRY(write_page(flags, next.error()));  // the page may be an earlier run's
      break;
    }
    if (!next && next.error().kind == ErrorKind::unavailable) {
      last = ExitCode::unavailable;
      if (!std::exchange(had_quorum, false)) continue;
      ZEF_TRY(write_page(flags, next.error()));
      print_err("zef: {}\n", next.error().message);
      continue;
    }
    const bool resumes = !std::exchange(had_quorum, true);
    if (resumes) print_err("zef: a quorum responds again\n");
    ZEF_TRY_SET(report, std::move(next));
    // Retries do not cure the wrong genesis or state file.
    if (const auto error = report.total_failure(); error && error->kind == ErrorKind::refused && shown.empty())
      return std::unexpected(*error);
    report.now = audit::unix_seconds(session.loop());
    last = exit_code_for(report);
    decltype(shown) summary;
    for (const audit::SourceReport& it : report.sources)
      summary.emplace_back(it.statistics.newest_head, it.statistics.proven_head, it.statistics.faults, it.verdict(),
                           it.error.has_value());
    if (std::exchange(shown, summary) != summary || resumes || session.auditor().has_lasting_fault())
      ZEF_TRY(show_report(flags, report));
  } while (!session.auditor().has_lasting_fault() && session.pause(std::chrono::seconds(flags.every)));
  return last;
}

// Repeats the audit until the head that each source had when it was first readable is proven, or will not be.
Result<void> await_newest(const AuditFlags& flags, AuditSession& session, AuditReport& report) {
  std::vector<std::uint64_t> awaited(report.sources.size());
  const MonotonicTime deadline = session.loop().now() + std::chrono::seconds(audit::await_seconds_max);
  for (bool is_first = true;; is_first = false) {
    bool waits = false;
    for (std::size_t i = 0; i < awaited.size(); ++i) {
      audit::SourceReport& source = report.sources[i];
      if (source.error || source.statistics.faults > 0 || source.has_ended) continue;
      if (awaited[i] == 0) awaited[i] = source.statistics.newest_head;
      if (source.statistics.proven_head >= awaited[i]) continue;
      source.gaps.push_back(fmt::format("head {} is not proven yet", awaited[i]));
      waits = true;
    }
    if (!waits || report.faults() > 0 || session.loop().now() >= deadline) return {};
    if (is_first) print_err("zef: waiting for later public heads, for at most an hour\n");
    if (!session.pause(std::chrono::seconds(flags.every))) return {};
    auto next = session.advance();
    if (!next && next.error().kind == ErrorKind::cancelled) return {};
    ZEF_TRY_SET(report, std::move(next));
  }
}

Result<ExitCode> audit_sources(const AuditFlags& flags) {
  if (flags.watch && !flags.through.empty())
    return invalid_usage("--through ends at a verdict and --watch continues: use one of them");
  if (!flags.watch && flags.metrics.listen != "off") return invalid_usage("--metrics needs --watch");
  ZEF_TRY_ASSIGN(auto& plan, plan_of(flags.urls, flags.dir, flags.genesis));
  AuditSession session(std::move(plan));
  ZEF_TRY(session.find_committee(flags.committee));
  // A watcher returns to an unavailable source in its next pass, and so does not keep the others waiting.
  ZEF_TRY(session.open(
      {.state_file = flags.resume, .delay_max = flags.watch ? std::optional(std::chrono::seconds(10)) : std::nullopt}));
  if (flags.watch) return watch_sources(flags, session);
  ZEF_TRY_ASSIGN(auto& report, session.advance());
  if (!flags.through.empty()) ZEF_TRY(await_newest(flags, session, report));
  if (const auto error = report.total_failure()) return std::unexpected(*error);
  if (!flags.resume.empty()) report.now = audit::unix_seconds(session.loop());
  return show_report(flags, report);
}

// Every exit status comes with its own page, so that no earlier verdict outlasts a failure.
Result<ExitCode> run_audit(const AuditFlags& flags) {
  if (!flags.html.empty()) ZEF_TRY(require_page_or_absent(flags.html));
  auto status = audit_sources(flags);
  if (status) return status;
  if (const auto written = write_page(flags, status.error()); !written)
    print_err("zef: {}\n", visible(written.error().message));
  return status;
}

// Of the subcommands.
struct PublicationFlags {
  std::vector<std::string> urls;
  std::string url;  // audit mirror
  std::filesystem::path genesis;
  CommitteeFlags committee;  // audit account, audit export
  std::string account;       // audit account
  std::string to;            // audit mirror, audit export
  bool json = false;
};

Result<ExitCode> run_account(const PublicationFlags& flags) {
  if (!protocol::split_address(flags.account))
    return invalid_usage("\"{}\" is not an account UID or address, such as 3/0/17 or 3/0/17-k7qm", flags.account);
  ZEF_TRY_ASSIGN(auto& plan, plan_of(flags.urls, {}, flags.genesis));
  AuditSession session(std::move(plan));
  const auto account = protocol::parse_address(session.network().id, flags.account);
  if (!account) return invalid_usage("{}", account.error().message);
  ZEF_TRY(session.find_committee(flags.committee));
  ZEF_TRY(session.open({.account = *account}));
  ZEF_TRY_ASSIGN(auto& report, session.advance());
  ZEF_TRY_ASSIGN(const auto& state, session.run(session.auditor().prove_account(report)));
  if (const auto error = report.total_failure()) return std::unexpected(*error);
  flags.json ? print_json(to_json(report, state)) : print_out(to_text(report, state));
  print_source_errors(report);
  return exit_code_for(report);
}

Result<ExitCode> run_mirror(const PublicationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& plan, plan_of({flags.url}, {}, flags.genesis));
  const protocol::Network network(plan.genesis), known(plan.genesis);
  ZEF_TRY(client::read_epochs_file(client::epochs_path(flags.genesis.parent_path() / "network.json"), known));
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(const auto& from_certified, store::open_public_store(loop, rng, flags.url, "certified"));
  ZEF_TRY_ASSIGN(const auto& to_certified, store::open_mirror_store(loop, rng, flags.to, "certified"));
  ZEF_TRY_ASSIGN(const auto& from_states, store::open_public_store(loop, rng, flags.url, "states"));
  ZEF_TRY_ASSIGN(const auto& to_states, store::open_mirror_store(loop, rng, flags.to, "states"));
  audit::Mirror mirror(
      {loop, network, *from_certified, *from_states, *to_certified, *to_states, known.epochs->decisions()});
  ZEF_TRY_ASSIGN(const auto& done, net::run_flow(loop, mirror.run()));
  if (flags.json) print_json(codec::to_json(done));
  if (!done.fork.empty()) {
    print_err(
        "zef: fork: the source contradicts a signed public head or epoch of the mirror. The mirror keeps its history, "
        "and has saved the source's version as {}; mirror the other history to a new location\n",
        done.fork);
    return ExitCode::failed;
  }
  if (done.unlinked > 0) {
    print_err(
        "zef: the source lacks head {}, so its history cannot be linked to the mirror's; nothing was changed. Use a "
        "source that has every head, or a new mirror\n",
        done.unlinked);
    return ExitCode::incomplete;
  }
  if (!flags.json)
    print_out("head {}: {} files copied, {} repaired, {} unchanged; {} bytes read\n", done.head, grouped(done.copied),
              grouped(done.repaired), grouped(done.kept), grouped(done.bytes));
  for (const std::string& warning : done.warnings) print_err("warning: {}\n", visible(warning));
  for (const std::string& gap : done.gaps) print_err("zef: {}\n", visible(gap));
  return done.gaps.empty() ? ExitCode::ok : ExitCode::incomplete;
}

Result<ExitCode> run_export(const PublicationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& plan, plan_of(flags.urls, {}, flags.genesis));
  ZEF_TRY(require_absent(flags.to));
  AuditSession session(std::move(plan));
  ZEF_TRY(session.find_committee(flags.committee));
  ZEF_TRY_ASSIGN(const auto& file, audit::AuditExport::create(flags.to, session.genesis(), session.network(), visible));
  ZEF_TRY(session.open({}));
  ZEF_TRY_ASSIGN(const auto& report, session.advance());
  if (const auto error = report.total_failure()) return std::unexpected(*error);
  ZEF_TRY(session.run(session.auditor().visit_ledger(file->writer())));
  ZEF_TRY(file->finish(report));
  return show_report({}, report);
}

}  // namespace

void add_audit_commands(Program& program) {
  auto [app, flags] =
      add_command(program, program.app, "audit",
                  "Verify what validators publish, against the genesis and the current committee", run_audit);
  app.add_option("url", flags.urls,
                 "Public location of each validator, containing certified/ and states/: a directory, or an https://, "
                 "s3://, azure:// or gcs:// URL");
  add_nonempty(app, "--genesis", flags.genesis, "Genesis file of the network. Default: the file in --dir");
  add_nonempty(app, "--dir", flags.dir, "Directory of a local network, to audit all of its validators");
  flags.committee.add_to(app);
  add_nonempty(app, "--html", flags.html, "Also write the report to this file as an HTML page");
  add_nonempty(app, "--resume", flags.resume,
               "Save the audit's progress in this file, and resume from the file if it exists");
  app.add_flag("--watch", flags.watch, "Keep auditing new publications until a signed fault or a conflict is found");
  add_ranged(app, "--every", flags.every, 1, 86400,
             "With --watch or --through: seconds between checks for new publications");
  add_choice(app, "--through", flags.through, {"newest"},
             "Wait, for at most an hour, until each source's current public head is proven or a fault is found");
  app.add_flag("--votes", flags.votes, "Also list each member's share of the votes in each source's certificates");
  flags.metrics.add_to(app);
  add_json_flag(app, flags.json);

  auto [one, account] =
      add_command(program, app, "account", "Audit a single account without reading the whole history", run_account);
  one.add_option("account", account.account, "Address or ID of the account, such as 3/0/17")->required();
  one.add_option("url", account.urls,
                 "Public directory or bucket URL of each validator. Only a quorum of validators can show that no "
                 "spending is omitted")
      ->required();
  one.add_option("--genesis", account.genesis, "Genesis file of the network")->required();
  account.committee.add_to(one);
  add_json_flag(one, account.json);

  auto [out, database] = add_command(
      program, app, "export", "Audit validators and export the resulting ledger to an SQLite database", run_export);
  out.add_option("file", database.to, "SQLite database file to create")->required();
  out.add_option("url", database.urls, "Public directory or bucket URL of each validator")->required();
  out.add_option("--genesis", database.genesis, "Genesis file of the network")->required();
  database.committee.add_to(out);

  auto [copy, mirror] = add_command(program, app, "mirror",
                                    "Copy a validator's published data to a mirror, or repair the mirror", run_mirror);
  copy.add_option("from", mirror.url, "Public directory or bucket URL of the validator, or of another mirror")
      ->required();
  copy.add_option("to", mirror.to, "Destination of the mirror: a directory, or an s3://, azure:// or gcs:// URL")
      ->required();
  copy.add_option("--genesis", mirror.genesis, "Genesis file of the network")->required();
  add_json_flag(copy, mirror.json);
}

}  // namespace zef::cli
