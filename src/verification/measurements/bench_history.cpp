// Thread rule: the main thread: the clients live in this process, the worker in another one, whose memory is measured.
#include "measurements/commands.h"

#include "daemon/process_usage.h"
#include "demo/testbed.h"
#include "ledger/objects/parallel.h"
#include "measurements/made_transfers.h"
#include "net/rpc.h"
#include "protocol/messages.h"

namespace zef::measurements {

using namespace demo;
using namespace terminal;
using namespace localnet;

namespace {

constexpr std::size_t history_validators = 4;
constexpr std::size_t history_vote_batch = 64;
constexpr std::size_t part_accounts = 256;  // that pay together
constexpr std::size_t parts_at_a_time = 8;
constexpr Duration call_time_max = std::chrono::seconds(60);
constexpr Duration replay_time_max = std::chrono::minutes(5);

struct HistoryFlags {
  std::uint64_t operations = 200'000;
  std::uint64_t accounts = 2048;
  std::uint64_t steps = 5;
  std::uint64_t chain = 1;
  std::uint64_t checkpoint_every_ms = 30'000;
  std::string store;
  bool json = false;
};

// The worker's usage after a number of operations.
struct Step {
  std::uint64_t operations = 0;
  std::uint64_t busy_bytes = 0;     // memory of the worker under load
  std::uint64_t resting_bytes = 0;  // once everything is saved
  double cpu_us = 0;                // of the worker, for each operation
  std::optional<double> start_ms;   // restart time after SIGKILL
};

struct HistoryStage : Testbed {
  explicit HistoryStage(const HistoryFlags& given) : flags(given) {}
  const HistoryFlags& flags;
  std::unique_ptr<MadeTransfers> transfers;
  std::unique_ptr<net::RpcClient> worker;
  std::uint64_t operations = 0;
};

ProcessView worker_of(const HistoryStage& stage) { return stage.network->validators().front().workers.front(); }

void connect(HistoryStage& stage) {
  const auto address = net::parse_address(worker_of(stage).address);
  ZEF_CHECK(address);
  stage.worker = std::make_unique<net::RpcClient>(stage.loop, *stage.tcp, *address);
}

template <class Expected>
Task<Result<void>> ask(HistoryStage& stage, Bytes query) {
  ZEF_CO_TRY_ASSIGN(const auto& answer, co_await stage.worker->call(std::move(query), call_time_max));
  const auto decoded = codec::decode<protocol::Answer>(answer);
  if (decoded && std::holds_alternative<Expected>(*decoded)) co_return Result<void>{};
  const auto* refused = decoded ? std::get_if<protocol::Refused>(&*decoded) : nullptr;
  co_return fail(ErrorKind::refused, "the worker refused a transfer: " +
                                         (refused ? protocol::describe(refused->why) : "unexpected response"));
}

// Transfers of each account of this part: the votes first, then the certificates; of chains the certificates only.
Task<Result<void>> pay(HistoryStage& stage, std::size_t from) {
  const std::size_t count = std::min<std::size_t>(part_accounts, stage.flags.accounts - from);
  MadeTransfers::Part part = stage.transfers->next(from, count, stage.flags.chain);
  const auto prepare = [&](std::size_t i) {
    return ask<protocol::SignedRoundVote>(stage, std::move(part.attempts[i]));
  };
  const auto vote = [&](std::size_t i) { return ask<protocol::Voted>(stage, std::move(part.releases[i])); };
  const auto execute = [&](std::size_t i) {
    return ask<protocol::SignedAccountState>(stage, std::move(part.proofs[i]));
  };
  ZEF_CO_TRY(co_await ledger::run_until_error(stage.loop, part.attempts.size(), count, prepare));
  ZEF_CO_TRY(co_await ledger::run_until_error(stage.loop, part.releases.size(), count, vote));
  stage.operations += part.transfers;
  co_return co_await ledger::run_until_error(stage.loop, count, count, execute);
}

// The accounts pay in turn, until the worker has executed `until` operations in total.
Task<Result<Step>> run_step(HistoryStage& stage, std::uint64_t until, Progress& progress) {
  const std::uint64_t before = stage.operations;
  const std::uint64_t cpu = stage.network->usage(ProcessKind::worker).cpu_us;
  Step step;
  while (stage.operations < until) {
    const std::size_t parts = (stage.flags.accounts + part_accounts - 1) / part_accounts;
    ZEF_CO_TRY(co_await ledger::run_until_error(stage.loop, parts, parts_at_a_time,
                                                [&](std::size_t i) { return pay(stage, i * part_accounts); }));
    step.busy_bytes = std::max(step.busy_bytes, daemon::memory_bytes(worker_of(stage).pid));
    progress.update(stage.operations, stage.flags.operations);
  }
  step.operations = stage.operations;
  step.cpu_us = static_cast<double>(stage.network->usage(ProcessKind::worker).cpu_us - cpu) /
                static_cast<double>(stage.operations - before);
  // Each group is saved once in that time. The allocator gives back what was not needed for 10 s.
  co_await sleep_for(stage.loop, std::chrono::milliseconds(stage.flags.checkpoint_every_ms) + std::chrono::seconds(15));
  step.resting_bytes = daemon::memory_bytes(worker_of(stage).pid);
  co_return step;
}

Task<Result<double>> restart(HistoryStage& stage) {
  stage.worker.reset();
  stage.network->kill_worker(0, 0, SIGKILL);
  const pid_t before = worker_of(stage).pid;
  while (worker_of(stage).pid == before || worker_of(stage).pid < 0)
    co_await sleep_for(stage.loop, std::chrono::milliseconds(1));
  const MonotonicTime began = stage.loop.now();
  if (!co_await stage.network->wait_until_serving(replay_time_max))
    co_return fail(ErrorKind::unavailable, "the worker did not restart; see its log");
  const double ms = in_ms(stage.loop.now() - began);
  connect(stage);
  co_return ms;
}

Task<Result<std::vector<Step>>> measure_history(HistoryStage& stage) {
  ZEF_CO_TRY(co_await stage.network->start_validator(0));
  connect(stage);
  std::vector<Step> steps;
  Progress progress(stage.loop, "operations executed");
  for (std::uint64_t i = 1; i <= stage.flags.steps; ++i) {
    ZEF_CO_TRY_ASSIGN(auto& step, co_await run_step(stage, stage.flags.operations * i / stage.flags.steps, progress));
    if (i == 1 || i == stage.flags.steps) ZEF_CO_TRY_SET(step.start_ms, co_await restart(stage));
    steps.push_back(step);
  }
  co_await stage.network->stop();
  co_return steps;
}

void print_steps(const HistoryFlags& flags, const std::vector<Step>& steps) {
  constexpr double mb = 1e6;
  codec::Json rows = codec::Json::array();
  TextTable table({{"operations", true},
                   {"memory under load, MB", true},
                   {"memory idle, MB", true},
                   {"CPU us per operation", true},
                   {"restart after SIGKILL, ms", true}});
  for (const Step& step : steps) {
    rows.push_back({{"operations", step.operations},
                    {"memory_busy_bytes", step.busy_bytes},
                    {"memory_resting_bytes", step.resting_bytes},
                    {"worker_cpu_us_per_operation", step.cpu_us}});
    if (step.start_ms) rows.back()["start_ms"] = *step.start_ms;
    table.add({grouped(step.operations), fixed(static_cast<double>(step.busy_bytes) / mb, 0),
               fixed(static_cast<double>(step.resting_bytes) / mb, 0), fixed(step.cpu_us, 0),
               step.start_ms ? fixed(*step.start_ms, 0) : ""});
  }
  if (flags.json) return print_json({{"accounts", flags.accounts}, {"steps", std::move(rows)}});
  print_out(fmt::format("one worker with {} accounts\n\n{}", grouped(flags.accounts), table.text()));
}

Result<ExitCode> bench_history(const HistoryFlags& flags) {
  HistoryStage stage(flags);
  // Garbage is deleted early, because the WAL of millions of operations is large.
  ZEF_TRY(stage.open("bench", {.validators = history_validators,
                               .workers = 1,
                               .accounts = flags.accounts,
                               .store = flags.store,
                               .checkpoint_every_ms = flags.checkpoint_every_ms,
                               .wallet = false,
                               .worker_flags = {"--garbage-grace-s", "60"}}));
  ZEF_TRY_ASSIGN(auto& voters, stage.cosigner_keys());
  stage.transfers = std::make_unique<MadeTransfers>(
      stage.network->network(), MadeTransfers::Keys{stage.network->account_keys(), std::move(voters)},
      history_vote_batch);
  ZEF_TRY_ASSIGN(const auto& steps, stage.run(measure_history(stage)));
  print_steps(flags, steps);
  return ExitCode::ok;
}

}  // namespace

void add_bench_history_command(Program& program, CLI::App& bench) {
  auto [app, flags] = add_command(program, bench, "past",
                                  "Measure a worker's memory and restart time as its history grows", bench_history);
  add_ranged(app, "--operations", flags.operations, 1, 1'000'000'000, "Minimum number of transfers to execute");
  add_ranged(app, "--accounts", flags.accounts, 16, 1'000'000, "Number of accounts, which pay in turn");
  add_ranged(app, "--steps", flags.steps, 1, 1000, "Number of memory measurements, spread evenly over the run");
  add_ranged(app, "--chain", flags.chain, 1, 256,
             "Transfers per account under one certificate. Above 1, voting is skipped, as when a validator catches up, "
             "which is about ten times faster");
  add_ranged(app, "--checkpoint-every-ms", flags.checkpoint_every_ms, 100, 3'600'000,
             "Interval between checkpoints of each shard, in milliseconds");
  add_store_option(app, flags.store);
  add_json_flag(app, flags.json);
}

}  // namespace zef::measurements
