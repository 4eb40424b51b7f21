// The part of the tick that applies effects, from this worker's shards and from others.
#include "base/log.h"
#include "base/mutant.h"
#include "worker/requests/tick.h"

namespace zef::worker {

using namespace protocol;

// The WAL order is cause, effect, acknowledgement, so none can be durable without those before it.
void Tick::deliver() {
  parts_.delivery.queue(parts_.log.appended());
  for (shard::VerifiedEffects& batch : parts_.delivery.take_own())
    if (const auto result = apply_effects({std::move(batch), true})) apply_result(*result);
  for (const ledger::LogRecord& cause : std::exchange(late_causes_, {})) parts_.log.append(cause);
  parts_.delivery.queue(parts_.log.appended());  // the batches that waited for these acknowledgements
}

DeliveryResult Tick::apply_batch(const shard::EffectBatch& effects, Epoch learned,
                                 std::span<const std::size_t> indexes) {
  const auto rejected = [&](const Refusal& why) {
    if (std::holds_alternative<WrongEpoch>(why)) {  // the source retries, and the epoch is known by then
      parts_.epochs.refresh_soon();
    } else {
      ++metrics_.rejected;
      log::error("worker", "effects from shard {} to shard {} failed verification: {}", effects.source.value(),
                 effects.destination.value(), describe(why));
    }
    return DeliveryResult{effects.source, effects.destination, Rejected{describe(why)}};
  };
  std::vector<VerifiedProof> proofs;
  proofs.reserve(indexes.size());
  for (const std::size_t index : indexes) {
    auto proof = batch_.take_proof(index);
    if (!proof) return rejected(proof.error());
    proofs.push_back(std::move(*proof));
  }
  if (!parts_.shards.find(effects.destination)) return not_mine(effects.source, effects.destination);
  auto verified = shard::VerifiedEffects::derive(parts_.network, effects, proofs, learned);
  if (!verified) return rejected(verified.error());
  auto result = apply_effects({std::move(*verified)});
  ZEF_CHECK(result);  // another worker gets a result for each batch, even one that waits for rows
  return std::move(*result);
}

DeliveryResult Tick::not_mine(ShardId source, ShardId destination) {
  stale_route_ |= !parts_.shards.blocked().contains(destination);
  return {source, destination, NotMine{}};
}

// A batch that needs reads is applied when they end. Another worker gets its response at once, as its message carries the
// batches of other shard pairs too, and learns of the success when it sends the batch again.
std::optional<DeliveryResult> Tick::apply_effects(Effects effects) {
  constexpr std::size_t fetching_effects_max = 1U << 15;
  const shard::VerifiedEffects& batch = effects.batch;
  const ShardId source = batch.source(), destination = batch.destination();
  ServedShard* owned = parts_.shards.find(destination);
  if (!owned) return not_mine(source, destination);
  const std::uint64_t before = owned->shard.watermark(source);
  if (owned->shard.tables() && batch.first() <= before && before < batch.end() && !fetch_targets(effects, *owned)) {
    DeliveryResult result{source, destination, Fetching{}};
    if (before > batch.first()) result.result = EffectsAccepted{before};
    ColdRows& rows = *effects.cold;
    if (rows.failure || fetching_effects_ >= fetching_effects_max || !fetching_.emplace(source, destination).second)
      return result;
    fetching_effects_ += batch.effects().size();
    const bool own = effects.own;
    wait_for_rows(std::nullopt, rows, std::move(effects));
    return own ? std::nullopt : std::optional(result);
  }
  for (bool more = true; more;) {
    shard::ShardOutput outcome = owned->shard.receive(batch);
    more = !outcome.records.empty() && owned->shard.watermark(source) < batch.end() && !mutant("forget_inbox_mark");
    log_records(destination, *owned, std::move(outcome.records));
  }
  const std::uint64_t after = owned->shard.watermark(source);
  ZEF_CHECK(batch.first() > before || after >= batch.end());  // a batch without a gap is applied completely
  if (after > before) metrics_.effects_applied += batch.effects().size();
  return DeliveryResult{source, destination, EffectsAccepted{after}};
}

void Tick::resume_effects(Effects effects) {
  const bool was_fetching = fetching_.erase({effects.batch.source(), effects.batch.destination()}) > 0;
  ZEF_CHECK(was_fetching);  // one batch per pair of shards waits for rows
  ZEF_CHECK(fetching_effects_ >= effects.batch.effects().size());
  fetching_effects_ -= effects.batch.effects().size();
  const bool own = effects.own;
  if (const auto result = apply_effects(std::move(effects)); result && own) apply_result(*result);
}

void Tick::apply_result(const DeliveryResult& result) {
  std::vector<shard::Record> records = parts_.delivery.settle(result);
  if (!records.empty()) log_records(result.source, served(result.source), std::move(records));
}

}  // namespace zef::worker
