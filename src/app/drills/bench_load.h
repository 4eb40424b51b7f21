// The load of `zef bench`: many accounts that each make one transfer after the other, and what that took.
//
// Thread rule: the loop's thread. Every account has a key of its own and signs each request alone.
#pragma once

#include <functional>

#include "client/account_driver.h"
#include "demo/results.h"

namespace zef::drills {

using namespace demo;

struct LoadResult {
  std::uint64_t confirmed = 0;  // in the measured time
  std::uint64_t failed = 0;     // in the whole run
  std::string first_failure;
  std::uint64_t all_confirmed = 0;  // in the whole run
  double seconds = 0;               // measured
  Latencies latencies;              // from signing to the acknowledgement of a quorum; measured ones
};

class Load {
 public:
  // Makes a transfer from the genesis account with this index.
  using Pay = std::function<Task<client::Outcome<client::Completed>>(std::size_t, client::Payment)>;
  // `on_progress` is called after each transfer, with the number of confirmed ones.
  Load(client::QuorumDriver& quorum, std::size_t accounts, Pay pay, std::function<void(std::uint64_t)> on_progress)
      : quorum_(quorum), accounts_(accounts), pay_(std::move(pay)), on_progress_(std::move(on_progress)) {}

  // `concurrency` transfers are in flight at any time, each account at most once. `on_boundary` is called at the start
  // and at the end of the time that is measured.
  [[nodiscard]] Task<LoadResult> run(std::size_t concurrency, Duration warm_up, Duration measured,
                                     std::function<void()> on_boundary);

 private:
  Task<void> run_lane(std::size_t lane, std::size_t lanes);
  Task<void> watch(Duration warm_up, Duration measured, std::function<void()> on_boundary);

  client::QuorumDriver& quorum_;
  std::size_t accounts_;
  Pay pay_;
  std::function<void(std::uint64_t)> on_progress_;
  LoadResult result_;
  bool measuring_ = false;
  bool over_ = false;
};

}  // namespace zef::drills
