// Collects votes for a fast order, an attempt or a release. Each validator is retried until it votes or finally refuses, a
// quorum has voted, or time runs out.
#include "base/mutant.h"
#include "client/quorum/submission.h"
#include "protocol/group.h"
#include "protocol/refusal_prefixes.h"

namespace zef::client {

namespace {

// The signature, if the response is this validator's vote as wanted. BCS is canonical, so comparing bytes is exact, and
// the vote need not be decoded again for each validator.
std::optional<BatchSignature> signature_of_vote(ByteView response, ByteView vote_prefix, ValidatorIndex validator) {
  codec::Reader reader(response);
  if (!std::ranges::equal(reader.raw(vote_prefix.size()), vote_prefix) ||
      codec::read<ValidatorIndex>(reader) != validator)
    return std::nullopt;
  auto signature = codec::read<BatchSignature>(reader);
  if (reader.error() || !reader.rest().empty()) return std::nullopt;
  return signature;
}

// The wanted vote, with its signature unchecked.
Asked<SignedAnswer> read_vote(const Submission& submission, ValidatorConnection& validator, Result<Bytes> response) {
  if (auto signature =
          response ? signature_of_vote(*response, submission.vote_prefix, validator.index()) : std::nullopt)
    return SignedAnswer{validator.index(), submission.leaf, std::move(*signature)};
  Result<Answer> answer = validator.read_answer(std::move(response));
  const auto* value = std::get_if<Value>(&submission.wanted);
  if (value == nullptr)
    return std::unexpected(validator.instead_of_vote(std::move(answer), std::get<RoundVote>(submission.wanted)));
  ZEF_TRY_ASSIGN(auto& vote, validator.read_vote(std::move(answer), *value));
  // Only a mutant accepts a vote for another value, which is signed as such.
  return SignedAnswer{vote.validator, signing_leaf(submission.driver.network.id, vote.value),
                      std::move(vote.signature)};
}

// An attempt overlaps the first query for epochs. The members that a new epoch has replaced may never respond.
Task<void> end_if_replaced(std::shared_ptr<Submission> submission) {
  co_await submission->driver.first_refresh->wait();
  if (submission->driver.following) submission->finish();
}

Task<void> finish_after_patience(std::shared_ptr<Submission> submission) {
  if (!co_await submission->done.wait_for(submission->patience)) submission->finish();
}

// Without a quorum of responses, no later round can succeed either, and opening one only lengthens the waits of P8.
bool has_contention(const Submission& submission) {
  return !submission.rivals.empty() && submission.responded >= submission.driver.network.committee.quorum();
}

// A faulty validator can report a rival, and a silent one can look slow. So the others get a limited time. It starts
// only with contention, so a poll that is cut short never leads to the same attempt again.
void note_response(const std::shared_ptr<Submission>& submission, const ValidatorConnection& validator) {
  submission->responded += validator.weight();
  if (has_contention(*submission) && !std::exchange(submission->awaits_stragglers, true))
    submission->driver.scope.spawn(finish_after_patience(submission));
}

// Whether the refusal may come from a bound, which all standings of the previous epoch narrow (E12).
bool may_be_bound(const Refusal& refusal, Epoch epoch) {
  const auto* contended = std::get_if<Contended>(&refusal);
  if (contended == nullptr) return std::holds_alternative<PreviousRequestPending>(refusal);
  return std::ranges::any_of(contended->orders, [&](const RequestOrder& it) { return it.request.epoch < epoch; });
}

}  // namespace

bool is_permanent(const Refusal& refusal) {
  const auto* unavailable = std::get_if<Unavailable>(&refusal);
  return unavailable != nullptr && unavailable->why.starts_with(permanent_refusal_prefix);
}

Commitment verified_commitment(QuorumDriver::Impl& driver, const ValidatorConnection& validator,
                               const AccountFacts& account, const Uid& uid, Contended reported) {
  const auto fits = [&](const RequestOrder& order) {
    const Request& request = order.request;
    return request.account == uid && check_position(account, request) && check_owner(account, order) &&
           check_shape(request) && request.epoch <= driver.network.epoch;
  };
  Commitment commitment{.weight = validator.weight(), .round = reported.round};
  if (reported.lock && fits(reported.lock->order.order) && reported.lock->rank().epoch <= driver.network.epoch &&
      (verify_release(driver.network, driver.caches, *reported.lock) || mutant("reported_lock_unverified")))
    commitment.lock = std::move(*reported.lock);
  for (RequestOrder& order : reported.orders) {
    order.proof.reset();  // no signature covers it
    if (fits(order) && is_authorised(driver.network.id, driver.caches.clients, order))
      commitment.orders.push_back(std::move(order));
  }
  return commitment;
}

bool may_be_ahead(const Refusal& refusal, const Request& request) {
  if (const auto* number = std::get_if<UnexpectedSequenceNumber>(&refusal))
    return number->expected > request.sequence_number;
  return holds_any<AccountClosed, InvalidOwner>(refusal);
}

// If at most f weight has executed this number, the others cannot make a quorum without the Byzantine validators, and too few
// refuse for a verdict. The certificate decides: once a quorum has executed it, the number is used.
Task<void> end_if_number_is_used(QuorumDriver::Impl& driver, std::shared_ptr<Submission> submission) {
  co_await submission->done.wait_for(driver.options.straggler_time);
  if (submission->finished || std::exchange(submission->checks_number, true)) co_return;
  const Request& request = submission->request;
  const SequenceNumber next(request.sequence_number.value() + 1);
  auto page = co_await driver.fetch_page(request.account, request.sequence_number, next, 1, nullptr);
  if (page.empty() || !co_await driver.execute(std::make_shared<const Proof>(std::move(page.front())))) co_return;
  submission->verdict.add(driver.network.committee.quorum(), UnexpectedSequenceNumber{next});
}

// Sends what a lagging validator lacks according to its refusal. Returns whether to request the vote again.
Task<bool> QuorumDriver::Impl::help_to_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                            Refusal refusal, bool first_time, MonotonicTime deadline) {
  const Request& request = submission->request;
  if (std::holds_alternative<InsufficientFunds>(refusal)) {
    const CatchUpResult caught_up = co_await catch_up_credits(validator, request.account, deadline);
    co_return caught_up == CatchUpResult::done || caught_up == CatchUpResult::unreached;
  }
  if (const auto* epoch = std::get_if<WrongEpoch>(&refusal)) {
    const CatchUpResult caught_up = co_await migrate_account(validator, request.account, epoch->current, deadline);
    if (following) submission->finish();  // the next committee takes over
    co_return caught_up == CatchUpResult::done || caught_up == CatchUpResult::unreached;
  }
  if (may_be_bound(refusal, network.epoch) && previous != nullptr && first_time)
    co_return co_await move_account(validator, request.account, deadline) == CatchUpResult::done;
  const auto* number = std::get_if<UnexpectedSequenceNumber>(&refusal);
  if (first_time && submission->follows_proof && number &&
      number->expected.value() + 1 == request.sequence_number.value())
    co_return true;  // the certificate will have arrived
  // A validator that still has the old owner returns InvalidOwner before it checks the number (R3 before R4).
  const bool may_lag =
      holds_any<InactiveAccount, InvalidOwner>(refusal) || (number && number->expected < request.sequence_number);
  if (!may_lag) co_return false;
  const CatchUpResult caught_up =
      co_await catch_up_account(validator, request.account, request.sequence_number, deadline);
  // `already`: another client caught up the validator after its refusal. InvalidOwner may also mean a wrong key, which
  // one retry reveals.
  co_return caught_up == CatchUpResult::done || caught_up == CatchUpResult::unreached ||
      (caught_up == CatchUpResult::already && (first_time || !std::holds_alternative<InvalidOwner>(refusal)));
}

void QuorumDriver::Impl::count_vote(const std::shared_ptr<Submission>& submission, SignedAnswer vote) {
  --submission->running;
  note_response(submission, *validators[vote.validator.value()]);
  add_answer(*submission, std::move(vote));
  go_on(submission);
}

// The first response is nearly always a vote, which needs no task.
void QuorumDriver::Impl::on_first_vote(const std::shared_ptr<Submission>& submission, ValidatorConnection& validator,
                                       Result<Bytes> answer) {
  if (submission->finished) return;
  auto vote = read_vote(*submission, validator, std::move(answer));
  if (vote) return count_vote(submission, std::move(*vote));
  watch_deadline(submission);
  scope.spawn(ask_again_for_vote(submission, validator, std::move(vote.error())));
}

// Retries after a first response that was not a vote.
Task<void> QuorumDriver::Impl::ask_again_for_vote(std::shared_ptr<Submission> submission,
                                                  ValidatorConnection& validator, ValidatorError validator_error) {
  Backoff delays = backoff();
  int helps = 0;
  bool last_word = false;
  while (true) {
    Duration delay = delays.take(rng);
    if (const auto* error = std::get_if<Error>(&validator_error)) {
      submission->verdict.add_silent(error->message);
      if (error->kind == ErrorKind::corrupt) {  // it lies: nothing more is asked of it
        ++counters.votes_dropped;
        break;
      }
    } else {
      Refusal refusal = std::get<Refusal>(std::move(validator_error));
      if (is_transient(refusal) && !is_permanent(refusal)) {
        submission->verdict.add_silent(describe(refusal));
        delay = std::max(delay, asked_delay(refusal));
        const auto* overloaded = std::get_if<Overloaded>(&refusal);
        if (overloaded != nullptr && std::chrono::milliseconds(overloaded->retry_after_ms) > options.operation_time_max)
          break;
        // While validators start, one query with retries is enough.
        if (first_refresh && !first_refresh->is_set()) co_await first_refresh->wait_for(until(submission->deadline));
      } else if (helps < vote_helps_max &&
                 co_await help_to_vote(submission, validator, refusal, helps == 0, submission->deadline)) {
        if (++helps == 1) delay = Duration::zero();  // afterwards with growing delays: effects need time to travel
      } else if (auto* contended = std::get_if<Contended>(&refusal)) {
        const Request& request = submission->request;
        const AccountFacts account{submission->owner, 0, request.sequence_number, request.previous};
        submission->rivals.push_back(
            verified_commitment(*this, validator, account, request.account, std::move(*contended)));
        note_response(submission, validator);
        break;
      } else {
        if (std::holds_alternative<Malformed>(refusal) && std::holds_alternative<RoundVote>(submission->wanted))
          refusal = NotSupportedYet{"attempts"};
        // A validator that votes in no round is as good as offline. Only a fast order is refused so for a rival (P5).
        const bool is_absent =
            !submission->is_fast && (is_permanent(refusal) || std::holds_alternative<NotSupportedYet>(refusal));
        if (submission->can_attempt && !is_absent &&
            (is_permanent(refusal) || std::holds_alternative<PreviousRequestPending>(refusal)))
          submission->rivals.push_back({});  // an attempt will learn the rival
        submission->verdict.add(validator.weight(), refusal);
        if (!is_absent) note_response(submission, validator);
        last_word = true;
        if (may_be_ahead(refusal, submission->request) && !submission->verdict.decided())
          co_await end_if_number_is_used(*this, submission);
        break;
      }
    }
    if (submission->finished) co_return;
    co_await pause(delay, submission->deadline);
    if (submission->finished || has_passed(submission->deadline)) break;
    auto response = co_await validator.ask_raw({submission, &submission->query}, query_timeout(submission->deadline));
    if (submission->finished) co_return;
    auto vote = read_vote(*submission, validator, std::move(response));
    if (vote) co_return count_vote(submission, std::move(*vote));
    validator_error = std::move(vote.error());
  }
  --submission->running;
  // The submission ends if more than f weight has refused, or no validator remains.
  if (last_word && submission->verdict.decided()) submission->finish();
  go_on(submission);
}

template <class Response, class Wanted>
Task<Outcome<Signatures>> QuorumDriver::Impl::collect_votes(const RequestOrder& order, Bytes query, Wanted wanted,
                                                            Poll& poll) {
  const auto pass = co_await semaphore.enter(false);
  const auto submission = std::make_shared<Submission>(*this);
  submission->request = order.request;
  submission->owner = order.owner;
  submission->vote_prefix = {static_cast<std::uint8_t>(Answer(std::in_place_type<Response>).index())};
  codec::encode_into(submission->vote_prefix, wanted);
  submission->leaf = signing_leaf(network.id, wanted);
  submission->wanted = std::move(wanted);
  submission->is_fast = query.front() == Query(std::in_place_type<SubmitOrder>).index();
  submission->query = std::move(query);
  submission->patience = poll.patience;
  submission->can_attempt = poll.can_attempt;
  submission->follows_proof = poll.follows_proof;
  if (first_refresh && !first_refresh->is_set() && !following) scope.spawn(end_if_replaced(submission));
  submission->running = voters();
  for (auto& validator : validators)
    if (validator->weight() > 0)
      validator->ask_encoded(submission->query, query_timeout(submission->deadline),
                             [its = submission, &validator = *validator](Result<Bytes> answer) {
                               its->driver.on_first_vote(its, validator, std::move(answer));
                             });
  co_await submission->done.wait();
  co_return signatures_of(*submission, poll);
}

Outcome<Signatures> QuorumDriver::Impl::signatures_of(Submission& submission, Poll& poll) {
  counters.votes_dropped += submission.badly_signed;
  poll.reports.clear();
  if (submission.weight < network.committee.quorum()) {
    if (!has_contention(submission) || submission.verdict.decided())
      return std::unexpected(submission.verdict.without_quorum("voted in time"));
    poll.reports = std::move(submission.rivals);
    // Any other vote shows that its validator is committed to this request.
    if (const auto* vote = std::get_if<RoundVote>(&submission.wanted);
        vote && std::holds_alternative<Prepare>(vote->kind))
      for (const SignedAnswer& answer : submission.answers)
        poll.reports.push_back({.weight = validators[answer.validator.value()]->weight(), .round = {}});
    return failed(FailureKind::other_pending, "another order competes for this sequence number", Contended{});
  }
  Signatures votes;
  votes.reserve(submission.valid);
  for (SignedAnswer& vote : std::span(submission.answers).first(submission.valid))
    votes.emplace_back(vote.validator, std::move(vote.signature));
  std::ranges::sort(votes, {}, [](const auto& vote) { return vote.first; });
  return votes;
}

Task<Outcome<Certificate>> QuorumDriver::Impl::collect_final_votes(const RequestOrder& order, Bytes query, Poll& poll) {
  Value value = value_of(order.request, network.epoch);
  ZEF_CO_TRY_ASSIGN(auto& votes, co_await collect_votes<Voted>(order, std::move(query), value, poll));
  ++counters.certificates;
  co_return Certificate{std::move(value), std::move(votes)};
}

Task<Outcome<Certificate>> QuorumDriver::Impl::submit(const RequestOrder& order, Poll& poll) {
  return collect_final_votes(order, encode_query_of<SubmitOrder>(order), poll);
}

Task<Outcome<RoundCertificate>> QuorumDriver::Impl::prepare(const SubmitAttempt& attempt, Poll& poll) {
  const RoundVote vote{Prepare{}, network.epoch, attempt.order.attempt};
  ZEF_CO_TRY_ASSIGN(auto& votes, co_await collect_votes<SignedRoundVote>(
                                     attempt.order.order, encode_query_of<SubmitAttempt>(attempt), vote, poll));
  co_return RoundCertificate{vote, std::move(votes)};
}

Task<Outcome<Certificate>> QuorumDriver::Impl::certify(Release release, Poll& poll) {
  if (release.rank().epoch < network.epoch) {  // P7: this committee prepares the attempt again
    const SubmitAttempt again{release.order, release.certificate};
    ZEF_CO_TRY_SET(release.certificate, co_await prepare(again, poll));
  }
  const RequestOrder& order = release.order.order;
  if (!earns_final_vote(release.certificate.vote)) {
    const RoundVote accept{Accept{}, network.epoch, release.attempt()};
    ZEF_CO_TRY_ASSIGN(auto& votes, co_await collect_votes<SignedRoundVote>(
                                       order, encode_query_of<SubmitRelease>(release), accept, poll));
    release.certificate = {accept, std::move(votes)};
  }
  co_return co_await collect_final_votes(order, encode_query_of<SubmitRelease>(release), poll);
}

}  // namespace zef::client
