#include "sim/storage_world.h"

#include "sim/rival_voter.h"
#include "sim/storage_faults.h"
#include "worker/worker.h"

namespace zef::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class StorageWorld {
 public:
  explicit StorageWorld(const WorldOptions& options)
      : options_(options),
        plan_(static_cast<Plan>(options.seed % 5)),
        rng_(options.seed),
        waits_(rng_.chance(600'000)),
        journal_(machine_, options.traced),
        network_(schedule_, rng_.fork()),
        genesis_(draw_genesis()),
        rules_(genesis_.genesis),
        workers_(rng_.between(plan_ == Plan::honest ? 2 : 1, 3)),
        validator_(schedule_, network_, rng_.fork(), genesis_.genesis, genesis_.validator_keys[0], 0, 0,
                   draw_validator()),
        voter_(machine_, network_, rng_.fork(), genesis_, validator_, journal_) {}
  ~StorageWorld() { schedule_.clear(); }
  StorageWorld(const StorageWorld&) = delete;
  StorageWorld& operator=(const StorageWorld&) = delete;

  WorldResult run() {
    validator_.start(rules_);
    storage_.emplace(validator_.bucket(), journal_, rng_.fork(), plan_ >= Plan::many_faults);
    if (rng_.chance(400'000))
      validator_.bucket().set_fault_rates({.lost_before = 5'000, .lost_after = 5'000, .late = 5'000});
    pass(seconds(2));
    const std::uint64_t steps = rng_.between(6, 20), chosen = rng_.pick(steps);
    for (std::uint64_t step = 0; step < steps; ++step) {
      if (plan_ == Plan::one_fault ? step == chosen : plan_ >= Plan::many_faults && rng_.chance(300'000)) hit_store();
      hit_process();
      pass(rng_.between(milliseconds(0), rng_.chance(400'000) ? milliseconds(60) : milliseconds(2500)));
    }
    validator_.bucket().set_fault_rates({});
    finish();
    voter_.judge(!waits_ && plan_ != Plan::honest && plan_ != Plan::repair);
    WorldResult result = result_of(options_, schedule_, journal_);
    result.faults = steps;
    validator_.count_up(result.counters);
    if (options_.traced) result.trace = journal_.trace(options_.about, 10'000);
    return result;
  }

 private:
  enum class Plan : std::uint8_t { honest, repair, one_fault, many_faults, rollbacks };

  SimGenesis draw_genesis() {
    SimGenesis made = make_genesis(rng_, 4, 32, Byzantine::none);
    for (protocol::ValidatorInfo& validator : made.genesis.validators) validator.weight = 1;
    for (protocol::GenesisAccount& account : made.genesis.accounts) account.balance = protocol::Amount(1'000'000'000);
    return made;
  }
  ValidatorOptions draw_validator() {
    return {.workers = workers_,
            .controllers = 1,
            .workers_min = workers_,
            .checkpoint_period = milliseconds(rng_.between(1000, 8000)),
            .garbage_grace = seconds(1),
            .anchored_after =
                plan_ == Plan::honest && !waits_ ? rng_.between(Duration::zero(), seconds(8)) : Duration::zero(),
            .anchor_wait = waits_,
            .checks_rollback = rng_.chance(500'000),
            .watches_store = true,
            .scrub_period = seconds(plan_ == Plan::repair || rng_.chance(500'000) ? 4 : 3600),
            .false_alarms = plan_ == Plan::honest ? &journal_ : nullptr,
            .cools = options_.seed % 4 == 3};
  }

  void pass(Duration time) {
    schedule_.run_until([] { return false; }, time);
  }
  void expect_complete(const char* after) {
    int calm = 0;
    for (int i = 0; i < 60 && calm < 3; ++i) {
      pass(seconds(1));
      calm = validator_.complete() ? calm + 1 : 0;
    }
    if (calm == 0) journal_.violation("healing", "", fmt::format("some shards are not served, 60 s after {}", after));
  }

  void hit_store() {
    if (plan_ == Plan::rollbacks && rng_.chance(700'000))
      storage_->roll_back();
    else
      storage_->hit_one_object();
  }
  void crash_all() {
    journal_.event("all workers crash");
    for (std::size_t slot = 0; slot < workers_; ++slot) validator_.crash_worker(slot, milliseconds(50), false);
  }
  void hit_process() {
    const std::size_t one = rng_.pick(workers_), other = (one + 1) % workers_;
    const Duration time = rng_.between(milliseconds(10), seconds(5));
    const std::uint64_t fault = rng_.pick(10);
    journal_.event("process fault {} at worker w{}", fault, one);
    switch (fault) {
      case 0: return crash_all();
      case 1: return validator_.crash_worker(one, time, false);
      case 2: return validator_.stop_worker(one);
      case 3: return validator_.double_worker(one);
      case 4: return validator_.stall_worker(one, time);
      case 5: validator_.stall_worker(one, time); return validator_.double_worker(one);
      case 6: return validator_.fail_over_worker(one, other);
      case 7: return validator_.move_shards(one, other);
      case 8:  // a move that may be cancelled
        validator_.move_shards(one, other);
        pass(rng_.between(milliseconds(20), milliseconds(200)));
        return validator_.stall_worker(other, time / 3);
      default: return pass(time);
    }
  }

  void finish() {
    if (plan_ <= Plan::repair) expect_complete("the last crash");
    if (plan_ == Plan::honest && rng_.chance(300'000) && validator_.all_have_shards()) {
      const ledger::WorkerId cut_off = validator_.cut_off_store(rng_.pick(workers_));
      journal_.count("storage: workers cut off");
      const auto runs = [&] { return std::ranges::count(validator_.workers(), cut_off, &worker::Worker::id) > 0; };
      for (int i = 0; i < 60 && runs(); ++i) pass(seconds(1));
      if (runs()) journal_.violation("healing", "", "a worker still runs 60 s after it lost the store");
    }
    if (plan_ == Plan::repair) {
      storage_->hit_one_object();
      pass(seconds(8));
    }
    voter_.ask_everywhere();
    pass(milliseconds(200));
    crash_all();
    if (plan_ <= Plan::repair)
      expect_complete(plan_ == Plan::repair ? "a fault that could be repaired" : "a restart");
    else
      pass(seconds(2));
    journal_.count(validator_.complete() ? "storage: ends complete" : "storage: ends with blocked shards");
    voter_.ask_everywhere();
    pass(seconds(1));
  }

  WorldOptions options_;
  Plan plan_;
  SimRng rng_;
  bool waits_;
  Schedule schedule_;
  SimExecutor& machine_ = schedule_.make_process();
  Journal journal_;
  Network network_;
  SimGenesis genesis_;
  protocol::Network rules_;
  std::size_t workers_;
  Validator validator_;
  RivalVoter voter_;
  std::optional<StorageFaults> storage_;
};

}  // namespace

WorldResult run_storage_world(const WorldOptions& options) { return StorageWorld(options).run(); }

}  // namespace zef::sim
