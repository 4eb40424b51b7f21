// Collects votes. Each validator is retried until it votes or finally refuses, a quorum has voted, or time runs out.
#include "base/mutant.h"
#include "client/submission.h"
#include "protocol/votes.h"

namespace zef::client {

namespace {

// The signature, if the response is this validator's vote for the value. BCS is canonical, so comparing bytes is exact,
// and the value need not be decoded again for each validator.
std::optional<BatchSignature> signature_of_vote(ByteView response, ByteView encoded_value, ValidatorIndex validator) {
  static const std::size_t voted = Answer(std::in_place_type<Voted>).index();
  codec::Reader reader(response);
  if (reader.uleb() != voted || !std::ranges::equal(reader.raw(encoded_value.size()), encoded_value) ||
      codec::read<ValidatorIndex>(reader) != validator)
    return std::nullopt;
  auto signature = codec::read<BatchSignature>(reader);
  if (reader.error() || !reader.rest().empty()) return std::nullopt;
  return signature;
}

}  // namespace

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
  const Request& request = submission->request();
  const SequenceNumber next(request.sequence_number.value() + 1);
  auto page = co_await driver.fetch_page(request.account, request.sequence_number, next, 1, nullptr);
  if (page.empty() || !co_await driver.execute(std::make_shared<const Proof>(std::move(page.front())))) co_return;
  submission->verdict.add(driver.network.committee.quorum(), UnexpectedSequenceNumber{next});
}

// Sends what a lagging validator lacks according to its refusal. Returns whether to request the vote again.
Task<bool> QuorumDriver::Impl::help_to_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                            Refusal refusal, bool first_time, MonotonicTime deadline) {
  const Request& request = submission->request();
  if (std::holds_alternative<InsufficientFunds>(refusal)) {
    const CatchUpResult caught_up = co_await catch_up_credits(validator, request.account, deadline);
    co_return caught_up == CatchUpResult::done || caught_up == CatchUpResult::unreached;
  }
  if (const auto* epoch = std::get_if<WrongEpoch>(&refusal)) {
    const CatchUpResult caught_up = co_await migrate_account(validator, request.account, epoch->current, deadline);
    if (following) submission->finish();  // the next committee takes over
    co_return caught_up == CatchUpResult::done || caught_up == CatchUpResult::unreached;
  }
  // E12: it may be a bound, which all standings of the previous epoch narrow.
  if (std::holds_alternative<PreviousRequestPending>(refusal) && previous != nullptr && first_time)
    co_return co_await move_account(validator, request.account, deadline) == CatchUpResult::done;
  const auto* number = std::get_if<UnexpectedSequenceNumber>(&refusal);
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

void QuorumDriver::Impl::add_vote(const std::shared_ptr<Submission>& submission, Vote vote) {
  // The mutant's votes for another value are signed as such, and must count.
  const Hash leaf = mutant("vote_for_other_value") ? signing_leaf(network.id, vote.value) : submission->leaf;
  count_vote(submission, {vote.validator, leaf, std::move(vote.signature)});
}

void QuorumDriver::Impl::count_vote(const std::shared_ptr<Submission>& submission, SignedAnswer vote) {
  --submission->running;
  add_answer(*submission, std::move(vote));
  go_on(submission);
}

// The first response is nearly always a vote, which needs no task.
void QuorumDriver::Impl::on_first_vote(const std::shared_ptr<Submission>& submission, ValidatorConnection& validator,
                                       Result<Bytes> answer) {
  if (submission->finished) return;
  if (auto signature = answer ? signature_of_vote(*answer, submission->encoded_value, validator.index()) : std::nullopt)
    return count_vote(submission, {validator.index(), submission->leaf, std::move(*signature)});
  auto vote = validator.read_vote(validator.read_answer(std::move(answer)), submission->value);
  if (vote) return add_vote(submission, std::move(*vote));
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
      const Refusal refusal = std::get<Refusal>(std::move(validator_error));
      if (is_transient(refusal)) {
        submission->verdict.add_silent(describe(refusal));
        delay = std::max(delay, asked_delay(refusal));
      } else if (helps < vote_helps_max &&
                 co_await help_to_vote(submission, validator, refusal, helps == 0, submission->deadline)) {
        if (++helps == 1) delay = Duration::zero();  // afterwards with growing delays: effects need time to travel
      } else {
        submission->verdict.add(validator.weight(), refusal);
        last_word = true;
        if (may_be_ahead(refusal, submission->request()) && !submission->verdict.decided())
          co_await end_if_number_is_used(*this, submission);
        break;
      }
    }
    if (submission->finished) co_return;
    co_await pause(delay, submission->deadline);
    if (submission->finished || has_passed(submission->deadline)) break;
    auto vote = co_await ask_for_vote(submission, validator, query_timeout(submission->deadline));
    if (submission->finished) co_return;
    if (vote) co_return add_vote(submission, std::move(*vote));
    validator_error = std::move(vote.error());
  }
  --submission->running;
  // The submission ends if more than f weight has refused, or no validator remains.
  if (last_word && submission->verdict.decided()) submission->finish();
  go_on(submission);
}

std::shared_ptr<Submission> QuorumDriver::Impl::make_submission(const RequestOrder& order) {
  auto submission = std::make_shared<Submission>(*this);
  submission->value = value_of(order.request, network.epoch);
  submission->encoded_value = codec::encode(submission->value);
  submission->leaf = signing_leaf(network.id, submission->value);
  submission->query = encode_query_of<SubmitOrder>(order);
  return submission;
}

Task<std::optional<Request>> QuorumDriver::Impl::find_pending(RequestOrder query) {
  const auto submission = make_submission(query);
  Verdict verdict(network);
  std::set<ValidatorIndex> responded;
  Weight without_request = 0;
  for (const Duration time : {options.claim_time_max, options.query_time_max})
    for (const auto& validator : validators) {
      if (responded.contains(validator->index()) || without_request >= network.committee.quorum()) continue;
      const auto vote = co_await ask_for_vote(submission, *validator, time);
      const auto* refusal = vote ? nullptr : std::get_if<Refusal>(&vote.error());
      if (refusal == nullptr) continue;
      responded.insert(validator->index());
      if (!std::holds_alternative<PreviousRequestPending>(*refusal)) {
        without_request += validator->weight();
        continue;
      }
      verdict.add(validator->weight(), *refusal);
      if (const auto decided = verdict.decided()) co_return std::get<PreviousRequestPending>(*decided->refusal).pending;
    }
  co_return std::nullopt;
}

void QuorumDriver::Impl::request_vote(const std::shared_ptr<Submission>& submission, ValidatorConnection& validator) {
  validator.ask_encoded(submission->query, query_timeout(submission->deadline),
                        [its = submission, &validator](Result<Bytes> answer) {
                          its->driver.on_first_vote(its, validator, std::move(answer));
                        });
}

Task<Outcome<Certificate>> QuorumDriver::Impl::submit(const RequestOrder& order) {
  const auto pass = co_await semaphore.enter(false);
  const auto submission = make_submission(order);
  submission->running = voters();
  for (auto& validator : validators)
    if (validator->weight() > 0) request_vote(submission, *validator);
  co_await submission->done.wait();
  co_return certificate_of(submission);
}

Outcome<Certificate> QuorumDriver::Impl::certificate_of(const std::shared_ptr<Submission>& submission) {
  counters.votes_dropped += submission->badly_signed;
  if (submission->weight < network.committee.quorum())
    return std::unexpected(submission->verdict.without_quorum("voted in time"));
  Certificate certificate{submission->value, {}};
  certificate.votes.reserve(submission->valid);
  for (SignedAnswer& vote : std::span(submission->answers).first(submission->valid))
    certificate.votes.emplace_back(vote.validator, std::move(vote.signature));
  std::ranges::sort(certificate.votes, {}, [](const auto& vote) { return vote.first; });
  ++counters.certificates;
  return certificate;
}

}  // namespace zef::client
