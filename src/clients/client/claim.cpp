// Claims a sequence number against other copies of a key (docs/reference/protocol.md, "Claim a sequence number").
//
// A request goes to a validator only while the earlier validators without a verified vote for it weigh at most f. All rival
// votes are therefore among those that the last request to get a vote has passed, and that request can still reach a
// quorum (model/claim_model.h).
#include "base/mutant.h"
#include "client/standings.h"
#include "client/submission.h"

namespace zef::client {
namespace {

constexpr Duration first_vote_time_min = std::chrono::milliseconds(100);

// A member that the account has not left would vote in the earlier epoch, outside that epoch's claim order. Its standing
// ends such votes (E3).
Task<Asked<Vote>> ask_for_claimed_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                       Duration timeout) {
  const Request& request = submission->request();
  const QuorumDriver::Impl* old = submission->driver.previous;
  if (old != nullptr && request.epoch <= old->network.epoch &&
      old->network.committee.is_member(validator.info().public_key) && !mutant("claim_before_leaving")) {
    const auto answer = co_await validator.ask(AskStanding{request.account, old->network.epoch, {}}, timeout);
    if (!answer) co_return std::unexpected<ValidatorError>(answer.error());
    const auto* refused = std::get_if<Refused>(&*answer);
    if (refused != nullptr && (is_transient(refused->why) || holds_any<WrongEpoch, InactiveAccount>(refused->why)))
      co_return std::unexpected<ValidatorError>(refused->why);
  }
  co_return co_await ask_for_vote(submission, validator, timeout);
}

}  // namespace

class Claim : public std::enable_shared_from_this<Claim> {
 public:
  Claim(QuorumDriver::Impl& driver, const RequestOrder& order, ClaimMode mode, Duration response_time)
      : driver_(driver), attempt_(driver.make_submission(order)), mode_(mode), response_time_(response_time) {
    const std::size_t first = shard_of(order.request.account).value() + order.request.sequence_number.value();
    for (std::size_t i = 0; i < driver.validators.size(); ++i)
      if (const auto& it = driver.validators[(first + i) % driver.validators.size()]; it->weight() > 0)
        voters_.push_back({it.get()});
  }

  // Whether more than f weight has voted. Nothing is sent after it returns, except by certify().
  Task<bool> run() {
    Weight asked = 0;
    for (Voter& voter : voters_) {
      ask(voter);
      asked += voter.validator->weight();
      if (mode_ != ClaimMode::sole_signer || asked >= driver_.network.committee.quorum()) break;
    }
    // The first validator decides a race alone, so that the losers normally hold no votes.
    if (!voters_.front().validator->is_late())
      co_await changed_.wait_for(std::min(std::max(2 * driver_.read_time, first_vote_time_min), response_time_));
    while (votes_ <= faulty_max() && is_current()) {
      changed_.reset();
      if (!yields_) ask_permitted();
      if (attempt_->verdict.decided() || std::ranges::none_of(voters_, &Voter::in_flight)) break;
      co_await changed_.wait();
    }
    ended_ = true;
    co_return votes_ > faulty_max();
  }

  // After run() has succeeded: asks all other validators. The claim's votes count, including those in flight.
  Task<Outcome<Certificate>> certify(const RequestOrder& order) {
    submission_ = driver_.make_submission(order);
    submission_->running = voters_.size();
    for (Voter& voter : voters_)
      if (!voter.in_flight) hand_over(voter);
    co_await submission_->done.wait();
    co_return driver_.certificate_of(submission_);
  }

  // After run() has failed.
  Task<Failure> failure() {
    if (number_may_be_used_ && !attempt_->verdict.decided()) co_await end_if_number_is_used(driver_, attempt_);
    Failure why = attempt_->verdict.without_quorum("voted for the operation");
    if (yields_ && !why.refusal) why.kind = FailureKind::other_pending;
    co_return why;
  }
  [[nodiscard]] bool may_need_more_time() const { return was_silent_ && is_current() && !attempt_->verdict.decided(); }

 private:
  struct Voter {
    ValidatorConnection* validator;
    bool asked = false;
    bool in_flight = false;
    bool missing = true;
    std::optional<Vote> vote{};
  };

  [[nodiscard]] Weight faulty_max() const { return driver_.network.committee.faulty_max(); }
  // A later committee has another claim order.
  [[nodiscard]] bool is_current() const { return &driver_.newest() == newest_; }

  void ask_permitted() {
    Weight missing = 0;
    for (Voter& voter : voters_) {
      if (missing > faulty_max() + (mutant("claim_window_wide") ? 1 : 0)) return;
      if (!voter.asked) ask(voter);
      if (voter.missing) missing += voter.validator->weight();
    }
  }

  void ask(Voter& voter) {
    voter.asked = voter.in_flight = true;
    driver_.scope.spawn(collect(shared_from_this(), voter));
  }

  static Task<void> collect(std::shared_ptr<Claim> self, Voter& voter) {
    auto vote = co_await self->verified_vote(*voter.validator);
    voter.in_flight = false;
    if (vote) {
      voter.vote = std::move(*vote);
      voter.missing = false;
      self->votes_ += voter.validator->weight();
    } else {
      self->note_failure(voter, vote.error());
    }
    if (self->submission_) self->hand_over(voter);
    self->changed_.set();
  }

  void hand_over(Voter& voter) {
    if (submission_->finished) return;
    if (voter.vote) return driver_.add_vote(submission_, std::move(*voter.vote));
    driver_.request_vote(submission_, *voter.validator);
  }

  void note_failure(Voter& voter, const ValidatorError& error) {
    const auto* refusal = std::get_if<Refusal>(&error);
    was_silent_ |= refusal == nullptr;
    if (refusal == nullptr || is_transient(*refusal))
      return attempt_->verdict.add_silent(describe_validator_error(error));
    const bool has_rival = holds_any<PreviousRequestPending>(*refusal);
    if (mutant("claim_skips_refusals") && !has_rival) {
      voter.missing = false;
      return;
    }
    attempt_->verdict.add(voter.validator->weight(), *refusal);
    number_may_be_used_ |= may_be_ahead(*refusal, attempt_->request());
    yields_ |= has_rival && mode_ != ClaimMode::insist;
  }

  // The last validators may not be asked before the certificate exists. They must enter the epoch at this number too, or
  // their late windows (E6) would differ.
  void move_everywhere() {
    if (std::exchange(moves_, true)) return;
    driver_.scope.spawn([](QuorumDriver::Impl& driver, Uid account) -> Task<void> {
      (void)co_await driver.migrate_all(std::move(account), std::nullopt, false);
    }(driver_, attempt_->request().account));
  }

  // Retries after transient refusals, and catches up a validator that lags.
  Task<Asked<Vote>> verified_vote(ValidatorConnection& validator) {
    const DriverOptions& options = driver_.options;
    const MonotonicTime deadline =
        driver_.executor.now() + (mode_ == ClaimMode::insist ? options.query_time_max : options.claim_time_max);
    Backoff delays = driver_.backoff();
    for (int helps = 0;;) {
      auto vote = co_await ask_for_claimed_vote(attempt_, validator, response_time_);
      if (vote && validator.check_vote(*vote)) co_return vote;
      if (vote) co_return fail(ErrorKind::corrupt, validator.info().name + " returned an invalid signature");
      const auto* refusal = std::get_if<Refusal>(&vote.error());
      bool again = refusal != nullptr && !holds_any<PreviousRequestPending>(*refusal) &&
                   !driver_.has_passed(deadline) && !ended_;
      if (again && is_transient(*refusal)) {
        co_await sleep_for(driver_.executor, std::max(delays.take(driver_.rng), asked_delay(*refusal)));
      } else if (again) {
        if (const auto* epoch = std::get_if<WrongEpoch>(refusal); epoch && epoch->current <= driver_.network.epoch)
          move_everywhere();
        again = helps < vote_helps_max &&
                co_await driver_.help_to_vote(attempt_, validator, *refusal, helps == 0, deadline);
        if (again && helps++ > 0)
          co_await sleep_for(driver_.executor, delays.take(driver_.rng));  // effects are in flight
      }
      if (!again || ended_) co_return vote;
    }
  }

  QuorumDriver::Impl& driver_;
  const QuorumDriver::Impl* newest_ = &driver_.newest();
  std::shared_ptr<Submission> attempt_;     // has the query, and the refusals during the claim
  std::shared_ptr<Submission> submission_;  // from certify() on
  ClaimMode mode_;
  Duration response_time_;
  std::vector<Voter> voters_;  // in the order of the claim
  Weight votes_ = 0;
  bool yields_ = false;
  bool ended_ = false;
  bool moves_ = false;
  bool was_silent_ = false;
  bool number_may_be_used_ = false;
  Event changed_{driver_.executor};
};

Task<Outcome<std::shared_ptr<Claim>>> QuorumDriver::Impl::claim(const RequestOrder& order, ClaimMode mode,
                                                                bool is_patient) {
  std::optional pass(co_await semaphore.enter(false));
  auto attempt =
      std::make_shared<Claim>(*this, order, mode, is_patient ? options.query_time_max : options.claim_time_max);
  if (co_await attempt->run()) co_return attempt;
  pass.reset();  // an execution needs one of its own
  Failure why = co_await attempt->failure();
  // The short timeout passes a stopped validator quickly, but also a distant one whose vote is needed.
  if (mode == ClaimMode::insist && !is_patient && attempt->may_need_more_time())
    co_return co_await claim(order, mode, true);
  co_return std::unexpected(std::move(why));
}

Task<Outcome<Certificate>> QuorumDriver::Impl::claim_and_submit(const RequestOrder& order, ClaimMode mode) {
  if (mutant("claim_nothing")) co_return co_await submit(order);
  if (mode == ClaimMode::sole_signer && order.request.epoch != network.epoch) mode = ClaimMode::yield;
  auto claimed = co_await claim(order, mode);
  if (!claimed && co_await supply_signature(*this, order)) claimed = co_await claim(order, mode);
  ZEF_CO_TRY(claimed);
  const auto pass = co_await semaphore.enter(true);
  co_return co_await (*claimed)->certify(order);
}

}  // namespace zef::client
