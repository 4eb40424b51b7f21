// Rules L3 to L6: what an instance makes of a message whose certificates and signature are valid
// (docs/reference/protocol.md, section 6).
//
// Each handler fills in one InstanceChanged record, which live handling and replay apply alike. The caller's output
// commit hides the change until the record is durable.
#include <algorithm>

#include "base/mutant.h"
#include "protocol/rounds.h"
#include "protocol/votes.h"
#include "shard/state.h"

namespace zef::shard {

namespace {

template <class Agreement>
const Decision& decision_of(const Agreement& value) {
  return value.proposal.decision;
}
const PreCommit& precommit_of(const Certificate& certificate) { return std::get<PreCommit>(certificate.value.kind); }
const Request& lock_request(const Certificate& certificate) { return std::get<Lock>(certificate.value.kind).request; }

// One message being handled: reads the instance, collects the change.
class InstanceStep {
 public:
  InstanceStep(const InstanceRecord& instance, const Network& network, MonotonicTime now)
      : instance_(instance), members_(ending_members(network, instance.start.epoch)), now_(now) {
    change_.instance = instance.terms().new_id;
    change_.round = instance.round;
    change_.voted = instance.voted;
  }

  using Answer = decltype(ShardOutput::answer);
  [[nodiscard]] Answer on(const SubmitProposal& message);
  [[nodiscard]] Answer on(const SubmitInstanceCertificate& message);
  [[nodiscard]] Answer on(const EndInstance& message);
  [[nodiscard]] Answer on(const AskTimeout& message);
  [[nodiscard]] Answer on(const ShowLocks& message);

  [[nodiscard]] bool changed() const { return changed_; }
  [[nodiscard]] const InstanceChanged& change() const { return change_; }
  // Whether the message belongs to the instance: only such a one starts the clock of round 0.
  [[nodiscard]] bool valid() const { return valid_; }

 private:
  // Shard::handle() fills in the refusal's state after it has applied the change.
  static Answer refused(std::string why, std::uint32_t retry_after_ms = 0) {
    return Refusal(InstanceRefused{std::move(why), retry_after_ms, {}});
  }
  static Answer malformed(std::string why) { return Refusal(Malformed{std::move(why)}); }

  [[nodiscard]] bool all_belong(const std::vector<Certificate>& locks) const {
    return std::ranges::all_of(locks, [&](const Certificate& lock) { return belongs(lock_request(lock)); });
  }
  [[nodiscard]] Epoch epoch() const { return instance_.start.epoch; }
  // E9: an instance takes locks of its own epoch only.
  [[nodiscard]] bool belongs(const Request& lock) const {
    return lock.epoch == epoch() && index_of_lock(instance_.terms(), lock).has_value();
  }
  [[nodiscard]] bool may_end(const PublicKey& key) const { return std::ranges::count(members_, key) > 0; }
  [[nodiscard]] std::optional<std::string> proposer_problem(const SubmitProposal& message, bool certified) const;
  void show(const Certificate& lock);
  // A participant's lock request, from this message or an earlier one.
  [[nodiscard]] const Request* lock_at(std::size_t index) const;
  [[nodiscard]] std::optional<std::size_t> index_of_delegate(const PublicKey& delegate) const;
  [[nodiscard]] const Certificate* lock() const {
    if (change_.lock) return &*change_.lock;
    return instance_.lock ? &*instance_.lock : nullptr;
  }

  Answer on_precommit(const Certificate& certificate);
  Answer on_commit(const Certificate& certificate);
  Answer on_timeout(const Timeout& timeout);
  void enter(Round round) {
    if (round == change_.round) return;
    change_.round = round;
    change_.voted.reset();
    changed_ = true;
  }

  const InstanceRecord& instance_;
  std::vector<PublicKey> members_;  // that may end the instance (E9)
  MonotonicTime now_;
  InstanceChanged change_;
  bool changed_ = false;
  bool valid_ = false;
};

void InstanceStep::show(const Certificate& lock) {
  const std::size_t index = *index_of_lock(instance_.terms(), lock_request(lock));
  if (instance_.shown[index]) return;
  const auto same = [&](const Certificate& known) { return lock_request(known).account == lock_request(lock).account; };
  if (std::ranges::any_of(change_.shown, same)) return;
  change_.shown.push_back(lock);
  changed_ = true;
}

const Request* InstanceStep::lock_at(std::size_t index) const {
  if (instance_.shown[index]) return &lock_request(*instance_.shown[index]);
  for (const Certificate& lock : change_.shown)
    if (index_of_lock(instance_.terms(), lock_request(lock)) == index) return &lock_request(lock);
  return nullptr;
}

std::optional<std::size_t> InstanceStep::index_of_delegate(const PublicKey& delegate) const {
  for (std::size_t index = 0; index < instance_.terms().accounts.size(); ++index) {
    const Request* lock = lock_at(index);
    if (lock != nullptr && std::get<LockInto>(lock->operation).delegate == delegate) return index;
  }
  return std::nullopt;
}

InstanceStep::Answer InstanceStep::on(const ShowLocks& message) {
  if (!all_belong(message.locks)) return malformed("a Lock certificate does not belong to this instance");
  valid_ = true;
  for (const Certificate& lock : message.locks) show(lock);
  return InstanceState{};
}

// L3, E9. `certified`: the proposal carries a PreCommit certificate for its decision.
std::optional<std::string> InstanceStep::proposer_problem(const SubmitProposal& message, bool certified) const {
  const StartInstance& terms = instance_.terms();
  const Proposal& proposal = message.proposal;
  const bool is_delegate = index_of_delegate(message.delegate).has_value();
  if (!is_delegate && !may_end(message.delegate)) return "the proposer is not the delegate of any submitted lock";

  const Proposers proposers = proposers_of(proposal.round, terms.accounts.size(), members_);
  const std::size_t leader = leader_of(terms, proposal.round);
  const Request* leading = lock_at(leader);  // one key may be the delegate of several accounts
  const bool leads = proposal.round == Round(0)
                         ? is_delegate
                         : leading != nullptr && std::get<LockInto>(leading->operation).delegate == message.delegate;
  if (proposers.delegate && leads) {
    if (members_.empty() || !mutant("confirm_needs_certificate")) return std::nullopt;
  } else if (std::ranges::count(proposers.members, message.delegate) == 0) {
    if (!proposers.delegate)
      return is_delegate ? "this round is reserved for committee members, as the instance's epoch is ending"
                         : "this round is reserved for another committee member";
    return "only the delegate of account " + terms.accounts[leader].account.text() + " may propose in this round";
  }
  if (std::holds_alternative<Aborted>(proposal.decision) || certified || change_.voted == proposal.decision ||
      mutant("member_confirms"))
    return std::nullopt;
  return "a committee member may propose to confirm only with a PreCommit certificate for that decision";
}

// L4 (a), (b): votes for at most one decision per round, and never against the newest known PreCommit certificate.
InstanceStep::Answer InstanceStep::on(const SubmitProposal& message) {
  const StartInstance& terms = instance_.terms();
  const Proposal& proposal = message.proposal;
  if (proposal.epoch != epoch()) return Refusal(WrongEpoch{epoch()});
  if (!all_belong(message.locks)) return malformed("a Lock certificate does not belong to this instance");
  const auto* carried = message.carried ? std::get_if<PreCommit>(&message.carried->value.kind) : nullptr;
  if (message.carried &&
      (carried == nullptr || carried->proposal.instance != terms.new_id || carried->epoch != epoch()))
    return malformed("a proposal may carry only a PreCommit certificate of its own instance");
  valid_ = true;
  for (const Certificate& lock : message.locks) show(lock);  // certified, so the sender does not matter

  const bool certified = carried != nullptr && carried->proposal.decision == proposal.decision;
  if (auto problem = proposer_problem(message, certified)) return refused(std::move(*problem));
  if (proposal.round != change_.round) return refused("the proposal is for a different round");

  PreCommit value{epoch(), proposal, {}};
  if (std::holds_alternative<Confirmed>(proposal.decision)) {
    std::vector<const Request*> locks;
    for (std::size_t index = 0; index < terms.accounts.size(); ++index) {
      const Request* lock = lock_at(index);
      if (lock == nullptr) return refused("account " + terms.accounts[index].account.text() + " is not locked");
      locks.push_back(lock);
    }
    for (Request& request : confirmed_requests(terms, locks)) value.requests.push_back(std::move(request));
  }

  // A vote for both decisions of one round would be equivocation.
  if (change_.voted && *change_.voted != proposal.decision && !mutant("vote_for_both_decisions"))
    return refused("this validator has voted for the other decision in this round");
  if (carried != nullptr) {  // (a): a newer certificate from a past round replaces the lock
    const bool newer =
        !lock() || precommit_of(*lock()).proposal.round < carried->proposal.round || mutant("relock_lower");
    if (carried->proposal.decision == proposal.decision && newer && carried->proposal.round < change_.round) {
      change_.lock = message.carried;
      changed_ = true;
    }
  }
  // (b): the locked decision may have been committed. A vote of this round is repeated even if `lock` has changed
  // since.
  if (!change_.voted || mutant("vote_for_both_decisions")) {
    if (lock() && decision_of(precommit_of(*lock())) != proposal.decision && !mutant("ignore_lock"))
      return refused("a PreCommit certificate locks this validator on the other decision");
    change_.voted = proposal.decision;
    changed_ = true;
  }
  ZEF_CHECK(change_.voted == proposal.decision);  // L4 (b): the state records every PreCommit vote that is sent
  return VoteToSign{Value{std::move(value)}};
}

InstanceStep::Answer InstanceStep::on(const EndInstance& message) {
  if (!may_end(message.member))
    return refused("only committee members can end an instance, and only after the next epoch is known");
  if (!std::holds_alternative<Aborted>(message.proposal.decision))
    return malformed("a proposal that ends an instance must abort it");
  return on(SubmitProposal{.proposal = message.proposal,
                           .delegate = message.member,
                           .signature = message.signature,
                           .locks = {},
                           .carried = {},
                           .start = {}});
}

InstanceStep::Answer InstanceStep::on(const SubmitInstanceCertificate& message) {
  const auto& kind = message.certificate.value.kind;
  const Uid& uid = instance_.terms().new_id;
  if (epoch_of(message.certificate.value) != epoch())  // E9: only the instance's own committee decides it
    return malformed("the certificate is not from the instance's committee");
  if (const auto* precommit = std::get_if<PreCommit>(&kind); precommit && precommit->proposal.instance == uid)
    return on_precommit(message.certificate);
  if (const auto* commit = std::get_if<Commit>(&kind); commit && commit->proposal.instance == uid)
    return on_commit(message.certificate);
  if (const auto* timeout = std::get_if<Timeout>(&kind); timeout && timeout->instance == uid)
    return on_timeout(*timeout);
  return malformed("the certificate is for a different instance");
}

// L4 (c), (d): locks on the certificate before voting to commit. A past round gets no Commit vote, because this
// validator may have voted for the other decision since.
InstanceStep::Answer InstanceStep::on_precommit(const Certificate& certificate) {
  valid_ = true;
  const PreCommit& value = precommit_of(certificate);
  const Round round = value.proposal.round;
  if (mutant("adopt_newer_certificate") && (!lock() || precommit_of(*lock()).proposal.round < round)) {
    change_.lock = certificate;
    changed_ = true;
  }
  if (round < change_.round && !mutant("commit_past_round"))
    return refused("the PreCommit certificate is from a past round");
  const bool known = instance_.lock && precommit_of(*instance_.lock).proposal.round == round;
  if (known && decision_of(precommit_of(*instance_.lock)) != decision_of(value))  // more than f are Byzantine
    return refused("this round already has a PreCommit certificate for the other decision");
  enter(round);
  if (!known) {
    change_.lock = certificate;
    changed_ = true;
  }
  // L4 (d): the lock keeps this validator from voting against a decision that its Commit vote may certify.
  const PreCommit& locked = precommit_of(*lock());
  ZEF_CHECK(locked.proposal.round == change_.round);
  ZEF_CHECK(decision_of(locked) == decision_of(value));
  return VoteToSign{Value{Commit{value.epoch, value.proposal, value.requests}}};
}

// L6: a Commit certificate decides the instance, whatever its round.
InstanceStep::Answer InstanceStep::on_commit(const Certificate& certificate) {
  valid_ = true;
  change_.decided = certificate;
  changed_ = true;
  return InstanceState{};
}

// L5: a Timeout certificate ends its round. Rounds never go back.
InstanceStep::Answer InstanceStep::on_timeout(const Timeout& timeout) {
  valid_ = true;
  if (timeout.round >= change_.round && timeout.round.value() < UINT32_MAX) enter(Round(timeout.round.value() + 1));
  return InstanceState{};
}

InstanceStep::Answer InstanceStep::on(const AskTimeout& message) {
  if (!belongs(lock_request(message.lock))) return malformed("a Lock certificate does not belong to this instance");
  if (std::get<LockInto>(lock_request(message.lock).operation).delegate != message.delegate &&
      !may_end(message.delegate))
    return Refusal(InvalidOwner{});
  valid_ = true;
  show(message.lock);
  if (message.round > change_.round) return refused("the instance is in a different round");
  // A Timeout vote for a past round binds nothing. It lets any client rebuild a certificate whose collector crashed or
  // withholds it. Otherwise no round might ever reach a quorum again.
  if (message.round < change_.round) return VoteToSign{Value{Timeout{epoch(), change_.instance, message.round}}};
  const Duration passed = instance_.entered ? now_ - *instance_.entered : Duration::zero();
  const Duration timeout = round_duration(change_.round);
  if (passed < timeout && !mutant("timeout_without_its_time")) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(timeout - passed);
    return refused("the round has not timed out yet", static_cast<std::uint32_t>(left.count()));
  }
  return VoteToSign{Value{Timeout{epoch(), change_.instance, change_.round}}};
}

// E9: whether an instance of this epoch can no longer be decided, because its committee's keys may have leaked (E11).
// While the seats stay the same, a member that was offline can still end an instance whose lock only it holds.
bool has_lapsed(const Network& network, Epoch epoch) {
  const std::uint64_t newest = network.newest().epoch.value();
  return newest > 0 && same_seats_since(network, Epoch(newest - 1)) > epoch;
}

}  // namespace

InstanceRecord::InstanceRecord(Request request) : start(std::move(request)), shown(terms().accounts.size()) {}

InstanceState InstanceRecord::state() const {
  InstanceState result{.start = start, .round = round, .voted = voted, .lock = lock, .locks = {}, .decided = decided};
  for (const auto& certificate : shown)
    if (certificate) result.locks.push_back(*certificate);
  return result;
}

std::optional<Refusal> Shard::look_up(const InstanceMessage& message) const {
  const InstanceRecord* instance = state_->find_instance(instance_of(message));
  if (instance == nullptr) {
    if (!start_of(message)) return Refusal(NotFound{});
    return std::nullopt;
  }
  if (has_lapsed(*state_->network, instance->start.epoch) && !instance->decided)
    return Refusal(InstanceRefused{"the instance's epoch has ended", 0, instance->state()});
  if (!instance->decided) return std::nullopt;
  // L6: the decision answers everything, but another decision is evidence, once.
  if (const auto* shown = std::get_if<SubmitInstanceCertificate>(&message); shown && !instance->conflicted) {
    const auto* commit = std::get_if<Commit>(&shown->certificate.value.kind);
    if (commit != nullptr && decision_of(*commit) != committed_decision(*instance->decided)) return std::nullopt;
  }
  return Refusal(InstanceRefused{"the instance is already decided", 0, instance->state()});
}

ShardOutput Shard::handle(const VerifiedInstanceMessage& message, MonotonicTime now) {
  const Uid& uid = instance_of(message.message());
  ShardOutput outcome;
  const InstanceRecord* known = state_->find_instance(uid);
  // E9: leaked keys of an old committee could start instances for free. Genuine old ones arrive as effects.
  const bool may_begin = message.start() != nullptr && message.start()->epoch == state_->network->newest().epoch;
  if (known == nullptr && !may_begin) return {.answer = Refusal(NotFound{}), .records = {}};
  if (known != nullptr && !known->decided && has_lapsed(*state_->network, known->start.epoch))
    return {.answer = Refusal(InstanceRefused{"the instance's epoch has ended", 0, known->state()}), .records = {}};
  if (known != nullptr && known->decided) {
    outcome.answer = Refusal(InstanceRefused{"the instance is already decided", 0, known->state()});
    if (const auto* shown = std::get_if<SubmitInstanceCertificate>(&message.message()))
      state_->check_equivocation(*known, shown->certificate, outcome);
    return outcome;
  }

  std::optional<InstanceRecord> fresh;  // becomes known only if the message belongs to it
  if (known == nullptr) fresh.emplace(*message.start());
  InstanceStep step(known != nullptr ? *known : *fresh, *state_->network, now);
  outcome.answer = std::visit([&](const auto& it) { return step.on(it); }, message.message());
  // Only a valid message creates or fetches the instance, so no other may change it or get a vote.
  ZEF_CHECK(step.valid() || !step.changed());
  ZEF_CHECK(step.valid() || std::holds_alternative<Refusal>(outcome.answer));
  // A cold instance becomes a working one even without a change, or its timer would never run.
  if (const Row* row = step.valid() ? keep_pinned_row() : nullptr) outcome.records.emplace_back(Fetched{*row});
  if (fresh && step.valid()) {
    state_->apply_start(fresh->start);
    outcome.records.emplace_back(InstanceShown{fresh->start});
  }
  InstanceRecord* instance = state_->find_instance(uid);
  if (step.changed()) {
    const Round before = instance->round;
    state_->apply_instance_change(step.change());
    if (instance->round != before) instance->entered = now;
    const auto* shown = std::get_if<SubmitInstanceCertificate>(&message.message());
    if (shown != nullptr && std::holds_alternative<Timeout>(shown->certificate.value.kind))
      instance->timeout = shown->certificate;
    if (instance->decided) instance->timeout.reset();
    outcome.records.emplace_back(step.change());
  }
  if (instance != nullptr && step.valid() && !instance->entered) instance->entered = now;
  if (std::holds_alternative<InstanceState>(outcome.answer)) outcome.answer = instance->state();
  if (auto* refusal = std::get_if<Refusal>(&outcome.answer))
    if (auto* refused = std::get_if<InstanceRefused>(refusal))
      refused->state = instance ? instance->state() : fresh->state();
  return outcome;
}

std::optional<InstanceState> Shard::instance(const Uid& uid) const {
  const InstanceRecord* instance = state_->find_instance(uid);
  if (instance == nullptr) return std::nullopt;
  return instance->state();
}

protocol::Answer Shard::last_timeout(const Uid& uid) const {
  const InstanceRecord* instance = state_->find_instance(uid);
  if (instance == nullptr || !instance->timeout || mutant("timeout_certificate_not_kept")) return Refused{NotFound{}};
  return LastTimeout{*instance->timeout};
}

// L1: created by the effect or by a shown proof, whichever is first. Two different ones prove more than f Byzantine:
// their requests have the same account and number (check_new_uid), where the account's shard keeps the evidence.
void Shard::State::apply_start(const Request& start) {
  const auto [found, added] = instances.try_emplace(started_by(start).new_id, start);
  if (added) touch(found->second);
}

void Shard::State::apply_instance_change(const InstanceChanged& change) {
  InstanceRecord& instance = *find_instance(change.instance);
  ZEF_CHECK(!instance.decided);               // L6: a decision is final
  ZEF_CHECK(change.round >= instance.round);  // L5: in a past round, the validator could vote a second time
  ZEF_CHECK(change.round > instance.round || !instance.voted ||
            change.voted == instance.voted);  // L4: one vote per round
  ZEF_CHECK(!change.lock || is_of<PreCommit>(*change.lock, change.instance));
  ZEF_CHECK(!change.decided || is_of<Commit>(*change.decided, change.instance));
  touch(instance);
  instance.round = change.round;
  instance.voted = change.voted;
  if (change.lock) instance.lock = change.lock;
  for (const Certificate& lock : change.shown)
    instance.shown[*index_of_lock(instance.terms(), lock_request(lock))] = lock;
  if (change.decided) instance.decided = change.decided;
}

}  // namespace zef::shard
