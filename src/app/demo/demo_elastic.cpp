// The demo's last act, on a network of one validator of its own: workers are added as the load rises; when the load has
// ended, `zef validator` takes over the same store, rests, and wakes for one payment.
//
// Thread rule: the loop's thread.
#include <fmt/core.h>

#include <set>

#include "base/concurrent.h"
#include "demo/demo_steps.h"
#include "demo/drill_load.h"
#include "demo/single_process.h"
#include "ledger/map/shard_map.h"
#include "localnet/local_network.h"
#include "localnet/scratch_directory.h"
#include "localnet/store_pin.h"
#include "store/open_store.h"

namespace zef::demo {
namespace {

using namespace std::chrono_literals;

struct ElasticAct {
  static constexpr std::uint64_t workers = 3;
  static constexpr double rate = 100;

  Task<Result<void>> grow() {
    ZEF_CO_TRY_ASSIGN(const auto& store, store::open_store(loop, network.directory().store_url(0)));
    print(fmt::format("   the load rises to {:.0f} payments per second; 1 worker serves", rate));
    load.pace().set_rate(rate);
    load.pace().start();
    const MonotonicTime began = loop.now();
    for (std::set<ledger::WorkerId> owners; owners.size() < workers;) {
      if (loop.now() - began > 1min) co_return fail(ErrorKind::unavailable, "no workers were added within a minute");
      co_await sleep_for(loop, 100ms);
      ZEF_CO_TRY_ASSIGN(const auto& map, co_await ledger::read_map(loop, *store));
      owners.clear();
      for (const ledger::ShardEntry& entry : map.entries) owners.insert(entry.owner);
    }
    print(fmt::format("   after {:.1f} s, {} workers serve", seconds_since(loop, began), workers));
    co_await load.pace().stop();
    co_await network.stop();
    co_return Result<void>{};
  }

  Task<Result<void>> rest_and_wake() {
    const localnet::NetworkDirectory& directory = network.directory();
    ZEF_CO_TRY_ASSIGN(const auto& id, localnet::read_store_pin(directory, 0));
    ZEF_CO_TRY_ASSIGN(const auto& http, http::Client::make(loop));
    ZEF_CO_TRY_ASSIGN(const auto& single,
                      SingleProcess::start(loop, *http, directory,
                                           {"--store", directory.store_url(0), "--store-id", id.value().hex(),
                                            "--listen", directory.endpoints.validators[0].address, "--rest-after-s",
                                            "1", "--fee-period-ms", "100"}));
    ZEF_CO_TRY(co_await single->wait_for_state("resting"));
    print(
        fmt::format("   the load ends after {} payments; one 'zef validator' replaces all processes, and rests without "
                    "using its store",
                    load.acknowledged()));
    const MonotonicTime began = loop.now();
    Concurrent checked(loop, pay_and_check());
    while (!checked.done()) {
      if (single->child().reap() || loop.now() - began > 2min)
        co_return fail(ErrorKind::unavailable, "the validator did not wake: " + single->child().last_words());
      co_await sleep_for(loop, 20ms);
    }
    const DrillFindings found = co_await checked.result();
    if (found.lost + found.duplicated + found.errors > 0 || !found.supply_ok)
      co_return fail(ErrorKind::corrupt,
                     fmt::format("{} payments were lost, {} duplicated, and clients saw {} errors. {}", found.lost,
                                 found.duplicated, found.errors, found.first_error));
    ZEF_CO_TRY(co_await single->wait_for_state("resting"));
    print(fmt::format("   all {} payments are there, and the validator is at rest again", found.acknowledged));
    co_return co_await single->stop();
  }

  Task<DrillFindings> pay_and_check() {
    const MonotonicTime began = loop.now();
    co_await load.pay(0);
    print(fmt::format("   one payment wakes it, and is final after {:.0f} ms", in_ms(loop.now() - began)));
    co_return co_await load.check();
  }

  net::Loop& loop;
  localnet::LocalNetwork& network;
  std::function<void(const std::string&)> print;
  DrillLoad load{loop, network, network.addresses().front(), {}};
};

}  // namespace

Task<Result<void>> show_elasticity(net::Loop& loop, std::function<void(const std::string& text)> print) {
  // A worker counts as busy with 10 queries per second, which even a slow machine reaches, and the autoscaler decides
  // within a second.
  const localnet::LocalNetworkOptions options{
      .validators = 1,
      .workers = 1,
      .workers_max = ElasticAct::workers,
      .accounts = 32,
      .fee_period_ms = 100,
      .wallet = false,
      .worker_flags = {"--queries-max", "10"},
      .controller_flags = {"--tick-ms", "100", "--report-ms", "200", "--law-ms", "200", "--up-after-ms", "400",
                           "--cool-down-ms", "400"}};
  ZEF_CO_TRY_ASSIGN(const auto& scratch, localnet::ScratchDirectory::make("demo-elastic"));
  ZEF_CO_TRY_ASSIGN(const auto& network, localnet::LocalNetwork::open(loop, scratch->path(), options));
  ElasticAct act{loop, *network, std::move(print)};
  ZEF_CO_TRY(co_await network->start());
  ZEF_CO_TRY(co_await act.grow());
  co_return co_await act.rest_and_wake();
}

}  // namespace zef::demo
