#include "ledger/map/roster.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

constexpr const char* roster_key = "roster";
constexpr std::size_t keys_per_list = 1000;
// The longest random pause after a lost compare-and-set. Many workers may start at once.
constexpr std::uint64_t roster_jitter_ms_max = 200;

std::vector<WorkerId> roster_in(const std::optional<store::Object>& object) {
  if (!object) return {};
  const auto ids = codec::decode<codec::Bounded<WorkerId, 0, roster_size_max>>(object->bytes);
  return ids ? std::vector<WorkerId>(ids->begin(), ids->end()) : std::vector<WorkerId>{};
}

Task<Result<void>> try_join_roster(Executor& executor, store::ObjectStore& store, Rng& rng, WorkerId worker) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, roster_key));
  std::vector<WorkerId> ids = roster_in(got);
  if (std::ranges::find(ids, worker) != ids.end()) co_return Result<void>{};
  if (ids.size() == roster_size_max) ids.erase(ids.begin());
  ids.push_back(worker);
  const store::Content bytes = encode_object(ids);
  ZEF_CO_TRY_ASSIGN(const bool written,
                    co_await write_object(store, roster_key, bytes, got ? std::optional(got->tag) : std::nullopt));
  if (written) co_return Result<void>{};
  co_await sleep_for(executor, std::chrono::milliseconds(rng.below(roster_jitter_ms_max)));
  co_return fail(ErrorKind::unavailable, "roster: other workers keep changing it");
}

// Omits a worker whose head cannot be read.
Task<std::vector<WorkerHead>> active_among(Executor& executor, store::ObjectStore& store, std::vector<WorkerId> workers,
                                           std::set<WorkerId>& sealed, std::set<WorkerId> alive) {
  std::erase_if(workers, [&](const WorkerId& worker) { return sealed.contains(worker) || alive.contains(worker); });
  auto heads = co_await gather_results<Result<Versioned<WorkerHead>>>(
      executor, workers.size(), requests_in_flight, [&](std::size_t i) { return read_head(store, workers[i]); });
  std::vector<WorkerHead> out;
  for (auto& read : heads) {
    if (!read) continue;  // it may be about to be written
    WorkerHead& head = read->value;
    if (std::holds_alternative<Active>(head.state))
      out.push_back(std::move(head));
    else
      sealed.insert(head.worker);
  }
  co_return out;
}

}  // namespace

Task<Result<void>> join_roster(Executor& executor, store::ObjectStore& store, Rng& rng, WorkerId worker) {
  co_return co_await patiently(&executor, [&] { return try_join_roster(executor, store, rng, worker); });
}

Task<Result<std::vector<WorkerHead>>> active_on_roster(Executor& executor, store::ObjectStore& store,
                                                       std::set<WorkerId>& sealed, std::set<WorkerId> alive) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, roster_key));
  co_return co_await active_among(executor, store, roster_in(got), sealed, std::move(alive));
}

Task<Result<std::vector<WorkerId>>> list_workers(store::ObjectStore& store) {
  const std::string some_head = head_key(WorkerId{});
  const std::string prefix = some_head.substr(0, some_head.find('/') + 1);
  std::vector<WorkerId> out;
  std::string after;
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await list_objects(store, prefix, after, keys_per_list));
    if (found.empty()) co_return out;
    for (const std::string& key : found) {
      const std::string directory = key.substr(0, key.find('/', prefix.size()));
      after = directory + "0";  // '0' follows '/': this skips all other keys of this worker
      const auto worker = WorkerId::parse_hex(directory.substr(prefix.size()));
      if (worker && (out.empty() || out.back() != *worker)) out.push_back(*worker);
    }
  }
}

Task<Result<std::vector<WorkerHead>>> active_workers(Executor& executor, store::ObjectStore& store,
                                                     std::set<WorkerId>& sealed, std::set<WorkerId> alive) {
  ZEF_CO_TRY_ASSIGN(auto& all, co_await list_workers(store));
  co_return co_await active_among(executor, store, std::move(all), sealed, std::move(alive));
}

}  // namespace zef::ledger
