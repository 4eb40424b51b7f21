// Thread rule: the main thread: the clients of the load live in this process, the validator in others.
#include "drills/commands.h"

#include "drills/drill_stage.h"
#include "ledger/checkpoints/checkpoint.h"

namespace zef::drills {

using namespace terminal;

namespace {

// S3 Standard, us-east-1: dollars for a PUT or LIST, and for a GET (aws.amazon.com/s3/pricing).
constexpr double dollars_per_put = 0.005 / 1000;
constexpr double dollars_per_get = 0.0004 / 1000;
constexpr double as_much_as_possible = 1e9;

struct CostFlags : DrillFlags {
  std::vector<double> rates{100, 1000, 0};
  std::uint64_t seconds = 10;
  std::uint64_t warm_up = 3;
  double flushes_per_second = 40;
};

double per_thousand(std::uint64_t count, std::uint64_t operations) {
  return static_cast<double>(count) * 1000 / static_cast<double>(std::max<std::uint64_t>(operations, 1));
}

// Counters of the validator since it started.
struct CostCounters {
  std::uint64_t operations, workers_us, balancer_us;
  std::vector<ledger::peer::StoreUsage> workers;
};
Task<Result<CostCounters>> read_counters(DrillStage& stage) {
  ZEF_CO_TRY(co_await stage.fleet().refresh());
  CostCounters counters{stage.load->acknowledged(), stage.network->usage(localnet::ProcessKind::worker).cpu_us,
                        stage.network->usage(localnet::ProcessKind::balancer).cpu_us};
  for (const controller::FleetMember& member : stage.fleet().members())
    if (member.report) counters.workers.push_back(member.report->store);
  co_return counters;
}

Task<Result<ResultRow>> measure_at(DrillStage& stage, const CostFlags& flags, double rate) {
  stage.load->pace().set_rate(rate > 0 ? rate : as_much_as_possible);
  co_await sleep_for(stage.loop, std::chrono::seconds(flags.warm_up));
  ZEF_CO_TRY_ASSIGN(const auto& before, co_await read_counters(stage));
  const MonotonicTime began = stage.loop.now();
  (void)stage.load->take_latencies();
  co_await sleep_for(stage.loop, std::chrono::seconds(flags.seconds));
  ZEF_CO_TRY_ASSIGN(const auto& after, co_await read_counters(stage));
  const Latencies latencies = stage.load->take_latencies();
  const double seconds = seconds_since(stage.loop, began);
  const std::uint64_t operations = after.operations - before.operations;
  using Use = ledger::peer::StoreUsage;
  const auto used = [&](std::uint64_t Use::* counter) {
    std::uint64_t count = 0;
    for (const Use& one : after.workers) count += one.*counter;
    for (const Use& one : before.workers) count -= one.*counter;
    return count;
  };
  const auto each = [&](std::uint64_t Use::* counter) { return per_thousand(used(counter), operations); };
  const auto per_second = [&](std::uint64_t count) { return static_cast<double>(count) / seconds; };
  const double dollars = (each(&Use::puts) + each(&Use::lists)) * dollars_per_put + each(&Use::gets) * dollars_per_get;
  co_return ResultRow{{"asked_per_second", rate},
                      {"operations_per_second", per_second(operations), "operations/s", 0},
                      {"puts_per_second_and_worker", per_second(used(&Use::puts)) / static_cast<double>(flags.workers),
                       "PUTs/s per worker"},
                      {"puts_per_1000", each(&Use::puts), "PUTs"},
                      {"gets_per_1000", each(&Use::gets), "GETs"},
                      {"lists_per_1000", each(&Use::lists), "LISTs"},
                      {"deletes_per_1000", each(&Use::deletes)},
                      {"bytes_written_per_1000", each(&Use::bytes_written), "KB written", 0, 1000},
                      {"bytes_read_per_1000", each(&Use::bytes_read), "KB read", 0, 1000},
                      {"dollars_per_million", dollars * 1000, "$ per million", 2},
                      {"p50_ms", in_ms(latencies.quantile(0.5)), "p50 ms"},
                      {"p99_ms", in_ms(latencies.quantile(0.99)), "p99 ms"},
                      {"cores", per_second(after.workers_us - before.workers_us) / 1e6, "cores", 2},
                      {"balancer_cores", per_second(after.balancer_us - before.balancer_us) / 1e6}};
}

struct CostReport {
  std::vector<ResultRow> costs;
  costs::Usage all;              // by all processes, from their start to their end
  std::uint64_t book_bytes = 0;  // retained permanently
};

Task<Result<CostReport>> measure_cost(DrillStage& stage, const CostFlags& flags) {
  ZEF_CO_TRY(co_await stage.start());
  stage.load->pace().start();
  CostReport report;
  for (const double rate : flags.rates)
    ZEF_CO_TRY_SET(report.costs.emplace_back(), co_await measure_at(stage, flags, rate));
  co_await stage.finish();
  ZEF_CO_TRY_ASSIGN(const auto& known, co_await costs::read_registry(stage.store()));
  for (const costs::UsagePeriod& period : known.history) report.all += period.used;
  ZEF_CO_TRY_SET(report.book_bytes, co_await ledger::measure_books(stage.store()));
  co_return report;
}

void print_costs(const CostFlags& flags, const CostReport& report, const DrillFindings& found) {
  const double kept = per_thousand(report.book_bytes, report.all.operations);
  const double sent = per_thousand(report.all.bytes_sent, report.all.operations);
  if (flags.json)
    return print_json({{"workers", flags.workers},
                       {"flush_delay_ms", *flags.flush_delay_ms},
                       {"flushes_per_second_max", flags.flushes_per_second},
                       {"costs", rows_json(report.costs)},
                       {"operations", report.all.operations},
                       {"requests", report.all.puts + report.all.gets + report.all.lists + report.all.deletes},
                       {"kept_bytes_per_1000", kept},
                       {"bytes_sent_per_1000", sent},
                       {"lost", found.lost},
                       {"client_errors", found.errors},
                       {"supply_ok", found.supply_ok}});
  print_out(
      fmt::format("one validator with {} workers; WAL flush delay {} ms, at most {} flushes per second\n"
                  "requests and bytes are per 1,000 operations\n\n{}\n"
                  "{:.0f} KB retained in the store, {:.0f} KB sent to clients\n"
                  "requests at the list prices of S3 Standard, us-east-1; supply exact: {}\n",
                  flags.workers, *flags.flush_delay_ms, flags.flushes_per_second, rows_text(report.costs), kept / 1000,
                  sent / 1000, found.supply_ok ? "yes" : "NO"));
}

Result<ExitCode> bench_cost(const CostFlags& flags) {
  DrillStage stage(flags);
  ZEF_TRY(stage.prepare(flags.workers, {"--flushes-per-second", fmt::format("{}", flags.flushes_per_second)}, {}));
  ZEF_TRY_ASSIGN(const auto& report, stage.run(measure_cost(stage, flags)));
  const DrillFindings& found = stage.report.found;
  print_costs(flags, report, found);
  if (found.errors > 0) print_err(fmt::format("{} errors; first error: {}\n", found.errors, found.first_error));
  return found.supply_ok && found.lost == 0 && found.errors == 0 ? ExitCode::ok : ExitCode::failed;
}

}  // namespace

void add_bench_cost_command(Program& program, CLI::App& bench) {
  auto [app, flags] =
      add_command(program, bench, "cost",
                  "Measure the object store requests of one validator per operation, and their price", bench_cost);
  flags.workers = 1;
  flags.accounts = 1024;
  flags.flush_delay_ms = 25;
  add_store_option(app, flags.store);
  add_ranged(app, "--workers", flags.workers, 1, 64, "Number of workers of the validator");
  add_ranged(app, "--accounts", flags.accounts, 2, 100'000, "Number of paying accounts, each acting as one client");
  add_ranged(app, "--rates", flags.rates, 0.0, 1e6,
             "Comma-separated loads to measure in turn, in operations per second. 0: as fast as possible")
      ->delimiter(',');
  add_ranged(app, "--seconds", flags.seconds, 1, 86'400, "Duration of each measurement, in seconds");
  add_ranged(app, "--warm-up", flags.warm_up, 0, 3600,
             "Duration of the load before each measurement starts, in seconds. 0: no warm-up");
  add_ranged(app, "--flush-delay-ms", *flags.flush_delay_ms, 0, 10'000,
             "Time for which a worker batches WAL records, in milliseconds. 0: write at once");
  app.add_option("--flushes-per-second", flags.flushes_per_second,
                 "Maximum WAL writes per second and worker. 0: no limit")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  add_json_flag(app, flags.json);
}

}  // namespace zef::drills
