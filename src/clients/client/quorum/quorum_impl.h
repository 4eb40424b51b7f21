// The implementation of QuorumDriver, with one Impl per epoch. Each section below names its source file. Internal.
//
// Every flow that outlives one query is a root task of `scope`.
#pragma once

#include <algorithm>
#include <deque>
#include <set>

#include "base/backoff.h"
#include "client/connection/priority_semaphore.h"
#include "client/connection/retry.h"
#include "client/quorum/gathering.h"
#include "client/quorum/order_signer.h"
#include "client/quorum_driver.h"
#include "protocol/root_checks.h"

namespace zef::client {

enum class CatchUpResult {
  already,    // the validator did not lag
  done,       // it was behind and no longer is
  unreached,  // it does not respond, or an effect is still in flight; retry
  impossible  // the proofs are unavailable, or it refuses them
};

[[nodiscard]] inline bool is_behind(CatchUpResult caught_up) {
  return caught_up == CatchUpResult::unreached || caught_up == CatchUpResult::impossible;
}

using Signatures = decltype(Certificate::votes);
struct Submission;
struct Execution;
struct StandingsQuery;
struct GivenStanding;

// One response to a read, from a member or from a validator that the newest epoch has replaced.
struct StateReport {
  ValidatorConnection* validator;
  bool is_member;
  std::optional<AccountState> state;  // Empty if the validator does not know the account.
};

// What validators report about one account. All but `reports` is about the members.
struct ReportedStates {
  std::vector<std::pair<ValidatorIndex, AccountState>> states;
  Weight weight = 0;          // of all responses
  Weight unknown_weight = 0;  // of the validators that do not know the account
  std::string last_silence;
  std::vector<StateReport> reports{};
};

struct QuorumDriver::Impl {
  Impl(Executor& executor_in, Rng& rng_in, net::Transport& transport_in, const Network& network_in,
       const std::vector<net::Address>& addresses, DriverOptions options_in);

  // ---- broadcast.cpp
  enum class Whom { all, voters };  // validators that left the committee have no weight
  using AskOne = std::function<Task<bool>(ValidatorConnection&)>;
  // Starts one task of `query` for each validator. `ask` may capture, so it must not itself be a coroutine.
  void broadcast(Broadcast& query, Whom whom, const AskOne& ask);

  // ---- submit.cpp
  // The arguments that are references must outlive the tasks.
  Task<Outcome<Certificate>> submit(const RequestOrder& order, Poll& poll);
  Task<Outcome<RoundCertificate>> prepare(const SubmitAttempt& attempt, Poll& poll);
  Task<Outcome<Certificate>> certify(Release release, Poll& poll);
  // Sends the query about `order` to all voters, and collects a quorum of `Response`s that sign `wanted`.
  template <class Response, class Wanted>
  Task<Outcome<Signatures>> collect_votes(const RequestOrder& order, Bytes query, Wanted wanted, Poll& poll);
  Task<Outcome<Certificate>> collect_final_votes(const RequestOrder& order, Bytes query, Poll& poll);
  Outcome<Signatures> signatures_of(Submission& submission, Poll& poll);
  void on_first_vote(const std::shared_ptr<Submission>& submission, ValidatorConnection& validator,
                     Result<Bytes> answer);
  void count_vote(const std::shared_ptr<Submission>& submission, SignedAnswer vote);
  Task<void> ask_again_for_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator,
                                ValidatorError validator_error);
  Task<bool> help_to_vote(std::shared_ptr<Submission> submission, ValidatorConnection& validator, Refusal refusal,
                          bool first_time, MonotonicTime deadline);

  // ---- execute.cpp
  Task<Outcome<ExecutionSummary>> execute(std::shared_ptr<const Proof> proof);
  void on_first_state(const std::shared_ptr<Execution>& execution, ValidatorConnection& validator,
                      Result<Bytes> answer);
  void add_state(Execution& execution, const ValidatorConnection& validator, SignedAccountState&& answer);
  void end_push(const std::shared_ptr<Execution>& execution, const ValidatorConnection& validator);
  Task<void> push_again(std::shared_ptr<Execution> execution, ValidatorConnection& validator,
                        ValidatorError validator_error);
  // One attempt to upload the proof, and any earlier ones that the validator lacks.
  Task<CatchUpResult> deliver(ValidatorConnection& validator, std::shared_ptr<const Proof> proof,
                              MonotonicTime deadline);
  void go_on_in_background(ValidatorConnection& validator, const std::shared_ptr<const Proof>& proof);
  void start_background(std::size_t validator);
  Task<void> work_in_background(std::size_t validator);
  Task<bool> finish_background(Duration limit, Stragglers stragglers);

  // ---- gathering.cpp
  // Adds a response whose signature is unchecked. Call go_on() afterwards.
  void add_answer(Gathering& gathering, SignedAnswer answer);
  // Schedules signature checks if they may complete the quorum. Finishes once the quorum is reached or impossible.
  void go_on(const std::shared_ptr<Gathering>& gathering);
  void check_answers();
  // Ends the gathering at its deadline. Only retries need this timer: each first query has a time limit of its own.
  void watch_deadline(const std::shared_ptr<Gathering>& gathering);

  // ---- catch_up.cpp
  // Uploads proofs until the account's `next` at the validator is at least `up_to`. An unknown account is first created
  // from its ancestors' chains; an `up_to` of 0 does only that.
  Task<CatchUpResult> catch_up_account(ValidatorConnection& validator, Uid account, SequenceNumber up_to,
                                       MonotonicTime deadline);
  // Catches up the senders of credits that only other validators list. `already`: none was missing.
  Task<CatchUpResult> catch_up_credits(ValidatorConnection& validator, Uid account, MonotonicTime deadline);
  Task<CatchUpResult> upload(ValidatorConnection& validator, std::shared_ptr<const Proof> proof,
                             MonotonicTime deadline);
  // Returns one validator's list from position `from` on, or its newest `catch_up_credits_max` entries. Empty if the
  // validator does not respond.
  Task<std::optional<std::vector<ReceivedCredit>>> read_credits(ValidatorConnection& validator, Uid account,
                                                                std::uint64_t from, MonotonicTime deadline);
  Task<std::vector<ReceivedCredit>> list_credits(ValidatorConnection& validator, Uid account, MonotonicTime deadline);
  Task<void> bring_credits(Uid account);
  Task<Outcome<std::size_t>> catch_up_all(Uid account);

  // ---- queries.cpp
  // Verified proofs from request `from` up to `to`; empty if neither this committee nor the previous one has them.
  // `asks_for_next` marks the call to the previous committee, which recurses no further. `extra_time` is for a slow link.
  Task<std::vector<Proof>> fetch_page(Uid account, SequenceNumber from, SequenceNumber to, std::uint32_t limit,
                                      const ValidatorConnection* not_this, bool asks_for_next = false,
                                      Duration extra_time = {});
  Task<Outcome<std::vector<Proof>>> fetch_executed(Uid account, SequenceNumber from, SequenceNumber to);
  Task<Outcome<Proof>> fetch_proof(Uid account, SequenceNumber at);
  Task<std::optional<Proof>> demand_proof(ValidatorConnection& validator, Uid account, SequenceNumber at);
  Task<Outcome<CertifiedCredit>> certify_credit(Uid recipient, ReceivedCredit credit);
  // The proofs up to the first that is not valid or leaves a gap, of those that vouch for requests from..(to - 1). All
  // are verified together.
  std::vector<Proof> verify_page(std::vector<Proof> proofs, const Uid& account, SequenceNumber from, SequenceNumber to);

  // ---- account_states.cpp
  Task<ReportedStates> ask_states(Uid account, Stragglers stragglers = Stragglers::wanted);
  // With `fresh`, it also hears a quorum of the previous committee, if that responds in time.
  Task<ReportedStates> collect_states(Uid account, Stragglers stragglers, std::optional<Fresh> fresh);
  // The members of the previous committee that are not in this one.
  [[nodiscard]] std::vector<ValidatorConnection*> replaced() const;
  // What this committee agrees on. It may lack what the previous one has executed.
  Task<Outcome<AccountSummary>> query_account(Uid account);
  Task<Outcome<AccountSummary>> summarise(Uid account, ReportedStates reported);
  Task<std::set<ValidatorIndex>> find_deniers(Uid account, SequenceNumber at);

  // ---- fresh_read.cpp
  Task<Outcome<AccountSummary>> read_account(Uid account, Fresh fresh);
  // How long a single validator may take to back a claim that only it makes.
  [[nodiscard]] Duration hint_time() const { return std::max(options.hint_time, 4 * read_time); }

  // ---- epochs.cpp
  [[nodiscard]] Impl& newest();
  // Creates an Impl for each known epoch that lacks one.
  void follow();
  Task<void> learn_epochs();
  Task<bool> learn_epochs(Duration timeout);
  Task<bool> confirm_committee();
  void start_first_refresh();
  Task<void> learn_at_first();
  // Sends the epochs that the validator lacks. Returns whether it has all of them.
  Task<bool> teach(ValidatorConnection& validator);
  // Handles WrongEpoch: exchanges epochs with the validator, then migrates the account there.
  Task<CatchUpResult> migrate_account(ValidatorConnection& validator, Uid account, Epoch reported,
                                      MonotonicTime deadline);
  // Moves the account into this epoch, using the previous committee's standings.
  Task<CatchUpResult> move_account(ValidatorConnection& validator, Uid account, MonotonicTime deadline);
  // Collects this committee's standings for an account that leaves its epoch. Concurrent callers share one query.
  std::shared_ptr<StandingsQuery> ask_standings(const Uid& account, const std::optional<Certificate>& aborted);
  // Whether the standings so far leave open which of two requests this committee may have certified.
  Task<bool> is_undecided(std::shared_ptr<StandingsQuery> query);
  Task<bool> ask_standing(StandingsQuery& query, ValidatorConnection& validator);
  Task<CatchUpResult> show_standings(ValidatorConnection& validator, Uid account,
                                     std::map<ValidatorIndex, GivenStanding> standings, MonotonicTime deadline);
  // Excludes members that have left, which keep only their indexes.
  [[nodiscard]] std::size_t voters() const {
    return static_cast<std::size_t>(std::ranges::count_if(validators, [](const auto& it) { return it->weight() > 0; }));
  }
  Task<Outcome<std::size_t>> migrate_all(Uid account, std::optional<Certificate> aborted, bool insist);
  Task<std::vector<Refusal>> holds_on(Uid account);

  // ---- open_orders.cpp
  Task<Outcome<bool>> finish_bound(Uid account);

  // ---- testimonies.cpp
  Task<Outcome<Testimonies>> gather_testimonies(std::shared_ptr<const Proof> proof, Epoch from);
  // As fetch_page(), for proofs that the client itself relies on. Stops at one that only retired keys support (E11).
  Task<std::vector<Proof>> fetch_reliable(Uid account, SequenceNumber from, SequenceNumber to, std::uint32_t limit);
  Task<Outcome<void>> bear_out(Proof proof);

  [[nodiscard]] Duration until(MonotonicTime deadline) const {
    return std::max(deadline - executor.now(), Duration::zero());
  }
  [[nodiscard]] bool has_passed(MonotonicTime deadline) const { return executor.now() >= deadline; }
  // The time limit of one query.
  [[nodiscard]] Duration query_timeout(MonotonicTime deadline) const {
    return std::min(until(deadline), options.answer_time_max);
  }
  // For the reads of epochs and accounts, with which every operation begins: at one validator, and for a quorum.
  [[nodiscard]] Duration read_time_max(const ValidatorConnection& validator) const;
  [[nodiscard]] Duration quorum_read_time_max() const;
  // Sleeps for `delay`, but not beyond the deadline.
  [[nodiscard]] auto pause(Duration delay, MonotonicTime deadline) const {
    return sleep_for(executor, std::min(delay, until(deadline)));
  }
  [[nodiscard]] Backoff backoff() const { return {options.retry_delay_min, options.retry_delay_max}; }

  Executor& executor;
  Rng& rng;
  const Network& network;
  DriverOptions options;
  RootCaches caches;
  RootChecks roots;                                  // of check_answers()
  std::vector<std::shared_ptr<Gathering>> to_check;  // at the end of the loop iteration
  PrioritySemaphore semaphore;
  OrderSigner signer;
  DriverCounters counters;
  ProofSource* source = nullptr;
  std::vector<std::unique_ptr<ValidatorConnection>> validators;
  std::set<ValidatorIndex> funding;        // validators to which upload() is sending credits
  std::size_t preferred = 0;               // the validator that returned the last page
  Duration read_time = options.hint_time;  // until a quorum had responded to the last read of an account

  // A validator's background queue: the newest undelivered proof of each account.
  struct Behind {
    std::unordered_map<Uid, std::shared_ptr<const Proof>> proofs;
    std::deque<Uid> order;
    std::size_t pushes = 0;  // executions in flight
    std::size_t tasks = 0;
    std::size_t in_work = 0;  // proofs that tasks have taken out of `proofs`
    MonotonicTime last_success;
  };
  std::vector<Behind> behind;
  Event quiet;  // set when the work for a validator ends

  net::Transport& transport;
  Impl* previous = nullptr;              // of the epoch before
  std::size_t migration_queries = 0;     // made beside reads
  std::shared_ptr<Event> first_refresh;  // set when the first query for epochs has ended
  bool has_confirmed_epochs = false;     // a quorum has responded to some query for epochs
  std::map<Uid, std::weak_ptr<StandingsQuery>> standings;
  std::size_t standings_live = 0;  // when expired ones were last removed
  // Set only in the first epoch's Impl.
  std::function<void()> on_epochs;
  std::function<Task<bool>(Duration)> on_no_quorum;
  std::optional<MonotonicTime> first_contact_deadline;  // until then, a query for epochs without a quorum is repeated
  std::unique_ptr<QuorumDriver> pinned;
  std::unique_ptr<Impl> following;  // of the epoch after; its tasks use this one

  std::shared_ptr<bool> alive = std::make_shared<bool>(true);
  TaskScope scope;  // last: its tasks use all of the above
};

// The encoding of Query(Message{field}) without a copy. `field` is the message itself, or its only field.
template <class Message, class Field>
[[nodiscard]] Bytes encode_query_of(const Field& field) {
  static_assert(sizeof(Message) == sizeof(Field));
  static const Bytes tag{static_cast<std::uint8_t>(Query(std::in_place_type<Message>).index())};
  const Bytes encoded = codec::encode(field);
  Bytes query;
  query.reserve(tag.size() + encoded.size());
  append(query, tag);
  append(query, encoded);
  return query;
}

// The sequence number of the proof's last request; nothing if the proof is malformed.
[[nodiscard]] std::optional<SequenceNumber> last_number(const Network& network, const Proof& proof);

// Given the weight that reported each value: the highest value that `needed` weight reaches or exceeds, if any.
template <class T>
[[nodiscard]] std::optional<T> highest_reached(const std::map<T, Weight>& weights, Weight needed) {
  Weight sum = 0;
  for (auto it = weights.rbegin(); it != weights.rend(); ++it)
    if ((sum += it->second) >= needed) return it->first;
  return std::nullopt;
}

}  // namespace zef::client
