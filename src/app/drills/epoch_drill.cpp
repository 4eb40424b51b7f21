// Thread rule: the main thread: the wallets live in this process, the validators and the operators' commands in others.
#include "drills/epoch_drill.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "crypto/passphrase.h"
#include "crypto/sealed.h"
#include "drills/epoch_steps.h"
#include "drills/forger.h"
#include "drills/wallet_load.h"
#include "localnet/scratch_folder.h"
#include "net/asio_transport.h"
#include "net/system_rng.h"
#include "terminal/stop_signals.h"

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

// All that runs; members end in the opposite order.
struct EpochStage {
  explicit EpochStage(const EpochDrillFlags& f) : flags(f), timeline(loop, f.json) {}

  const EpochDrillFlags& flags;
  net::Loop loop;
  net::SystemRng rng;
  StopSignals stop{loop};
  Timeline timeline;
  std::unique_ptr<ScratchFolder> scratch;
  std::unique_ptr<LocalNetwork> network;
  std::unique_ptr<net::Transport> tcp;
  std::unique_ptr<WalletLoad> load;

  // A quarter of the accounts is paid, but never pays.
  [[nodiscard]] std::size_t paying() const { return flags.accounts - flags.accounts / 4; }
};

Result<void> make_epoch_stage(EpochStage& stage) {
  ZEF_TRY_ASSIGN(auto& scratch, ScratchFolder::make("drill"));
  stage.scratch = std::move(scratch);
  LocalNetworkOptions options;
  options.workers = stage.flags.workers;
  options.accounts = stage.flags.accounts;
  options.store = stage.scratch->store_url(stage.flags.store);
  options.fee_period_ms = 1000;
  options.wallet = false;
  ZEF_TRY_ASSIGN(auto& network, LocalNetwork::open(stage.loop, stage.scratch->path() / "network", options));
  stage.network = std::move(network);
  stage.network->on_news([&stage](const std::string& line) { stage.timeline.note(line); });
  stage.tcp = net::make_tcp_transport(stage.loop);
  std::vector<crypto::SigningKey> accounts;
  for (std::uint64_t i = 0; i < stage.flags.accounts; ++i) accounts.push_back(stage.network->account_key(i));
  stage.load =
      std::make_unique<WalletLoad>(WalletLoad::Parts{stage.loop, stage.rng, *stage.tcp, stage.network->genesis(),
                                                     stage.network->addresses(), std::move(accounts), stage.paying()});
  return {};
}

// The wallets have to hear of it before one can.
Task<void> wait_for_payment_in(EpochStage& stage, protocol::Epoch epoch) {
  const MonotonicTime give_up = stage.loop.now() + payment_time_max;
  while (!stage.load->payments().contains(epoch) && stage.loop.now() < give_up) co_await sleep_for(stage.loop, 20ms);
}

// Three epochs under load; how long each change took.
Task<Result<std::vector<double>>> change_epochs(EpochStage& stage, EpochSteps& steps) {
  struct Change {
    std::string what;
    std::vector<std::size_t> places;
    std::vector<std::string> flags;
  };
  const Change changes[] = {{"validator-3 is replaced", {3}, {}},
                            {"validator-0 and validator-1 are replaced", {0, 1}, {}},
                            {"fees rise by 10 %", {}, {"--fees-by", "10"}}};
  std::vector<double> seconds;
  for (const Change& change : changes) {
    co_await sleep_for(stage.loop, load_alone);
    const MonotonicTime began = stage.loop.now();
    stage.timeline.note(change.what);
    ZEF_CO_TRY(co_await steps.change(change.places, change.flags));
    seconds.push_back(std::chrono::duration<double>(stage.loop.now() - began).count());
    stage.timeline.note(fmt::format("all accounts are in epoch {}", seconds.size()));
    co_await wait_for_payment_in(stage, protocol::Epoch(seconds.size()));
  }
  co_await sleep_for(stage.loop, load_alone);
  co_return seconds;
}

// One more validator begins, as for a next epoch: all its accounts are still in the first one.
Task<Result<Forger::Outcome>> deceive_newcomer(EpochStage& stage, const Forger& forger,
                                               std::vector<protocol::Uid> accounts) {
  const protocol::ValidatorIndex place(2);
  ZEF_CO_TRY_ASSIGN(const auto& added, stage.network->add_newcomer(place));
  ZEF_CO_TRY(co_await stage.network->start_validator(added));
  ZEF_CO_TRY_ASSIGN(const auto& address, net::parse_public_address(stage.network->validators()[added].address));
  protocol::RootCaches caches{crypto::RootCache(1), crypto::RootCache(1)};
  client::ValidatorConnection newcomer(stage.loop, *stage.tcp, stage.network->network(), caches, place, address);
  co_return co_await forger.deceive(stage.loop, newcomer, std::move(accounts),
                                    protocol::Uid::genesis(stage.flags.accounts - 1));
}

// The keys of validators that have left count as published.
Task<Result<void>> forge(EpochStage& stage, const EpochSteps& steps, DrillResult& result) {
  ZEF_CO_TRY_ASSIGN(const auto& passphrase, crypto::passphrase_from_file(stage.network->passphrase_path()));
  std::vector<std::size_t> retired = steps.retired();
  std::ranges::sort(retired);
  Forger::Keys keys;
  for (const std::size_t validator : retired) {
    ZEF_CO_TRY_ASSIGN(auto& key, crypto::read_sealed_file(stage.network->key_path(validator), passphrase));
    keys.emplace_back(protocol::ValidatorIndex(static_cast<std::uint16_t>(validator)), std::move(key));
  }
  const Forger forger(stage.network->network(), std::move(keys));
  must(result, forger.has_quorum(), "the forger has no quorum of the first committee: nothing was tried");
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
  stage.timeline.note(fmt::format("{} forged certificates were sent", outcome.sent));
  must(result, outcome.accepted == 0, fmt::format("{} forged certificates were not refused", outcome.accepted));
  for (const protocol::Uid& account : outcome.changed)
    result.wrong.push_back(fmt::format("account {} changed when certificates were forged", account.text()));
  result.figures["forged"] = outcome.sent;
  result.figures["forged_accepted"] = outcome.accepted;
  co_return Result<void>{};
}

Task<Result<DrillReport>> play_epochs(EpochStage& stage) {
  ZEF_CO_TRY(co_await stage.network->start());
  EpochSteps steps(stage.loop, *stage.network);
  stage.timeline.begin();
  stage.load->start(stage.flags.rate);
  ZEF_CO_TRY_ASSIGN(const auto& seconds, co_await change_epochs(stage, steps));
  co_await stage.load->stop();
  DrillReport report;
  DrillResult& result = report.result;
  co_await stage.load->settle(result);
  // What is compared is what is there afterwards.
  ZEF_CO_TRY(co_await forge(stage, steps, result));
  report.found = co_await stage.load->check(result);
  stage.timeline.note("all validators are compared");
  codec::Json payments = codec::Json::object();
  for (std::uint64_t epoch = 0; epoch <= seconds.size(); ++epoch) {
    const auto found = stage.load->payments().find(protocol::Epoch(epoch));
    const std::uint64_t count = found == stage.load->payments().end() ? 0 : found->second;
    must(result, count > 0, fmt::format("nobody paid in epoch {}", epoch));
    payments[std::to_string(epoch)] = count;
  }
  must(result, report.found.longest_gap < std::chrono::milliseconds(stage.flags.bearable_ms),
       "a client waited too long");
  result.figures["payments_by_epoch"] = std::move(payments);
  result.figures["changed_after_s"] = seconds;
  report.timeline = stage.timeline.events();
  co_await stage.network->stop();
  co_return report;
}

Result<ExitCode> drill_epoch(const EpochDrillFlags& flags) {
  log::set_level(log::Level::warning);  // the wallets tell of each epoch that they find
  EpochStage stage(flags);
  ZEF_TRY(make_epoch_stage(stage));
  const auto report = run_unless_stopped(stage.loop, stage.stop, play_epochs(stage));
  if (!report) return fail(ErrorKind::cancelled, "interrupted");
  if (!*report) return std::unexpected(report->error());
  print_report("epoch", **report, flags.json);
  return as_it_must_be(**report) ? ExitCode::ok : ExitCode::failed;
}

}  // namespace

void add_epoch_drill(Program& program, CLI::App& group) {
  const auto flags = std::make_shared<EpochDrillFlags>();
  CLI::App& app = add_command(program, group, "epoch",
                              "Validators are replaced and fees rise, and somebody has the keys of the old ones",
                              [flags] { return drill_epoch(*flags); });
  app.add_option("--store", flags->store, "A store URL (without it: in a temporary folder)")->check(not_empty());
  app.add_option("--workers", flags->workers, "Of each validator")->check(CLI::Range(1, 16))->capture_default_str();
  app.add_option("--accounts", flags->accounts, "That are paid; three of four pay")
      ->check(CLI::Range(8, 10'000))
      ->capture_default_str();
  app.add_option("--rate", flags->rate, "Operations a second")->check(CLI::Range(1.0, 1e6))->capture_default_str();
  app.add_option("--bearable-ms", flags->bearable_ms, "The longest that a payment may take")
      ->check(CLI::Range(1, 60'000))
      ->capture_default_str();
  add_json_flag(app, flags->json);
}

}  // namespace zef::drills
