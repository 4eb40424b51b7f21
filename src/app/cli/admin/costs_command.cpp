#include "cli/admin/costs_command.h"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <algorithm>

#include "costs/account.h"
#include "costs/bill.h"
#include "costs/data_files.h"
#include "costs/load_model.h"
#include "localnet/network_folder.h"
#include "net/flow.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "store/server_store.h"

namespace zef::cli {

using namespace terminal;
using namespace costs;

namespace {

struct CostsFlags {
  std::filesystem::path dir;
  std::uint64_t validator = 0;
  std::string store;
  std::string provider;
  double unit_dollars = 0;
  std::uint64_t hours = 24;
  double cores = BillOptions{}.cores_min;
  bool history = false;
  bool json = false;
};

struct Place {
  std::string title;
  std::string store;
};

Result<Place> place_of(const CostsFlags& flags) {
  if (flags.dir.empty() == flags.store.empty())
    return fail(ErrorKind::invalid_input, "name a local network with --dir, or a validator's store with --store");
  if (!flags.store.empty()) return Place{flags.store, flags.store};
  ZEF_TRY_ASSIGN(const auto& folder, localnet::NetworkFolder::view(flags.dir));
  if (flags.validator >= folder.settings.validators)
    return fail(ErrorKind::invalid_input, fmt::format("--validator {}: this network has validators 0 to {}",
                                                      flags.validator, folder.settings.validators - 1));
  return Place{fmt::format("validator-{} of {}", flags.validator, flags.dir.string()),
               folder.store_url(flags.validator)};
}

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

// "1.23", and small sums with two digits that say something.
std::string dollars(double sum) {
  if (sum == 0 || std::abs(sum) >= 0.1) return fmt::format("{:.2f}", sum);
  return fmt::format("{:.2g}", sum);
}

// All that is printed is made of this.
struct Report {
  std::string title;
  PriceSheet prices;
  BillOptions options;
  Register known;
  Account account;
  Bill bill;
  double unit_dollars = 0;
  WallTime now;

  [[nodiscard]] double an_hour(double sum) const { return sum / hours_of(account.time); }
  [[nodiscard]] double a_million(double sum) const { return sum / static_cast<double>(account.used.operations) * 1e6; }
  [[nodiscard]] double income() const { return static_cast<double>(account.used.fees) * unit_dollars; }
  // Requests, for one worker with its balancer and controller; the machines are paid for all the same.
  [[nodiscard]] double idle_day() const {
    const Usage idle = LoadModel::built_in().in_an_hour(0);
    return bill_of(idle, Duration::zero(), prices, {.utilisation = 1e9, .cores_min = 0}).dollars * 24;
  }
};

codec::Json json_of_usage(const Usage& used) {
  codec::Json json = codec::Json::object();
  for (const auto& [name, member] : measures) json[std::string(name)] = used.*member;
  return json;
}

codec::Json json_of_usage(const Report& report) {
  codec::Json items = codec::Json::array();
  for (const BillItem& item : report.bill.items)
    items.push_back({{"price", item.price},
                     {"quantity", item.quantity},
                     {"dollars", item.dollars ? codec::Json(*item.dollars) : codec::Json(nullptr)}});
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
  const Account& account = report.account;
  codec::Json json{{"validator", report.title},
                   {"provider", report.prices.name},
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
                   {"processes", std::move(processes)},
                   {"history", std::move(history)}};
  if (account.used.operations > 0) json["dollars_per_million"] = report.a_million(report.bill.dollars);
  if (report.unit_dollars > 0) {
    json["income_an_hour"] = report.an_hour(report.income());
    json["margin_an_hour"] = report.an_hour(report.income() - report.bill.dollars);
  }
  return json;
}

std::string money_text(const Report& report) {
  const Account& account = report.account;
  std::string text = fmt::format("\nfees earned: {} units for {} operations", grouped(account.used.fees),
                                 grouped(account.used.operations));
  if (report.unit_dollars > 0) {
    const double margin = report.income() - report.bill.dollars;
    text += fmt::format(", {} $ an hour; {} {} $ an hour\n", dollars(report.an_hour(report.income())),
                        margin < 0 ? "lost:" : "left:", dollars(std::abs(report.an_hour(margin))));
  } else if (account.used.fees > 0) {
    text +=
        fmt::format("; they pay for this if a unit is worth {:.2g} $ or more (--unit-price says what it is worth)\n",
                    report.bill.dollars / static_cast<double>(account.used.fees));
  } else {
    text += "\n";
  }
  return text + fmt::format("a day without any operation costs {} $ for requests of one worker, besides its machine\n",
                            dollars(report.idle_day()));
}

std::string bill_text(const Report& report) {
  const bool worked = report.account.used.operations > 0;
  Table table({{"$"}, {"how much", true}, {"an hour", true}, {"a million operations", true}});
  const auto add = [&](std::string what, std::string quantity, std::optional<double> sum) {
    table.add({std::move(what), std::move(quantity), sum ? dollars(report.an_hour(*sum)) : "no price",
               !sum || !worked ? "" : dollars(report.a_million(*sum))});
  };
  const auto unit_of = [](std::string_view price) -> std::pair<std::string_view, double> {
    if (price.starts_with("million_")) return {"", 1e6};
    if (price == "core_hour") return {" core hours", 1};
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
  add("all of it", "", report.bill.dollars);
  return table.text();
}

std::string history_text(const Report& report) {
  Table table({{"from"}, {"hours", true}, {"operations", true}, {"requests", true}, {"$", true}, {"fees", true}});
  for (const UsagePeriod& period : join_roles(report.known.history)) {
    const Usage& used = period.used;
    const Duration time = account_between(report.known, period.from, period.from + period.length).time;
    table.add({wall_time_text(period.from), fmt::format("{}", period.length.count()), grouped(used.operations),
               grouped(used.puts + used.gets + used.lists + used.deletes),
               dollars(bill_of(used, time, report.prices, report.options).dollars), grouped(used.fees)});
  }
  return table.text();
}

void print_report(const Report& report, const CostsFlags& flags) {
  if (flags.json) return print_json(json_of_usage(report));
  print_out(fmt::format("{}: {} until {}\nprices: {} ({})\n\n", visible(report.title), length(report.account.time),
                        wall_time_text(report.account.until), visible(report.prices.title),
                        visible(report.prices.name)));
  print_out((flags.history ? history_text(report) : bill_text(report)) + money_text(report));
  if (const auto missing = report.bill.without_price(); !missing.empty())
    print_err(fmt::format("the price sheet has no {}: the sums are without it\n", fmt::join(missing, ", ")));
}

Task<Result<Register>> read_known(store::ServerStore& store) {
  ZEF_CO_TRY(co_await store.reach());
  co_return co_await read_register(store.store());
}

Result<ExitCode> show_costs(const CostsFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& place, place_of(flags));
  ZEF_TRY_ASSIGN(auto& prices, find_price_sheet(flags.provider.empty() ? std::string(price_sheet_of_store(place.store))
                                                                       : flags.provider));
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& store, store::ServerStore::open(loop, rng, place.store));
  ZEF_TRY_ASSIGN(auto& known, run_flow(loop, read_known(*store)));

  Report report{.title = place.title,
                .prices = std::move(prices),
                .options = {.cores_min = flags.cores},
                .known = std::move(known),
                .account = {},
                .bill = {},
                .unit_dollars = flags.unit_dollars,
                .now = loop.wall_now()};
  report.account = account_between(
      report.known, std::chrono::floor<std::chrono::hours>(report.now) - std::chrono::hours(flags.hours - 1));
  if (report.account.time == Duration::zero())
    return fail(
        ErrorKind::not_found,
        report.known.history.empty()
            ? "no process has told yet what it uses: they do so from this release on"
            : fmt::format("nothing ran in the last {} hours; the last that is known is of {}: give more --hours",
                          flags.hours, wall_time_text(report.known.history.back().from)));
  report.bill = bill_of(report.account.used, report.account.time, report.prices, report.options);
  print_report(report, flags);
  return ExitCode::ok;
}

Result<ExitCode> show_prices(const std::string& name) {
  if (!name.empty()) {
    const auto file = std::ranges::find(data_files, name, &DataFile::name);
    ZEF_TRY(find_price_sheet(name));
    print_out(file == data_files.end() ? std::string("this file is a price sheet\n") : std::string(file->text));
    return ExitCode::ok;
  }
  std::vector<Table::Column> columns{{"$"}};
  for (const std::string_view price : price_names) columns.push_back({std::string(price), true});
  Table table(std::move(columns));
  std::string titles;
  for (const PriceSheet& sheet : known_price_sheets()) {
    std::vector<std::string> cells{sheet.name};
    for (const std::string_view price : price_names)
      cells.push_back(sheet.dollars(price) ? fmt::format("{:g}", *sheet.dollars(price)) : "");
    table.add(std::move(cells));
    titles += fmt::format("{}: {}\n", sheet.name, sheet.title);
  }
  print_out(
      fmt::format("{}\n{}\nzef prices NAME prints one with the source and date of each price, to make your own from\n",
                  table.text(), titles));
  return ExitCode::ok;
}

}  // namespace

void add_costs_commands(Program& program) {
  const auto flags = std::make_shared<CostsFlags>();
  CLI::App& app = add_command(program, program.app, "costs", "What a validator costs, and earns",
                              [flags] { return show_costs(*flags); });
  app.add_option("--dir", flags->dir, "A local network's folder");
  app.add_option("--validator", flags->validator, "Of the local network, from 0 on")->capture_default_str();
  app.add_option("--store", flags->store, "Or the validator's object store, for reading")->check(not_empty());
  app.add_option("--provider", flags->provider,
                 "Whose prices: a name that zef prices lists, or a file (without it: what fits the store)")
      ->check(not_empty());
  app.add_option("--unit-price", flags->unit_dollars, "Dollars that one unit of the network is worth")
      ->check(CLI::PositiveNumber);
  app.add_option("--hours", flags->hours, "How far back")->check(CLI::Range(1, 10'000))->capture_default_str();
  app.add_option("--cores", flags->cores, "Processor cores that are paid for at least")
      ->check(CLI::Range(0.0, 1e6))
      ->capture_default_str();
  app.add_flag("--history", flags->history, "By hour, and by day what is older than three");
  add_json_flag(app, flags->json);

  const auto name = std::make_shared<std::string>();
  CLI::App& prices = add_command(program, program.app, "prices", "Price sheets of providers, for zef costs",
                                 [name] { return show_prices(*name); });
  prices.add_option("name", *name, "Prints this one whole");
}

}  // namespace zef::cli
