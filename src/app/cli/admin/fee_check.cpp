#include "cli/admin/fee_check.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "costs/fee_plan.h"
#include "files/files.h"

namespace zef::cli {

using namespace terminal;
using namespace costs;
using protocol::FeeSchedule;

namespace {

constexpr std::uint64_t measured_bytes_max = 1U << 20;
constexpr double load_max = 1e7;

std::optional<double> parse_load(std::string_view text) {
  double load = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), load);
  if (error != std::errc{} || end != text.data() + text.size() || !(load >= 0.001 && load <= load_max)) return {};
  return load;
}

// "100..10000": both ends, and ten times as much again and again between them; or "100,2500".
Result<std::vector<double>> parse_loads(const std::string& text) {
  std::vector<double> loads;
  const auto wrong = [&] {
    return fail(ErrorKind::invalid_input,
                fmt::format("--load {}: give operations a second, like 100..10000 or 100,2500", text));
  };
  if (const std::size_t dots = text.find(".."); dots != std::string::npos) {
    const auto from = parse_load(std::string_view(text).substr(0, dots));
    const auto to = parse_load(std::string_view(text).substr(dots + 2));
    if (!from || !to || *from > *to) return wrong();
    for (double load = *from; load < *to; load *= 10) loads.push_back(load);
    loads.push_back(*to);
    return loads;
  }
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    const auto load = parse_load(std::string_view(text).substr(begin, end - begin));
    if (!load) return wrong();
    loads.push_back(*load);
    begin = end + 1;
  }
  std::ranges::sort(loads);
  return loads;
}

struct FeeCheckPlan {
  PriceSheet prices;
  LoadModel model;
  FeePlanOptions options;
  std::vector<double> loads;

  [[nodiscard]] std::vector<LoadCost> costs() const {
    std::vector<LoadCost> costs;
    for (const double load : loads) costs.push_back(cost_at(load, model, prices, options));
    return costs;
  }
  [[nodiscard]] bool pays(const FeeSchedule& fees) const {
    return std::ranges::all_of(
        costs(), [&](const LoadCost& cost) { return fee_of(fees, payment) * options.unit_dollars >= cost.dollars; });
  }
};

Result<FeeCheckPlan> fee_plan_of(const FeeCheckFlags& flags) {
  ZEF_TRY_ASSIGN(auto& prices, find_price_sheet(flags.provider.empty() ? "s3-standard" : flags.provider));
  ZEF_TRY_ASSIGN(auto& loads, parse_loads(flags.loads));
  FeeCheckPlan plan{.prices = std::move(prices),
                    .model = LoadModel::built_in(),
                    .options = {.bill = {}, .unit_dollars = flags.unit_dollars, .years = flags.years},
                    .loads = std::move(loads)};
  if (flags.measured.empty()) return plan;
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(flags.measured, measured_bytes_max));
  auto model = LoadModel::parse(as_text(text));
  if (!model)
    return fail(model.error().kind, fmt::format("--measured {}: {}", flags.measured.string(), model.error().message));
  plan.model = std::move(*model);
  return plan;
}

std::string flags_of(const FeeSchedule& fees) {
  return fmt::format(
      "--fee-base {} --fee-per-byte {} --fee-per-remote-effect {} --fee-per-creation {} --fee-per-instance-account {}",
      fees.base, fees.per_byte, fees.per_remote_effect, fees.per_creation, fees.per_instance_account);
}

codec::Json rows_of(const std::vector<LoadCost>& costs, const FeeSchedule& fees, double unit_dollars) {
  codec::Json rows = codec::Json::array();
  for (const LoadCost& cost : costs) {
    const double income = fee_of(fees, payment) * unit_dollars;
    const auto least = cost.least_unit(fees);
    codec::Json row{{"operations_per_second", cost.load},
                    {"dollars_an_hour", cost.an_hour.dollars},
                    {"dollars_per_million", cost.dollars * 1e6},
                    {"least_unit_price", least ? codec::Json(*least) : codec::Json(nullptr)}};
    if (unit_dollars > 0)
      row.update({{"fees_per_million", income * 1e6},
                  {"margin_per_million", (income - cost.dollars) * 1e6},
                  {"covered", income >= cost.dollars}});
    rows.push_back(std::move(row));
  }
  return rows;
}

std::string cost_table_of(const std::vector<LoadCost>& costs, const FeeSchedule& fees, double unit_dollars) {
  const bool priced = unit_dollars > 0;
  Table table({{"operations/s", true},
               {"$ an hour", true},
               {"$ a million", true},
               {priced ? "fees of a million, $" : "a unit must be worth, $", true},
               {priced ? "margin" : "", true}});
  for (const LoadCost& cost : costs) {
    const double income = fee_of(fees, payment) * unit_dollars;
    const auto least = cost.least_unit(fees);
    table.add({fmt::format("{:g}", cost.load), fmt::format("{:.3g}", cost.an_hour.dollars),
               fmt::format("{:.3g}", cost.dollars * 1e6),
               priced  ? fmt::format("{:.3g}", income * 1e6)
               : least ? fmt::format("{:.2g}", *least)
                       : "no fees",
               priced ? fmt::format("{:+.0f} %", (income / cost.dollars - 1) * 100) : ""});
  }
  return table.text();
}

}  // namespace

void FeeCheckFlags::add_prices_to(CLI::App& app) {
  app.add_option("--provider", provider,
                 "Says whether the fees pay for a validator there: a name that zef prices lists, or a file")
      ->check(not_empty());
  app.add_option("--unit-price", unit_dollars, "Dollars that one unit of the network is worth")
      ->check(CLI::PositiveNumber);
}

void FeeCheckFlags::add_to(CLI::App& app) {
  add_prices_to(app);
  app.add_option("--load", loads, "At these operations a second: FIRST..LAST, or some with commas")
      ->capture_default_str();
  app.add_option("--years", years, "How long fees pay for storing what a request leaves behind")
      ->check(CLI::Range(0.0, 1000.0))
      ->capture_default_str();
  app.add_option("--measured", measured, "What zef bench cost --json printed on your machines, in place of its own");
}

Result<ExitCode> check_fees(const FeeSchedule& fees, const FeeCheckFlags& flags, bool json) {
  ZEF_TRY_ASSIGN(const auto& plan, fee_plan_of(flags));
  const std::vector<LoadCost> costs = plan.costs();
  const bool priced = flags.unit_dollars > 0;
  const bool pays = !priced || plan.pays(fees);
  std::optional<FeeSchedule> cheapest;
  if (priced) cheapest = cheapest_fees(plan.loads, plan.model, plan.prices, plan.options);
  std::vector<std::string_view> unpaid;
  if (priced) unpaid = kinds_unpaid(fees, plan.loads, plan.model, plan.prices, plan.options);
  if (json) {
    codec::Json out{{"ok", pays},
                    {"provider", plan.prices.name},
                    {"unit_price", priced ? codec::Json(flags.unit_dollars) : codec::Json(nullptr)},
                    {"loads", rows_of(costs, fees, flags.unit_dollars)},
                    {"unpaid_kinds", unpaid}};
    if (cheapest)
      out.update(
          {{"cheapest", codec::to_json(*cheapest)}, {"cheapest_loads", rows_of(costs, *cheapest, flags.unit_dollars)}});
    print_json(out);
    return pays ? ExitCode::ok : ExitCode::failed;
  }
  std::string text =
      fmt::format("one validator at {}; a payment of 82 bytes, which costs {:g} units for it\n\n{}",
                  visible(plan.prices.title), fee_of(fees, payment), cost_table_of(costs, fees, flags.unit_dollars));
  if (plan.loads.back() > plan.model.highest_measured())
    text += fmt::format("\nabove {:.0f} operations/s nothing was measured: as many times as much is assumed\n",
                        plan.model.highest_measured());
  if (!priced)
    text += "\n--unit-price says what a unit is worth; then the cheapest fees are proposed that pay for this\n";
  if (!unpaid.empty()) text += fmt::format("\ncost more than their fee: {}\n", fmt::join(unpaid, ", "));
  if (cheapest)
    text += fmt::format("\nthe cheapest fees that pay for all of it:\n  {}\n\n{}", flags_of(*cheapest),
                        cost_table_of(costs, *cheapest, flags.unit_dollars));
  print_out(text);
  if (!pays) print_err("zef: these fees do not pay for a validator at all of these loads\n");
  return pays ? ExitCode::ok : ExitCode::failed;
}

Result<void> warn_of_fees(const FeeSchedule& fees, const FeeCheckFlags& flags) {
  if (fee_of(fees, payment) == 0) {
    print_err("warning: payments are free in this network, so nothing pays for its validators\n");
    return {};
  }
  ZEF_TRY_ASSIGN(const auto& plan, fee_plan_of(flags));
  if (flags.unit_dollars <= 0 && !flags.provider.empty()) {
    const auto least = std::ranges::max(plan.costs(), {}, &LoadCost::dollars).least_unit(fees);
    print_err(fmt::format("these fees pay for a validator at {} if a unit of the network is worth {:.2g} $ or more\n",
                          visible(plan.prices.name), least.value_or(0)));
  }
  if (flags.unit_dollars <= 0 || plan.pays(fees)) return {};
  print_err(fmt::format("warning: these fees do not pay for a validator at {}; these would: {}\n",
                        visible(plan.prices.name),
                        flags_of(cheapest_fees(plan.loads, plan.model, plan.prices, plan.options))));
  return {};
}

}  // namespace zef::cli
