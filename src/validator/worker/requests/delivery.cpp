#include "worker/requests/delivery.h"

#include "base/log.h"
#include "protocol/votes.h"
#include "shard/caused_effects.h"

namespace zef::worker {
namespace {

using namespace protocol;

// Further local effects stay in their outboxes until the next tick.
constexpr std::size_t own_effects_per_tick_max = 1U << 14;

// An upper bound of the bytes that a proof takes in a message.
std::size_t size_of(const Proof& proof) {
  std::size_t bytes = 512;
  for (const auto& [validator, signature] : proof.certificate.votes) bytes += 96 + 32 * signature.path.size();
  for (const Request& request : proof.earlier) bytes += encoded_size(request);
  if (proof.lock) bytes += request_bytes_max + proof.lock->votes.size() * 512;
  const auto& kind = proof.certificate.value.kind;
  if (const Request* request = request_in(proof.certificate.value)) bytes += encoded_size(*request);
  if (const auto* commit = std::get_if<Commit>(&kind))
    for (const Request& request : commit->requests) bytes += encoded_size(request);
  return bytes;
}

}  // namespace

EffectDelivery::EffectDelivery(Parts parts, Handlers handlers, Options options)
    : parts_(parts),
      handlers_(std::move(handlers)),
      retry_delay_(options.retry_delay),
      in_flight_(shard_count),
      peers_(parts.executor, parts.transport, parts.directory,
             {.build =
                  [this](const EffectsOut& out) {
                    const auto batch = build(out);
                    if (!batch) return Bytes{};
                    learned_ = std::max(learned_, parts_.shards.find(out.source)->shard.learned());
                    return codec::encode(*batch);
                  },
              .learned = [this] { return learned_; },
              .on_result = handlers_.on_result,
              .on_failed = [this](ShardId source, ShardId destination) { retry_later(source, destination); }},
             options.peers) {}

void EffectDelivery::forget(ShardId source) {
  touched_.erase(source);
  in_flight_[source.value()] = {};
}

void EffectDelivery::queue(ledger::RecordNumber after) {
  std::exchange(touched_, {}).for_each([&](ShardId source) {
    const ServedShard* owned = parts_.shards.find(source);
    if (!owned) return;
    owned->shard.destination_set().for_each([&](ShardId destination) {
      // One batch at a time for each pair keeps its order; what gathers meanwhile goes with the next one.
      if (!in_flight_[source.value()].insert(destination)) return;
      // The end is fixed now: what gathers later is not durable when this leaves.
      const std::uint64_t end = owned->shard.outgoing_end(destination, effects_per_batch_max);
      ZEF_COSTLY_CHECK(end > owned->shard.outgoing_end(destination, 0));  // the outbox is not empty
      const EffectsOut batch{source, destination, end};
      if (parts_.shards.find(destination) != nullptr)
        own_.push_back(batch);
      else
        parts_.releases.push(after, batch);
    });
  });
}

void EffectDelivery::leave(const EffectsOut& batch, Duration linger) {
  if (parts_.shards.find(batch.destination) != nullptr) {
    own_.push_back(batch);
    return handlers_.on_work();
  }
  const bool lingers = linger > Duration::zero() && !has_effects_from(batch.source, batch.destination, batch.end);
  peers_.send(batch, lingers ? linger : Duration::zero());
}

bool EffectDelivery::holds_up_effects(const DeliveryResult& result) const {
  const auto* accepted = std::get_if<EffectsAccepted>(&result.result);
  return accepted == nullptr || has_effects_from(result.source, result.destination, accepted->up_to);
}

bool EffectDelivery::has_effects_from(ShardId source, ShardId destination, std::uint64_t index) const {
  const ServedShard* owned = parts_.shards.find(source);
  return owned != nullptr && owned->shard.outgoing_end(destination, effects_per_batch_max + 1) > index;
}

std::vector<shard::VerifiedEffects> EffectDelivery::take_own() {
  std::vector<shard::VerifiedEffects> all;
  std::size_t effects = 0;
  shard::CausedEffects caused(parts_.network.id);
  while (!own_.empty() && effects < own_effects_per_tick_max &&
         caused.derived() < shard::VerifiedEffects::derived_at_once_max) {
    const EffectsOut next = own_.front();
    own_.pop_front();
    const ServedShard* owned = parts_.shards.find(next.source);
    std::optional<shard::VerifiedEffects> taken;
    if (owned != nullptr)
      taken =
          shard::VerifiedEffects::of_neighbour(owned->shard, next.destination, next.end, effects_per_batch_max, caused);
    if (!taken || taken->end() == taken->first()) {
      retry_later(next.source, next.destination);
      continue;
    }
    ZEF_CHECK(taken->end() <= next.end);  // later effects belong to the next batch
    effects += taken->end() - taken->first();
    if (const ServedShard* to = parts_.shards.find(next.destination)) to->shard.expect(next.source);
    all.push_back(std::move(*taken));
  }
  return all;
}

// Builds the batch from the outbox as it is now. Empty if the source has left this worker, or if an earlier delivery of
// all these effects has been acknowledged.
std::optional<shard::EffectBatch> EffectDelivery::build(const EffectsOut& out) const {
  const ServedShard* owned = parts_.shards.find(out.source);
  if (!owned) return std::nullopt;
  shard::EffectBatch batch{.source = out.source, .destination = out.destination, .first = 0};
  const Proof* last = nullptr;
  std::size_t bytes = 0;
  for (shard::OutgoingEffect& outgoing : owned->shard.outgoing(out.destination, 0, effects_per_batch_max)) {
    if (outgoing.index >= out.end) break;  // its record may not be durable yet
    if (batch.effects.empty()) batch.first = outgoing.index;
    ZEF_CHECK(outgoing.index == batch.first + batch.effects.size());  // the destination numbers them from `first`
    if (auto* certified = std::get_if<shard::CertifiedEffect>(&outgoing.effect)) {
      ZEF_CHECK(outgoing.proof != nullptr);
      if (outgoing.proof.get() != last) {  // effects of one proof follow each other
        if (bytes > batch_bytes_max) break;
        last = outgoing.proof.get();
        bytes += size_of(*last);
        batch.proofs.emplace_back(outgoing.proof);
      }
      certified->proof = static_cast<std::uint32_t>(batch.proofs.size() - 1);
      batch.effects.push_back(shard::sent(*certified, outgoing.position));
    } else {
      batch.effects.push_back(shard::sent(outgoing.effect));
    }
  }
  if (batch.effects.empty()) return std::nullopt;
  return batch;
}

std::vector<shard::Record> EffectDelivery::settle(const DeliveryResult& result) {
  ServedShard* owned = parts_.shards.find(result.source);
  if (!owned) return {};
  const auto* accepted = std::get_if<EffectsAccepted>(&result.result);
  if (!accepted) return retry_later(result.source, result.destination), std::vector<shard::Record>{};
  shard::ShardOutput outcome = owned->shard.acknowledge(result.destination, accepted->up_to);
  if (outcome.records.empty()) {  // an immediate retry would spin
    log::error("worker",
               "shard {} acknowledged effects of shard {} below index {}, which covers none of the effects sent",
               result.destination.value(), result.source.value(), accepted->up_to);
    retry_later(result.source, result.destination);
    return {};
  }
  in_flight_[result.source.value()].erase(result.destination);
  touch(result.source);
  return std::move(outcome.records);
}

void EffectDelivery::retry_later(ShardId source, ShardId destination) {
  parts_.executor.after(retry_delay_, [this, alive = alive_, source, destination] {
    if (!*alive) return;
    in_flight_[source.value()].erase(destination);
    touch(source);
    handlers_.on_work();
  });
}

}  // namespace zef::worker
