#include "costs/cost_meter.h"

#include <algorithm>

#include "costs/account.h"

namespace zef::costs {
namespace {

constexpr Duration attention = std::chrono::seconds(1);  // to whether it falls to this process

}  // namespace

std::optional<Rates> rates_of(const Registry& all, const Prices& prices, WallTime now) {
  using std::chrono::hours;
  const UsageAccount account = account_between(all, std::chrono::floor<hours>(now) - hours(1));
  if (account.time == Duration::zero()) return std::nullopt;
  const double time = std::chrono::duration<double, std::ratio<3600>>(account.time).count();
  const Bill bill = bill_of(account.used, account.time, prices.sheet, prices.bill);
  Rates rates{.fees = static_cast<double>(account.used.fees) / time, .until = account.until};
  for (const BillItem& item : bill.items)
    if (item.dollars) rates.classes.push_back({item.price, *item.dollars / time});
  if (prices.unit_dollars > 0) rates.income = rates.fees * prices.unit_dollars;
  if (account.used.operations > 0)
    rates.per_million = bill.dollars / static_cast<double>(account.used.operations) * 1e6;
  rates.cold_reads = static_cast<double>(account.used.cold_misses) / time;
  rates.cache_hit_rate = cache_hit_rate(account.used);
  return rates;
}

Task<> CostMeter::run() {
  std::optional<MonotonicTime> next;  // nothing: it falls to others
  for (;;) {
    if (!options_.measures()) {
      next.reset();
      rates_.reset();
    } else if (!next) {
      next = executor_.now() + std::min(options_.first, options_.every);
    } else if (executor_.now() >= *next) {
      // WatchedStore reports outages. Meanwhile the last rates are kept, with their time.
      if (const auto all = co_await read_registry(store_))
        rates_ = rates_of(without_future(*all, executor_.wall_now()), options_.prices, executor_.wall_now());
      next = executor_.now() + options_.every;
    }
    co_await sleep_for(executor_, std::min(attention, options_.every));
  }
}

}  // namespace zef::costs
