#include "shop/excess.h"

#include <algorithm>
#include <ranges>

#include "base/check.h"

namespace zef::shop {

using protocol::Amount;
using protocol::Balance;

namespace {

// Moves as much of `wanted` out of `from` as it has, and returns that.
Balance take_from(Balance& from, Balance wanted) {
  const Balance taken = std::min(from, wanted);
  from -= taken;
  return taken;
}

// Divides payments into the invoice's price and their excess.
class ExcessTally {
 public:
  explicit ExcessTally(Amount price) : lacking_(price.value()) {}

  void receive(const IncomingPayment& payment) {
    ZEF_CHECK(payment.excess_sent <= payment.amount);
    const Balance amount = payment.remaining().value();
    const Balance kept = payment.unwanted ? 0 : take_from(lacking_, amount);
    shares_.push_back({&payment, kept, amount - kept});
  }

  void refund(const Refund& refund) {
    Balance left = refund.amount.value();
    for (const bool only_own : {true, false}) {
      const auto is_meant = [&](const Share& it) { return !only_own || it.payment->sender == refund.recipient; };
      auto shares = shares_ | std::views::filter(is_meant);
      // `overpaid` shows only the excess that stays, so a refund pays that back first.
      for (const bool returnable : {false, true})
        for (Share& share : shares)
          if (share.is_returnable() == returnable) left -= take_from(share.excess, left);
      for (Share& share : shares) {
        if (only_own && (refund.made_at == 0 || share.payment->received_at > refund.made_at)) continue;
        const Balance taken = take_from(share.kept, left);
        left -= taken;
        lacking_ += taken;
      }
    }
  }

  void report(Excess& result) const {
    for (const Share& share : shares_) {
      if (share.is_returnable())
        result.owed.push_back({share.payment->id, Amount(static_cast<std::uint64_t>(share.excess))});
      else
        result.overpaid += share.excess;
    }
  }

 private:
  struct Share {
    const IncomingPayment* payment;
    Balance kept;  // as part of the price
    Balance excess;
    [[nodiscard]] bool is_returnable() const {
      return excess > 0 && payment->excess_sent == Amount(0) && payment->excess_min &&
             excess >= payment->excess_min->value();
    }
  };

  Balance lacking_;
  std::vector<Share> shares_;
};

}  // namespace

Balance Excess::sent_or_owed() const {
  Balance total = sent;
  for (const OwedExcess& one : owed) total += one.amount.value();
  return total;
}

Excess find_excess(Amount amount, std::span<const IncomingPayment> payments, std::span<const Refund> refunds) {
  Excess result;
  ExcessTally tally(amount);
  std::vector<const IncomingPayment*> whole;
  for (const IncomingPayment& payment : payments) {
    result.sent += payment.excess_sent.value();
    if (payment.excess_sent > Amount(0))
      tally.receive(payment);
    else
      whole.push_back(&payment);
  }
  const auto refunds_before = [&](const IncomingPayment* it) {
    return std::ranges::lower_bound(refunds, it->refunds_from, {}, &Refund::sequence_number) - refunds.begin();
  };
  std::ranges::sort(whole, {}, [&](const IncomingPayment* it) { return std::pair(refunds_before(it), it); });
  auto next = whole.begin();
  for (const Refund& refund : refunds) {
    for (; next != whole.end() && (*next)->refunds_from <= refund.sequence_number; ++next) tally.receive(**next);
    tally.refund(refund);
  }
  for (; next != whole.end(); ++next) tally.receive(**next);
  tally.report(result);
  return result;
}

}  // namespace zef::shop
