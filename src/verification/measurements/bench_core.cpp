#include "measurements/commands.h"

#include "demo/testbed.h"
#include "measurements/core_cost.h"

namespace zef::measurements {

using namespace demo;
using namespace terminal;

namespace {

struct Flags {
  CoreBenchOptions options;
  std::vector<std::size_t> vote_batches{64, 1};
  bool json = false;
};

Result<ExitCode> bench_core(const Flags& flags) {
  std::vector<ResultRow> rows, stages;
  for (CoreBenchOptions options = flags.options; const std::size_t batch : flags.vote_batches) {
    options.vote_batch = batch;
    ZEF_TRY_SET(rows.emplace_back(), run_core_bench(options));
  }
  const codec::Json runs = rows_json(rows);
  for (const codec::Json& run : runs) {
    stages.emplace_back().push_back({"", run.at("vote_batch"), "vote batch (us per stage)", 0});
    for (const auto& [stage, us] : run.at("stages_us").items()) stages.back().push_back({"", us, stage});
  }
  // The top level repeats the first run.
  codec::Json json = runs.front();
  json["runs"] = runs;
  flags.json ? print_json(json) : print_out(rows_text(rows) + "\n" + rows_text(stages));
  return ExitCode::ok;
}

}  // namespace

void add_bench_core_command(Program& program, CLI::App& bench) {
  auto [app, flags] =
      add_command(program, bench, "core",
                  "Measure the CPU time of one transfer in one worker, in process and on one core", bench_core);
  add_ranged(app, "--accounts", flags.options.accounts, 16, 1'000'000,
             "Number of accounts; each makes one transfer per round");
  add_ranged(app, "--rounds", flags.options.rounds, 2, 1000, "Number of rounds; the first is a warm-up");
  add_ranged(app, "--turn", flags.options.tick_size, 2, 65536, "Number of messages per worker tick");
  add_ranged(app, "--vote-batches", flags.vote_batches, 1, 65536,
             "Number of votes that another validator signs together; one run per value");
  add_ranged(app, "--idle-accounts", flags.options.idle_accounts, 1000, 100'000'000,
             "Number of idle accounts created to measure memory per account");
  app.add_flag("--signer", flags.options.signer, "Keep the worker's key in a signer process, and include its CPU time");
  add_json_flag(app, flags.json);
}

}  // namespace zef::measurements
