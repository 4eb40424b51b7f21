// Whether fees cover the bill, and the cheapest ones that do. Pure.
//
// What a request costs is taken from what a validator costs at a load of plain payments (load_model.h), and rises with
//   its bytes          they are sent, and stay in the store
//   its remote effects half of the processor time of a payment is for its one effect
//   its accounts       the sender and each recipient may be cold, and cost a GET
//   what it creates    an account, priced as if it stayed in memory
//   unopened recipients each becomes a record that stays like an account, without a creation fee
//   accounts of an instance: each of them locks, which is a request that pays nothing itself
//   its approvals      a group order needs a verification and about 100 bytes of WAL for each, and pays no fee for them
#pragma once

#include <string_view>
#include <vector>

#include "costs/bill.h"
#include "costs/load_model.h"
#include "protocol/genesis.h"

namespace zef::costs {

struct FeePlanOptions {
  BillOptions bill;
  double unit_dollars = 0;  // what one unit of the network is worth
  double years = 10;        // for which fees pay for what a request leaves behind
  Deployment deployment{};
  // Whether fees must pay for the records of unopened recipients. A fee cannot distinguish those from other recipients,
  // so every payment then pays for one. Otherwise cheapest_fees() sets the minimum payment to the cost of a record.
  bool unopened_pay = true;
};

// A kind of request, as far as its fee goes.
struct RequestKind {
  std::string_view name;
  double bytes = 0, effects = 0, created = 0, instance_accounts = 0;
  double unopened = 0;  // recipients
  double approvals = 0;
};
inline constexpr RequestKind payment{"payment", 82, 1, 0, 0};

// One validator's share of its fee.
[[nodiscard]] double fee_of(const protocol::FeeSchedule& fees, const RequestKind& kind);

struct LoadCost {
  double load = 0;     // operations a second
  double dollars = 0;  // for one payment, with what it leaves behind and two cold reads
  Bill an_hour;        // without that
  // Of one unit, at which the fee of a payment covers it; nothing if there is no fee.
  [[nodiscard]] std::optional<double> least_unit(const protocol::FeeSchedule& fees) const;
};
[[nodiscard]] LoadCost cost_at(double load, const LoadModel& model, const PriceSheet& prices,
                               const FeePlanOptions& options);

inline constexpr double load_min = 1e-5;  // about one operation per day
inline constexpr double load_max = 1e7;

// The lowest load at which a payment's fee covers its cost, to a quarter of a per cent; nothing if there is none.
[[nodiscard]] std::optional<double> break_even_load(const protocol::FeeSchedule& fees, const LoadModel& model,
                                                    const PriceSheet& prices, const FeePlanOptions& options);

// Kinds of requests whose fee is less than what they cost at one of these loads, the payment apart: "new account", ...
[[nodiscard]] std::vector<std::string_view> kinds_unpaid(const protocol::FeeSchedule& fees,
                                                         const std::vector<double>& loads, const LoadModel& model,
                                                         const PriceSheet& prices, const FeePlanOptions& options);

// The schedule under which a payment is cheapest, while every kind of request pays for itself at each of these loads,
// also as an order of the largest group.
[[nodiscard]] protocol::FeeSchedule cheapest_fees(const std::vector<double>& loads, const LoadModel& model,
                                                  const PriceSheet& prices, const FeePlanOptions& options);

}  // namespace zef::costs
