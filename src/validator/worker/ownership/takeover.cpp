#include "worker/ownership/takeover.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/parallel.h"
#include "ledger/anchor/anchor.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"
#include "ledger/ownership/fencing.h"

namespace zef::worker {

// Worker ids are random, so a predecessor's head identifies the store too.
Task<Result<void>> Takeover::check_remembered(std::span<const ledger::OwnedShard> taken) {
  if (const auto& last = options_.predecessor) {
    ZEF_CO_TRY_ASSIGN(const ledger::Slot trim,
                      co_await ledger::check_wal_reaches(parts_.executor, parts_.store, *last));
    for (const auto& [shard, entry] : taken)
      if (auto follows = ledger::check_entry_follows(*last, shard, entry, trim); !follows) {
        ZEF_CO_TRY(co_await ledger::check_active(parts_.store, parts_.self.id,
                                                 &parts_.executor));  // a successor may have raised `trim`
        co_return follows;
      }
    co_return Result<void>{};
  }
  if (options_.store_id) co_return co_await ledger::check_store_id(parts_.store, *options_.store_id);
  co_return Result<void>{};
}

Task<Result<void>> Takeover::unless_anchored(Result<void> remembered) {
  if (remembered || !options_.predecessor) co_return remembered;
  if (remembered.error().kind != ErrorKind::refused && !ledger::is_damage(remembered.error())) co_return remembered;
  const bool covered = co_await ledger::anchor_covers(parts_.executor, parts_.store, *options_.predecessor);
  co_return covered ? Result<void>{} : remembered;
}

// For a rollback between the survey and the write of this worker's head. A later one removes that head.
Task<Result<void>> Takeover::check_taken(std::span<const ledger::OwnedShard> taken) {
  co_return co_await unless_anchored(co_await check_remembered(taken));
}

Task<Result<ledger::MapSurvey>> Takeover::survey_remembered_store() {
  std::optional<Result<void>> checked, anchored;
  std::optional<Result<ledger::MapSurvey>> survey;
  co_await in_parallel(parts_.executor, options_.check_anchor ? 3 : 2, 3, [&](std::size_t i) {
    if (i == 2) return ledger::await_into(options_.check_anchor(), anchored);
    return i == 0 ? ledger::await_into(check_remembered(), checked)
                  : ledger::await_into(ledger::survey_map(parts_.executor, parts_.store), survey);
  });
  if (*survey && options_.predecessor)
    for (const ledger::ShardGroup& group : (*survey)->groups)
      for (std::size_t i = 0; i < group.entries.size() && *checked; ++i)
        checked =
            ledger::check_entry_follows(*options_.predecessor, ledger::shard_in(group.group, i), group.entries[i]);
  // A wake without a damaged group would forget what that group must hold.
  if (*survey && *checked && options_.predecessor)
    for (const auto& [shard, why] : (*survey)->unreadable)
      if (options_.predecessor->epochs.contains(shard)) checked.emplace(std::unexpect, why);
  ZEF_CO_TRY(co_await unless_anchored(*checked));
  if (anchored) ZEF_CO_TRY(*anchored);
  co_return std::move(*survey);
}

// All reads come before the first write, so that a single worker makes them while the store is being probed.
Task<Result<std::vector<ledger::OwnedShard>>> Takeover::run(ledger::FoundSeat seat) {
  const protocol::ValidatorIndex index = seat.index;
  ZEF_CO_TRY(co_await parts_.lost_votes.refresh());
  ledger::TakeoverPlan plan{.all_shards = options_.single,
                            .check_taken = [this](const auto& taken) { return check_taken(taken); },
                            .blocked = &parts_.blocked};
  if (options_.single) ZEF_CO_TRY_SET(plan.survey, co_await survey_remembered_store());
  if (parts_.successor.wait > Duration::zero())
    plan.may_seal = [this, index](ledger::WorkerHead running) {
      return check_succession(parts_.successor, {parts_.network, index}, parts_.self, std::move(running));
    };
  ZEF_CO_TRY(co_await parts_.format.check(parts_.self.id));
  plan.rotates = options_.rotates_watermark && parts_.format.began_upgraded();
  if (seat.needs_binding) ZEF_CO_TRY(co_await ledger::bind_store(parts_.store, parts_.key));
  ZEF_CO_TRY_ASSIGN(auto& owned, co_await ledger::begin_worker(parts_.executor, parts_.store, parts_.rng, parts_.self,
                                                               std::move(plan)));
  if (!parts_.blocked.empty())
    log::error("worker", "{} shards cannot be taken over: {}", parts_.blocked.size(),
               parts_.blocked.begin()->second.message);
  parts_.on_taken(owned);
  co_return std::move(owned);
}

}  // namespace zef::worker
