#include "wallet/payments/repetitions.h"

#include <fmt/core.h>

#include "client/tags.h"
#include "protocol/effects.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/history_pages.h"

namespace zef::wallet {

Outcome<std::optional<ReferencedPayment>> Repetitions::find(const PaymentRequest& request) {
  ZEF_TRY_ASSIGN(auto& found,
                 or_storage(references_.find_all(request.from, request.references, {request.payments, request.key})));
  return std::move(found.front());
}

Task<Outcome<bool>> Repetitions::is_same(const PaymentRequest& request, Request earlier, bool empties) {
  if (earlier.account != request.from || (request.everything && !empties)) co_return false;
  std::vector<Payment> wanted = request.payments;
  if (const auto* funded = std::get_if<OpenAccount>(&earlier.operation))  // of an order file
    co_return funded->new_owner == request.key&& wanted.front().memo.empty() && funded->funding != Amount(0) &&
        (request.everything || funded->funding == wanted.front().amount);
  const Operation operation = without_tag(earlier.operation);
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || is_batch(earlier.operation)) co_return false;
  const Payment& paid = transfer->payments.front();
  if (request.everything) wanted.front().amount = paid.amount;
  if (request.key) wanted.front().recipient = paid.recipient;
  const bool is_equal = std::ranges::equal(transfer->payments, wanted);
  if (!is_equal || !request.key) co_return is_equal;

  // The recipient must be a child that the payer has opened for the key.
  const auto* to = std::get_if<Account>(&paid.recipient);
  if (to == nullptr || to->uid.parent() != request.from || to->uid.parts().back() >= earlier.sequence_number.value())
    co_return false;
  const SequenceNumber number(to->uid.parts().back());
  ZEF_CO_TRY_ASSIGN(auto& stored, or_storage(file_.request(request.from, number)));
  if (!stored || stored->state == RequestState::over) {
    ZEF_CO_TRY_ASSIGN(auto& page, co_await fetch_operations(drivers_.quorum(), request.from, number,
                                                            SequenceNumber(number.value() + 1)));
    stored = StoredRequest{.request = std::move(page.front())};
  }
  const auto* opening = std::get_if<OpenAccount>(&stored->request.operation);
  co_return opening != nullptr && opening->new_owner == request.key;
}

Task<Outcome<void>> Repetitions::refuse_conflict(const PaymentRequest& request, ReferencedPayment payment) {
  const Request& earlier = payment.request;
  const std::string& reference = request.references.front();
  bool empties = is_tagged_as_everything(drivers_.network().id, earlier, reference);
  if (request.everything && !empties && earlier.account == request.from) {
    // A payment with a stated amount was everything if the account has been empty since.
    ZEF_CO_TRY_ASSIGN(const auto& state, co_await drivers_.quorum().read_account(request.from, Fresh::operations));
    empties = state.next.value() == earlier.sequence_number.value() + 1 && state.proven_balance == 0;
  }
  ZEF_CO_TRY_ASSIGN(const bool same, co_await is_same(request, earlier, empties));
  if (!same || !std::holds_alternative<Transfer>(earlier.operation))
    co_return failed(FailureKind::invalid, reference_conflict(reference, request.from, payment));
  co_return Outcome<void>{};
}

Task<Outcome<void>> Repetitions::refuse_twin(const PaymentRequest& request) {
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(request.from)));
  ZEF_CO_TRY_ASSIGN(const auto& twin, accounts_.unfinished(request.from));
  if (!twin || twin->has_reference || (!view.pending && twin->may_have_reference)) co_return Outcome<void>{};
  ZEF_CO_TRY_ASSIGN(const bool same, co_await is_same(request, twin->request, false));
  if (!same) co_return Outcome<void>{};
  if (!view.pending) {  // another member may have submitted the order
    ZEF_CO_TRY_ASSIGN(const auto& state, co_await drivers_.quorum().read_account(request.from, Fresh::operations));
    if (state.next > twin->request.sequence_number) co_return Outcome<void>{};
  }
  co_return failed(
      FailureKind::other_pending,
      fmt::format("operation {} of account {} is the same payment without this reference, and is unfinished; "
                  "nothing new was signed. 'zef wallet {}' completes it, and repeating this command then "
                  "makes a second payment",
                  twin->request.sequence_number.value(), request.from.text(), view.pending ? "sync" : "approve FILE"));
}

Task<Outcome<std::optional<PaymentResult>>> Repetitions::resume(const PaymentRequest& request) {
  if (request.references.empty()) co_return co_await resume_equal(request);
  if (request.references.size() == 1) co_return co_await resume_referenced(request);
  ZEF_CO_TRY_ASSIGN(const std::size_t unused,
                    or_storage(references_.count_unused(request.from, request.references, {request.payments})));
  if (unused == request.references.size()) co_return std::nullopt;
  co_return failed(FailureKind::out_of_date, fmt::format("the reference '{}' is in use", request.references[unused]));
}

Task<Outcome<std::optional<PaymentResult>>> Repetitions::resume_equal(const PaymentRequest& request) {
  ZEF_CO_TRY_ASSIGN(const auto& before, accounts_.unfinished(request.from));
  if (!before || before->may_have_reference) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const bool same, co_await is_same(request, before->request, before->empties));
  if (!same) co_return std::nullopt;
  auto done = co_await accounts_.resume(before->request);
  if (!done) {
    ZEF_CO_TRY_ASSIGN(const auto& after, accounts_.unfinished(request.from));
    if (!after || after->request.operation != before->request.operation) co_return std::unexpected(done.error());
    co_return Pending{after->request, std::move(done.error())};
  }
  if (!*done) co_return std::nullopt;
  const Amount fee = fee_with_tag((*done)->fee, (*done)->request.operation);
  co_return Paid{.completed = std::move(**done), .fee = fee, .is_resumed = true};
}

Task<Outcome<std::optional<PaymentResult>>> Repetitions::resume_referenced(const PaymentRequest& request) {
  ZEF_CO_TRY_ASSIGN(auto& earlier, find(request));
  if (earlier && earlier->request.account != request.from) {  // a copy may have used it for this account too
    ZEF_CO_TRY(co_await accounts_.catch_up(request.from));
    ZEF_CO_TRY_SET(earlier, find(request));
  }
  if (!earlier) ZEF_CO_TRY(co_await refuse_twin(request));
  if (earlier) ZEF_CO_TRY(co_await refuse_conflict(request, *earlier));
  if (earlier && !earlier->done) {
    auto finished = co_await accounts_.finish_own(request.from);
    ZEF_CO_TRY_SET(earlier, find(request));  // nothing if another request has won
    if (earlier && !earlier->done) {
      ZEF_CHECK(!finished);
      co_return Pending{earlier->whole(), std::move(finished.error())};
    }
    if (earlier) ZEF_CO_TRY(co_await refuse_conflict(request, *earlier));  // another copy's may have won
  }
  if (!earlier) co_return std::nullopt;
  auto proof = file_.find_proof(request.from, earlier->request.sequence_number);
  if (!proof)
    co_return std::unexpected(
        storage({ErrorKind::corrupt, "the wallet is missing a certificate; run 'zef wallet sync'"}));
  const Request& whole = earlier->whole();
  const Amount fee = fee_of(drivers_.network(), whole);
  co_return AlreadyPaid{{whole, std::move(*proof), fee, {}}, fee_with_tag(fee, whole.operation)};
}

Task<Outcome<std::optional<ReferencedPayment>>> Repetitions::peek(const PaymentRequest& request) {
  if (request.references.size() != 1) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(auto& earlier, find(request));
  if (!earlier) ZEF_CO_TRY(co_await refuse_twin(request));
  const bool is_own = earlier && earlier->request.account == request.from;
  if (!is_own || !earlier->is_final) {
    if (is_own) {  // if its number is used, only the ledger shows by what
      ZEF_CO_TRY_ASSIGN(const auto& state, co_await drivers_.quorum().read_account(request.from, Fresh::operations));
      if (state.next > earlier->request.sequence_number) earlier.reset();
    }
    ZEF_CO_TRY_ASSIGN(auto& on_ledger, co_await references_.peek(request.from, request.references));
    if (on_ledger.front()) earlier = std::move(on_ledger.front());
  }
  if (earlier) ZEF_CO_TRY(co_await refuse_conflict(request, *earlier));
  co_return std::move(earlier);
}

}  // namespace zef::wallet
