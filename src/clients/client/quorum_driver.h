// From one request to a certificate and its execution by a quorum, over all validators at once (docs/reference/protocol.md,
// section 7). It holds no keys and no chain: account_driver.h does.
//
// A validator that lags is brought up to date with proofs: of this account, of the accounts whose credits it lacks, of
// the parents up to one that it knows. Votes for another value, bad signatures and answers that are none are dropped
// and counted; no single validator is believed, and none can hold up a quorum of the others. What is not finished when
// a quorum has executed goes on in the background: per validator a bounded list of accounts that it has to hear about
// (the newest proof each), worked through by a few tasks, given up a bounded time after the last success and taken up
// again with the next operation.
//
// When the network comes into another epoch (docs/reference/epoch-rules.md), the driver learns of it from the validators, goes on with the
// new committee, and brings the accounts along that it is asked about.
//
// Thread rule: the executor's thread. Tasks of a driver must not outlive it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/task.h"
#include "client/validator_connection.h"
#include "crypto/keys.h"

namespace zef::client {

struct DriverOptions {
  std::size_t operations_max = 2048;                         // submit() and execute() at a time; others wait for them
  Duration operation_time_max = std::chrono::seconds(30);    // of each, once its turn has come
  Duration answer_time_max = std::chrono::seconds(10);       // one question
  Duration query_time_max = std::chrono::seconds(5);         // query_account() and pages
  Duration straggler_time = std::chrono::milliseconds(250);  // queries: how long to wait for the rest after a quorum
  Duration retry_delay_min = std::chrono::milliseconds(20);  // doubles
  Duration retry_delay_max = std::chrono::seconds(1);
  Duration effect_time_max = std::chrono::seconds(5);  // for an effect to travel inside a validator brought up
  Duration credit_time_max = std::chrono::seconds(1);  // for a credit that some validators have already
  Duration claim_time_max = std::chrono::seconds(1);   // for one validator's vote in claim()
  Duration standing_time = std::chrono::seconds(1);  // for more standings than a quorum's, if they may free an account
  Duration yield_time = std::chrono::seconds(5);     // to another copy of the key that was faster
  Duration background_time_max = std::chrono::seconds(60);  // since the last success with that validator
  std::size_t background_accounts_max = 65536;              // per validator
  std::size_t background_tasks_max = 8;                     // per validator
  std::uint32_t page_limit = 256;                           // proofs or credits asked for at once
  std::size_t catch_up_credits_max = 100'000;               // compared when a validator lacks funds, newest first
  std::size_t root_cache_entries = 16384;                   // of verified batch roots
  net::RpcClientOptions rpc;
  Duration busy_time_max = std::chrono::seconds(15);  // to retry reads of epochs and accounts, as during a cold start
  Duration agreed_time = std::chrono::milliseconds(150);  // replaces straggler_time if a quorum agrees on an account
  Duration start_time_max = cold_start_time_max;  // replaces query_time_max to read epochs and accounts at a URL
};

// Whether to wait for validators that were late before (ValidatorConnection::is_late).
enum class Stragglers { wanted, optional };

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
  std::uint64_t background_done = 0;     // accounts brought up to date after a quorum had executed
  std::uint64_t background_dropped = 0;  // forgotten: too many
};

// What a quorum is known to have executed.
struct ExecutionSummary {
  Uid account;
  SequenceNumber next;                       // after the last request of the proof
  Hash head;                                 // hash of that request
  std::vector<ValidatorIndex> acknowledged;  // at the moment when the quorum was complete
};

// What several validators say about an account.
struct AccountSummary {
  Uid account;
  // Of the highest `next` for which validators of more than f weight gave equal signed answers:
  std::optional<PublicKey> owner;
  SequenceNumber next;
  Hash head;
  bool closed = false;
  // The highest balance that a quorum of the committee has at least: validators that did not answer, or do not know the
  // account, count as lowest. {3,4,4,4} -> 4, {0,3,4,4} -> 3, {0,3,4} of three -> 0; nothing without a quorum. Never more
  // than the next one: to those that lag, money is there that was spent.
  Balance balance = 0;
  // The highest balance that validators of more than f weight, all of them at `next` or beyond, have at least: one of
  // them is honest, so certified requests put it there, and whoever lags can be brought up to date.
  Balance proven_balance = 0;
  std::optional<Hash> pending;                                   // a request that more than f weight voted on at `next`
  std::vector<std::pair<ValidatorIndex, AccountState>> answers;  // all that were valid
};

// A credit and the certified request behind it.
struct CertifiedCredit {
  ReceivedCredit credit;
  Proof proof;  // of one request, or the shortest that a validator had
};

// Where proofs are looked for before validators are asked: a wallet's own certificates.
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

  // A quorum of votes for this order's request. Fails with what validators of more than f weight agree on, as soon as
  // they do; with `unavailable` when time is over.
  [[nodiscard]] Task<Outcome<Certificate>> submit(RequestOrder order);
  // ---- for owners whose keys are in several places (account_driver.h)
  // Before submit(): asks a few validators for votes, in an order that follows from account and number
  // alone. Returns true once more than f weight has voted for this request. Returns false once more than f weight has
  // not, for whatever reason; the order must then not be submitted. However copies race, one of their requests can
  // still reach a quorum. Without `insist`, the claim also yields to the first vote for another request.
  [[nodiscard]] Task<bool> claim(RequestOrder order, bool insist);
  // claim(), then submit() to the same committee. A claim holds in one epoch, so a new committee gets a new claim.
  [[nodiscard]] Task<Outcome<Certificate>> claim_and_submit(RequestOrder order, ClaimMode mode);
  // Waits until a quorum reports `needed` at sequence number `next`, and delivers missing certificates meanwhile.
  [[nodiscard]] Task<Outcome<void>> await_funds(Uid account, SequenceNumber next, Balance needed);
  // The request that more than f weight has voted for, at the number of this order, for which nobody may ever vote.
  [[nodiscard]] Task<std::optional<Request>> find_pending(RequestOrder query);
  // S4: the distinct orders that validators keep for the account's next number, each authorised by its owner and
  // without `proof`. If `found` has a pending request, only the order of that one.
  [[nodiscard]] Task<std::vector<RequestOrder>> pending_orders(AskPending query, AccountSummary found);

  // Executed by a quorum: the signed states say so. Repeating it is harmless. The rest goes on in the background.
  [[nodiscard]] Task<Outcome<ExecutionSummary>> execute(Proof proof);
  [[nodiscard]] Task<Outcome<ExecutionSummary>> execute(Certificate certificate);  // of a Confirm

  // Fails with not_found if more than f weight does not know the account and no quorum does, or `unavailable`.
  [[nodiscard]] Task<Outcome<AccountSummary>> query_account(Uid account);
  // Verified proofs of requests from..(to - 1), ascending and linked; fewer if no validator has more.
  [[nodiscard]] Task<Outcome<std::vector<Proof>>> fetch_executed(Uid account, SequenceNumber from, SequenceNumber to);
  // A verified proof that vouches for that request (certificate retrievable): not_found if nobody has it.
  [[nodiscard]] Task<Outcome<Proof>> fetch_proof(Uid account, SequenceNumber at);
  // What a credit says is checked against its sender's certificate; refused with `invalid` if they differ.
  [[nodiscard]] Task<Outcome<CertifiedCredit>> certify_credit(Uid recipient, ReceivedCredit credit);

  // Brings all validators as far as the best of them with this account (and, as needed, its parents); what remains
  // unreachable is counted in the result: how many validators agree in the end.
  [[nodiscard]] Task<Outcome<std::size_t>> catch_up(Uid account);
  // Waits for the background work to end, at most `limit`; whether it did.
  [[nodiscard]] Task<bool> finish_background(Duration limit, Stragglers stragglers = Stragglers::wanted);
  [[nodiscard]] std::size_t background_accounts() const;  // waiting, over all validators

  // ---- epochs
  // Asks the validators for epochs that are not known here.
  [[nodiscard]] Task<void> learn_epochs();
  // The same, waiting so long for a quorum of them; whether one of the newest committee answered.
  [[nodiscard]] Task<bool> learn_epochs(Duration timeout);
  // Called whenever there is another one.
  void on_epochs(std::function<void()> callback);
  // A driver that stays with the committee of this epoch, for instances that it has to decide. Lives as long as this one.
  [[nodiscard]] QuorumDriver& in(Epoch epoch);
  // Shows the validators of the newest epoch, and of the one before, all epochs that they do not know; who did not answer.
  [[nodiscard]] Task<std::vector<std::string>> teach_all();
  [[nodiscard]] Task<bool> teach(ValidatorConnection& validator);  // sends nothing if it is known to be current
  // Members that vote: those that have left keep a place without weight.
  [[nodiscard]] std::size_t voters() const;
  // Brings the account into the newest epoch, at a quorum of its validators and all that are as fast; how many.
  // other_pending: something has to be finished before, as Failure::refusal says: an instance that the account is locked into
  // (AccountLocked), or a request that validators voted for as an earlier release (PreviousRequestPending). unavailable: it
  // would be stuck there, as members are away that may free it; who insists moves it all the same.
  [[nodiscard]] Task<Outcome<std::size_t>> migrate_to_newest(Uid account,
                                                             std::optional<Certificate> aborted = std::nullopt,
                                                             bool insist = false);
  // Why members of the committee before do not let the account leave their epoch, each reason once. One member's word each.
  [[nodiscard]] Task<std::vector<Refusal>> holds_on(Uid account);
  // Brings the account into the newest epoch with all standings that can be had, which narrows its bound (E12), and finishes
  // the request that still binds it, or else a transfer that a standing disclosed. Returns whether a request was executed.
  // other_pending: it is bound to a pair.
  [[nodiscard]] Task<Outcome<bool>> finish_bound(Uid account);
  // E11: that more than f of a committee from that epoch on have executed this proof. not_found: a quorum has not.
  [[nodiscard]] Task<Outcome<Testimonies>> gather_testimonies(Proof proof, Epoch from);
  // For who relies on a valid proof himself: it speaks for itself, or the newest committee testifies to it. Fails likewise.
  [[nodiscard]] Task<Outcome<void>> bear_out(Proof proof);
  // Any validator, in the committee or not, executes what the account did before that number; false: it has not come so far.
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
