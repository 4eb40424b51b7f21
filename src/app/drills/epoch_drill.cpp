// Thread rule: the main thread: the wallets live in this process, the validators and the operators' commands in others.
#include "drills/drill.h"

#include <algorithm>

#include "base/log.h"
#include "drills/epoch_steps.h"
#include "drills/forger.h"
#include "drills/testbed.h"
#include "drills/wallet_load.h"

namespace zef::drills {

using namespace terminal;
using namespace localnet;

namespace {

using namespace std::chrono_literals;

constexpr Duration load_alone = 1s;  // before, between and after the changes
constexpr Duration payment_time_max = 60s;
constexpr std::size_t forged_of_each = 4;

struct EpochDrillFlags {
  std::string store;
  std::uint64_t workers = 2;
  std::uint64_t accounts = 64;
  double rate = 50;  // operations a second
  std::uint64_t bearable_ms = 2000;
  bool json = false;
};

struct EpochStage : Testbed {
  explicit EpochStage(const EpochDrillFlags& f) : flags(f), report(loop, f.json) {}

  const EpochDrillFlags& flags;
  DrillReport report;
  std::unique_ptr<WalletLoad> load;

  // A quarter of the accounts is paid, but never pays.
  [[nodiscard]] std::size_t paying() const { return flags.accounts - flags.accounts / 4; }
};

// Three epochs under load; how long each change took.
Task<Result<std::vector<double>>> change_epochs(EpochStage& stage, EpochSteps& steps) {
  struct Change {
    std::string what;
    std::vector<std::size_t> indexes;
    std::vector<std::string> flags;
  };
  const Change changes[] = {{"replacing validator-3", {3}, {}},
                            {"replacing validator-0 and validator-1", {0, 1}, {}},
                            {"raising fees by 10 %", {}, {"--fees-by", "10"}}};
  std::vector<double> seconds;
  for (const Change& change : changes) {
    co_await sleep_for(stage.loop, load_alone);
    const MonotonicTime began = stage.loop.now();
    stage.report.note(change.what);
    ZEF_CO_TRY(co_await steps.change(change.indexes, change.flags));
    seconds.push_back(seconds_since(stage.loop, began));
    stage.report.note(fmt::format("all accounts are in epoch {}", seconds.size()));
    // The wallets have to hear of the epoch before one can pay in it.
    co_await stage.wait_until([&] { return stage.load->payments().contains(protocol::Epoch(seconds.size())); },
                              payment_time_max);
  }
  co_await sleep_for(stage.loop, load_alone);
  co_return seconds;
}

// One more validator begins, as for a next epoch: all its accounts are still in the first one.
Task<Result<Forger::Outcome>> deceive_newcomer(EpochStage& stage, const Forger& forger,
                                               std::vector<protocol::Uid> accounts) {
  const protocol::ValidatorIndex seat(2);
  ZEF_CO_TRY_ASSIGN(const auto& added, stage.network->add_newcomer(seat));
  ZEF_CO_TRY(co_await stage.network->start_validator(added));
  ZEF_CO_TRY_ASSIGN(const auto& address, net::parse_public_address(stage.network->validators()[added].address));
  protocol::RootCaches caches{crypto::RootCache(1), crypto::RootCache(1)};
  client::ValidatorConnection newcomer(stage.loop, *stage.tcp, stage.network->network(), caches, seat, address);
  co_return co_await forger.deceive(stage.loop, newcomer, std::move(accounts),
                                    protocol::Uid::genesis(stage.flags.accounts - 1));
}

// The keys of validators that have left count as published.
Task<Result<void>> forge(EpochStage& stage, const EpochSteps& steps) {
  std::vector<std::size_t> retired = steps.retired();
  std::ranges::sort(retired);
  Forger::Keys keys;
  for (const std::size_t validator : retired) {
    ZEF_CO_TRY_ASSIGN(auto& key, stage.validator_key(validator));
    keys.emplace_back(protocol::ValidatorIndex(static_cast<std::uint16_t>(validator)), std::move(key));
  }
  const Forger forger(stage.network->network(), std::move(keys));
  stage.report.must(forger.has_quorum(), "the forger lacks a quorum of the first committee, so nothing was tested");
  std::vector<protocol::Uid> accounts;
  for (std::size_t i = 0; i < std::min(forged_of_each, stage.paying()); ++i)
    accounts.push_back(protocol::Uid::genesis(i));
  for (std::size_t i = stage.paying(); i < std::min(stage.paying() + forged_of_each, stage.flags.accounts - 1); ++i)
    accounts.push_back(protocol::Uid::genesis(i));
  auto outcome =
      co_await forger.pay_from(stage.load->quorum(), accounts, protocol::Uid::genesis(stage.flags.accounts - 1));
  ZEF_CO_TRY_ASSIGN(const auto& at_newcomer, co_await deceive_newcomer(stage, forger, std::move(accounts)));
  outcome.sent += at_newcomer.sent;
  outcome.accepted += at_newcomer.accepted;
  stage.report.note(fmt::format("{} forged certificates were sent", outcome.sent));
  stage.report.must(outcome.accepted == 0, fmt::format("{} forged certificates were not refused", outcome.accepted));
  for (const protocol::Uid& account : outcome.changed)
    stage.report.add_failure(fmt::format("account {} changed when certificates were forged", account.text()));
  stage.report.results["forged"] = outcome.sent;
  stage.report.results["forged_accepted"] = outcome.accepted;
  co_return Result<void>{};
}

Task<Result<void>> play_epochs(EpochStage& stage) {
  ZEF_CO_TRY(co_await stage.network->start());
  EpochSteps steps(stage.loop, *stage.network);
  stage.report.begin();
  stage.load->start(stage.flags.rate);
  ZEF_CO_TRY_ASSIGN(const auto& seconds, co_await change_epochs(stage, steps));
  co_await stage.load->stop();
  co_await stage.load->settle(stage.report);
  // What is compared is what is there afterwards.
  ZEF_CO_TRY(co_await forge(stage, steps));
  stage.report.found = co_await stage.load->check(stage.report);
  stage.report.note("compared all validators");
  codec::Json payments = codec::Json::object();
  for (std::uint64_t epoch = 0; epoch <= seconds.size(); ++epoch) {
    const auto found = stage.load->payments().find(protocol::Epoch(epoch));
    const std::uint64_t count = found == stage.load->payments().end() ? 0 : found->second;
    stage.report.must(count > 0, fmt::format("no payment was made in epoch {}", epoch));
    payments[std::to_string(epoch)] = count;
  }
  stage.report.must(stage.report.found.longest_gap < std::chrono::milliseconds(stage.flags.bearable_ms),
                    "a payment took longer than --bearable-ms");
  stage.report.results["payments_by_epoch"] = std::move(payments);
  stage.report.results["changed_after_s"] = seconds;
  co_await stage.network->stop();
  co_return Result<void>{};
}

Result<ExitCode> drill_epoch(const EpochDrillFlags& flags) {
  log::set_level(log::Level::warning);  // the wallets tell of each epoch that they find
  EpochStage stage(flags);
  ZEF_TRY(stage.open("drill", {.workers = flags.workers,
                               .accounts = flags.accounts,
                               .store = flags.store,
                               .fee_period_ms = 1000,
                               .wallet = false}));
  stage.network->on_news([&stage](const std::string& line) { stage.report.note(line); });
  stage.load = std::make_unique<WalletLoad>(WalletLoad::Parts{stage.loop, stage.rng, *stage.tcp,
                                                              stage.network->genesis(), stage.network->addresses(),
                                                              stage.network->account_keys(), stage.paying()});
  ZEF_TRY(stage.run(play_epochs(stage)));
  return stage.report.print("epoch");
}

}  // namespace

void add_epoch_drill(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(
      program, group, "epoch",
      "Replace validators and raise fees under load, then try forged certificates from the retired keys", drill_epoch);
  add_store_option(app, flags.store);
  add_number(app, "--workers", flags.workers, 1, 16, "Number of workers per validator");
  add_number(app, "--accounts", flags.accounts, 8, 10'000,
             "Number of accounts; all receive payments, and three quarters send them");
  add_number(app, "--rate", flags.rate, 1.0, 1e6, "Load, in operations per second");
  add_number(app, "--bearable-ms", flags.bearable_ms, 1, 60'000, "Maximum latency of any payment, in milliseconds");
  add_json_flag(app, flags.json);
}

}  // namespace zef::drills
