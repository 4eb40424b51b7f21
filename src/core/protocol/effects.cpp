#include "protocol/effects.h"

#include "base/mutant.h"
#include "protocol/credit_indexes.h"

namespace zef::protocol {
namespace {

std::vector<Effect> credits_of(const Request& request, const Transfer& transfer) {
  std::vector<Effect> effects;
  CreditIndexes positions(transfer.payments.size());
  for (const Payment& payment : transfer.payments) {
    const auto* to = std::get_if<Account>(&payment.recipient);
    if (!to) continue;  // Burn is a local effect
    const std::size_t index = positions.index_of(to->uid);
    if (index == effects.size()) {
      effects.emplace_back(Credit{request.account, request.sequence_number, to->uid, payment.amount});
    } else {
      // No honest quorum certifies a sum beyond 64 bits (R6); were one certified all the same, it saturates.
      auto& credit = std::get<Credit>(effects[index]);
      if (!mutant("drop_second_payment"))
        credit.amount = credit.amount.checked_add(payment.amount).value_or(Amount(Amount::max));
    }
  }
  return effects;
}

}  // namespace

const Uid& target_of(const Effect& effect) {
  struct Target {
    const Uid& operator()(const Credit& credit) const { return credit.recipient; }
    const Uid& operator()(const Open& open) const { return open.new_id; }
    const Uid& operator()(const Start& start) const { return std::get<StartInstance>(start.request.operation).new_id; }
    const Uid& operator()(const FeeTotal& total) const { return total.reward_account; }
    const Uid& operator()(const OpenIn& in) const { return in.open.new_id; }
    const Uid& operator()(const OpenWithoutWindow& without) const { return without.opening.open.new_id; }
  };
  return std::visit(Target{}, effect);
}

Amount amount_of(const Effect& effect) {
  if (const auto* credit = std::get_if<Credit>(&effect)) return credit->amount;
  if (const Open* open = opening(effect)) return open->funding;
  return Amount(0);
}

std::vector<Effect> effects_of(const Request& request, const Hash& request_hash) {
  if (const auto* transfer = std::get_if<Transfer>(&request.operation)) return credits_of(request, *transfer);
  std::vector<Effect> effects;
  if (const auto* open = std::get_if<OpenAccount>(&request.operation))
    effects.emplace_back(Open{open->new_id, open->new_owner, open->funding, request_hash});
  if (std::holds_alternative<StartInstance>(request.operation)) effects.emplace_back(Start{request});
  return effects;
}

std::optional<Amount> amount_spent(const Request& request) {
  if (const auto* open = std::get_if<OpenAccount>(&request.operation)) return open->funding;
  std::optional<Amount> sum(Amount(0));
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (const Payment& payment : transfer->payments)
      if (sum) sum = sum->checked_add(payment.amount);
  return sum;
}

Balance amount_burned(const Request& request) {
  Balance burned = 0;
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (const Payment& payment : transfer->payments)
      if (std::holds_alternative<Burn>(payment.recipient)) burned += payment.amount.value();
  return burned;
}

}  // namespace zef::protocol
