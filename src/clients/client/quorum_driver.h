// Has a quorum certify and execute requests, querying all validators concurrently (docs/reference/protocol.md, section
// 7). Keys and chains belong to account_driver.h.
//
// A lagging validator is caught up with proofs of the account, of the senders whose credits it lacks, and of the
// ancestors up to one that it knows. Votes for another value, bad signatures and malformed responses are dropped and
// counted. No single validator is trusted, and none can delay a quorum of the others.
//
// After a quorum has executed a proof, delivery continues in the background. Each validator has a bounded queue with
// the newest proof of each account, and a few tasks. They stop a bounded time after their last success, and resume with
// the next operation.
//
// The driver learns of new epochs from the validators (docs/reference/epoch-rules.md). It then switches to the new
// committee, and migrates each account when it is used.
//
// Thread rule: the executor's thread. Tasks must not outlive the driver.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/task.h"
#include "client/validator_connection.h"
#include "crypto/keys.h"

namespace zef::client {

struct DriverOptions {
  std::size_t operations_max = 2048;                         // concurrent calls of submit() and execute()
  Duration operation_time_max = std::chrono::seconds(30);    // for each, excluding its time in the queue
  Duration answer_time_max = std::chrono::seconds(10);       // for one query
  Duration query_time_max = std::chrono::seconds(5);         // query_account() and pages
  Duration straggler_time = std::chrono::milliseconds(250);  // for further responses after a quorum
  Duration retry_delay_min = std::chrono::milliseconds(20);  // doubles
  Duration retry_delay_max = std::chrono::seconds(1);
  Duration effect_time_max = std::chrono::seconds(5);       // for an effect to arrive during a catch-up
  Duration credit_time_max = std::chrono::seconds(1);       // for a credit that some validators have already
  Duration claim_time_max = std::chrono::seconds(1);        // for one validator's vote in claim()
  Duration standing_time = std::chrono::seconds(1);         // for further standings, if they may free an account
  Duration yield_time = std::chrono::seconds(5);            // to another copy of the key that was faster
  Duration background_time_max = std::chrono::seconds(60);  // since the last success with that validator
  std::size_t background_accounts_max = 65536;              // per validator
  std::size_t background_tasks_max = 8;                     // per validator
  std::uint32_t page_limit = 256;                           // proofs or credits per page
  std::size_t catch_up_credits_max = 100'000;               // compared when a validator lacks funds, newest first
  std::size_t root_cache_entries = 16384;                   // of verified batch roots
  net::RpcClientOptions rpc;
  Duration busy_time_max = std::chrono::seconds(15);  // to retry reads of epochs and accounts, as during a cold start
  Duration agreed_time = std::chrono::milliseconds(150);  // replaces straggler_time if a quorum agrees on an account
  Duration start_time_max = cold_start_time_max;  // replaces query_time_max to read epochs and accounts at a URL
};

// Whether to wait for validators that were late before (ValidatorConnection::is_late).
enum class Stragglers { wanted, optional };

// What a decision depends on, and so what a read must not miss. Each includes those before it.
enum class Fresh {
  owner,       // the owner, and whether the account is closed
  operations,  // its opening, and every request that it has executed
  credits      // every payment that it has received
};

// How a claim starts, and how it treats a vote for another request.
enum class ClaimMode {
  yield,       // stops at such a vote
  insist,      // passes it, as far as is safe
  sole_signer  // as `yield`, but asks a whole quorum at once; rival requests can then freeze the account
};

struct DriverCounters {
  std::uint64_t certificates = 0;        // made
  std::uint64_t executions = 0;          // acknowledged by a quorum
  std::uint64_t votes_dropped = 0;       // for another value, or badly signed
  std::uint64_t proofs_uploaded = 0;     // to validators that lagged
  std::uint64_t background_done = 0;     // accounts caught up after a quorum had executed
  std::uint64_t background_dropped = 0;  // because the queue was full
};

// What a quorum is known to have executed.
struct ExecutionSummary {
  Uid account;
  SequenceNumber next;                       // after the last request of the proof
  Hash head;                                 // hash of that request
  std::vector<ValidatorIndex> acknowledged;  // at the moment when the quorum was complete
};

// An account's state, combined from several validators' responses.
struct AccountSummary {
  Uid account;
  // These four come from the most advanced state on which signed responses of more than f weight agree.
  std::optional<PublicKey> owner;
  SequenceNumber next;
  Hash head;
  bool closed = false;
  // The highest balance that a quorum reaches. Validators that are silent or lack the account count as lowest:
  // {3,4,4,4} -> 4, {0,3,4,4} -> 3, and {0,3,4} with one silent -> 0. Capped at `proven_balance`, because lagging
  // validators still report money that was spent.
  Balance balance = 0;
  // The highest balance that more than f weight reaches at `next` or beyond. One of those validators is honest, so
  // certified requests back this balance, and lagging validators can be caught up to it.
  Balance proven_balance = 0;
  std::optional<Hash> pending;                                   // a request that more than f weight voted on at `next`
  std::vector<std::pair<ValidatorIndex, AccountState>> answers;  // all valid responses
};

// A credit and the certified request behind it.
struct CertifiedCredit {
  ReceivedCredit credit;
  Proof proof;  // of one request, or the shortest that a validator had
};

// A local store of proofs, such as a wallet, that is searched before validators are queried.
class ProofSource {
 public:
  virtual ~ProofSource() = default;
  // A proof that vouches for this request, if there is one here.
  [[nodiscard]] virtual std::optional<Proof> find_proof(const Uid& account, SequenceNumber at) = 0;
};

class QuorumDriver {
 public:
  // One address per validator, in the order of the committee. The network, transport, rng and source outlive it.
  QuorumDriver(Executor& executor, Rng& rng, net::Transport& transport, const Network& network,
               const std::vector<net::Address>& addresses, DriverOptions options = {});
  QuorumDriver(const QuorumDriver&) = delete;
  QuorumDriver& operator=(const QuorumDriver&) = delete;
  ~QuorumDriver();

  void set_proof_source(ProofSource* source);  // nullptr: none

  [[nodiscard]] Executor& executor() const;
  [[nodiscard]] Rng& rng() const;
  [[nodiscard]] const Network& network() const;
  [[nodiscard]] const DriverOptions& options() const;
  [[nodiscard]] const DriverCounters& counters() const;
  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] ValidatorConnection& validator(std::size_t index);

  // Signs a request at the end of this iteration of the event loop. The requests that one key signs in an iteration share
  // one signature, which saves time here and at the validators. The key must outlive the task.
  [[nodiscard]] Task<BatchSignature> sign(const crypto::SigningKey& key, const Request& request);

  // Collects a quorum of votes for the order. Fails as soon as more than f weight agrees on a refusal, or with
  // `unavailable` at the deadline.
  [[nodiscard]] Task<Outcome<Certificate>> submit(RequestOrder order);
  // ---- for keys that several clients hold (account_driver.h)
  // Before submit(): requests votes from a few validators, in an order that depends only on account and number. Returns
  // true once more than f weight has voted for this request. Returns false once more than f weight has not, for any
  // reason; the order must then not be submitted. However copies race, one of their requests can still reach a quorum.
  // Without `insist`, the claim also yields to the first vote for another request.
  [[nodiscard]] Task<bool> claim(RequestOrder order, bool insist);
  // claim(), then submit() to the same committee. A claim holds in one epoch, so a new committee gets a new claim.
  [[nodiscard]] Task<Outcome<Certificate>> claim_and_submit(RequestOrder order, ClaimMode mode);
  // Waits until a quorum reports `needed` at sequence number `next`, and delivers missing certificates meanwhile.
  [[nodiscard]] Task<Outcome<void>> await_funds(Uid account, SequenceNumber next, Balance needed);
  // The request that more than f weight has voted for at the number of `query`, an order that must never get a vote.
  [[nodiscard]] Task<std::optional<Request>> find_pending(RequestOrder query);
  // S4: the distinct orders that validators keep for the account's next number, each authorised by its owner and
  // without `proof`. If `found` has a pending request, only the order of that one.
  [[nodiscard]] Task<std::vector<RequestOrder>> pending_orders(AskPending query, AccountSummary found);

  // Returns once a quorum has signed states that show the execution, and continues in the background. Idempotent.
  [[nodiscard]] Task<Outcome<ExecutionSummary>> execute(Proof proof);
  [[nodiscard]] Task<Outcome<ExecutionSummary>> execute(Certificate certificate);  // of a Confirm

  // The account's state. If a single validator, or one that the newest epoch replaced, proves more than a quorum has, the
  // quorum executes that first. Fails with not_found if more than f weight does not know the account and no quorum does,
  // or `unavailable`.
  [[nodiscard]] Task<Outcome<AccountSummary>> read_account(Uid account, Fresh fresh);
  [[nodiscard]] Task<Outcome<AccountSummary>> query_account(Uid account);  // with Fresh::owner
  // What the newest committee reports. If its votes are split, slow validators are awaited too.
  [[nodiscard]] Task<Outcome<AccountSummary>> query_votes(Uid account);
  // The members that have not executed the request, if they are a quorum; otherwise none.
  [[nodiscard]] Task<std::set<ValidatorIndex>> find_deniers(Uid account, SequenceNumber at);
  // Verified proofs of requests from..(to - 1), ascending and linked; fewer if no validator has more.
  [[nodiscard]] Task<Outcome<std::vector<Proof>>> fetch_executed(Uid account, SequenceNumber from, SequenceNumber to);
  // A verified proof that vouches for that request. not_found: no reachable validator has one.
  [[nodiscard]] Task<Outcome<Proof>> fetch_proof(Uid account, SequenceNumber at);
  // The same from one validator, which gets little time. The signatures are valid, but may be those of retired keys.
  [[nodiscard]] Task<std::optional<Proof>> demand_proof(ValidatorConnection& validator, Uid account, SequenceNumber at);
  // Checks a credit against its sender's certificate. invalid: they differ.
  [[nodiscard]] Task<Outcome<CertifiedCredit>> certify_credit(Uid recipient, ReceivedCredit credit);

  // Catches up all validators to the account's highest proven sequence number, including its ancestors as needed.
  // Returns the number of validators that have reached it.
  [[nodiscard]] Task<Outcome<std::size_t>> catch_up(Uid account);
  // Returns whether the background work ends within `limit`.
  [[nodiscard]] Task<bool> finish_background(Duration limit, Stragglers stragglers = Stragglers::wanted);
  [[nodiscard]] std::size_t background_accounts() const;  // waiting, over all validators

  // ---- epochs
  // Asks the validators for epochs that are not known here.
  [[nodiscard]] Task<void> learn_epochs();
  // The same, waiting up to `timeout`. Returns whether a quorum of the newest committee responded.
  [[nodiscard]] Task<bool> learn_epochs(Duration timeout);
  // `callback` runs whenever the driver learns of a new epoch.
  void on_epochs(std::function<void()> callback);
  // A driver pinned to this epoch's committee, as for the instances that it decides. Lives as long as this driver.
  [[nodiscard]] QuorumDriver& in(Epoch epoch);
  // Sends all epochs to the newest and the previous committee. Returns the names of validators that did not confirm.
  [[nodiscard]] Task<std::vector<std::string>> teach_all();
  [[nodiscard]] Task<bool> teach(ValidatorConnection& validator);  // sends nothing if it is known to be current
  // The number of members with weight. A member that has left keeps its index, with weight 0.
  [[nodiscard]] std::size_t voters() const;
  // Migrates the account to the newest epoch, waiting for a quorum and briefly for the rest. Returns how many
  // validators have moved it. other_pending: Failure::refusal names what must finish first, a lock (AccountLocked) or a
  // request voted for under an earlier release (PreviousRequestPending). unavailable: the account would be stuck, and
  // members that may free it are offline; `insist` moves it regardless.
  [[nodiscard]] Task<Outcome<std::size_t>> migrate_to_newest(Uid account,
                                                             std::optional<Certificate> aborted = std::nullopt,
                                                             bool insist = false);
  // The distinct refusals with which previous members keep the account in their epoch. Each is unverified.
  [[nodiscard]] Task<std::vector<Refusal>> holds_on(Uid account);
  // Migrates the account with all available standings, which narrows its bound (E12). Then completes the request that
  // still binds it, or else a transfer that a standing disclosed. Returns whether a request was executed.
  // other_pending: the account is bound to a pair.
  [[nodiscard]] Task<Outcome<bool>> finish_bound(Uid account);
  // E11: attestations that more than f weight, in epoch `from` or later, executed the proof. not_found: a quorum denies
  // it.
  [[nodiscard]] Task<Outcome<Testimonies>> gather_testimonies(Proof proof, Epoch from);
  // Succeeds if a valid proof has trusted signers, or the newest committee attests it. Fails as gather_testimonies().
  [[nodiscard]] Task<Outcome<void>> bear_out(Proof proof);
  // Has a validator, which need not be a member, execute the account's requests below `up_to`. False: it still lags.
  [[nodiscard]] Task<bool> catch_up_validator(ValidatorConnection& validator, Uid account, SequenceNumber up_to);

  // Released names.
  [[nodiscard]] auto bring_up_to_date(Uid account) { return catch_up(std::move(account)); }
  [[nodiscard]] auto bring_into_newest(Uid account, std::optional<Certificate> aborted = {}, bool insist = false) {
    return migrate_to_newest(std::move(account), std::move(aborted), insist);
  }
  [[nodiscard]] auto bring_to(ValidatorConnection& validator, Uid account, SequenceNumber up_to) {
    return catch_up_validator(validator, std::move(account), up_to);
  }

  struct Impl;

 private:
  explicit QuorumDriver(Impl& pinned);
  [[nodiscard]] Impl& now() const;  // of the newest epoch

  std::unique_ptr<Impl> owned_;
  Impl* impl_;
  bool pinned_ = false;
};

}  // namespace zef::client
