#include "costs/fee_plan.h"

#include <algorithm>
#include <array>
#include <cmath>

namespace zef::costs {
namespace {

constexpr double hours_in_a_year = 8760;
// An account in the memory of its worker: 100,000 take 40 MB (zef net up --accounts, memory_bytes of zef status).
constexpr double account_bytes = 400;
constexpr double core_bytes = 4e9;  // memory that comes with a core
// For each member of a group: an unbatched verification with AVX2 and the check of its key, on a loaded machine
// (docs/reference/benchmarks.md, "Signature verification"); and its share of the 1,557 bytes of the largest group order.
constexpr double approval_cpu_seconds = 50e-6;
constexpr double approval_bytes = 98;

// Those that ask the most of a schedule: the least and the most of everything (limits: protocol/operations.h).
constexpr std::array kinds{
    payment,
    RequestKind{"payment to 256 accounts", protocol::request_bytes_max, 256, 0, 0},
    RequestKind{"payment with long texts", protocol::request_bytes_max, 1, 0, 0},
    RequestKind{"new account", 115, 1, 1, 0},
    RequestKind{"swap of 16 accounts", 260, 1, 1, 16},
    RequestKind{"payment to an unopened account", payment.bytes, 1, 0, 0, 1},
    RequestKind{"payment to 256 unopened accounts", 55 + 256 * 27, 256, 0, 0, 256},
    RequestKind{"payment approved by 16 members", payment.bytes, 1, 0, 0, 0, protocol::group_size_max},
};

// Dollars, at one load.
struct Costs {
  double payment = 0, byte = 0, effect = 0, account = 0, approval = 0;
  [[nodiscard]] double of(const RequestKind& kind) const {
    return payment + byte * (kind.bytes - costs::payment.bytes) + effect * std::max(kind.effects - 1, 0.0) +
           account * (kind.created + kind.unopened) + payment * kind.instance_accounts + approval * kind.approvals;
  }
};

double dollars_of(const Bill& bill, std::string_view price) {
  const auto item = std::ranges::find(bill.items, price, &BillItem::price);
  return item == bill.items.end() ? 0 : item->dollars.value_or(0);
}

// What one byte costs that stays.
double kept_byte(const PriceSheet& prices, const FeePlanOptions& options) {
  return prices.dollars("gb_month_stored").value_or(0) / 1e9 * 12 * options.years;
}

// Approvals stay in no history file, so they cost no long-term storage.
double approval_dollars(const PriceSheet& prices, const FeePlanOptions& options) {
  const bool hosted = options.bill.containers && options.deployment.mode != Mode::machines;
  const double cpu_hour = prices.dollars(hosted ? "container_hour" : "core_hour").value_or(0);
  return approval_cpu_seconds / 3600 / options.bill.utilisation * cpu_hour +
         approval_bytes / 1e9 * prices.dollars("gb_written").value_or(0);
}

Costs costs_at(double load, const LoadModel& model, const PriceSheet& prices, const FeePlanOptions& options) {
  const LoadCost cost = cost_at(load, model, prices, options);
  const double an_hour = load * 3600;
  const double kept = kept_byte(prices, options);
  return {.payment = cost.dollars,
          .byte = kept + prices.dollars("gb_sent").value_or(0) / 1e9,
          .effect = (dollars_of(cost.an_hour, "core_hour") + dollars_of(cost.an_hour, "container_hour")) / an_hour / 2 +
                    cold_read_dollars(prices),
          .account = account_bytes *
                     (prices.dollars("core_hour").value_or(0) / core_bytes * hours_in_a_year * options.years + kept),
          .approval = approval_dollars(prices, options)};
}

constexpr double units_max = 1e18;  // more than any valid fee

std::uint64_t units(double dollars, const FeePlanOptions& options) {
  return static_cast<std::uint64_t>(std::ceil(std::clamp(dollars / options.unit_dollars, 0.0, units_max)));
}

}  // namespace

double fee_of(const protocol::FeeSchedule& fees, const RequestKind& kind) {
  const auto number = [](std::uint64_t value) { return static_cast<double>(value); };
  return number(fees.base) + number(fees.per_byte) * kind.bytes + number(fees.per_remote_effect) * kind.effects +
         number(fees.per_creation) * kind.created + number(fees.per_instance_account) * kind.instance_accounts;
}

std::optional<double> LoadCost::least_unit(const protocol::FeeSchedule& fees) const {
  const double fee = fee_of(fees, payment);
  return fee > 0 ? std::optional(dollars / fee) : std::nullopt;
}

LoadCost cost_at(double load, const LoadModel& model, const PriceSheet& prices, const FeePlanOptions& options) {
  LoadCost cost{.load = load, .dollars = 0, .an_hour = {}};
  BillOptions bill = options.bill;
  bill.wakes = activity_of(load, options.deployment).wakes;
  cost.an_hour = bill_of(model.in_an_hour(load, options.deployment, options.bill.utilisation), std::chrono::hours(1),
                         prices, bill);
  cost.dollars = cost.an_hour.dollars / (load * 3600) + model.kept_bytes() * kept_byte(prices, options);
  cost.dollars += 2 * cold_read_dollars(prices);  // the payer and the recipient
  return cost;
}

std::optional<double> break_even_load(const protocol::FeeSchedule& fees, const LoadModel& model,
                                      const PriceSheet& prices, const FeePlanOptions& options) {
  constexpr double steps_per_decade = 1000;
  const double income = fee_of(fees, payment) * options.unit_dollars;
  for (int step = 0;; ++step) {
    const double load = load_min * std::pow(10, step / steps_per_decade);
    if (load > load_max) return std::nullopt;
    if (cost_at(load, model, prices, options).dollars <= income) return load;
  }
}

std::vector<std::string_view> kinds_unpaid(const protocol::FeeSchedule& fees, const std::vector<double>& loads,
                                           const LoadModel& model, const PriceSheet& prices,
                                           const FeePlanOptions& options) {
  std::vector<std::string_view> unpaid;
  for (const RequestKind& kind : kinds) {
    if (kind.name == payment.name || (kind.unopened > 0 && !options.unopened_pay)) continue;
    const bool pays = std::ranges::all_of(loads, [&](double load) {
      return fee_of(fees, kind) * options.unit_dollars >= costs_at(load, model, prices, options).of(kind);
    });
    if (!pays) unpaid.push_back(kind.name);
  }
  return unpaid;
}

protocol::FeeSchedule cheapest_fees(const std::vector<double>& loads, const LoadModel& model, const PriceSheet& prices,
                                    const FeePlanOptions& options) {
  std::vector<Costs> all;
  Costs most;
  for (const double load : loads) {
    const Costs& at = all.emplace_back(costs_at(load, model, prices, options));
    most = {std::max(most.payment, at.payment), std::max(most.byte, at.byte), std::max(most.effect, at.effect),
            std::max(most.account, at.account)};
  }
  // Whole units for each byte may be far too much for a payment, and none of them too little for a long request unless
  // all pay more: so both are tried.
  const std::uint64_t account = units(most.account, options);
  const std::uint64_t record = options.unopened_pay ? account : 0;  // a new account pays it too, with its effect
  protocol::FeeSchedule best;
  double best_fee = 0;
  for (const std::uint64_t per_byte : {std::uint64_t{0}, units(most.byte, options)}) {
    for (const std::uint64_t per_effect : {record, record + units(most.effect, options)}) {
      protocol::FeeSchedule fees{.per_byte = per_byte,
                                 .per_remote_effect = per_effect,
                                 .per_creation = account - record,
                                 .per_instance_account = units(most.payment, options),
                                 .min_credit = protocol::Amount(std::max<std::uint64_t>(account - record, 1))};
      double lacking = 0;
      for (RequestKind kind : kinds) {
        if (kind.unopened > 0 && !options.unopened_pay) continue;
        kind.approvals = protocol::group_size_max;  // a shared account can make any request
        for (const Costs& costs : all)
          lacking = std::max(lacking, costs.of(kind) / options.unit_dollars - fee_of(fees, kind));
      }
      fees.base = static_cast<std::uint64_t>(std::ceil(std::min(lacking, units_max)));
      const double fee = fee_of(fees, payment);
      if (best_fee > 0 && fee >= best_fee) continue;
      best = fees;
      best_fee = fee;
    }
  }
  return best;
}

}  // namespace zef::costs
