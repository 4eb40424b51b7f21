// The second half of a cancellation. The cheque is an account of the wallet by then, and an ordinary payment empties it.
#include <fmt/core.h>

#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "wallet/accounts/drivers.h"
#include "wallet/cheques/cheques.h"

namespace zef::wallet {

// A vote shows only a hash, so an account with any vote may be on its way to a lock or to another owner.
Task<Outcome<std::optional<Uid>>> Cheques::refund_recipient(Uid cheque) {
  ZEF_CO_TRY_ASSIGN(const auto& exposed, or_storage(accounts_.exposed_accounts()));
  ZEF_CO_TRY_ASSIGN(const bool is_rekeying, or_storage(keys_.is_rekeying()));
  ZEF_CO_TRY_ASSIGN(auto& views, or_storage(accounts_.all()));
  std::ranges::sort(views, std::greater<>(), [writer = cheque.parent()](const AccountView& view) {
    return std::tuple(view.uid == writer, view.chain.balance, view.uid);
  });
  for (const AccountView& view : views) {
    const bool is_safe = view.by_phrase || (!is_rekeying && std::ranges::count(exposed, view.uid) == 0);
    if (view.uid == cheque || !view.owned || !view.announced || view.archived || view.locked_into || !is_safe) continue;
    if (view.pending && !co_await accounts_.finish_own(view.uid)) continue;
    ZEF_CO_TRY_ASSIGN(const auto& state, co_await drivers_.quorum().read_account(view.uid, Fresh::operations));
    if (state.owner == view.chain.owner && !state.closed && !has_votes(state)) co_return view.uid;
  }
  co_return std::nullopt;
}

// Empties the cheque, unless it has made another operation after its cancellation, number `at`.
Task<Outcome<void>> Cheques::refund(Uid cheque, SequenceNumber at, std::string reference) {
  ZEF_CO_TRY(co_await accounts_.finish_own(cheque));
  ZEF_CO_TRY(co_await accounts_.catch_up(cheque));
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(cheque)));
  if (view.chain.next.value() != at.value() + 1) co_return Outcome<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& recipient, co_await refund_recipient(cheque));
  if (!recipient) co_return Outcome<void>{};
  const auto paid = co_await completed(payments_.pay(
      {.from = cheque, .payments = {{Account{*recipient}, {}, {}}}, .everything = true, .references = {reference}}));
  co_return paid || paid.error().kind == FailureKind::insufficient_funds ? Outcome<void>{}
                                                                         : std::unexpected(paid.error());
}

// Does nothing for a claim. The reference keeps a repeated cancellation from moving later payments to the account.
Task<Outcome<ChequeEnd>> Cheques::move_balance(ChequeEnd end) {
  const Uid cheque = end.request.account;
  const std::string reference = "cancelled cheque " + cheque.text();
  ZEF_CO_TRY_ASSIGN(const auto& is_due, or_storage(file_.read_setting(setting::cancelling(cheque))));
  if (!is_due) co_return end;
  if (end.kind == ChequeEnd::Kind::refunded) end.returned_to = cheque.parent();
  if (end.kind == ChequeEnd::Kind::ours) {
    if (auto moved = co_await refund(cheque, end.request.sequence_number, reference); !moved) {
      moved.error().message.insert(0, "the cheque is cancelled, but its balance is not moved yet: ");
      co_return std::unexpected(std::move(moved.error()));
    }
    ZEF_CO_TRY_ASSIGN(const auto& made, or_storage(references_.find(cheque, reference)));
    const auto* transfer = made ? std::get_if<Transfer>(&made->request.operation) : nullptr;
    if (const auto* to = transfer != nullptr ? std::get_if<Account>(&transfer->payments.front().recipient) : nullptr) {
      end.returned_to = to->uid;
      end.amount = transfer->payments.front().amount;
      end.fee = Amount(end.fee.value() + fee_with_tag(fee_of(drivers_.network(), made->request), *transfer).value());
      ZEF_CO_TRY(or_storage(accounts_.archive(cheque)));
    } else {  // another client may have emptied it
      ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(cheque)));
      if (view.chain.next.value() > end.request.sequence_number.value() + 1)
        end.amount = Amount(static_cast<std::uint64_t>(std::clamp<Balance>(view.chain.balance, 0, Amount::max)));
    }
  }
  ZEF_CO_TRY(or_storage(file_.put_setting(setting::cancelling(cheque), std::nullopt)));
  co_return end;
}

}  // namespace zef::wallet
