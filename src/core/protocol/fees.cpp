// The fee rule: what a request costs (docs/reference/protocol.md). fee_of() is declared in protocol/effects.h.
// check_fees() in genesis.cpp bounds the prices, and shard/fees.cpp pays the fees out to validators.
#include <algorithm>

#include "protocol/credit_indexes.h"
#include "protocol/effects.h"

namespace zef::protocol {
namespace {

using u128 = unsigned __int128;

std::size_t count_credits(const Transfer& transfer) {
  if (transfer.payments.size() == 1) return std::holds_alternative<Account>(transfer.payments[0].recipient) ? 1 : 0;
  CreditIndexes positions(transfer.payments.size());
  for (const Payment& payment : transfer.payments)
    if (const auto* to = std::get_if<Account>(&payment.recipient)) positions.index_of(to->uid);
  return positions.count();
}

}  // namespace

Amount fee_of(const Network& network, const Request& request) {
  if (std::holds_alternative<LockInto>(request.operation)) return Amount(0);  // L2: the derived request pays
  const Network& then = network.in(request.epoch);                            // E6
  const FeeSchedule& fees = then.fees;
  u128 share = u128(fees.base) + u128(fees.per_byte) * encoded_size(request);
  if (const auto* transfer = std::get_if<Transfer>(&request.operation)) {
    share += u128(fees.per_remote_effect) * count_credits(*transfer);
  } else if (std::holds_alternative<OpenAccount>(request.operation)) {
    share += u128(fees.per_remote_effect) + fees.per_creation;
  } else if (const auto* start = std::get_if<StartInstance>(&request.operation)) {
    share += u128(fees.per_remote_effect) + fees.per_creation;
    share += u128(fees.per_instance_account) * start->accounts.size();
  }
  // Saturates only for a request that R1 refuses as too long.
  return Amount(static_cast<std::uint64_t>(std::min<u128>(share * then.committee.size(), Amount::max)));
}

}  // namespace zef::protocol
