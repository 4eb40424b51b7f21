// QuorumDriver is a client's connection to the committee. It queries all validators concurrently to certify requests,
// execute them and read accounts (docs/reference/protocol.md, section 7). It holds no keys and no account state;
// AccountDriver (account_driver.h) adds those.
//
// A quorum is a set of validators with more than two thirds of the committee's weight. Validators with a weight of up
// to f, which is less than a third, may be faulty, so any set with more than f weight includes an honest one. The
// driver trusts no single validator, and none can delay a quorum of the others. It drops and counts votes for another
// value, bad signatures and malformed responses.
//
// The driver catches up a validator that lags. It sends the proofs of the account, of the senders whose credits the
// validator lacks, and of the account's ancestors up to one that the validator knows.
//
// After a quorum has executed a proof, delivery to the other validators continues in the background. Each validator has
// a bounded queue with the newest proof of each account, and a few tasks. The tasks stop a bounded time after their
// last success, and resume with the next operation.
//
// The driver learns of new epochs from the validators (docs/reference/epoch-rules.md). It then switches to the new
// committee, and migrates each account when it is used.
//
// Use a driver only on its executor's thread. Tasks must not outlive the driver.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/task.h"
#include "client/connection/validator_connection.h"
#include "client/quorum/commitments.h"
#include "client/quorum/saved_order.h"
#include "crypto/keys.h"

namespace zef::client {

// The limits and timeouts of a QuorumDriver.
struct DriverOptions {
  // The number of submit() and execute() calls that run concurrently. Further calls wait in a queue.
  std::size_t operations_max = 2048;
  // The timeout of each such call, excluding its time in the queue.
  Duration operation_time_max = std::chrono::seconds(30);
  // The timeout of one query to one validator.
  Duration answer_time_max = std::chrono::seconds(10);
  // The timeout for reading an account, or a page of proofs or credits.
  Duration query_time_max = std::chrono::seconds(5);
  // How long to wait for the remaining validators once a quorum has responded.
  Duration straggler_time = std::chrono::milliseconds(250);
  // The delay between retries starts at the minimum, and doubles up to the maximum.
  Duration retry_delay_min = std::chrono::milliseconds(20);
  Duration retry_delay_max = std::chrono::seconds(1);
  // How long a catch-up waits for an effect, such as a credit or an opening, to reach its account.
  Duration effect_time_max = std::chrono::seconds(5);
  // How long an operation waits for a credit that only some validators have applied.
  Duration credit_time_max = std::chrono::seconds(1);
  // How long a read waits for the proof of something that only one validator reports.
  Duration hint_time = std::chrono::seconds(1);
  // How long a migration waits for further standings, if they may free the account.
  Duration standing_time = std::chrono::seconds(1);
  // Background delivery to a validator stops this long after its last success.
  Duration background_time_max = std::chrono::seconds(60);
  std::size_t background_accounts_max = 65536;  // the length of each validator's background queue
  std::size_t background_tasks_max = 8;         // concurrent background deliveries per validator
  std::uint32_t page_limit = 256;               // proofs or credits per page
  // How many credits are compared, newest first, to find those that a validator without enough funds is missing.
  std::size_t catch_up_credits_max = 100'000;
  std::size_t root_cache_entries = 16384;  // the size of the cache of verified batch signatures
  net::RpcClientOptions rpc;
  // How long reads of epochs and accounts are retried while a validator is busy, as during a cold start.
  Duration busy_time_max = std::chrono::seconds(15);
  // This replaces `straggler_time` if a quorum agrees on an account's state.
  Duration agreed_time = std::chrono::milliseconds(150);
  // This replaces `query_time_max` for reading epochs and accounts at an HTTP(S) URL, whose validator may have to start
  // first.
  Duration start_time_max = cold_start_time_max;
};

// Whether to wait for validators that missed their previous deadline (ValidatorConnection::is_late()).
enum class Stragglers { wanted, optional };

// What the caller's decision depends on, and therefore what a read must not miss. The second level includes the first.
// A balance is what a quorum has, so it can lack a credit that only some validators have applied.
enum class Fresh {
  owner,      // the owner, and whether the account is closed
  operations  // its opening, and every request that it has executed
};

// Counts of what a driver has done with the committee of one epoch.
struct DriverCounters {
  std::uint64_t certificates = 0;        // certificates assembled from votes
  std::uint64_t executions = 0;          // proofs that a quorum acknowledged
  std::uint64_t votes_dropped = 0;       // votes for another value, or with a bad signature
  std::uint64_t proofs_uploaded = 0;     // proofs sent to validators that lagged
  std::uint64_t background_done = 0;     // accounts caught up after a quorum had executed
  std::uint64_t background_dropped = 0;  // deliveries dropped because the queue was full
};

// What a quorum is known to have executed.
struct ExecutionSummary {
  Uid account;
  SequenceNumber next;                       // the number that follows the proof's last request
  Hash head;                                 // the hash of that request
  std::vector<ValidatorIndex> acknowledged;  // the validators that had responded when the quorum was complete
};

// An account's state, combined from several validators' responses.
struct AccountSummary {
  Uid account;
  // These four fields come from the most advanced state on which signed responses of more than f weight agree. `owner`
  // is empty if the account is closed or not open yet.
  std::optional<PublicKey> owner;
  SequenceNumber next;
  Hash head;
  bool closed = false;
  // The highest balance that a quorum reaches. Validators that are silent or lack the account count as lowest. With
  // four equal validators, {3,4,4,4} gives 4, {0,3,4,4} gives 3, and {0,3,4} with one silent gives 0. It never exceeds
  // `proven_balance`, because lagging validators still report money that was spent.
  Balance balance = 0;
  // The highest balance that more than f weight reaches at `next` or beyond. One of those validators is honest, so
  // certified requests back this balance, and lagging validators can be caught up to it.
  Balance proven_balance = 0;
  // The hash of the request that more than f weight has voted for at `next`, if any.
  std::optional<Hash> pending;
  std::vector<std::pair<ValidatorIndex, AccountState>> answers;  // all valid responses
};

// Sender and sequence number. One request credits an account once, however many payments to it the request holds.
using CreditId = std::pair<Uid, SequenceNumber>;

// A credit, and the proof of the request that paid it.
struct CertifiedCredit {
  ReceivedCredit credit;
  Proof proof;  // of that request alone, or the shortest proof that a validator had
};

// A local store of proofs, such as a wallet, that is searched before validators are queried.
class ProofSource {
 public:
  virtual ~ProofSource() = default;
  // Returns a proof that vouches for request `at` of the account. Empty if this source has none.
  [[nodiscard]] virtual std::optional<Proof> find_proof(const Uid& account, SequenceNumber at) = 0;
};

class QuorumDriver {
 public:
  // `addresses` must have one entry per validator, in the order of `network`'s committee. The executor, `rng`,
  // `transport` and `network` must outlive the driver.
  QuorumDriver(Executor& executor, Rng& rng, net::Transport& transport, const Network& network,
               const std::vector<net::Address>& addresses, DriverOptions options = {});
  QuorumDriver(const QuorumDriver&) = delete;
  QuorumDriver& operator=(const QuorumDriver&) = delete;
  ~QuorumDriver();

  // Sets the store that is searched for proofs first, or none if `source` is null. It must stay valid while it is set.
  void set_proof_source(ProofSource* source);

  // network(), counters(), size() and validator() refer to the newest known epoch. size() is the number of its seats.
  [[nodiscard]] Executor& executor() const;
  [[nodiscard]] Rng& rng() const;
  [[nodiscard]] const Network& network() const;
  [[nodiscard]] const DriverOptions& options() const;
  [[nodiscard]] const DriverCounters& counters() const;
  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] ValidatorConnection& validator(std::size_t index);

  // Signs a request at the end of this iteration of the event loop. The requests that one key signs in an iteration
  // share one signature, which saves time here and at the validators. The key must outlive the task.
  [[nodiscard]] Task<BatchSignature> sign(const crypto::SigningKey& key, const Request& request);
  // Signs an attempt in the same way.
  [[nodiscard]] Task<BatchSignature> sign(const crypto::SigningKey& key, const Attempt& attempt);

  // ---- Collecting votes (docs/reference/protocol.md, rules P). AccountDriver combines these steps.

  // Collects a quorum of final votes for a fast order or a release, and returns their certificate. Fails as soon as more
  // than f weight agrees on a refusal, or with `unavailable` after `operation_time_max`. Two fast orders for one sequence
  // number can block the account permanently.
  [[nodiscard]] Task<Outcome<Certificate>> submit(SavedOrder order);
  // The same, but if rival orders prevent a quorum, it reports them in `poll`. It then fails with `other_pending` and the
  // refusal Contended. `poll` must outlive the task.
  [[nodiscard]] Task<Outcome<Certificate>> submit(SavedOrder order, Poll& poll);
  // Collects the newest committee's Prepare votes for an attempt, and fails as submit() does. It does not continue with
  // a committee that it learns of meanwhile, because the caller may prefer a request of that epoch.
  [[nodiscard]] Task<Outcome<RoundCertificate>> prepare(SubmitAttempt attempt, Poll& poll);
  // Returns the locks and fast orders that validators keep for the account's next sequence number (rule S4), with one
  // entry for each validator that has responded. `found` is a recent read of the account.
  [[nodiscard]] Task<std::vector<Commitment>> commitments(AskPending query, AccountSummary found);

  // ---- Executing and reading.

  // Sends the proof to all validators, and returns once a quorum has signed states that show its execution. Delivery to
  // the others continues in the background. The call is idempotent. Fails with `invalid` if the proof is malformed, and
  // otherwise as submit() does. For another party's proof, use execute_foreign() (foreign_proof.h).
  [[nodiscard]] Task<Outcome<ExecutionSummary>> execute(Proof proof);
  // Executes the certificate of one request, as submit() returns it. It must not be a Lock certificate.
  [[nodiscard]] Task<Outcome<ExecutionSummary>> execute(Certificate certificate);

  // Reads the account's state. If a single validator, or one that the newest epoch replaced, proves a change that
  // `fresh` covers and a quorum lacks, the quorum executes that change first. Fails with `not_found` if more than f
  // weight does not know the account and no state has that much support. Fails with `unavailable` if too few validators
  // respond or agree.
  [[nodiscard]] Task<Outcome<AccountSummary>> read_account(Uid account, Fresh fresh);
  // Calls read_account() with Fresh::owner.
  [[nodiscard]] Task<Outcome<AccountSummary>> query_account(Uid account);
  // Returns the members that have not executed request `at` of the account. Empty unless they form a quorum.
  [[nodiscard]] Task<std::set<ValidatorIndex>> find_deniers(Uid account, SequenceNumber at);
  // Returns verified proofs of the account's requests `from` to `to` - 1, in ascending order and without gaps. The
  // result ends early if no reachable validator has more.
  [[nodiscard]] Task<Outcome<std::vector<Proof>>> fetch_executed(Uid account, SequenceNumber from, SequenceNumber to);
  // Returns a verified proof that vouches for request `at`. Fails with `not_found` if no reachable validator has one.
  [[nodiscard]] Task<Outcome<Proof>> fetch_proof(Uid account, SequenceNumber at);
  // Works like fetch_proof(), but asks one validator with a short timeout. The proof's signatures are valid, but may be
  // those of retired keys. Empty if no valid proof arrives in time.
  [[nodiscard]] Task<std::optional<Proof>> demand_proof(ValidatorConnection& validator, Uid account, SequenceNumber at);
  // Fetches the sender's proof and checks the credit against it. Fails as fetch_proof() does, or with `invalid` if the
  // request does not pay that amount to `recipient`.
  [[nodiscard]] Task<Outcome<CertifiedCredit>> certify_credit(Uid recipient, ReceivedCredit credit);

  // Catches up all validators to the account's highest proven sequence number, including its ancestors as needed.
  // Returns the number of validators that have reached it. Fails with `unavailable` if no reachable validator knows the
  // account.
  [[nodiscard]] Task<Outcome<std::size_t>> catch_up(Uid account);
  // Delivers the account's credits that some validators have applied to those that lack them.
  [[nodiscard]] Task<void> bring_credits(Uid account);
  // Waits up to `limit` for the background deliveries, and returns whether all of them have ended.
  [[nodiscard]] Task<bool> finish_background(Duration limit, Stragglers stragglers = Stragglers::wanted);
  // Returns the number of accounts that await background delivery, summed over all validators.
  [[nodiscard]] std::size_t background_accounts() const;

  // ---- Epochs. Rules E1 to E12 are in docs/reference/epoch-rules.md.

  // Asks the validators for newer epochs, and waits up to `straggler_time` for their responses. With on_no_quorum(), it
  // waits until a quorum has responded or failed.
  [[nodiscard]] Task<void> learn_epochs();
  // Does the same with this timeout, and returns whether a quorum of the newest committee responded. A timeout of
  // `query_time_max` or more is extended to cover a cold start.
  [[nodiscard]] Task<bool> learn_epochs(Duration timeout);
  // Learns the epochs, and returns whether a quorum of the newest committee has also signed a fresh state. Lists of epochs
  // are unsigned, so without that, any server at the members' addresses would count.
  [[nodiscard]] Task<bool> confirm_committee();
  // Switches to the newest epoch that the network has learnt from another source. Sends no query.
  void follow_epochs();
  // Sets a callback that runs whenever the driver learns of a new epoch.
  void on_epochs(std::function<void()> callback);
  // Sets a task that runs when a query for epochs finds no quorum. It may look for the committee elsewhere for the given
  // time, and returns whether it has learnt an epoch or an address. The query is then repeated.
  void on_no_quorum(std::function<Task<bool>(Duration)> search);
  // Returns a driver that stays with this epoch's committee, for example to reach the instances that it decides. For an
  // unknown epoch, it stays with the newest known one. The result lives as long as this driver.
  [[nodiscard]] QuorumDriver& in(Epoch epoch);
  // Sends all epochs to the newest and the previous committee. Returns the names of the validators that did not
  // confirm.
  [[nodiscard]] Task<std::vector<std::string>> teach_all();
  // Sends the validator the epochs that it is not known to have. Returns whether it now has all of them.
  [[nodiscard]] Task<bool> teach(ValidatorConnection& validator);
  // Returns the number of members with weight. A member that has left keeps its seat, with weight 0.
  [[nodiscard]] std::size_t voters() const;
  // Migrates the account to the newest epoch, waiting for a quorum and briefly for the rest. `aborted` is the Commit
  // certificate that aborted the instance into which the account is locked, if any. Returns how many validators have
  // migrated the account. Fails with:
  // - `other_pending` if something must finish first. Failure::refusal names it: a LockInto (AccountLocked or Contended), or a request
  //   that got votes under an earlier release (PreviousRequestPending).
  // - `unavailable` if migrating would freeze the account, and members that could prevent that are offline. `insist`
  //   migrates it regardless.
  [[nodiscard]] Task<Outcome<std::size_t>> migrate_to_newest(Uid account,
                                                             std::optional<Certificate> aborted = std::nullopt,
                                                             bool insist = false);
  // Returns the distinct refusals with which members of the previous committee keep the account in their epoch. They
  // are not verified.
  [[nodiscard]] Task<std::vector<Refusal>> holds_on(Uid account);
  // Migrates the account with all available standings, which narrows its bound: the requests that the previous
  // committee may have certified (E12). It then completes the request that still binds the account, or that of its
  // inherited lock. Returns whether a request was executed. Fails with `other_pending` if two requests bind
  // the account.
  [[nodiscard]] Task<Outcome<bool>> finish_bound(Uid account);
  // Collects attestations that members with more than f weight, in epoch `from` or later, have executed the proof. They
  // make a retired committee's certificate trustworthy (E11). Fails with `not_found` if a quorum denies the execution,
  // and with `unavailable` if too few members respond.
  [[nodiscard]] Task<Outcome<Testimonies>> gather_testimonies(Proof proof, Epoch from);
  // Checks that a proof with valid signatures can still be trusted: its signers are trusted, or the newest committee
  // attests its execution. Fails as gather_testimonies() does.
  [[nodiscard]] Task<Outcome<void>> bear_out(Proof proof);
  // Has a validator, which need not be a member, execute the account's requests below `up_to`. Returns false if the
  // validator still lags.
  [[nodiscard]] Task<bool> catch_up_validator(ValidatorConnection& validator, Uid account, SequenceNumber up_to);

  struct Impl;

 private:
  explicit QuorumDriver(Impl& pinned);
  [[nodiscard]] Impl& now() const;  // of the newest epoch

  std::unique_ptr<Impl> owned_;
  Impl* impl_;
  bool pinned_ = false;
};

}  // namespace zef::client
