// Keeps one validator level with its peers: probes them, and runs a pass (pass.h) with each one whose count has changed
// (docs/internals/healing.md, H3 to H6). The validator verifies everything that it is sent, so any process may run
// this, and may stop at any time. The Healer (healer.h) adds the schedule, and saves the cursors.
//
// Thread rule: the executor's thread. The links and the connection outlive it.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "migration/pass.h"
#include "migration/published_history.h"

namespace zef::migration {

// Which peers a probe may contact. A query to a URL may start a hosted validator, and keeps it from resting.
enum class Reach : std::uint8_t { unhosted, all };

class Lag {
 public:
  struct Options {
    double accounts_per_second = 0;         // 0: no limit
    PublishedHistory* published = nullptr;  // preferred to a peer's own history, for a pass with much to do
    Duration settle_time = std::chrono::seconds(2);
    std::function<void()> on_pass_end{};
    AdvancedAccounts* advanced = nullptr;
  };
  // `own` may be a member's connection in the links' driver, or a SeatLink's.
  Lag(BatchLinks& links, ValidatorConnection& own, Options options);

  // Probes the peers, learns their epochs, and starts the passes that are needed. It does not wait for those. A peer with
  // which the validator is level as of `unless_level_since` gets no query. Sends nothing to the validator unless a pass
  // starts or an epoch is new.
  [[nodiscard]] Task<> probe(Reach reach, MonotonicTime unless_level_since = MonotonicTime::max());
  // Runs passes with all peers, and returns once those begun after this call make the validator level (H6). No probe
  // replaces them. Errors: unavailable, with the last obstacle, after which a later call resumes; refused (own_history.h).
  [[nodiscard]] Task<Result<void>> become_level();
  // Waits for the passes that still run, for at most `limit`.
  [[nodiscard]] Task<> finish_passes(Duration limit);

  // Ends all passes at once. Only the state and the metrics may be used afterwards.
  void stop() { scope_.clear(); }

  // A time that is later than any which this object has used before.
  [[nodiscard]] MonotonicTime now();
  [[nodiscard]] LagState& state() { return state_; }
  [[nodiscard]] const LagMetrics& metrics() const { return context_.metrics; }
  [[nodiscard]] bool is_passing() const { return !passing_.empty(); }
  // Whether a peer's first pass is running.
  [[nodiscard]] bool is_passing_from_zero() const;
  // The newest epoch that the validator is known to have learnt without being deceived before (own_history.h).
  [[nodiscard]] Epoch taught() const { return taught_; }
  void set_taught(Epoch epoch) { taught_ = epoch; }
  // The earliest probe to which a quorum has responded, and as of which the validator is not level yet.
  [[nodiscard]] std::optional<MonotonicTime> behind_since();
  // Why the last passes or probes failed, for a few peers. Empty if none has.
  [[nodiscard]] std::string obstacle() const;

 private:
  // Each key once, with its newest connection.
  [[nodiscard]] std::vector<ValidatorConnection*> peers();
  Task<bool> probe_peer(ValidatorConnection& peer);
  Task<> probe_and_start(ValidatorConnection& peer, std::vector<PublicKey>& responded);
  Task<> prompt_if_stalled(ValidatorConnection& peer);
  Task<> learn_epochs_from(ValidatorConnection& peer, Duration timeout);
  Task<> probe_and_force(ValidatorConnection& peer);
  Task<bool> teach_own();
  void start_pass(ValidatorConnection& peer);
  Task<> run_passes(ValidatorConnection& peer);
  Task<> run_pass(ValidatorConnection& peer, PeerState& its);
  void notify();

  BatchLinks& links_;
  QuorumDriver& quorum_ = links_.quorum();
  Executor& executor_ = quorum_.executor();
  ValidatorConnection& own_;
  Options options_;
  LagState state_{quorum_.network(), own_.info().public_key};
  PassContext context_;
  std::set<PublicKey> passing_;
  std::set<PublicKey> wanted_again_;  // the running pass began too early
  std::size_t forcing_ = 0;           // probes of become_level() that are in flight
  std::optional<MonotonicTime> behind_since_;
  std::map<PublicKey, std::string> obstacles_;  // by peer, or by the own key
  Epoch taught_ = first_epoch;
  std::optional<Error> deceived_;
  PrioritySemaphore teaching_{executor_, 1};
  MonotonicTime last_now_ = MonotonicTime::min();
  Event changed_{executor_};  // set and reset at once
  TaskScope scope_;           // last: its tasks use everything above
};

}  // namespace zef::migration
