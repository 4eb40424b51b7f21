#include "shard/shard.h"

#include <algorithm>

#include "base/mutant.h"
#include "shard/state.h"

namespace zef::shard {

std::vector<std::vector<std::uint64_t>> genesis_by_shard(const Genesis& genesis) {
  std::vector<std::vector<std::uint64_t>> result(shard_count);
  for (std::uint64_t index = 0; index < genesis.accounts.size(); ++index)
    result[shard_of(Uid::genesis(index)).value()].push_back(index);
  return result;
}

Shard::Shard(ShardId id, const Network& network) : state_(std::make_unique<State>(id, network)) {}
Shard::~Shard() = default;
Shard::Shard(Shard&&) noexcept = default;
Shard& Shard::operator=(Shard&&) noexcept = default;

ShardId Shard::id() const { return state_->id; }

void Shard::apply_genesis(const Genesis& genesis, const std::vector<std::uint64_t>& indexes) {
  ZEF_CHECK(state_->accounts.empty() && state_->watermarks.list().empty());  // a live account is never reset
  for (const std::uint64_t index : indexes) {
    ZEF_CHECK(index < genesis.accounts.size());
    state_->add_genesis_account(Uid::genesis(index), genesis.accounts[static_cast<std::size_t>(index)]);
  }
}

std::optional<AccountState> Shard::account(const Uid& uid) const {
  const AccountRecord* account = state_->find(uid);
  if (account == nullptr) return std::nullopt;
  return state_->account_state(*account);
}

bool Shard::is_open(const Uid& uid) const {
  const AccountRecord* account = state_->find(uid);
  return account != nullptr && account->owner;
}

std::optional<OwnedAccount> Shard::next_owned(const PublicKey& owner, const std::optional<OwnedAccount>& after) const {
  const AccountRecord* account = state_->accounts.next_owned(owner, after);
  if (account == nullptr) return std::nullopt;
  return OwnedAccount{account->uid, magnitude_of(account->balance)};
}

SequenceNumber Shard::next(const Uid& account) const {
  const AccountRecord* record = state_->find(account);
  return record == nullptr ? SequenceNumber() : record->next;
}

bool Shard::may_have_voted(const Uid& account, SequenceNumber number, const Hash& request) const {
  const AccountRecord* record = state_->find(account);
  if (record == nullptr || record->next < number) return false;
  if (record->rounds && record->rounds->lock && !mutant("lost_votes_checked_beside_lock")) return true;
  return record->next > number || (record->pending && record->pending->hash == request);
}

bool Shard::may_have_voted(const Request& request, const RoundVote& vote) const {
  const AccountRecord* record = state_->find(request.account);
  if (record == nullptr || record->next < request.sequence_number || record->epoch < vote.epoch.value()) return false;
  if (record->next > request.sequence_number || record->epoch > vote.epoch.value()) return true;
  return record->rounds && record->rounds->prepared && record->rounds->round() >= vote.attempt.round;
}

std::uint64_t Shard::received_count(const Uid& account) const {
  const AccountRecord* record = state_->find(account);
  return record == nullptr ? 0 : record->received.count;
}

std::uint64_t Shard::watermark(ShardId source) const { return state_->watermarks[source]; }

void Shard::expect(ShardId source) const { state_->watermarks.prefetch(source); }

std::vector<ShardId> Shard::destinations() const { return destination_set().list(); }
const ShardSet& Shard::destination_set() const { return state_->outboxes.destinations(); }

std::vector<OutgoingEffect> Shard::outgoing(ShardId destination, std::uint64_t from_index, std::size_t limit) const {
  const OutboxView outbox = state_->outboxes.to(destination);
  std::vector<OutgoingEffect> result;
  std::uint64_t index = std::max(from_index, outbox.first());
  if (index >= outbox.end()) return result;
  result.reserve(static_cast<std::size_t>(std::min<std::uint64_t>(limit, outbox.end() - index)));
  for (; index < outbox.end() && result.size() < limit; ++index) {
    const WaitingEffect& waiting = outbox.at(index);
    result.push_back({.index = index, .effect = waiting.effect, .proof = waiting.proof, .position = waiting.position});
  }
  return result;
}

std::uint64_t Shard::outgoing_end(ShardId destination, std::size_t limit) const {
  const OutboxView outbox = state_->outboxes.to(destination);
  return std::min<std::uint64_t>(outbox.end(), outbox.first() + limit);
}

ShardOutput Shard::hand_off() {
  ZEF_CHECK(!state_->handed_off);
  ZEF_CHECK(state_->pinned.row == nullptr);  // the digest would cover a row that is not in the WAL
  state_->handed_off = true;
  if (state_->forgets) return {.answer = {}, .records = {NewestHandedOff{digest()}}};
  return {.answer = {}, .records = {HandedOff{digest()}}};
}

void Shard::forget_old_requests() {
  if (std::exchange(state_->forgets, true)) return;
  for (AccountRecord& account : state_->accounts) {
    account.forget_old_requests();
    account.executed.shrink_to_fit();
  }
}

Totals Shard::totals() const {
  Totals totals = state_->totals;
  totals.effects_waiting = state_->outboxes.waiting();
  return totals;
}

std::uint64_t Shard::account_count() const { return state_->totals.accounts; }

std::vector<Uid> Shard::accounts() const {
  std::vector<Uid> result;
  result.reserve(state_->accounts.size());
  for (const AccountRecord* account : state_->accounts.sorted()) result.push_back(account->uid);
  return result;
}

std::vector<Uid> Shard::instances() const { return state_->sorted_instances(); }

std::vector<Uid> Shard::State::sorted_instances() const {
  std::vector<Uid> result;
  for (const auto& [uid, instance] : instances) result.push_back(uid);
  std::ranges::sort(result);
  return result;
}

}  // namespace zef::shard
