// Catches up a validator to what another has published, without asking the committee for its states. The books name the
// accounts, and HistoryUpload sends their history. The validator keeps serving meanwhile.
//
// Use one follower for each source, so that nothing kept from a dishonest source can spoil what an honest one offers.
//
// Thread rule: one executor. One call at a time. The arguments outlive it.
#pragma once

#include "migration/bucket_history.h"
#include "migration/history_upload.h"

namespace zef::migration {

class Follower {
 public:
  struct Metrics {
    std::uint64_t books = 0;     // that were read
    std::uint64_t proofs = 0;    // that it was shown
    std::uint64_t accounts = 0;  // that had something new for it
    std::uint64_t waiting = 0;   // accounts that it does not know yet, or of which something is missing
    static constexpr auto fields =
        codec::fields<&Metrics::books, &Metrics::proofs, &Metrics::accounts, &Metrics::waiting>;
  };
  // `waiting_max`: accounts that are kept in memory until they are open. Shards with further ones are listed again.
  static constexpr std::size_t waiting_usual = 2'000'000;
  Follower(BatchLinks& links, client::ValidatorConnection& target, store::ObjectStore& certified,
           std::size_t waiting_max = waiting_usual);

  // All that is new in the bucket. Errors: it cannot be read, is of another network or has invalid certificates; the
  // validator does not respond.
  Task<Result<void>> follow();
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  struct Remainder {
    std::size_t count = 1;                        // of the accounts that still wait; 0: the shard is done
    std::vector<protocol::HistoryCursor> kept{};  // all of them with their goals, or none
  };
  Task<Result<void>> follow_shard(HistoryUpload& upload, protocol::ShardId shard, Remainder& remainder);

  BatchLinks& links_;
  client::ValidatorConnection& target_;
  BucketHistory bucket_;
  std::size_t waiting_max_;
  std::size_t kept_ = 0;
  Metrics metrics_;
};

}  // namespace zef::migration
