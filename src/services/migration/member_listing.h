// Reads the listings of the members for one pass of a sweep. They are unverified, so a faulty member gets a limited time.
//
// Thread rule: the executor's thread. The links outlive the listings.
#pragma once

#include "client/quorum/verdict.h"
#include "migration/batch_link.h"

namespace zef::migration {

class MemberListings {
 public:
  struct Member {
    BatchLink* link = nullptr;
    bool is_silent = false;
    Duration delay{};  // for which its pages have kept the pass waiting, after a quorum had finished
  };

  // `lanes` is the number of shards that are read from one member at a time.
  MemberListings(QuorumDriver& quorum, std::size_t lanes)
      : quorum_(quorum), epoch_(quorum.network().epoch), lanes_(lanes), began_(quorum.executor().now()) {}

  [[nodiscard]] Epoch epoch() const { return epoch_; }
  // The page after `after`. Empty if the member is silent, or has become so.
  [[nodiscard]] Task<std::optional<ListingPage>> read(Member& member, ShardId shard, Listing listing,
                                                      std::optional<Uid> after);
  // Waits until the shard has delivered its openings of accounts that the sweep must migrate.
  [[nodiscard]] Task<void> await_openings(Member& member, ShardId shard);
  // A member that lags may need longer than the others, as long as its listing is of use.
  void note_migrated(Member& member, std::size_t accounts);
  // Call when all shards of the member have been read, or it is silent.
  void note_end(const Member& member);

 private:
  QuorumDriver& quorum_;
  Epoch epoch_;
  std::size_t lanes_;
  MonotonicTime began_;
  Weight finished_ = 0;
  Weight ended_ = 0;                   // with those that are silent
  std::optional<Duration> delay_max_;  // once a quorum has ended
};

}  // namespace zef::migration
