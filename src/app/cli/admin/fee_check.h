// Whether a fee schedule pays for what its validators will be billed, for the commands that make or check one.
#pragma once

#include "protocol/genesis.h"
#include "terminal/command.h"

namespace zef::cli {

struct FeeCheckFlags {
  std::string provider;
  double unit_dollars = 0;
  std::string loads = "100..10000";
  double years = 10;
  std::filesystem::path measured;

  void add_to(CLI::App& app);         // all of it
  void add_prices_to(CLI::App& app);  // for those who only warn
};

// Prints what each load costs and earns, and the cheapest schedule that pays for all; `failed` if this one does not.
[[nodiscard]] Result<terminal::ExitCode> check_fees(const protocol::FeeSchedule& fees, const FeeCheckFlags& flags,
                                                    bool json);
// Warns on stderr if the schedule does not pay; says nothing if nobody told what a unit is worth, unless there are no
// fees at all.
[[nodiscard]] Result<void> warn_of_fees(const protocol::FeeSchedule& fees, const FeeCheckFlags& flags);

}  // namespace zef::cli
