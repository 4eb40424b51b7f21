#include "sim/collectors.h"

#include <utility>

#include "ledger/checkpoints/checkpoint.h"
#include "ledger/checkpoints/garbage.h"
#include "ledger/map/map_objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"

namespace zef::sim {
namespace {

constexpr Duration collectors_grace = std::chrono::hours(1);
constexpr Duration collectors_jump = std::chrono::days(2);

// Request number `at` waits until thaw().
class FreezingStore final : public store::ObjectStore {
 public:
  FreezingStore(Executor& executor, store::ObjectStore& inner, std::size_t at)
      : inner_(inner), at_(at), thawed_(executor) {}
  void thaw() { thawed_.set(); }
  [[nodiscard]] bool has_frozen() const { return requests_ > at_; }

  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    return pass(inner_.put_if_absent(std::move(key), std::move(bytes)));
  }
  Task<store::StoreResult<store::PutIfMatch>> put_if_match(std::string key, store::Content bytes,
                                                           store::Tag tag) override {
    return pass(inner_.put_if_match(std::move(key), std::move(bytes), std::move(tag)));
  }
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    return pass(inner_.get(std::move(key), range));
  }
  Task<store::StoreResult<std::monostate>> del(std::string key) override { return pass(inner_.del(std::move(key))); }
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                          std::size_t limit) override {
    return pass(inner_.list(std::move(prefix), std::move(start_after), limit));
  }

 private:
  template <class T>
  Task<T> pass(Task<T> request) {
    if (requests_++ >= at_) co_await thawed_.wait();
    co_return co_await std::move(request);
  }

  store::ObjectStore& inner_;
  std::size_t at_;
  std::size_t requests_ = 0;
  Event thawed_;
};

// One store, in which only the first shard ever has an owner.
class CollectorsTrial {
 public:
  CollectorsTrial(Schedule& schedule, SimExecutor& machine, SimRng& rng, Journal& journal,
                  const store::MemoryState& empty)
      : schedule_(schedule), machine_(machine), rng_(rng), journal_(journal) {
    for (const std::string& key : empty.list("", "", 1000).value())
      (void)state_->put_if_absent(key, store::content(empty.get(key, std::nullopt).value()->bytes));
  }

  // Whether each of the two has reached the request at which it was to be frozen.
  std::pair<bool, bool> run(std::size_t first_at, std::size_t second_at) {
    finish(replace_owner());
    FreezingStore first(machine_, *store_, first_at);
    FreezingStore second(machine_, *store_, second_at);
    TaskScope passes;
    passes.spawn(collect(first, workers_.back()));
    passes.spawn(collect(second, workers_.back()));
    settle();
    const std::pair frozen(first.has_frozen(), second.has_frozen());
    finish(replace_owner());
    finish(save(0));
    finish(save(1));
    finish(replace_owner());
    second.thaw();
    settle();
    machine_.jump_wall(collectors_jump);
    first.thaw();
    settle();
    check_nothing_needed_is_gone();
    return frozen;
  }

  // After run(): the last worker's own passes.
  void collect_the_rest() {
    for (int pass = 0; pass < 2; ++pass) {
      machine_.jump_wall(collectors_jump);
      finish(collect(*store_, workers_.back()));
    }
    check_nothing_needed_is_gone();
    if (has(ledger::checkpoint_key(0, workers_[1], 0)))
      journal_.violation("garbage", "store", "a checkpoint that was replaced days ago is still there");
  }

 private:
  void settle() {
    while (schedule_.step()) {
    }
  }
  void finish(Task<> task) {
    TaskScope scope;
    scope.spawn(std::move(task));
    settle();
    ZEF_CHECK(scope.running() == 0);
  }
  [[nodiscard]] bool has(const std::string& key) const { return state_->get(key, std::nullopt).value().has_value(); }

  Task<> collect(store::ObjectStore& store, ledger::WorkerId self) {
    ledger::GarbageCollector collector({machine_, store, rng_, self}, collectors_grace);
    (void)co_await collector.collect_with_notes(0, Duration::zero());  // that of a sealed worker may fail
  }

  Task<> replace_owner() {
    const ledger::WorkerId last = workers_.empty() ? ledger::WorkerId{} : workers_.back();
    ledger::WorkerHead head;
    head.worker = ledger::random_id<ledger::WorkerId>(rng_);
    (void)state_->put_if_absent(ledger::head_key(head.worker), store::content(ledger::encode_head(head)));
    if (!workers_.empty()) {
      const auto sealed = co_await ledger::seal_worker({nullptr, *store_, rng_, head.worker}, last);
      ZEF_CHECK(sealed);
    }
    std::vector<ledger::OwnerChange> changes{{protocol::ShardId(0), last, workers_.size(), head.worker, 0, 0}};
    const auto changed = co_await ledger::change_owners(machine_, *store_, rng_, std::move(changes));
    ZEF_CHECK(changed && changed->made.size() == 1);
    workers_.push_back(head.worker);
  }

  Task<> save(std::uint32_t number) {
    const ledger::CheckpointName name{workers_.back(), number};
    (void)state_->put_if_absent(ledger::checkpoint_key(0, name.worker, number),
                                store::content(ledger::encode_checkpoint(0, name, {})));
    std::vector<ledger::NewCheckpoint> publications{{protocol::ShardId(0), workers_.size(), {}, {name}}};
    const auto named =
        co_await ledger::publish_checkpoint(machine_, *store_, rng_, name.worker, 0, std::move(publications));
    ZEF_CHECK(named && named->size() == 1);
  }

  void check_nothing_needed_is_gone() {
    if (!has(ledger::checkpoint_key(0, workers_[1], 1)))
      journal_.violation("G1", "store", "a checkpoint that the map names was deleted");
    for (const ledger::WorkerId& worker : workers_)
      if (!has(ledger::head_key(worker)) || (worker != workers_.back() && !has(ledger::slot_key(worker, 0))))
        journal_.violation("G2", "store", "a head or a SEAL was deleted");
  }

  Schedule& schedule_;
  SimExecutor& machine_;
  SimRng& rng_;
  Journal& journal_;
  std::shared_ptr<store::MemoryState> state_ = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> store_ = store::make_memory_store(machine_, state_);
  std::vector<ledger::WorkerId> workers_;  // the owner last
};

Task<> initialise_for_collectors(store::ObjectStore& store, Rng& rng) {
  const ledger::StoreIdentity identity{};
  const std::vector<std::string> names(1, "w0");
  const auto made = co_await ledger::initialise_store(store, rng, identity, names);
  ZEF_CHECK(made);
}

}  // namespace

WorldResult run_collectors(std::uint64_t seed) {
  Schedule schedule;
  SimExecutor& machine = schedule.make_process();
  SimRng rng(seed);
  Journal journal(machine, false);
  const auto empty = std::make_shared<store::MemoryState>();
  const auto store = store::make_memory_store(machine, empty, {.immediate = true});
  TaskScope scope;
  scope.spawn(initialise_for_collectors(*store, rng));
  ZEF_CHECK(scope.running() == 0);

  WorldResult result;
  result.seed = seed;
  // Each loop ends with the trial in which its collector finishes before it would be frozen.
  for (std::size_t first_at = 0, more_first = 1; more_first != 0 && journal.violations().empty(); ++first_at) {
    for (std::size_t second_at = 0; journal.violations().empty(); ++second_at) {
      CollectorsTrial trial(schedule, machine, rng, journal, *empty);
      const auto [first_frozen, second_frozen] = trial.run(first_at, second_at);
      ++result.faults;
      if (second_frozen) continue;
      trial.collect_the_rest();
      more_first = first_frozen ? 1 : 0;
      break;
    }
  }
  result.steps = schedule.steps();
  result.digest = result.steps;
  result.violations = journal.violations();
  return result;
}

}  // namespace zef::sim
