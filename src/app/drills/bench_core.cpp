#include "drills/bench_core.h"

#include <fmt/format.h>

#include <cmath>

#include "drills/core_cost.h"
#include "worker/stages.h"

namespace zef::drills {

using namespace terminal;

namespace {

codec::Json as_json(const CoreBenchResult& result) {
  const auto rounded = [](double value) { return std::round(value * 100) / 100; };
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
  Table table({{"votes in batches of", true},
               {"CPU us per transfer", true},
               {"of it in the signer", true},
               {"one libsodium verification, us", true},
               {"libsodium verifications per transfer", true},
               {"one of 64 together, us", true},
               {"log bytes per transfer", true},
               {"bytes per idle account", true}});
  std::vector<Table::Column> columns{{"us by stage, votes in batches of", true}};
  for (std::size_t stage = 1; stage < worker::stage_names.size(); ++stage)
    columns.push_back({std::string(worker::stage_names[stage]), true});
  Table stages(columns);
  for (const std::size_t batch : flags.vote_batches) {
    flags.options.vote_batch = batch;
    ZEF_TRY_ASSIGN(const auto& result, run_core_bench(flags.options));
    runs.push_back(as_json(result));
    std::vector<std::string> row{std::to_string(batch)};
    for (const auto& [stage, us] : result.stages_us) row.push_back(fmt::format("{:.1f}", us));
    stages.add(row);
    table.add({std::to_string(batch), fmt::format("{:.1f}", result.cpu_us_per_transfer),
               fmt::format("{:.1f}", result.signer_us_per_transfer), fmt::format("{:.1f}", result.libsodium_verify_us),
               fmt::format("{:.2f}", result.libsodium_verifications_per_transfer),
               fmt::format("{:.1f}", result.verify_many_us), fmt::format("{:.0f}", result.log_bytes_per_transfer),
               fmt::format("{:.0f}", result.bytes_per_account)});
  }
  if (!flags.json) {
    print_out(table.text() + "\n" + stages.text());
    return ExitCode::ok;
  }
  // The first batch size stands at the top level; all of them in "runs".
  codec::Json json = runs.front();
  json["runs"] = runs;
  print_json(json);
  return ExitCode::ok;
}

}  // namespace

void add_bench_core_command(Program& program, CLI::App& bench) {
  const auto flags = std::make_shared<Flags>();
  CLI::App& app =
      add_command(program, bench, "core", "cost of one transfer in one worker, in this process, on one core",
                  [flags] { return bench_core(*flags); });
  app.add_option("--accounts", flags->options.accounts, "accounts that transfer, each once a round")
      ->check(CLI::Range(16, 1'000'000));
  app.add_option("--rounds", flags->options.rounds, "rounds; the first is not counted")->check(CLI::Range(2, 1000));
  app.add_option("--turn", flags->options.turn, "messages in one turn of the worker")->check(CLI::Range(2, 65536));
  app.add_option("--vote-batches", flags->vote_batches, "votes under one signature of another validator")
      ->check(CLI::Range(1, 65536));
  app.add_option("--idle-accounts", flags->options.idle_accounts, "accounts made to measure their memory")
      ->check(CLI::Range(1000, 100'000'000));
  app.add_flag("--signer", flags->options.signer, "the worker's key is in a process of its own, whose time counts too");
  add_json_flag(app, flags->json);
}

}  // namespace zef::drills
