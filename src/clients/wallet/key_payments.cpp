#include "wallet/key_payments.h"

#include <fmt/core.h>

#include "client/tags.h"
#include "codec/json.h"
#include "crypto/verify.h"
#include "wallet/openings.h"
#include "wallet/payouts.h"
#include "wallet/shared_accounts.h"
#include "wallet/spending.h"

namespace zef::wallet {
namespace {

// An empty account that is older stays unused, which costs the fee of another opening.
constexpr std::uint64_t empty_account_age_max = 256;  // operations

Task<Outcome<void>> refuse_used_elsewhere(Wallet& wallet, Uid from, std::string reference) {
  if (reference.empty()) co_return Outcome<void>{};
  Payouts payouts(wallet, std::move(from));
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await payouts.find_in_other_accounts({reference}));
  if (found.empty()) co_return Outcome<void>{};
  co_return failed(FailureKind::invalid, reference_conflict(reference, found.begin()->second.request));
}

Payment payment_to(const Uid& account, Amount amount, const std::string& memo) {
  return {.recipient = Account{account}, .amount = amount, .memo = {memo.begin(), memo.end()}};
}

// The payer's child into which an untagged operation makes this payment; nullptr if it does something else.
const Uid* funded_child(const KeyPayment& payment, const Operation& operation) {
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() != 1) return nullptr;
  const Payment& paid = transfer->payments.front();
  const auto* to = std::get_if<Account>(&paid.recipient);
  const bool fits = to != nullptr && to->uid.parent() == payment.from &&
                    to->uid.parts().back() <= sequence_number_last.value() &&
                    paid == payment_to(to->uid, payment.amount.value_or(paid.amount), payment.memo);
  return fits ? &to->uid : nullptr;
}

bool opens_for(const Request& request, const PublicKey& owner) {
  const auto* opening = std::get_if<OpenAccount>(&request.operation);
  return opening != nullptr && opening->new_owner == owner;
}

KeyPaid paid_by_opening(Completed done) {
  const OpenAccount open = std::get<OpenAccount>(done.request.operation);
  const Balance fee = done.fee.value();
  return {open.new_id, open.funding, fee, std::move(done)};
}

Outcome<void> check_affordable(const KeyPayment& payment, const KeyQuote& quote, Balance least) {
  if (payment.fee_max && quote.fee > payment.fee_max->value())
    return failed(FailureKind::invalid,
                  fmt::format("the fee is now {} units, above the limit of {}, so nothing was signed; "
                              "check the fee and try again",
                              codec::to_decimal(quote.fee), payment.fee_max->value()));
  if (quote.amount >= least && quote.amount + quote.fee <= quote.balance) return {};
  return failed(
      FailureKind::insufficient_funds,
      fmt::format("account {} holds {} units, but the payment and its fee need {}", payment.from.text(),
                  codec::to_decimal(quote.balance), codec::to_decimal(std::max(quote.amount, least) + quote.fee)));
}

Balance least_credit(const Network& network) { return std::max<Balance>(1, network.newest().fees.min_credit.value()); }

}  // namespace

bool KeyPayments::needs_transfer(const KeyPayment& payment) const {
  const auto view = wallet_.account(payment.from);
  // An order file shows members that they mean one payment. Otherwise only a tag keeps equal payments apart.
  const bool tagged = view && view->group ? !view->needs_approvals() : wallet_.is_copy() && (!view || !view->watched);
  return !payment.memo.empty() || !payment.reference.empty() || tagged;
}

Task<Outcome<KeyQuote>> KeyPayments::quote(KeyPayment payment) {
  constexpr std::size_t memo_max = decltype(Payment::memo)::max_size_allowed;
  if (!impl_.quorum) co_return failed(FailureKind::unavailable, not_connected);
  if (!crypto::is_usable(payment.key))
    co_return failed(FailureKind::invalid, payment.key.hex() + " is not a usable Ed25519 key");
  ZEF_CO_TRY(impl_.refuse_group_key(payment.key));
  if (payment.memo.size() > memo_max)
    co_return failed(FailureKind::invalid,
                     fmt::format("the memo has {} bytes; the limit is {}", payment.memo.size(), memo_max));
  ZEF_CO_TRY_ASSIGN(const auto& child, sample_child(payment.from));
  Spending spending(wallet_, *impl_.quorum, payment.from, {.referenced = !payment.reference.empty()});
  ZEF_CO_TRY_ASSIGN(auto& transfer, transfer_of({payment_to(child, Amount(0), payment.memo)}));
  ZEF_CO_TRY_ASSIGN(const auto& funding, co_await spending.quote(std::move(transfer)));
  const Network& network = impl_.quorum->network();
  if (payment.amount && payment.amount->value() < least_credit(network))
    co_return failed(FailureKind::invalid,
                     fmt::format("a payment of {} is below the minimum of {}", payment.amount->value(),
                                 codec::to_decimal(least_credit(network))));
  const Balance fee = opening_fee(network, child) + (needs_transfer(payment) ? funding.fee : 0);
  const Balance amount =
      payment.amount ? payment.amount->value() : std::min<Balance>(funding.balance - fee, Amount::max);
  co_return KeyQuote{funding.balance, amount, fee};
}

Outcome<bool> KeyPayments::is_same(const KeyPayment& payment, const Request& request) {
  if (request.account != payment.from) return false;
  const Operation operation = without_tag(request.operation);
  if (const auto* opening = std::get_if<OpenAccount>(&operation))
    return payment.memo.empty() && payment.reference.empty() && opening->new_owner == payment.key &&
           opening->funding != Amount(0) && opening->funding == payment.amount.value_or(opening->funding);
  const Uid* child = funded_child(payment, operation);
  if (child == nullptr) return false;
  // A certificate suffices: another copy may have executed the opening that this one was interrupted in.
  ZEF_TRY_ASSIGN(const auto& stored,
                 or_storage(impl_.file->request(payment.from, SequenceNumber(child->parts().back()))));
  if (!stored || (stored->state != RequestState::certified && stored->state != RequestState::executed)) return false;
  return opens_for(stored->request, payment.key);
}

Outcome<std::optional<Request>> KeyPayments::find_referenced(const KeyPayment& payment) {
  if (payment.reference.empty()) return std::nullopt;
  ZEF_TRY_ASSIGN(auto& before, or_storage(wallet_.find_reference(payment.from, payment.reference)));
  if (!before) return std::nullopt;
  ZEF_TRY_ASSIGN(const bool same, is_same(payment, before->request));
  if (same) return std::move(before->request);
  return failed(FailureKind::invalid, reference_conflict(payment.reference, before->request));
}

// The payment without its reference may be a funded opening.
Outcome<void> KeyPayments::refuse_twin(KeyPayment payment) {
  ZEF_TRY_ASSIGN(const auto& known, or_storage(wallet_.find_reference(payment.from, payment.reference)));
  ZEF_TRY_ASSIGN(const auto& pending, SharedAccounts(wallet_).unfinished(payment.from));
  if (known || !pending || !payment.amount) return {};
  payment.reference.clear();
  ZEF_TRY_ASSIGN(const bool same, is_same(payment, pending->request));
  return same ? refuse_unreferenced_twin(wallet_, payment.from, pending->request.operation) : Outcome<void>{};
}

Task<Outcome<std::optional<Request>>> KeyPayments::peek(KeyPayment payment) {
  if (payment.reference.empty()) co_return std::nullopt;
  ZEF_CO_TRY(refuse_twin(payment));
  ZEF_CO_TRY_ASSIGN(auto& found, co_await wallet_.peek_reference(payment.from, payment.reference));
  if (!found) {
    ZEF_CO_TRY_ASSIGN(auto& known, find_referenced(payment));
    if (!known) ZEF_CO_TRY(co_await refuse_used_elsewhere(wallet_, payment.from, payment.reference));
    ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet_.account(payment.from)));
    co_return known && known->sequence_number < view.chain.next ? std::move(known) : std::nullopt;
  }
  const Operation operation = without_tag(found->request.operation);
  if (const Uid* child = funded_child(payment, operation)) {
    const SequenceNumber at(child->parts().back());
    ZEF_CO_TRY_ASSIGN(const auto& opening,
                      co_await fetch_operations(*impl_.quorum, payment.from, at, SequenceNumber(at.value() + 1)));
    if (opens_for(opening.front(), payment.key)) co_return std::move(found->request);
  }
  co_return failed(FailureKind::invalid, reference_conflict(payment.reference, found->request));
}

// The request that an earlier call signed for this payment, and that must be finished in place of a new one.
Task<Outcome<std::optional<Request>>> KeyPayments::find_signed(KeyPayment payment) {
  if (!payment.reference.empty()) {
    ZEF_CO_TRY(refuse_twin(payment));
    ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet_.account(payment.from)));
    ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(wallet_.find_reference(payment.from, payment.reference)));
    if (known && known->request.account == payment.from)
      ZEF_CO_TRY(find_referenced(payment));  // a conflict sends nothing
    if (view.pending && !view.locked_into)
      ZEF_CO_TRY(co_await finish_pending_of(impl_, payment.from));  // it may be lost
    ZEF_CO_TRY(co_await wallet_.recall_reference(payment.from, payment.reference));
    if (auto referenced = find_referenced(payment); !referenced || *referenced) co_return referenced;
  }
  ZEF_CO_TRY_ASSIGN(auto& pending, or_storage(impl_.file->unfinished(payment.from)));
  if (!pending) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const bool referenced, or_storage(impl_.file->may_have_reference(pending->request)));
  ZEF_CO_TRY_ASSIGN(const bool same, is_same(payment, pending->request));
  ZEF_CO_TRY_ASSIGN(const bool reported, or_storage(impl_.file->is_reported(pending->request)));
  if (referenced || reported || !same) co_return std::nullopt;
  co_return std::move(pending->request);
}

Task<Outcome<std::optional<Uid>>> KeyPayments::find_empty_account(KeyPayment payment) {
  SyncReport ignored;
  ZEF_CO_TRY(co_await impl_.sync_operations(payment.from, ignored));
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet_.account(payment.from)));
  const std::uint64_t next = view.chain.next.value();
  for (std::uint64_t age = 1; age <= std::min(next, empty_account_age_max); ++age) {
    const Uid child = payment.from.child(SequenceNumber(next - age));
    ZEF_CO_TRY_ASSIGN(const auto& opened, executed_opening(*impl_.file, child));
    if (!opened || opened->request.operation != Operation(OpenAccount{child, payment.key, Amount(0)})) continue;
    const auto summary = co_await impl_.quorum->query_account(child);
    if (!summary && summary.error().kind != FailureKind::not_found) co_return std::unexpected(summary.error());
    // Only the newest is examined. One that validators do not know yet was opened a moment ago.
    if (!summary || (summary->next == SequenceNumber(0) && !summary->pending && summary->proven_balance == 0))
      co_return child;
    break;
  }
  co_return std::nullopt;
}

Task<Outcome<KeyPaid>> KeyPayments::open(KeyPayment payment, Amount funding) {
  const MakeOpening make = [&](const Uid& child) { return OpenAccount{child, payment.key, funding}; };
  ZEF_CO_TRY_ASSIGN(auto& done, co_await open_next_child(impl_, payment.from, make));
  co_return paid_by_opening(std::move(done));
}

Task<Outcome<KeyPaid>> KeyPayments::fund(KeyPayment payment, Uid account, Amount amount) {
  std::vector<Payment> payments{payment_to(account, amount, payment.memo)};
  auto transfer = payment.reference.empty()
                      ? wallet_.transfer(payment.from, std::move(payments))
                      : wallet_.transfer_once(payment.from, std::move(payments), payment.reference);
  ZEF_CO_TRY_ASSIGN(auto& done, co_await std::move(transfer));
  const Balance fee = fee_with_tag(done.fee, done.request.operation).value();
  co_return KeyPaid{std::move(account), amount, fee, std::move(done)};
}

// Everything is checked before the first operation, so that a refused payment leaves no empty account.
Task<Outcome<KeyPaid>> KeyPayments::pay_anew(KeyPayment payment) {
  ZEF_CO_TRY(co_await finish_pending_of(impl_, payment.from));
  ZEF_CO_TRY_ASSIGN(auto& cost, co_await quote(payment));
  const Network& network = impl_.quorum->network();
  std::optional<Uid> account;
  if (needs_transfer(payment)) ZEF_CO_TRY_SET(account, co_await find_empty_account(payment));
  if (account) {
    cost.fee -= opening_fee(network, *account);
    if (!payment.amount) cost.amount = std::min<Balance>(cost.balance - cost.fee, Amount::max);
  }
  ZEF_CO_TRY(check_affordable(payment, cost, least_credit(network)));
  const Amount amount(static_cast<std::uint64_t>(cost.amount));
  if (!needs_transfer(payment)) co_return co_await open(payment, amount);
  if (account) co_return co_await fund(payment, *account, amount);
  ZEF_CO_TRY_ASSIGN(const auto& opened, co_await open(payment, Amount(0)));
  ZEF_CO_TRY_ASSIGN(auto& paid, co_await fund(payment, opened.account, amount));
  paid.fee += opened.fee;
  co_return std::move(paid);
}

Task<Outcome<KeyPaid>> KeyPayments::pay(KeyPayment payment) {
  ZEF_CO_TRY(impl_.signer_of(payment.from));
  ZEF_CO_TRY_ASSIGN(const auto& earlier, co_await find_signed(payment));
  if (earlier && std::holds_alternative<Transfer>(earlier->operation)) {
    const Payment& paid = std::get<Transfer>(earlier->operation).payments.front();
    co_return co_await fund(payment, std::get<Account>(paid.recipient).uid, paid.amount);
  }
  if (earlier) {
    ZEF_CO_TRY_ASSIGN(const auto& driver, impl_.signer_of(payment.from));
    auto done = co_await driver->run(earlier->operation);  // fails if another request has won its number
    if (done) co_return paid_by_opening(std::move(*done));
    if (driver->pending()) co_return std::unexpected(std::move(done.error()));
  }
  ZEF_CO_TRY(co_await refuse_used_elsewhere(wallet_, payment.from, payment.reference));
  auto paid = co_await pay_anew(payment);
  if (paid || payment.reference.empty() || paid.error().kind == FailureKind::unavailable) co_return paid;
  // Meanwhile, another copy may have made this payment into an account of its own choice.
  const auto other = co_await find_signed(payment);
  if (!other || !*other) co_return paid;
  const Payment& made = std::get<Transfer>((*other)->operation).payments.front();
  co_return co_await fund(payment, std::get<Account>(made.recipient).uid, made.amount);
}

}  // namespace zef::wallet
