// Taking a snapshot costs one pass over what it holds.
#include "shard/snapshot.h"

#include <algorithm>

#include "base/mutant.h"

namespace zef::shard {

namespace {

AccountSnapshot snapshot_of(const AccountRecord& account, std::uint64_t executed_before) {
  account.check_invariants();
  ZEF_CHECK(executed_before <= account.next.value());  // `next` has not moved back since the last checkpoint
  AccountSnapshot result;
  result.uid = account.uid;
  result.owner = account.owner;
  result.closed = account.closed;
  result.balance = account.balance;
  result.next = account.next;
  result.head = account.head;
  result.received = account.received;
  if (account.pending && !mutant("checkpoint_without_votes")) result.pending = account.pending->request;
  result.executed_before = std::max(executed_before, account.next.value() - account.executed.size());
  result.fingerprints.assign(
      account.executed.end() - static_cast<std::ptrdiff_t>(account.next.value() - result.executed_before),
      account.executed.end());
  return result;
}

// The queues of these destinations; each proof once.
void add_outboxes(ShardSnapshot& snapshot, const Outboxes& outboxes, const std::vector<ShardId>& destinations) {
  std::unordered_map<const Proof*, std::uint32_t> indexes;
  for (const ShardId destination : destinations) {
    const OutboxView box = outboxes.to(destination);
    OutboxSnapshot& added = snapshot.outboxes.emplace_back(OutboxSnapshot{destination, box.first(), {}});
    added.effects.reserve(box.waiting());
    for (std::uint64_t index = box.first(); index < box.end(); ++index) {
      const WaitingEffect& waiting = box.at(index);
      if (!waiting.proof) {
        added.effects.push_back(sent(waiting.effect));
        continue;
      }
      const auto [position, fresh] =
          indexes.try_emplace(waiting.proof.get(), static_cast<std::uint32_t>(snapshot.proofs.size()));
      if (fresh) snapshot.proofs.push_back(*waiting.proof);
      CertifiedEffect effect = std::get<CertifiedEffect>(waiting.effect);
      effect.proof = position->second;
      added.effects.push_back(sent(effect, waiting.position));
    }
  }
}

std::optional<AccountInEpoch> in_epoch(std::uint32_t index, const AccountRecord& account) {
  AccountInEpoch result{.account = index, .position = account.position(), .pending = {}, .epoch_entry = {}};
  if (account.pending && !mutant("checkpoint_without_votes")) result.pending = account.pending->by_owner;
  if (account.epoch_entry) result.epoch_entry.emplace(account.epoch_entry->at, account.epoch_entry->bound);
  if (result.position == OpeningPosition{} && !result.pending && !result.epoch_entry) return std::nullopt;
  return result;
}

void add_account(VersionedSnapshot& snapshot, const AccountRecord& account, std::uint64_t executed_before) {
  const auto index = static_cast<std::uint32_t>(snapshot.shard.accounts.size());
  snapshot.shard.accounts.push_back(snapshot_of(account, executed_before));
  snapshot.tables.listed.push_back(account.listed);
  snapshot.stamps.stamps.push_back(mutant("checkpoint_without_stamps") ? 0 : account.stamp);
  if (auto its = in_epoch(index, account)) snapshot.epochs.accounts.push_back(std::move(*its));
  RevisedAccount revised{.account = index, .named = {}, .start = {}};
  if (account.epoch_entry && account.epoch_entry->named)
    revised.named.emplace().assign(account.epoch_entry->named->begin(), account.epoch_entry->named->end());
  if (snapshot.shard.accounts.back().pending) revised.start = account.pending->start;
  if (revised.named || revised.start) snapshot.revised.push_back(std::move(revised));
  if (snapshot.shard.accounts.back().pending && account.pending->approved)
    snapshot.groups.push_back({index, *account.pending->approved});
  if (account.rounds && !mutant("checkpoint_without_rounds")) snapshot.rounds.push_back({index, *account.rounds});
}

void pack_counters(ShardSnapshot& snapshot, TablePart& part) {
  if (snapshot.watermarks.size() + snapshot.outboxes.size() < shard_count / 16) return;
  const auto pack = [](DenseCounters& counters, ShardId shard, std::uint64_t value) {
    if (value == 0 || value > UINT32_MAX) return false;
    counters.values.resize(shard_count);
    counters.values[shard.value()] = static_cast<std::uint32_t>(value);
    return true;
  };
  std::erase_if(snapshot.watermarks, [&](const auto& it) { return pack(part.watermarks, it.first, it.second); });
  std::erase_if(snapshot.outboxes, [&](const OutboxSnapshot& it) {
    return it.effects.empty() && pack(part.idle_outboxes, it.destination, it.first);
  });
}

// Adds what full and incremental snapshots have in common, and encodes them in the oldest version that suffices.
Bytes finish_snapshot(VersionedSnapshot parts, const auto& state, const Totals& totals) {
  ZEF_CHECK(state.pinned.row == nullptr);  // a checkpoint must equal the replayed WAL, where that row is cold
  ShardSnapshot& snapshot = parts.shard;
  snapshot.network = state.network->id;
  snapshot.shard = state.id;
  snapshot.totals = totals;
  snapshot.fees_queued = state.fees_queued;
  snapshot.fee_totals.assign(state.fee_totals.begin(), state.fee_totals.end());
  snapshot.conflicts.assign(state.conflicts.begin(), state.conflicts.end());
  parts.epochs.of_newest = state.forgets;
  parts.epochs.fees = state.later_fees;
  parts.tables.revised = state.revised;
  parts.tables.cold = state.cold;
  parts.learned = state.learned;
  parts.stamps.from = state.stamps_from.value_or(0);
  if (state.uses_tables && snapshot.whole) pack_counters(snapshot, parts.tables);

  if (state.forgets) snapshot.version = snapshot_version_of_newest;
  if (!parts.epochs.fees.empty() || !parts.epochs.accounts.empty()) snapshot.version = snapshot_version_of_epochs;
  if (state.revised) snapshot.version = snapshot_version_of_revised_rules;
  if (!parts.groups.empty()) snapshot.version = snapshot_version_of_groups;  // implies `revised`
  if (state.uses_tables) snapshot.version = snapshot_version_of_tables;
  if (!parts.rounds.empty()) snapshot.version = snapshot_version_of_rounds;                // implies `uses_tables`
  if (state.learned != first_epoch) snapshot.version = snapshot_version_of_learned_epoch;  // likewise
  if (state.stamps_from) snapshot.version = snapshot_version_of_stamps;                    // likewise
  return codec::encode(parts);
}

void for_each_part(auto& snapshot, auto visit) {
  visit(snapshot.shard);
  const std::uint16_t version = snapshot.shard.version;
  if (version > snapshot_version_max) return;  // the loader refuses it
  if (version >= snapshot_version_of_epochs) visit(snapshot.epochs);
  if (version >= snapshot_version_of_revised_rules) visit(snapshot.revised);
  if (version >= snapshot_version_of_groups) visit(snapshot.groups);
  if (version >= snapshot_version_of_tables) visit(snapshot.tables);
  if (version >= snapshot_version_of_rounds) visit(snapshot.rounds);
  if (version >= snapshot_version_of_learned_epoch) visit(snapshot.learned);
  if (version >= snapshot_version_of_stamps) visit(snapshot.stamps);
}

}  // namespace

void VersionedSnapshot::encode(codec::Writer& writer) const {
  for_each_part(*this, [&](const auto& part) { codec::write(writer, part); });
}

VersionedSnapshot VersionedSnapshot::decode(codec::Reader& reader) {
  VersionedSnapshot snapshot;
  for_each_part(snapshot, [&]<class Part>(Part& part) { part = codec::read<Part>(reader); });
  return snapshot;
}

void DenseCounters::encode(codec::Writer& writer) const {
  writer.length(values.size());
  for (const std::uint32_t value : values) writer.uleb(value);
}

DenseCounters DenseCounters::decode(codec::Reader& reader) {
  DenseCounters counters{std::vector<std::uint32_t>(reader.length(shard_count))};
  for (std::uint32_t& value : counters.values) value = reader.uleb();
  return counters;
}

bool Shard::changed() const { return state_->changes.any; }
bool Shard::needs_whole() const { return state_->changes.cooled && !mutant("delta_after_cooled"); }

Shard::Snapshot Shard::take_whole() {
  State& state = *state_;
  state.clear_changes();
  state.check_totals();
  static_cast<void>(state.outboxes.take_changed());

  Snapshot result;
  VersionedSnapshot parts;
  ShardSnapshot& snapshot = parts.shard;
  snapshot.accounts.reserve(state.accounts.size());
  result.accounts.reserve(state.accounts.size());
  for (const AccountRecord* account : state.accounts.sorted()) {
    add_account(parts, *account, 0);
    result.accounts.push_back(account->uid);
  }
  for (const Uid& uid : instances()) {
    const InstanceRecord& instance = *state.find_instance(uid);
    snapshot.instances.push_back({instance.state(), instance.conflicted});
  }
  add_outboxes(snapshot, state.outboxes, state.outboxes.used().list());
  snapshot.watermarks = state.watermarks.list();
  parts.tables.owner_entries.assign(state.owner_entries.begin(), state.owner_entries.end());
  if (state.tables) parts.tables.tables = codec::encode(*state.tables);
  result.bytes = finish_snapshot(std::move(parts), state, totals());
  return result;
}

Shard::Snapshot Shard::take_changes() {
  State& state = *state_;
  ZEF_CHECK(!state.changes.cooled);  // changes cannot express removed rows; see needs_whole()
  Changes changes = std::exchange(state.changes, {});
  std::ranges::sort(changes.accounts, {}, [](const auto& it) -> const Uid& { return it.first->uid; });
  std::ranges::sort(changes.instances);

  Snapshot result;
  VersionedSnapshot parts;
  ShardSnapshot& snapshot = parts.shard;
  snapshot.whole = false;
  for (const auto& [account, executed_before] : changes.accounts) {
    ZEF_CHECK(account->changed);  // each account is listed once, or the loader refuses the snapshot
    account->changed = false;
    add_account(parts, *account, executed_before);
    result.accounts.push_back(account->uid);
  }
  for (const Uid& uid : changes.instances) {
    InstanceRecord& instance = *state.find_instance(uid);
    ZEF_CHECK(instance.changed);  // each instance is listed once
    instance.changed = false;
    snapshot.instances.push_back({instance.state(), instance.conflicted});
  }
  auto& entries = parts.tables.owner_entries;
  for (const auto* entry : changes.owner_entries) entries.emplace_back(*entry);
  std::ranges::sort(entries);
  entries.erase(std::ranges::unique(entries).begin(), entries.end());
  add_outboxes(snapshot, state.outboxes, state.outboxes.take_changed());
  changes.watermarks.for_each([&](ShardId source) {
    if (!mutant("checkpoint_without_marks")) snapshot.watermarks.emplace_back(source, state.watermarks[source]);
  });
  result.bytes = finish_snapshot(std::move(parts), state, totals());
  return result;
}

}  // namespace zef::shard
