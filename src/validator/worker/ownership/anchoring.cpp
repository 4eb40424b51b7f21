#include "worker/ownership/anchoring.h"

#include <iterator>

#include "base/mutant.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/ownership.h"

namespace zef::worker {
namespace {

bool has_closed_unused_range(const ledger::OwnedShard& one) {
  return std::ranges::count(one.entry.lineage, ledger::LineageEntry::unused, &ledger::LineageEntry::to) > 0;
}

}  // namespace

Anchoring::Anchoring(Parts parts, Rng& rng, ledger::WatermarkWriter::Options options)
    : parts_(std::move(parts)), rng_(rng), watermark_(parts_, options) {}

Task<Result<ledger::Anchored<ledger::Owners>>> Anchoring::read() {
  return ledger::patiently(&parts_.executor, [this] { return ledger::read_owners(parts_.store); });
}

// Rewrites `owners` unchanged. An enrolment that has read an older map then fails its compare-and-set, and cannot anchor a
// range that this worker is about to drop.
Task<Result<ledger::Anchored<ledger::Owners>>> Anchoring::read_and_fence_enrolment() {
  for (ledger::RetryBudget retries(&parts_.executor);;) {
    ZEF_CO_TRY_ASSIGN(auto& owners, co_await read());
    if (owners.value.enrolment) co_return std::move(owners);  // the enrolment is complete
    const auto written = co_await ledger::write_owners(parts_.store, rng_, owners);
    if (written && *written) co_return std::move(owners);
    if (!written) ZEF_CO_TRY(co_await retries.retry(written.error()));
  }
}

Task<Result<ledger::BlockedShards>> Anchoring::claim(ledger::Anchored<ledger::Owners> owners,
                                                     std::span<const ledger::OwnedShard> shards) {
  for (const auto& [shard, entry] : shards) claimed_[shard.value()] = std::max(claimed_[shard.value()], entry.epoch);
  co_return co_await ledger::anchor_owners(parts_.executor, parts_.store, rng_, std::move(owners), shards);
}

Task<Result<ledger::BlockedShards>> Anchoring::read_and_claim(std::span<const ledger::OwnedShard> shards) {
  ZEF_CO_TRY_ASSIGN(auto& owners, co_await read());
  co_return co_await claim(std::move(owners), shards);
}

Task<Result<void>> Anchoring::give_up(std::vector<ledger::OwnedShard> shards) {
  const auto is_settled = [this](const ledger::OwnedShard& one) {
    return has_claimed(one) || one.entry.lineage.back().from == ledger::LineageEntry::unused;
  };
  std::erase_if(shards, is_settled);
  if (shards.empty() || mutant("blocked_lineage_grows")) co_return Result<void>{};
  const bool drops_ranges = std::ranges::any_of(shards, has_closed_unused_range) && !mutant("enrolment_not_fenced");
  // An enrolment anchors unused ranges too.
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await (drops_ranges ? read_and_fence_enrolment() : read()));
  std::erase_if(shards, is_settled);
  for (const auto& [shard, entry] : shards) given_up_[shard.value()] = std::max(given_up_[shard.value()], entry.epoch);
  co_return co_await ledger::mark_unused(parts_.executor, parts_.store, rng_, owners.value, std::move(shards));
}

Task<Result<void>> Anchoring::renew(std::vector<ledger::OwnedShard>& shards) {
  std::vector<ledger::OwnerChange> changes;
  const auto is_given_up = [this](const ledger::OwnedShard& one) {
    return one.entry.epoch <= given_up_[one.shard.value()] ||
           one.entry.lineage.back().from == ledger::LineageEntry::unused;
  };
  for (const ledger::OwnedShard& one : shards)
    if (is_given_up(one))
      changes.push_back({one.shard, parts_.self, one.entry.epoch, parts_.self, 0, parts_.log.slots_confirmed()});
  if (changes.empty()) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(auto& changed,
                    co_await ledger::change_owners(parts_.executor, parts_.store, rng_, std::move(changes)));
  std::erase_if(shards, is_given_up);
  std::ranges::move(changed.made, std::back_inserter(shards));
  co_return Result<void>{};
}

}  // namespace zef::worker
