#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "controller/process_driver.h"
#include "drills/commands.h"
#include "drills/drill_stage.h"
#include "net/rpc.h"

namespace zef::drills {

using namespace terminal;
using namespace localnet;

namespace {

using ledger::WorkerId;
using protocol::ShardId;
using namespace std::chrono_literals;

constexpr Duration warm_up = 3s;
constexpr Duration calm_after = 3s;
constexpr std::size_t shards_per_move = 32;
constexpr double load_factor = 8;            // of the scale drill
constexpr double queries_per_operation = 2;  // an order and its certificate
constexpr double capacity_per_load = 3.2;    // one worker's capacity, relative to the normal load

// The index of the worker that owns the most shards, whose failure has the greatest effect.
std::size_t largest_worker(DrillStage& stage) {
  std::vector<std::size_t> shards;
  for (std::size_t i = 0; i < stage.flags.workers; ++i) {
    const auto member = stage.member(fmt::format("w{}", i));
    shards.push_back(member ? stage.shards_of(member->head.worker) : 0);
  }
  return static_cast<std::size_t>(std::ranges::max_element(shards) - shards.begin());
}

// ---- crash

Task<> crash(DrillStage& stage) {
  double longest = 0;
  for (std::uint64_t i = 0; i < stage.flags.times; ++i) {
    const std::size_t worker = largest_worker(stage);
    const auto victim = stage.member(fmt::format("w{}", worker));
    if (!victim) {
      stage.report.add_failure("no worker is running");
      break;
    }
    stage.report.note(fmt::format("killing w{} (SIGKILL)", worker));
    const MonotonicTime began = stage.loop.now();
    stage.network->kill_worker(0, worker, SIGKILL);
    const WorkerId id = victim->head.worker;
    const bool recovered =
        co_await stage.wait_until([&] { return stage.shards_of(id) == 0 && stage.orphans() == 0; }, 60s);
    longest = std::max(longest, seconds_since(stage.loop, began));
    stage.report.must(recovered, fmt::format("the shards of w{} did not fail over within a minute", worker));
    // Until it is back, so that all are there when the next one dies.
    stage.report.must(co_await stage.wait_until([&] { return stage.is_back(victim->head); },
                                                std::chrono::milliseconds(stage.flags.restart_after_ms) + 60s),
                      fmt::format("w{} did not restart", worker));
    co_await sleep_for(stage.loop, std::chrono::milliseconds(200 + stage.rng.below(1500)));
  }
  stage.report.results = {{"killed", stage.flags.times}, {"longest_recovery_s", longest}};
}

// ---- move

// Every shard goes to the next worker once.
Task<> move(DrillStage& stage) {
  std::vector<WorkerId> workers;
  for (std::size_t i = 0; i < stage.flags.workers; ++i)
    if (const auto member = stage.member(fmt::format("w{}", i))) workers.push_back(member->head.worker);
  const auto entries = stage.fleet().map().entries;
  std::size_t moved = 0;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    const WorkerId to = workers[(i + 1) % workers.size()];
    std::vector<ShardId> shards;
    for (std::size_t k = 0; k < entries.size(); ++k)
      if (entries[k].owner == workers[i]) shards.emplace_back(static_cast<std::uint16_t>(k));
    for (std::size_t at = 0; at < shards.size(); at += shards_per_move) {
      const std::size_t end = std::min(shards.size(), at + shards_per_move);
      const auto given = co_await stage.fleet().give(
          workers[i], to,
          {shards.begin() + static_cast<std::ptrdiff_t>(at), shards.begin() + static_cast<std::ptrdiff_t>(end)});
      if (!given) stage.report.add_failure(given.error().message);
    }
    stage.report.note(fmt::format("moved the shards of w{}", i));
  }
  // The controller moves shards as well; what counts is that each has another owner than before, or had.
  if (const auto read = co_await stage.fleet().owners(); !read) stage.report.add_failure(read.error().message);
  for (std::size_t i = 0; i < entries.size(); ++i) moved += stage.fleet().map().entries[i].epoch > entries[i].epoch;
  stage.report.must(moved == protocol::shard_count, fmt::format("{} of {} shards moved", moved, protocol::shard_count));
  stage.report.results = {{"shards_moved", moved}};
}

// ---- scale

Task<> scale(DrillStage& stage) {
  const std::filesystem::path file = stage.network->directory().worker_count_path(0);
  const auto wanted = [&] { return static_cast<std::size_t>(controller::read_worker_count(file).value_or(0)); };
  stage.report.note(fmt::format("load increased {:.0f}-fold", load_factor));
  stage.load->pace().set_rate(stage.flags.rate * load_factor);
  const MonotonicTime up = stage.loop.now();
  const bool autoscaler_wants = co_await stage.wait_until([&] { return wanted() > 1; }, 60s);
  stage.report.must(autoscaler_wants, "the autoscaler requested no additional worker within a minute");
  stage.report.note(fmt::format("the autoscaler requests {} workers", wanted()));
  const MonotonicTime wanted_at = stage.loop.now();
  stage.report.must(co_await stage.wait_until([&] { return stage.serving() > 1; }, 60s),
                    "no new worker was serving within a minute");
  const double first_serves = seconds_since(stage.loop, wanted_at);
  stage.report.must(co_await stage.wait_until([&] { return stage.serving() == stage.flags.workers; }, 120s),
                    fmt::format("fewer than {} workers were serving after two minutes", stage.flags.workers));
  const double grown = seconds_since(stage.loop, up);
  stage.report.note(fmt::format("{} workers are serving", stage.serving()));
  co_await sleep_for(stage.loop, calm_after);
  stage.report.note("load back to normal");
  stage.load->pace().set_rate(stage.flags.rate);
  const MonotonicTime down = stage.loop.now();
  stage.report.must(
      co_await stage.wait_until([&] { return stage.worker_processes() == 1 && stage.serving() == 1; }, 180s),
      "the validator did not scale down to one worker within three minutes");
  stage.report.results = {{"first_new_worker_serves_s", first_serves},
                          {"grown_after_s", grown},
                          {"shrunk_after_s", seconds_since(stage.loop, down)},
                          {"grown_to", stage.flags.workers}};
}

// ---- store-outage

Task<> store_outage(DrillStage& stage) {
  stage.report.note("pausing the store (SIGSTOP)");
  for (const int pid : stage.flags.store_pids)
    stage.report.must(::kill(pid, SIGSTOP) == 0, fmt::format("cannot pause process {}", pid));
  const std::uint64_t before = stage.load->acknowledged();
  co_await sleep_for(stage.loop, std::chrono::seconds(stage.flags.outage_s));
  const std::uint64_t meanwhile = stage.load->acknowledged() - before;
  for (const int pid : stage.flags.store_pids) (void)::kill(pid, SIGCONT);
  stage.report.note(
      fmt::format("the store is back; {} operations were acknowledged during the outage, and {} clients are waiting",
                  meanwhile, stage.load->waiting()));
  const std::uint64_t then = stage.load->acknowledged();
  stage.report.must(
      co_await stage.wait_until([&] { return stage.load->acknowledged() > then + stage.flags.accounts; }, 60s),
      "payments did not resume within a minute");
  stage.report.results = {{"outage_s", stage.flags.outage_s}, {"acknowledged_meanwhile", meanwhile}};
}

// ---- zombie

// Two conflicting orders. One is queued at the paused worker, which must not vote for it after the takeover.
struct Bait {
  protocol::RequestOrder for_zombie, for_successor;
  bool zombie_voted = false;
  bool zombie_answered = false;
};

Task<> send_bait(net::RpcClient& zombie, Bait& bait) {
  const auto answer = co_await zombie.call(codec::encode(protocol::Query(protocol::SubmitOrder{bait.for_zombie})), 60s);
  if (!answer) co_return;
  bait.zombie_answered = true;
  const auto decoded = codec::decode<protocol::Answer>(*answer);
  bait.zombie_voted = decoded && std::holds_alternative<protocol::Voted>(*decoded);
}

Task<> zombie(DrillStage& stage) {
  const std::size_t worker = largest_worker(stage);
  const auto victim = stage.member(fmt::format("w{}", worker));
  const auto address = victim ? net::parse_address(victim->head.client_address) : fail(ErrorKind::not_found, "");
  if (!address) co_return stage.report.add_failure("no worker is running");
  const WorkerId id = victim->head.worker;
  std::vector<Bait> baits;
  const std::size_t load_accounts = stage.flags.accounts / 2;
  for (std::size_t account = load_accounts; account < stage.flags.accounts; ++account) {
    const auto shard = protocol::shard_of(protocol::Uid::genesis(account));
    if (stage.fleet().map().entries[shard.value()].owner == id)
      baits.push_back(
          {.for_zombie = stage.load->make_order(account, 1), .for_successor = stage.load->make_order(account, 2)});
  }
  stage.report.note(fmt::format("pausing w{} (SIGSTOP)", worker));
  stage.network->kill_worker(0, worker, SIGSTOP);
  net::RpcClient direct(stage.loop, *stage.tcp, *address);
  TaskScope scope;
  for (Bait& bait : baits) scope.spawn(send_bait(direct, bait));
  const bool taken = co_await stage.wait_until([&] { return stage.shards_of(id) == 0; }, 60s);
  stage.report.must(taken, "the shards of the paused worker did not fail over within a minute");
  std::size_t votes = 0;
  for (const Bait& bait : baits) {
    auto vote = co_await stage.load->vote_for(bait.for_successor);
    if (!vote) continue;
    ++votes;
    // The zombie does not know this vote, and must not conclude that the store has lost it (Z1).
    const protocol::Proof proof{.account = bait.for_successor.request.account,
                                .certificate = stage.load->certified(std::move(*vote))};
    direct.call(codec::encode(protocol::Query(protocol::SubmitProof{proof})), 60s, [](const Result<Bytes>&) {});
  }
  stage.report.must(votes == baits.size(),
                    fmt::format("the shards' new owners voted for {} of {} orders", votes, baits.size()));
  const auto pid_of = [&] {
    const auto views = stage.network->validators();
    for (const ProcessView& view : views.front().workers)
      if (view.name == fmt::format("w{}", worker)) return view.pid;
    return -1;
  };
  const pid_t pid = pid_of();
  stage.report.note(fmt::format("resuming w{} (SIGCONT) with {} orders queued", worker, baits.size()));
  stage.network->kill_worker(0, worker, SIGCONT);
  const MonotonicTime began = stage.loop.now();
  stage.report.must(co_await stage.wait_until([&] { return pid_of() != pid; }, 30s),
                    "the zombie did not exit within 30 s");
  const double ended = seconds_since(stage.loop, began);
  const auto answers = std::ranges::count(baits, true, &Bait::zombie_answered);
  const auto second_votes = std::ranges::count(baits, true, &Bait::zombie_voted);
  stage.report.must(second_votes == 0, fmt::format("the zombie voted {} times after the takeover", second_votes));
  const auto lost = co_await stage.store().get("lost-votes");
  stage.report.must(lost && !*lost, "the zombie recorded its successors' votes as lost");
  stage.report.results = {{"orders_sent_to_the_zombie", baits.size()},
                          {"votes_of_the_zombie", second_votes},
                          {"answers_of_the_zombie", answers},
                          {"zombie_ended_after_s", ended}};
}

// ---- common to all drills

Task<Result<void>> play(DrillStage& stage, Scenario scenario) {
  ZEF_CO_TRY(co_await stage.start());
  stage.load->pace().start();
  co_await sleep_for(stage.loop, warm_up);
  co_await scenario(stage);
  co_await sleep_for(stage.loop, calm_after);
  co_await stage.finish();
  co_return Result<void>{};
}

Result<ExitCode> drill(const std::string& name, const DrillFlags& flags, Scenario scenario) {
  if (scenario == &store_outage && flags.store.empty())
    return fail(ErrorKind::invalid_input,
                "--store is required: name an object store whose server runs on this machine");
  DrillStage stage(flags);
  if (scenario == &scale) {
    // The workers' capacity is set low: the normal load uses 31 % of one worker, and the eightfold load needs four or
    // more. The autoscaler decides within seconds.
    const double queries = queries_per_operation * flags.rate * capacity_per_load;
    ZEF_TRY(stage.prepare(
        1, {"--queries-max", fixed(std::max(queries, 1.0), 0)},
        {"--tick-ms",        "200",   "--report-ms",     "500",  "--law-ms",     "500",  "--up-after-ms",  "2000",
         "--up-above",       "0.52",  "--target",        "0.50", "--down-below", "0.48", "--cool-down-ms", "3000",
         "--down-window-ms", "10000", "--down-every-ms", "3000"}));
  } else {
    ZEF_TRY(stage.prepare(flags.workers, {}, {"--stall-ms", std::to_string(flags.stall_ms)}));
  }
  if (scenario == &zombie) stage.load->pace().leave_out_from(flags.accounts / 2);
  if (flags.spares_last_account) stage.load->pace().leave_out_from(flags.accounts - 1);
  stage.load->pace().set_rate(flags.rate);
  const auto played = stage.run(play(stage, scenario));
  for (const int pid : flags.store_pids) (void)::kill(pid, SIGCONT);  // also after an error or an interrupt
  if (!played) return std::unexpected(played.error());
  return stage.report.print(name);
}

}  // namespace

std::pair<DrillFlags&, CLI::App&> add_drill(Program& program, CLI::App& group, const std::string& name,
                                            const std::string& what, Scenario scenario, const DrillFlags& defaults) {
  const auto flags = std::make_shared<DrillFlags>(defaults);
  CLI::App& app = add_command(program, group, name, what, [=] { return drill(name, *flags, scenario); });
  add_store_option(app, flags->store);
  app.add_option("--dir", flags->dir, "Directory in which to keep the network. Default: a temporary directory");
  add_ranged(app, "--workers", flags->workers, 2, 64, "Number of workers of the validator");
  add_ranged(app, "--accounts", flags->accounts, 2, 10'000, "Number of paying accounts, each acting as one client");
  add_ranged(app, "--rate", flags->rate, 0.1, 1e6, "Load, in operations per second");
  add_ranged(app, "--stall-ms", flags->stall_ms, 200, 60'000,
             "Time after which a silent worker is considered failed, in milliseconds. The scale drill ignores it");
  add_ranged(app, "--restart-after-ms", flags->restart_after_ms, 100, 600'000,
             "Delay before a process that exited is restarted, in milliseconds");
  add_json_flag(app, flags->json);
  return {*flags, app};
}

void add_drill_commands(Program& program) {
  CLI::App& group = add_group(program.app, "drill",
                              "Inject failures into a local network under load, and report what clients observe");
  auto [crashed, crash_app] = add_drill(
      program, group, "crash", "Kill workers with SIGKILL, one after another, and measure the failover", crash);
  add_ranged(crash_app, "--times", crashed.times, 1, 10'000, "Number of workers to kill");
  add_drill(program, group, "move", "Move every shard to another worker once", move);
  add_drill(program, group, "scale", "Raise the load eightfold and lower it again, and measure the autoscaling", scale,
            {.workers = 4, .rate = 50});
  auto [stopped, outage_app] =
      add_drill(program, group, "store-outage", "Pause the object store, and check that payments resume", store_outage);
  outage_app
      .add_option("--store-pid", stopped.store_pids, "Process ID of the store's server, which is paused with SIGSTOP")
      ->required();
  add_ranged(outage_app, "--seconds", stopped.outage_s, 1, 25, "Duration of the outage, in seconds");
  add_drill(program, group, "zombie", "Pause a worker until it is taken over, resume it, and check that it is fenced",
            zombie, {.accounts = 128});
}

}  // namespace zef::drills
