#include "shop/refund_index.h"

#include <algorithm>

#include "client/tags.h"
#include "protocol/effects.h"
#include "protocol/verification.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/file/storage_failure.h"

namespace zef::shop {
namespace {

constexpr std::uint64_t operations_at_once = 256;

// The payments of a transfer share its fee equally.
protocol::Amount amount_with_fee(const protocol::Network& network, const protocol::Request& request,
                                 const protocol::Payment& payment) {
  const auto count =
      std::ranges::count_if(std::get<protocol::Transfer>(request.operation).payments,
                            [](const auto& it) { return std::holds_alternative<protocol::Account>(it.recipient); });
  const protocol::Balance fee = client::fee_with_tag(protocol::fee_of(network, request), request.operation).value();
  return protocol::Amount(static_cast<std::uint64_t>(
      std::min<protocol::Balance>(payment.amount.value() + fee / count, protocol::Amount::max)));
}

void collect_refunds(const protocol::Network& network, const protocol::Request& request, std::vector<Refund>& refunds) {
  const auto* transfer = std::get_if<protocol::Transfer>(&request.operation);
  const auto made_at = static_cast<std::int64_t>(client::time_of(request.operation).value_or(0));
  for (std::size_t i = 0; transfer != nullptr && i < transfer->payments.size(); ++i) {
    const protocol::Payment& payment = transfer->payments[i];
    const auto* recipient = std::get_if<protocol::Account>(&payment.recipient);
    const std::string memo(as_text(payment.memo));
    if (recipient == nullptr || !is_refund_memo(memo)) continue;
    const protocol::Amount amount =
        memo.starts_with(excess_memo_prefix) ? amount_with_fee(network, request, payment) : payment.amount;
    refunds.push_back({request.sequence_number.value(), i, memo, recipient->uid.text(), amount, made_at});
  }
}

}  // namespace

Task<client::Outcome<std::uint64_t>> RefundIndex::read_some(protocol::Uid account, std::uint64_t first,
                                                            std::uint64_t end, std::vector<Refund>& refunds) {
  using protocol::SequenceNumber;
  std::uint64_t next = first;
  while (next < std::min(end, first + operations_at_once)) {
    const auto proof = session_.wallet->accounts().find_proof(account, SequenceNumber(next));
    if (!proof) break;
    const auto requests = protocol::form_of(*proof);
    ZEF_CHECK(requests);  // the wallet stores verified proofs only
    for (const auto& item : *requests) collect_refunds(session_.quorum->network(), *item.request, refunds);
    next = std::max(next, requests->back().request->sequence_number.value()) + 1;
  }
  if (next > first) co_return next;
  ZEF_CO_TRY_ASSIGN(const auto& fetched, co_await wallet::fetch_operations(*session_.quorum, account,
                                                                           SequenceNumber(first), SequenceNumber(end)));
  for (const protocol::Request& request : fetched) collect_refunds(session_.quorum->network(), request, refunds);
  co_return first + fetched.size();
}

Task<client::Outcome<void>> RefundIndex::update(protocol::Uid account, protocol::SequenceNumber at_least) {
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(account)));
  const std::uint64_t end = std::max(view.chain.next, at_least).value();
  std::uint64_t& read_until = read_until_[account];
  while (read_until < end) {
    ZEF_CO_TRY_ASSIGN(const std::uint64_t saved, wallet::or_storage(file_.refunds_read_until(account)));
    read_until = std::max(read_until, saved);
    if (read_until >= end) break;
    std::vector<Refund> refunds;
    ZEF_CO_TRY_ASSIGN(const std::uint64_t next, co_await read_some(account, read_until, end, refunds));
    if (!refunds.empty() || next - saved >= operations_at_once)
      ZEF_CO_TRY(wallet::or_storage(file_.add_refunds(account, refunds, next)));
    read_until = std::max(read_until, next);
    if (read_until < end) co_await sleep_for(session_.loop, Duration());  // requests are served meanwhile
  }
  co_return client::Outcome<void>();
}

}  // namespace zef::shop
