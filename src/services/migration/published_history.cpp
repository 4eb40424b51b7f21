#include "migration/published_history.h"

#include "migration/bucket_history.h"

namespace zef::migration {

PublishedHistory::Snapshot::Snapshot() = default;
PublishedHistory::Snapshot::~Snapshot() = default;

Task<std::shared_ptr<PublishedHistory::Snapshot>> PublishedHistory::open_for(std::uint64_t requests) {
  constexpr Duration snapshot_lasts = std::chrono::minutes(1);
  if (options_.urls.empty() || requests < std::max<std::uint64_t>(options_.requests_min, 1)) co_return nullptr;
  const auto turn = co_await opening_.enter(false);
  if (auto shared = newest_.lock(); shared && executor_.now() - opened_at_ < snapshot_lasts) co_return shared;
  auto snapshot = std::make_shared<Snapshot>();
  for (const std::string& url : options_.urls)
    if (const auto added = co_await add(*snapshot, url); !added) options_.on_unreadable(url, added.error());
  newest_ = snapshot;
  opened_at_ = executor_.now();
  co_return snapshot;
}

Task<Result<void>> PublishedHistory::add(Snapshot& snapshot, const std::string& url) {
  ZEF_CO_TRY_SET(snapshot.stores.emplace_back(), options_.open(url));
  BucketHistory& bucket = *snapshot.buckets.emplace_back(
      std::make_unique<BucketHistory>(executor_, network_, *snapshot.stores.back(), books_opened_));
  ZEF_CO_TRY(co_await bucket.refresh());
  snapshot.sources.push_back(&bucket);
  urls_.insert_or_assign(&bucket, url);
  co_return Result<void>{};
}

void PublishedHistory::report_avoided(const HistorySource& source, const std::string& why) const {
  options_.on_avoided(urls_.at(&source), why);
}

}  // namespace zef::migration
