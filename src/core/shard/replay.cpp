// WAL replay. Each record is checked against the state, and then applied as in live handling. Signatures are not
// verified again, as this validator wrote the WAL. A failed check means that the WAL is corrupt or of another state.
#include <fmt/format.h>

#include "base/mutant.h"
#include "protocol/group.h"
#include "protocol/votes.h"
#include "shard/state.h"

namespace zef::shard {

namespace {

std::unexpected<Error> corrupt_log(std::string_view what, ErrorCause cause = ErrorCause::none) {
  return fail(ErrorKind::corrupt, cause, fmt::format("cannot replay a WAL record: {}", what));
}

}  // namespace

// One overload for each kind of record.
struct Shard::Replay {
  Shard& shard;
  State& state;

  // Whose certificates were believed then (E7, E11) depends on which epochs were known, and is not asked again.
  [[nodiscard]] Admissibility judge(const Uid& account, std::span<const VerifiedProof::Item> items) const {
    return state.judge(account, items, state.network->newest().epoch);
  }

  // Marks a new owner, and changes nothing else.
  Result<void> operator()(const Adopted&) const {
    state.handed_off = false;
    return {};
  }

  Result<void> operator()(const HandedOff& record) const {
    if (record.digest != shard.digest()) return corrupt_log("handover digest does not match the shard's state");
    state.handed_off = true;
    return {};
  }
  Result<void> operator()(const NewestHandedOff& record) const {
    shard.forget_old_requests();
    return (*this)(HandedOff{record.digest});
  }

  Result<void> operator()(const VoteMade& record) const { return vote(record.request, {}); }
  Result<void> operator()(const OrderVoted& record) const { return vote(record.request, record.signature); }
  Result<void> vote(const Request& request, std::optional<BatchSignature> by_owner) const {
    if (mutant("forget_votes")) return {};
    AccountRecord* account = state.find(request.account);
    if (account == nullptr || !account->owner) return corrupt_log("vote for an inactive account");
    if (account->pending && account->pending->request == request && !account->pending->by_owner && by_owner) {
      state.touch(*account);
      account->pending->by_owner = std::move(by_owner);
      return {};
    }
    ZEF_TRY(check_new_vote(*account, request));
    state.apply_vote(*account, request, hash_of(state.network->id, request), std::move(by_owner));
    return {};
  }
  Result<void> operator()(const GroupVoted& record) const {
    if (mutant("forget_votes")) return {};
    AccountRecord* account = state.find(record.request.account);
    if (account == nullptr || !account->owner) return corrupt_log("vote for an inactive account");
    if (!state.revised || !check_approvals_form(*account->owner, record.approved))
      return corrupt_log("vote with approvals that are not those of the account's owner");
    ZEF_TRY(check_new_vote(*account, record.request));
    state.apply_group_vote(*account, record, hash_of(state.network->id, record.request));
    return {};
  }
  Result<void> check_new_vote(const AccountRecord& account, const Request& request) const {
    if (account.pending) return corrupt_log("second vote for one sequence number");
    const AccountFacts facts = account.facts();
    if (!check_shape(request) || !check_position(facts, request) || !state.check_fast_vote(account, request) ||
        !check_operation(*state.network, facts, request))
      return corrupt_log("vote that violates the voting rules");
    return {};
  }

  Result<void> operator()(const AttemptPrepared& record) const {
    AccountRecord* account = state.find(record.account);
    if (account == nullptr || !account->owner || state.has_left(*account))
      return corrupt_log("attempt for an inactive account");
    if (!is_round_free(*account, record.attempt)) return corrupt_log("second Prepare vote in one round");
    state.apply_preparation(*account, record);
    return {};
  }

  Result<void> operator()(const LockTaken& record) const {
    const Release& lock = *record.lock;
    AccountRecord* account = state.find(lock.request().account);
    if (account == nullptr || state.has_left(*account)) return corrupt_log("lock for an inactive account");
    const Rounds alone{.prepared = lock.attempt(), .entered = 1, .lock = record.lock};
    if (!alone.is_possible(account->uid, account->facts(), Epoch(account->epoch)) ||
        !replaces_lock(*account, lock.certificate.vote))
      return corrupt_log("lock that violates the voting rules");
    state.apply_lock(*account, record);
    return {};
  }

  Result<void> operator()(const LockInherited& record) const {
    const Entered& entry = record.entry;
    AccountRecord* account = state.find(entry.account);
    if (account == nullptr ||
        !Rounds{.inherited = record.lock}.is_possible(account->uid, account->facts(), entry.epoch))
      return corrupt_log("inherited lock for another position");
    const bool narrows = entry.epoch.value() == account->epoch && !account->bound().empty() &&
                         entry.bound.size() <= account->bound().size();
    if (!narrows) ZEF_TRY(check_entry(*account, entry));
    state.apply_inheritance(*account, record);
    return {};
  }

  Result<void> operator()(const Left& record) const {
    AccountRecord* account = state.find(record.account);
    if (account == nullptr || !account->owner || account->left) return corrupt_log("account leaves an epoch twice");
    state.apply_leaving(*account);
    return {};
  }

  Result<void> operator()(const EpochLearned& record) const {
    if (record.epoch <= state.learned) return corrupt_log("shard learns an epoch twice");
    if (state.network->find(record.epoch) == nullptr)
      return corrupt_log("shard learns an unknown epoch", ErrorCause::unknown_epoch);
    if (!mutant("learned_epoch_forgotten")) state.apply_learning(record.epoch);
    return {};
  }

  Result<void> operator()(const Entered& record) const {
    AccountRecord* account = state.find(record.account);
    if (account == nullptr) return corrupt_log("unknown account enters an epoch");
    ZEF_TRY(check_entry(*account, record));
    state.apply_epoch_entry(*account, record.epoch, {record.bound.begin(), record.bound.end()});
    return {};
  }
  Result<void> check_entry(const AccountRecord& account, const Entered& record) const {
    if (!account.owner || record.epoch.value() <= account.epoch)
      return corrupt_log("account enters an epoch that it cannot enter");
    if (state.network->find(record.epoch) == nullptr)
      return corrupt_log("account enters an unknown epoch", ErrorCause::unknown_epoch);
    return {};
  }

  Result<void> operator()(const RulesRevised&) const {
    if (state.revised) return corrupt_log("rules are revised twice");
    state.apply_revision();
    return {};
  }

  Result<void> operator()(const StampsBegun&) const {
    if (state.stamps_from) return corrupt_log("stamping begins twice");
    state.apply_stamping();
    return {};
  }

  Result<void> operator()(const Narrowed& record) const {
    AccountRecord* account = state.find(record.account);
    if (!state.revised || account == nullptr || record.bound.size() >= account->bound().size())
      return corrupt_log("new bound is not narrower than the current bound");
    state.apply_narrowing(record, *account);
    return {};
  }

  Result<void> operator()(const StartKept& record) const {
    if (mutant("forget_votes")) return {};
    AccountRecord* account = state.find(record.account);
    if (!state.revised || account == nullptr || !account->pending ||
        !certifies_start_of(record.start, account->pending->request))
      return corrupt_log("instance start for an account that is not locked into it");
    state.apply_kept_start(record, *account);
    return {};
  }

  Result<void> operator()(const Executed& record) const {
    const std::shared_ptr<const Proof>& proof = record.proof.pointer();
    const auto items = requests_of(*state.network, *proof);
    if (!items) return corrupt_log("execution of an invalid proof");
    if (state.network->find(epoch_of(proof->certificate.value)) == nullptr)
      return corrupt_log("execution in an unknown epoch", ErrorCause::unknown_epoch);
    const Admissibility verdict = judge(proof->account, *items);
    const auto* executable = std::get_if<Executable>(&verdict);
    if (executable == nullptr) return corrupt_log("executed proof does not extend the account's history");
    state.apply_execution(*executable->account, proof, std::span(*items).subspan(executable->from));
    return {};
  }

  Result<void> operator()(const EffectsReceived& record) const {
    if (record.first != state.watermarks[record.source] || record.effects.empty() ||
        record.first > UINT64_MAX - record.effects.size())
      return corrupt_log("effects are out of sequence");
    for (const Effect& effect : record.effects) {
      if (const auto problem = effect_problem(*state.network, state.id, effect)) return corrupt_log(*problem);
    }
    state.apply_effects(record.source, record.first, record.effects);
    return {};
  }

  Result<void> operator()(const ListingsReceived& record) const {
    if (record.first != state.watermarks[record.source] || record.listings.empty() ||
        record.first > UINT64_MAX - record.listings.size())
      return corrupt_log("owner entries are out of sequence");
    state.apply_listings(record);
    return {};
  }

  Result<void> operator()(const OwnersIndexed&) const {
    if (!state.apply_indexing()) return corrupt_log("no owner entry is outdated");
    return {};
  }

  Result<void> operator()(const Fetched& record) const {
    const auto uid = uid_in(record.row.key);
    if (!uid || shard_of(*uid) != state.id || !shard.pin_row(record.row)) {
      const RowSummary summary = RowSummary::of(record.row.value);
      const bool known = summary.bits == 0 || summary.is_behind(Epoch(state.network->newest().epoch.value() + 1));
      if (known) return corrupt_log("a fetched row is invalid or not cold");
      return corrupt_log("a fetched row is in an unknown epoch", ErrorCause::unknown_epoch);
    }
    static_cast<void>(shard.keep_pinned_row());
    return {};
  }

  Result<void> operator()(const Cooled& record) const {
    if (!state.apply_cooling(record)) return corrupt_log("cooling does not match the tables or the working rows");
    return {};
  }

  Result<void> operator()(const EffectsAcknowledged& record) const {
    const OutboxView outbox = state.outboxes.to(record.destination);
    if (record.up_to <= outbox.first() || record.up_to > outbox.end())
      return corrupt_log("acknowledgement of effects that are not pending");
    state.apply_acknowledgement(record.destination, record.up_to);
    return {};
  }

  Result<void> operator()(const FeeTotalsQueued&) const {
    if (state.totals.fees == state.fees_queued) return corrupt_log("fee totals are unchanged");
    state.apply_fee_totals();
    return {};
  }

  Result<void> operator()(const InstanceShown& record) const {
    if (const auto problem = effect_problem(*state.network, state.id, Start{record.start}))
      return corrupt_log(*problem);
    if (state.find_instance(started_by(record.start).new_id)) return corrupt_log("instance is started twice");
    state.apply_start(record.start);
    return {};
  }

  Result<void> operator()(const InstanceChanged& record) const {
    const InstanceRecord* instance = state.find_instance(record.instance);
    if (instance == nullptr) return corrupt_log("change to an unknown instance");
    if (record.round < instance->round || instance->decided) return corrupt_log("instance state moves backwards");
    if (record.round == instance->round && instance->voted && record.voted != instance->voted)
      return corrupt_log("two decisions in one round of an instance");
    if (record.lock && !is_of<PreCommit>(*record.lock, record.instance))
      return corrupt_log("instance is locked without a matching PreCommit certificate");
    if (record.decided && !is_of<Commit>(*record.decided, record.instance))
      return corrupt_log("instance is decided without a matching Commit certificate");
    for (const Certificate& shown : record.shown) {
      const auto* lock = std::get_if<Lock>(&shown.value.kind);
      if (lock == nullptr || !index_of_lock(instance->terms(), lock->request))
        return corrupt_log("a Lock certificate does not belong to this instance");
    }
    state.apply_instance_change(record);
    return {};
  }

  Result<void> operator()(const InstanceConflictSeen& record) const {
    const InstanceRecord* instance = state.find_instance(record.instance);
    if (instance == nullptr || !instance->decided || instance->conflicted ||
        !is_of<Commit>(record.certificate, record.instance) ||
        committed_decision(record.certificate) == committed_decision(*instance->decided))
      return corrupt_log("conflict evidence shows no conflict");
    state.apply_instance_conflict(record.instance);
    return {};
  }

  Result<void> operator()(const ConflictSeen& record) const {
    const auto items = requests_of(*state.network, record.proof);
    if (!items) return corrupt_log("evidence contains an invalid proof");
    const Admissibility verdict = judge(record.proof.account, *items);
    const auto* conflict = std::get_if<Conflict>(&verdict);
    if (conflict == nullptr || state.conflicts.contains({record.proof.account, conflict->at}))
      return corrupt_log("conflict evidence shows no conflict");
    state.apply_conflict(record.proof.account, conflict->at);
    return {};
  }

  // The request that it contradicts is in a book.
  Result<void> operator()(const OldConflictSeen& record) const {
    const AccountRecord* account = state.find(record.proof.account);
    const auto items = requests_of(*state.network, record.proof);
    if (account == nullptr || !items || record.at >= account->next ||
        record.at < items->front().request->sequence_number)
      return corrupt_log("evidence refers to a request that was never executed");
    if (state.conflicts.contains({record.proof.account, record.at})) return corrupt_log("duplicate conflict evidence");
    state.apply_conflict(record.proof.account, record.at);
    return {};
  }
};

Result<void> Shard::replay(const Record& record) {
  if (state_->handed_off && !std::holds_alternative<Adopted>(record))
    return corrupt_log(is_hand_over(record) ? "second handover" : "record after the handover");
  return std::visit(Replay{*this, *state_}, record);
}

}  // namespace zef::shard
