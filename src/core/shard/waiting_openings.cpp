#include "shard/waiting_openings.h"

#include "protocol/votes.h"

namespace zef::shard {

std::optional<Uid> parent_of_unswept_opening(const Shard& shard, Epoch epoch) {
  const Epoch idle_from = shard.idle_from(epoch);
  for (const ShardId destination : shard.destinations())
    for (const OutgoingEffect& waiting : shard.outgoing(destination, 0, SIZE_MAX)) {
      const auto* certified = std::get_if<CertifiedEffect>(&waiting.effect);
      if (certified == nullptr || waiting.position.epoch >= idle_from) continue;
      const Request* request = vouched_request(*waiting.proof, certified->sequence_number);
      ZEF_CHECK(request != nullptr);  // execution and loading queue only effects that their proof covers
      if (std::holds_alternative<OpenAccount>(request->operation)) return request->account;
    }
  return std::nullopt;
}

}  // namespace zef::shard
