#include "sim/storage_world.h"

#include "ledger/anchor/anchor.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/voting.h"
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
        plan_(static_cast<Plan>(options.seed % plan_count)),
        rng_(options.seed),
        rotates_(plan_ != Plan::reverted_process && plan_ != Plan::old_copy && !rng_.chance(600'000)),
        journal_(machine_, options.traced),
        network_(schedule_, rng_.fork()),
        genesis_(draw_genesis()),
        rules_(genesis_.genesis),
        workers_(rng_.between(is_honest() || plan_ == Plan::old_copy ? 2 : 1, 3)),
        validator_(schedule_, network_, rng_.fork(), genesis_.genesis, genesis_.validator_keys[0], 0, 0,
                   draw_validator()),
        voter_(machine_, network_, rng_.fork(), genesis_, validator_, journal_,
               plan_ == Plan::reverted_process ? 8 : 0) {}
  ~StorageWorld() { schedule_.clear(); }
  StorageWorld(const StorageWorld&) = delete;
  StorageWorld& operator=(const StorageWorld&) = delete;

  WorldResult run() {
    validator_.start(rules_);
    storage_.emplace(validator_.bucket(), journal_, rng_.fork(), plan_ != Plan::repair && plan_ != Plan::one_fault);
    if (rng_.chance(400'000))
      validator_.bucket().set_fault_rates({.lost_before = 5'000, .lost_after = 5'000, .late = 5'000});
    pass(seconds(2));
    const std::uint64_t steps = rng_.between(6, 20), chosen = rng_.pick(steps);
    for (std::uint64_t step = 0; step < steps; ++step) {
      if (plan_ >= Plan::many_faults ? rng_.chance(300'000) : step == chosen) hit_store();
      hit_process();
      pass(rng_.between(milliseconds(0), rng_.chance(400'000) ? milliseconds(60) : milliseconds(2500)));
    }
    validator_.bucket().set_fault_rates({});
    finish();
    if (!is_honest()) vote_on_rival_epochs();
    voter_.judge();
    WorldResult result = result_of(options_, schedule_, journal_);
    result.faults = steps;
    validator_.count_up(result.counters);
    if (options_.traced) result.trace = journal_.trace(options_.about, 10'000);
    return result;
  }

 private:
  enum class Plan : std::uint8_t {
    honest,
    needless_upgrade,
    anchor_outage,  // up to here the store keeps everything
    repair,
    old_copy,  // up to here every shard must be served in the end
    reverted_process,
    one_fault,
    many_faults,
    rollbacks
  };
  static constexpr std::uint64_t plan_count = std::to_underlying(Plan::rollbacks) + 1;
  [[nodiscard]] bool is_honest() const { return plan_ <= Plan::anchor_outage; }
  [[nodiscard]] bool heals() const { return plan_ <= Plan::old_copy; }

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
            .repeats_upgrade = plan_ == Plan::needless_upgrade,
            .rotates_watermark = rotates_,
            .probes_anchor = plan_ == Plan::anchor_outage,
            .checks_rollback = plan_ == Plan::old_copy || rng_.chance(500'000),
            .watches_store = true,
            .scrub_period = seconds(plan_ == Plan::repair || rng_.chance(500'000) ? 4 : 3600),
            .false_alarms = is_honest() ? &journal_ : nullptr,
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
    if (plan_ == Plan::anchor_outage) return interrupt_anchor();
    if (plan_ == Plan::old_copy) return start_on_old_copy();
    if (plan_ == Plan::reverted_process) return revert_worker();
    if (plan_ == Plan::rollbacks && rng_.chance(700'000))
      storage_->roll_back();
    else if (plan_ >= Plan::one_fault)
      storage_->hit_one_object();
  }
  std::optional<Bytes> stored(const std::string& key) {
    auto got = validator_.bucket().state().get(key, std::nullopt).value();
    return got ? std::optional(std::move(got->bytes)) : std::nullopt;
  }
  std::set<ledger::WorkerId> running() {
    std::set<ledger::WorkerId> ids;
    for (std::size_t slot = 0; slot < workers_; ++slot)
      if (const worker::Worker* worker = validator_.worker_in(slot)) ids.insert(worker->id());
    return ids;
  }

  // Processes start and fail over during the outage too.
  void interrupt_anchor() {
    journal_.event("the anchor fails");
    journal_.count("storage: anchor outages");
    validator_.bucket().set_anchor_outage(rng_.chance(500'000) ? Bucket::Outage::all : Bucket::Outage::writes);
    for (std::uint64_t faults = rng_.pick(4); faults > 0; --faults) {
      hit_process();
      pass(rng_.between(milliseconds(10), seconds(4)));
    }
    validator_.bucket().set_anchor_outage(Bucket::Outage::none);
  }
  void expect_workers_to_outlast_the_anchor() {
    pass(seconds(10));  // for what earlier faults have set off
    const auto before = running();
    if (validator_.worker_in(0) != nullptr) validator_.double_worker_without_anchor(0);
    pass(seconds(3));
    if (running() != before)
      journal_.violation("healing", "", "a process that cannot write the anchor has ended a worker");
    validator_.bucket().set_anchor_outage(Bucket::Outage::writes);
    pass(seconds(25));
    validator_.bucket().set_anchor_outage(Bucket::Outage::none);
    pass(seconds(8));
    if (running() != before) journal_.violation("healing", "", "an outage of the anchor has ended a worker");
  }

  // A copy that lacks nothing of what the anchor knows is served, and becomes the right store.
  void start_on_old_copy() {
    const auto stop_all = [this] {
      for (std::size_t slot = 0; slot < validator_.slot_count(); ++slot)
        validator_.crash_worker(slot, milliseconds(100), false);
      validator_.bucket().set_fault_rates({});
      pass(milliseconds(20));  // for requests in flight
    };
    stop_all();
    const auto owners = stored(ledger::owners_key);
    storage_->roll_back();
    pass(rng_.between(milliseconds(300), seconds(3)));
    // A controller may outlive a restore, but not the change back to the right store's URL.
    validator_.controllers()->crash(0, milliseconds(100), false);
    stop_all();
    const bool refused = stored(ledger::owners_key) == owners;
    journal_.count(refused ? "storage: old copies refused" : "storage: current copies served");
    if (refused) storage_->undo_roll_back();
  }

  // Memory cannot be copied here, so a stalled worker is the snapshot. Of what it does before the revert, only the votes
  // and the watermark remain, and those are made up.
  void revert_worker() {
    const std::size_t slot = rng_.pick(workers_);
    validator_.stall_worker(slot, milliseconds(40));
    const worker::Worker* const worker = validator_.worker_in(slot);
    pass(milliseconds(30));  // for requests in flight
    if (worker == nullptr || worker != validator_.worker_in(slot)) return;
    const std::string key = ledger::watermark_key(worker->id());
    auto watermark = ledger::decode_watermark(stored(key).value_or(Bytes()));
    const auto head = ledger::decode_head(worker->id(), stored(ledger::head_key(worker->id())).value());
    if (!watermark || !std::holds_alternative<ledger::Active>(head->state)) return;
    watermark->slots = worker->slots_confirmed() + worker->metrics().log_slots_in_flight + rng_.between(1, 3);
    watermark->closed = rng_.chance(200'000);
    if (watermark->prefix) watermark->prefix = {watermark->slots, ledger::random_id<crypto::Hash>(rng_)};
    ZEF_CHECK(validator_.bucket().state().del(key));
    ZEF_CHECK(validator_.bucket().state().put_if_absent(key, ledger::encode_watermark(*watermark)));
    journal_.event("worker {} is reverted from slot {}", worker->id().hex(), watermark->slots);
    journal_.count("storage: reverted workers");
    voter_.add_erased_votes(*worker);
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
    if (heals()) expect_complete("the last crash");
    if (plan_ == Plan::anchor_outage && rng_.chance(500'000)) expect_workers_to_outlast_the_anchor();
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
    if (heals())
      expect_complete(plan_ == Plan::repair ? "a fault that could be repaired" : "a restart");
    else
      pass(seconds(2));
    journal_.count(validator_.complete() ? "storage: ends complete" : "storage: ends with blocked shards");
    voter_.ask_everywhere();
    pass(seconds(1));
  }

  // A9. Either one ballot suffers every fault, or both are lost and rot. Nothing could expose a stale ballot whose
  // counterpart is gone or stale too.
  void vote_on_rival_epochs() {
    std::vector<std::string> ballots{ledger::ballot_key(), ledger::anchored_ballot_key};
    if (rng_.chance(600'000)) ballots = {rng_.one_of(ballots)};
    const store::Content identity = store::content(stored(ledger::network_key()).value());
    storage_.emplace(validator_.bucket(), journal_, rng_.fork(), false);
    validator_.bucket().set_fault_rates({.lost_before = 20'000, .lost_after = 20'000});
    std::vector<std::uint64_t> voted;  // rounds
    const std::uint64_t steps = 24, restart = rng_.pick(2 * steps);
    for (std::uint64_t step = 0; step < steps; ++step) {
      for (const std::string& key : ballots)
        if (rng_.chance(300'000)) storage_->hit(key, key, ballots.size() == 1);
      if (rng_.chance(100'000)) storage_->hit(ledger::network_key(), "network", false);
      if (step == restart) crash_all();  // a starting worker repairs the ballots
      if (voted.empty() || rng_.chance(300'000)) {
        if (approves(step, step)) voted.push_back(step);
      } else if (const std::uint64_t round = rng_.chance(700'000) ? voted.back() : rng_.one_of(voted);
                 approves(round, step)) {
        journal_.violation("E2", "epochs", fmt::format("the key approves two epochs in round {}", round));
      }
      if (rng_.chance(500'000)) storage_->overwrite(ledger::network_key(), identity);  // as its operator would
    }
    journal_.count("storage: votes on epochs", voted.size());
    validator_.bucket().set_fault_rates({});
    storage_->overwrite(ledger::network_key(), identity);
    if (heals() && ballots.size() == 1 && !approves(steps, steps))
      journal_.violation("healing", "epochs", "the key cannot vote on an epoch, although one ballot is intact");
  }
  bool approves(std::uint64_t round, std::uint64_t proposal) {
    protocol::Approve what{protocol::Round(static_cast<std::uint32_t>(round)),
                           protocol::same_again(rules_, std::vector<std::string>(4, "v:1"))};
    what.next.fees.base = 1 + proposal;
    const auto store = validator_.bucket().open(machine_);
    std::optional<Result<ledger::EpochVote>> vote;
    TaskScope scope;
    scope.spawn([](auto voting, auto& to) -> Task<> {
      to = co_await std::move(voting);
    }(ledger::approve_epoch({*store, validator_.key(), rules_}, std::move(what), std::nullopt), vote));
    ZEF_CHECK(schedule_.run_until([&] { return vote.has_value(); }, seconds(60)));
    journal_.event("proposal {} in round {}: {}", proposal, round, *vote ? "approved" : vote->error().message);
    return vote->has_value();
  }

  WorldOptions options_;
  Plan plan_;
  SimRng rng_;
  bool rotates_;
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
