// All validators of a network side by side, as a wallet sees them: who answers, how soon, and who lags behind.
//
// No single one is believed: what counts as executed is what validators of more than f weight say to have executed at
// least. Thread rule: the executor's thread. The transport and the network outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/validator_connection.h"

namespace zef::client {

struct Standing {
  std::string name;
  std::string address;
  std::optional<Totals> totals;  // nothing: it did not answer
  std::string trouble;           // then: why
  Duration latency{};            // of its answer
  std::uint64_t behind = 0;      // requests that others have executed and it has not
};

struct NetworkStandings {
  std::vector<Standing> validators;  // in the order of the committee
  bool quorum = false;               // enough of them answer for payments to be confirmed
};

class Survey {
 public:
  // One address for each validator, in the order of the committee.
  Survey(Executor& executor, net::Transport& transport, const Network& network,
         const std::vector<net::Address>& addresses);

  // Asks all at once. Takes no longer than `time_max`.
  [[nodiscard]] Task<NetworkStandings> look(Duration time_max);

 private:
  Task<> ask(std::size_t index, Duration time_max, Standing& standing);

  Executor& executor_;
  const Network& network_;
  RootCaches caches_;
  std::vector<std::unique_ptr<ValidatorConnection>> validators_;
};

}  // namespace zef::client
