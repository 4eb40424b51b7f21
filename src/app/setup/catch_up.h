// Opens what a catch-up needs: its target, and the buckets that others publish. Thread rule: the main thread; blocking.
#pragma once

#include "migration/follower.h"
#include "migration/newcomer_catch_up.h"
#include "setup/peers.h"

namespace zef::setup {

struct FollowRequest : NetworkFlags {
  std::vector<std::string> from;
  std::string to;
  bool watch = false;
  std::uint64_t every = 60;  // seconds
};

using OnFollowPass = std::function<void(const migration::Follower::Metrics& total, bool failed)>;
// Without a bucket, it reads from the committee. With `watch`, continues until Ctrl-C. Otherwise it reads every source
// once and then the committee, and succeeds only if the validator is level with the committee.
[[nodiscard]] Result<void> follow_books(FollowRequest request, const OnFollowPass& on_pass);

// Buckets that a catch-up reads before it asks the committee. One that cannot be read causes only a warning.
class PreferredBuckets {
 public:
  PreferredBuckets(wallet::Session& session, const std::vector<std::string>& urls);
  [[nodiscard]] migration::CatchUpOptions options(double accounts_per_second) const;

 private:
  std::vector<std::unique_ptr<store::ObjectStore>> stores_;
  std::deque<migration::BucketHistory> buckets_;
  std::vector<migration::HistorySource*> sources_;
  std::map<const migration::HistorySource*, std::string> urls_;
};

// Shows the percentage and the time left on stderr, for as long as the result exists.
[[nodiscard]] migration::CatchUpProgress progress_line(const Clock& clock, std::string what);

}  // namespace zef::setup
