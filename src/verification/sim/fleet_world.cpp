#include "sim/fleet_world.h"

#include <array>

#include "ledger/map/roster.h"
#include "ledger/ownership/ownership.h"
#include "sim/genesis.h"

namespace zef::sim {
namespace {

class FleetWorld {
 public:
  explicit FleetWorld(const WorldOptions& options)
      : options_(options),
        rng_(options.seed),
        journal_(machine_, options.traced),
        network_(schedule_, rng_.fork()),
        genesis_(make_genesis(rng_, 4, 4, Byzantine::none)),
        rules_(genesis_.genesis),
        workers_(rng_.between(3, 5)),
        validator_(schedule_, network_, rng_.fork(), genesis_.genesis, genesis_.validator_keys[0], 0, 0,
                   {.workers = workers_, .controllers = 3, .checkpoint_period = {}, .garbage_grace = {}, .pool = true}),
        controllers_(*validator_.controllers()) {}
  ~FleetWorld() { schedule_.clear(); }
  FleetWorld(const FleetWorld&) = delete;
  FleetWorld& operator=(const FleetWorld&) = delete;

  WorldResult run() {
    std::array events = {&FleetWorld::end_leader, &FleetWorld::kill_one,    &FleetWorld::kill_two,
                         &FleetWorld::firewall,   &FleetWorld::stop_two,    &FleetWorld::restart_machine,
                         &FleetWorld::kill_one,   &FleetWorld::kill_newborn};
    controllers_.on_command(
        [this](std::size_t, Controllers::Command command) { failovers_ += command == Controllers::Command::failover; });
    validator_.start(rules_);
    settle();
    std::size_t faults = 0;
    for (; faults < events.size() && journal_.violations().empty(); ++faults) {
      std::swap(events[faults], events[rng_.between(faults, events.size() - 1)]);  // each one once
      (this->*events[faults])();
      settle();
    }
    WorldResult result = result_of(options_, schedule_, journal_);
    result.faults = faults;
    if (options_.traced) result.trace = journal_.trace("", events.size());
    return result;
  }

 private:
  // Less than any silence that makes a worker suspect: its last report may be 300 ms old.
  static constexpr Duration at_once = std::chrono::milliseconds(500);
  static constexpr Duration long_down = std::chrono::seconds(3);

  void pass(Duration time) {
    schedule_.run_until([] { return false; }, time);
  }
  void begin(const char* what) {
    journal_.event("{}", what);
    journal_.count(std::string("fleet: ") + what);
  }
  void expect(bool holds, const char* otherwise) {
    if (!holds) journal_.violation("fleet", "", otherwise);
  }
  static Task<> count_active(Executor& executor, store::ObjectStore& store, std::optional<std::size_t>& count) {
    std::set<ledger::WorkerId> sealed;
    count = (co_await ledger::active_workers(executor, store, sealed)).value().size();
  }
  std::size_t active_heads() {
    const auto store = store::make_memory_store(
        machine_, std::shared_ptr<store::MemoryState>(&validator_.bucket().state(), [](store::MemoryState*) {}),
        {.immediate = true});
    std::optional<std::size_t> count;
    TaskScope scope;
    scope.spawn(count_active(machine_, *store, count));
    schedule_.run_until([&] { return count.has_value(); }, at_once);
    return count.value_or(0);
  }
  // Until every worker serves its part and nothing has happened for a while.
  void settle() {
    constexpr int seconds_max = 30;
    int calm = 0;
    for (int i = 0; i < seconds_max && calm < 3; ++i) {
      pass(std::chrono::seconds(1));
      calm =
          validator_.complete() && validator_.all_have_shards() && active_heads() == workers_ && controllers_.leader()
              ? calm + 1
              : 0;
    }
    expect(validator_.complete(), "some shards are not served, 30 s after the last fault");
    expect(validator_.all_have_shards(), "a worker has got no shards after 30 s");
    expect(active_heads() == workers_, "a worker that has died is not sealed after 30 s");
  }

  void end_leader() {
    begin("the leader ends");
    constexpr Duration down = std::chrono::seconds(8);
    const std::size_t leader = controllers_.leader().value_or(0);
    if (rng_.chance(500'000))
      controllers_.stop(leader, down);
    else
      controllers_.crash(leader, down, false);
    pass(std::chrono::seconds(3));
    const auto next = controllers_.leader();
    for (int i = 0; i < 60; ++i) {
      pass(std::chrono::milliseconds(100));
      expect(next && controllers_.leader() == next, "the lease does not stay with one controller");
    }
  }
  void kill_one() {
    begin("a worker dies");
    validator_.crash_worker(rng_.pick(workers_), long_down, false);
    pass(at_once);
    expect(active_heads() == workers_ - 1, "a worker whose host refuses connections is not sealed at once");
  }
  void kill_two() {
    begin("two workers die");
    const std::size_t first = rng_.pick(workers_ - 1);
    for (const std::size_t slot : {first, first + 1}) validator_.crash_worker(slot, long_down, false);
    pass(at_once);
    expect(active_heads() >= workers_ - 1, "two workers were sealed at once for refusing connections");
  }
  void firewall() {
    begin("a firewall refuses the controllers' new connections");
    const std::uint64_t before = failovers_;
    for (const Site site : controllers_.sites()) network_.refuse_from(site);
    network_.cut(validator_.sites()[rng_.pick(workers_)]);
    pass(rng_.between(std::chrono::milliseconds(20), std::chrono::milliseconds(250)));
    network_.heal();
    pass(std::chrono::seconds(2));
    expect(failovers_ == before, "a live worker was sealed for a refusal that all workers shared");
  }
  void stop_two() {
    begin("the platform stops two workers");
    const std::uint64_t before = failovers_;
    const std::size_t first = rng_.pick(workers_ - 1);
    for (const std::size_t slot : {first, first + 1}) validator_.stop_worker(slot);
    pass(long_down);
    expect(failovers_ == before, "a worker exited with shards that a sibling could have taken");
  }
  // No controller has known the worker that had this address before.
  void restart_machine() {
    begin("all controllers restart, and a new worker gets a dead one's address");
    for (std::size_t i = 0; i < controllers_.size(); ++i) controllers_.crash(i, at_once, false);
    validator_.crash_worker(rng_.pick(workers_), std::chrono::milliseconds(10), false);
  }
  void kill_newborn() {
    begin("a worker dies before it has shards");
    const std::size_t slot = rng_.pick(workers_);
    bool serves = false;
    validator_.crash_worker(slot, long_down, false);
    validator_.on_serving([&serves] { serves = true; });
    schedule_.run_until([&serves] { return serves; }, 2 * long_down);
    validator_.on_serving({});
    validator_.crash_worker(slot, at_once, false);
  }

  WorldOptions options_;
  SimRng rng_;
  Schedule schedule_;
  SimExecutor& machine_ = schedule_.make_process();
  Journal journal_;
  Network network_;
  SimGenesis genesis_;
  protocol::Network rules_;
  std::size_t workers_;
  Validator validator_;
  Controllers& controllers_;
  std::uint64_t failovers_ = 0;
};

}  // namespace

WorldResult run_fleet_world(const WorldOptions& options) { return FleetWorld(options).run(); }

}  // namespace zef::sim
