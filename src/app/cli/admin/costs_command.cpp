#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "cli/admin/fee_check.h"
#include "cli/admin/fleet_flags.h"
#include "cli/commands.h"
#include "costs/account.h"
#include "costs/load_model.h"
#include "costs/price_sheet.h"
#include "daemon/store_access.h"

namespace zef::cli {

using namespace terminal;
using namespace costs;

namespace {

struct CostsFlags {
  std::filesystem::path dir;
  std::uint64_t validator = 0;
  std::string store;
  PriceFlags prices;
  std::uint64_t hours = 24;
  bool history = false;
  bool json = false;
};

double hours_of(Duration time) { return std::chrono::duration<double, std::ratio<3600>>(time).count(); }
std::string wall_time_text(WallTime time) {
  return fmt::format(
      "{:%Y-%m-%dT%H:%MZ}",
      fmt::gmtime(std::chrono::system_clock::to_time_t(std::chrono::floor<std::chrono::system_clock::duration>(time))));
}

std::string length(Duration time) {
  const double minutes = hours_of(time) * 60;
  return minutes < 90 ? fmt::format("{:.1f} minutes", minutes) : fmt::format("{:.1f} hours", minutes / 60);
}

// "1.23", and small sums with two significant digits.
std::string dollars(double sum) {
  if (sum == 0 || std::abs(sum) >= 0.1) return fmt::format("{:.2f}", sum);
  return fmt::format("{:.2g}", sum);
}

// All that is printed is made of this.
struct CostSummary {
  std::string title;
  Prices prices;
  Registry known;
  UsageAccount account;
  Mode mode = Mode::machines;
  Bill bill;
  WallTime now;

  [[nodiscard]] double an_hour(double sum) const { return sum / hours_of(account.time); }
  [[nodiscard]] double a_million(double sum) const { return sum / static_cast<double>(account.used.operations) * 1e6; }
  [[nodiscard]] double a_day(double sum) const { return an_hour(sum) * 24; }
  [[nodiscard]] double hosted_hours() const { return static_cast<double>(account.used.hosted_ms) / 3.6e6; }
  [[nodiscard]] double income() const { return static_cast<double>(account.used.fees) * prices.unit_dollars; }
  // Requests, for one worker with its balancer and controller; the machines are paid for all the same.
  [[nodiscard]] double idle_day() const {
    if (mode == Mode::single) return 0;
    const Usage idle = LoadModel::built_in().in_an_hour(0);
    return bill_of(idle, Duration::zero(), prices.sheet, {.utilisation = 1e9, .cores_min = 0}).dollars * 24;
  }
};

codec::Json json_of_usage(const Usage& used) {
  codec::Json json = codec::Json::object();
  for (const auto& [name, member] : measures) json[std::string(name)] = used.*member;
  return json;
}

codec::Json json_of_usage(const CostSummary& report) {
  codec::Json items = codec::Json::array();
  for (const BillItem& item : report.bill.items)
    items.push_back({{"price", item.price}, {"quantity", item.quantity}, {"dollars", json_or_null(item.dollars)}});
  codec::Json processes = codec::Json::array();
  for (const ProcessInfo& process : report.known.processes)
    processes.push_back({{"role", process.role},
                         {"name", process.name},
                         {"id", process.id.hex()},
                         {"began", wall_time_text(process.began)},
                         {"seen", wall_time_text(process.seen)},
                         {"alive", seems_alive(process, report.now)},
                         {"ended", process.ended},
                         {"facts", process.facts},
                         {"used", json_of_usage(process.used)}});
  codec::Json history = codec::Json::array();
  for (const UsagePeriod& period : report.known.history)
    history.push_back({{"role", period.role},
                       {"from", wall_time_text(period.from)},
                       {"hours", period.length.count()},
                       {"used", json_of_usage(period.used)}});
  const UsageAccount& account = report.account;
  codec::Json json{{"validator", report.title},
                   {"provider", report.prices.sheet.name},
                   {"seconds", std::chrono::duration<double>(account.time).count()},
                   {"until", wall_time_text(account.until)},
                   {"used", json_of_usage(account.used)},
                   {"items", std::move(items)},
                   {"without_price", report.bill.without_price()},
                   {"dollars", report.bill.dollars},
                   {"dollars_an_hour", report.an_hour(report.bill.dollars)},
                   {"dollars_per_million", nullptr},
                   {"fees", account.used.fees},
                   {"income_an_hour", nullptr},
                   {"margin_an_hour", nullptr},
                   {"idle_requests_dollars_a_day", report.idle_day()},
                   {"cold_reads_an_hour", report.an_hour(static_cast<double>(account.used.cold_misses))},
                   {"cache_hit_rate", json_or_null(cache_hit_rate(account.used))},
                   {"mode", name_of(report.mode)},
                   {"wakes_per_day", report.a_day(static_cast<double>(account.used.wakes))},
                   {"platform_hours_per_day", report.a_day(report.hosted_hours())},
                   {"processes", std::move(processes)},
                   {"history", std::move(history)}};
  if (account.used.operations > 0) json["dollars_per_million"] = report.a_million(report.bill.dollars);
  if (report.prices.unit_dollars > 0) {
    json["income_an_hour"] = report.an_hour(report.income());
    json["margin_an_hour"] = report.an_hour(report.income() - report.bill.dollars);
  }
  return json;
}

std::string money_text(const CostSummary& report) {
  const UsageAccount& account = report.account;
  std::string text = fmt::format("\nfees earned: {} units for {} operations", grouped(account.used.fees),
                                 grouped(account.used.operations));
  if (report.prices.unit_dollars > 0) {
    const double margin = report.income() - report.bill.dollars;
    text += fmt::format(", ${} per hour; {} ${} per hour\n", dollars(report.an_hour(report.income())),
                        margin < 0 ? "loss" : "profit", dollars(std::abs(report.an_hour(margin))));
  } else if (account.used.fees > 0) {
    text +=
        fmt::format("; they cover the cost if one unit is worth at least ${:.2g} (set the value with --unit-price)\n",
                    report.bill.dollars / static_cast<double>(account.used.fees));
  } else {
    text += "\n";
  }
  if (const auto rate = cache_hit_rate(account.used))
    text += fmt::format(
        "cold accounts: {} store reads, ${} per hour; the cache served {:.0f} % of lookups (--table-cache-mib)\n",
        grouped(account.used.cold_misses),
        dollars(report.an_hour(static_cast<double>(account.used.cold_misses) * cold_read_dollars(report.prices.sheet))),
        100 * *rate);
  if (report.mode == Mode::single)
    return text +
           fmt::format(
               "scale to zero: {} wakes ({:.1f} per day), awake for {:.2f} hours per day; ${} per 30 days at this "
               "rate\nidle cost: no store requests at rest\n",
               grouped(account.used.wakes), report.a_day(static_cast<double>(account.used.wakes)),
               report.a_day(report.hosted_hours()), dollars(report.a_day(report.bill.dollars) * 30));
  if (report.mode == Mode::pool)
    text += fmt::format("pool: {:.1f} workers on average\n", report.an_hour(report.hosted_hours()));
  return text + fmt::format("idle cost: ${} per day for the store requests of one worker, excluding its machine\n",
                            dollars(report.idle_day()));
}

std::string bill_text(const CostSummary& report) {
  const bool worked = report.account.used.operations > 0;
  TextTable table({{"item"}, {"quantity", true}, {"$/hour", true}, {"$/million operations", true}});
  const auto add = [&](std::string what, std::string quantity, std::optional<double> sum) {
    table.add({std::move(what), std::move(quantity), sum ? dollars(report.an_hour(*sum)) : "no price",
               !sum || !worked ? "" : dollars(report.a_million(*sum))});
  };
  const auto unit_of = [](std::string_view price) -> std::pair<std::string_view, double> {
    if (price.starts_with("million_")) return {"", 1e6};
    if (price == "core_hour") return {" core hours", 1};
    if (price == "load_balancer_hour") return {" hours", 1};
    if (price == "idle_after_wake") return {" wakes", 1};
    if (price == "container_hour") return {" container hours", 1};
    return {price == "gb_month_stored" ? " GB months" : " GB", 1};
  };
  for (const BillItem& item : report.bill.items) {
    const auto [unit, factor] = unit_of(item.price);
    const double quantity = item.quantity * factor;
    add(std::string(item.what),
        (factor > 1 ? grouped(static_cast<std::uint64_t>(std::llround(quantity))) : fmt::format("{:.3g}", quantity)) +
            std::string(unit),
        item.dollars);
  }
  add("total", "", report.bill.dollars);
  return table.text();
}

std::string history_text(const CostSummary& report) {
  TextTable table({{"from"}, {"hours", true}, {"operations", true}, {"requests", true}, {"$", true}, {"fees", true}});
  for (const UsagePeriod& period : join_roles(report.known.history)) {
    const Usage& used = period.used;
    const Duration time = account_between(report.known, period.from, period.from + period.length).time;
    table.add({wall_time_text(period.from), fmt::format("{}", period.length.count()), grouped(used.operations),
               grouped(used.puts + used.gets + used.lists + used.deletes),
               dollars(bill_of(used, time, report.prices.sheet, report.prices.bill).dollars), grouped(used.fees)});
  }
  return table.text();
}

void print_report(const CostSummary& report, const CostsFlags& flags) {
  if (flags.json) return print_json(json_of_usage(report));
  print_out("{}: {} until {}\nprices: {} ({})\n\n", visible(report.title), length(report.account.time),
            wall_time_text(report.account.until), visible(report.prices.sheet.title),
            visible(report.prices.sheet.name));
  print_out((flags.history ? history_text(report) : bill_text(report)) + money_text(report));
  if (const auto missing = report.bill.without_price(); !missing.empty())
    print_err("warning: the price sheet has no price for {}, so the totals exclude that usage\n",
              fmt::join(missing, ", "));
}

Result<void> show_costs(const CostsFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& stores, named_stores(flags.dir, flags.validator, flags.store));
  const std::string& url = stores.front().url;
  CostSummary report;
  report.title = flags.dir.empty() ? url : fmt::format("{} of {}", stores.front().name, flags.dir.string());
  ZEF_TRY_SET(report.prices, flags.prices.open(url));
  daemon::StoreAccess access;
  ZEF_TRY(access.reach(url));
  ZEF_TRY_SET(report.known, access.run(read_registry(access.store())));
  report.now = access.loop.wall_now();
  report.known = without_future(std::move(report.known), report.now);
  report.mode = mode_of(report.known);
  report.prices.bill.scales_to_zero = report.mode == Mode::single;
  report.account = account_since(
      report.known, std::chrono::floor<std::chrono::hours>(report.now) - std::chrono::hours(flags.hours - 1),
      report.now);
  if (const std::string missing = access.server->missing_directory(); !missing.empty())
    return fail(ErrorKind::not_found, missing);
  if (report.account.time == Duration::zero())
    return fail(
        ErrorKind::not_found,
        report.known.history.empty()
            ? "the store has no usage records yet: start the validator's processes, which write them"
            : fmt::format("no usage was recorded in the last {} hours; the latest record is from {}: increase --hours",
                          flags.hours, wall_time_text(report.known.history.back().from)));
  report.bill = bill_of(report.account.used, report.account.time, report.prices.sheet, report.prices.bill);
  print_report(report, flags);
  return {};
}

Result<void> show_prices(const std::string& name) {
  if (!name.empty()) {
    const auto file = std::ranges::find(data_files, name, &DataFile::name);
    ZEF_TRY(find_price_sheet(name));
    print_out(file == data_files.end() ? std::string("the file is a valid price sheet\n") : std::string(file->text));
    return {};
  }
  std::vector<TextTable::Column> columns{{"$"}};
  for (const std::string_view price : price_names) columns.push_back({std::string(price), true});
  TextTable table(std::move(columns));
  std::string titles;
  for (const PriceSheet& sheet : known_price_sheets()) {
    std::vector<std::string> cells{sheet.name};
    for (const std::string_view price : price_names)
      cells.push_back(sheet.dollars(price) ? fmt::format("{:g}", *sheet.dollars(price)) : "");
    table.add(std::move(cells));
    titles += fmt::format("{}: {}\n", sheet.name, sheet.title);
  }
  print_out(
      "{}\n{}\nRun 'zef costs prices NAME' to print a sheet with the source and date of each price, as a template for "
      "your "
      "own.\n",
      table.text(), titles);
  return {};
}

}  // namespace

void add_costs_commands(Program& program) {
  auto [app, flags] =
      add_command(program, program.app, "costs", "Show a validator's running costs and fee income", show_costs);
  app.add_option("--dir", flags.dir, "Directory of a local network, as created by 'zef net up'");
  app.add_option("--validator", flags.validator, "With --dir: index of the validator, counting from 0");
  add_nonempty(app, "--store", flags.store, "URL of the validator's object store, as an alternative to --dir");
  flags.prices.add_prices_to(app);
  app.get_option("--unit-price")->check([](const std::string& text) {
    return std::string(std::isfinite(std::strtod(text.c_str(), nullptr)) ? "" : "expected a finite number");
  });
  add_ranged(app, "--hours", flags.hours, 1, 10'000, "Length of the reporting period in hours, ending now");
  flags.prices.add_cores_to(app);
  app.add_flag("--history", flags.history, "List the costs by hour, and by day for usage older than three days");
  add_json_flag(app, flags.json);

  auto [prices, name] =
      add_command(program, app, "prices", "List the built-in price sheets, or print or validate one", show_prices);
  prices.add_option("name", name,
                    "Name of a built-in price sheet to print, or a file to validate. Default: list all sheets");
}

}  // namespace zef::cli
