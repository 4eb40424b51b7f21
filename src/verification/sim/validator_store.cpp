// What a simulated validator's operator does directly in its store, without faults or delay.
#include "ledger/epochs.h"
#include "ledger/public_urls.h"
#include "ledger/shard_map.h"
#include "sim/validator.h"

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
  run_at_once(ledger::initialise_store(*store, rng_, {rules.id, place_}, std::move(names), options_.format));
  run_at_once(ledger::write_public_urls(*store, {"certified", "states"}));
  run_at_once(ledger::write_epochs(*store, rules));
}

void Validator::raise_store_format() { run_at_once(ledger::raise_format(*store_without_faults())); }

bool Validator::accepts_epochs() {
  return run_at_once(ledger::read_format(*store_without_faults())) >= ledger::StoreFormat::epochs;
}

}  // namespace zef::sim
