// Loading checks everything before it changes anything: the bytes are the validator's own, but a state that no history
// could have made must not be served.
#include <fmt/format.h>

#include <algorithm>

#include "protocol/group.h"
#include "shard/caused_effects.h"
#include "shard/snapshot.h"

namespace zef::shard {
namespace {

// No outbox can reach this index. The limit keeps the indexes of later effects from wrapping around.
constexpr std::uint64_t effect_index_max = std::uint64_t{1} << 63;

std::unexpected<Error> corrupt_snapshot(std::string_view what, ErrorCause cause = ErrorCause::none) {
  return fail(ErrorKind::corrupt, cause, fmt::format("invalid snapshot: {}", what));
}

Result<VersionedSnapshot> decode_snapshot(ByteView bytes) {
  auto decoded = codec::decode<VersionedSnapshot>(bytes);
  if (!decoded) return corrupt_snapshot(codec::to_string(decoded.error()));
  if (decoded->shard.version < snapshot_version_of_tables) {
    decoded->tables.revised = decoded->shard.version >= snapshot_version_of_revised_rules;
    decoded->tables.listed.resize(decoded->shard.accounts.size());
  }
  return std::move(*decoded);
}

template <class List, class Key>
bool ascends(const List& list, Key key) {
  return std::ranges::adjacent_find(list, [&](const auto& a, const auto& b) { return !(key(a) < key(b)); }) ==
         list.end();
}

}  // namespace

std::optional<InstanceRecord> instance_from(const InstanceSnapshot& snapshot) {
  const InstanceState& state = snapshot.state;
  if (!std::holds_alternative<StartInstance>(state.start.operation)) return std::nullopt;
  InstanceRecord result(state.start);
  const Uid& uid = result.terms().new_id;
  if (state.lock && !is_of<PreCommit>(*state.lock, uid)) return std::nullopt;
  if (state.decided && !is_of<Commit>(*state.decided, uid)) return std::nullopt;
  std::size_t next_position = 0;
  for (const Certificate& shown : state.locks) {
    const auto* lock = std::get_if<Lock>(&shown.value.kind);
    const auto index = lock ? index_of_lock(result.terms(), lock->request) : std::nullopt;
    if (!index || *index < next_position) return std::nullopt;
    result.shown[*index] = shown;
    next_position = *index + 1;
  }
  if (snapshot.conflicted && !state.decided) return std::nullopt;
  result.round = state.round;
  result.voted = state.voted;
  result.lock = state.lock;
  result.decided = state.decided;
  result.conflicted = snapshot.conflicted;
  return result;
}

// Checks a snapshot against the state, and then makes it the state.
struct Shard::Loader {
  State& state;
  ShardSnapshot& snapshot;
  EpochPart& epochs;
  RevisedPart& revised;
  GroupPart& groups;
  TablePart& part;
  RoundsPart& rounds;
  Epoch learned;
  StampPart& stamps;
  Tables tables = state.tables;
  bool of_newest = false;
  std::vector<InstanceRecord> instances{};

  [[nodiscard]] Result<void> check() {
    if (snapshot.version < snapshot_version || snapshot.version > snapshot_version_max)
      return corrupt_snapshot("unsupported format version");
    of_newest = snapshot.version == snapshot_version_of_newest || epochs.of_newest;
    if (!of_newest && state.forgets)
      return corrupt_snapshot("the snapshot has all request hashes, but the shard keeps only the newest");
    if (snapshot.network != state.network->id || snapshot.shard != state.id)
      return corrupt_snapshot("wrong network or shard");
    const bool fresh = state.accounts.empty() && state.instances.empty() && state.watermarks.list().empty() &&
                       state.outboxes.used().empty() && state.fee_totals.empty() && state.conflicts.empty() &&
                       !state.uses_tables;
    if (snapshot.whole && !fresh) return corrupt_snapshot("full snapshot applied to existing state");
    for (auto step : {&Loader::check_tables, &Loader::check_accounts, &Loader::check_instances, &Loader::check_outboxes,
                      &Loader::check_rest, &Loader::check_epochs, &Loader::check_revised, &Loader::check_groups,
                      &Loader::check_rounds, &Loader::check_stamps})
      ZEF_TRY((this->*step)());
    return {};
  }

  Result<void> check_tables() {
    if (state.uses_tables && snapshot.version < snapshot_version_of_tables)
      return corrupt_snapshot("the changes have an earlier version than the existing state");
    if (!snapshot.whole &&
        !(part.tables.empty() && part.watermarks.values.empty() && part.idle_outboxes.values.empty()))
      return corrupt_snapshot("the changes contain parts of a full snapshot");
    if (!part.tables.empty()) ZEF_TRY_SET(tables, decode_tables(part.tables));
    if (!tables && (part.cold.accounts != 0 || part.cold.balances != 0))
      return corrupt_snapshot("cold accounts have no table");
    if (!std::ranges::equal(snapshot.accounts, part.listed,
                            [](const AccountSnapshot& it, std::uint8_t listed) { return it.owner || listed == 0; }))
      return corrupt_snapshot("owner entries do not match the accounts");
    if (!ascends(part.owner_entries, [](const auto& it) -> const std::string& { return it.first; }) ||
        !std::ranges::all_of(part.owner_entries, [](const auto& it) { return owned_in(it.first).has_value(); }))
      return corrupt_snapshot("invalid owner entries");
    return {};
  }

  // Whether the snapshot has every fingerprint that the account must remember, if it has executed `known` requests so
  // far.
  [[nodiscard]] bool follows(const AccountSnapshot& it, std::uint64_t known) const {
    if (tables && known == 0) return it.executed_before == 0 || !it.fingerprints.empty();  // it may have been cold
    if (!of_newest) return it.executed_before == known;
    const std::uint64_t next = it.next.value();
    const std::uint64_t newest = next == 0 ? 0 : next - 1 - (next - 1) % proof_requests_max;
    return it.executed_before >= known && it.executed_before <= std::max(known, newest);
  }

  Result<void> check_accounts() {
    if (!ascends(snapshot.accounts, [](const auto& it) -> const Uid& { return it.uid; }))
      return corrupt_snapshot("accounts are not in ascending order");
    std::uint64_t accounts_after = state.accounts.size() + part.cold.accounts;
    Balance balances_after = 0;
    if (__builtin_sub_overflow(state.totals.balances, state.cold.balances, &balances_after) ||
        __builtin_add_overflow(balances_after, part.cold.balances, &balances_after))
      return corrupt_snapshot("the sum of balances overflows");
    for (const AccountSnapshot& it : snapshot.accounts) {
      const AccountRecord* known = state.find(it.uid);
      if (known == nullptr) ++accounts_after;
      if (shard_of(it.uid) != state.id) return corrupt_snapshot("account of a different shard");
      if (!follows(it, known != nullptr ? known->next.value() : 0))
        return corrupt_snapshot("executed requests are out of sequence");
      if (it.executed_before > it.next.value() || it.next.value() - it.executed_before != it.fingerprints.size())
        return corrupt_snapshot("an account's executed requests do not match its sequence number");
      if (!it.owner && !it.closed && it.next.value() != 0)
        return corrupt_snapshot("an account has activity but was never opened");
      if (it.closed && (it.owner || it.balance != 0))
        return corrupt_snapshot("a closed account still has an owner or a balance");
      if (it.pending && (!it.owner || it.pending->account != it.uid || it.pending->sequence_number != it.next))
        return corrupt_snapshot("invalid vote for an account");
      // A single balance is unbounded: if two accounts pass money back and forth and this validator sees only one's
      // requests, that account ends far below zero (C3), and the other far above.
      Balance grown = 0;
      if (__builtin_sub_overflow(it.balance, known != nullptr ? known->balance : 0, &grown) ||
          __builtin_add_overflow(balances_after, grown, &balances_after))
        return corrupt_snapshot("the sum of balances overflows");
    }
    if (snapshot.totals.accounts != accounts_after || snapshot.totals.balances != balances_after)
      return corrupt_snapshot("totals do not match the accounts");
    return {};
  }

  Result<void> check_instances() {
    for (const InstanceSnapshot& it : snapshot.instances) {
      auto instance = instance_from(it);
      if (!instance || instance->terms().new_id.depth() == 1 || shard_of(instance->terms().new_id) != state.id)
        return corrupt_snapshot("invalid instance");
      instances.push_back(std::move(*instance));
    }
    if (!ascends(instances, [](const auto& it) -> const Uid& { return it.terms().new_id; }))
      return corrupt_snapshot("instances are not in ascending order");
    return {};
  }

  Result<void> check_outboxes() {
    std::vector<std::pair<SequenceNumber, std::size_t>> vouched;  // by each proof: first request, how many
    for (const Proof& proof : snapshot.proofs) {
      const auto requests = form_of(proof);
      if (!requests || requests->empty() || shard_of(proof.account) != state.id)
        return corrupt_snapshot("invalid pending proof");
      vouched.emplace_back(requests->front().request->sequence_number, requests->size());
    }
    if (!ascends(snapshot.outboxes, [](const auto& it) { return it.destination; }))
      return corrupt_snapshot("outboxes are not in ascending order");
    std::uint64_t waiting = state.outboxes.waiting();
    std::optional<CausedEffects> caused(std::in_place, state.network->id);
    for (const OutboxSnapshot& it : snapshot.outboxes) {
      const OutboxView known = state.outboxes.to(it.destination);
      if (it.first > effect_index_max) return corrupt_snapshot("an outbox index is out of range");
      if (it.first < known.first() || it.first + it.effects.size() < known.end())
        return corrupt_snapshot("an outbox moves backwards");
      waiting += it.effects.size() - known.waiting();
      for (const SentEffect& sent : it.effects) {
        if (const auto* total = std::get_if<FeeTotal>(&sent)) {
          if (effect_problem(*state.network, it.destination, *total)) return corrupt_snapshot("invalid fee total");
          continue;
        }
        if (const auto* entry = std::get_if<Listed>(&sent)) {
          if (shard_of_owner(entry->owner) != it.destination) return corrupt_snapshot("invalid owner entry");
          continue;
        }
        const CertifiedEffect effect = certified(sent)->effect;
        if (effect.proof >= vouched.size()) return corrupt_snapshot("an effect has no proof");
        const auto [first, count] = vouched[effect.proof];
        if (effect.sequence_number < first || effect.sequence_number.value() - first.value() >= count)
          return corrupt_snapshot("an effect is not covered by its proof");
        // An effect for a shard of the same worker is applied without further checks.
        const Request* request = vouched_request(snapshot.proofs[effect.proof], effect.sequence_number);
        const Effect* derived = request != nullptr ? caused->at(*request, effect.ordinal) : nullptr;
        if (derived == nullptr || effect_problem(*state.network, it.destination, *derived))
          return corrupt_snapshot("an effect is not caused by its request");
        if (caused->derived() >= VerifiedEffects::derived_at_once_max) caused.emplace(state.network->id);
      }
    }
    if (snapshot.totals.effects_waiting != waiting) return corrupt_snapshot("totals do not match the outboxes");
    return {};
  }

  Result<void> check_rest() {
    if (!ascends(snapshot.watermarks, [](const auto& it) { return it.first; }))
      return corrupt_snapshot("effect watermarks are not in ascending order");
    for (const auto& [source, watermark] : snapshot.watermarks) {
      if (watermark < state.watermarks[source]) return corrupt_snapshot("an effect watermark moves backwards");
    }
    const auto itself = [](const auto& it) -> const auto& { return it; };
    if (!ascends(snapshot.fee_totals, [](const auto& it) -> const auto& { return it.first; }) ||
        snapshot.fee_totals.size() < state.fee_totals.size())
      return corrupt_snapshot("fee totals are not in ascending order");
    if (!ascends(snapshot.conflicts, itself) || snapshot.conflicts.size() < state.conflicts.size())
      return corrupt_snapshot("evidence is not in ascending order");
    return {};
  }

  Result<void> check_epochs() {
    if (!ascends(epochs.accounts, [](const auto& it) { return it.account; }) ||
        (!epochs.accounts.empty() && epochs.accounts.back().account >= snapshot.accounts.size()))
      return corrupt_snapshot("account epochs are not in ascending order");
    const std::uint64_t newest = state.network->newest().epoch.value();
    if (epochs.fees.size() > newest || epochs.fees.size() < state.later_fees.size())
      return corrupt_snapshot("fees of an unknown epoch", ErrorCause::unknown_epoch);
    if (learned.value() > newest)
      return corrupt_snapshot("the shard has learned an unknown epoch", ErrorCause::unknown_epoch);
    if (learned < state.learned) return corrupt_snapshot("the changes are of an earlier epoch than the existing state");
    for (const AccountInEpoch& it : epochs.accounts) {
      if (it.position.epoch.value() > newest)
        return corrupt_snapshot("an account is in an unknown epoch", ErrorCause::unknown_epoch);
      const AccountSnapshot& account = snapshot.accounts[it.account];
      if (it.pending && !account.pending) return corrupt_snapshot("an owner's signature has no request");
      if (it.epoch_entry && !EpochEntry::is_possible(account.owner.has_value(), account.next, it.epoch_entry->first,
                                                     it.epoch_entry->second.size()))
        return corrupt_snapshot("an account has an impossible bound");
    }
    return {};
  }

  Result<void> check_revised() {
    if (state.revised && !part.revised)
      return corrupt_snapshot("the changes use earlier rules than the existing state");
    if (!ascends(revised, [](const auto& it) { return it.account; }))
      return corrupt_snapshot("accounts under the revised rules are not in ascending order");
    for (const RevisedAccount& it : revised) {
      if (it.account >= snapshot.accounts.size()) return corrupt_snapshot("reference to an unlisted account");
      const auto its = std::ranges::lower_bound(epochs.accounts, it.account, {}, &AccountInEpoch::account);
      if (it.named && (its == epochs.accounts.end() || its->account != it.account || !its->epoch_entry))
        return corrupt_snapshot("a standing is kept for an account that has entered no epoch");
      const auto& pending = snapshot.accounts[it.account].pending;
      if (it.start && (!pending || !certifies_start_of(*it.start, *pending)))
        return corrupt_snapshot("instance start for an account that is not locked into it");
    }
    return {};
  }

  Result<void> check_groups() {
    if (!ascends(groups, [](const auto& it) { return it.account; }))
      return corrupt_snapshot("accounts with approvals are not in ascending order");
    for (const AccountApprovals& it : groups) {
      const auto its = std::ranges::lower_bound(epochs.accounts, it.account, {}, &AccountInEpoch::account);
      if (its == epochs.accounts.end() || its->account != it.account || its->pending != zero_signature())
        return corrupt_snapshot("approvals have no vote for a group order");
      // check_epochs and check_accounts have shown that the account has a vote and an owner.
      if (!check_approvals_form(*snapshot.accounts[it.account].owner, it.approved))
        return corrupt_snapshot("approvals are not those of the account's owner");
    }
    return {};
  }

  Result<void> check_rounds() {
    if (!ascends(rounds, [](const auto& it) { return it.account; }))
      return corrupt_snapshot("accounts with rounds are not in ascending order");
    for (const AccountRounds& it : rounds) {
      if (it.account >= snapshot.accounts.size()) return corrupt_snapshot("reference to an unlisted account");
      const AccountSnapshot& account = snapshot.accounts[it.account];
      const auto its = std::ranges::lower_bound(epochs.accounts, it.account, {}, &AccountInEpoch::account);
      const Epoch epoch =
          its != epochs.accounts.end() && its->account == it.account ? its->position.epoch : first_epoch;
      if (!it.rounds.is_possible(account.uid, {account.owner, account.balance, account.next, account.head}, epoch) ||
          (it.rounds.lock && account.pending))
        return corrupt_snapshot("an account has impossible rounds");
    }
    return {};
  }

  [[nodiscard]] std::optional<std::uint64_t> stamps_from() const {
    return snapshot.version >= snapshot_version_of_stamps ? std::optional(stamps.from) : std::nullopt;
  }

  Result<void> check_stamps() {
    if (state.stamps_from && state.stamps_from != stamps_from())
      return corrupt_snapshot("the changes begin stamping at another count than the existing state");
    if (!stamps_from()) stamps.stamps.resize(snapshot.accounts.size());
    const auto is_possible = [this](const AccountSnapshot& account, std::uint64_t stamp) {
      return stamp == 0 || (account.next.value() > 0 && stamp > stamps.from && stamp <= snapshot.totals.executed);
    };
    if (stamps.from > snapshot.totals.executed || !std::ranges::equal(snapshot.accounts, stamps.stamps, is_possible))
      return corrupt_snapshot("stamps do not match the accounts");
    return {};
  }

  void apply_revised() {
    state.revised = part.revised;
    for (RevisedAccount& it : revised) {
      AccountRecord& account = *state.find(snapshot.accounts[it.account].uid);
      if (it.named) account.epoch_entry->named.emplace(it.named->begin(), it.named->end());
      if (it.start) account.pending->start = std::move(it.start);
    }
    for (AccountApprovals& it : groups)
      state.find(snapshot.accounts[it.account].uid)->pending->approved = std::move(it.approved);
  }

  void apply_tables() {
    state.uses_tables = snapshot.version >= snapshot_version_of_tables;
    state.tables = tables;
    state.cold = part.cold;
    for (auto& [key, present] : part.owner_entries) state.owner_entries.insert_or_assign(std::move(key), present);
    for (std::uint16_t i = 0; const std::uint32_t watermark : part.watermarks.values)
      state.watermarks.set(ShardId(i++), watermark);
    for (std::uint16_t i = 0; const std::uint32_t next : part.idle_outboxes.values)
      if (const ShardId destination(i++); next > 0) state.outboxes.restore_idle(destination, next);
  }

  void apply() {
    apply_tables();
    if (of_newest && !std::exchange(state.forgets, true))
      for (AccountRecord& account : state.accounts) account.forget_old_requests();
    for (std::size_t i = 0; AccountSnapshot & it : snapshot.accounts) {
      AccountRecord& account = state.find_or_add(it.uid);
      account.stamp = stamps.stamps[i];
      account.listed = part.listed[i++];
      state.accounts.set_balance(account, it.balance);
      state.accounts.set_owner(account, it.owner);
      account.closed = it.closed;
      if (it.executed_before > account.next.value()) account.executed.clear();  // those between are forgotten
      account.next = it.next;
      account.head = it.head;
      account.received = it.received;
      account.pending.reset();
      if (it.pending) {
        const Hash hash = hash_of(state.network->id, *it.pending);
        account.pending = std::make_unique<Pending>(Pending{std::move(*it.pending), hash, std::nullopt});
      }
      account.executed.insert(account.executed.end(), it.fingerprints.begin(), it.fingerprints.end());
      if (state.forgets) account.forget_old_requests();
      account.epoch = 0;
      account.left = false;
      account.epoch_entry.reset();
      account.rounds.reset();
    }
    for (AccountInEpoch& it : epochs.accounts) {
      AccountRecord& account = *state.find(snapshot.accounts[it.account].uid);
      account.epoch = static_cast<std::uint32_t>(it.position.epoch.value());
      account.left = it.position.left;
      if (it.pending) account.pending->by_owner = std::move(it.pending);
      if (it.epoch_entry)
        account.epoch_entry =
            std::make_unique<EpochEntry>(EpochEntry{it.epoch_entry->first, std::move(it.epoch_entry->second)});
    }
    apply_revised();
    for (AccountRounds& it : rounds)
      state.find(snapshot.accounts[it.account].uid)->rounds = std::make_unique<Rounds>(std::move(it.rounds));
    state.accounts.recount_orders();
    state.later_fees = epochs.fees;
    state.learned = learned;
    state.stamps_from = stamps_from();
    state.recent.clear();
    for (InstanceRecord& instance : instances) {
      const Uid uid = instance.terms().new_id;
      state.instances.insert_or_assign(uid, std::move(instance));
    }
    std::vector<std::shared_ptr<const Proof>> proofs;
    for (Proof& proof : snapshot.proofs) proofs.push_back(std::make_shared<const Proof>(std::move(proof)));
    for (const OutboxSnapshot& it : snapshot.outboxes) {
      std::vector<WaitingEffect> items;
      items.reserve(it.effects.size());
      for (const SentEffect& sent : it.effects) {
        if (const auto* total = std::get_if<FeeTotal>(&sent)) {
          items.push_back({.effect = *total, .proof = {}});
          continue;
        }
        if (const auto* entry = std::get_if<Listed>(&sent)) {
          items.push_back({.effect = *entry, .proof = {}});
          continue;
        }
        CertifiedOpening one = *certified(sent);
        const auto& proof = proofs[std::exchange(one.effect.proof, 0)];
        items.push_back({.effect = one.effect, .proof = proof, .position = one.place});
      }
      state.outboxes.restore(it.destination, Outbox(it.first, std::move(items)));
    }
    for (const auto& [source, watermark] : snapshot.watermarks) state.watermarks.set(source, watermark);
    state.fee_totals = {snapshot.fee_totals.begin(), snapshot.fee_totals.end()};
    state.conflicts = {snapshot.conflicts.begin(), snapshot.conflicts.end()};
    state.fees_queued = snapshot.fees_queued;
    state.totals = snapshot.totals;
    state.totals.effects_waiting = 0;
  }

  // Asserts that apply() has built the state that check() has validated.
  void check_applied() const {
    ZEF_CHECK(state.outboxes.waiting() == snapshot.totals.effects_waiting);
    state.check_totals();
    if (snapshot.whole)
      for (const AccountRecord& account : state.accounts) account.check_invariants();
  }
};

Result<void> Shard::load(ByteView bytes) {
  ZEF_TRY_ASSIGN(auto& snapshot, decode_snapshot(bytes));
  if (state_->changes.any) return corrupt_snapshot("cannot load a snapshot into a shard that has since changed");
  Loader loader{*state_,         snapshot.shard,  snapshot.epochs,  snapshot.revised, snapshot.groups,
                snapshot.tables, snapshot.rounds, snapshot.learned, snapshot.stamps};
  ZEF_TRY(loader.check());
  loader.apply();
  loader.check_applied();
  return {};
}

Result<Tables> tables_in_snapshot(ByteView snapshot) {
  if (codec::Reader(snapshot).fixed<std::uint16_t>() < snapshot_version_of_tables) return nullptr;
  ZEF_TRY_ASSIGN(const auto& decoded, decode_snapshot(snapshot));
  return decoded.tables.tables.empty() ? Tables() : decode_tables(decoded.tables.tables);
}

}  // namespace zef::shard
