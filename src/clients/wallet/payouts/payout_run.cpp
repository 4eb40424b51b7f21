#include "wallet/payouts/payout_run.h"

#include "base/concurrent.h"
#include "base/parallel.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "wallet/file/storage_failure.h"
#include "wallet/file/wallet_file.h"
#include "wallet/payments/payment_draft.h"
#include "wallet/payouts/rewritten_references.h"
#include "wallet/recipients.h"

namespace zef::wallet {
namespace {

const Uid& paid_account(const Payout& payout) { return std::get<Account>(payout.payment.recipient).uid; }

Task<void> note_refusal(Task<Outcome<void>> check, Uid recipient, Outcome<std::map<Uid, Failure>>& refused) {
  if (!refused) co_return;
  auto checked = co_await std::move(check);
  if (!checked && checked.error().kind == FailureKind::unavailable) refused = std::unexpected(checked.error());
  if (!checked && refused) refused->emplace(std::move(recipient), std::move(checked.error()));
}

}  // namespace

Task<Outcome<std::map<Uid, Failure>>> PayoutRun::refused_recipients(std::span<const Payout> payouts) {
  constexpr std::size_t checks_at_once = 512;
  std::set<Uid> recipients;
  for (const Payout& payout : payouts) recipients.insert(paid_account(payout));
  Outcome<std::map<Uid, Failure>> refused;
  auto next = recipients.begin();
  co_await in_parallel(quorum_.executor(), recipients.size(), checks_at_once, [&](std::size_t) {
    const Uid& recipient = *next++;
    return note_refusal(check_recipient(quorum_, recipient), recipient, refused);
  });
  co_return refused;
}

Task<Outcome<void>> PayoutRun::find_rewritten(std::span<const Payout> payouts, SequenceNumber end, PayoutPlan& plan) {
  ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(wallet_.file().references_of(from_)));
  RewrittenReferences rewritten(quorum_.network().id, from_, payouts, plan.positions, known);
  if (!rewritten.has_candidates()) co_return Outcome<void>{};
  ZEF_CO_TRY(co_await payouts_.visit_history(end, [&](const Request& request) { rewritten.compare(request); }));
  plan.problems.insert(rewritten.problems().begin(), rewritten.problems().end());
  co_return Outcome<void>{};
}

Task<Outcome<PayoutPlan>> PayoutRun::plan(std::vector<Payout> payouts) {
  ZEF_CO_TRY(co_await payouts_.refuse_twin(payouts));
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet_.accounts().view(from_)));
  if (options_.dry_run || view.pending) {
    auto checked = co_await check(payouts);
    if (options_.dry_run || !checked || !checked->problems.empty()) co_return checked;
  }
  // A new order file may replace an order that cannot be completed.
  const auto finished = co_await wallet_.accounts().finish_own(from_);
  if (!finished && (!options_.by_order || finished.error().kind != FailureKind::other_pending)) ZEF_CO_TRY(finished);
  ZEF_CO_TRY(co_await wallet_.accounts().catch_up(from_));
  co_return co_await check(payouts);
}

Task<Outcome<PayoutPlan>> PayoutRun::check(std::span<const Payout> payouts) {
  std::vector<std::string> references;
  std::vector<Payment> payments;
  for (const Payout& payout : payouts) {
    references.push_back(payout.reference);
    payments.push_back(payout.payment);
  }
  Concurrent payer(quorum_.executor(), quorum_.read_account(from_, Fresh::operations));
  ZEF_CO_TRY_ASSIGN(auto& on_ledger, co_await wallet_.references().peek(from_, references));
  ZEF_CO_TRY_ASSIGN(const auto& state, co_await payer.result());
  PayoutPlan plan{.balance = state.proven_balance};
  ZEF_CO_TRY_ASSIGN(auto& in_file, or_storage(wallet_.references().find_all(from_, references, {payments})));
  for (std::size_t i = 0; i < payouts.size(); ++i) {
    std::optional<ReferencedPayment>& earlier = in_file[i];
    if (on_ledger[i] && !(earlier && earlier->done && earlier->request.account == from_))
      earlier = std::move(on_ledger[i]);
    const bool is_same = earlier && earlier->request.account == from_ &&
                         is_signed_for(earlier->request.operation, Transfer{{payouts[i].payment}});
    if (is_same && earlier->is_final) {
      ++plan.paid;
      plan.paid_by[i] = earlier->id();
    } else if (earlier && !is_same) {
      plan.problems[i] = reference_conflict(payouts[i].reference, from_, *earlier);
    } else if (const auto refusal = broken_rule(quorum_.network(), from_, payouts[i].payment)) {
      plan.problems[i] =
          std::holds_alternative<InsufficientFunds>(*refusal) ? "the amount is too large" : describe(*refusal);
    } else {
      plan.positions.push_back(i);
      plan.amount += payouts[i].payment.amount.value();
      plan.unpaid.push_back(payouts[i]);
    }
  }
  ZEF_CO_TRY(co_await find_rewritten(payouts, state.next, plan));
  ZEF_CO_TRY_ASSIGN(const auto& refused, co_await refused_recipients(plan.unpaid));
  for (std::size_t i = 0; i < plan.unpaid.size(); ++i) {
    const auto found = refused.find(paid_account(plan.unpaid[i]));
    if (found != refused.end()) plan.problems[plan.positions[i]] = found->second.message;
  }
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet_.accounts().view(from_)));
  for (std::span<const Payout> rest = plan.unpaid; !rest.empty(); ++plan.transfers) {
    const Request batch = next_batch(quorum_.network(), from_, rest, Amount::max);
    // An order that is written again keeps its epoch, and so its fee (E6).
    const Request& priced = options_.by_order && view.approved && without_tag(*view.approved) == without_tag(batch)
                                ? *view.approved
                                : batch;
    plan.fees += fee_with_tag(fee_of(quorum_.network(), priced), batch.operation).value();
    rest = rest.subspan(std::max<std::size_t>(tags_of(batch.operation).size(), 1));
  }
  co_return plan;
}

// Each batch stops at its certificate, which the next one takes along.
Task<Outcome<void>> PayoutRun::pay(PayoutPlan& plan, OnPaid on_paid) {
  std::optional<Amount> fee_max = options_.fee_max;
  std::optional<Concurrent<Outcome<void>>> confirming;
  for (std::size_t done = 0; done < plan.unpaid.size();) {
    Payouts::Step step = co_await payouts_.pay_some(std::span(plan.unpaid).subspan(done), fee_max, Until::certified);
    if (confirming) ZEF_CO_TRY(co_await confirming->result());
    const std::size_t first = std::exchange(done, done + step.count);
    if (auto* paid = step.outcome ? std::get_if<Paid>(&*step.outcome) : nullptr) {
      if (fee_max) fee_max = fee_max->checked_sub(paid->fee).value();
      confirming.emplace(quorum_.executor(), confirm(std::move(*paid), step.count, done < plan.unpaid.size(), on_paid));
      continue;
    }
    ZEF_CO_TRY_ASSIGN(const auto& made, completed(std::move(step.outcome)));
    for (std::size_t i = first; i < done; ++i) {
      ++plan.paid;
      plan.paid_by[plan.positions[i]] = referenced_id(quorum_.network().id, made.request, plan.unpaid[i].reference);
      plan.amount -= plan.unpaid[i].payment.amount.value();
    }
    on_paid(0, Amount(0));
  }
  if (confirming) ZEF_CO_TRY(co_await confirming->result());
  co_return Outcome<void>{};
}

Task<Outcome<void>> PayoutRun::confirm(Paid paid, std::size_t count, bool is_followed, const OnPaid& on_paid) {
  const Amount fee = paid.fee;
  ZEF_CO_TRY(completed(co_await wallet_.payments().deliver(std::move(paid), is_followed)));
  on_paid(count, fee);
  co_return Outcome<void>{};
}

}  // namespace zef::wallet
