#include <unistd.h>

#include "cli/admin/fleet_flags.h"
#include "cli/commands.h"
#include "files/files.h"
#include "net/flow.h"
#include "store/errors.h"
#include "terminal/html.h"

namespace zef::cli {

using namespace inspection;
using namespace terminal;

namespace {

struct StatusFlags : InspectionFlags {
  std::filesystem::path html;
  bool once = false;
};

// Until Ctrl-C ends the program.
Task<Result<ExitCode>> show_again_and_again(net::Loop& loop, StatusReader& reader) {
  for (;;) {
    const auto view = co_await reader.read(StatusReader::Depth::quick);
    if (!view && view.error().kind != ErrorKind::unavailable) co_return std::unexpected(view.error());
    print_out("\x1b[H\x1b[J{}   (press Ctrl-C to exit)\n\n{}", view ? visible(view->title) : "",
              view ? text_of(*view) : visible(view.error().message) + "\n");
    if (!view) co_await sleep_for(loop, std::chrono::seconds(1));
  }
}

Result<ExitCode> show_status(const StatusFlags& given) {
  StatusFlags flags = given;
  ZEF_TRY(complete_flags(flags));
  if (!flags.html.empty()) ZEF_TRY(require_page_or_absent(flags.html));
  ZEF_TRY_ASSIGN(auto& access, open_reachable(flags, FleetAccess::Tls::optional));
  ZEF_TRY_ASSIGN(const auto& network, NetworkAccess::open(access->loop, flags.genesis, flags.network));
  StatusReader reader(*access, network.get(), flags);
  if (!flags.json && !flags.once && flags.html.empty() && ::isatty(STDOUT_FILENO) != 0)
    return run_flow(access->loop, show_again_and_again(access->loop, reader));
  const auto depth = flags.once ? StatusReader::Depth::once : StatusReader::Depth::quick;
  ZEF_TRY_ASSIGN(const auto& view, run_flow(access->loop, reader.read(depth)));
  if (!flags.html.empty()) ZEF_TRY(files::write_file(flags.html, as_bytes(page_of(view, 0))));
  const health::Findings findings = health::diagnose(view.seen, health::Purpose::status);
  const health::Finding* failure = health::root_failure(findings);
  print_status(view, flags.json, failure);
  return failure == nullptr ? ExitCode::ok : ExitCode::unavailable;
}

// A store that fails is the validator's status, not an error of this command.
Result<ExitCode> run_status(const StatusFlags& flags) {
  const auto shown = show_status(flags);
  if (shown || !store::is_store_outage(shown.error())) return shown;
  using enum health::Cause;
  const health::Finding failure = health::diagnose_store_error(shown.error(), store_unreachable);
  const bool refuses = failure.cause == store_refuses_object || failure.cause == store_refuses_writes;
  if (shown.error().kind != ErrorKind::unavailable && !refuses) return shown;
  print_store_failure(failure, flags.json);
  return ExitCode::unavailable;
}

}  // namespace

void add_status_command(Program& program) {
  auto [app, flags] =
      add_command(program, program.app, "status",
                  "Show the live status of a validator's workers and of the other validators", run_status);
  add_inspection_flags(app, flags);
  app.add_option("--html", flags.html, "Also write the status to this file as an HTML page, and exit");
  app.add_flag("--once", flags.once,
               "Have every worker write and sign, print the status once, and exit with status 3 if the validator "
               "cannot work, or its votes are not safe");
}

}  // namespace zef::cli
