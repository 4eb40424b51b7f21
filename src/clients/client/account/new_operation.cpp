// The part of an AccountDriver that takes a new operation from its checks to its execution (account_driver.h). The functions
// stand in the order in which they run. decide() has contest.cpp collect the votes, with sign() and make_pending().
#include <fmt/core.h>

#include "base/at_exit.h"
#include "base/concurrent.h"
#include "base/mutant.h"
#include "client/account/contest.h"
#include "client/account/groups.h"
#include "client/account/order_failures.h"
#include "client/account_driver.h"
#include "client/quorum/quorum_impl.h"
#include "protocol/request_rules.h"
#include "protocol/votes.h"

namespace zef::client {

Task<Outcome<Completed>> AccountDriver::run(Operation operation, RunOptions options) {
  const Turn turn = co_await take_turn();
  if (pending_ && !pending_lock() && !is_claimed() && !sequel_ && pending_->request.operation == operation) {
    auto done = co_await complete_pending(options.until);
    if (done || done.error().kind != FailureKind::out_of_date || pending_) co_return done;
  }
  co_return co_await run_new([&] { return as_built(operation); }, std::move(options));
}

Task<Outcome<Operation>> AccountDriver::as_built(Outcome<Operation> operation) { co_return operation; }

Task<Outcome<Completed>> AccountDriver::run_new(Build build, RunOptions options) {
  const auto earlier = pending_ ? std::optional(pending_->request.sequence_number) : std::nullopt;
  auto certified = co_await certify_new(std::move(build), options);
  if (certified && options.sequel) certified = co_await certify_sequel();
  const bool is_followed = certified && options.is_followed && options.is_followed();
  auto completed =
      certified ? co_await complete_pending(options.until, is_followed) : std::unexpected(certified.error());
  if (!completed && pending_ && pending_->request.sequence_number != earlier)
    co_return std::unexpected(as_pending(std::move(completed.error()), pending_->request));
  co_return completed;
}

Task<Outcome<void>> AccountDriver::certify_new(Build build, RunOptions options, std::optional<Proof> start) {
  constexpr int numbers_max = 256;  // that other signers may take first
  for (int number = 1;; ++number) {
    if (!can_carry()) ZEF_CO_TRY(co_await finish_earlier());
    auto built = co_await build_request(build, options.at);
    if (!built && pending_) ZEF_CO_TRY(co_await execute_earlier());
    ZEF_CO_TRY_ASSIGN(const auto& request, std::move(built));
    auto certified = co_await try_request(request, options, start);
    const bool has_moved = chain_.next != request.sequence_number || chain_.head != request.previous ||
                           quorum_.network().epoch != request.epoch;
    if (certified || certified.error().kind != FailureKind::out_of_date || pending_ || !has_moved || options.at ||
        number == numbers_max)
      co_return certified;
  }
}

Task<Outcome<Request>> AccountDriver::build_request(const Build& build, std::optional<SequenceNumber> at) {
  if (at && at != chain_.next)
    co_return failed(FailureKind::out_of_date, fmt::format("account {} has changed; try again", uid().text()));
  ZEF_CO_TRY(check_signer(true));
  ZEF_CO_TRY_ASSIGN(auto& operation, co_await build());
  Request request = make_request(std::move(operation));
  ZEF_CO_TRY(policy_.check_fee(quorum_.network(), request));
  co_return request;
}

Task<Outcome<void>> AccountDriver::try_request(Request request, RunOptions options, std::optional<Proof> start) {
  ZEF_CHECK(!pending_ || proof_);
  const Balance reserve = options.sequel ? cost_of(quorum_.network(), make_request(*options.sequel)) : 0;
  // E8: validators refuse the first request of a new account if it is of an earlier epoch than the opening.
  const bool is_first = chain_.next == SequenceNumber(0) && uid().parent();
  const auto may_be_fast = [&] { return policy_.sole_signer && !has_other_signer_ && !is_member() && !is_first; };
  // The earlier certificate waits only for an attempt that needs no read.
  if (pending_ && (may_be_fast() || !check_shape(request) || !check_rules(quorum_.network(), chain_, request, start) ||
                   chain_.balance < cost_of(quorum_.network(), request) + reserve))
    ZEF_CO_TRY(co_await execute_earlier());
  if (!pending_) ZEF_CO_TRY(co_await check_against_rules(request, start, reserve));
  LastCheck check = std::move(options.check);
  if (may_be_fast()) ZEF_CO_TRY(co_await check_before_fast_order(request, std::exchange(check, nullptr)));
  if (may_be_fast()) {
    BatchSignature signature = co_await quorum_.sign(*key_, request);
    ZEF_CO_TRY(co_await make_pending(
        RequestOrder{std::move(request), key_->public_key(), std::move(signature), std::move(start)}, options));
    co_return co_await certify_pending(/*is_fresh=*/true);
  }
  Contender contender{.request = std::move(request), .start = std::move(start), .follows_proof = pending_.has_value()};
  contender.check = pending_ ? LastCheck([&] { return execute_beside(check); }) : check;
  contender.save = [&](SavedOrder order) { return make_pending(std::move(order), options); };
  ZEF_CO_TRY_ASSIGN(auto& helped, co_await decide(std::move(contender)));
  if (!helped) co_return Outcome<void>{};
  ZEF_CO_TRY(co_await execute_other(std::move(*helped)));  // another copy has released an equal request first
  co_return failed(FailureKind::out_of_date,
                   fmt::format("account {} was changed by another wallet; try again", uid().text()));
}

// Checks the rules before signing. The account is read only if the known balance, less `reserve`, is too low.
Task<Outcome<void>> AccountDriver::check_against_rules(Request request, const std::optional<Proof>& start,
                                                       Balance reserve) {
  if (const auto shape = check_shape(request); !shape)
    co_return failed(kind_of(shape.error()), describe(shape.error()), shape.error());
  std::optional<MonotonicTime> give_up;
  bool is_reported = false;  // some validator has the funds
  for (int reads = 0;; ++reads) {
    auto checked = check_rules(quorum_.network(), chain_, request, start);
    if (const Balance needed = cost_of(quorum_.network(), request) + reserve; reserve > 0 && chain_.balance < needed)
      checked = std::unexpected(InsufficientFunds{chain_.balance, needed});
    if (checked) co_return Outcome<void>{};
    const auto* funds = std::get_if<InsufficientFunds>(&checked.error());
    if (!funds) co_return failed(kind_of(checked.error()), describe(checked.error()), checked.error());
    if (reads >= 2) {  // a credit in flight has had its chance
      if (!is_reported || (give_up && quorum_.executor().now() >= *give_up))
        co_return failed(FailureKind::insufficient_funds, describe(checked.error()), checked.error());
      if (!give_up) co_await quorum_.bring_credits(uid());
      give_up = give_up.value_or(quorum_.executor().now() + quorum_.options().credit_time_max);
      co_await sleep_for(quorum_.executor(), quorum_.options().retry_delay_min);
    }
    ZEF_CO_TRY_ASSIGN(const auto& summary, co_await adopt_network(reads == 0 ? Fresh::owner : Fresh::operations));
    if (chain_.next != request.sequence_number || chain_.head != request.previous)
      co_return failed(FailureKind::out_of_date,
                       fmt::format("account {} was changed by another wallet; try again", uid().text()));
    for (const auto& [index, state] : summary.answers) is_reported |= state.balance >= funds->needed;
  }
}

// A fast order cannot be replaced, so its checks come first. A restored file may not know of an earlier fast order, which
// one read reveals.
Task<Outcome<void>> AccountDriver::check_before_fast_order(Request request, LastCheck check) {
  std::optional<Concurrent<Outcome<AccountSummary>>> reading;
  if (!has_read_) reading.emplace(quorum_.executor(), adopt_network());
  if (check) ZEF_CO_TRY(co_await check());
  if (reading) ZEF_CO_TRY(co_await reading->result());
  if (chain_.head != request.previous || quorum_.network().epoch != request.epoch)
    co_return failed(FailureKind::out_of_date, fmt::format("account {} has changed; try again", uid().text()));
  co_return Outcome<void>{};
}

Task<Outcome<std::optional<Certificate>>> AccountDriver::decide(Contender contender) {
  ZEF_CHECK(proof_.has_value() == contender.follows_proof && !lock_);
  if (can_sign() && !contender.approved) contender.sign = std::bind_front(&AccountDriver::sign, this);
  if (!contender.save) contender.save = [this](SavedOrder order) { return make_pending(std::move(order)); };
  if (!proof_) contender.saved = pending_;
  const SequenceNumber number = chain_.next;
  auto decided = co_await contest_number(quorum_, uid(), contender);
  if (proof_) {  // the earlier certificate is not executed, so nothing was released
    ZEF_CHECK(!decided);
    co_return decided;
  }
  if (!decided && decided.error().kind == FailureKind::other_pending && decided.error().refusal) {
    const auto* unsigned_vote = std::get_if<PreviousRequestPending>(&*decided.error().refusal);
    const auto freed = quorum_.network().epoch > first_epoch ? co_await free_from_old_epoch(decided.error())
                       : unsigned_vote != nullptr            ? co_await complete_unsigned(unsigned_vote->pending)
                                                             : std::unexpected(decided.error());
    contender.saved = pending_;
    contender.reports.clear();
    decided = freed ? co_await contest_number(quorum_, uid(), contender) : std::unexpected(freed.error());
  }
  if (!decided) {
    ZEF_CO_TRY(co_await settle_refused(std::move(decided.error())));
    co_return std::nullopt;
  }
  if (!*decided) co_return std::nullopt;

  Certificate& certificate = **decided;
  const Request& winner = *request_in(certificate.value);
  ZEF_CHECK(winner.account == uid() && winner.sequence_number == number);
  if (pending_ && pending_->request == winner) {
    if (!std::holds_alternative<Lock>(certificate.value.kind)) {
      ZEF_CO_TRY(co_await adopt_certified(Proof{chain_.account, {}, std::move(certificate), std::nullopt}));
    } else {
      if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_lock(certificate)));
      lock_ = std::move(certificate);
    }
    co_return std::nullopt;
  }
  if (winner == contender.request) co_return std::move(certificate);
  if (pending_ && std::holds_alternative<Lock>(certificate.value.kind)) {
    if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->drop_order(pending_->request)));
    forget_pending();
  }
  const auto executed = co_await execute_other(std::move(certificate));
  if (!executed) co_return std::unexpected(pending_ ? as_undecided(executed.error()) : executed.error());
  co_return lost_number(uid(), number);
}

Task<RoundOrder> AccountDriver::sign(Request request, Attempt attempt) {
  ZEF_CHECK(can_sign());
  if (!is_member()) {
    BatchSignature signature = co_await quorum_.sign(*key_, attempt);
    co_return RoundOrder{{std::move(request), key_->public_key(), std::move(signature), {}}, attempt};
  }
  const NetworkId& network = quorum_.network().id;
  std::vector<MemberApproval> approvals;
  for (const crypto::SigningKey& key : membership_->keys)
    approvals.push_back(approve(network, membership_->group, hash_of(network, attempt), key).value());
  co_return group_order(network, std::move(request), attempt, membership_->group, std::move(approvals)).value();
}

// On disk before it is sent, because any holder can then have it executed.
Task<Outcome<void>> AccountDriver::make_pending(SavedOrder order, RunOptions options) {
  ZEF_CHECK(!pending_ && !proof_ && !lock_);
  ZEF_CHECK(order.request.sequence_number == chain_.next && order.request.previous == chain_.head);
  auto& references = options.references;
  std::optional<Sequel> sequel;
  if (options.sequel) {
    const ChainState after = chain_after(quorum_.network(), chain_, order.request);
    sequel = {{order.request.epoch, uid(), after.next, after.head, *options.sequel}, std::exchange(references, {})};
  }
  if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_order(order, std::move(references), sequel)));
  pending_ = std::move(order);
  sequel_ = std::move(sequel);
  co_return Outcome<void>{};
}

Task<Outcome<Completed>> AccountDriver::complete_pending(Until until, bool is_followed) {
  Completed completed{.request = pending_->request, .proof = {}, .fee = {}, .acknowledged = {}};
  ZEF_CO_TRY(co_await certify_pending());
  completed.fee = fee_of(quorum_.network(), completed.request);
  reported_ = until == Until::certified;
  if (reported_ || is_followed || mutant("done_before_executed"))
    co_return Completed{completed.request, *proof_, completed.fee, {}};
  ZEF_CO_TRY_ASSIGN(auto& summary, co_await execute_pending(&completed.proof));
  completed.acknowledged = std::move(summary.acknowledged);
  co_return completed;
}

// A new operation has its certificate already, unless it is a fast order.
Task<Outcome<void>> AccountDriver::certify_pending(bool is_fresh) {
  if (proof_ || lock_) co_return Outcome<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& other,
                    co_await decide({.request = pending_->request, .start = pending_->proof, .is_fresh = is_fresh}));
  ZEF_CHECK(!other && (proof_ || lock_));
  co_return Outcome<void>{};
}

Task<Outcome<ExecutionSummary>> AccountDriver::execute_pending(Proof* executed) {
  const SequenceNumber at = pending_->request.sequence_number;
  const std::shared_ptr<Handover> handover = handover_.lock();
  if (handover) handover->has_begun = true;
  const AtExit ended([&] {
    if (handover) handover->ended.set();
  });
  auto summary = co_await quorum_.execute(*proof_);
  if (!summary) summary = std::unexpected(as_undecided(std::move(summary.error())));
  if (summary && storage_)
    if (const auto saved = co_await storage_->save_executed(chain_.account, at); !saved)
      summary = std::unexpected(as_failure(saved.error()));
  if (handover) handover->outcome = summary;
  if (!summary) co_return summary;
  if (executed != nullptr) *executed = std::move(*proof_);
  forget_pending();
  co_return summary;
}

}  // namespace zef::client
