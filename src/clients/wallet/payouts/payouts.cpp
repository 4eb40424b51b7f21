#include "wallet/payouts/payouts.h"

#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "protocol/request_rules.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/payments/reference_spellings.h"
#include "wallet/payments/repetitions.h"

namespace zef::wallet {

PaymentRequest request_for(const Uid& from, std::span<const Payout> payouts) {
  PaymentRequest request{.from = from, .payments = {}};
  for (const Payout& payout : payouts) {
    request.payments.push_back(payout.payment);
    request.references.push_back(payout.reference);
  }
  return request;
}

Request next_batch(const Network& network, const Uid& from, std::span<const Payout> payouts, Balance funds) {
  const ChainState chain{.account = from, .balance = funds};
  const PaymentRequest all = request_for(from, payouts.first(std::min(payouts.size(), batch_payments_max)));
  std::vector<Payment> tags;
  for (const std::string& reference : all.references) tags.push_back(reference_tag(network.id, from, reference));
  Request request{network.epoch, from, chain.next, chain.head, Transfer{{all.payments.front(), tags.front()}}};
  if (const auto single = tagged({&all.payments.front(), 1}, tags.front(), WallTime())) request.operation = *single;
  if (tags.size() == 1) return request;
  Request batch = request;
  batch.operation = batch_of(all.payments, tags, from, network.fees.min_credit, WallTime());
  auto& payments = std::get<Transfer>(batch.operation).payments;
  for (std::size_t count = tags.size(); count > 1; --count) {
    if (check_shape(batch) && check_rules(network, chain, batch, std::nullopt) && is_batch(batch.operation))
      return batch;
    payments.erase(payments.end() - 4, payments.end() - 2);
  }
  return request;
}

Amount fee_share(const Network& network, const ReferencedPayment& payment) {
  const Request& whole = payment.whole();
  const Amount fee = fee_with_tag(fee_of(network, whole), whole.operation);
  if (!payment.batch) return fee;
  const auto tags = tags_of(whole.operation);
  const bool is_first = *tags.front() == std::get<Transfer>(payment.request.operation).payments.back();
  return Amount(fee.value() / tags.size() + (is_first ? fee.value() % tags.size() : 0));
}

Result<KnownReferences> Payouts::known_references() {
  ZEF_TRY_ASSIGN(const auto& references, file_.references_of(from_));
  return KnownReferences(drivers_.network().id, from_, references);
}

Task<Outcome<void>> Payouts::visit_history(SequenceNumber end, std::function<void(const Request&)> visit) {
  const SequenceNumber missing = file_.first_missing(from_, end).value_or(SequenceNumber(0));
  for (std::uint64_t number = 0; number < missing.value(); ++number) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.request(from_, SequenceNumber(number))));
    if (stored) visit(stored->request);
  }
  for (SequenceNumber next = missing; next < end;) {
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(drivers_.quorum(), from_, next, end));
    next = SequenceNumber(page.back().sequence_number.value() + 1);
    std::ranges::for_each(page, visit);
  }
  ZEF_CO_TRY_ASSIGN(const auto& pending, or_storage(file_.unfinished(from_)));
  if (pending && pending->request.sequence_number >= end) visit(pending->request);
  co_return Outcome<void>{};
}

Result<std::size_t> Payouts::count_unused(std::span<const Payout> payouts) {
  std::set<std::string> seen;
  std::vector<std::string> distinct;
  std::vector<Payment> payments;
  for (const Payout& payout : payouts.first(std::min(payouts.size(), batch_payments_max))) {
    if (!seen.insert(plain_spelling(payout.reference)).second) break;
    distinct.push_back(payout.reference);
    payments.push_back(payout.payment);
  }
  return references_.count_unused(from_, distinct, {payments});
}

Task<Outcome<void>> Payouts::refuse_twin(std::span<const Payout> payouts) {
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(from_)));
  const std::optional<Request>& open = view.pending ? view.pending : view.approved;
  Repetitions repetitions(file_, drivers_, accounts_, references_);
  Outcome<void> alone;
  for (const Payout& payout : payouts) {
    if (!open || !is_signed_for(open->operation, Transfer{{payout.payment}})) continue;
    ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(references_.find(from_, payout.reference)));
    if (known && known->request == *open) co_return Outcome<void>{};
    const PaymentRequest request = request_for(from_, {&payout, 1});
    if (!known) alone = co_await repetitions.refuse_twin(request);
  }
  co_return alone;
}

// A batch that fails is tried again without what has made it fail, so a failure finally concerns a single payout.
Task<Payouts::Step> Payouts::pay_some(std::span<const Payout> payouts, std::optional<Amount> fee_max, Until until) {
  if (!drivers_.is_connected()) co_return Step{payouts.size(), failed(FailureKind::unavailable, not_connected)};
  // The known balance is a lower bound, so it limits the batch only after a failure has refreshed it.
  for (Balance funds = Amount::max;;) {
    const auto unused = or_storage(count_unused(payouts));
    if (!unused) co_return Step{payouts.size(), std::unexpected(unused.error())};
    payouts = payouts.first(std::max<std::size_t>(*unused, 1));
    payouts = payouts.first(std::max<std::size_t>(
        tags_of(next_batch(drivers_.quorum().network(), from_, payouts, funds).operation).size(), 1));
    PaymentRequest request = request_for(from_, payouts);
    request.fee_max = fee_max;
    request.until = until;
    auto result = co_await payments_.pay(std::move(request));
    if (result || payouts.size() == 1) co_return Step{payouts.size(), std::move(result)};

    const Failure& why = result.error();
    const auto* inactive = why.refusal ? std::get_if<InactiveAccount>(&*why.refusal) : nullptr;
    const auto refused = std::ranges::find_if(payouts, [&](const Payout& payout) {
      return inactive != nullptr && payout.payment.recipient == Address(Account{inactive->account});
    });
    const auto view = accounts_.view(from_);
    if (refused != payouts.end())
      payouts = payouts.first(std::max<std::size_t>(static_cast<std::size_t>(refused - payouts.begin()), 1));
    else if (why.kind == FailureKind::insufficient_funds && view)
      funds = view->chain.balance < funds ? view->chain.balance : 0;
    else if (why.kind != FailureKind::out_of_date || count_unused(payouts) == payouts.size())
      co_return Step{payouts.size(), std::move(result)};
  }
}

Task<Outcome<PaymentResult>> Payouts::pay(Payout payout, Until until) {
  co_return co_await from_callback<Outcome<PaymentResult>>([&](auto done) {
    waiting_.push_back({std::move(payout), until, std::move(done)});
    if (!std::exchange(is_paying_, true)) scope_.spawn(pay_waiting());
  });
}

Task<void> Payouts::pay_waiting() {
  while (!waiting_.empty()) {
    co_await sleep_for(drivers_.executor(),
                       Duration::zero());  // for the other callers of this iteration of the event loop
    std::vector<Payout> payouts;
    for (std::size_t i = 0; i < std::min(waiting_.size(), batch_payments_max); ++i)
      payouts.push_back(waiting_[i].payout);
    Step step = co_await pay_some(payouts, std::nullopt, Until::certified);
    std::vector<Waiting> served;
    for (; served.size() < step.count; waiting_.pop_front()) served.push_back(std::move(waiting_.front()));
    scope_.spawn(answer(std::move(served), std::move(step.outcome)));
  }
  is_paying_ = false;
}

Task<void> Payouts::answer(std::vector<Waiting> served, Outcome<PaymentResult> outcome) {
  for (Waiting& one : served)
    if (one.until == Until::certified) one.done(outcome);
  if (auto* paid = outcome ? std::get_if<Paid>(&*outcome) : nullptr)
    outcome = co_await payments_.deliver(std::move(*paid), /*is_followed=*/!waiting_.empty());
  for (Waiting& one : served)
    if (one.until == Until::executed) one.done(outcome);
}

}  // namespace zef::wallet
