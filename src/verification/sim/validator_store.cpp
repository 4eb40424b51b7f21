// What a simulated validator's operator does in its store, and the alarms that reach that operator.
#include "ledger/identity/epochs.h"
#include "ledger/identity/store_identity.h"
#include "ledger/public_urls.h"
#include "sim/validator.h"
#include "upgrade/upgrade.h"
#include "worker/worker.h"

namespace zef::sim {
namespace {

template <class T>
Task<void> keep_result(Task<Result<T>> operation, std::optional<Result<T>>& result) {
  result = co_await std::move(operation);
}

template <class T>
T run_at_once(Task<Result<T>> operation) {
  std::optional<Result<T>> result;
  TaskScope scope;
  scope.spawn(keep_result(std::move(operation), result));
  ZEF_CHECK(result && *result);
  return *std::move(*result);
}

}  // namespace

std::unique_ptr<store::ObjectStore> Validator::store_without_faults() {
  return store::make_memory_store(supervisor_,
                                  std::shared_ptr<store::MemoryState>(&bucket_.state(), [](store::MemoryState*) {}),
                                  {.immediate = true});
}

void Validator::initialise_store(const protocol::Network& rules) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < count_; ++i) names.push_back(slots_[i].name);
  const auto store = store_without_faults();
  run_at_once(ledger::initialise_store(*store, rng_, {rules.id, seat_}, std::move(names)));
  run_at_once(ledger::write_public_urls(*store, {"certified", "states"}));
  run_at_once(ledger::write_epochs(*store, rules));
  if (options_.repeats_upgrade) rescuers_.spawn(repeat_upgrade());
  if (cools()) rescuers_.spawn(damage_tables());
  if (options_.false_alarms != nullptr) rescuers_.spawn(watch_for_false_alarms());
}

Task<> Validator::repeat_upgrade() {
  for (;;) {
    co_await sleep_for(supervisor_, std::chrono::seconds(3));
    if ((co_await upgrade::upgrade_store(supervisor_, *rescuers_store_, rng_)).value_or(false))
      options_.false_alarms->violation("rollback", fmt::format("validator {}", index_), "a current store was upgraded");
  }
}

// Loses or garbles the first copy of some objects for good. The second copies are away too, until they are restored.
Task<> Validator::damage_tables() {
  store::MemoryState& state = bucket_.state();
  while (!tidied_up_) {
    std::map<std::string, Bytes> away;
    const auto keys = state.list("tables/", "", SIZE_MAX).value();
    for (std::size_t i = 0; i + 1 < keys.size(); ++i) {
      if (!keys[i].ends_with("-0") || !keys[i + 1].ends_with("-1") || !rng_.chance(20'000)) continue;
      ++tables_damaged_;
      Bytes bytes = state.get(keys[i], std::nullopt).value()->bytes;
      bytes[rng_.pick(bytes.size())] ^= 1U;
      state.damage(keys[i], std::move(bytes));
      if (rng_.chance(500'000)) ZEF_CHECK(state.del(keys[i]));
      if (rng_.chance(500'000)) continue;
      away[keys[i + 1]] = state.get(keys[i + 1], std::nullopt).value()->bytes;
      ZEF_CHECK(state.del(keys[i + 1]));
    }
    co_await sleep_for(supervisor_, std::chrono::milliseconds(700));
    for (auto& [key, bytes] : away) ZEF_CHECK(state.put_if_absent(key, store::content(std::move(bytes))));
  }
}

// A blocked shard is not retried within a second.
Task<> Validator::watch_for_false_alarms() {
  for (;;) {
    co_await sleep_for(supervisor_, std::chrono::milliseconds(200));
    for (const worker::Worker* worker : workers())
      if (!worker->blocked().empty()) note_alarm(worker->blocked().begin()->second);
  }
}

void Validator::note_alarm(const Error& why) const {
  if (options_.false_alarms != nullptr && (ledger::is_damage(why) || why.message.contains("rolled back")))
    options_.false_alarms->violation("rollback", fmt::format("validator {}", index_), "a false alarm: " + why.message);
}

}  // namespace zef::sim
