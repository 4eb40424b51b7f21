#include "drills/bench.h"

#include <fmt/format.h>

#include "drills/core_cost.h"
#include "drills/testbed.h"
#include "worker/stages.h"

namespace zef::drills {

using namespace terminal;

namespace {

codec::Json as_json(const CoreBenchResult& result) {
  codec::Json stages = codec::Json::object();
  for (const auto& [stage, us] : result.stages_us) stages[stage] = rounded(us);
  return {{"transfers", result.transfers},
          {"vote_batch", result.vote_batch},
          {"cpu_us_per_transfer", rounded(result.cpu_us_per_transfer)},
          {"signer_us_per_transfer", rounded(result.signer_us_per_transfer)},
          {"libsodium_verify_us", rounded(result.libsodium_verify_us)},
          {"verify_many_us", rounded(result.verify_many_us)},
          {"libsodium_verifications_per_transfer", rounded(result.libsodium_verifications_per_transfer)},
          {"verify_many_per_transfer", rounded(result.cpu_us_per_transfer / result.verify_many_us)},
          {"stages_us", stages},
          {"log_bytes_per_transfer", rounded(result.log_bytes_per_transfer)},
          {"bytes_per_account", rounded(result.bytes_per_account)}};
}

struct Flags {
  CoreBenchOptions options;
  std::vector<std::size_t> vote_batches{64, 1};
  bool json = false;
};

Result<ExitCode> bench_core(Flags flags) {
  codec::Json runs = codec::Json::array();
  Table table({{"vote batch", true},
               {"CPU us per transfer", true},
               {"of which signer", true},
               {"libsodium verification, us", true},
               {"libsodium verifications per transfer", true},
               {"batched verification (64), us", true},
               {"WAL bytes per transfer", true},
               {"bytes per idle account", true}});
  std::vector<Table::Column> columns{{"vote batch (us per stage)", true}};
  for (std::size_t stage = 1; stage < worker::stage_names.size(); ++stage)
    columns.push_back({std::string(worker::stage_names[stage]), true});
  Table stages(columns);
  for (const std::size_t batch : flags.vote_batches) {
    flags.options.vote_batch = batch;
    ZEF_TRY_ASSIGN(const auto& result, run_core_bench(flags.options));
    runs.push_back(as_json(result));
    std::vector<std::string> row{std::to_string(batch)};
    for (const auto& [stage, us] : result.stages_us) row.push_back(fixed(us, 1));
    stages.add(row);
    table.add({std::to_string(batch), fixed(result.cpu_us_per_transfer, 1), fixed(result.signer_us_per_transfer, 1),
               fixed(result.libsodium_verify_us, 1), fixed(result.libsodium_verifications_per_transfer, 2),
               fixed(result.verify_many_us, 1), fixed(result.log_bytes_per_transfer, 0),
               fixed(result.bytes_per_account, 0)});
  }
  // The first batch size stands at the top level; all of them in "runs".
  codec::Json json = runs.front();
  json["runs"] = runs;
  flags.json ? print_json(json) : print_out(table.text() + "\n" + stages.text());
  return ExitCode::ok;
}

}  // namespace

void add_bench_core_command(Program& program, CLI::App& bench) {
  const auto flags = std::make_shared<Flags>();
  CLI::App& app = add_command(program, bench, "core",
                              "Measure the CPU time of one transfer in one worker, in process and on one core",
                              [flags] { return bench_core(*flags); });
  add_number(app, "--accounts", flags->options.accounts, 16, 1'000'000,
             "Number of accounts; each makes one transfer per round");
  add_number(app, "--rounds", flags->options.rounds, 2, 1000, "Number of rounds; the first is a warm-up");
  add_number(app, "--turn", flags->options.tick_size, 2, 65536, "Number of messages per worker tick");
  add_number(app, "--vote-batches", flags->vote_batches, 1, 65536,
             "Number of votes that another validator signs together; one run per value");
  add_number(app, "--idle-accounts", flags->options.idle_accounts, 1000, 100'000'000,
             "Number of idle accounts created to measure memory per account");
  app.add_flag("--signer", flags->options.signer,
               "Keep the worker's key in a signer process, and include its CPU time");
  add_json_flag(app, flags->json);
}

}  // namespace zef::drills
