#include "wallet/spending.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/concurrent.h"
#include "base/parallel.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "net/flow.h"
#include "protocol/effects.h"
#include "protocol/verification.h"
#include "wallet/payouts.h"
#include "wallet/recipients.h"
#include "wallet/storage_failure.h"

namespace zef::wallet {

Outcome<Transfer> transfer_of(const std::vector<Payment>& payments) {
  if (payments.empty() || payments.size() > decltype(Transfer::payments)::max_size_allowed)
    return failed(FailureKind::invalid, "a transfer carries 1 to 256 payments");
  return Transfer{.payments = {payments.begin(), payments.end()}};
}

Task<Outcome<void>> check_recipients(Wallet& wallet, QuorumDriver& quorum, std::vector<Uid> recipients,
                                     bool allow_unopened) {
  constexpr std::size_t checks_at_once = 256;
  std::ranges::sort(recipients);
  recipients.erase(std::ranges::unique(recipients).begin(), recipients.end());
  // The protocol rules refuse accounts that can never exist.
  std::erase_if(recipients, [&](const Uid& uid) {
    return uid.depth() == 1 && uid.parts().front() >= quorum.network().genesis_accounts;
  });
  std::vector<std::optional<Outcome<void>>> checked(recipients.size());
  co_await in_parallel(quorum.executor(), recipients.size(), checks_at_once, [&](std::size_t i) {
    const auto own = wallet.account(recipients[i]);
    const bool allowed = allow_unopened || (own && own->announced);
    return net::detail::keep_result(check_recipient(quorum, recipients[i], allowed), checked[i]);
  });
  for (const auto& one : checked) ZEF_CO_TRY(*one);
  co_return Outcome<void>{};
}

Task<Outcome<std::vector<Proof>>> fetch_history_page(QuorumDriver& quorum, Uid account, SequenceNumber from,
                                                     SequenceNumber to, const char* advice) {
  // No proof crosses a multiple of proof_requests_max.
  const SequenceNumber end(std::min(to.value(), (from.value() | (protocol::proof_requests_max - 1)) + 1));
  auto proofs = co_await quorum.fetch_executed(account, from, end);
  if (!proofs || !proofs->empty()) co_return proofs;
  co_return failed(FailureKind::unavailable, fmt::format("no reachable validator has operation {} of account {}{}",
                                                         from.value(), account.text(), advice));
}

Task<Outcome<std::vector<Request>>> fetch_operations(QuorumDriver& quorum, Uid account, SequenceNumber from,
                                                     SequenceNumber to) {
  ZEF_CO_TRY_ASSIGN(const auto& proofs, co_await fetch_history_page(quorum, account, from, to, "; try again later"));
  std::vector<Request> requests;
  for (const Proof& proof : proofs) {
    const auto items = form_of(proof);
    ZEF_CHECK(items);  // verified by the driver
    for (const auto& item : *items)
      if (const SequenceNumber number = item.request->sequence_number;
          number.value() == from.value() + requests.size() && number < to)
        requests.push_back(*item.request);
  }
  co_return requests;
}

bool is_final(Wallet& wallet, const ReferencedPayment& payment) {
  if (payment.done) return true;
  const auto view = wallet.account(payment.request.account);
  return view && view->chain.next > payment.request.sequence_number;
}

// The fee depends on the size of the request, not on amounts or sequence numbers.
Balance Spending::fee_for(Operation operation) const {
  const auto view = wallet_.account(account_);
  if (wallet_.is_copy() || options_.referenced || (view && (view->group || view->watched)))
    static_cast<void>(add_tag(operation, quorum_.rng()));
  const Network& network = quorum_.network().newest();
  const Request request{network.epoch, account_, SequenceNumber(0), {}, std::move(operation)};
  return fee_with_tag(fee_of(network, request), request.operation).value();
}

std::optional<Payment> Spending::largest(Payment payment, Balance available) const {
  const Balance most = available - fee_for(Transfer{{payment}});
  if (most < 1 || most < static_cast<Balance>(quorum_.network().newest().fees.min_credit.value())) return std::nullopt;
  payment.amount = Amount(static_cast<std::uint64_t>(std::min<Balance>(most, Amount::max)));
  return payment;
}

Task<Outcome<Balance>> Spending::settled_balance() {
  co_await quorum_.learn_epochs();  // their fees may differ
  if (const auto view = wallet_.account(account_); !options_.dry_run && view && view->pending && !view->locked_into) {
    const auto finished = co_await wallet_.finish_own(account_);
    const auto after = wallet_.account(account_);
    if (!finished && after && after->pending) co_return std::unexpected(finished.error());
  }
  auto summary = co_await quorum_.read_account(account_, Fresh::credits);
  if (summary && has_votes(*summary) && !options_.dry_run) {
    ZEF_CO_TRY(co_await wallet_.finish_others(account_));
    summary = co_await quorum_.read_account(account_, Fresh::credits);
  }
  if (summary) co_return summary->balance;
  summary.error().message += "; nothing more was signed";
  co_return std::unexpected(std::move(summary.error()));
}

Task<Outcome<Spending::Quote>> Spending::quote(Transfer transfer) {
  Concurrent epochs(quorum_.executor(), quorum_.learn_epochs(quorum_.options().query_time_max));
  ZEF_CO_TRY_ASSIGN(const auto& summary, co_await quorum_.read_account(account_, Fresh::credits));
  static_cast<void>(co_await epochs.result());
  const Balance fee = fee_for(transfer);
  Balance total = fee;
  for (const Payment& payment : transfer.payments) total += payment.amount.value();
  co_return Quote{summary.balance, fee, total};
}

Task<Outcome<std::vector<Payment>>> Spending::repeated_by(Request request, std::string reference,
                                                          std::vector<Payment> payments, bool everything) {
  const Operation operation = without_tag(request.operation);
  const auto* paid = std::get_if<Transfer>(&operation);
  if (everything && paid != nullptr && !paid->payments.empty()) payments.front().amount = paid->payments.front().amount;
  bool same = request.account == account_ && paid != nullptr && std::ranges::equal(paid->payments, payments);
  if (same && everything && !is_tagged_as_everything(quorum_.network().id, request, reference)) {
    // A payment with a stated amount was everything if the account has been empty since.
    ZEF_CO_TRY_ASSIGN(const auto& state, co_await quorum_.read_account(account_, Fresh::credits));
    same = state.next.value() == request.sequence_number.value() + 1 && state.proven_balance == 0;
  }
  co_return same ? std::move(payments) : std::vector<Payment>();
}

// Whether the order of a reference has lost its sequence number. Except in a dry run, it is executed otherwise.
Task<Outcome<bool>> Spending::is_lost(Request order, std::string reference) {
  if (!options_.dry_run) {
    ZEF_CO_TRY(co_await wallet_.finish_own(account_));
    ZEF_CO_TRY_ASSIGN(const auto& now, or_storage(wallet_.find_reference(account_, reference)));
    co_return !now || now->request != order;
  }
  ZEF_CO_TRY_ASSIGN(const auto& state, co_await quorum_.read_account(account_, Fresh::operations));
  co_return state.next > order.sequence_number;  // or it was executed, which the search then shows
}

Task<Outcome<std::optional<Spending::Earlier>>> Spending::earlier(std::string reference, std::vector<Payment> payments,
                                                                  bool everything) {
  ZEF_CO_TRY_ASSIGN(auto& found, or_storage(wallet_.find_reference(account_, reference)));
  if (found && found->request.account == account_) {
    ZEF_CO_TRY_ASSIGN(auto& repeated, co_await repeated_by(found->request, reference, payments, everything));
    bool lost = false;
    if (!repeated.empty() && !is_final(wallet_, *found))
      ZEF_CO_TRY_SET(lost, co_await is_lost(found->request, reference));
    if (!lost) co_return Earlier{std::move(*found), std::move(repeated)};
    found.reset();
  }
  auto search =
      options_.dry_run ? wallet_.peek_reference(account_, reference) : wallet_.recall_reference(account_, reference);
  ZEF_CO_TRY_ASSIGN(auto& on_ledger, co_await std::move(search));
  if (on_ledger) found = std::move(on_ledger);
  if (!found) {
    Payouts payouts(wallet_, account_);
    ZEF_CO_TRY_ASSIGN(auto& elsewhere, co_await payouts.find_in_other_accounts({reference}));
    if (elsewhere.empty()) co_return std::nullopt;
    found = std::move(elsewhere.begin()->second);
  }
  ZEF_CO_TRY_ASSIGN(auto& repeated, co_await repeated_by(found->request, reference, std::move(payments), everything));
  co_return Earlier{std::move(*found), std::move(repeated)};
}

Task<Outcome<Balance>> Spending::paid_so_far(Payment like) {
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet_.account(account_)));
  SequenceNumber end = view.chain.next;
  if (options_.dry_run) {  // which has left the file as it was
    ZEF_CO_TRY_ASSIGN(const auto& state, co_await quorum_.read_account(account_, Fresh::operations));
    end = std::max(end, state.next);
  }
  Balance sum = 0;
  const auto add = [&](const Request& request) {
    const auto* transfer = std::get_if<Transfer>(&request.operation);
    if (transfer == nullptr) return;
    for (const Payment& payment : transfer->payments)
      if (payment.recipient == like.recipient && payment.memo == like.memo) sum += payment.amount.value();
  };
  Payouts payouts(wallet_, account_);
  ZEF_CO_TRY(co_await payouts.visit_history(end, add));
  co_return sum;
}

Task<Outcome<Spending::Remainder>> Spending::everything(Payment payment) {
  ZEF_CO_TRY_ASSIGN(const Balance balance, co_await settled_balance());
  co_return Remainder{balance, fee_for(Transfer{{payment}}), largest(payment, balance)};
}

Task<Outcome<Spending::Remainder>> Spending::before_closing(std::optional<Uid> recipient) {
  ZEF_CO_TRY_ASSIGN(const Balance balance, co_await settled_balance());
  const Balance fee = fee_for(protocol::CloseAccount{});
  co_return Remainder{balance, fee,
                      recipient ? largest({Account{*recipient}, Amount(1), {}}, balance - fee) : std::nullopt};
}

}  // namespace zef::wallet
