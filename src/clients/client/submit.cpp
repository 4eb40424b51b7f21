// Votes: every validator is asked until it voted, gave its last word, or time is over; a quorum ends it for all.
#include "base/mutant.h"
#include "client/quorum_impl.h"
#include "client/standings.h"
#include "protocol/votes.h"

namespace zef::client {

struct Submission : Gathering {
  using Gathering::Gathering;

  Value value;
  Bytes encoded_value;
  Hash leaf;  // of the value: what votes sign
  Bytes query;
  bool checks_number = false;  // end_if_number_is_used() has run

  [[nodiscard]] const Request& request() const { return *request_in(value); }
};

namespace {

constexpr int vote_helps_max = 4;  // for one validator that lags

Task<Asked<Vote>> ask_for_vote(const std::shared_ptr<Submission>& submission, ValidatorConnection& validator,
                               Duration timeout) {
  return validator.vote({submission, &submission->query}, {submission, &submission->value}, timeout);
}

// A member that the account has not left would vote in the earlier epoch, outside that epoch's claim order. Its standing
// ends such votes (E3).
Task<Asked<Vote>> ask_for_claimed_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                       Duration timeout) {
  const Request& request = submission->request();
  const QuorumDriver::Impl* old = submission->driver.previous;
  if (old != nullptr && request.epoch <= old->network.epoch &&
      old->network.committee.is_member(validator.info().public_key) && !mutant("claim_before_leaving")) {
    const auto answer = co_await validator.ask(AskStanding{request.account, old->network.epoch, {}}, timeout);
    if (!answer) co_return std::unexpected<Complaint>(answer.error());
    const auto* refused = std::get_if<Refused>(&*answer);
    if (refused != nullptr && (is_transient(refused->why) || holds_any<WrongEpoch, InactiveAccount>(refused->why)))
      co_return std::unexpected<Complaint>(refused->why);
  }
  co_return co_await ask_for_vote(submission, validator, timeout);
}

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

// What a validator answers once it has executed a request with this number.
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

}  // namespace

// What a refusal asks for, if it is one that a validator gives because it lags; whether to ask for the vote again.
Task<bool> QuorumDriver::Impl::help_to_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                            Refusal refusal, bool first_time) {
  const Request& request = submission->request();
  if (std::holds_alternative<InsufficientFunds>(refusal)) {
    const Brought brought = co_await bring_credits(validator, request.account, submission->deadline);
    co_return brought == Brought::done || brought == Brought::unreached;
  }
  if (const auto* epoch = std::get_if<WrongEpoch>(&refusal)) {
    const Brought brought = co_await bring_along(validator, request.account, epoch->current, submission->deadline);
    if (following) submission->finish();  // its committee goes on
    co_return brought == Brought::done || brought == Brought::unreached;
  }
  // E12: it may be a bound, which all standings of the previous epoch narrow.
  if (std::holds_alternative<PreviousRequestPending>(refusal) && previous != nullptr && first_time)
    co_return co_await move_account(validator, request.account, submission->deadline) == Brought::done;
  const auto* number = std::get_if<UnexpectedSequenceNumber>(&refusal);
  // An old owner's validator says InvalidOwner before it looks at the number (R3 before R4).
  const bool may_lag =
      holds_any<InactiveAccount, InvalidOwner>(refusal) || (number && number->expected < request.sequence_number);
  if (!may_lag) co_return false;
  const Brought brought =
      co_await bring_account(validator, request.account, request.sequence_number, submission->deadline);
  // `already`: somebody else brought it up to date between refusal and look-up. Of InvalidOwner that is one
  // possibility, the other is that the key is wrong: once is enough to tell.
  co_return brought == Brought::done || brought == Brought::unreached ||
      (brought == Brought::already && (first_time || !std::holds_alternative<InvalidOwner>(refusal)));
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

// Nearly always the first answer is a vote; only another one needs a task.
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

// After a first answer that was no vote.
Task<void> QuorumDriver::Impl::ask_again_for_vote(std::shared_ptr<Submission> submission,
                                                  ValidatorConnection& validator, Complaint complaint) {
  Backoff delays = backoff();
  int helps = 0;
  bool last_word = false;
  while (true) {
    Duration delay = delays.take(rng);
    if (const auto* error = std::get_if<Error>(&complaint)) {
      submission->verdict.add_silent(error->message);
      if (error->kind == ErrorKind::corrupt) {  // it lies: nothing more is asked of it
        ++counters.votes_dropped;
        break;
      }
    } else {
      const Refusal refusal = std::get<Refusal>(std::move(complaint));
      if (is_transient(refusal)) {
        submission->verdict.add_silent(describe(refusal));
        delay = std::max(delay, asked_delay(refusal));
      } else if (helps < vote_helps_max && co_await help_to_vote(submission, validator, refusal, helps == 0)) {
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
    if (submission->finished || past(submission->deadline)) break;
    auto vote = co_await ask_for_vote(submission, validator, question_time(submission->deadline));
    if (submission->finished) co_return;
    if (vote) co_return add_vote(submission, std::move(*vote));
    complaint = std::move(vote.error());
  }
  --submission->running;
  // More than f weight says so (at least one honest validator), or nobody is left.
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

// One validator's verified vote. `time` limits the retries and the help for a validator that lags.
Task<Asked<void>> QuorumDriver::Impl::claim_one(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                                Duration time, Duration response_time) {
  Backoff delays = backoff();
  submission->deadline = executor.now() + time;
  for (int helps = 0;;) {
    auto vote = co_await ask_for_claimed_vote(submission, validator, response_time);
    if (vote && validator.check_vote(*vote)) co_return Asked<void>{};
    if (vote) co_return fail(ErrorKind::corrupt, validator.info().name + " returned an invalid signature");
    const auto* refusal = std::get_if<Refusal>(&vote.error());
    bool again = refusal != nullptr && !holds_any<PreviousRequestPending>(*refusal) && !past(submission->deadline);
    if (again && is_transient(*refusal)) {
      co_await sleep_for(executor, std::max(delays.take(rng), asked_delay(*refusal)));
    } else if (again) {
      again = helps < vote_helps_max && co_await help_to_vote(submission, validator, *refusal, helps == 0);
      if (again && helps++ > 0) co_await sleep_for(executor, delays.take(rng));  // effects need time to travel
    }
    if (!again) co_return std::unexpected(std::move(vote.error()));
  }
}

// A request goes to a validator only while the earlier validators without a vote for it weigh at most f. All rival votes
// are therefore among those that the last request to get a vote has passed, and that request can still reach a quorum
// (model/claim_model.h).
Task<Outcome<void>> QuorumDriver::Impl::claim(const RequestOrder& order, bool insist, bool is_patient) {
  std::optional pass(co_await turnstile.enter(false));
  const std::size_t first = shard_of(order.request.account).value() + order.request.sequence_number.value();
  const auto submission = make_submission(order);
  const Weight faulty_max = network.committee.faulty_max();
  const Weight missing_max = faulty_max + (mutant("claim_window_wide") ? 1 : 0);
  Weight votes = 0, missing = 0;
  bool number_may_be_used = false, was_silent = false;
  const Impl* known = &newest();  // a later committee has another claim order
  for (std::size_t i = 0; i < validators.size() && missing <= missing_max && &newest() == known; ++i) {
    ValidatorConnection& validator = *validators[(first + i) % validators.size()];
    if (validator.weight() == 0) continue;
    const auto voted =
        co_await claim_one(submission, validator, insist ? options.query_time_max : options.claim_time_max,
                           is_patient ? options.query_time_max : options.claim_time_max);
    if (voted) {
      votes += validator.weight();
      if (votes > faulty_max) co_return Outcome<void>{};
      continue;
    }
    const auto* refusal = std::get_if<Refusal>(&voted.error());
    if (mutant("claim_skips_refusals") && refusal != nullptr && !is_transient(*refusal) &&
        !holds_any<PreviousRequestPending>(*refusal))
      continue;
    missing += validator.weight();
    was_silent |= refusal == nullptr;
    if (refusal == nullptr || is_transient(*refusal)) {
      submission->verdict.add_silent(describe_complaint(voted.error()));
      continue;
    }
    submission->verdict.add(validator.weight(), *refusal);
    number_may_be_used |= may_be_ahead(*refusal, order.request);
    if (!insist && holds_any<PreviousRequestPending>(*refusal)) break;
  }
  pass.reset();  // an execution needs one of its own
  if (number_may_be_used && !submission->verdict.decided()) co_await end_if_number_is_used(*this, submission);
  // The short timeout passes a stopped validator quickly, but also a distant one whose vote is needed.
  if (insist && was_silent && !is_patient && &newest() == known && !submission->verdict.decided())
    co_return co_await claim(order, insist, true);
  co_return std::unexpected(submission->verdict.without_quorum("voted for the operation"));
}

Task<Outcome<Certificate>> QuorumDriver::Impl::claim_and_submit(const RequestOrder& order, bool insist) {
  if (mutant("claim_nothing")) co_return co_await submit(order);
  auto claimed = co_await claim(order, insist);
  if (!claimed && co_await supply_signature(*this, order)) claimed = co_await claim(order, insist);
  ZEF_CO_TRY(std::move(claimed));
  co_return co_await submit(order);
}

Task<std::optional<Request>> QuorumDriver::Impl::find_pending(RequestOrder question) {
  const auto submission = make_submission(question);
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

Task<Outcome<Certificate>> QuorumDriver::Impl::submit(const RequestOrder& order) {
  const auto pass = co_await turnstile.enter(false);
  const auto submission = make_submission(order);
  const Duration timeout = question_time(submission->deadline);
  for (auto& validator : validators) {
    if (validator->weight() == 0) continue;  // its votes count for nothing
    ++submission->running;
    validator->ask_encoded(submission->query, timeout,
                           [its = submission, &validator = *validator](Result<Bytes> answer) {
                             its->driver.on_first_vote(its, validator, std::move(answer));
                           });
  }
  co_await submission->done.wait();
  counters.votes_dropped += submission->badly_signed;
  if (submission->weight < network.committee.quorum()) {
    co_return std::unexpected(submission->verdict.without_quorum("voted in time"));
  }
  Certificate certificate{submission->value, {}};
  certificate.votes.reserve(submission->valid);
  for (SignedAnswer& vote : std::span(submission->answers).first(submission->valid))
    certificate.votes.emplace_back(vote.validator, std::move(vote.signature));
  std::ranges::sort(certificate.votes, {}, [](const auto& vote) { return vote.first; });
  ++counters.certificates;
  co_return certificate;
}

}  // namespace zef::client
