// The implementation of InstanceDriver: instance_driver.cpp (public functions and broadcasts), instance_rounds.cpp
// (reaching a decision) and instance_history.cpp (instances of earlier epochs). Internal.
//
// A broadcast has one root task per validator. The tasks share an Asking with the caller, which may return first. The
// states in the responses are unverified until absorb().
#pragma once

#include "client/instance_driver.h"
#include "client/quorum/quorum_impl.h"
#include "protocol/instance_rules.h"

namespace zef::client {

// One message to all validators, and the responses so far. Every response but "try again" counts for its weight.
struct Asking : Broadcast {
  using Broadcast::Broadcast;
  std::shared_ptr<const Bytes> query;
  std::shared_ptr<const Bytes> with_start;  // for validators that lack the instance; may be null
  Uid creator;                              // of the instance, if there is `with_start`
  std::optional<SequenceNumber> started;    // the last number that the start's proof vouches for
  std::optional<Value> wanted;              // the value to collect votes for
  MonotonicTime deadline;

  std::map<ValidatorIndex, BatchSignature> votes;  // valid ones for `wanted`
  Weight vote_weight = 0;
  std::vector<std::pair<ValidatorIndex, InstanceState>> states;
  std::vector<Certificate> timeouts;     // responses to QueryTimeout, not verified
  std::vector<ValidatorIndex> ignorant;  // do not know the instance
  Duration retry_after = Duration::zero();
  std::string last_error;
  bool closed = false;  // the caller has stopped waiting, which ends all retries
};

// One call of drive().
struct Drive {
  InstanceView view;
  std::vector<Delegate> delegates;
  DesiredDecision desired = DesiredDecision::confirm;
  MonotonicTime deadline;
  Duration grace;  // how long to wait for further responses after a quorum
  Weight answered = 0;
  std::string missing;  // why there is no decision yet
  // A member that ends the instance. It proposes in every round, as E9 decides whose proposal counts.
  std::optional<MemberSigner> member{};

  [[nodiscard]] MemberSigner signer_of(const Delegate& delegate) const { return member ? *member : *delegate.key; }
};

struct InstanceDriver::Impl {
  explicit Impl(QuorumDriver& quorum_in);

  // ---- instance_driver.cpp
  Task<Outcome<Proof>> start_proof(Uid instance);
  // The driver for the committee that decides this instance, which is that of its start's epoch.
  Task<Outcome<Impl*>> of_instance(Uid instance);
  Task<Outcome<InstanceView>> query(Uid instance);
  Task<Outcome<void>> show_locks(Uid instance, std::vector<Certificate> locks);
  Task<std::size_t> execute_all(InstanceView decided, Duration time);
  // Broadcasts the message, and adds `start` for validators that do not know the instance.
  template <class Message>
  std::shared_ptr<Asking> ask_all(Message message, const Proof& start, std::optional<Value> wanted,
                                  MonotonicTime deadline);
  std::shared_ptr<Asking> ask_all(const Query& query, MonotonicTime deadline);
  void spawn_all(const std::shared_ptr<Asking>& asking);
  Task<bool> ask_one(Asking& asking, ValidatorConnection& validator);
  bool take_answer(Asking& asking, ValidatorConnection& validator, Answer answer);
  // Waits for a quorum of votes, all responses, `grace` after a quorum of responses, or the deadline.
  Task<void> gather(std::shared_ptr<Asking> asking, Duration grace);
  // Adds the responses' valid certificates to the view, and their unverified reports to its positions.
  void absorb(InstanceView& view, const Asking& asking);
  void absorb(InstanceView& view, ValidatorIndex index, const InstanceState& state);
  void absorb_locks(InstanceView& view, const std::vector<Certificate>& locks);
  [[nodiscard]] Certificate certificate_of(const Asking& asking) const;
  [[nodiscard]] InstanceView empty_view(const Uid& instance, const Proof& start) const;

  // ---- instance_history.cpp
  // Checks the view that the instance's own committee has `reported` against the current committee (E11).
  Task<Outcome<InstanceView>> as_of_today(Uid instance, Outcome<InstanceView> reported);
  Task<bool> is_confirmed(InstanceView view);
  // An undecided view without locks, if the current committee shows that the instance never took effect and never will,
  // or that all accounts have `executed` what a confirmation would.
  Task<std::optional<InstanceView>> find_lapsed(Uid instance);

  // ---- instance_rounds.cpp
  Task<Outcome<InstanceView>> drive(Uid instance, std::vector<Delegate> delegates, std::vector<Certificate> locks,
                                    DesiredDecision desired, Duration time, std::optional<MemberSigner> member = {});
  Task<Outcome<InstanceView>> end(Uid instance, MemberSigner member, Duration time);
  Task<Outcome<BatchSignature>> sign(MemberSigner signer, std::variant<Proposal, AskedTimeout> value);
  Task<void> refresh(std::shared_ptr<Drive> drive);
  // Takes one step towards a decision. Returns the delay before the next refresh().
  Task<Duration> step(std::shared_ptr<Drive> drive);
  // Broadcasts the highest PreCommit certificate, if a quorum may still vote for it. True: the instance is decided.
  Task<bool> try_commit(std::shared_ptr<Drive> drive);
  // Returns whether a quorum voted. If so, the view has the PreCommit certificate.
  Task<bool> propose(std::shared_ptr<Drive> drive, Round round, Decision decision, const Delegate& proposer);
  // Returns zero once the round's Timeout certificate is broadcast, and otherwise the delay before a retry.
  Task<Duration> end_round(std::shared_ptr<Drive> drive, Round round);
  Task<void> synchronise_rounds(std::shared_ptr<Drive> drive);
  Task<void> spread_timeout(std::shared_ptr<Drive> drive, Certificate timeout);
  Task<void> spread_decision(std::shared_ptr<Drive> drive);
  [[nodiscard]] std::optional<Decision> choose(const Drive& drive, Round round) const;
  [[nodiscard]] const Delegate* proposer_of(const Drive& drive, Round round) const;
  [[nodiscard]] bool only_waits(Drive& drive, Round round) const;
  [[nodiscard]] Weight voted(const InstanceView& view, Round round, const Decision& decision) const;
  [[nodiscard]] Weight quorum_weight() const { return network.committee.quorum(); }
  [[nodiscard]] Duration until(MonotonicTime deadline) const {
    return std::max(deadline - executor.now(), Duration::zero());
  }
  [[nodiscard]] bool has_passed(MonotonicTime deadline) const { return executor.now() >= deadline; }

  QuorumDriver& quorum;
  Executor& executor;
  const Network& network;
  RootCaches caches;
  std::map<Uid, Proof> starts;  // a small cache of verified proofs
  std::map<Epoch, std::unique_ptr<Impl>> committees;
  bool acts_as_member = false;  // E9: only validators that know the next epoch accept a member's key
  TaskScope scope;              // last: its tasks use all of the above
};

[[nodiscard]] inline const PreCommit& precommit_of(const Certificate& certificate) {
  return std::get<PreCommit>(certificate.value.kind);
}
[[nodiscard]] inline const Commit& commit_of(const Certificate& certificate) {
  return std::get<Commit>(certificate.value.kind);
}
[[nodiscard]] inline const Request& locked_request(const Certificate& certificate) {
  return std::get<Lock>(certificate.value.kind).request;
}

template <class Message>
std::shared_ptr<Asking> InstanceDriver::Impl::ask_all(Message message, const Proof& start, std::optional<Value> wanted,
                                                      MonotonicTime deadline) {
  auto asking = std::make_shared<Asking>(executor);
  asking->query = std::make_shared<const Bytes>(codec::encode(Query(message)));
  message.start = start;
  asking->with_start = std::make_shared<const Bytes>(codec::encode(Query(std::move(message))));
  asking->creator = start.account;
  asking->started = last_number(network, start);
  asking->wanted = std::move(wanted);
  asking->deadline = deadline;
  spawn_all(asking);
  return asking;
}

}  // namespace zef::client
