// Stamps, by which healers find the accounts that have changed (docs/internals/healing.md, H1 and H2).
#include "base/mutant.h"
#include "shard/state.h"

namespace zef::shard {

ShardOutput Shard::begin_stamping() {
  if (state_->stamps_from) return {};
  state_->apply_stamping();
  return {.answer = {}, .records = {StampsBegun{}}};
}

void Shard::State::apply_stamping() {
  mark_changed();
  stamps_from = totals.executed;
  uses_tables = true;
}

std::uint64_t Shard::stamp_floor() const { return state_->stamps_from.value_or(state_->totals.executed); }

ShardChanges Shard::working_changes(std::uint64_t since, const std::optional<Uid>& after, std::size_t limit,
                                    std::size_t* examined) const {
  ZEF_CHECK(limit > 0);
  const State& state = *state_;
  ShardChanges changes{state.id, state.totals.executed, {}, {}};
  if (since >= changes.count) return changes;
  std::vector<const AccountRecord*> found;
  const auto examine = [&, floor = stamp_floor()](const AccountRecord& account) {
    if (examined != nullptr) ++*examined;
    if (account.closed && mutant("changes_omit_tombstones")) return;
    if (account.next.value() > 0 && std::max(account.stamp, floor) > since && after < account.uid)
      found.push_back(&account);
  };
  if (const auto recent = state.recent.since(since)) {
    for (const AccountRecord* account : *recent) examine(*account);
  } else {
    for (const AccountRecord& account : state.accounts) examine(account);
  }
  std::ranges::sort(found, {}, &AccountRecord::uid);
  found.erase(std::ranges::unique(found).begin(), found.end());
  if (found.size() > limit) {
    found.resize(limit);
    changes.more_after = found.back()->uid;
  }
  for (const AccountRecord* account : found) changes.accounts.push_back({account->uid, account->next});
  return changes;
}

}  // namespace zef::shard
