#include <fmt/core.h>

#include "cli/admin/currency_flag.h"
#include "cli/admin/fee_check.h"
#include "cli/commands.h"
#include "client/connection/transport.h"
#include "daemon/server_flags.h"
#include "demo/background_traffic.h"
#include "files/files.h"
#include "localnet/local_faucet.h"
#include "localnet/network_text.h"
#include "net/rpc.h"
#include "protocol/messages.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;
using namespace localnet;

namespace {

constexpr std::uint64_t live_traffic_per_second = 10;

struct UpFlags {
  std::filesystem::path dir;
  LocalNetworkOptions options;
  std::string workers;
  std::optional<std::uint64_t> garbage_grace_s;
  std::optional<std::uint64_t> traffic;  // payments per second
  bool live = false;
  bool no_healing = false;
  FeeCheckFlags fees;
  bool json = false;
};

// "2" or "2..6".
Result<void> parse_workers(const std::string& text, LocalNetworkOptions& options) {
  if (text.empty()) return {};
  const std::size_t dots = text.find("..");
  options.workers = options.workers_max = parse_integer<std::uint64_t>(text.substr(0, dots));
  if (dots != std::string::npos) options.workers_max = parse_integer<std::uint64_t>(text.substr(dots + 2));
  if (options.workers && options.workers_max) return {};
  return invalid_usage("--workers {}: expected a number, or a range such as 2..6", text);
}

void print_news(const std::string& line) { print_err(line + "\n"); }

// Everything that a running network needs, so that flow and signals can meet.
struct Running {
  net::Loop loop;
  std::unique_ptr<LocalNetwork> network;
  std::unique_ptr<LiveAccounts> accounts;
  std::optional<LocalFaucet> faucet;
  std::optional<demo::BackgroundTraffic> traffic;
  std::uint64_t traffic_per_second = 0;
  StopSignals stop{loop, [this] {
                     print_err("\nstopping; press Ctrl-C again to exit immediately\n");
                     if (faucet) faucet->stop();
                     if (network) scope.spawn(network->stop());  // also ends a start in progress
                   }};
  TaskScope scope;
};

std::string how_to_use(const Running& running) {
  const LocalNetwork& network = *running.network;
  const std::string dir = network.dir().string();
  std::string text = running.faucet ? fmt::format("faucet: {}\n", network.faucet_url()) : "";
  if (running.traffic) {
    const auto uids = running.traffic->uids();
    text += fmt::format("background traffic: about {} payments/s among accounts {} to {}\n", running.traffic_per_second,
                        uids.front().text(), uids.back().text());
  }
  text += fmt::format("\nnetwork {}\nlogs are in {}/validator-*/logs\n", network.network().id.hex(), dir);
  text += typical_fee_line(network.genesis());
  const auto currency = protocol::Currency::of_network(network.genesis().network_name);
  if (network.settings().wallet)
    text += fmt::format(
        "\nThe wallet holds {} accounts. In another terminal:\n"
        "  zef wallet show --dir {}\n"
        "  zef wallet transfer 0 1 {} --dir {}\n",
        grouped(network.settings().accounts), dir, currency ? "12" + currency.code : "1000", dir);
  if (!running.accounts) text += "\nFor a faucet and background traffic, start the network with --live.\n";
  return text + "\nCtrl-C stops the network. Run the same command again to resume it.\n";
}

Result<void> check_live_balance(std::uint64_t balance) {
  if (balance >= live_balance_min) return {};
  return invalid_usage("--live and --traffic need a network whose --balance is at least {}, not {}",
                       grouped(live_balance_min), grouped(balance));
}

Result<void> add_live_services(Running& running, bool faucet) {
  ZEF_TRY(check_live_balance(running.network->settings().balance));
  ZEF_TRY_SET(running.accounts, LiveAccounts::open(running.loop, running.network->directory()));
  if (faucet) running.faucet.emplace(running.loop, *running.network, print_news);
  if (running.traffic_per_second > 0) running.traffic.emplace(*running.accounts, print_news);
  return {};
}

Task<Result<void>> start_live_services(Running& running) {
  if (running.faucet) ZEF_CO_TRY(co_await running.faucet->start(*running.accounts));
  if (running.traffic) ZEF_CO_TRY(co_await running.traffic->start(static_cast<double>(running.traffic_per_second)));
  co_return Result<void>{};
}

Task<Result<void>> start_network(Running& running) {
  ZEF_CO_TRY(co_await running.network->start());
  // Payments retry for a long time once the validators are gone, so Ctrl-C abandons them.
  std::optional<Result<void>> started;
  TaskScope scope;
  scope.spawn(net::detail::keep_result(start_live_services(running), started));
  while (!started && !running.stop.asked().is_set()) co_await sleep_for(running.loop, std::chrono::milliseconds(10));
  if (!started) started = fail(ErrorKind::cancelled, "stopped during start-up");
  if (!*started) co_await running.network->stop();
  co_return Result<void>(*started);
}

Task<Result<ExitCode>> run_network(Running& running, bool json) {
  LocalNetwork& network = *running.network;
  const MonotonicTime began = running.loop.now();
  const auto started = co_await start_network(running);
  if (!started && running.stop.asked().is_set()) co_return ExitCode::ok;
  ZEF_CO_TRY(started);
  const auto seconds = std::chrono::duration<double>(running.loop.now() - began).count();
  if (json)
    print_json(network_json(network));
  else
    print_out("{} in {} after {:.1f} s\n\n{}{}", network.is_new() ? "started a new network" : "resumed the network",
              network.dir().string(), seconds, network_table(network), how_to_use(running));
  co_await running.stop.asked().wait();
  running.traffic.reset();
  co_await network.stop();
  print_err("stopped\n");
  co_return ExitCode::ok;
}

Result<ExitCode> up(const UpFlags& flags) {
  LocalNetworkOptions options = flags.options;
  ZEF_TRY(parse_workers(flags.workers, options));
  if (flags.garbage_grace_s) options.worker_flags = {"--garbage-grace-s", std::to_string(*flags.garbage_grace_s)};
  if (!flags.fees.provider.empty()) options.controller_flags = {"--provider", flags.fees.provider};
  if (flags.fees.unit_dollars > 0)
    options.controller_flags.push_back(fmt::format("--unit-price={}", flags.fees.unit_dollars));
  if (flags.no_healing) options.controller_flags.emplace_back("--no-healing");
  options.own_faucet = flags.live && options.faucet.empty();
  Running running;
  running.traffic_per_second = flags.traffic.value_or(flags.live ? live_traffic_per_second : 0);
  const bool live = options.own_faucet || running.traffic_per_second > 0;
  if (live && options.balance) ZEF_TRY(check_live_balance(*options.balance));  // before a network is created
  std::optional<Progress> progress;
  std::string stage;
  const auto show = [&](std::string_view what, std::uint64_t done, std::uint64_t total) {
    if (stage != what) progress.emplace(running.loop, stage = what);
    progress->update(done, total);
  };
  auto network = LocalNetwork::open(running.loop, flags.dir, options, show);
  progress.reset();
  ZEF_TRY_SET(running.network, std::move(network));
  if (running.network->is_new()) ZEF_TRY(warn_of_fees(running.network->genesis().fees, flags.fees));
  running.network->on_news(print_news);
  if (live) ZEF_TRY(add_live_services(running, options.own_faucet));
  return run_flow(running.loop, run_network(running, flags.json));
}

// ---- wait

constexpr Duration ask_time_max = std::chrono::seconds(2);
constexpr Duration ask_again_after = std::chrono::milliseconds(100);

// The totals are the sum over all workers of a validator, so a response shows that every account is served.
Task<bool> wait_for_validator(net::Loop& loop, net::RpcClient& validator, MonotonicTime give_up) {
  while (true) {
    const auto answer = co_await validator.call(codec::encode(protocol::Query(protocol::QueryTotals{})), ask_time_max);
    const auto decoded = answer ? codec::decode<protocol::Answer>(*answer) : std::unexpected(codec::DecodeError{});
    if (decoded && std::holds_alternative<protocol::Totals>(*decoded)) co_return true;
    if (loop.now() >= give_up) co_return false;
    co_await sleep_for(loop, ask_again_after);
  }
}

Task<Result<ExitCode>> wait_for_network(net::Loop& loop, std::filesystem::path dir, MonotonicTime give_up) {
  while (!path_exists(dir / "net.json") && loop.now() < give_up) co_await sleep_for(loop, ask_again_after);
  const auto text = files::read_file(dir / "network.json", client::network_file_bytes_max);
  if (!text) co_return fail(text.error().kind, text.error().message + "; create the network with 'zef net up'");
  const auto file = codec::from_json<client::NetworkFile>(as_text(*text));
  if (!file) co_return fail(ErrorKind::invalid_input, (dir / "network.json").string() + ": " + file.error());
  const auto transport = client::make_transport(loop);
  for (const client::Endpoint& endpoint : file->validators) {
    ZEF_CO_TRY_ASSIGN(const auto& address, net::parse_public_address(endpoint.address));
    net::RpcClient validator(loop, *transport, address);
    if (!co_await wait_for_validator(loop, validator, give_up))
      co_return fail(
          ErrorKind::unavailable,
          fmt::format("{} at {} is not serving: start the network with 'zef net up --dir {}', or increase --seconds",
                      endpoint.name, endpoint.address, dir.string()));
  }
  co_return ExitCode::ok;
}

struct WaitFlags {
  std::filesystem::path dir;
  std::uint64_t seconds = 60;
};

Result<ExitCode> run_wait(const WaitFlags& flags) {
  net::Loop loop;
  return run_flow(loop, wait_for_network(loop, flags.dir, loop.now() + std::chrono::seconds(flags.seconds)));
}

void add_wait(Program& program, CLI::App& net) {
  auto [app, flags] =
      add_command(program, net, "wait", "Wait until every validator of a local network is serving", run_wait);
  app.add_option("--dir", flags.dir, "Directory of a local network, as created by 'zef net up'")->required();
  add_ranged(app, "--seconds", flags.seconds, 0, 86'400,
             "Time limit in seconds, after which the command exits with status 3. 0: check once");
}

}  // namespace

void add_net_commands(Program& program) {
  CLI::App& net = add_group(program.app, "net", "Run a complete network on this machine");
  auto [app, flags] =
      add_command(program, net, "up", "Create or resume a local network and run it in the foreground", up);
  LocalNetworkOptions& options = flags.options;
  app.add_option("--dir", flags.dir,
                 "Directory for the network's keys, stores, logs and wallet. A new directory creates a new network")
      ->required();
  app.add_option("--validators", options.validators, "Number of validators in a new network, from 1 to 32. Default: 4");
  app.add_option("--workers", flags.workers,
                 "Workers per validator: a number, or MIN..MAX to autoscale. A network can have at most 128 processes. "
                 "Default for a new network: 2");
  app.add_option("--accounts", options.accounts,
                 "Number of accounts in a new network, all with their keys in its wallet. Default: 100");
  app.add_option("--balance", options.balance,
                 "Initial balance, in units, of each account in a new network. Default: 1000000000");
  add_currency_option(app, options.currency);
  add_nonempty(app, "--store", options.store,
               "Object store for a new network: a file:///absolute/path, s3://, azure:// or gcs:// URL. Each "
               "validator gets its own prefix. Default: inside --dir");
  add_ranged(app, "--fee-period-ms", options.fee_period_ms, 10, 86'400'000,
             "Interval in milliseconds between payouts of collected fees to the reward accounts. Default: the last "
             "value used, initially 10000");
  add_ranged(app, "--flush-delay-ms", options.flush_delay_ms, 0, 10'000,
             "Time in milliseconds for which a worker batches write-ahead log (WAL) records while a write is in "
             "flight. 0: no delay. Default: the last value used, initially 2");
  add_ranged(app, "--checkpoint-every-ms", options.checkpoint_every_ms, 0, 86'400'000,
             "Interval in milliseconds between checkpoints of each shard. Workers also checkpoint at shutdown. "
             "Checkpoints shorten restarts. 0: no checkpoints. Default: the last value used, initially 30000");
  add_ranged(app, "--garbage-grace-s", flags.garbage_grace_s, 0, 31'536'000,
             "Seconds for which unreferenced objects stay in the store. Applies to this run only. 0: never delete "
             "them. Default: 3600");
  daemon::add_level_option(app, "--log-level", options.log_level, "Lowest severity that the network's processes log");
  app.add_flag("--public", options.publish,
               "Make each validator publish its history for auditors, in validator-N/public. The setting persists");
  app.add_flag("--signer", options.signer,
               "Keep each validator's key in a separate signer process. Applies to this run only");
  options.gateway = true;
  app.add_flag("--gateway,!--no-gateway", options.gateway,
               "Run a gateway (web wallet and HTTP API) for each validator. Applies to this run only. Default: on");
  app.add_option("--faucet", options.faucet, "URL of a faucet for the web wallet to offer (see 'zef faucet')");
  app.add_flag("--no-healing", flags.no_healing, "For tests: do not catch up, sweep or adopt epochs")->group("");
  app.add_flag("--live", flags.live,
               "Run a faucet and background traffic, each funded with a quarter of the last account's initial "
               "balance. Applies to this run only");
  add_ranged(app, "--traffic", flags.traffic, 0, 200,
             "Mean rate of background payments per second, among accounts of their own. 0: no traffic. Default: 10 "
             "with --live, otherwise 0");
  flags.fees.add_warning_to(app);
  add_json_flag(app, flags.json);
  add_wait(program, net);
}

}  // namespace zef::cli
