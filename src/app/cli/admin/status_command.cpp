#include "cli/admin/status_command.h"

#include <fmt/core.h>
#include <unistd.h>

#include "cli/admin/network_access.h"
#include "cli/admin/status_page.h"
#include "files/files.h"
#include "localnet/network_folder.h"
#include "net/flow.h"

namespace zef::cli {

using namespace terminal;
using namespace localnet;

namespace {

constexpr Duration status_time_max = std::chrono::seconds(2);

struct StatusFlags : FleetFlags {
  std::filesystem::path genesis;
  std::filesystem::path network;
  std::filesystem::path html;
  bool json = false;
  bool once = false;
};

// Nothing if the flags do not say where the others are.
Result<std::unique_ptr<NetworkAccess>> open_surveyed_network(net::Loop& loop, StatusFlags flags) {
  if (!flags.dir.empty()) {
    ZEF_TRY_ASSIGN(const auto& folder, NetworkFolder::view(flags.dir));
    if (flags.genesis.empty()) flags.genesis = folder.genesis_path();
    if (flags.network.empty()) flags.network = folder.network_path();
  }
  return NetworkAccess::open(loop, flags.genesis, flags.network);
}

Task<Result<StatusView>> read_status(FleetAccess& access, NetworkAccess* network, std::string leak) {
  StatusView view{.title = access.title, .fleet = {}, .processes = {}, .network = std::nullopt};
  ZEF_CO_TRY_ASSIGN(const auto& known, co_await costs::read_register(access.store->store()));
  for (const costs::ProcessInfo& process : known.processes)
    if (costs::seems_alive(process, access.loop.wall_now())) view.processes.push_back(process);
  if (network != nullptr) view.network = co_await network->survey.look(status_time_max);
  ZEF_CO_TRY_ASSIGN(auto& fleet, co_await look_at_fleet(access));
  view.fleet = std::move(fleet);
  view.fleet.leak = std::move(leak);
  co_return view;
}

// Fails with `unavailable` if more shards than `unserved_max` are served by nobody.
ExitCode show_status(const StatusView& view, bool json, std::size_t unserved_max) {
  const std::size_t unserved = view.fleet.unserved();
  const bool ok = unserved <= unserved_max;
  const auto& troubles = view.fleet.store_troubles;
  std::string what = fmt::format("nobody serves {} of {} shards", unserved, protocol::shard_count);
  if (!troubles.empty()) what += ", " + troubles.begin()->second;
  if (json) {
    codec::Json object = json_of(view);
    object["ok"] = ok;
    if (!ok) object.update({{"error", "unavailable"}, {"message", what}});
    print_json(object);
  } else {
    print_out(view.title + "\n\n" + text_of(view));
  }
  if (ok) return ExitCode::ok;
  print_err(fmt::format("zef: {}{}\n", what, troubles.empty() ? ": see the logs of the workers" : ""));
  return ExitCode::unavailable;
}

Task<Result<ExitCode>> show_once(FleetAccess& access, NetworkAccess* network, const StatusFlags& flags) {
  ZEF_CO_TRY_ASSIGN(const auto& view, co_await read_status(access, network, co_await access.store->leak()));
  if (!flags.html.empty()) ZEF_CO_TRY(files::write_file(flags.html, as_bytes(page_of(view, 0))));
  // --once is for monitoring. The others tolerate shards that are on their way to another worker.
  co_return show_status(view, flags.json, flags.once ? 0 : protocol::shard_count - 1);
}

// Until Ctrl-C ends the program.
Task<Result<ExitCode>> show_again_and_again(FleetAccess& access, NetworkAccess* network) {
  const std::string leak = co_await access.store->leak();
  for (;;) {
    const auto view = co_await read_status(access, network, leak);
    const std::string text = view ? text_of(*view) : view.error().message + "\n";
    print_out(fmt::format("\x1b[H\x1b[J{}   (Ctrl-C ends this)\n\n{}", access.title, text));
  }
}

Result<ExitCode> run_status(const StatusFlags& flags) {
  ZEF_TRY_ASSIGN(auto& access, open_reachable(flags));
  ZEF_TRY_ASSIGN(const auto& network, open_surveyed_network(access->loop, flags));
  if (flags.json || flags.once || !flags.html.empty() || ::isatty(STDOUT_FILENO) == 0)
    return run_flow(access->loop, show_once(*access, network.get(), flags));
  return run_flow(access->loop, show_again_and_again(*access, network.get()));
}

}  // namespace

Result<std::unique_ptr<FleetAccess>> open_reachable(const FleetFlags& flags) {
  auto access = FleetAccess::open(flags);
  if (!access) return access;
  ZEF_TRY(run_flow((*access)->loop, (*access)->store->reach()));
  return access;
}

Task<Result<ExitCode>> show_fleet(FleetAccess& access, bool json) {
  ZEF_CO_TRY_ASSIGN(const auto& view, co_await read_status(access, nullptr, co_await access.store->leak()));
  co_return show_status(view, json, protocol::shard_count);
}

void add_status_command(Program& program) {
  const auto flags = std::make_shared<StatusFlags>();
  CLI::App& app = add_command(program, program.app, "status",
                              "Shows the workers of a validator, and how all validators look from outside, live",
                              [flags] { return run_status(*flags); });
  flags->add_to(app);
  app.add_option("--genesis", flags->genesis, "Of the network, to look at its other validators, too");
  app.add_option("--network", flags->network, "Where they are: network.json (a local network has both files)");
  app.add_option("--html", flags->html, "Writes the same as one page into this file");
  app.add_flag("--once", flags->once, "Once, and not again and again; status 3 if a shard is served by nobody");
  add_json_flag(app, flags->json);
}

}  // namespace zef::cli
