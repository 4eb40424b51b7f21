#include "worker/state/contact_keeper.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "ledger/reports.h"
#include "protocol/directory.h"

namespace zef::worker {

using namespace protocol;

Task<Answer> ContactKeeper::respond(QueryContacts query, std::uint64_t shard_epoch) {
  const Answer unavailable = Refused{Unavailable{"this validator cannot read or store its validator contacts"}};
  if (std::exchange(shard_epoch_, shard_epoch) != shard_epoch || has_failed_) ++wanted_;
  if (!co_await await_store()) co_return unavailable;
  // An announcement of an epoch reaches only one worker. The healer repeats a contact that was not taken.
  if (!std::ranges::all_of(query.shown,
                           [&](const auto& it) { return is_listed(parts_.network, it.contact.validator); }))
    parts_.epochs.refresh_soon();
  auto newer = newer_contacts(parts_.network, known_, query.shown);
  if (!newer) co_return Refused{std::move(newer.error())};
  std::erase_if(*newer, [this](const SignedContact& it) { return !may_change(it.contact.validator); });
  merge_contacts(parts_.network, known_, *newer);
  if (!newer->empty()) ++wanted_;
  if (!co_await await_store()) co_return unavailable;
  co_return KnownContacts{known_};
}

bool ContactKeeper::may_change(const PublicKey& key) {
  Changes& changes = changes_[key];
  if (const MonotonicTime now = parts_.executor.now(); now >= changes.period_end) changes = {now + change_period, 0};
  if (changes.count == changes_max) return false;
  ++changes.count;
  return true;
}

Task<bool> ContactKeeper::await_store() {
  const std::uint64_t wanted = wanted_;
  if (served_ < wanted && !std::exchange(is_merging_, true)) scope_.spawn(merge_with_store());
  while (served_ < wanted) co_await merged_.wait();
  co_return !has_failed_;
}

Task<> ContactKeeper::merge_with_store() {
  const auto merge = [this](Contacts& stored) {
    merge_contacts(parts_.network, known_, stored);
    if (!known_.empty()) stored = known_;
  };
  while (served_ < wanted_) {
    if (const MonotonicTime now = parts_.executor.now(); now < next_merge_)
      co_await sleep_for(parts_.executor, next_merge_ - now);
    const std::uint64_t wanted = wanted_;
    Result<void> merged = co_await parts_.epochs.refresh();  // or a new member's contact would be dropped
    if (merged) merged = co_await ledger::change_contacts(parts_.store, merge);
    if (!merged) log::debug("worker", "cannot keep the validator contacts: {}", merged.error().message);
    has_failed_ = !merged;
    next_merge_ = parts_.executor.now() + (has_failed_ ? store_gap : Duration::zero());
    served_ = wanted;
    merged_.set();
    merged_.reset();
  }
  is_merging_ = false;
}

}  // namespace zef::worker
