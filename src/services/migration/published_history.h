// The public buckets from which a healer prefers to read history, so that a join spares the other validators. They are
// not trusted, and one that fails is only reported.
//
// Thread rule: the executor's thread. The network outlives it, and it outlives its snapshots.
#pragma once

#include <memory>

#include "client/connection/priority_semaphore.h"
#include "migration/batch_link.h"
#include "store/object_store.h"

namespace zef::migration {

class BucketHistory;

class PublishedHistory {
 public:
  struct Options {
    std::vector<std::string> urls;
    std::function<Result<std::unique_ptr<store::ObjectStore>>(const std::string& url)> open;
    std::function<void(const std::string& url, const Error& why)> on_unreadable;
    std::function<void(const std::string& url, const std::string& why)> on_avoided;  // it fails, lies or is slow
    std::uint64_t requests_min = 0;  // fewer missing requests are read from the peer alone
  };
  // The buckets as they were at one time.
  struct Snapshot {
    Snapshot();
    ~Snapshot();
    std::vector<std::unique_ptr<store::ObjectStore>> stores;
    std::vector<std::unique_ptr<BucketHistory>> buckets;
    std::vector<HistorySource*> sources;
  };
  PublishedHistory(Executor& executor, const protocol::Network& network, Options options)
      : executor_(executor), network_(network), options_(std::move(options)) {}

  // For a pass that lacks about so many requests. Passes that start together share one snapshot. Null if the buckets are
  // not worth reading.
  [[nodiscard]] Task<std::shared_ptr<Snapshot>> open_for(std::uint64_t requests);
  void report_avoided(const HistorySource& source, const std::string& why) const;
  [[nodiscard]] std::uint64_t books_opened() const { return books_opened_; }

 private:
  Task<Result<void>> add(Snapshot& snapshot, const std::string& url);

  Executor& executor_;
  const protocol::Network& network_;
  Options options_;
  PrioritySemaphore opening_{executor_, 1};
  std::weak_ptr<Snapshot> newest_;
  MonotonicTime opened_at_{};
  std::map<const HistorySource*, std::string> urls_;
  std::uint64_t books_opened_ = 0;
};

}  // namespace zef::migration
