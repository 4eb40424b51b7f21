// Probes all validators from a client's side: whether each responds, how fast, whether it can vote, and how far it
// lags. No single validator is trusted: lag is relative to the number of executed requests that more than f weight
// reaches.
//
// Thread rule: the executor's thread. The transport and the network outlive the survey.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/quorum/epoch_tally.h"
#include "client/quorum/reports.h"

namespace zef::client {

struct ValidatorStatus {
  std::string name;
  std::string address;
  std::optional<Totals> totals;  // empty: it did not respond
  std::string trouble;           // why it did not respond
  Duration latency{};            // of its response
  std::uint64_t behind = 0;      // requests that others have executed and it has not
  std::string unfit{};           // why it does not vote with its seat's key, although it responds
  bool outdated = false;         // it takes no attempts, so only wallets of earlier releases get its vote
  bool spared = false;           // it was not queried, and counts as voting (SurveyEconomy)
  bool vacant = false;           // it has left the committee, and was not queried

  [[nodiscard]] bool responds() const { return totals || spared; }
  [[nodiscard]] bool votes() const { return responds() && unfit.empty(); }
};

struct CommitteeStatus {
  std::vector<ValidatorStatus> validators;  // in the order of the committee
  bool quorum = false;                      // enough of them vote for payments to be confirmed
  // Too many are outdated for current wallets ever to have paid. Only then do the outdated ones count for `quorum`.
  bool outdated = false;
};

// Limits the cost of repeated surveys to the validators. A failed result is never reused.
struct SurveyEconomy {
  Duration signature_lasts{};            // minimum interval between signatures, which may be billed
  Duration hosted_lasts{};               // minimum interval between queries to a URL, which wake its validator
  std::optional<std::size_t> resting{};  // this validator is known to be healthy and at rest: it gets no query
  bool awaits_starts = false;            // of hosted validators, if the quorum needs them or the seat is `own`
  std::optional<std::size_t> own{};
  bool only_failed = false;   // validators that voted at their last probe get no query
  bool keeps_counts = false;  // lag is computed with the last counts of spared validators, as on an idle network
};

class Survey {
 public:
  // One address for each validator, in the order of the committee.
  Survey(Executor& executor, net::Transport& transport, const Network& network,
         const std::vector<net::Address>& addresses);

  // Queries all validators concurrently, for up to `time_max`. May retry hosted ones on which the result depends.
  [[nodiscard]] Task<CommitteeStatus> probe(Duration time_max, SurveyEconomy economy = {});
  // Adds to the network the certified epochs that the validators which responded know beyond it.
  [[nodiscard]] Task<> learn_epochs(CommitteeStatus seen, Duration time_max);
  // Queries the validators that responded. One that was spared keeps its last report.
  [[nodiscard]] Task<Reports> read_reports(CommitteeStatus seen, Duration time_max);

 private:
  struct Memory {
    std::optional<MonotonicTime> signed_at;
    std::optional<MonotonicTime> voted_at;  // when it last passed all probes
    std::optional<std::uint64_t> executed;  // at its last response
    bool failed = false;                    // in the last probe, so the next one does not wait for a cold start
    bool outdated = false;                  // at its last probe
  };
  Task<> ask(std::size_t index, Duration time_max, SurveyEconomy economy, ValidatorStatus& status);
  [[nodiscard]] bool is_outdated(const std::vector<ValidatorStatus>& statuses) const;
  [[nodiscard]] bool is_quorum(const std::vector<ValidatorStatus>& statuses, bool counts_spared) const;
  Task<> ask_hosted_again(Duration time_max, SurveyEconomy economy, std::vector<ValidatorStatus>& statuses);
  Task<> ask_totals(std::size_t index, Duration time_max, ValidatorStatus& status);
  static Task<> ask_epochs(ValidatorConnection& validator, Duration time_max, EpochTally& tally);
  Task<> read_report(std::size_t index, const ValidatorStatus& status, Duration time_max);
  Task<> probe_vote(std::size_t index, Duration time_max, ValidatorStatus& status);
  Task<> probe_key(std::size_t index, Duration time_max, ValidatorStatus& status);

  Executor& executor_;
  const Network& network_;
  RootCaches caches_;
  std::vector<std::unique_ptr<ValidatorConnection>> validators_;
  std::vector<Memory> memories_;
  Reports reports_ = Reports(memories_.size());
};

}  // namespace zef::client
