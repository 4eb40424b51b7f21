// `zef_measure bench scale`: flags, repetition and output. measurements/scale_cost.h has the method. Thread rule: the main thread.
#include <algorithm>
#include <map>

#include "base/log.h"
#include "crypto/verify_path.h"
#include "demo/testbed.h"
#include "measurements/commands.h"
#include "measurements/scale_cost.h"

namespace zef::measurements {

using namespace demo;
using namespace terminal;

namespace {

struct ScaleFlags {
  std::vector<std::size_t> workers{1, 2, 4, 8, 16};
  std::vector<std::size_t> in_flight{4, 64, 500};
  std::vector<std::size_t> validators{4, 7, 16, 31};
  std::size_t rounds = 4;
  std::size_t repeats = 1;
  bool json = false;
};

struct ScaleReport {
  double put_us = 0;
  std::map<ScalePoint, ScaleCounters> medians;
  [[nodiscard]] double cost_us(const ScaleCounters& each) const { return each.cpu_us + each.puts * put_us; }
};

// One table. Each row is compared with the first one of its group.
using ScaleGroups = std::vector<std::vector<ScalePoint>>;

ScaleGroups groups_by_workers(const ScaleFlags& flags) {
  ScaleGroups groups;
  for (const std::size_t in_flight : flags.in_flight) {
    std::vector<ScalePoint>& group = groups.emplace_back();
    for (const std::size_t workers : flags.workers) group.push_back({flags.validators.front(), workers, in_flight});
  }
  return groups;
}

ScaleGroups groups_by_committee(const ScaleFlags& flags) {
  ScaleGroups groups(1);
  for (const std::size_t validators : flags.validators)
    groups[0].push_back({validators, flags.workers.front(), std::ranges::max(flags.in_flight)});
  return groups;
}

// Each repetition measures all points, so that a slow period of the machine does not fall on one of them.
Result<ScaleReport> measure_scale(const ScaleContext& context, const ScaleFlags& flags) {
  std::map<ScalePoint, std::vector<ScaleCounters>> runs;
  for (const ScaleGroups& groups : {groups_by_workers(flags), groups_by_committee(flags)})
    for (const auto& group : groups)
      for (const ScalePoint& point : group) runs[point];
  ScaleReport report;
  ZEF_TRY_SET(report.put_us, measure_put_cost(context));
  Progress progress(context.loop, "measurements made");
  std::uint64_t done = 0;
  for (std::size_t repeat = 0; repeat < flags.repeats; ++repeat) {
    for (auto& [point, results] : runs) {
      ZEF_TRY_SET(results.emplace_back(), measure_scale_point(context, point));
      progress.update(++done, runs.size() * flags.repeats);
    }
  }
  for (auto& [point, results] : runs) {
    std::ranges::sort(results, {}, [&](const ScaleCounters& each) { return report.cost_us(each); });
    report.medians[point] = results[results.size() / 2];
  }
  return report;
}

ResultRow scale_row(const ScaleReport& report, const ScalePoint& point, const ScalePoint& first) {
  const ScaleCounters& each = report.medians.at(point);
  return {{"validators", static_cast<double>(point.validators), "validators", 0},
          {"workers", static_cast<double>(point.workers), "workers", 0},
          {"in_flight_per_worker", static_cast<double>(point.in_flight), "in flight", 0},
          {"cpu_us", report.cost_us(each), "CPU us", 1},
          {"ratio", report.cost_us(each) / report.cost_us(report.medians.at(first)), "ratio", 2},
          {"worker_cpu_us", each.cpu_us, "workers us", 1},
          {"store_cpu_us", each.puts * report.put_us, "store us", 1},
          {"signatures_verified", each.signatures_verified, "signatures", 3},
          {"client_messages", each.queries, "queries", 2},
          {"peer_messages", each.peer_messages, "peer messages", 4},
          {"ticks", each.ticks, "ticks", 4},
          {"puts", each.puts, "PUTs", 4}};
}

// The JSON has the precision of the table.
std::vector<ResultRow> scale_rows(const ScaleReport& report, const ScaleGroups& groups) {
  std::vector<ResultRow> rows;
  for (const auto& group : groups)
    for (const ScalePoint& point : group)
      for (ResultCell& cell : rows.emplace_back(scale_row(report, point, group.front())))
        cell.value = codec::Json::parse(fixed(cell.value.get<double>(), cell.decimals));
  return rows;
}

Result<void> bench_scale(const ScaleFlags& flags) {
  log::set_level(log::Level::warning);  // each worker would announce its start
  net::Loop loop;
  net::SystemRng rng;
  StopSignals stop(loop);
  ZEF_TRY_ASSIGN(const auto& scratch, localnet::ScratchDirectory::make("bench"));
  const ScaleContext context{loop, rng, scratch->path(), flags.rounds, [&stop] { return stop.asked().is_set(); }};
  ZEF_TRY_ASSIGN(const auto& report, measure_scale(context, flags));
  const auto workers = scale_rows(report, groups_by_workers(flags));
  const auto committees = scale_rows(report, groups_by_committee(flags));
  const std::string path(name_of(zef_verify_path()));
  if (flags.json) {
    print_json({{"verify_path", path},
                {"repeats", flags.repeats},
                {"put_cpu_us", rounded(report.put_us)},
                {"by_workers", rows_json(workers)},
                {"by_committee", rows_json(committees)}});
    return {};
  }
  print_out(fmt::format(
      "cost per transfer for one validator; transfers in flight are per worker; median of {}; {}\n\n{}\n{}\n"
      "method: the workers share one thread and run in virtual time, as if each had its own core\n"
      "store: PUTs times {:.0f} us, the CPU time of a WAL write to a local directory\n"
      "not included: balancers, thread wake-ups, checkpoints, fee payouts; 'zef bench' includes them\n",
      flags.repeats, path, rows_text(workers), rows_text(committees), report.put_us));
  return {};
}

}  // namespace

void add_bench_scale_command(Program& program, CLI::App& bench) {
  auto [app, flags] =
      add_command(program, bench, "scale",
                  "Measure the cost of a transfer by number of workers, load and committee size", bench_scale);
  add_ranged(app, "--workers", flags.workers, 1, 16,
             "Comma-separated numbers of workers. Committees are compared at the first number")
      ->delimiter(',');
  add_ranged(app, "--in-flight", flags.in_flight, 1, 2000,
             "Comma-separated loads, in transfers in flight per worker. Committees are compared at the highest load")
      ->delimiter(',');
  add_ranged(app, "--validators", flags.validators, 1, 100,
             "Comma-separated committee sizes. Numbers of workers are compared at the first size")
      ->delimiter(',');
  add_ranged(app, "--rounds", flags.rounds, 1, 1000,
             "Length of each measurement, as a multiple of all transfers in flight, or of 256 if that is more");
  add_ranged(app, "--repeats", flags.repeats, 1, 99, "Number of measurements of each row; the median is printed");
  add_json_flag(app, flags.json);
}

}  // namespace zef::measurements
