// Thread rule: the main thread. A temporary directory is removed at the end, unless a check failed or --keep is given.
#include "demo/demo.h"
#include "demo/demo_steps.h"
#include "demo/testbed.h"
#include "localnet/network_text.h"

namespace zef::demo {

using namespace terminal;
using namespace localnet;

namespace {

struct DemoFlags {
  std::filesystem::path dir;
  std::uint64_t payments = 1000;
  std::uint64_t validators = 4;
  std::uint64_t workers = 2;
  bool keep = false;
  bool json = false;
};

constexpr std::uint64_t demo_accounts = 100;       // the steps name some of them
constexpr std::uint64_t demo_fee_period_ms = 500;  // fees are credited soon after the last payment

struct DemoRun : Testbed {
  explicit DemoRun(const DemoFlags& given) : flags(given) {}
  const DemoFlags& flags;
  DemoResults results;
  double seconds = 0;

  void print(const std::string& text) const { flags.json ? print_err(text + "\n") : print_out(text + "\n"); }
};

Task<Result<void>> play_demo(DemoRun& stage) {
  const MonotonicTime began = stage.loop.now();
  stage.print(fmt::format("Starting {} validators, each with a balancer and {} workers, and {} accounts in {}.",
                          stage.flags.validators, stage.flags.workers, demo_accounts, stage.network->dir().string()));
  ZEF_CO_TRY(co_await stage.network->start());
  stage.print(network_table(*stage.network));
  ZEF_CO_TRY_ASSIGN(const auto& wallet, stage.open_wallet());
  Demo steps(stage.loop, *stage.network, *stage.quorum, *wallet, stage.flags.payments,
             [&stage](const std::string& text) { stage.print(text); });
  co_await steps.run();
  stage.results = steps.results();
  stage.seconds = seconds_since(stage.loop, began);
  co_return Result<void>{};
}

codec::Json results_json(const DemoRun& stage) {
  const DemoResults& results = stage.results;
  codec::Json json = {{"ok", results.all_held()},
                      {"payments", results.payments},
                      {"seconds", rounded(stage.seconds)},
                      {"validators", stage.flags.validators},
                      {"workers", stage.flags.workers},
                      {"killed", results.killed},
                      {"operations", results.operations},
                      {"payments_seconds", rounded(results.payments_seconds)},
                      {"accounts", results.accounts},
                      {"swaps", results.swaps},
                      {"settlements", results.settlements},
                      {"supply_ok", results.supply_ok},
                      {"heads_equal", results.heads_equal},
                      {"balances_equal", results.balances_equal},
                      {"nothing_lost", results.nothing_lost},
                      {"quiet", results.quiet},
                      {"payment_ok", results.payment_ok},
                      {"batch_ok", results.batch_ok},
                      {"child_ok", results.child_ok},
                      {"rotation_ok", results.rotation_ok},
                      {"double_spend_refused", results.double_spend_refused},
                      {"swap_ok", results.swap_ok},
                      {"settlement_ok", results.settlement_ok},
                      {"way_out_ok", results.way_out_ok},
                      {"validator_down_ok", results.validator_down_ok},
                      {"killed_worker_ok", results.killed_worker_ok},
                      {"elastic_ok", results.elastic_ok},
                      {"problems", results.problems}};
  if (stage.flags.keep || !stage.flags.dir.empty() || !results.all_held()) json["dir"] = stage.network->dir().string();
  if (stage.flags.keep) json["gateway"] = "http://" + stage.network->validators().front().gateway->address;
  return json;
}

std::string results_line(const DemoRun& stage) {
  const DemoResults& results = stage.results;
  const auto yes = [](bool holds) { return holds ? "yes" : "NO"; };
  return fmt::format(
      "{}: {} payments, {} operations, {} swap, {} settlement, {:.1f} s, {} validators, {} workers each, {} worker "
      "killed, supply exact: {}, "
      "heads equal: {}, balances equal: {}, nothing lost: {}, double spend refused: {}\n",
      results.all_held() ? "all checks passed" : "SOME CHECKS FAILED", grouped(results.payments),
      grouped(results.operations), results.swaps, results.settlements, stage.seconds, stage.flags.validators,
      stage.flags.workers, results.killed, yes(results.supply_ok), yes(results.heads_equal),
      yes(results.balances_equal), yes(results.nothing_lost), yes(results.double_spend_refused));
}

std::string how_to_go_on(const LocalNetwork& network) {
  return fmt::format(
      "\nThe network is running. Open http://{1}, or try this in another terminal:\n"
      "  zef wallet show --dir {0}\n"
      "  zef wallet transfer 0 1 1000 --dir {0}\n"
      "Ctrl-C stops the network; 'zef net up --dir {0}' resumes it.\n",
      network.dir().string(), network.validators().front().gateway->address);
}

// With --keep, the network runs until Ctrl-C.
Task<bool> stop_network(DemoRun& stage) {
  if (stage.flags.keep) co_await stage.stop.asked().wait();
  co_await stage.network->stop();
  co_return true;
}

Result<ExitCode> run_demo(const DemoFlags& flags) {
  DemoRun stage(flags);
  ZEF_TRY(stage.open("demo",
                     {.validators = flags.validators,
                      .workers = flags.workers,
                      .accounts = demo_accounts,
                      .currency = protocol::Currency{"DEMO", demo_decimals},
                      .fee_period_ms = demo_fee_period_ms,
                      .gateway = flags.keep},
                     flags.dir));
  const std::string dir = stage.network->dir().string();
  if (!stage.network->is_new())
    return fail(ErrorKind::invalid_input, dir + " already contains a network; the demo needs a new or empty directory");
  stage.network->on_news([&stage](const std::string& line) { stage.print("   " + line); });
  const auto played = stage.run(play_demo(stage));
  if (stage.stop.asked().is_set()) return fail(ErrorKind::cancelled, "the demo was interrupted");
  const bool held = played && stage.results.all_held();
  if (stage.scratch && (flags.keep || !held)) stage.scratch->keep();
  if (!played)
    return fail(played.error().kind,
                fmt::format("{}; the logs are in {}/validator-*/logs", played.error().message, dir));

  if (!held) stage.print(fmt::format("The logs are in {}/validator-*/logs.", dir));
  if (!flags.keep) static_cast<void>(run_flow(stage.loop, stop_network(stage)));
  flags.json ? print_json(results_json(stage)) : print_out(results_line(stage));
  if (flags.keep) {
    stage.print(how_to_go_on(*stage.network));
    static_cast<void>(run_flow(stage.loop, stop_network(stage)));
  }
  return held ? ExitCode::ok : ExitCode::failed;
}

}  // namespace

void add_demo_command(Program& program) {
  auto [app, flags] = add_command(
      program, program.app, "demo",
      "Run and check a demo on a temporary network. It shows payments, a swap, a double spend, crashes and scaling",
      run_demo);
  app.add_option("--dir", flags.dir,
                 "New or empty directory for the network, kept afterwards. Default: a temporary directory");
  add_ranged(app, "--payments", flags.payments, 3, 10'000'000, "Number of payments in the step that kills a worker");
  // The network must keep a quorum while one validator is down.
  add_ranged(app, "--validators", flags.validators, 4, 32, "Number of validators");
  add_ranged(app, "--workers", flags.workers, 1, 64, "Number of workers per validator");
  app.add_flag("--keep", flags.keep, "Keep the network running until Ctrl-C, and keep its directory afterwards");
  add_json_flag(app, flags.json);
}

}  // namespace zef::demo
