#include "controller/lease_health.h"

#include <algorithm>

#include "base/unix_time.h"
#include "controller/lease.h"
#include "ledger/objects/objects.h"

namespace zef::controller {
namespace {

constexpr const char* takeovers_key = "controller/takeovers";
constexpr std::size_t takeovers_kept = 16;
constexpr Duration lease_probe_every = std::chrono::milliseconds(250);

std::vector<std::uint64_t> takeovers_in(const std::optional<store::Object>& object) {
  if (!object) return {};
  const auto times = codec::decode<codec::Bounded<std::uint64_t, 0, takeovers_kept>>(object->bytes);
  return times ? std::vector<std::uint64_t>(times->begin(), times->end()) : std::vector<std::uint64_t>{};
}

}  // namespace

unsigned recent_takeovers(const std::vector<std::uint64_t>& times_ms, WallTime now) {
  return static_cast<unsigned>(std::ranges::count_if(
      times_ms, [now](std::uint64_t at) { return std::chrono::abs(now - from_unix_ms(at)) < lease_flapping_window; }));
}

Task<std::vector<std::uint64_t>> record_takeover(Executor& executor, store::ObjectStore& store) {
  const auto got = co_await ledger::get_object(store, takeovers_key);
  std::vector<std::uint64_t> times = got ? takeovers_in(*got) : std::vector<std::uint64_t>{};
  if (times.size() == takeovers_kept) times.erase(times.begin());
  times.push_back(to_unix_ms(executor.wall_now()));
  if (!got) co_return times;
  // A failed write is ignored: a lease that flaps is taken again.
  (void)co_await ledger::write_object(store, takeovers_key, ledger::encode_object(times),
                                      *got ? std::optional((*got)->tag) : std::nullopt);
  co_return times;
}

Task<Result<LeaseHealth>> read_lease_health(Executor& executor, store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& stored, co_await ledger::get_object(store, lease_key));
  const auto lease = stored ? codec::decode<LeaseObject>(stored->bytes) : LeaseObject{};
  if (!lease) co_return ledger::corrupt_object(lease_key, "cannot be decoded");
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, takeovers_key));
  co_return LeaseHealth{lease->name, recent_takeovers(takeovers_in(got), executor.wall_now()),
                        lease->version >= healing_lease_version, lease->version == outdated_lease_version};
}

Task<Result<bool>> lease_holder_responds(Executor& executor, Rng& rng, store::ObjectStore& store, Duration limit) {
  std::optional<std::uint64_t> first;
  for (const MonotonicTime until = executor.now() + limit;;) {
    const bool last = executor.now() >= until;
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, lease_key));
    if (!got) co_return false;
    const LeaseObject found = codec::decode<LeaseObject>(got->bytes).value_or(LeaseObject{});
    const bool released = found.holder == decltype(found.holder){};
    if (!released && first && found.counter != *first) co_return true;
    if (last && first) co_return false;
    first = first.value_or(found.counter);
    if (!released && !is_knock(found))
      ZEF_CO_TRY(
          co_await ledger::write_object(store, lease_key, ledger::encode_object(knock_on(found, rng)), got->tag));
    co_await sleep_for(executor, lease_probe_every);
  }
}

}  // namespace zef::controller
