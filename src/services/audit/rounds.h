// An audit's clock. A public head's *age* is the greatest number of times that one shard's book set has changed since;
// a head that changes nothing counts for every shard. So age follows publication periods for any number of workers,
// stops at rest, and grows at least once in 1,024 heads. Thread rule: that of the reader.
#pragma once

#include "audit/heads.h"

namespace zef::audit {

using ShardMask = std::uint64_t;               // of the 64 shards of a group
using ChangedShards = std::vector<ShardMask>;  // by group

[[nodiscard]] inline std::size_t slot_of(protocol::ShardId shard) { return shard.value() % books::group_shards; }
[[nodiscard]] inline ShardMask bit_of(protocol::ShardId shard) { return ShardMask{1} << slot_of(shard); }

// Enough of one head to tell what another changes.
struct Outline {
  struct Group {
    std::optional<protocol::Hash> catalog;
    std::uint64_t bytes = 0;  // of its files
    // By shard; 0 if it has no book set:
    std::vector<std::uint64_t> fingerprints = std::vector<std::uint64_t>(books::group_shards);
    std::vector<std::uint64_t> seen = std::vector<std::uint64_t>(books::group_shards);
    static constexpr auto fields = codec::fields<&Group::catalog, &Group::bytes, &Group::fingerprints, &Group::seen>;
  };
  std::vector<Group> groups = std::vector<Group>(ledger::group_count);
  static constexpr auto fields = codec::fields<&Outline::groups>;

  // Becomes the outline of this head. An error changes nothing.
  Task<Result<ChangedShards>> move_to(PublicReader& certified, const books::Head& head);
  [[nodiscard]] std::uint64_t bytes() const;
};

// Counts rounds backwards from the newest head.
class Age {
 public:
  void add(const ChangedShards& changed);
  [[nodiscard]] std::uint64_t rounds() const { return rounds_; }

 private:
  std::array<std::uint32_t, protocol::shard_count> changes_{};
  std::uint32_t rounds_ = 0;
};

// The number of the oldest head of at most this age. The search ends before a missing head or catalog, and at a
// damaged one, so that the replay reports it.
[[nodiscard]] Task<Result<std::uint64_t>> oldest_head_within(PublicReader& certified, const protocol::Network& network,
                                                             PublicHead newest, std::uint64_t rounds);

}  // namespace zef::audit
