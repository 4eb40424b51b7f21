#include "cli/admin/logs_command.h"

#include <fmt/core.h>
#include <poll.h>
#include <unistd.h>

#include "localnet/network_folder.h"
#include "logs/reader.h"
#include "net/system_rng.h"
#include "protocol/types.h"
#include "store/open_store.h"
#include "store/server_store.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;
using namespace localnet;

namespace {

constexpr Duration look_at_folder = std::chrono::milliseconds(500);
constexpr Duration look_over_network = std::chrono::seconds(5);  // a LIST each time
// Lines may come to the store long after they were written: while it was away, or when their process had died.
constexpr Duration late_max = std::chrono::hours(1);

struct LogsFlags {
  std::filesystem::path dir;
  std::optional<std::uint64_t> validator;
  std::string store;
  std::filesystem::path spool;
  std::string since = "1h";
  std::string until;
  std::string role, name, level = "debug", account, request, text;
  bool follow = false;
  bool json = false;
};

struct Sources {
  net::Loop loop;
  net::SystemRng rng;
  std::vector<std::unique_ptr<store::ServerStore>> stores;
  std::vector<logs::Reader::Source> sources;
  bool remote = false;

  Result<void> add(std::string label, const std::string& url, std::filesystem::path spool) {
    ZEF_TRY_ASSIGN(auto& opened, store::ServerStore::open(loop, rng, url));
    stores.push_back(std::move(opened));
    remote |= store::is_remote_store(url);
    sources.push_back({std::move(label), &stores.back()->store(), std::move(spool)});
    return {};
  }
};

Result<void> open_sources(const LogsFlags& flags, Sources& into) {
  if (flags.dir.empty() == flags.store.empty())
    return fail(ErrorKind::invalid_input, "name a local network with --dir, or a validator's store with --store");
  if (!flags.store.empty()) return into.add("", flags.store, flags.spool);
  ZEF_TRY_ASSIGN(const auto& folder, NetworkFolder::view(flags.dir));
  const std::uint64_t count = folder.settings.validators;
  if (flags.validator && *flags.validator >= count)
    return fail(ErrorKind::invalid_input,
                fmt::format("--validator {}: this network has validators 0 to {}", *flags.validator, count - 1));
  const std::uint64_t first = flags.validator.value_or(0);
  const std::uint64_t end = flags.validator ? first + 1 : count;
  for (std::uint64_t i = first; i < end; ++i) {
    std::string label = end - first > 1 ? fmt::format("validator-{}", i) : "";
    ZEF_TRY(into.add(std::move(label), folder.store_url(i), folder.log_spool_path(i)));
  }
  return {};
}

Result<logs::Wanted> wanted_of(const LogsFlags& flags, WallTime now) {
  const auto moment = [now](std::string_view flag, const std::string& text) -> Result<std::string> {
    if (text.empty()) return std::string();
    if (const auto time = logs::parse_moment(text, now)) return log::to_text(*time);
    return fail(ErrorKind::invalid_input,
                fmt::format("{} {}: give a time of UTC like 2026-12-24T03:05, or how long ago, like 10m, 2h or 3d",
                            flag, text));
  };
  ZEF_TRY_ASSIGN(const auto& since, moment("--since", flags.since));
  ZEF_TRY_ASSIGN(const auto& until, moment("--until", flags.until));
  if (!flags.account.empty() && !protocol::Uid::parse(flags.account))
    return fail(ErrorKind::invalid_input, fmt::format("--account {}: give a UID like 3 or 3/0/17", flags.account));
  if (flags.request.find_first_not_of("0123456789abcdef") != std::string::npos)
    return fail(ErrorKind::invalid_input,
                fmt::format("--request {}: give the hash that the wallet tells as request_hash, or its beginning",
                            flags.request));
  logs::Wanted wanted{.since = since,
                      .until = until,
                      .role = flags.role,
                      .name = flags.name,
                      .account = flags.account,
                      .request = flags.request,
                      .text = flags.text};
  for (const log::Level level : {log::Level::debug, log::Level::info, log::Level::warning, log::Level::error})
    if (flags.level == log::name_of(level)) wanted.level = level;
  return wanted;
}

// JSON lines stay as they were written; only of several validators each says which one it is of.
void show_log_line(const std::string& source, const std::string& raw, const codec::Json& line, bool json) {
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

Task<Result<ExitCode>> follow_logs(Sources& sources, logs::Reader& reader, std::string since) {
  const Duration period = sources.remote ? look_over_network : look_at_folder;
  std::string trouble;  // told already
  for (;;) {
    const auto read = co_await reader.read(std::exchange(since, {}));
    const std::string now = read ? "" : read.error().message;
    if (!now.empty() && now != trouble) print_err(fmt::format("zef: {}; trying again\n", now));
    trouble = now;
    if (nobody_reads()) co_return ExitCode::ok;
    co_await sleep_for(sources.loop, period);
    since = log::to_text(sources.loop.wall_now() - late_max);
  }
}

Task<Result<ExitCode>> read_once(logs::Reader& reader) {
  ZEF_CO_TRY(co_await reader.read());
  co_return ExitCode::ok;
}

Result<ExitCode> run_logs(const LogsFlags& flags) {
  Sources sources;
  ZEF_TRY(open_sources(flags, sources));
  ZEF_TRY_ASSIGN(auto& wanted, wanted_of(flags, sources.loop.wall_now()));
  logs::Reader reader(sources.loop, sources.sources, std::move(wanted),
                      [json = flags.json](const std::string& source, const std::string& raw, const codec::Json& line) {
                        show_log_line(source, raw, line, json);
                      });
  StopSignals stop(sources.loop);
  auto outcome = flags.follow ? run_unless_stopped(sources.loop, stop, follow_logs(sources, reader, {}))
                              : run_unless_stopped(sources.loop, stop, read_once(reader));
  return outcome ? std::move(*outcome) : ExitCode::ok;
}

}  // namespace

void add_logs_command(Program& program) {
  const auto flags = std::make_shared<LogsFlags>();
  CLI::App& app = add_command(program, program.app, "logs", "Shows what the processes of validators logged",
                              [flags] { return run_logs(*flags); });
  app.add_option("--dir", flags->dir, "A local network's folder; or --store");
  app.add_option("--validator", flags->validator, "Of the local network, from 0 on; by default all");
  app.add_option("--store", flags->store, "The validator's object store")->check(not_empty());
  app.add_option("--spool", flags->spool, "With --store: also what waits in this folder (--log-spool of servers)");
  app.add_option("--since", flags->since, "How long ago (10m, 2h, 3d), or a time of UTC (2026-12-24T03:05)")
      ->capture_default_str();
  app.add_option("--until", flags->until, "The same; by default to the end");
  app.add_option("--role", flags->role, "Of these processes only")
      ->check(CLI::IsMember({"worker", "balancer", "controller"}));
  app.add_option("--name", flags->name, "Of this process only, such as w0");
  app.add_option("--level", flags->level, "This one and above")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}))
      ->capture_default_str();
  app.add_option("--account", flags->account, "Lines that name this account or instance");
  app.add_option("--request", flags->request, "Lines about this request: its hash, or the beginning of it");
  app.add_option("--grep", flags->text, "Lines with this text");
  app.add_flag("--follow,-f", flags->follow, "Goes on with what is new, until Ctrl-C");
  app.add_flag("--json", flags->json, "Each line as a JSON object");
}

}  // namespace zef::cli
