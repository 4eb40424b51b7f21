// Reaches a decision (rules L3 to L5, for a participant). Each iteration queries all validators, then takes the first
// step that applies:
//
//   a quorum can still vote for a PreCommit certificate  -> broadcast it; the Commit votes decide
//   validators are in different rounds                   -> broadcast the highest available Timeout certificate
//   this participant may propose                         -> propose the highest PreCommit certificate, or else this
//                                                           round's voted decision, or else the desired one
//   none of these made progress                          -> collect this round's Timeout certificate
//
// Reported rounds and votes are hints. A faulty validator can waste a step but cannot make it unsafe: votes count only
// for the requested value, and the next iteration queries again.
#include <fmt/core.h>

#include "base/mutant.h"
#include "client/account/instance_impl.h"
#include "crypto/batch_signer.h"
#include "protocol/rounds.h"

namespace zef::client {
namespace {

constexpr Duration leader_grace = std::chrono::seconds(1);  // L5: beyond a quorum
constexpr Duration pause_min = std::chrono::milliseconds(50);
constexpr Duration pause_max = std::chrono::seconds(1);
constexpr Duration others_time = std::chrono::milliseconds(250);  // while others have to act

// The distinct rounds that validators report, highest first.
std::set<Round, std::greater<>> reported_rounds(const InstanceView& view) {
  std::set<Round, std::greater<>> rounds;
  for (const auto& [index, position] : view.positions) rounds.insert(position.round);
  return rounds;
}

// E9: a validator refused EndInstance although round 0 is open. Its worker may still be reading the next epoch.
bool may_vote_later(const Asking& asking) {
  return std::ranges::any_of(asking.states, [](const auto& refusal) {
    const InstanceState& state = refusal.second;
    return state.round == Round(0) && !state.voted && !state.decided;
  });
}

// Extends a member's deadline with each new round, until the member has had a round of its own (E9).
class EndingDeadline {
 public:
  EndingDeadline(std::size_t rounds, Duration overdue_max) : rounds_left_(rounds), overdue_max_(overdue_max) {}

  void extend(MonotonicTime& deadline, Round round, MonotonicTime now) {
    if (rounds_left_ == 0 || (seen_ && round <= *seen_)) return;
    if (seen_) --rounds_left_;  // the first round may be nearly over
    seen_ = round;
    deadline = now + round_duration(round) + overdue_max_;
  }

 private:
  std::size_t rounds_left_;
  Duration overdue_max_;
  std::optional<Round> seen_;
};

}  // namespace

Weight InstanceDriver::Impl::voted(const InstanceView& view, Round round, const Decision& decision) const {
  Weight weight = 0;
  for (const auto& [index, position] : view.positions)
    if (position.round == round && position.voted == decision) weight += network.committee.find(index)->weight;
  return weight;
}

// L3.
const Delegate* InstanceDriver::Impl::proposer_of(const Drive& drive, Round round) const {
  if (round == Round(0) || drive.member) return &drive.delegates.front();
  const Uid& leader = drive.view.terms.accounts[leader_of(drive.view.terms, round)].account;
  const auto mine = std::ranges::find(drive.delegates, leader, &Delegate::account);
  return mine == drive.delegates.end() ? nullptr : &*mine;
}

// What to propose in this round, if anything makes sense.
std::optional<Decision> InstanceDriver::Impl::choose(const Drive& drive, Round round) const {
  const InstanceView& view = drive.view;
  const auto possible = [&](const Decision& decision) {
    return std::holds_alternative<Aborted>(decision) || view.all_locked();
  };
  if (view.precommit) {  // L4, L5: regardless of the desired decision
    if (precommit_of(*view.precommit).proposal.round >= round) return std::nullopt;
    const Decision decision = precommit_of(*view.precommit).proposal.decision;
    return possible(decision) ? std::optional(decision) : std::nullopt;
  }
  // What was voted in this round stays voted. In round 0 others may have asked for it, and helping them gives up one's
  // own wish: only if it is as good as certified. Later only we can have proposed it, before a crash perhaps.
  const Weight enough = round == Round(0) ? quorum_weight() : network.committee.faulty_max() + 1;
  for (const Decision& decision : {Decision(Confirmed{}), Decision(Aborted{})})
    if (voted(view, round, decision) >= enough && possible(decision)) return decision;
  const Decision wished = drive.desired == DesiredDecision::abort ? Decision(Aborted{}) : Decision(Confirmed{});
  const Decision other = drive.desired == DesiredDecision::abort ? Decision(Confirmed{}) : Decision(Aborted{});
  if (voted(view, round, other) > network.committee.total_weight() - quorum_weight()) return std::nullopt;
  return possible(wished) ? std::optional(wished) : std::nullopt;
}

// A participant that wants to confirm lets the round continue while locks are missing and no abort is in progress.
bool InstanceDriver::Impl::only_waits(Drive& drive, Round round) const {
  const InstanceView& view = drive.view;
  if (drive.desired == DesiredDecision::abort || view.precommit || view.all_locked()) return false;
  if (voted(view, round, Decision(Aborted{})) > network.committee.faulty_max()) return false;
  std::string names;
  for (std::size_t index = 0; index < view.locks.size(); ++index)
    if (!view.locks[index]) names += (names.empty() ? "" : ", ") + view.terms.accounts[index].account.text();
  drive.missing = fmt::format("not locked yet: {}", names);
  return true;
}

Task<Outcome<InstanceView>> InstanceDriver::Impl::drive(Uid instance, std::vector<Delegate> delegates,
                                                        std::vector<Certificate> locks, DesiredDecision desired,
                                                        Duration time, std::optional<MemberSigner> member) {
  ZEF_CO_TRY_ASSIGN(auto& start, co_await start_proof(instance));
  auto drive = std::make_shared<Drive>(Drive{.view = empty_view(instance, start),
                                             .delegates = std::move(delegates),
                                             .desired = desired,
                                             .deadline = executor.now() + time,
                                             .grace = quorum.options().straggler_time,
                                             .missing = "no quorum of validators responded",
                                             .member = std::move(member)});
  absorb_locks(drive->view, locks);
  ZEF_CHECK(!drive->delegates.empty());
  for (const Delegate& delegate : drive->delegates) {
    const auto index = drive->view.index_of(delegate.account);
    if (!index || !drive->view.locks[*index])
      co_return failed(FailureKind::invalid, fmt::format("account {} is not locked into instance {}",
                                                         delegate.account.text(), instance.text()));
  }
  EndingDeadline ending(rounds_until_own(drive->view.locks.size(), ending_members(network, network.epoch).size()),
                        time);
  while (true) {
    co_await refresh(drive);
    Duration pause = Duration::zero();
    if (!drive->view.decided) pause = co_await step(drive);
    if (drive->view.decided) {
      co_await spread_decision(drive);
      co_return drive->view;
    }
    if (drive->member) ending.extend(drive->deadline, drive->view.round(network), executor.now());
    if (has_passed(drive->deadline))
      co_return failed(FailureKind::unavailable,
                       fmt::format("instance {} is not decided yet: {}", instance.text(), drive->missing));
    if (pause > Duration::zero()) co_await sleep_for(executor, std::min(pause, until(drive->deadline)));
  }
}

// E9. Without a certified lock no participant can have acted, so the instance is in round 0 and can only abort.
Task<Outcome<InstanceView>> InstanceDriver::Impl::end(Uid instance, MemberSigner member, Duration time) {
  auto view = co_await query(instance);
  if (!view || view->decided) co_return view;
  if (std::ranges::count(ending_members(network, network.epoch), member.public_key) == 0)
    co_return failed(FailureKind::invalid,
                     fmt::format("instance {} can be ended only after its epoch {}, with the key of a member of that "
                                 "committee or the newest one",
                                 instance.text(), network.epoch.value()));
  acts_as_member = !mutant("ending_without_announcement");
  // Members begin no instance of their old epoch because they are shown its start: they have to execute that.
  if (const auto creator = instance.parent()) (void)co_await quorum.catch_up(*creator);
  for (std::size_t index = 0; index < view->locks.size(); ++index)
    if (view->locks[index]) {
      std::vector<Certificate> locks;
      for (const auto& lock : view->locks)
        if (lock) locks.push_back(*lock);
      const std::vector<Delegate> leader{{.account = view->terms.accounts[index].account}};
      co_return co_await drive(instance, leader, std::move(locks), DesiredDecision::abort, time, std::move(member));
    }
  const Proposal proposal{network.epoch, instance, Round(0), Aborted{}};
  const MonotonicTime deadline = executor.now() + time;
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await sign(member, proposal));
  const EndInstance message{.proposal = proposal, .member = member.public_key, .signature = signature};
  std::shared_ptr<Asking> asking;
  for (;; co_await sleep_for(executor, others_time)) {
    asking = ask_all(message, view->start, Value{PreCommit{network.epoch, proposal, {}}}, deadline);
    co_await gather(asking, quorum.options().straggler_time);
    asking->closed = true;
    if (asking->vote_weight >= quorum_weight() || !may_vote_later(*asking) || until(deadline) <= others_time) break;
  }
  if (asking->vote_weight < quorum_weight())
    co_return failed(FailureKind::unavailable,
                     fmt::format("no quorum voted to end instance {} (last: {})", instance.text(), asking->last_error));
  const auto drive = std::make_shared<Drive>(Drive{.view = std::move(*view),
                                                   .desired = DesiredDecision::abort,
                                                   .deadline = deadline,
                                                   .grace = quorum.options().straggler_time});
  drive->view.precommit = certificate_of(*asking);
  drive->view.positions.clear();
  if (!co_await try_commit(drive)) co_return failed(FailureKind::unavailable, drive->missing);
  co_await spread_decision(drive);
  co_return drive->view;
}

Task<Outcome<BatchSignature>> InstanceDriver::Impl::sign(MemberSigner signer,
                                                         std::variant<Proposal, AskedTimeout> value) {
  if (signer.key != nullptr) {
    const std::array leaves{std::visit([&](const auto& it) { return signing_leaf(network.id, it); }, value)};
    co_return crypto::sign_batch(*signer.key, leaves, batch_root_prefix(network.id)).front();
  }
  auto signature = co_await signer.remote(std::move(value));
  if (!signature) co_return failed(FailureKind::unavailable, "cannot sign: " + signature.error().message);
  co_return std::move(*signature);
}

Task<void> InstanceDriver::Impl::refresh(std::shared_ptr<Drive> drive) {
  // The leader of a later round waits for more than a quorum, since the rest may hold the newest lock (L5).
  const Round round = drive->view.round(network);
  drive->grace = round > Round(0) && proposer_of(*drive, round) ? leader_grace : quorum.options().straggler_time;
  auto asking = ask_all(QueryInstance{drive->view.instance},
                        std::max(executor.now() + pause_min,
                                 std::min(drive->deadline, executor.now() + quorum.options().query_time_max)));
  co_await gather(asking, drive->grace);
  asking->closed = true;
  drive->answered = asking->weight();
  drive->view.positions.clear();
  absorb(drive->view, *asking);
  if (drive->answered < quorum_weight())
    drive->missing = fmt::format("too few validators respond (last: {})", asking->last_error);
}

Task<Duration> InstanceDriver::Impl::step(std::shared_ptr<Drive> drive) {
  if (drive->answered < quorum_weight()) co_return others_time;
  if (co_await try_commit(drive)) co_return Duration::zero();
  co_await synchronise_rounds(drive);
  if (drive->view.decided) co_return Duration::zero();
  const Round round = drive->view.round(network);
  if (only_waits(*drive, round)) co_return others_time;
  const Delegate* proposer = proposer_of(*drive, round);
  const auto decision = choose(*drive, round);
  if (proposer && decision && co_await propose(drive, round, *decision, *proposer)) {
    static_cast<void>(co_await try_commit(drive));
    co_return Duration::zero();
  }
  if (drive->view.decided) co_return Duration::zero();
  if (!proposer && network.epoch < network.newest().epoch)
    drive->missing = fmt::format(
        "round {} has another proposer: since the epoch changed, owners take turns with committee members, whose sweep "
        "also ends the instance",
        round.value());
  else if (!proposer)
    drive->missing = fmt::format("round {} is led by account {}", round.value(),
                                 drive->view.terms.accounts[leader_of(drive->view.terms, round)].account.text());
  co_return co_await end_round(drive, round);
}

// L5. Every validator that lags matters, because one that reports the current round may withhold its vote. Timeouts alone
// never close a gap while the others keep advancing, so the certificate that they hold comes first.
Task<void> InstanceDriver::Impl::synchronise_rounds(std::shared_ptr<Drive> drive) {
  const InstanceView& view = drive->view;
  const auto rounds = reported_rounds(view);
  if (rounds.size() < 2 || mutant("rounds_not_synchronised")) co_return;
  const auto asking = ask_all(QueryTimeout{view.instance}, executor.now() + quorum.options().query_time_max);
  co_await gather(asking, drive->grace);
  asking->closed = true;
  std::optional<Certificate> highest;
  std::uint64_t first_open = rounds.rbegin()->value();
  for (const Certificate& certificate : asking->timeouts) {
    const auto* timeout = std::get_if<Timeout>(&certificate.value.kind);
    if (timeout == nullptr || timeout->instance != view.instance || timeout->epoch != network.epoch ||
        timeout->round.value() < first_open || !verify_certificate(network, caches, certificate))
      continue;
    highest = certificate;
    first_open = std::uint64_t{timeout->round.value()} + 1;
  }
  if (highest) co_await spread_timeout(drive, std::move(*highest));
  // Validators lose that certificate in a restart.
  for (const Round round : reported_rounds(view))
    if (round.value() >= first_open && round < view.round(network) &&
        co_await end_round(drive, round) == Duration::zero())
      break;
}

Task<bool> InstanceDriver::Impl::try_commit(std::shared_ptr<Drive> drive) {
  if (drive->view.decided) co_return true;
  if (!drive->view.precommit) co_return false;
  const PreCommit& value = precommit_of(*drive->view.precommit);
  Weight beyond = 0;  // L4 (d)
  for (const auto& [index, position] : drive->view.positions)
    if (position.round > value.proposal.round) beyond += network.committee.find(index)->weight;
  if (network.committee.total_weight() - beyond < quorum_weight()) co_return false;
  auto asking = ask_all(SubmitInstanceCertificate{drive->view.instance, *drive->view.precommit, std::nullopt},
                        drive->view.start, Value{Commit{value.epoch, value.proposal, value.requests}},
                        executor.now() + quorum.options().query_time_max);
  co_await gather(asking, quorum.options().straggler_time);
  asking->closed = true;
  absorb(drive->view, *asking);
  if (!drive->view.decided && asking->vote_weight >= quorum_weight()) drive->view.decided = certificate_of(*asking);
  if (!drive->view.decided) drive->missing = fmt::format("no quorum committed (last: {})", asking->last_error);
  co_return drive->view.decided.has_value();
}

Task<bool> InstanceDriver::Impl::propose(std::shared_ptr<Drive> drive, Round round, Decision decision,
                                         const Delegate& proposer) {
  const InstanceView& view = drive->view;
  const bool confirms = std::holds_alternative<Confirmed>(decision);
  const Proposal proposal{network.epoch, view.instance, round, decision};
  const MemberSigner signer = drive->signer_of(proposer);
  const auto signature = co_await sign(signer, proposal);
  if (!signature) {
    drive->missing = signature.error().message;
    co_return false;
  }
  SubmitProposal message{.proposal = proposal, .delegate = signer.public_key, .signature = *signature};
  PreCommit value{network.epoch, proposal, {}};
  std::vector<const Request*> requests;
  for (std::size_t index = 0; index < view.locks.size(); ++index) {
    if (!confirms && view.terms.accounts[index].account != proposer.account) continue;
    message.locks.push_back(*view.locks[index]);
    requests.push_back(&locked_request(*view.locks[index]));
  }
  if (confirms)
    for (Request& request : confirmed_requests(view.terms, requests)) value.requests.push_back(std::move(request));
  if (view.precommit && precommit_of(*view.precommit).proposal.round < round) message.carried = view.precommit;
  auto asking = ask_all(std::move(message), view.start, Value{value}, executor.now() + quorum.options().query_time_max);
  co_await gather(asking, drive->grace);
  asking->closed = true;
  absorb(drive->view, *asking);
  if (asking->vote_weight < quorum_weight()) {
    drive->missing =
        fmt::format("no quorum for the proposal of round {} (last: {})", round.value(), asking->last_error);
    co_return false;
  }
  drive->view.precommit = certificate_of(*asking);
  co_return true;
}

// L5.
Task<Duration> InstanceDriver::Impl::end_round(std::shared_ptr<Drive> drive, Round round) {
  const InstanceView& view = drive->view;
  const Delegate& delegate = drive->delegates.front();
  const MemberSigner signer = drive->signer_of(delegate);
  const auto signature = co_await sign(signer, AskedTimeout{network.epoch, view.instance, round});
  if (!signature) {
    drive->missing = signature.error().message;
    co_return pause_max;
  }
  auto asking = ask_all(AskTimeout{.instance = view.instance,
                                   .round = round,
                                   .delegate = signer.public_key,
                                   .signature = *signature,
                                   .lock = *view.locks[*view.index_of(delegate.account)]},
                        view.start, Value{Timeout{network.epoch, view.instance, round}},
                        executor.now() + quorum.options().query_time_max);
  co_await gather(asking, quorum.options().straggler_time);
  asking->closed = true;
  absorb(drive->view, *asking);
  if (asking->vote_weight < quorum_weight())
    co_return std::clamp(asking->retry_after > Duration::zero() ? asking->retry_after : others_time, pause_min,
                         pause_max);
  co_await spread_timeout(drive, certificate_of(*asking));
  co_return Duration::zero();
}

Task<void> InstanceDriver::Impl::spread_timeout(std::shared_ptr<Drive> drive, Certificate timeout) {
  const InstanceView& view = drive->view;
  auto telling = ask_all(SubmitInstanceCertificate{view.instance, std::move(timeout), std::nullopt}, view.start,
                         std::nullopt, executor.now() + quorum.options().query_time_max);
  co_await gather(telling, leader_grace);
  absorb(drive->view, *telling);  // stays open, so that slow validators receive it too
}

// L6. A quorum has it when this returns, unless time is over.
Task<void> InstanceDriver::Impl::spread_decision(std::shared_ptr<Drive> drive) {
  const MonotonicTime deadline = std::min(std::max(drive->deadline, executor.now() + leader_grace),
                                          executor.now() + quorum.options().operation_time_max);
  auto asking = ask_all(SubmitInstanceCertificate{drive->view.instance, *drive->view.decided, std::nullopt},
                        drive->view.start, std::nullopt, deadline);
  co_await gather(asking, Duration::zero());  // the rest continues in the background
  absorb(drive->view, *asking);               // locks, for the executions
}

}  // namespace zef::client
