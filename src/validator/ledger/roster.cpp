#include "ledger/roster.h"

#include <algorithm>
#include <utility>

#include "ledger/objects.h"
#include "ledger/ownership.h"

namespace zef::ledger {
namespace {

constexpr const char* roster_key = "roster";
// Of the pause after another worker has written first: many may start at once.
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

}  // namespace

Task<Result<void>> join_roster(Executor& executor, store::ObjectStore& store, Rng& rng, WorkerId worker) {
  co_return co_await patiently(&executor, [&] { return try_join_roster(executor, store, rng, worker); });
}

Task<Result<std::vector<WorkerHead>>> active_on_roster(Executor& executor, store::ObjectStore& store,
                                                       std::set<WorkerId>& sealed, std::set<WorkerId> alive) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, roster_key));
  co_return co_await active_among(executor, store, roster_in(got), sealed, std::move(alive));
}

}  // namespace zef::ledger
