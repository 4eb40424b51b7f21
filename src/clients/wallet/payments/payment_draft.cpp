#include "wallet/payments/payment_draft.h"

#include <fmt/core.h>

#include "client/account/groups.h"
#include "client/tags.h"
#include "crypto/verify.h"
#include "protocol/effects.h"
#include "wallet/accounts/openings.h"
#include "wallet/payments/reference_spellings.h"

namespace zef::wallet {
namespace {

Balance least_amount(const Network& network, const Address& recipient) {
  return std::holds_alternative<Burn>(recipient) ? 1 : std::max<Balance>(1, network.fees.min_credit.value());
}

Outcome<Transfer> transfer_for(QuorumDriver& quorum, const PaymentRequest& request, std::span<const Payment> payments,
                               bool by_order) {
  const Network& network = quorum.network().newest();
  const WallTime now = quorum.executor().wall_now();
  std::vector<Payment> tags;
  for (const std::string& reference : request.references)
    tags.push_back(reference_tag(network.id, request.from, reference));
  if (tags.size() > 1) {
    Transfer batch = batch_of(payments, tags, request.from, network.fees.min_credit, now);
    if (!is_batch(batch))  // no search would find its tags
      return failed(FailureKind::invalid, "the memo equals the tag of the reference; change either");
    return batch;
  }
  if (!tags.empty()) return tagged(payments, request.everything ? tag_of_everything(tags.front()) : tags.front(), now);
  Payment tag = random_tag(quorum.rng());
  if (by_order) std::ranges::copy(unreferenced_prefix, tag.memo.begin());
  return tagged(payments, std::move(tag), now);
}

}  // namespace

Outcome<void> check_form(const PaymentRequest& request) {
  constexpr std::size_t memo_max = decltype(Payment::memo)::max_size_allowed;
  const auto invalid = [](std::string why) { return failed(FailureKind::invalid, std::move(why)); };
  const std::size_t count = request.payments.size();
  // A reference may name a longer transfer of an earlier release, so the draft checks today's limit.
  if (count == 0 || count > decltype(Transfer::payments)::max_size_allowed)
    return invalid(fmt::format("a transfer carries 1 to {} payments, not {}", tagged_payments_max, count));
  if ((request.key || request.everything) && count > 1)
    return invalid("a payment to a key, or of everything, cannot be combined with other payments");
  if (request.key && !crypto::is_usable(*request.key))
    return invalid(request.key->hex() + " is not a usable Ed25519 key");
  if (request.key && customer_of({Account{}, {}, request.payments.front().memo}))
    return invalid("a payment to a key cannot be for a customer; pay the deposit address, or change the memo");
  const bool is_batch = request.references.size() > 1;
  std::set<std::string> distinct;
  for (const std::string& reference : request.references) distinct.insert(plain_spelling(reference));
  if (std::ranges::count(request.references, "") > 0) return invalid("a reference must not be empty");
  if (is_batch && (distinct.size() != count || request.references.size() != count || count > batch_payments_max))
    return invalid(fmt::format("a batch has up to {} payments, each with a reference of its own", batch_payments_max));
  for (const Payment& payment : request.payments) {
    if (payment.memo.size() > memo_max)
      return invalid(fmt::format("the memo has {} bytes; the limit is {}", payment.memo.size(), memo_max));
    if (is_batch && std::holds_alternative<Burn>(payment.recipient)) return invalid("a batch pays only accounts");
  }
  return {};
}

Outcome<PaymentDraft> draft_payment(QuorumDriver& quorum, const PaymentRequest& request, const DraftTerms& terms) {
  const Network& network = quorum.network().newest();
  PaymentDraft draft{.opening = {}, .operation = {}, .payments = request.payments};
  Payment& first = draft.payments.front();
  if (request.key) {
    ZEF_TRY(sample_child(request.from));
    const Uid account = terms.opened.value_or(request.from.child(terms.number));
    first.recipient = Account{account};
    if (!terms.opened) draft.opening = OpenAccount{account, *request.key, Amount(0)};
  }
  // An order file is one request, so its opening carries the amount.
  const bool is_funded_opening = draft.opening && terms.by_order;
  if (is_funded_opening && (!first.memo.empty() || !request.references.empty()))
    return failed(FailureKind::invalid,
                  fmt::format("account {} pays by order file, so a payment to a key cannot have a memo or a reference; "
                              "open an account for the key, then pay that",
                              request.from.text()));
  if (is_funded_opening)
    draft.operation = *std::exchange(draft.opening, std::nullopt);
  else
    ZEF_TRY_SET(draft.operation, transfer_for(quorum, request, draft.payments, terms.by_order));
  draft.fee = fee_for(network, request.from, draft.operation) +
              (draft.opening ? fee_for(network, request.from, *draft.opening) : 0);

  if (request.everything) {
    const Balance needed = draft.fee + least_amount(network, first.recipient);
    if (terms.balance < needed)
      return failed(FailureKind::insufficient_funds,
                    fmt::format("account {} holds {} units, which leaves too little to send after the fee of {}",
                                request.from.text(), terms.balance, draft.fee),
                    InsufficientFunds{terms.balance, needed});
    first.amount = Amount(static_cast<std::uint64_t>(std::min<Balance>(terms.balance - draft.fee, Amount::max)));
  }
  (is_funded_opening ? std::get<OpenAccount>(draft.operation).funding
                     : std::get<Transfer>(draft.operation).payments.front().amount) = first.amount;
  for (std::size_t i = 0; i < draft.payments.size(); ++i)
    if (const auto refusal = broken_rule(network, request.from, draft.payments[i]);
        refusal && std::holds_alternative<InvalidOperation>(*refusal))
      return failed(FailureKind::invalid,
                    (draft.payments.size() > 1 ? fmt::format("payment {}: ", i + 1) : "") + describe(*refusal));
  return draft;
}

std::optional<Refusal> broken_rule(const Network& network, const Uid& from, const Payment& payment) {
  const ChainState chain{.account = from, .balance = Amount::max};
  const Request request{network.epoch, from, chain.next, chain.head, Transfer{{payment}}};
  const auto checked = check_rules(network, chain, request, std::nullopt);
  return checked ? std::nullopt : std::optional(checked.error());
}

}  // namespace zef::wallet
