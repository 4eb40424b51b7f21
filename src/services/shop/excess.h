// Decides how much an invoice has received beyond its amount, and which payments the shop sends it back to.
//
// Credits commute, so the ledger has no order of payments, and a restored shop may read them in another order than
// before. The decision therefore starts from what the ledger shows as sent back: a payment whose excess has gone back
// counts first, with what remains of it. The other payments fill the amount in the order in which the invoice counted
// them, and whatever does not fit is excess. So is all of a payment to a cancelled or refunded invoice.
//
// A refund to a payer comes out of that payer's excess, and then out of their part of the price, if the shop had counted
// that before. The rest of a refund first pays back the excess of the other payments that may have preceded it, because a
// back end may have refunded `overpaid`, and the shop may then have counted them in another order.
//
// Pure; any thread.
#pragma once

#include <span>
#include <vector>

#include "shop/transfers.h"

namespace zef::shop {

// A transfer that the shop must make. The reference of a payment's excess pays once, so a payment has at most one.
struct OwedExcess {
  std::string payment;      // its id
  protocol::Amount amount;  // with the fee
  bool operator==(const OwedExcess&) const = default;
};

struct Excess {
  protocol::Balance sent = 0;      // according to the ledger
  std::vector<OwedExcess> owed;    // oldest first
  protocol::Balance overpaid = 0;  // what the shop cannot send back

  [[nodiscard]] protocol::Balance sent_or_owed() const;
};

// `payments` and `refunds` are those of one invoice of this `amount`, each oldest first.
[[nodiscard]] Excess find_excess(protocol::Amount amount, std::span<const IncomingPayment> payments,
                                 std::span<const Refund> refunds);

}  // namespace zef::shop
