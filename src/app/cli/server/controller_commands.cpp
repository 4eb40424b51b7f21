#include "cli/server/controller_commands.h"

#include <fmt/core.h>
#include <unistd.h>

#include "cli/admin/network_access.h"
#include "cli/admin/status_page.h"
#include "controller/controller.h"
#include "controller/fleet.h"
#include "costs/cost_meter.h"
#include "daemon/process.h"
#include "daemon/server_flags.h"
#include "daemon/server_logs.h"
#include "daemon/server_role.h"
#include "daemon/store_guard.h"
#include "metrics/roles.h"
#include "net/flow.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

using std::chrono::milliseconds;

// Moves of one worker that are planned at a time; those between the same two workers go together.
constexpr std::size_t moves_per_worker = 64;
// What a shard does in one second says little of what it will do in the next.
constexpr Duration smoothing = std::chrono::seconds(10);
// Looks at the other validators of the network.
constexpr Duration watch_every = std::chrono::seconds(10);
constexpr Duration watch_soon = std::chrono::seconds(1);  // while too few answer, as at their start
constexpr unsigned refresh_seconds = 5;
constexpr Duration survey_time_max = std::chrono::seconds(5);

struct ControllerFlags {
  StoreFlags store;
  StoreGuard guard;
  std::string name = "controller";
  std::filesystem::path tls;
  std::filesystem::path workers_file;
  std::string stateful_set;
  int workers_min = 1;
  int workers_max = 8;
  std::uint64_t stall_ms = 3000;
  std::uint64_t tick_ms = 500;
  std::uint64_t report_ms = 1000;
  std::uint64_t lease_ms = 1000;
  std::uint64_t law_ms = 5000;
  double target = 0.60, up_above = 0.70, down_below = 0.50;
  std::uint64_t up_after_ms = 15'000, cool_down_ms = 30'000, down_window_ms = 600'000, down_every_ms = 120'000;
  LogFlags log;
  MetricsFlags metrics;
  std::filesystem::path genesis;
  std::filesystem::path network;
  std::string provider;
  double unit_dollars = 0;
  double cores = costs::BillOptions{}.cores_min;
  std::uint64_t costs_ms = 600'000;
};

Result<controller::ControllerOptions> options_of(const ControllerFlags& flags) {
  if (flags.workers_max < flags.workers_min)
    return fail(ErrorKind::invalid_input,
                fmt::format("--workers-max {} is less than --workers-min {}", flags.workers_max, flags.workers_min));
  if (!(flags.down_below < flags.target && flags.target < flags.up_above))
    return fail(ErrorKind::invalid_input,
                "--down-below must be less than --target, and that less than --up-above: else the number of workers "
                "never rests");
  controller::ControllerOptions options;
  options.law = {.min = flags.workers_min,
                 .max = flags.workers_max,
                 .target = flags.target,
                 .up_above = flags.up_above,
                 .up_after = milliseconds(flags.up_after_ms),
                 .cool_down = milliseconds(flags.cool_down_ms),
                 .down_below = flags.down_below,
                 .down_window = milliseconds(flags.down_window_ms),
                 .down_every = milliseconds(flags.down_every_ms)};
  options.placement.moves_per_worker = moves_per_worker;
  char host[256] = "";
  (void)::gethostname(host, sizeof host - 1);
  options.lease.name = fmt::format("{} {} at {}", flags.name, ::getpid(), host);
  options.suspicion.stall = milliseconds(flags.stall_ms);
  options.suspicion.busy_max = std::max(options.suspicion.busy_max, options.suspicion.stall);
  options.tick_every = milliseconds(flags.tick_ms);
  options.lease_every = milliseconds(flags.lease_ms);
  options.law_every = milliseconds(flags.law_ms);
  return options;
}

Result<costs::Prices> prices_of(const ControllerFlags& flags) {
  ZEF_TRY_ASSIGN(auto& sheet, costs::find_price_sheet(flags.provider.empty()
                                                          ? std::string(costs::price_sheet_of_store(flags.store.url))
                                                          : flags.provider));
  return costs::Prices{
      .sheet = std::move(sheet), .bill = {.cores_min = flags.cores}, .unit_dollars = flags.unit_dollars};
}

// With the names of 'zef costs --json'.
codec::Json json_of(const costs::Rates& rates) {
  double sum = 0;
  codec::Json items = codec::Json::array();
  for (const costs::Rates::Class& one : rates.classes) {
    sum += one.dollars;
    items.push_back({{"price", one.price}, {"dollars_an_hour", one.dollars}});
  }
  codec::Json json{{"items", std::move(items)}, {"dollars_an_hour", sum}, {"fees_an_hour", rates.fees}};
  json["dollars_per_million"] = rates.per_million ? codec::Json(*rates.per_million) : codec::Json(nullptr);
  json["income_an_hour"] = rates.income ? codec::Json(*rates.income) : codec::Json(nullptr);
  json["margin_an_hour"] = rates.income ? codec::Json(*rates.income - sum) : codec::Json(nullptr);
  return json;
}

struct ControllerProcess : Process {
  std::unique_ptr<controller::Driver> driver;
  std::unique_ptr<NetworkAccess> network;
  costs::Prices prices;
};

// Now and then, from outside: for its metrics only.
Task<> watch_network(net::Loop& loop, NetworkAccess& access, client::NetworkStandings& seen) {
  for (;;) {
    seen = co_await access.survey.look(survey_time_max);
    co_await sleep_for(loop, seen.quorum ? watch_every : watch_soon);
  }
}

Task<Result<ExitCode>> serve_controller(ControllerProcess& process, controller::ControllerOptions options,
                                        const ControllerFlags& flags, LogShipping& shipping) {
  ZEF_CO_TRY(co_await flags.guard.admit(process.loop, process.store->store()));
  controller::Fleet fleet(process.loop, process.rng, process.store->store(), *process.internal,
                          {.report_every = milliseconds(flags.report_ms), .smoothing = smoothing});
  controller::Controller controller(process.loop, process.rng, process.store->store(), fleet, *process.driver,
                                    std::move(options));
  fleet.start();
  controller.start();
  process.stop.serving();
  client::NetworkStandings network;
  TaskScope watching;
  if (process.network) watching.spawn(watch_network(process.loop, *process.network, network));
  costs::CostMeter meter(process.loop, process.store->store(),
                         {.prices = std::move(process.prices),
                          .measures = [&controller] { return controller.status().leads; },
                          .every = milliseconds(flags.costs_ms)});
  meter.start();
  const auto describe = [&controller, &network, &meter](metrics::Figures& page) {
    metrics::describe(page, controller.status());
    if (!network.validators.empty()) metrics::describe(page, network);
    if (meter.rates()) metrics::describe(page, *meter.rates());
  };
  const auto view = [&controller, &fleet, &network] {
    StatusView seen{.title = "Validator",
                    .fleet = view_of(fleet, controller.status().leader),
                    .processes = {},
                    .network = std::nullopt};
    if (!network.validators.empty()) seen.network = network;
    return seen;
  };
  process.pages->serving(
      describe, [&view] { return page_of(view(), refresh_seconds); },
      [&view, &meter] {
        codec::Json json{{"status", json_of(view())}};
        if (meter.rates()) json["costs"] = json_of(*meter.rates());
        return json;
      });
  print_json({{"ready", true}, {"metrics", process.pages->address()}});
  ServerRole role(process.loop, process.rng, *process.store, "controller", flags.name);
  role.serve(process.pages->address());
  shipping.start();
  co_await process.stop.asked().wait();
  process.pages->draining();
  co_await controller.stop();
  co_await role.end();
  process.pages.reset();  // they show what ends here
  co_return ExitCode::ok;
}

Result<ExitCode> run_controller(const ControllerFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& logs, ServerLogs::open(flags.log, {"controller", flags.name}));
  ZEF_TRY_ASSIGN(auto& options, options_of(flags));
  ZEF_TRY_ASSIGN(auto& prices, prices_of(flags));
  ControllerProcess process;
  process.prices = std::move(prices);
  ZEF_TRY_ASSIGN(auto& driver, open_driver(process.loop, flags.workers_file, flags.stateful_set));
  if (driver == nullptr && flags.workers_min != flags.workers_max)
    return fail(ErrorKind::invalid_input,
                "give one of --workers-file (processes of this machine) and --stateful-set (a Kubernetes cluster), or "
                "equal --workers-min and --workers-max for a number that is fixed");
  if (driver == nullptr) driver = std::make_unique<controller::FixedDriver>(flags.workers_min);
  process.driver = std::move(driver);
  ZEF_TRY(process.join_validator(flags.tls, flags.name));
  ZEF_TRY(process.open_store(flags.store));
  ZEF_TRY_ASSIGN(auto& network, NetworkAccess::open(process.loop, flags.genesis, flags.network));
  process.network = std::move(network);
  ZEF_TRY(process.open_metrics(flags.metrics, "controller", flags.name, /*needs_store=*/false));
  LogShipping shipping(*logs, process.loop, process.rng, process.store->store());
  return run_flow(process.loop, shipping.around(serve_controller(process, std::move(options), flags, shipping)));
}

void add_time(CLI::App& app, const char* name, std::uint64_t& ms, const char* what) {
  app.add_option(name, ms, what)->check(CLI::Range(10, 86'400'000))->capture_default_str();
}

}  // namespace

void add_controller_commands(Program& program) {
  const auto flags = std::make_shared<ControllerFlags>();
  CLI::App& app =
      add_command(program, program.app, "controller", "Runs a controller of a validator: any number, of which one acts",
                  [flags] { return run_controller(*flags); });
  app.add_option("--tls", flags->tls, "Folder with ca.pem and this process' NAME.pem and NAME.key")->required();
  app.add_option("--name", flags->name, "Of its certificate")->capture_default_str();
  app.add_option("--workers-min", flags->workers_min, "Workers that run at least")
      ->check(CLI::Range(1, 1024))
      ->capture_default_str();
  app.add_option("--workers-max", flags->workers_max, "And at most")->check(CLI::Range(1, 1024))->capture_default_str();
  app.add_option("--workers-file", flags->workers_file,
                 "File with the number of workers, which whoever supervises this machine's processes follows");
  app.add_option("--stateful-set", flags->stateful_set, "Of the workers, in this pod's Kubernetes cluster");
  add_time(app, "--stall-ms", flags->stall_ms, "A worker that is silent for so long is taken for dead");
  add_time(app, "--report-ms", flags->report_ms, "How often workers are asked");
  add_time(app, "--tick-ms", flags->tick_ms, "How often it looks for what is to do");
  add_time(app, "--lease-ms", flags->lease_ms, "How often the lease is written, or watched; it expires after 5 s");
  add_time(app, "--law-ms", flags->law_ms, "How often it decides how many workers there are");
  app.add_option("--target", flags->target, "Utilisation that it aims at when it adds workers")->capture_default_str();
  app.add_option("--up-above", flags->up_above, "Adds workers when the utilisation is above this")
      ->capture_default_str();
  app.add_option("--down-below", flags->down_below, "Removes one when the utilisation stays below this without it")
      ->capture_default_str();
  add_time(app, "--up-after-ms", flags->up_after_ms, "How long the utilisation must be above --up-above");
  add_time(app, "--cool-down-ms", flags->cool_down_ms, "Least time between steps");
  add_time(app, "--down-window-ms", flags->down_window_ms, "Time whose highest load counts for a removal");
  add_time(app, "--down-every-ms", flags->down_every_ms, "Least time between removals");
  app.add_option("--genesis", flags->genesis, "Of the network: then its metrics tell how all validators are doing");
  app.add_option("--network", flags->network, "Where they are: network.json");
  app.add_option(
         "--provider", flags->provider,
         "Whose prices its metrics tell costs by: a name that zef prices lists, or a file (without it: what fits "
         "the store)")
      ->check(not_empty());
  app.add_option("--unit-price", flags->unit_dollars, "Dollars that one unit of the network is worth, for the fees")
      ->check(CLI::PositiveNumber);
  app.add_option("--cores", flags->cores, "Processor cores that are paid for at least")
      ->check(CLI::Range(0.0, 1e6))
      ->capture_default_str();
  add_time(app, "--costs-ms", flags->costs_ms, "How often it reads from the store what all processes use");
  flags->log.add_to(app);
  flags->metrics.add_to(app);
  flags->store.add_to(app);
  flags->guard.add_to(app);
}

}  // namespace zef::cli
