#include "client/account/contest.h"

#include <fmt/core.h>

#include "base/backoff.h"
#include "base/concurrent.h"
#include "base/mutant.h"
#include "client/account/rivals.h"
#include "client/account/votes.h"
#include "client/instance_driver.h"

namespace zef::client {
namespace {

constexpr Duration wait_min = std::chrono::milliseconds(100);  // P8's wait after round 0
constexpr int doublings_max = 6;

class Contest {
 public:
  Contest(QuorumDriver& quorum, Uid account, Contender contender)
      : quorum_(quorum), account_(std::move(account)), own_(std::move(contender)), epoch_(quorum.network().epoch) {
    ZEF_CHECK(!own_.approved || (own_.request && !own_.sign));
    // A wallet that wants another request than its saved one is cancelling that, and completes it only if it must.
    if (own_.saved && own_.saved->request == own_.request) rivals_.add_own(*own_.saved);
    // Only the committee of its epoch can certify a LockInto as a lock, and that may be the previous one.
    if (rivals_.order() && own_.sign && !own_.is_fresh && !std::holds_alternative<LockInto>(own_.request->operation))
      rivals_.avoid_order();
    if (!own_.reports.empty()) rivals_.add(committee(), std::move(own_.reports), quorum.executor().wall_now());
  }

  Task<Outcome<std::optional<Certificate>>> run() {
    for (;;) {
      const Step step = next_step(situation());
      if (step == Step::leave) co_return std::nullopt;
      if (step > Step::leave) co_return std::unexpected(failure_of(step));
      if (step == Step::wait) {
        co_await wait();
        continue;
      }
      auto certificate = co_await take(step);
      if (certificate) co_return std::move(*certificate);
      if (is_aborted_) co_return std::unexpected(std::move(certificate.error()));
      ZEF_CO_TRY(co_await recover(step, std::move(certificate.error())));
    }
  }

 private:
  [[nodiscard]] const Committee& committee() const { return quorum_.network().committee; }
  [[nodiscard]] MonotonicTime now() const { return quorum_.executor().now(); }

  [[nodiscard]] Situation situation() const {
    Situation situation{.signing = own_.sign       ? Signing::any_round
                                   : own_.approved ? Signing::one_attempt
                                                   : Signing::nothing,
                        .has_request = own_.request.has_value(),
                        .has_insisted = has_insisted_,
                        .must_wait = must_wait_,
                        .is_late = now() >= give_up_};
    rivals_.describe(epoch_, situation);
    return situation;
  }

  // ---- steps

  Task<Outcome<Certificate>> take(Step step) {
    poll_ = {.patience = patience() / 2,
             .can_attempt = own_.sign != nullptr,
             .follows_proof = std::exchange(own_.follows_proof, false)};
    switch (step) {
      case Step::attempt_own: has_insisted_ = rivals_.lock() || rivals_.order(); return attempt(*own_.request);
      case Step::attempt_lock: return attempt(rivals_.lock()->request());
      case Step::attempt_order: return attempt(rivals_.order()->request);
      case Step::resend_lock: rivals_.mark_lock_sent(); return resend(*rivals_.lock());
      default: rivals_.mark_order_sent(); return resend(*rivals_.order());
    }
  }

  // A LockInto needs the proof of its start, which no signature covers.
  Task<codec::Rare<Proof>> start_for(Request request) {
    const auto* lock = std::get_if<LockInto>(&request.operation);
    if (lock == nullptr) co_return std::nullopt;
    if (request == own_.request && own_.start) co_return own_.start;
    if (const auto& known = rivals_.lock(); known && known->request() == request && known->order.order.proof)
      co_return known->order.order.proof;
    InstanceDriver instances(quorum_);
    auto start = co_await instances.start_proof(lock->instance);
    co_return start ? codec::Rare(std::move(*start)) : std::nullopt;
  }

  Task<Outcome<Certificate>> resend(SavedOrder order) {
    if (std::holds_alternative<LockInto>(order.request.operation)) order.proof = co_await start_for(order.request);
    if (order.released) rivals_.use(order.released->attempt.round);
    co_return co_await quorum_.submit(std::move(order), poll_);
  }

  Task<ApprovedAttempt> sign(Request request) {
    if (own_.approved) co_return *own_.approved;
    if (unanswered_ && unanswered_->order.order.request == request) co_return *unanswered_;
    Secret secret;
    quorum_.rng().fill(secret.bytes);
    const Attempt attempt{rivals_.next_round(), hash_of(quorum_.network().id, request), commitment_to(secret)};
    ApprovedAttempt signed_attempt{co_await own_.sign(request, attempt), secret};
    if (std::holds_alternative<LockInto>(request.operation))
      signed_attempt.order.order.proof = co_await start_for(request);
    co_return signed_attempt;
  }

  Task<Outcome<RoundCertificate>> collect_prepare_votes(SubmitAttempt attempt) {
    const MonotonicTime began = now();
    auto certificate = co_await quorum_.prepare(std::move(attempt), poll_);
    if (round_trip_ == Duration::zero()) round_trip_ = now() - began;
    co_return certificate;
  }

  Task<Outcome<Certificate>> attempt(Request request) {
    unanswered_ = co_await sign(request);
    rivals_.use(unanswered_->order.attempt.round);
    SubmitAttempt query{unanswered_->order, rivals_.certificate_for(request)};
    std::optional<Outcome<RoundCertificate>> prepared;
    if (const auto check = std::exchange(own_.check, nullptr)) {
      Concurrent checking(quorum_.executor(), check());
      Concurrent preparing(quorum_.executor(), collect_prepare_votes(std::move(query)));
      ZEF_CO_TRY(abort_unless(co_await checking.result()));
      prepared = co_await preparing.result();
    } else {
      prepared = co_await collect_prepare_votes(std::move(query));
    }
    ZEF_CO_TRY_ASSIGN(auto& certificate, std::move(*prepared));

    Release release{std::move(unanswered_->order), unanswered_->secret, std::move(certificate)};
    unanswered_.reset();
    own_.approved.reset();
    if (request == own_.request && !own_.saved && (!rivals_.is_anothers(request) || mutant("helper_owns_request"))) {
      if (own_.save && !mutant("release_before_saving")) ZEF_CO_TRY(abort_unless(co_await own_.save(release)));
      rivals_.add_own(own_.saved.emplace(release));
    }
    rivals_.add_lock(release);
    rivals_.mark_lock_sent();
    co_return co_await quorum_.submit(std::move(release), poll_);
  }

  // The wallet's own failures end the contest.
  Outcome<void> abort_unless(Outcome<void> outcome) {
    is_aborted_ = !outcome;
    return outcome;
  }

  // Long enough for a rival to finish its round.
  [[nodiscard]] Duration patience() const {
    return std::max(wait_min, 3 * std::min(round_trip_, quorum_.options().retry_delay_max)) *
           (1 << std::min(waits_, doublings_max));
  }

  Task<void> wait() {
    const Duration least = patience();
    const Duration random(quorum_.rng().below(static_cast<std::uint64_t>(least.count())));
    ++waits_;
    must_wait_ = false;
    co_await sleep_for(quorum_.executor(), std::min(least + random, std::max(give_up_ - now(), Duration::zero())));
  }

  // ---- failures

  // Learns what it can from a step that got no quorum. Fails if no further step can help.
  Task<Outcome<void>> recover(Step step, Failure why) {
    const bool is_fast = step == Step::resend_order;
    const auto is = [&why]<class Kind>(std::in_place_type_t<Kind>) {
      return why.refusal && std::holds_alternative<Kind>(*why.refusal);
    };
    last_failure_ = why;
    if (quorum_.network().epoch > epoch_) co_return start_epoch();
    if (is_contended(why) ||
        (is_fast && (why.kind == FailureKind::other_pending || is(std::in_place_type<Unavailable>)))) {
      const auto carried = rank_to_carry();
      if (!is_fast) rivals_.add(committee(), std::move(poll_.reports), quorum_.executor().wall_now());
      // The only attempt gets another chance if the refusals have revealed the certificate that it must carry.
      if (std::exchange(unanswered_, std::nullopt) && carried == rank_to_carry()) own_.approved.reset();
      must_wait_ = !is_fast;
      co_return Outcome<void>{};
    }
    if (is(std::in_place_type<NotSupportedYet>))
      co_return failed(FailureKind::unavailable,
                       "too few validators support this wallet's orders: their operators must install the current "
                       "release and run 'zef store upgrade'",
                       std::move(why.refusal));
    if (is(std::in_place_type<WrongEpoch>) && epoch_ > first_epoch && !std::exchange(has_migrated_, true)) {
      ZEF_CO_TRY_ASSIGN(const std::size_t migrated, co_await quorum_.migrate_to_newest(account_));
      if (migrated == 0)
        co_return failed(
            FailureKind::unavailable,
            fmt::format("too few validators respond to move account {} into the network's newest epoch: try again",
                        account_.text()));
      rivals_.repeat();
      co_return Outcome<void>{};
    }
    if (const Duration early = time_until_round(); early > give_up_ - now() && why.kind == FailureKind::unavailable)
      co_return failed(FailureKind::invalid,
                       fmt::format("the order was proposed with a clock that was ahead, so validators accept it only "
                                   "in {} s: wait until then, or correct the clock and propose it again",
                                   early / std::chrono::seconds(1)));
    const bool is_refused = why.kind == FailureKind::insufficient_funds || why.kind == FailureKind::invalid;
    if (is_refused && (step == Step::attempt_order || is_fast) && !rivals_.is_own(rivals_.order()->request)) {
      rivals_.drop_order();
      co_return Outcome<void>{};
    }
    if (!co_await may_pass(why)) co_return std::unexpected(std::move(why));
    co_await sleep_for(quorum_.executor(), delays_.take(quorum_.rng()));
    rivals_.repeat();
    has_insisted_ &= step != Step::attempt_own;
    co_return Outcome<void>{};
  }

  [[nodiscard]] std::optional<Rank> rank_to_carry() const {
    const auto certificate = own_.request ? rivals_.certificate_for(*own_.request) : codec::Rare<RoundCertificate>();
    return certificate ? std::optional(certificate->vote.rank()) : std::nullopt;
  }

  // P8: the round of an order file is the time of its drafting.
  [[nodiscard]] Duration time_until_round() const {
    if (!own_.approved) return Duration::min();
    return std::chrono::seconds(own_.approved->order.attempt.round.value()) -
           quorum_.executor().wall_now().time_since_epoch();
  }

  Outcome<void> start_epoch() {
    if (own_.request && own_.sign && !own_.saved)
      return failed(FailureKind::out_of_date, "the network has begun a new epoch: try again",
                    WrongEpoch{quorum_.network().epoch});
    epoch_ = quorum_.network().epoch;
    rivals_.start_epoch();
    unanswered_.reset();
    has_migrated_ = false;
    return {};
  }

  // Validators apply credits and fee totals at different times, so funds that one honest validator has will reach all.
  Task<bool> may_pass(Failure why) {
    const auto* funds = why.refusal ? std::get_if<InsufficientFunds>(&*why.refusal) : nullptr;
    if (funds == nullptr) co_return why.kind == FailureKind::unavailable && !why.refusal;
    const auto found = co_await quorum_.query_account(account_);
    co_return found && found->proven_balance >= funds->needed;
  }

  [[nodiscard]] Failure failure_of(Step step) const {
    const std::string account = account_.text();
    if (step == Step::fail_split)
      return {FailureKind::other_pending, why_split(quorum_.network(), rivals_.split(), *rivals_.order()),
              std::nullopt};
    if (step == Step::fail_contended) {
      Contended contended{.round = Round(std::max(rivals_.next_round().value(), 1U) - 1), .lock = {}, .orders = {}};
      // Also if a quorum reports no lock: a faulty validator among them may withhold its vote from every other request.
      if (rivals_.lock()) contended.lock = *rivals_.lock();
      return {FailureKind::other_pending,
              fmt::format("another order has competed for the next operation of account {}, so it needs new approvals",
                          account),
              std::move(contended)};
    }
    if (last_failure_ && !is_contended(*last_failure_)) return *last_failure_;
    return {FailureKind::unavailable,
            fmt::format("other wallets keep competing for the next operation of account {}: try again", account),
            std::nullopt};
  }

  QuorumDriver& quorum_;
  Uid account_;
  Contender own_;
  Epoch epoch_;
  Rivals rivals_;
  Poll poll_;
  std::optional<ApprovedAttempt> unanswered_;  // neither certified nor contended yet, so it is sent again as it is
  std::optional<Failure> last_failure_;
  MonotonicTime give_up_ = now() + quorum_.options().operation_time_max;
  Duration round_trip_{};
  Backoff delays_{quorum_.options().retry_delay_min, quorum_.options().retry_delay_max};
  int waits_ = 0;
  bool must_wait_ = false;
  bool has_insisted_ = false;
  bool has_migrated_ = false;
  bool is_aborted_ = false;
};

}  // namespace

Task<Outcome<std::optional<Certificate>>> contest_number(QuorumDriver& quorum, Uid account, Contender contender) {
  Contest contest(quorum, std::move(account), std::move(contender));
  co_return co_await contest.run();
}

}  // namespace zef::client
