// Rows on their way between a shard's memory and its tables (docs/internals/storage.md#tables).
#include <unordered_set>

#include "base/mutant.h"
#include "protocol/rounds.h"
#include "shard/row_values.h"

namespace zef::shard {

const Tables& Shard::tables() const { return state_->tables; }

std::size_t Shard::working_count() const {
  return state_->accounts.size() + state_->instances.size() + state_->owner_entries.size();
}

std::size_t Shard::working_weight() const {
  constexpr std::size_t instance_weight = 4;
  constexpr std::size_t bytes_per_account = 300;
  return working_count() + (instance_weight - 1) * state_->instances.size() +
         state_->accounts.order_bytes() / bytes_per_account;
}

bool Shard::has_cold_accounts() const { return state_->cold.accounts > 0; }

bool Shard::needs_read(RowId id) const { return state_->tables && !state_->is_working(id); }

bool Shard::State::is_working(RowId row) const {
  return row.kind == RowKind::account ? find(*row.uid) != nullptr : find_instance(*row.uid) != nullptr;
}

// ---- from the tables

bool Shard::pin_row(const Row& row) {
  State& state = *state_;
  ZEF_CHECK(state.pinned.row == nullptr);
  const auto uid = uid_in(row.key);
  if (!uid || !needs_read({static_cast<RowKind>(row.key[0]), &*uid})) return false;
  if (has_kind(row.key, RowKind::instance)) {
    auto instance = decode_instance(*uid, row.value);
    if (!instance) return false;
    state.pinned = {.row = &row, .instance = &state.instances.emplace(*uid, std::move(*instance)).first->second};
    return true;
  }
  auto account = decode_account(*state.network, *uid, row.value);
  Balance rest = 0;
  if (!account || state.cold.accounts == 0 || __builtin_sub_overflow(state.cold.balances, account->balance, &rest))
    return false;
  state.cold = {state.cold.accounts - 1, rest};
  state.pinned = {.row = &row, .account = &state.accounts.add(std::move(*account))};
  return true;
}

const Row* Shard::keep_pinned_row() {
  const PinnedRow& pinned = state_->pinned;
  if (pinned.account != nullptr) state_->touch(*pinned.account);
  if (pinned.instance != nullptr) state_->touch(*pinned.instance);
  return std::exchange(state_->pinned, {}).row;
}

void Shard::unpin_row() {
  const PinnedRow pinned = std::exchange(state_->pinned, {});
  if (pinned.account != nullptr) {
    ZEF_CHECK(!pinned.account->changed);  // a changed row must be kept, or the change is lost
    state_->cold.add(*pinned.account);
    state_->accounts.remove_newest(*pinned.account);
  } else if (pinned.instance != nullptr) {
    ZEF_CHECK(!pinned.instance->changed);
    state_->instances.erase(Uid(pinned.instance->terms().new_id));
  }
}

// ---- owner entries

void Shard::State::update_listing(AccountRecord& account, std::uint8_t wanted) {
  const auto send = [&](std::uint8_t listing, bool present) {
    if (listing == 0 || mutant("listed_not_sent")) return;
    ZEF_CHECK(account.owner.has_value());  // an entry is removed before its account loses the owner
    const Listed entry{*account.owner, {account.uid, static_cast<std::uint8_t>(listing - 1)}, present};
    outboxes.push(shard_of_owner(entry.owner), {.effect = entry, .proof = {}});
  };
  send(wanted, true);
  send(std::exchange(account.listed, wanted), false);
}

bool Shard::State::apply_indexing() {
  std::vector<AccountRecord*> outdated;
  for (AccountRecord& account : accounts)
    if (account.listed != account.wanted_listing()) outdated.push_back(&account);
  std::ranges::sort(outdated, {}, &AccountRecord::uid);
  for (AccountRecord* account : outdated) {
    touch(*account);
    update_listing(*account, account->wanted_listing());
    uses_tables = true;
  }
  return !outdated.empty();
}

void Shard::State::apply_listings(const ListingsReceived& record) {
  for (const Listed& it : record.listings)
    changes.owner_entries.push_back(
        &*owner_entries.insert_or_assign(owner_key(it.owner, it.account), it.present).first);
  uses_tables = true;
  advance_watermark(record.source, record.first, record.listings.size());
}

std::vector<Row> Shard::owner_rows(std::string_view prefix, const std::string& from, std::size_t present_max) const {
  std::vector<Row> rows;
  for (auto it = state_->owner_entries.lower_bound(from);
       it != state_->owner_entries.end() && it->first.starts_with(prefix) && present_max > 0; ++it) {
    rows.push_back(row_of(*it));
    if (it->second) --present_max;
  }
  return rows;
}

// ---- into the tables

// L5: a cold instance loses its timer. It therefore stays until its participants have had time to ask for a timeout.
ShardOutput Shard::begin_cooling_period(MonotonicTime now) {
  constexpr Duration timeout_grace = std::chrono::minutes(1);
  ShardOutput outcome;
  if (state_->apply_indexing()) outcome.records.emplace_back(OwnersIndexed{});
  for (AccountRecord& account : state_->accounts) account.active = false;
  for (auto& [uid, instance] : state_->instances)
    instance.active = !instance.decided && instance.entered &&
                      now - timeout_grace - round_duration(instance.round) < *instance.entered;
  return outcome;
}

std::vector<Row> Shard::account_rows(const std::optional<Uid>& after, std::size_t limit) const {
  std::vector<const AccountRecord*> chosen;
  for (const AccountRecord& account : state_->accounts)
    if (!after || *after < account.uid) chosen.push_back(&account);
  if (chosen.size() > limit) {
    std::ranges::nth_element(chosen, chosen.begin() + static_cast<std::ptrdiff_t>(limit), {}, &AccountRecord::uid);
    chosen.resize(limit);
  }
  std::ranges::sort(chosen, {}, &AccountRecord::uid);
  std::vector<Row> rows;
  rows.reserve(chosen.size());
  for (const AccountRecord* account : chosen) rows.push_back(row_of(*account));
  return rows;
}

std::vector<Row> Shard::working_rows() const {
  std::vector<Row> rows = account_rows();
  for (const Uid& uid : instances()) rows.push_back(row_of(*state_->find_instance(uid)));
  for (const auto& entry : state_->owner_entries) rows.push_back(row_of(entry));
  ZEF_COSTLY_CHECK(keys_ascend(rows));  // Cooled::removed identifies rows by their position in this order
  return rows;
}

// An owner search finds an account by its working row until the owner's shard has acknowledged its entry.
std::vector<Row> Shard::idle_rows() const {
  std::unordered_set<Uid> unacknowledged;
  destination_set().for_each([&](ShardId destination) {
    const OutboxView outbox = state_->outboxes.to(destination);
    for (std::uint64_t index = outbox.first(); index < outbox.end(); ++index)
      if (const auto* entry = std::get_if<Listed>(&outbox.at(index).effect))
        unacknowledged.insert(entry->account.account);
  });
  std::vector<Row> rows;
  for (const AccountRecord* account : state_->accounts.sorted())
    if (!account->active && account->listed == account->wanted_listing() && !unacknowledged.contains(account->uid))
      rows.push_back(row_of(*account));
  for (const Uid& uid : instances())
    if (const InstanceRecord& it = *state_->find_instance(uid); !it.active) rows.push_back(row_of(it));
  for (const auto& entry : state_->owner_entries) rows.push_back(row_of(entry));
  return rows;
}

// T2: a row leaves memory only if its bytes equal those in the table, so no flag has to be right.
ShardOutput Shard::cool(const TableList& tables, std::span<const Row> written) {
  ZEF_COSTLY_CHECK(keys_ascend(written));  // the loop below merges two sorted lists
  const std::vector<Row> working = working_rows();
  Cooled record{.tables = codec::encode(tables), .removed = Bytes((working.size() + 7) / 8)};
  for (std::size_t i = 0; i < working.size() && !written.empty(); ++i) {
    if (working[i].key != written.front().key) continue;
    if (working[i].value == written.front().value || mutant("cool_changed_row"))
      record.removed[i / 8] |= static_cast<std::uint8_t>(1U << (i % 8));
    written = written.subspan(1);
  }
  // The present list came from the store, so its name may be ahead of the one that this worker chose.
  if (!state_->apply_cooling(record))
    return {.answer = Refusal(Malformed{"the new table list is invalid, or not newer than the present one"})};
  return {.answer = {}, .records = {std::move(record)}};
}

bool Shard::State::apply_cooling(const Cooled& record) {
  ZEF_CHECK(pinned.row == nullptr);  // replay would count one working row fewer
  auto next = decode_tables(record.tables);
  if (!next || (tables && (*next)->front().name() <= tables->front().name()) ||
      record.removed.size() != (accounts.size() + instances.size() + owner_entries.size() + 7) / 8)
    return false;
  tables = std::move(*next);
  uses_tables = true;
  clear_changes();
  mark_changed();
  changes.cooled = true;

  std::size_t index = 0;
  const auto is_next_removed = [&] {
    const std::size_t i = index++;
    return (record.removed[i / 8] & (1U << (i % 8))) != 0;
  };
  recent.clear();
  accounts.remove_if([&](const AccountRecord& account) {
    const bool removed = is_next_removed();
    if (removed) cold.add(account);
    return removed;
  });
  for (const Uid& uid : sorted_instances())
    if (is_next_removed()) instances.erase(uid);
  std::erase_if(owner_entries, [&](const auto&) { return is_next_removed(); });
  check_totals();
  return true;
}

}  // namespace zef::shard
