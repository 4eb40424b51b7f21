// `zef_measure bench accounts`: what cold accounts cost one validator (docs/reference/benchmarks.md).
#include <fmt/format.h>

#include "costs/price_sheet.h"
#include "daemon/process_usage.h"
#include "demo/single_process.h"
#include "drills/stand_in_testbed.h"
#include "ledger/map/shard_map.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"
#include "localnet/ports.h"
#include "localnet/store_pin.h"
#include "measurements/commands.h"
#include "measurements/large_state.h"
#include "measurements/raw_flood.h"
#include "store/file_store.h"
#include "store/prefixed_store.h"

namespace zef::measurements {

using namespace drills;
using namespace demo;

namespace {

using namespace terminal;
using namespace std::chrono_literals;

struct AccountsFlags {
  std::uint32_t accounts = 1'000'000;
  std::uint32_t seconds = 60;
  std::vector<std::string> parts{"failover", "wake", "checkpoint", "latency", "throughput"};
  bool local = false;
  bool json = false;
};

class AccountsBench : public StandInTestbed {
 public:
  static constexpr std::uint32_t active = 10'000;

  explicit AccountsBench(const AccountsFlags& flags) : flags_(flags) {}

  Result<void> prepare() {
    ZEF_TRY_ASSIGN(const auto& remote, start_stand_in_store());
    ZEF_TRY(open("bench", {.validators = 4,
                           .workers = 2,
                           .accounts = 2,
                           .store = flags_.local ? "" : remote,
                           .flush_delay_ms = 25,
                           .wallet = false,
                           .restart_delay = 1h}));
    ZEF_TRY_SET(http_, http::Client::make(loop));
    ZEF_TRY_ASSIGN(auto& voters, cosigner_keys());
    state_.emplace(network->network(), network->genesis(), std::move(voters), flags_.accounts);
    return run(fill_store());
  }

  Task<Result<codec::Json>> measure() {
    const auto wants = [this](const char* part) { return std::ranges::count(flags_.parts, part) > 0; };
    ZEF_CO_TRY(co_await network->start_validator(0));
    connect(network->addresses().front());
    ZEF_CO_TRY(co_await pay_while(false, [this] { return next_active_ < active; }));
    if (wants("failover")) ZEF_CO_TRY(co_await measure_failover());
    co_await network->stop();
    if (wants("wake")) ZEF_CO_TRY(co_await measure_wakes());
    if (wants("checkpoint")) ZEF_CO_TRY(co_await measure_checkpoints());
    if (wants("latency")) ZEF_CO_TRY(co_await measure_latency());
    if (wants("throughput")) {
      ZEF_CO_TRY(co_await measure_throughput("active", false, false));
      ZEF_CO_TRY(co_await measure_throughput("small_cache", true, false));
      ZEF_CO_TRY(co_await measure_throughput("full_cache", true, true));
    }
    co_return results_;
  }

 private:
  using Pairs = std::vector<std::pair<std::uint32_t, std::uint32_t>>;
  static constexpr std::size_t lanes = 10, lane_width = 200;  // transfers in flight
  static constexpr const char* bytes_read = "zef_store_read_bytes_total";
  static constexpr const char* bytes_written = "zef_store_written_bytes_total";

  void note(const std::string& name, double value) {
    results_[name] = rounded(value);
    if (!flags_.json) print_out("{:<44} {:>12.2f}\n", name, value);
  }
  [[nodiscard]] double ms_since(MonotonicTime began) const { return in_ms(loop.now() - began); }

  Task<Result<void>> fill_store() {
    const std::string url = network->directory().store_url(0);
    const std::size_t path_at = url.find("//") + 2;
    const std::string path = url.substr(path_at, url.find('?') - path_at);
    store::FileOptions unsynced;
    unsynced.fsync = false;
    ZEF_CO_TRY_SET(disk_,
                   store::make_file_store(loop, flags_.local ? path : (scratch->path() / "tables").string(), unsynced));
    stand_in.read_also_from(*disk_);
    std::unique_ptr<store::ObjectStore> bucket, tables;
    if (!flags_.local) {
      bucket = stand_in.open_directly(path);
      tables = std::make_unique<store::PrefixedStore>(*disk_, path + "/");
    }
    Progress progress(loop, "shards written");
    const MonotonicTime began = loop.now();
    const auto show = [&](std::size_t done) { progress.update(done, protocol::shard_count); };
    ZEF_CO_TRY_ASSIGN(const auto bytes,
                      co_await state_->write({loop, rng, bucket ? *bucket : *disk_, tables ? *tables : *disk_, show}));
    results_ = {{"accounts", flags_.accounts}};
    note("tables_mb", static_cast<double>(bytes) / 1e6);
    note("fill_seconds", ms_since(began) / 1000);
    co_return Result<void>{};
  }

  // ---- the client

  void connect(net::Address address) { client_ = std::make_unique<net::RpcClient>(loop, *tcp, std::move(address)); }

  Task<Result<void>> ask(Bytes query) {
    for (const MonotonicTime give_up = loop.now() + 2min;;) {
      ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await client_->call(query, 2min));
      if (!bytes.empty() && bytes[0] != protocol::Answer(protocol::Refused{}).index()) co_return Result<void>{};
      const auto why =
          std::get<protocol::Refused>(codec::decode<protocol::Answer>(bytes).value_or(protocol::Refused{})).why;
      const auto* overloaded = std::get_if<protocol::Overloaded>(&why);
      if (overloaded == nullptr || loop.now() > give_up)
        co_return fail(ErrorKind::refused, "the validator refused a query: " + protocol::describe(why));
      co_await sleep_for(loop, std::chrono::milliseconds(overloaded->retry_after_ms));
    }
  }
  static Bytes query_for(std::uint32_t account) {
    return codec::encode(protocol::Query(protocol::QueryAccount{LargeState::uid(account), {}}));
  }

  Task<Result<void>> transfer(Bytes attempt, Bytes release, Bytes proof) {
    ZEF_CO_TRY(co_await ask(std::move(attempt)));
    ZEF_CO_TRY(co_await ask(std::move(release)));
    co_return co_await ask(std::move(proof));
  }
  // Returns the milliseconds that they took together.
  Task<Result<double>> pay(Pairs pairs) {
    MadeTransfers::Part part = state_->transfers(pairs);
    const MonotonicTime began = loop.now();
    ZEF_CO_TRY(co_await ledger::run_until_error(loop, pairs.size(), pairs.size(), [&](std::size_t i) {
      return transfer(std::move(part.attempts[i]), std::move(part.releases[i]), std::move(part.proofs[i]));
    }));
    for (const auto& pair : pairs) paying_.erase(pair.first);
    paid_ += pairs.size();
    co_return ms_since(began);
  }
  Pairs draw(bool cold, std::size_t count) {
    Pairs pairs;
    while (pairs.size() < count) {
      const std::uint32_t from = state_->payer(cold ? next_cold_++ : next_active_++ % active),
                          to = state_->random_account();
      if (paying_.insert(from).second) pairs.emplace_back(from, cold ? to : state_->payer(to % active));
    }
    return pairs;
  }
  Task<Result<void>> pay_in_lane(bool cold, const std::function<bool()>& goes_on) {
    while (goes_on()) ZEF_CO_TRY(co_await pay(draw(cold, lane_width)));
    co_return Result<void>{};
  }
  Task<Result<void>> pay_while(bool cold, std::function<bool()> goes_on) {
    co_return co_await ledger::run_until_error(loop, lanes, lanes,
                                               [&](std::size_t) { return pay_in_lane(cold, goes_on); });
  }

  // Replaces the single process by a new one, and returns the milliseconds of its wake.
  Task<Result<double>> restart(std::vector<std::string> flags = {}) {
    client_.reset();
    if (single_) ZEF_CO_TRY(co_await single_->stop());
    ZEF_CO_TRY_ASSIGN(const auto& ports, localnet::free_ports(1, rng));
    connect({"127.0.0.1", ports.front()});
    ZEF_CO_TRY_ASSIGN(const auto& id, localnet::read_store_pin(network->directory(), 0));
    flags.insert(flags.end(), {"--store", network->directory().store_url(0), "--store-id", id.value().hex(), "--listen",
                               net::to_string(client_->address())});
    ZEF_CO_TRY_SET(single_, SingleProcess::start(loop, *http_, network->directory(), std::move(flags)));
    ZEF_CO_TRY(co_await single_->wait_for_state("resting"));
    co_await sleep_for(loop, 1s);  // for the probe of the store
    const MonotonicTime began = loop.now();
    ZEF_CO_TRY(co_await ask(query_for(state_->random_account())));
    co_return ms_since(began);
  }

  // ---- the measurements

  Task<Result<void>> measure_failover() {
    co_await sleep_for(loop, 3s);  // until the controller has heard from both workers
    network->kill_worker(0, 1);
    ZEF_CO_TRY_ASSIGN(const double ms, co_await pay(draw(false, lane_width)));
    note("failover_ms", ms);
    co_return Result<void>{};
  }

  Task<Result<void>> measure_wakes() {
    std::vector<double> times, reads, memory;
    for (int i = 0; i < 5; ++i) {
      ZEF_CO_TRY_SET(times.emplace_back(), co_await restart());
      ZEF_CO_TRY_ASSIGN(auto& metrics, co_await single_->metrics());
      reads.push_back(metrics.at(bytes_read) / 1e6);
      ZEF_CO_TRY(co_await pay(draw(false, lane_width)));
      memory.push_back(static_cast<double>(daemon::memory_bytes(single_->child().pid())) / (1U << 20));
    }
    note("wake_ms", median(times));
    note("wake_read_mb", median(reads));
    note("memory_mib", median(memory));
    co_return Result<void>{};
  }

  // The same accounts change each time, for a whole chain of checkpoints, so the mean includes the full ones.
  Task<Result<void>> measure_checkpoints() {
    ZEF_CO_TRY(co_await restart({"--checkpoint-every-ms", "500"}));
    const Pairs pairs = draw(false, 50);
    ZEF_CO_TRY_ASSIGN(auto& before, co_await single_->metrics());
    for (std::size_t i = 0; i < ledger::checkpoint_objects_max; ++i) {
      ZEF_CO_TRY(co_await pay(pairs));
      co_await sleep_for(loop, 3500ms);  // for all groups
    }
    ZEF_CO_TRY_ASSIGN(auto& after, co_await single_->metrics());
    const auto mean_mb = [&](const char* name) {
      return (after.at(name) - before.at(name)) / ledger::checkpoint_objects_max / 1e6;
    };
    note("checkpoint_mb", mean_mb("zef_checkpoint_bytes_total"));
    note("checkpoint_with_other_writes_mb", mean_mb(bytes_written));
    co_return Result<void>{};
  }

  Task<Result<std::vector<double>>> time_payments(bool cold) {
    return ledger::gather<double>(loop, 31, 1, [this, cold](std::size_t) { return pay_alone(cold); });
  }
  Task<Result<double>> pay_alone(bool cold) {
    co_await sleep_for(loop, 100ms);  // for the last payment's credit
    co_return co_await pay(draw(cold, 1));
  }
  Task<Result<void>> measure_latency() {
    ZEF_CO_TRY(co_await restart({"--table-cache-mib", "0"}));
    for (const bool cold : {false, true}) {
      ZEF_CO_TRY_ASSIGN(const auto& times, co_await time_payments(cold));
      note(cold ? "cold_payment_ms" : "active_payment_ms", median(times));
    }
    Bytes frames;
    for (std::uint64_t id = 1; id <= 100'000; ++id) {
      const Bytes query = query_for(state_->random_account());
      codec::encode_into(frames, std::pair(static_cast<std::uint32_t>(sizeof id + query.size()), id));
      append(frames, query);
    }
    const RawFlood flood(client_->address(), {8, as_text(frames), true, true});
    ZEF_CO_TRY_ASSIGN(const auto& times, co_await time_payments(true));
    note("slowest_cold_payment_in_flood_ms", std::ranges::max(times));
    co_return Result<void>{};
  }

  // The time includes the credits that are still in flight when the load ends.
  Task<Result<void>> measure_throughput(std::string name, bool cold, bool full_cache) {
    ZEF_CO_TRY(co_await restart({"--table-cache-mib", std::to_string(full_cache ? 64 + flags_.accounts / 4000 : 64)}));
    const auto sample = full_cache ? state_->sample() : std::vector<std::uint32_t>();
    ZEF_CO_TRY(co_await ledger::run_until_error(loop, sample.size(), 512,
                                                [&](std::size_t i) { return ask(query_for(sample[i])); }));
    ZEF_CO_TRY_ASSIGN(auto& before, co_await single_->metrics());
    const std::uint64_t cpu_us = single_->child().processor_us();
    const MonotonicTime began = loop.now();
    paid_ = 0;
    ZEF_CO_TRY(co_await pay_while(cold, [&] { return loop.now() - began < std::chrono::seconds(flags_.seconds); }));
    std::map<std::string, double> after;
    do {
      ZEF_CO_TRY_SET(after, co_await single_->metrics());
    } while (after.at("zef_worker_effects_waiting") > 0);
    const auto paid = static_cast<double>(paid_);
    const auto per_payment = [&](const char* operation) {
      const std::string key = fmt::format("zef_store_requests_total {}", operation);
      return (after.at(key) - before.at(key)) / paid;
    };
    ZEF_CO_TRY_ASSIGN(const auto& prices, costs::find_price_sheet("s3-standard"));
    note(name + "_payments_per_second", paid / ms_since(began) * 1000);
    note(name + "_cpu_us_per_payment", static_cast<double>(single_->child().processor_us() - cpu_us) / paid);
    note(name + "_gets_per_payment", per_payment("get"));
    note(name + "_request_dollars_per_million", per_payment("get") * prices.dollars("million_gets").value_or(0) +
                                                    per_payment("put") * prices.dollars("million_puts").value_or(0));
    note(name + "_tables_written_mb", after.at("zef_tables_written_bytes_total") / 1e6);
    note(name + "_memory_without_cache_mib",
         (static_cast<double>(daemon::memory_bytes(single_->child().pid())) - after.at("zef_tables_cache_bytes")) /
             (1U << 20));
    co_return Result<void>{};
  }

  const AccountsFlags& flags_;
  std::unique_ptr<store::ObjectStore> disk_;
  std::unique_ptr<http::Client> http_;
  std::optional<LargeState> state_;
  std::unique_ptr<SingleProcess> single_;
  std::unique_ptr<net::RpcClient> client_;
  std::set<std::uint32_t> paying_;
  std::uint64_t next_active_ = 0, next_cold_ = active, paid_ = 0;
  codec::Json results_;
};

Result<ExitCode> bench_accounts(const AccountsFlags& flags) {
  AccountsBench bench(flags);
  ZEF_TRY(bench.prepare());
  ZEF_TRY_ASSIGN(const auto& results, bench.run(bench.measure()));
  if (flags.json) print_json(results);
  return ExitCode::ok;
}

}  // namespace

void add_bench_accounts_command(Program& program, CLI::App& bench) {
  auto [app, flags] =
      add_command(program, bench, "accounts",
                  "Measure one validator with millions of accounts, of which 10,000 are active", bench_accounts);
  add_ranged(app, "--accounts", flags.accounts, AccountsBench::active, 500'000'000U,
             "Number of accounts. Each takes about 200 bytes in the temporary directory");
  add_ranged(app, "--seconds", flags.seconds, 1, 86'400, "Duration of each throughput measurement, in seconds");
  app.add_option("--parts", flags.parts,
                 "What to measure: failover, wake, checkpoint, latency, throughput. Default: all")
      ->check(CLI::IsMember(flags.parts));
  app.add_flag("--local", flags.local,
               "Use a directory as the store, instead of a stand-in for S3 with 40 ms PUTs and 20 ms GETs");
  add_json_flag(app, flags.json);
}

}  // namespace zef::measurements
