#include <fmt/core.h>
#include <unistd.h>

#include "base/concurrent.h"
#include "cli/admin/fee_check.h"
#include "cli/admin/fleet_flags.h"
#include "cli/commands.h"
#include "controller/controller.h"
#include "controller/fleet.h"
#include "costs/cost_meter.h"
#include "daemon/process.h"
#include "daemon/startup.h"
#include "inspection/status_reader.h"
#include "metrics/roles.h"

namespace zef::cli {

using namespace daemon;
using namespace inspection;
using namespace terminal;

namespace {

// Moves of one worker that are planned at a time; those between the same two workers go together.
constexpr std::size_t moves_per_worker = 64;
// A shard's load in one second is a poor forecast for the next.
constexpr Duration smoothing = std::chrono::seconds(10);
constexpr unsigned refresh_seconds = 5;

struct ControllerFlags : ProcessFlags {
  std::string anchor;
  bool accept_rollback_risk = false;
  std::uint64_t known_conflicts = 0;
  std::string name = "controller";
  std::filesystem::path tls;
  std::filesystem::path workers_file;
  std::string stateful_set;
  controller::ControllerOptions options;
  Duration report_every = std::chrono::seconds(1);
  std::filesystem::path genesis;
  std::filesystem::path network;
  HealingFlags healing;
  CostMeterFlags prices;
};

Result<controller::ControllerOptions> options_of(const ControllerFlags& flags) {
  const controller::AutoscalingPolicy& policy = flags.options.autoscaling;
  if (policy.max < policy.min)
    return invalid_usage("--workers-max {} is less than --workers-min {}", policy.max, policy.min);
  if (!(policy.down_below < policy.target && policy.target < policy.up_above))
    return invalid_usage(
        "--down-below must be less than --target, and --target less than --up-above, or the number of workers would "
        "oscillate");
  if (flags.options.pool && (!flags.workers_file.empty() || !flags.stateful_set.empty()))
    return invalid_usage(
        "--pool cannot be used with --workers-file or --stateful-set: the platform starts and stops a pool's workers");
  if (flags.workers_file.empty() && flags.stateful_set.empty() && !flags.options.pool && policy.min != policy.max)
    return invalid_usage(
        "specify --workers-file (local processes) or --stateful-set (Kubernetes) for autoscaling, --pool for workers "
        "that a platform scales, or set --workers-min equal to --workers-max for a fixed number of workers");
  controller::ControllerOptions options = flags.options;
  options.placement.moves_per_worker = moves_per_worker;
  char host[256] = "";
  (void)::gethostname(host, sizeof host - 1);
  options.lease.name = fmt::format("{} {} at {}", flags.name, ::getpid(), host);
  options.lease.heals = !flags.network.empty();
  options.failure_detector.busy_max = std::max(options.failure_detector.busy_max, options.failure_detector.stall);
  return options;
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
  json["dollars_per_million"] = json_or_null(rates.per_million);
  json["income_an_hour"] = json_or_null(rates.income);
  json["cold_reads_an_hour"] = rates.cold_reads;
  json["cache_hit_rate"] = json_or_null(rates.cache_hit_rate);
  json["margin_an_hour"] = rates.income ? codec::Json(*rates.income - sum) : codec::Json(nullptr);
  return json;
}

struct ControllerProcess : ServerProcess {
  std::unique_ptr<controller::Driver> driver;
  std::unique_ptr<NetworkAccess> network;
  costs::Prices prices;
};

Task<Result<ExitCode>> serve_controller(ControllerProcess& process, controller::ControllerOptions options,
                                        const ControllerFlags& flags, LogShipping& shipping) {
  ZEF_CO_TRY(co_await flags.guard.admit(process.loop, *process.store));
  ZEF_CO_TRY(co_await admit_anchored(process.loop, process.rng, *process.store,
                                     {flags.guard.wait_for_store, flags.accept_rollback_risk}));
  controller::Fleet fleet(process.loop, process.rng, process.store->store(), *process.internal,
                          {.pool = flags.options.pool, .report_every = flags.report_every, .smoothing = smoothing});
  controller::Controller controller(process.loop, process.rng, process.store->store(), fleet, *process.driver,
                                    std::move(options));
  fleet.start();
  controller.start();
  process.stop.serving();
  ControllerView watch({process.loop, process.store->store(), *process.internal, fleet, controller.status(),
                        process.network.get(), flags.known_conflicts, process.rng, flags.healing});
  const StatusView& view = watch.view();
  process.pages->watch_committee([&watch] { return watch.faults(); });
  costs::CostMeter meter(process.loop, process.store->store(),
                         {.prices = std::move(process.prices),
                          .measures = [&controller] { return controller.status().leads; },
                          .every = flags.prices.every});
  meter.start();
  const auto describe = [&controller, &view, &meter, &process](metrics::Exposition& page) {
    metrics::describe(page, controller.status());
    describe_committee(page, view, process.network != nullptr);
    describe_healer(page, view);
    if (meter.rates()) metrics::describe(page, *meter.rates());
  };
  process.pages->serving(
      describe, [&view] { return page_of(view, refresh_seconds); },
      [&view, &meter, &fleet, &controller] {
        codec::Json json{{"status", json_of(view)}, {"placement", placement_json(fleet, controller.status())}};
        if (meter.rates()) json["costs"] = json_of(*meter.rates());
        return json;
      });
  print_server_line({{"ready", true}, {"metrics", process.pages->address()}});
  ServerRole role(process, "controller", flags.name);
  shipping.start();
  co_await process.stop.asked().wait();
  process.pages->draining();
  TaskScope stopping;
  co_await spawn_and_wait(process.loop, stopping, watch.stop(), std::chrono::seconds(2));
  co_await controller.stop();
  co_await role.end();
  process.pages.reset();  // they show what ends here
  co_return ExitCode::ok;
}

Result<ExitCode> run_controller(const ControllerFlags& flags, const Startup& startup) {
  ZEF_TRY_ASSIGN(const auto& logs, startup.open_logs(flags.log, {"controller", flags.name}));
  ZEF_TRY_ASSIGN(auto& options, options_of(flags));
  ControllerProcess process;
  ZEF_TRY_SET(process.prices, flags.prices.open(flags.store.url));
  // A dry run may be outside the cluster.
  ZEF_TRY_SET(process.driver, open_driver(process.loop, flags.workers_file, startup.dry_run ? "" : flags.stateful_set));
  if (!process.driver) process.driver = std::make_unique<controller::FixedDriver>(options.autoscaling.min);
  ZEF_TRY(process.join_validator(flags.tls, flags.name));
  ZEF_TRY_SET(process.network, NetworkAccess::open(process.loop, flags.genesis, flags.network));
  ZEF_TRY(check_rollback_protection(flags.anchor, flags.store.url, flags.accept_rollback_risk));
  if (startup.dry_run) return ExitCode::ok;
  ZEF_TRY(process.open_store(flags.store, flags.anchor));
  ZEF_TRY(process.open_metrics(flags.metrics, "controller", flags.name, /*needs_store=*/false));
  LogShipping shipping(*logs, process.loop, process.rng, process.store->store());
  return run_flow(process.loop, shipping.around(serve_controller(process, std::move(options), flags, shipping)));
}

void add_time(CLI::App& app, const char* name, Duration& time, const char* what) {
  add_duration(app, name, time, 10, 86'400'000, what);
}

}  // namespace

void add_controller_commands(Program& program) {
  auto [app, flags] = add_server(
      program, "controller",
      "Run a controller, which handles a validator's failover and autoscaling. Additional controllers are standbys",
      run_controller);
  add_tls_option(app, flags.tls);
  app.add_option("--name", flags.name,
                 "Name of this process, which selects NAME.pem and NAME.key in the --tls directory");
  add_anchor_option(app, flags.anchor);
  add_rollback_risk_flag(app, flags.accept_rollback_risk);
  add_known_conflicts_option(app, flags.known_conflicts);
  controller::AutoscalingPolicy& policy = flags.options.autoscaling;
  add_ranged(app, "--workers-min", policy.min, 1, 1024, "Minimum number of workers that the autoscaler keeps");
  add_ranged(app, "--workers-max", policy.max, 1, 1024, "Maximum number of workers that the autoscaler starts");
  app.add_option(
      "--workers-file", flags.workers_file,
      "File in which the controller writes the desired number of workers, for a local process supervisor to follow");
  app.add_option("--stateful-set", flags.stateful_set,
                 "Name of the workers' StatefulSet, which the controller scales in its own Kubernetes cluster");
  app.add_flag("--pool", flags.options.pool,
               "The workers are a pool ('zef worker --name auto') that a platform starts and stops. The controller "
               "only fails over and balances shards, and ignores the autoscaling flags");
  add_time(app, "--stall-ms", flags.options.failure_detector.stall,
           "Time in milliseconds without a response after which a worker is considered failed. One whose host refuses "
           "connections fails over at once");
  add_time(app, "--report-ms", flags.report_every,
           "Interval in milliseconds between requests for the workers' load reports");
  add_time(app, "--tick-ms", flags.options.tick_every,
           "Interval in milliseconds between checks for failovers and shard moves to start");
  add_time(app, "--lease-ms", flags.options.lease_every,
           "Interval in milliseconds between checks of the leader lease, which expires after 5 s");
  add_time(app, "--law-ms", flags.options.autoscale_every, "Interval in milliseconds between autoscaling decisions");
  app.add_option("--target", policy.target,
                 "Utilisation, from 0 to 1, that the autoscaler aims for when it adds workers");
  app.add_option("--up-above", policy.up_above, "Add workers when utilisation, from 0 to 1, stays above this value");
  app.add_option("--down-below", policy.down_below,
                 "Remove a worker when utilisation, from 0 to 1, would stay below this value without that worker");
  add_time(app, "--up-after-ms", policy.up_after,
           "Time in milliseconds for which utilisation must exceed --up-above before workers are added");
  add_time(app, "--cool-down-ms", policy.cool_down, "Minimum time in milliseconds between scaling steps");
  add_time(app, "--down-window-ms", policy.down_window,
           "Length in milliseconds of the window whose peak load decides whether a worker is removed");
  add_time(app, "--down-every-ms", policy.down_every, "Minimum time in milliseconds between removals of workers");
  app.add_option("--genesis", flags.genesis,
                 "Genesis file of the network. With --network, the controller probes all validators, fetches what its "
                 "own validator has missed, and exports the zef_network metrics");
  app.add_option("--network", flags.network,
                 "Path of network.json, which lists the validators' addresses. Needs --genesis");
  flags.healing.add_to(app);
  flags.prices.add_to(app);
  flags.add_to(app);
}

}  // namespace zef::cli
