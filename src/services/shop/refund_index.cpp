#include "shop/refund_index.h"

#include <algorithm>

#include "client/tags.h"
#include "protocol/effects.h"
#include "shop/operations.h"
#include "wallet/file/storage_failure.h"

namespace zef::shop {
namespace {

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
    const std::string memo(as_text(protocol::memo_of(payment)));
    if (recipient == nullptr || !is_refund_memo(memo)) continue;
    const protocol::Amount amount =
        memo.starts_with(excess_memo_prefix) ? amount_with_fee(network, request, payment) : payment.amount;
    refunds.push_back({request.sequence_number.value(), i, memo, recipient->uid.text(), amount, made_at});
  }
}

}  // namespace

Task<client::Outcome<void>> RefundIndex::update(protocol::Uid account, protocol::SequenceNumber at_least) {
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(account)));
  const std::uint64_t end = std::max(view.chain.next, at_least).value();
  std::uint64_t& read_until = read_until_[account];
  while (read_until < end) {
    ZEF_CO_TRY_ASSIGN(const std::uint64_t saved, wallet::or_storage(file_.refunds_read_until(account)));
    read_until = std::max(read_until, saved);
    if (read_until >= end) break;
    ZEF_CO_TRY_ASSIGN(const auto& requests, co_await read_operations(session_, account, read_until, end));
    const std::uint64_t next = requests.back().sequence_number.value() + 1;
    std::vector<Refund> refunds;
    for (const protocol::Request& request : requests) collect_refunds(session_.quorum->network(), request, refunds);
    if (!refunds.empty() || next - saved >= operations_at_once)
      ZEF_CO_TRY(wallet::or_storage(file_.add_refunds(account, refunds, next)));
    read_until = std::max(read_until, next);
    if (read_until < end) co_await sleep_for(session_.loop, Duration());  // requests are served meanwhile
  }
  co_return client::Outcome<void>();
}

}  // namespace zef::shop
