#include "drills/demo_elastic.h"

#include <fmt/core.h>

#include <set>

#include "client/transport.h"
#include "drills/drill_load.h"
#include "drills/single_process.h"
#include "ledger/shard_map.h"
#include "localnet/local_network.h"
#include "localnet/scratch_directory.h"
#include "localnet/store_pin.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "store/open_store.h"

namespace zef::drills {
namespace {

using namespace std::chrono_literals;

class ElasticAct {
 public:
  ElasticAct(net::Loop& loop, std::function<void(const std::string&)> print) : loop_(loop), print_(std::move(print)) {}

  Task<Result<void>> play() {
    ZEF_CO_TRY(open());
    ZEF_CO_TRY(co_await network_->start());
    ZEF_CO_TRY(co_await grow());
    co_return co_await rest_and_wake();
  }

 private:
  static constexpr std::uint64_t accounts = 32, workers = 3;
  static constexpr double rate = 100;

  // A worker counts as busy with 10 queries per second, which even a slow machine reaches, and the autoscaler decides within a second.
  Result<void> open() {
    ZEF_TRY_ASSIGN(auto& scratch, localnet::ScratchDirectory::make("demo-elastic"));
    scratch_ = std::move(scratch);
    ZEF_TRY_ASSIGN(auto& network, localnet::LocalNetwork::open(
                                      loop_, scratch_->path(),
                                      {.validators = 1,
                                       .workers = 1,
                                       .workers_max = workers,
                                       .accounts = accounts,
                                       .fee_period_ms = 100,
                                       .wallet = false,
                                       .worker_flags = {"--queries-max", "10"},
                                       .controller_flags = {"--tick-ms", "100", "--report-ms", "200", "--law-ms", "200",
                                                            "--up-after-ms", "400", "--cool-down-ms", "400"}}));
    network_ = std::move(network);
    ZEF_TRY_ASSIGN(auto& http, http::Client::make(loop_));
    http_ = std::move(http);
    std::vector<crypto::SigningKey> keys;
    while (keys.size() < accounts) keys.push_back(network_->account_key(keys.size()));
    load_ = std::make_unique<DrillLoad>(DrillLoad::Parts{loop_,
                                                         rng_,
                                                         *transport_,
                                                         network_->network(),
                                                         network_->genesis(),
                                                         network_->addresses().front(),
                                                         {},
                                                         std::move(keys)});
    return {};
  }

  Task<Result<void>> grow() {
    ZEF_CO_TRY_ASSIGN(const auto& store, store::open_store(loop_, network_->directory().store_url(0)));
    print_(fmt::format("   the load rises to {:.0f} payments per second; 1 worker serves", rate));
    load_->set_rate(rate);
    load_->start();
    const MonotonicTime began = loop_.now();
    for (std::set<ledger::WorkerId> owners; owners.size() < workers;) {
      if (loop_.now() - began > 1min) co_return fail(ErrorKind::unavailable, "no workers were added within a minute");
      co_await sleep_for(loop_, 100ms);
      ZEF_CO_TRY_ASSIGN(const auto& map, co_await ledger::read_map(loop_, *store));
      owners.clear();
      for (const ledger::ShardEntry& entry : map.entries) owners.insert(entry.owner);
    }
    print_(fmt::format("   after {:.1f} s, {} workers serve", seconds_since(loop_, began), workers));
    co_await load_->stop();
    co_await network_->stop();
    co_return Result<void>{};
  }

  Task<Result<void>> rest_and_wake() {
    const localnet::NetworkDirectory& directory = network_->directory();
    ZEF_CO_TRY_ASSIGN(const auto& id, localnet::read_store_pin(directory, 0));
    ZEF_CO_TRY_ASSIGN(const auto& single,
                      SingleProcess::start(loop_, *http_, directory,
                                           {"--store", directory.store_url(0), "--store-id", id.value().hex(),
                                            "--listen", directory.endpoints.validators[0].address, "--rest-after-s",
                                            "1", "--fee-period-ms", "100"}));
    ZEF_CO_TRY(co_await single->wait_for_state("resting"));
    print_(
        fmt::format("   the load ends after {} payments; one 'zef validator' replaces all processes, and rests without "
                    "using its store",
                    load_->acknowledged()));
    const MonotonicTime began = loop_.now();
    std::optional<DrillFindings> found;
    TaskScope scope;
    scope.spawn(net::detail::keep_result(pay_and_check(), found));
    while (!found) {
      if (single->ended() || loop_.now() - began > 2min)
        co_return fail(ErrorKind::unavailable, "the validator did not wake: " + single->last_words());
      co_await sleep_for(loop_, 20ms);
    }
    if (found->lost + found->duplicated + found->errors > 0 || !found->supply_ok)
      co_return fail(ErrorKind::corrupt,
                     fmt::format("{} payments were lost, {} duplicated, and clients saw {} errors. {}", found->lost,
                                 found->duplicated, found->errors, found->first_error));
    ZEF_CO_TRY(co_await single->wait_for_state("resting"));
    print_(fmt::format("   all {} payments are there, and the validator is at rest again", found->acknowledged));
    co_return co_await single->stop();
  }

  Task<DrillFindings> pay_and_check() {
    const MonotonicTime began = loop_.now();
    co_await load_->pay(0);
    print_(fmt::format("   one payment wakes it, and is final after {:.0f} ms", in_ms(loop_.now() - began)));
    co_return co_await load_->check();
  }

  net::Loop& loop_;
  std::function<void(const std::string&)> print_;
  net::SystemRng rng_;
  std::unique_ptr<localnet::ScratchDirectory> scratch_;
  std::unique_ptr<localnet::LocalNetwork> network_;
  std::unique_ptr<http::Client> http_;
  std::unique_ptr<net::Transport> transport_ = client::make_transport(loop_);
  std::unique_ptr<DrillLoad> load_;
};

}  // namespace

Task<Result<void>> show_elasticity(net::Loop& loop, std::function<void(const std::string& text)> print) {
  ElasticAct act(loop, std::move(print));
  co_return co_await act.play();
}

}  // namespace zef::drills
