// Whether a fee schedule pays for what its validators will be billed, for the commands that make or check one.
#pragma once

#include "costs/cost_meter.h"
#include "costs/load_model.h"
#include "protocol/genesis.h"
#include "terminal/command.h"

namespace zef::cli {

// `fees` is a FeeSchedule, or the changes to one.
void add_fee_options(CLI::App& app, auto& fees, auto& min_credit) {
  app.add_option("--fee-base", fees.base, "Base fee in units that each validator earns per request");
  app.add_option("--fee-per-byte", fees.per_byte, "Fee in units that each validator earns per byte of a request");
  app.add_option("--fee-per-remote-effect", fees.per_remote_effect,
                 "Fee in units that each validator earns per recipient account of a request");
  app.add_option("--fee-per-creation", fees.per_creation,
                 "Fee in units that each validator earns per new account or instance (a swap or settlement)");
  app.add_option("--fee-per-instance-account", fees.per_instance_account,
                 "Fee in units that each validator earns per account that takes part in a new swap or settlement");
  app.add_option("--min-credit", min_credit, "Smallest amount, in units, that a payment may transfer");
}

// The flags that turn resource usage into dollars.
struct PriceFlags {
  std::string provider;  // empty: chosen by the store's URL
  double unit_dollars = 0;
  double cores = costs::BillOptions{}.cores_min;
  bool own_machines = false;

  void add_prices_to(CLI::App& app);  // --provider and --unit-price
  void add_cores_to(CLI::App& app) {
    terminal::add_ranged(
        app, "--cores", cores, 0.0, 1e6,
        "Minimum number of CPU cores that the validator pays for, even when idle. 0: count only the CPU time used");
    app.add_flag("--own-machines", own_machines,
                 "Bill pool workers and 'zef validator' as machines that always run, not as containers on a platform");
  }
  [[nodiscard]] Result<costs::Prices> open(const std::string& store) const {
    ZEF_TRY_ASSIGN(auto& sheet, costs::find_price_sheet(
                                    provider.empty() ? std::string(costs::price_sheet_of_store(store)) : provider));
    return costs::Prices{.sheet = std::move(sheet),
                         .bill = {.cores_min = cores, .containers = !own_machines},
                         .unit_dollars = unit_dollars};
  }
};

// Of a server that exports cost metrics.
struct CostMeterFlags : PriceFlags {
  Duration every = costs::CostMeter::Options().every;
  void add_to(CLI::App& app);
};

struct FeeCheckFlags : PriceFlags {
  std::string loads = "100..10000";
  double years = 10;
  std::filesystem::path measured;
  std::string mode = "machines";
  costs::Deployment deployment;  // but for its mode

  void add_to(CLI::App& app);
  void add_warning_to(CLI::App& app);  // only what warn_of_fees() needs
};

// Prints what each load costs and earns, and the cheapest schedule that pays for all; `failed` if this one does not.
[[nodiscard]] Result<terminal::ExitCode> check_fees(const protocol::FeeSchedule& fees, const FeeCheckFlags& flags,
                                                    bool json);
// The lowest fees that cover the loads, with a minimum payment against unopened recipients.
[[nodiscard]] Result<protocol::FeeSchedule> choose_fees(const FeeCheckFlags& flags);

// The fees and their break-even load; empty without a unit price.
struct FeeSummary {
  std::string text;
  codec::Json json = codec::Json::object();
};
[[nodiscard]] Result<FeeSummary> summarise_fees(const protocol::FeeSchedule& fees, const FeeCheckFlags& flags);

// Warns on stderr if payments are free, or if the fees do not cover the costs at the given unit price.
[[nodiscard]] Result<void> warn_of_fees(const protocol::FeeSchedule& fees, const FeeCheckFlags& flags);

}  // namespace zef::cli
