#include "cli/admin/net_commands.h"

#include <fmt/core.h>

#include <charconv>
#include <optional>

#include "base/log.h"
#include "cli/admin/fee_check.h"
#include "codec/json.h"
#include "files/files.h"
#include "localnet/network_text.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/rpc.h"
#include "protocol/messages.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;
using namespace localnet;

namespace {

struct UpFlags {
  std::filesystem::path dir;
  LocalNetworkOptions options;
  std::string workers;
  std::optional<std::uint64_t> garbage_grace_s;
  FeeCheckFlags fees;
  bool json = false;
};

// "2" or "2..6".
Result<void> parse_workers(const std::string& text, LocalNetworkOptions& options) {
  if (text.empty()) return {};
  const std::size_t dots = text.find("..");
  const auto number = [](std::string_view part) -> std::optional<std::uint64_t> {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), value);
    if (error != std::errc{} || end != part.data() + part.size()) return std::nullopt;
    return value;
  };
  options.workers = number(std::string_view(text).substr(0, dots));
  options.workers_max = dots == std::string::npos ? options.workers : number(std::string_view(text).substr(dots + 2));
  if (options.workers && options.workers_max) return {};
  return fail(ErrorKind::invalid_input,
              fmt::format("--workers {}: give a number, or the least and the most, like 2..6", text));
}

std::string how_to_use(const LocalNetwork& network) {
  const std::string dir = network.dir().string();
  std::string text = fmt::format("\nnetwork {}\nlogs are in {}/validator-*/logs\n", network.network().id.hex(), dir);
  if (network.settings().wallet)
    text += fmt::format(
        "\nThe wallet holds {} accounts. In another terminal:\n"
        "  zef wallet show --dir {}\n"
        "  zef wallet transfer 0 1 1000 --dir {}\n",
        grouped(network.settings().accounts), dir, dir);
  return text + "\nCtrl-C stops the network; the same command starts it again where it stopped.\n";
}

// Everything that a running network needs, so that flow and signals can meet.
struct Running {
  net::Loop loop;
  std::unique_ptr<LocalNetwork> network;
  StopSignals stop{loop, [this] {
                     print_err("\nstopping; once more ends everything at once\n");
                     if (network) scope.spawn(network->stop());  // also ends a start that is under way
                   }};
  TaskScope scope;
};

Task<Result<ExitCode>> run_network(Running& running, bool json) {
  LocalNetwork& network = *running.network;
  Progress progress(running.loop, "starting processes");
  const MonotonicTime began = running.loop.now();
  if (auto started = co_await network.start(); !started) {
    if (running.stop.asked().is_set()) co_return ExitCode::ok;
    co_return std::unexpected(started.error());
  }
  const auto seconds = std::chrono::duration<double>(running.loop.now() - began).count();
  if (json)
    print_json(network_json(network));
  else
    print_out(fmt::format("{} in {} after {:.1f} s\n\n{}{}",
                          network.is_new() ? "a new network runs" : "the network goes on", network.dir().string(),
                          seconds, network_table(network), how_to_use(network)));
  co_await running.stop.asked().wait();
  co_await network.stop();
  print_err("stopped\n");
  co_return ExitCode::ok;
}

Result<ExitCode> up(const UpFlags& flags) {
  Running running;
  std::optional<Progress> progress;
  std::string stage;
  const auto show = [&](std::string_view what, std::uint64_t done, std::uint64_t total) {
    if (stage != what) progress.emplace(running.loop, stage = what);
    progress->update(done, total);
  };
  auto network = LocalNetwork::open(running.loop, flags.dir, flags.options, show);
  progress.reset();
  if (!network) return std::unexpected(network.error());
  running.network = std::move(*network);
  if (running.network->is_new()) ZEF_TRY(warn_of_fees(running.network->genesis().fees, flags.fees));
  running.network->on_news([](const std::string& line) { print_err(line + "\n"); });
  return run_flow(running.loop, run_network(running, flags.json));
}

// ---- wait

constexpr Duration ask_time_max = std::chrono::seconds(2);
constexpr Duration ask_again_after = std::chrono::milliseconds(100);

// The totals are the sum over all workers of a validator: who tells them serves every account.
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
  const auto settings_there = [&] {
    std::error_code ignored;
    return std::filesystem::exists(dir / "net.json", ignored);
  };
  while (!settings_there() && loop.now() < give_up) co_await sleep_for(loop, ask_again_after);
  const auto text = files::read_file(dir / "network.json", client::network_file_bytes_max);
  if (!text) co_return fail(text.error().kind, text.error().message + "; 'zef net up' makes it");
  const auto file = codec::from_json<client::NetworkFile>(as_text(*text));
  if (!file) co_return fail(ErrorKind::invalid_input, (dir / "network.json").string() + ": " + file.error());
  const auto transport = net::make_tcp_transport(loop);
  for (const client::Endpoint& endpoint : file->validators) {
    ZEF_CO_TRY_ASSIGN(const auto& address, net::parse_public_address(endpoint.address));
    net::RpcClient validator(loop, *transport, address);
    if (!co_await wait_for_validator(loop, validator, give_up))
      co_return fail(ErrorKind::unavailable, fmt::format("{} at {} does not serve: start the network with 'zef net up "
                                                         "--dir {}', or wait for longer",
                                                         endpoint.name, endpoint.address, dir.string()));
  }
  co_return ExitCode::ok;
}

void add_wait(Program& program, CLI::App& net) {
  struct WaitFlags {
    std::filesystem::path dir;
    std::uint64_t seconds = 60;
  };
  const auto flags = std::make_shared<WaitFlags>();
  CLI::App& app = add_command(program, net, "wait", "Waits until every validator of a local network serves", [flags] {
    net::Loop loop;
    return run_flow(loop, wait_for_network(loop, flags->dir, loop.now() + std::chrono::seconds(flags->seconds)));
  });
  app.add_option("--dir", flags->dir, "The network's folder")->required();
  app.add_option("--seconds", flags->seconds, "At most; then the exit status is 3")
      ->check(CLI::Range(0, 86'400))
      ->capture_default_str();
}

}  // namespace

void add_net_commands(Program& program) {
  CLI::App& net = add_group(program.app, "net", "Networks on this machine");
  add_wait(program, net);
  const auto flags = std::make_shared<UpFlags>();
  LocalNetworkOptions& options = flags->options;
  CLI::App& app = add_command(
      program, net, "up", "Runs a network in the foreground: makes it in a new folder, or goes on where it stopped",
      [flags]() -> Result<ExitCode> {
        ZEF_TRY(parse_workers(flags->workers, flags->options));
        if (flags->garbage_grace_s)
          flags->options.worker_flags = {"--garbage-grace-s", std::to_string(*flags->garbage_grace_s)};
        return up(*flags);
      });
  app.add_option("--dir", flags->dir, "The network's folder")->required();
  app.add_option("--validators", options.validators, "How many, 1 to 32 (a new network: 4)");
  app.add_option(
      "--workers", flags->workers,
      "Of each validator: a number, or MIN..MAX for as many as the traffic needs; at most 128 processes in all "
      "(2)");
  app.add_option("--accounts", options.accounts, "With keys in the wallet (a new network: 100)");
  app.add_option("--balance", options.balance, "Of each account (a new network: 1,000,000,000)");
  app.add_option(
         "--store", options.store,
         "file:///absolute/path or s3://..., azure://..., gcs://...; each validator has a folder in it (a new network: "
         "inside its own folder)")
      ->check(not_empty());
  app.add_option("--fee-period-ms", options.fee_period_ms, "How often fees go to the reward accounts")
      ->check(CLI::Range(10, 86'400'000));
  app.add_option("--flush-delay-ms", options.flush_delay_ms, "How long a worker's log gathers records")
      ->check(CLI::Range(0, 10'000));
  app.add_option("--checkpoint-every-ms", options.checkpoint_every_ms,
                 "How often workers save their shards, and when they end; 0: never")
      ->check(CLI::Range(0, 86'400'000));
  app.add_option("--garbage-grace-s", flags->garbage_grace_s,
                 "In this run, how long what nobody needs stays in the store; 0: for ever (3,600)")
      ->check(CLI::Range(0, 31'536'000));
  app.add_option("--log-level", options.log_level, "What its processes log")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}))
      ->capture_default_str();
  app.add_flag("--public", options.publish,
               "From now on, each validator publishes its books for auditors, in its folder public");
  app.add_flag("--signer", options.signer,
               "In this run, a process of its own has the key of each validator and signs for its workers");
  options.gateway = true;
  app.add_flag("--gateway,!--no-gateway", options.gateway,
               "In this run, each validator has a gateway: a page for people, HTTP and JSON for programs (it has)");
  app.add_option("--faucet", options.faucet, "URL of a faucet that the pages name: see 'zef faucet'");
  flags->fees.add_prices_to(app);
  add_json_flag(app, flags->json);
}

}  // namespace zef::cli
