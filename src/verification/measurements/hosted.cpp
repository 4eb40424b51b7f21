// The drill has three parts: failures under load; a day of single payments, each to a new instance with default settings,
// whose idle time passes on a fast clock; and the checks of what is left in the store.
//
// Thread rule: the main thread.
#include "measurements/commands.h"

#include <algorithm>

#include "base/concurrent.h"
#include "demo/drill_load.h"
#include "drills/stand_in_testbed.h"
#include "ledger/identity/store_id.h"
#include "ledger/public_urls.h"
#include "measurements/hosted_checks.h"
#include "measurements/stand_in_platform.h"
#include "net/rpc.h"

namespace zef::measurements {

using namespace drills;
using namespace demo;

namespace {

using namespace std::chrono_literals;

struct HostedFlags {
  std::uint64_t rounds = 3;
  std::uint64_t wakes = 10;
  double rate = 50;
  bool json = false;
};

class HostedDrill : public StandInTestbed {
 public:
  static constexpr std::uint64_t wakes_per_day = 10;

  explicit HostedDrill(const HostedFlags& flags) : report(loop, flags.json), flags_(flags) {}

  Result<void> prepare() {
    const std::uint64_t accounts = paying_accounts + flags_.rounds * conflicts_per_round;
    ZEF_TRY(open("drill", {.validators = 4, .workers = 1, .accounts = accounts, .wallet = false}));
    ZEF_TRY(stand_in.listen());
    ZEF_TRY_ASSIGN(const auto& id, run(set_up_store()));
    platform_ = std::make_unique<StandInPlatform>(loop, network->directory(), stand_in);
    ZEF_TRY(platform_->listen({"--store", stand_in.url(StandInStore::private_bucket), "--store-id", id.hex()}));
    ZEF_TRY_ASSIGN(auto& cosigners, cosigner_keys());
    load_ = std::make_unique<DrillLoad>(loop, *network, platform_->address(), std::move(cosigners));
    load_->pace().leave_out_from(paying_accounts);
    load_->allow_stale_refusals();
    load_->pace().set_rate(flags_.rate);
    return {};
  }

  // An instance that cannot start would keep the clients waiting indefinitely.
  Task<Result<void>> play() {
    Concurrent played(loop, play_all_parts());
    const Duration time_max = 10min + static_cast<int>(flags_.rounds) * 5min;
    if (!co_await wait_until([&] { return played.done() || !platform_->crashes().empty(); }, time_max))
      co_return fail(ErrorKind::unavailable, "the drill did not end in time");
    if (!platform_->crashes().empty()) co_return fail(ErrorKind::unavailable, platform_->crashes().front());
    co_return co_await played.result();
  }

  DrillReport report;

 private:
  using Instance = StandInPlatform::Instance;
  static constexpr std::uint64_t paying_accounts = 16;
  static constexpr std::uint64_t conflicts_per_round = 5;
  static constexpr std::size_t round_trips_max = 20;
  static constexpr double dollars_max = 0.25;
  static constexpr Duration timeout = 1min;

  Task<Result<ledger::StoreId>> set_up_store() {
    const auto bucket = stand_in.open_directly(StandInStore::private_bucket);
    const ledger::StoreIdentity identity{network->network().id, protocol::ValidatorIndex(0)};
    ZEF_CO_TRY_ASSIGN(const auto& id, co_await ledger::set_up_store(*bucket, rng, identity, {"w0"}));
    ZEF_CO_TRY(co_await ledger::write_public_urls(*bucket, {stand_in.url("certified"), stand_in.url("states")}));
    co_return id;
  }

  Task<Result<void>> play_all_parts() {
    report.begin();
    load_->pace().start();
    for (std::uint64_t round = 0; round < flags_.rounds; ++round) {
      ZEF_CO_TRY(co_await end_instance(/*killed=*/true));
      ZEF_CO_TRY(co_await freeze_instance({}));
      ZEF_CO_TRY(co_await freeze_instance(std::chrono::days(round % 2 == 0 ? 3 : -3)));
      ZEF_CO_TRY(co_await double_instance());
      ZEF_CO_TRY(co_await end_instance(/*killed=*/false));
    }
    ZEF_CO_TRY(co_await wait_for_payments());
    co_await load_->pace().stop();
    ZEF_CO_TRY(co_await stop_current());
    report.note("the load has ended");

    // One pass sights the garbage, and the next one deletes it. By then the service logs have expired too.
    ZEF_CO_TRY_ASSIGN(const auto& before, co_await read_contents(loop, stand_in));
    ZEF_CO_TRY(co_await wake_after(std::chrono::days(40)));
    ZEF_CO_TRY(co_await live_a_day());
    ZEF_CO_TRY_ASSIGN(const auto& after, co_await read_contents(loop, stand_in));
    check_garbage(before, after);
    co_await count_round_trips();

    report.note("comparing the history with what was acknowledged, and auditing the public buckets");
    report.found = co_await load_->check();
    ZEF_CO_TRY(co_await stop_current());
    co_return co_await check_the_rest(report.found.acknowledged);
  }

  // ---- failures under load

  Task<Result<void>> wait_for_payments() {
    const std::uint64_t wanted = load_->acknowledged() + paying_accounts;
    if (co_await wait_until([&] { return load_->acknowledged() >= wanted; }, timeout)) co_return Result<void>{};
    co_return fail(ErrorKind::unavailable, "payments did not continue within a minute");
  }

  Task<Result<void>> stop_current() {
    ZEF_CO_TRY_ASSIGN(Instance* const instance, platform_->current());
    co_return co_await platform_->stop(*instance);
  }

  // Two orders of a fresh account, with one sequence number.
  std::pair<protocol::RequestOrder, protocol::RequestOrder> conflict() {
    const std::size_t account = paying_accounts + conflicts_++;
    return {load_->make_order(account, 1), load_->make_order(account, 2)};
  }

  // Bypasses the platform's front.
  Task<bool> votes_for(Instance& instance, protocol::RequestOrder order) {
    net::RpcClient direct(loop, *clients, *net::parse_public_address(instance.process->url()));
    const auto body = co_await direct.call(codec::encode(protocol::Query(protocol::SubmitOrder{order})), timeout);
    if (!body) co_return false;
    const auto response = codec::decode<protocol::Answer>(*body);
    co_return response&& std::holds_alternative<protocol::Voted>(*response);
  }

  Task<Result<void>> end_instance(bool killed) {
    ZEF_CO_TRY(co_await wait_for_payments());
    ZEF_CO_TRY_ASSIGN(Instance* const instance, platform_->current());
    const auto [first, second] = conflict();
    report.must((co_await load_->vote_for(first)).has_value(), "a valid order got no vote");
    report.note(fmt::format("{} for instance {}", killed ? "SIGKILL" : "SIGTERM", instance->number));
    if (killed)
      platform_->kill(*instance);
    else
      ZEF_CO_TRY(co_await platform_->stop(*instance));
    signed_twice_ += (co_await load_->vote_for(second)).has_value();
    co_return Result<void>{};
  }

  Task<Result<void>> freeze_instance(Duration wall_jump) {
    ZEF_CO_TRY(co_await wait_for_payments());
    ZEF_CO_TRY_ASSIGN(Instance* const zombie, platform_->current());
    report.note(fmt::format("freezing instance {}", zombie->number));
    platform_->freeze(*zombie);
    const auto [first, second] = conflict();
    Concurrent zombie_voted(loop, votes_for(*zombie, first));
    report.must((co_await load_->vote_for(second)).has_value(), "the successor of a frozen instance did not vote");
    ZEF_CO_TRY(co_await wait_for_payments());
    report.note(fmt::format("thawing instance {}: its clocks have stood still, and its wall clock jumps by {} days",
                            zombie->number, wall_jump / std::chrono::days(1)));
    platform_->thaw(*zombie, wall_jump);
    if (!co_await wait_until([&] { return zombie_voted.done() && zombie->refusals > 0; }, timeout))
      co_return fail(ErrorKind::unavailable, "a thawed instance that had been replaced did not respond with 503");
    signed_twice_ += co_await zombie_voted.result();
    co_return co_await platform_->stop(*zombie);
  }

  Task<Result<void>> double_instance() {
    ZEF_CO_TRY(co_await wait_for_payments());
    ZEF_CO_TRY_ASSIGN(Instance* const one, platform_->current());
    ZEF_CO_TRY_ASSIGN(Instance* const other, platform_->start_instance());
    report.note(fmt::format("instances {} and {} both get requests", one->number, other->number));
    ZEF_CO_TRY(co_await one->process->wait_for_state("backing_off"));
    ZEF_CO_TRY(co_await wait_for_payments());
    report.note(fmt::format("instance {} has lost and responds with 503; its clocks jump by 20 s", one->number));
    one->clock->add(20s, 20s);
    const auto [first, second] = conflict();
    Concurrent one_voted(loop, votes_for(*one, first));
    const bool other_voted = co_await votes_for(*other, second);
    if (!co_await wait_until([&] { return one_voted.done() && other->refusals > 0; }, timeout))
      co_return fail(ErrorKind::unavailable, "of two instances, the first loser did not take over again");
    signed_twice_ += co_await one_voted.result() && other_voted;
    co_return co_await platform_->stop(*other);
  }

  // ---- short activations

  struct Wake {
    costs::Usage privately, publicly;
    StandInPlatform::FirstResponse first;
  };

  // No instance runs; one payment starts one, which rests, is watched for days, and is stopped.
  Task<Result<Wake>> wake_after(Duration pause) {
    platform_->let_pass(pause);
    const Wake before{.privately = stand_in.used_privately(), .publicly = stand_in.used_publicly()};
    co_await load_->pay(rng.below(paying_accounts));
    ZEF_CO_TRY_ASSIGN(Instance* const instance, platform_->current());
    const MonotonicTime give_up = loop.now() + 2 * timeout;
    for (std::string state; (state = co_await instance->process->state()) != "resting";) {
      if (loop.now() >= give_up) co_return fail(ErrorKind::unavailable, "an idle instance did not come to rest");
      if (state == "awake" && stand_in.idle())
        instance->clock->add(500ms, 500ms);
      else
        co_await sleep_for(loop, 10ms);
    }
    const std::uint64_t requests = stand_in.requests();
    for (Duration step = 1s; step < std::chrono::days(2); step *= 3) {
      instance->clock->add(step, step);
      report.must(co_await instance->process->check_health(), "a health check failed at rest");
    }
    ZEF_CO_TRY(co_await platform_->stop(*instance));
    requests_at_rest_ += stand_in.requests() - requests;
    const Wake wake{.privately = costs::since(before.privately, stand_in.used_privately()),
                    .publicly = costs::since(before.publicly, stand_in.used_publicly()),
                    .first = platform_->first_response().value()};
    report.note(fmt::format(
        "instance {} responded after {} round trips and {:.0f} ms, and rested after {} PUTs, {} GETs and {} LISTs",
        instance->number, wake.first.round_trips, in_ms(wake.first.time), wake.privately.puts, wake.privately.gets,
        wake.privately.lists));
    co_return wake;
  }

  // The first wake collects the garbage. With fewer than ten wakes, the last one stands for the remaining ones.
  Task<Result<void>> live_a_day() {
    std::vector<Wake> wakes;
    while (wakes.size() < flags_.wakes)
      ZEF_CO_TRY_SET(wakes.emplace_back(), co_await wake_after(wakes.empty() ? 25h : 2h));
    wakes.resize(wakes_per_day, Wake(wakes.back()));
    costs::Usage day, with_publication;
    for (const Wake& wake : wakes) {
      day += wake.privately;
      with_publication += wake.publicly;
    }
    with_publication += day;
    const auto [best, worst] = std::ranges::minmax(wakes, {}, [](const Wake& wake) { return wake.first.round_trips; });
    report.results.update({{"round_trips_of_slowest_start", worst.first.round_trips},
                           {"first_response_ms", in_ms(best.first.time)},
                           {"puts_per_day", day.puts},
                           {"gets_per_day", day.gets},
                           {"lists_per_day", day.lists}});
    for (const std::string name : {"s3-standard", "gcs", "azure-hot", "r2"}) {
      ZEF_CO_TRY_ASSIGN(const auto& prices, costs::find_price_sheet(name));
      const double dollars = monthly_store_bill(day, stand_in.bytes(), prices);
      report.results["dollars_per_month_" + name] = dollars;
      if (name != "s3-standard") continue;
      report.results["dollars_per_month_with_public_buckets"] =
          monthly_store_bill(with_publication, stand_in.bytes(), prices);
      report.must(dollars < dollars_max,
                  fmt::format("ten wakes per day cost ${:.3f} per month, not under ${}", dollars, dollars_max));
    }
    co_return Result<void>{};
  }

  // A busy machine pulls parallel requests apart, and they count as sequential if the gap exceeds the store's latency. So
  // this start gets a store whose latency is far above scheduling delays, and the same for reads and writes.
  Task<> count_round_trips() {
    platform_->let_pass(2h);
    stand_in.set_latency(200ms);
    co_await load_->pay(rng.below(paying_accounts));
    stand_in.set_latency(std::nullopt);
    const std::size_t round_trips = platform_->first_response().value().round_trips;
    report.must(round_trips <= round_trips_max,
                fmt::format("the first response took {} round trips, more than {}", round_trips, round_trips_max));
    report.results["round_trips_to_first_response"] = round_trips;
  }

  // ---- what is left

  void check_garbage(const StoreContents& before, const StoreContents& after) {
    std::vector<std::string> left;
    std::ranges::set_intersection(before.garbage, after.keys, std::back_inserter(left));
    report.must(!before.garbage.empty(), "the load left no garbage to collect");
    if (!left.empty())
      report.add_failure(
          fmt::format("{} garbage objects survived two daily passes, such as {}", left.size(), left.front()));
    report.results.update({{"garbage_after_the_load", before.garbage.size()},
                           {"garbage_left_of_that", left.size()},
                           {"lives", after.activations},
                           {"permanent_objects", after.permanent}});
  }

  Task<Result<void>> check_the_rest(std::uint64_t acknowledged) {
    ZEF_CO_TRY_ASSIGN(const auto& contents, co_await read_contents(loop, stand_in));
    ZEF_CO_TRY_ASSIGN(const auto& audited, co_await audit_buckets(loop, stand_in, *network));
    const audit::AuditVerdict verdict = audited.verdict();
    report.must(verdict == audit::AuditVerdict::clean, fmt::format("the audit is {}", audit::name_of(verdict)));
    report.must(audited.statistics.age == 0, "the last head before the rest is not proven");
    for (const std::string& gap : audited.gaps) report.add_failure(gap);
    report.must(audited.statistics.requests == acknowledged,
                fmt::format("{} of {} operations were published", audited.statistics.requests, acknowledged));
    report.must(!contents.lost_votes, "an instance recorded its successor's votes as lost");
    report.must(signed_twice_ == 0, fmt::format("{} conflicts got two votes", signed_twice_));
    report.must(requests_at_rest_ == 0, fmt::format("{} store requests were made at rest", requests_at_rest_));
    report.results.update({{"instances", platform_->instances()},
                           {"conflicts", conflicts_},
                           {"stale_refusals", load_->stale_refusals()},
                           {"signed_twice", signed_twice_},
                           {"lost_votes", contents.lost_votes},
                           {"audit", audit::name_of(verdict)},
                           {"store_requests_at_rest", requests_at_rest_}});
    co_return Result<void>{};
  }

  const HostedFlags& flags_;
  std::unique_ptr<StandInPlatform> platform_;
  std::unique_ptr<DrillLoad> load_;
  std::uint64_t conflicts_ = 0, signed_twice_ = 0, requests_at_rest_ = 0;
};

Result<terminal::ExitCode> run_hosted_drill(const HostedFlags& flags) {
  HostedDrill stage(flags);
  ZEF_TRY(stage.prepare());
  ZEF_TRY(stage.run(stage.play()));
  return stage.report.print("hosted");
}

}  // namespace

void add_hosted_drill(terminal::Program& program, CLI::App& group) {
  auto [app, flags] = terminal::add_command(
      program, group, "hosted", "Start, freeze, double and kill 'zef validator' as a platform that scales to zero does",
      run_hosted_drill);
  terminal::add_ranged(app, "--rounds", flags.rounds, 1, 100, "Number of times that each kind of failure is injected");
  terminal::add_ranged(
      app, "--wakes", flags.wakes, std::uint64_t{2}, HostedDrill::wakes_per_day,
      "Number of wakes that are measured for the bill. The last one stands for the rest of the day's ten");
  terminal::add_ranged(app, "--rate", flags.rate, 10.0, 1000.0, "Load during the failures, in operations per second");
  terminal::add_json_flag(app, flags.json);
}

}  // namespace zef::measurements
