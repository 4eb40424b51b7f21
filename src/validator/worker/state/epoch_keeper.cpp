#include "worker/state/epoch_keeper.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "worker/state/page_work.h"

namespace zef::worker {

using namespace protocol;

namespace {
constexpr Duration refresh_gap = std::chrono::milliseconds(200);
}

Task<Result<void>> EpochKeeper::refresh() {
  const auto loaded = co_await ledger::load_epochs(store_, network_);
  notify();
  ZEF_CO_TRY(loaded);
  co_return Result<void>{};
}

void EpochKeeper::notify() {
  const Epoch newest = network_.newest().epoch;
  ZEF_CHECK(newest >= reported_);  // a store that loses an epoch must not make this worker forget it
  if (newest <= std::exchange(reported_, newest)) return;
  log::info("worker", "the network is in epoch {}", newest.value());
  on_new_();
}

void EpochKeeper::refresh_soon() {
  if (refreshing_ || executor_.now() < next_refresh_) return;
  refreshing_ = true;
  scope_.spawn(refresh_once());
}

Task<> EpochKeeper::refresh_once() {
  (void)co_await refresh();  // the client's retry triggers another read
  next_refresh_ = executor_.now() + refresh_gap;
  refreshing_ = false;
}

Task<Answer> EpochKeeper::take(ShowEpochs shown) {
  while (taking_) {
    co_await taken_.wait();
    if (outage_) co_return Refused{Unavailable{*outage_}};
  }
  taking_ = true;
  taken_.reset();
  const auto kept = co_await ledger::keep_epochs(store_, network_, {shown.decisions.begin(), shown.decisions.end()});
  const bool store_failed = !kept && kept.error().kind != ErrorKind::invalid_input;
  outage_ = store_failed ? std::optional(kept.error().message) : std::nullopt;
  taking_ = false;
  taken_.set();
  notify();
  if (store_failed) co_return Refused{Unavailable{kept.error().message}};
  const Epoch last = shown.decisions.back().what.next.number;
  if (!kept && last.value() > network_.newest().epoch.value() + 1) refresh_soon();  // another worker may know the gap
  if (!kept) co_return Refused{InvalidCertificate{kept.error().message}};
  co_return known(Epoch(last.value() + 1));
}

KnownEpochs EpochKeeper::known(Epoch from) const {
  const std::vector<Adoption>& all = network_.epochs->decisions();
  const auto first = std::clamp<std::uint64_t>(from.value(), 1, all.size() + 1) - 1;
  KnownEpochs page;
  PageBudget budget(page_bytes_);
  for (std::size_t i = first; i < all.size(); ++i) {
    if (!budget.take(codec::encode(all[i]).size()) && !mutant("epochs_unpaged")) break;
    page.decisions.push_back(all[i]);
  }
  return page;
}

}  // namespace zef::worker
