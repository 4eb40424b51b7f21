#include "shop/same_owner.h"

#include <fmt/format.h>

#include "wallet/accounts/history_pages.h"

namespace zef::shop {
namespace {

std::unexpected<Problem> owner_unchecked(const client::Failure& failure) {
  return rest::problem(
      503, "NoAnswer",
      fmt::format("cannot check who owns the account that paid: {}. Retry with the same key", failure.message), 2);
}

std::unexpected<Problem> owner_may_differ(const protocol::Uid& payer, std::string_view why) {
  return rest::problem(
      409, "OwnerChanged",
      fmt::format("account {} {}: ask the customer, and name the recipient in 'to'", payer.text(), why));
}

}  // namespace

// The payer may have given its account away or swapped it. The ledger does not tell that from a rotation of its key.
Task<std::expected<void, Problem>> check_same_owner(client::QuorumDriver& quorum, IncomingPayment paid) {
  constexpr std::uint64_t operations_max = 10'000;
  constexpr int rereads_max = 4;
  constexpr Duration reread_delay = std::chrono::milliseconds(500);
  const protocol::Uid payer = protocol::Uid::parse(paid.sender).value_or(protocol::Uid());
  // A cancelled cheque is a child account that has paid its writer without a memo. Up to 0.5.0, it kept its key.
  if (paid.invoice.empty() && paid.memo.empty() && payer.parent() == protocol::Uid::parse(paid.account))
    co_return owner_may_differ(payer, "may be a cancelled cheque, which anyone with its link controls");
  auto state = co_await quorum.read_account(payer, client::Fresh::operations);
  // Only its owner can read an unfinished operation. One that lasts may be a lock, with which a swap takes the account.
  const auto busy_at = state && state->pending ? std::optional(state->next) : std::nullopt;
  for (int reads = 0; state && state->pending && state->next == busy_at; ++reads) {
    if (reads == rereads_max) co_return owner_may_differ(payer, "has an unfinished operation, which may hand it over");
    co_await sleep_for(quorum.executor(), reread_delay);
    state = co_await quorum.read_account(payer, client::Fresh::operations);
  }
  if (!state) co_return owner_unchecked(state.error());
  protocol::SequenceNumber next(static_cast<std::uint64_t>(codec::parse_decimal(paid.sequence_number).value_or(0)) + 1);
  if (state->next.value() > next.value() + operations_max)
    co_return owner_may_differ(payer, "has made too many operations since its payment to check its owner");
  while (next < state->next) {
    const auto page = co_await wallet::fetch_operations(quorum, payer, next, state->next);
    if (!page) co_return owner_unchecked(page.error());
    for (const protocol::Request& request : *page)
      if (std::holds_alternative<protocol::ChangeOwner>(request.operation))
        co_return owner_may_differ(payer, "has changed its key or its owner since its payment");
    next = protocol::SequenceNumber(next.value() + page->size());
  }
  co_return std::expected<void, Problem>();
}

}  // namespace zef::shop
