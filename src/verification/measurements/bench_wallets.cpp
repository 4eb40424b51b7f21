// `zef_measure bench wallets`: payments through gateways, over one HTTPS connection per wallet and validator.
#include <sched.h>
#include <sys/resource.h>

#include "base/parallel.h"
#include "daemon/process_usage.h"
#include "demo/steady_pace.h"
#include "drills/stand_in_testbed.h"
#include "measurements/commands.h"
#include "measurements/https_wallets.h"
#include "net/descriptor_limit.h"

namespace zef::measurements {

using namespace drills;
using namespace demo;
using namespace terminal;
using localnet::ProcessKind;

namespace {

struct WalletsFlags {
  std::uint64_t wallets = 2000;
  std::uint64_t rate = 0;
  std::uint64_t seconds = 20;
  bool alone = false;
  bool consecutive = false;
  std::string program;
  bool json = false;
};

constexpr std::size_t committee_size = 4;
constexpr std::array measured_kinds{ProcessKind::gateway, ProcessKind::balancer, ProcessKind::worker,
                                    ProcessKind::controller};

Result<void> check_descriptors(std::uint64_t connections) {
  constexpr std::uint64_t others = 512;
  if (connections + others <= net::descriptor_limit()) return {};
  return invalid_usage("{} connections exceed this process's limit of {} open files: lower --wallets, or add --alone",
                       connections, net::descriptor_limit());
}

// The first of the usable cores, and the others. A single core is shared.
std::pair<cpu_set_t, cpu_set_t> split_cores() {
  cpu_set_t first{}, others{};
  ::sched_getaffinity(0, sizeof others, &others);
  if (CPU_COUNT(&others) < 2) return {others, others};
  std::size_t core = 0;
  while (!CPU_ISSET(core, &others)) ++core;
  CPU_SET(core, &first);
  CPU_CLR(core, &others);
  return {first, others};
}

class WalletsBench {
 public:
  WalletsBench(Testbed& stage, const WalletsFlags& flags, const net::TlsContext& tls)
      : stage_(stage), network_(*stage.network), flags_(flags), tls_(tls) {}

  Task<Result<ResultRow>> run() {
    ZEF_CO_TRY(co_await start());
    const double idle_bytes = gateway_bytes();
    co_await connect_all();
    const double connection_kib = (gateway_bytes() - idle_bytes) / static_cast<double>(flags_.wallets) / 1024;

    SteadyPace pace(stage_.loop, flags_.wallets, [this](std::size_t i) { return pay(i); });
    pace.set_rate(flags_.rate > 0 ? static_cast<double>(flags_.rate) : 1e12);
    pace.start();
    co_await sleep_for(stage_.loop, std::chrono::seconds(std::min<std::uint64_t>(flags_.seconds, 3)));
    latencies_ = {};
    const auto before = cpu_us();
    const MonotonicTime began = stage_.loop.now();
    co_await sleep_for(stage_.loop, std::chrono::seconds(flags_.seconds));
    const ResultRow row = report(before, seconds_since(stage_.loop, began), connection_kib);
    co_await pace.stop();
    co_await in_parallel(stage_.loop, flags_.wallets, flags_.wallets, [this](std::size_t i) { return finish(i); });
    if (outcome_) outcome_ = co_await check_executions();
    co_await network_.stop();
    ZEF_CO_TRY(outcome_);
    co_return row;
  }

 private:
  [[nodiscard]] std::size_t running() const { return flags_.alone ? 1 : committee_size; }

  Task<Result<void>> start() {
    HttpsWallets::Options options{.gateways = {}, .keys = {network_.account_keys(), {}}};
    if (flags_.alone) {
      const auto [validator, clients] = split_cores();
      ::sched_setaffinity(0, sizeof validator, &validator);  // its processes inherit this
      ZEF_CO_TRY(co_await network_.start_validator(0));
      ::sched_setaffinity(0, sizeof clients, &clients);
      ZEF_CO_TRY_SET(options.keys.voters, stage_.cosigner_keys());
      options.vote_batch = flags_.rate > 0 ? 1 : 16;  // validators sign more votes together when they are saturated
    } else {
      ZEF_CO_TRY(co_await network_.start());
    }
    for (std::size_t i = 0; i < running(); ++i) {
      const std::string url = network_.validators()[i].gateway.value().address;
      ZEF_CO_TRY_SET(options.gateways.emplace_back(), net::parse_address(url.substr(url.rfind('/') + 1)));
    }
    wallets_.emplace(stage_.loop, network_.network(), tls_, std::move(options));
    co_return Result<void>();
  }

  // All handshakes can take longer than a gateway keeps an idle connection, so each step also uses the earlier ones.
  // The last step opens none.
  Task<> connect_all() {
    constexpr std::size_t step = 2000, connecting_max = 32;
    for (std::size_t count = step; count < flags_.wallets + 2 * step; count += step)
      co_await in_parallel(stage_.loop, std::min<std::size_t>(count, flags_.wallets), connecting_max,
                           [this](std::size_t i) { return connect(i); });
  }

  Task<> connect(std::size_t wallet) {
    if (!outcome_) co_return;
    if (auto done = co_await wallets_->read(wallet); !done) outcome_ = std::move(done);
  }

  Task<> finish(std::size_t wallet) {
    if (!outcome_) co_return;
    if (auto done = co_await wallets_->finish(wallet); !done) outcome_ = std::move(done);
  }

  Task<> pay(std::size_t wallet) {
    if (!outcome_) co_return co_await sleep_for(stage_.loop, std::chrono::seconds(1));
    const MonotonicTime began = stage_.loop.now();
    auto done = co_await wallets_->certify(wallet);
    if (done && !flags_.consecutive) done = co_await wallets_->finish(wallet);
    if (!done) {
      if (outcome_) outcome_ = std::move(done);
      co_return;
    }
    ++paid_;
    latencies_.add(stage_.loop.now() - began);
  }

  Task<Result<void>> check_executions() {
    for (std::size_t i = 0; i < running(); ++i) {
      const auto totals = co_await stage_.quorum->validator(i).totals(std::chrono::seconds(10));
      if (!totals || totals->executed != paid_ || paid_ == 0)
        co_return fail(ErrorKind::corrupt, fmt::format("validator {} has not executed the {} payments", i, paid_));
    }
    co_return Result<void>();
  }

  [[nodiscard]] double gateway_bytes() const {
    return static_cast<double>(daemon::memory_bytes(network_.validators().front().gateway.value().pid));
  }
  [[nodiscard]] std::vector<double> cpu_us() const {
    std::vector<double> used;
    for (const ProcessKind kind : measured_kinds) used.push_back(static_cast<double>(network_.usage(kind).cpu_us));
    return used;
  }

  [[nodiscard]] ResultRow report(const std::vector<double>& before, double seconds, double connection_kib) const {
    const auto count = static_cast<double>(latencies_.count());
    std::vector<double> each = cpu_us();
    double total = 0;
    for (std::size_t i = 0; i < each.size(); ++i)
      total += each[i] = (each[i] - before[i]) / std::max(count, 1.0) / static_cast<double>(running());
    return {{"wallets", flags_.wallets, "wallets", 0},
            {"payments_per_second", rounded(count / seconds), "per second", 0},
            {"p50_ms", rounded(in_ms(latencies_.quantile(0.5))), "p50 ms", 0},
            {"p99_ms", rounded(in_ms(latencies_.quantile(0.99))), "p99 ms", 0},
            {"cpu_us_per_payment_and_validator", rounded(total), "validator us", 0},
            {"gateway_cpu_us", rounded(each[0]), "gateway", 0},
            {"balancer_cpu_us", rounded(each[1]), "balancer", 0},
            {"worker_cpu_us", rounded(each[2]), "worker", 0},
            {"kib_per_connection", rounded(connection_kib), "KiB per connection"}};
  }

  Testbed& stage_;
  localnet::LocalNetwork& network_;
  const WalletsFlags& flags_;
  const net::TlsContext& tls_;
  std::optional<HttpsWallets> wallets_;
  Result<void> outcome_;  // the first failure
  std::uint64_t paid_ = 0;
  Latencies latencies_;
};

Result<ExitCode> bench_wallets(const WalletsFlags& flags) {
  ZEF_TRY(check_descriptors(flags.wallets * (flags.alone ? 1 : committee_size)));
  ZEF_TRY_ASSIGN(const auto& keys, localnet::ScratchDirectory::make("tls"));
  ZEF_TRY(net::make_internal_ca(keys->path()));
  ZEF_TRY_ASSIGN(const auto& files, net::make_node_certificate(keys->path(), "gateway"));
  ZEF_TRY_ASSIGN(const auto& tls, net::TlsContext::load(files));
  StandInTestbed stage;
  ZEF_TRY_ASSIGN(const auto& store, stage.start_stand_in_store());
  ZEF_TRY(stage.open("bench", {.validators = committee_size,
                               .workers = 1,
                               .accounts = flags.wallets,
                               .store = store,
                               .wallet = false,
                               .gateway = true,
                               .gateway_flags = {"--certificate", files.certificate, "--certificate-key", files.key},
                               .program = flags.program}));
  WalletsBench bench(stage, flags, *tls);
  ZEF_TRY_ASSIGN(const auto& row, stage.run(bench.run()));
  flags.json ? print_json(rows_json({row}).front()) : print_out(rows_text({row}));
  return ExitCode::ok;
}

}  // namespace

void add_bench_wallets_command(Program& program, CLI::App& bench) {
  auto [app, flags] =
      add_command(program, bench, "wallets", "Measure payments through gateways, over one HTTPS connection per wallet",
                  bench_wallets);
  add_ranged(app, "--wallets", flags.wallets, 2, 100'000, "Number of connected wallets, each with one account");
  add_ranged(app, "--rate", flags.rate, 0, 1'000'000, "Payments per second among them. 0: each pays without a pause");
  add_ranged(app, "--seconds", flags.seconds, 1, 86'400, "Duration of the measurement, in seconds");
  app.add_flag("--alone", flags.alone,
               "Run one of the four validators, on a core of its own, and prepare the votes of the others");
  app.add_flag("--consecutive", flags.consecutive, "Send each certificate together with the wallet's next attempt");
  app.add_option("--program", flags.program,
                 "Another build of zef that runs the validators, such as an earlier release")
      ->check(CLI::ExistingFile);
  add_json_flag(app, flags.json);
}

}  // namespace zef::measurements
