#include <poll.h>
#include <unistd.h>

#include "cli/admin/fleet_flags.h"
#include "cli/commands.h"
#include "daemon/server_flags.h"
#include "ledger/identity/store_identity.h"
#include "logs/reader.h"
#include "protocol/address.h"
#include "store/open_store.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;

namespace {

constexpr Duration inspect_directory = std::chrono::milliseconds(500);
constexpr Duration remote_poll_period = std::chrono::seconds(5);  // a LIST each time
// Lines can reach the store long after they were written, because of an outage or a crash.
constexpr Duration late_max = std::chrono::hours(1);

struct LogsFlags {
  std::filesystem::path dir;
  std::optional<std::uint64_t> validator;
  std::string store;
  std::filesystem::path spool;
  logs::LineFilter wanted{.since = "1h"};  // with the times as they were given
  std::string level = "debug";
  bool follow = false;
  bool json = false;
};

struct Sources {
  net::Loop loop;
  net::SystemRng rng;
  std::vector<std::unique_ptr<store::ServerStore>> stores;
  std::vector<logs::LogReader::Source> sources;
  bool remote = false;
};

Result<void> open_sources(const LogsFlags& flags, Sources& into) {
  ZEF_TRY_ASSIGN(const auto& stores, named_stores(flags.dir, flags.validator, flags.store));
  for (const NamedStore& one : stores) {
    ZEF_TRY_ASSIGN(auto& opened, store::ServerStore::open(into.loop, into.rng, one.url));
    if (const std::string missing = opened->missing_directory(); !missing.empty()) print_err("warning: {}\n", missing);
    into.remote |= store::is_remote_store(one.url);
    into.sources.push_back(
        {stores.size() > 1 ? one.name : "", &opened->store(), flags.dir.empty() ? flags.spool : one.spool});
    into.stores.push_back(std::move(opened));
  }
  return {};
}

Result<logs::LineFilter> wanted_of(logs::LineFilter wanted, const std::string& level, WallTime now) {
  const auto moment = [now](std::string_view flag, const std::string& text) -> Result<std::string> {
    if (text.empty()) return std::string();
    if (const auto time = logs::parse_moment(text, now)) return log::to_text(*time);
    return invalid_usage("{} {}: expected a UTC time such as 2026-12-24T03:05, or an age such as 10m, 2h or 3d", flag,
                         text);
  };
  ZEF_TRY_SET(wanted.since, moment("--since", wanted.since));
  ZEF_TRY_SET(wanted.until, moment("--until", wanted.until));
  if (!wanted.account.empty()) {
    const auto written = protocol::split_address(wanted.account);
    if (!written)
      return invalid_usage("--account {}: expected an account UID such as 3 or 3/0/17, or a checked address",
                           wanted.account);
    wanted.account = written->account.text();
  }
  if (wanted.request.find_first_not_of("0123456789abcdef") != std::string::npos)
    return invalid_usage("--request {}: expected the request_hash that the wallet prints, or a prefix of it",
                         wanted.request);
  wanted.level = daemon::level_named(level);
  return wanted;
}

// A store names its network. Without one that responds, the spool is still worth reading.
Task<Result<void>> verify_logs_address(Sources& sources, std::string address) {
  for (const auto& store : sources.stores) {
    const auto identity = co_await ledger::read_identity(store->without_retries());
    if (!identity) continue;
    const auto account = protocol::parse_address(identity->network, address);
    if (!account) co_return invalid_usage("--account: {}", account.error().message);
    co_return Result<void>();
  }
  print_err("warning: address {} is not verified, because the network could not be read from the store\n", address);
  co_return Result<void>();
}

// JSON lines are printed unchanged, except that each names its validator if there are several.
void show_log_line(bool json, const std::string& source, const std::string& raw, const codec::Json& line) {
  if (!json) return print_out(visible(logs::to_text(line, source)) + "\n");
  if (source.empty()) return print_out(raw + "\n");
  codec::Json named = line;
  named["validator"] = source;
  print_json(named);
}

// As after `zef logs --follow | head`.
bool nobody_reads() {
  pollfd out{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return ::poll(&out, 1, 0) > 0 && (out.revents & POLLERR) != 0;
}

Task<Result<void>> follow_logs(Sources& sources, logs::LogReader& reader, std::string since) {
  const Duration period = sources.remote ? remote_poll_period : inspect_directory;
  std::string error;  // reported already
  for (;;) {
    const auto read = co_await reader.read(std::exchange(since, {}));
    const std::string now = read ? "" : read.error().message;
    if (!now.empty() && now != error) print_err("zef: {}; retrying\n", now);
    error = now;
    if (nobody_reads()) co_return Result<void>();
    co_await sleep_for(sources.loop, period);
    since = log::to_text(sources.loop.wall_now() - late_max);
  }
}

Result<void> run_logs(const LogsFlags& flags) {
  Sources sources;
  ZEF_TRY(open_sources(flags, sources));
  ZEF_TRY_ASSIGN(auto& wanted, wanted_of(flags.wanted, flags.level, sources.loop.wall_now()));
  logs::LogReader reader(sources.loop, sources.sources, std::move(wanted), std::bind_front(show_log_line, flags.json));
  StopSignals stop(sources.loop);
  if (flags.wanted.account.contains('-')) {
    auto verified = run_unless_stopped(sources.loop, stop, verify_logs_address(sources, flags.wanted.account));
    if (!verified || !*verified) return verified.value_or(Result<void>());
  }
  auto task = flags.follow ? follow_logs(sources, reader, {}) : reader.read();
  return run_unless_stopped(sources.loop, stop, std::move(task)).value_or(Result<void>());
}

}  // namespace

void add_logs_command(Program& program) {
  auto [app, flags] =
      add_command(program, program.app, "logs", "Search and follow the service logs of validators", run_logs);
  logs::LineFilter& wanted = flags.wanted;
  app.add_option("--dir", flags.dir, "Directory of a local network, as created by 'zef net up'");
  app.add_option("--validator", flags.validator,
                 "With --dir: index of the validator, counting from 0. Default: all validators");
  add_nonempty(app, "--store", flags.store, "URL of the validator's object store, as an alternative to --dir");
  app.add_option("--spool", flags.spool,
                 "With --store: also read the lines not yet shipped from this directory, the servers' --log-spool");
  app.add_option("--since", wanted.since, "Start of the period: an age (10m, 2h, 3d) or a UTC time (2026-12-24T03:05)");
  app.add_option("--until", wanted.until,
                 "End of the period: an age (10m, 2h, 3d) or a UTC time (2026-12-24T03:05). Default: no end");
  add_choice(app, "--role", wanted.role, {"validator", "worker", "balancer", "controller", "signer"},
             "Show only lines from processes with this role");
  app.add_option("--name", wanted.name, "Show only lines from the process with this name, such as w0");
  daemon::add_level_option(app, "--level", flags.level, "Lowest severity of the lines to show");
  app.add_option("--account", wanted.account,
                 "Show only lines that mention the account or instance with this address or ID");
  app.add_option("--request", wanted.request, "Show only lines about the request with this hash or hash prefix");
  app.add_option("--grep", wanted.text, "Show only lines that contain this text");
  app.add_flag("--follow,-f", flags.follow, "Keep printing new lines until interrupted");
  app.add_flag("--json", flags.json, "Print each line as a JSON object");
}

}  // namespace zef::cli
