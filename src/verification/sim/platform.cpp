#include "sim/platform.h"

#include <algorithm>
#include <utility>

#include "ledger/map/map_objects.h"
#include "store/retrying_store.h"

namespace zef::sim {
namespace {

using std::chrono::milliseconds;
using worker::OnDemand;

constexpr std::size_t instances_max = 3;
constexpr std::size_t visits_max = 4;  // of one instance at a time: more would show nothing else
constexpr Duration loser_back_off = std::chrono::seconds(1);
constexpr Duration noticed_pause = milliseconds(1100);

// Reports each request of an instance. With `careless`, every creation of a probe's object succeeds.
class InstanceStore final : public store::ObjectStore {
 public:
  using Report = std::function<void(const std::string& key, bool writes)>;
  InstanceStore(std::unique_ptr<store::ObjectStore> inner, bool careless, Report report)
      : inner_(std::move(inner)), careless_(careless), report_(std::move(report)) {}

  Task<store::StoreResult<store::PutIfAbsent>> put_if_absent(std::string key, store::Content bytes) override {
    report_(key, true);
    auto put = co_await inner_->put_if_absent(key, std::move(bytes));
    if (put && careless_ && key.starts_with(ledger::probe_prefix)) put = store::Created{};
    co_return put;
  }
  Task<store::StoreResult<store::PutIfMatch>> put_if_match(std::string key, store::Content bytes,
                                                           store::Tag tag) override {
    report_(key, true);
    co_return co_await inner_->put_if_match(key, std::move(bytes), std::move(tag));
  }
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    report_(key, false);
    co_return co_await inner_->get(key, range);
  }
  Task<store::StoreResult<std::monostate>> del(std::string key) override {
    report_(key, true);
    co_return co_await inner_->del(key);
  }
  Task<store::StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                          std::size_t limit) override {
    report_(prefix, false);
    co_return co_await inner_->list(prefix, std::move(start_after), limit);
  }

 private:
  std::unique_ptr<store::ObjectStore> inner_;
  bool careless_;
  Report report_;
};

}  // namespace

struct Platform::Instance {
  Instance(World& w, SimRng random, bool careless)
      : world(w),
        executor(w.schedule.make_process()),
        rng(random),
        store(std::make_unique<store::RetryingStore>(w.bucket.open(executor), executor, rng, store::RetryOptions{}),
              careless, [this](const std::string& key, bool writes) { check_request(key, writes); }),
        transport(w.network.transport(executor, w.site)),
        on_demand({executor, rng, store, *transport, *transport}, w.genesis, w.key,
                  {.worker = w.options(executor, rng),
                   .idle_time = milliseconds(rng.between(100, 500)),
                   .admit = {},
                   .back_off_first = loser_back_off,
                   .back_off_max = 2 * loser_back_off},
                  {.on_taken = [this](worker::Worker&) { check_back_off(); },
                   .on_awake =
                       [this](worker::Worker&) {
                         world.journal.count("single: wakes");
                         world.on_awake();
                       },
                   .on_gone = [this](worker::Worker& gone) { note_end(gone); }}) {}
  ~Instance() { executor.kill(); }

  void check_request(const std::string& key, bool writes) const {
    if (writes && !probed && !key.starts_with(ledger::probe_prefix))
      world.journal.violation("probe", world.name,
                              world.name + " writes " + key + " to a store that it has not probed");
    if (probed && on_demand.state() == OnDemand::State::resting)
      world.journal.violation("rest", world.name, world.name + " asks its store for " + key + " at rest");
  }
  void note_end(const worker::Worker& gone) {
    ended = executor.now();
    losses_before = on_demand.metrics().losses;
    world.journal.event("{}: a life ends", world.name);
    world.journal.count("single: lives ended");
    world.journal.count("single: slots deleted", gone.metrics().garbage.slots);
  }
  void check_back_off() const {
    if (on_demand.metrics().losses == losses_before) return;
    world.journal.count("single: wakes after a loss");
    if (executor.now() - ended < loser_back_off / 2)
      world.journal.violation("back-off", world.name,
                              world.name + ": an instance that has lost takes over again at once");
  }

  World& world;
  SimExecutor& executor;
  SimRng rng;
  InstanceStore store;
  std::unique_ptr<net::Transport> transport;
  OnDemand on_demand;
  bool probed = false;
  bool stopping = false;
  std::size_t visits = 0;
  MonotonicTime ended;
  std::uint64_t losses_before = 0;
  TaskScope scope;
};

Platform::Platform(World world, SimRng rng)
    : world_(std::move(world)), rng_(rng), machine_(world_.schedule.make_process()) {}
Platform::~Platform() = default;

Task<> Platform::run() {
  for (;;) {
    if (rough_) {
      strike();
    } else {
      for (std::size_t i = 0; i + 1 < instances_.size(); ++i) terminate(*instances_[i]);
      query();
    }
    co_await sleep_for(machine_, rough_ ? rng_.between(milliseconds(300), milliseconds(3000)) : milliseconds(50));
  }
}

void Platform::strike() {
  if (instances_.empty()) return;
  switch (rng_.pick(6)) {
    case 0:
      world_.journal.event("fault: {} gets no queries for a while", world_.name);
      quiet_until_ = machine_.now() + rng_.between(milliseconds(500), milliseconds(1800));
      return;
    case 1: return terminate(*instances_[rng_.pick(instances_.size())]);
    case 2: return kill(rng_.between(milliseconds(1), milliseconds(300)));
    case 3: freeze(rng_.between(milliseconds(500), milliseconds(2500))); return add_instance();
    case 4: return add_instance();
    default: return jump_clocks(std::chrono::hours(static_cast<long>(rng_.pick(200)) - 50));
  }
}

void Platform::add_instance() {
  if (instances_.size() == instances_max) instances_.erase(instances_.begin());
  world_.journal.event("{}: an instance starts", world_.name);
  world_.journal.count("single: instances");
  const bool careless = rough_ && rng_.chance(100'000);
  Instance& instance = *instances_.emplace_back(std::make_unique<Instance>(world_, rng_.fork(), careless));
  instance.executor.serve_as("an instance of " + world_.name);
  instance.scope.spawn(start_instance(instance));
  send_visit(instance);
}

Task<> Platform::start_instance(Instance& instance) {
  instance.probed = (co_await instance.on_demand.start()).has_value();
  if (instance.probed) co_return;
  world_.journal.count("single: stores refused");
  co_await sleep_for(instance.executor, milliseconds(100));  // time for what must not be written
  remove(instance);
}

// A process is never destroyed inside one of its own calls; from this moment on it does nothing any more.
void Platform::remove(Instance& instance) {
  instance.executor.kill();
  machine_.post([this] { std::erase_if(instances_, [](const auto& one) { return !one->executor.alive(); }); });
}

void Platform::terminate(Instance& instance) {
  if (std::exchange(instance.stopping, true)) return;
  world_.journal.event("{}: an instance is told to stop", world_.name);
  instance.executor.post([this, &instance] { instance.scope.spawn(stop_instance(instance)); });
}

Task<> Platform::stop_instance(Instance& instance) {
  (void)co_await instance.on_demand.stop();
  remove(instance);
}

void Platform::kill(Duration down) {
  if (instances_.empty()) return;
  world_.journal.event("fault: {}: an instance is killed", world_.name);
  instances_.pop_back();
  quiet_until_ = machine_.now() + down;
}

void Platform::freeze(Duration time) {
  if (instances_.empty()) return;
  world_.journal.event("fault: {}: an instance is frozen", world_.name);
  Instance& instance = *instances_.back();
  const bool monotonic_stops = rng_.chance(400'000);
  const bool wall_stops = rng_.chance(400'000);
  if (!instance.executor.freeze(time, monotonic_stops, wall_stops)) return;
  const worker::Worker* worker = instance.on_demand.worker();
  if (worker != nullptr && time >= noticed_pause && !(monotonic_stops && wall_stops))
    send_visit(instance, worker->id());
}

void Platform::jump_clocks(Duration by) {
  if (!instances_.empty()) instances_[rng_.pick(instances_.size())]->executor.jump_wall(by);
}

void Platform::correct_slow_clocks() {
  for (const auto& instance : instances_) instance->executor.correct_slow_wall();
}

void Platform::query() {
  if (rough_ && machine_.now() < quiet_until_) return;
  if (instances_.empty() || instances_.back()->stopping) return add_instance();
  Instance& instance = rough_ && rng_.chance(20'000) ? *instances_[rng_.pick(instances_.size())] : *instances_.back();
  if (instance.visits < visits_max) send_visit(instance);
}

// `frozen`: the worker that the instance had when a pause began that it must notice.
void Platform::send_visit(Instance& instance, std::optional<ledger::WorkerId> frozen) {
  ++instance.visits;
  instance.executor.post([this, &instance, frozen] { instance.scope.spawn(visit(instance, frozen)); });
}

Task<> Platform::visit(Instance& instance, std::optional<ledger::WorkerId> frozen) {
  const bool replaced = frozen && !is_active(*frozen);
  if (replaced) world_.journal.count("single: replaced while frozen");
  const auto entered = co_await instance.on_demand.enter();
  if (!entered && entered.error().message.contains("rolled back"))
    world_.journal.violation("rollback", world_.name, "a false alarm: " + entered.error().message);
  if (entered && replaced && instance.on_demand.worker()->id() == *frozen)
    world_.journal.violation("freshness", world_.name, world_.name + ": a replaced worker takes queries after a pause");
  co_await sleep_for(instance.executor, milliseconds(100));
  --instance.visits;
}

bool Platform::is_active(const ledger::WorkerId& worker) const {
  const auto stored = world_.bucket.state().get(ledger::head_key(worker), std::nullopt);
  ZEF_CHECK(stored && *stored);
  const auto head = ledger::decode_head(worker, (*stored)->bytes);
  return head && std::holds_alternative<ledger::Active>(head->state);
}

const worker::Worker* Platform::only_worker() const {
  return instances_.size() == 1 ? instances_.front()->on_demand.worker() : nullptr;
}

}  // namespace zef::sim
