// AccountDriver builds, signs and completes the operations of one account, one at a time, through a QuorumDriver. A
// wallet gives it durable storage, while load generators use none.
//
// An operation begins with an attempt, which commits the account to nothing (next_step.h). The driver saves the attempt's
// release before sending it. From then on the operation is *pending*: it may be executed until its sequence number is
// used, so a failure is reported as `unavailable`. Each operation first completes the pending one.
//
// Consecutive transfers overlap (handover.cpp). The certificate of one travels with the attempt of the next, whose release
// is saved only once a quorum has executed that certificate. So at most one operation is pending.
//
// Any number of drivers may use one key at once. If another one takes the sequence number, the driver helps to complete
// that request, and tries its own again with the next number.
//
// A member of a shared account calls join(). Unless its keys reach the group's threshold, it uses draft() instead of
// run(). The members approve the request (membership.h), and any of them passes the complete order to submit().
//
// A LockInto stays pending until its instance decides, and the request derived from the decision then replaces it
// (docs/reference/protocol.md, L2). A driver that did not sign the lock, as in a restored wallet, turns it into a Skip
// once the instance is aborted or the account has moved to the next epoch.
//
// Use a driver only on the executor's thread. The quorum driver and the storage must outlive it.
#pragma once

#include <deque>
#include <optional>
#include <utility>

#include "client/account/membership.h"
#include "client/quorum_driver.h"
#include "crypto/keys.h"

namespace zef::client {

// An account's state as its client knows it. The account's requests form a hash chain, which ends at `head`.
struct ChainState {
  Uid account;
  PublicKey owner;
  SequenceNumber next;  // the sequence number of the next request
  Hash head;            // the hash that the next request must name as `previous`
  // A lower bound of the balance: what more than f weight reported, less later spending. refresh() updates it.
  Balance balance = 0;
  bool closed = false;
  // Whether this state was ever compared with the network. If not, the driver reads the account before signing, because
  // an imported key may have signed requests already.
  bool synced = false;
  friend bool operator==(const ChainState&, const ChainState&) = default;
};
// Returns the state of genesis account `index`, which must exist, before its first operation. Set `synced` only if its
// key cannot have been used yet.
[[nodiscard]] ChainState genesis_chain(const Genesis& genesis, const Network& network, std::uint64_t index,
                                       bool synced = false);
// Returns the state after executing `request`, which must be the chain's next request.
[[nodiscard]] ChainState chain_after(const Network& network, ChainState chain, const Request& request);
// Returns what the request debits from its account: the payments or the funding, plus the fee.
[[nodiscard]] Balance cost_of(const Network& network, const Request& request);

// A request that is to follow the pending one, and that is saved with it. The driver signs it once its predecessor is
// executed, in the epoch of that time. If another request takes either sequence number, it never happens.
struct Sequel {
  Request request;
  std::vector<std::string> references{};  // as in RunOptions
};

// Durable storage for a driver's orders and certificates. A write must be durable when its task returns. If a write
// fails, the driver treats that step as not taken.
class AccountStorage {
 public:
  virtual ~AccountStorage() = default;
  // Saves an order before it is sent, in one transaction with its references and its sequel, which replaces the account's
  // earlier one. It must fail with `refused` if another request of this account was saved for the same sequence number.
  virtual Task<Result<void>> save_order(SavedOrder order, std::vector<std::string> references,
                                        std::optional<Sequel> sequel) = 0;
  // Records that the account's sequel will never be signed. The default saves nothing.
  virtual Task<Result<void>> drop_sequel(Uid account);
  // Records that the pending order, number `at`, is certified. The account's state is `after` from now on, whether or
  // not any validator has executed the request.
  virtual Task<Result<void>> save_certified(Proof proof, SequenceNumber at, ChainState after) = 0;
  // Records that a quorum has executed request `at`.
  virtual Task<Result<void>> save_executed(Uid account, SequenceNumber at) = 0;
  // Records that the pending order, a LockInto, is certified, so the account waits for its instance. The default saves
  // nothing, because the driver can obtain the certificate again.
  virtual Task<Result<void>> save_lock(Certificate lock);
  // Records that another copy's lock has taken the number of this order, although the chain has not advanced. The default
  // saves nothing.
  virtual Task<Result<void>> drop_order(Request lost);
  // Saves the account's state as the network reports it. A pending order below `chain.next` becomes void, because only
  // one request is certified per number (I1).
  virtual Task<Result<void>> save_chain(ChainState chain) = 0;
};

// An operation that a quorum has executed.
struct Completed {
  Request request;
  Proof proof;  // contains the request's certificate
  Amount fee;
  // The validators that had confirmed the execution. Empty if this call did not wait for them.
  std::vector<ValidatorIndex> acknowledged;
};

// A caller's last check of an operation, such as a read of its recipients. A failure cancels the operation.
using LastCheck = std::function<Task<Outcome<void>>()>;

// How far a call takes its operation. A certified one is final, and balances show it one round trip later.
enum class Until { certified, executed };

// The choices of one call of AccountDriver::run().
struct RunOptions {
  // The only sequence number to use. The call then fails with `out_of_date` if another request takes it or a new epoch
  // begins. By default, it tries again.
  std::optional<SequenceNumber> at{};
  LastCheck check{};  // runs during the first round trip, and before anything is saved
  // With `certified`, the operation stays pending until finish_pending() or the next operation executes it.
  Until until = Until::executed;
  std::vector<std::string> references{};  // that the storage saves with the order
  // An operation for the following sequence number (see Sequel). The account must have the funds for both. `until`,
  // `references` and the call's result then concern this one.
  std::optional<Operation> sequel{};
  // Returns whether another operation is waiting. If so, the call returns at its certificate, and deliver() must follow at once.
  std::function<bool()> is_followed{};
};

// What a wallet's user has chosen for all operations.
struct SigningPolicy {
  // An operation whose fee and tags cost more fails with `invalid`, before it is signed.
  std::optional<Amount> fee_max{};
  // Whether to use fast orders, which save a round trip, until a vote or a request reveals another signer. Two fast orders
  // for one sequence number can block the account permanently. It does not apply to members.
  bool sole_signer = false;
  // Receives each request that was signed earlier or elsewhere, when the driver completes it.
  std::function<void(const Request&)> on_finished{};

  [[nodiscard]] Outcome<void> check_fee(Balance fee) const;
  [[nodiscard]] Outcome<void> check_fee(const Network& network, const Request& request) const;
};

struct Contender;

class AccountDriver {
 public:
  // If `storage` is null, nothing is saved. Without a key, the driver can only complete orders that are already signed.
  AccountDriver(QuorumDriver& quorum, ChainState chain, std::optional<crypto::SigningKey> key,
                AccountStorage* storage = nullptr, SigningPolicy policy = {});
  AccountDriver(const AccountDriver&) = delete;
  AccountDriver& operator=(const AccountDriver&) = delete;

  // Makes the driver act as a member whenever this group owns the account. `membership` must have at least one key.
  void join(Membership membership);

  [[nodiscard]] const Uid& uid() const { return chain_.account; }
  [[nodiscard]] const ChainState& chain() const { return chain_; }
  [[nodiscard]] bool has_key() const { return key_.has_value(); }
  // owned() returns whether the driver's key owns the account, and is_member() whether its group does.
  [[nodiscard]] bool owned() const { return key_ && chain_.owner == key_->public_key(); }
  [[nodiscard]] bool is_member() const { return membership_ && chain_.owner == group_key_; }
  // Returns the order that may have been sent and that a quorum is not known to have executed, if any.
  [[nodiscard]] const std::optional<SavedOrder>& pending() const { return pending_; }
  [[nodiscard]] const std::optional<Sequel>& sequel() const { return sequel_; }
  // Returns whether an operation is in progress.
  [[nodiscard]] bool busy() const { return busy_ || is_awaited(); }
  // Returns whether deliver() is waiting for the pending operation.
  [[nodiscard]] bool is_awaited() const { return !handover_.expired(); }
  // Returns whether the pending operation is a transfer whose certificate the next attempt will take along.
  [[nodiscard]] bool can_carry() const;
  // Returns the instance of the pending LockInto, if any. The account accepts no other operation until settle().
  [[nodiscard]] std::optional<Uid> locked_into() const;
  // Returns the certificate of that LockInto. Empty if it has none yet.
  [[nodiscard]] const std::optional<Certificate>& lock() const { return lock_; }

  // Restores a saved order that is not known to be executed. If its `proof` was saved too, the chain given to the
  // constructor must be the one after the order. `next_key` is the key to which the order gives the account, if known.
  void restore(SavedOrder pending, std::optional<Proof> proof, std::optional<crypto::SigningKey> next_key);
  void restore_sequel(Sequel sequel) { sequel_ = std::move(sequel); }
  // Restores the Lock certificate of the pending order.
  void restore_lock(Certificate lock) {
    if (pending_lock()) lock_ = std::move(lock);
  }

  // Has a quorum certify and execute the operation. Concurrent calls run in sequence. An equal pending operation is
  // completed instead of signed again. The operation is signed as it is, so a transfer needs its tag (tags.h).
  //
  // A violation of the rules fails with `insufficient_funds`, `not_owner`, `closed` or `invalid`. The call fails with
  // `other_pending` while a LockInto or split fast votes block the account. After `unavailable` or `storage`, the
  // operation may be pending(). If it is not, it will never be executed.
  [[nodiscard]] Task<Outcome<Completed>> run(Operation operation, RunOptions options = {});
  // Waits until a quorum has executed an operation that run() has returned at its certificate. If `is_followed`, it briefly
  // leaves the sending to the next operation. After a failure, the operation stays pending.
  [[nodiscard]] Task<Outcome<Completed>> deliver(Completed certified, bool is_followed);
  // Completes the pending order and its sequel. Fails with `out_of_date` if there is no sequel, or it has lost its number.
  [[nodiscard]] Task<Outcome<Completed>> run_sequel();
  // Completes the pending operation, and reads an account that was never read. Unless can_carry(), every operation begins so.
  [[nodiscard]] Task<Outcome<void>> get_ready();
  // Uses this sequence number for a Skip, which cancels all other orders for it, including the pending one. Fails with
  // `out_of_date` if one of them was faster, or had to be completed because it may have been certified. If that is an
  // empty opening, its Sequel may pay a key, so the following number is skipped, unless the driver had a pending order
  // other than a Skip.
  [[nodiscard]] Task<Outcome<Completed>> skip(SequenceNumber number);
  // Runs a transfer with a random tag, or completes an equal pending one. Fails with `invalid` unless it has 1 to 254
  // payments. The recipients are not checked.
  [[nodiscard]] Task<Outcome<Completed>> transfer(std::vector<Payment> payments, LastCheck check = nullptr);
  // Opens an account for `owner`. Its UID is the `new_id` of the OpenAccount operation in the result.
  [[nodiscard]] Task<Outcome<Completed>> open(PublicKey owner, Amount funding);
  // Hands the account to a new key, with which the driver signs from then on. The caller must save the new key *before*
  // the call.
  [[nodiscard]] Task<Outcome<Completed>> rotate(crypto::SigningKey new_key);
  // Works like run(), but returns the certificate and leaves its execution to its holder or to the next operation.
  [[nodiscard]] Task<Outcome<Proof>> certify(Operation operation);
  // Starts an instance among these accounts. If this account is one of them, the driver sets its sequence number to the
  // one after the start.
  [[nodiscard]] Task<Outcome<Completed>> start_instance(Functionality functionality, std::vector<Participant> accounts);
  // Locks the account into the instance whose start `start` proves, and returns the Lock certificate. The caller must
  // save the delegate's key first. The call is idempotent. Fails with `invalid` if `number` is not the account's next
  // sequence number, and with `out_of_date` if the instance has already been decided for this account.
  [[nodiscard]] Task<Outcome<Certificate>> lock_into(Uid instance, SequenceNumber number, PublicKey delegate,
                                                     Proof start);
  // Obtains the certificate of a lock into this instance that was signed by another copy of the key, or before the
  // wallet was lost. Empty unless more than f weight has voted for such a lock, and this driver has no pending order.
  [[nodiscard]] Task<Outcome<std::optional<Certificate>>> find_lock(Uid instance, Proof start);
  // Appends the instance's decision (see decided_proof()) to the chain, and has a quorum execute it. Fails with
  // `invalid` if the proof is malformed or belongs to another account.
  [[nodiscard]] Task<Outcome<ExecutionSummary>> settle(Proof proof);
  // Completes the pending order and its sequel, if any. A lock is only certified, because its instance decides the rest. A
  // CloseAccount, which would destroy the balance, is replaced by a Skip unless its votes leave no choice.
  [[nodiscard]] Task<Outcome<void>> finish_pending();
  enum class Others {
    certifiable,  // only an order that may have been certified
    released,     // also a transfer that a single validator holds, because a sweep could still execute it
  };
  // Completes an order that another copy of the key has left at the validators. It does nothing while this driver has a
  // pending order.
  [[nodiscard]] Task<Outcome<void>> finish_others(Others which = Others::certifiable);
  // Reads the account's state from the validators, and updates chain(). Fails as QuorumDriver::read_account() does.
  [[nodiscard]] Task<Outcome<AccountSummary>> refresh(Fresh fresh = Fresh::operations);
  // Returns the order, signed by another copy of the key, that more than f weight has voted for at `found.next`. Empty if
  // there is none, or the driver has no key of the owner.
  Task<std::optional<SavedOrder>> signed_elsewhere(AccountSummary found);

  // ---- For order files. Each call first completes what others have submitted, as far as it can without signing.

  // Builds and checks the next request, for the members to approve. Nothing is signed or saved. A LockInto needs
  // `start`, as in lock_into().
  [[nodiscard]] Task<Outcome<Request>> draft(Operation operation, std::optional<Proof> start = std::nullopt);
  // Checks that validators would vote for another member's draft now. Returns its execution if that has already
  // happened, and is otherwise empty. Fails with `out_of_date` if another request has used its sequence number.
  [[nodiscard]] Task<Outcome<std::optional<Completed>>> examine(Request request,
                                                                std::optional<Proof> start = std::nullopt);
  // Examines an order, and has it certified and executed. The call is idempotent, and needs no key. The order must not be
  // a LockInto. Fails with `invalid` if it lacks the approvals that its group requires. Fails with `other_pending` and the
  // refusal Contended if a rival has spoilt its round: a new attempt must then be approved, for the request of that
  // refusal's lock if it has one.
  [[nodiscard]] Task<Outcome<Completed>> submit(ApprovedOrder order);
  // Works like submit() for an order that must be a LockInto, and returns the Lock certificate.
  [[nodiscard]] Task<Outcome<Certificate>> submit_lock(ApprovedOrder order);

 private:
  // The exclusive right to run an operation. Its destructor wakes the next waiter.
  class Turn {
   public:
    explicit Turn(AccountDriver& driver) : driver_(&driver) {}
    Turn(Turn&& other) noexcept : driver_(std::exchange(other.driver_, nullptr)) {}
    Turn& operator=(Turn&&) = delete;
    ~Turn() {
      if (driver_) driver_->end_turn();
    }

   private:
    AccountDriver* driver_;
  };
  Task<Turn> take_turn();
  void end_turn();
  // The functions below require a Turn.
  // new_operation.cpp
  // Builds an operation for the chain's position. It is called again whenever that has changed.
  using Build = std::function<Task<Outcome<Operation>>()>;
  static Task<Outcome<Operation>> as_built(Outcome<Operation> operation);
  Task<Outcome<Completed>> run_new(Build build, RunOptions options = {});
  // Makes the operation the pending one, with its certificate, at the first sequence number that it wins.
  Task<Outcome<void>> certify_new(Build build, RunOptions options = {}, std::optional<Proof> start = std::nullopt);
  Task<Outcome<Request>> build_request(const Build& build, std::optional<SequenceNumber> at);
  Task<Outcome<void>> try_request(Request request, RunOptions options, std::optional<Proof> start);
  Task<Outcome<void>> check_against_rules(Request request, const std::optional<Proof>& start, Balance reserve = 0);
  Task<Outcome<void>> check_before_fast_order(Request request, LastCheck check);
  // Gets the chain's next number decided. Returns the certificate of the contender's request if that has won but is not
  // the pending one. Fails with `out_of_date` if another request has won.
  Task<Outcome<std::optional<Certificate>>> decide(Contender contender);
  [[nodiscard]] bool can_sign() const { return is_member() ? membership_->suffices() : owned(); }
  Task<RoundOrder> sign(Request request, Attempt attempt);
  Task<Outcome<void>> make_pending(SavedOrder order, RunOptions options = {});
  Task<Outcome<Completed>> complete_pending(Until until = Until::executed, bool is_followed = false);
  Task<Outcome<void>> certify_pending(bool is_fresh = false);
  // Moves the proof into `executed`, if given, instead of dropping it.
  Task<Outcome<ExecutionSummary>> execute_pending(Proof* executed = nullptr);

  // handover.cpp
  // What deliver() learns from the operation that executes its certificate.
  struct Handover {
    explicit Handover(Executor& executor) : ended(executor) {}
    bool has_begun = false;
    Event ended;                                       // also if that operation is cancelled
    std::optional<Outcome<ExecutionSummary>> outcome;  // empty then
  };
  // Whether the pending operation belongs to a call that has its certificate, so that no other call repeats or reports it.
  [[nodiscard]] bool is_claimed() const { return reported_ || is_awaited(); }
  Task<Outcome<void>> execute_beside(LastCheck check);

  // account_driver.cpp
  Task<Outcome<Completed>> skip_only(SequenceNumber number);
  Task<Outcome<Completed>> complete_unsaved(Certificate certificate);
  Task<Outcome<Certificate>> certify_lock(Uid instance);

  // earlier_orders.cpp
  Task<Outcome<void>> finish_earlier();   // get_ready()
  Task<Outcome<void>> execute_earlier();  // executes the pending request
  void note_finished(const Request& request) const;
  Task<Outcome<void>> certify_earlier();  // the pending order, or else the sequel
  Task<Outcome<void>> certify_sequel();   // after completing its predecessor
  Task<Outcome<void>> drop_sequel();
  Task<Outcome<void>> cancel_closing();

  // adoption.cpp
  Task<Outcome<void>> settle_refused(Failure why);
  Task<Outcome<AccountSummary>> adopt_network(Fresh fresh = Fresh::owner);
  Task<Outcome<void>> adopt_sequel();
  Task<Outcome<void>> adopt_certified(Proof proof);
  // Finds the pending request, or the replacement of a pending lock, in `requests`. Returns null if another request
  // won.
  [[nodiscard]] const Request* find_ours(const ProvenRequests& requests) const;
  [[nodiscard]] bool pending_lock() const { return locked_into().has_value(); }
  void forget_pending() {
    pending_.reset();
    proof_.reset();
    lock_.reset();
    reported_ = false;
    handover_.reset();
  }
  [[nodiscard]] Request make_request(Operation operation) const;

  // other_signers.cpp
  [[nodiscard]] bool acts_for(const std::optional<PublicKey>& owner) const {
    return (key_ && owner == key_->public_key()) || (membership_ && owner == group_key_);
  }
  void note_other_signer();
  Task<std::vector<Commitment>> read_commitments(AccountSummary found);
  Task<Outcome<void>> complete_others(Others which = Others::certifiable);
  Task<Outcome<void>> execute_other(Certificate certificate);
  Task<Outcome<void>> skip_if_aborted(Request lock, std::optional<Certificate> certificate);
  Task<Outcome<void>> free_from_old_epoch(Failure why);
  Task<Outcome<void>> complete_unsigned(Request request);

  // members.cpp
  Task<Outcome<void>> prepare_member();
  Task<Outcome<std::optional<Completed>>> check_drafted(Request request, std::optional<Proof> start);
  // Returns the order's certificate if that is not the pending one's.
  Task<Outcome<std::optional<Certificate>>> certify_approved(ApprovedOrder order);
  [[nodiscard]] Outcome<void> check_signer(bool alone) const;  // `alone`: without the approvals of other members

  QuorumDriver& quorum_;
  ChainState chain_;
  std::optional<crypto::SigningKey> key_;
  std::optional<crypto::SigningKey> next_key_;
  std::optional<Membership> membership_;
  PublicKey group_key_;  // of membership_
  AccountStorage* storage_;
  SigningPolicy policy_;
  std::optional<SavedOrder> pending_;
  std::optional<Sequel> sequel_;
  std::optional<Proof> proof_;        // of pending_; the chain is the one after it
  std::optional<Certificate> lock_;   // of pending_, a LockInto that is not decided
  std::vector<Commitment> reports_;   // that complete_others() has last read for the chain's position
  bool reported_ = false;             // a call has returned the certificate of pending_
  std::weak_ptr<Handover> handover_;  // of pending_, while deliver() waits for it
  bool has_other_signer_ = false;
  bool has_read_ = false;  // this driver has compared its chain with the validators' state
  bool busy_ = false;
  std::deque<std::weak_ptr<Event>> waiting_;
};

}  // namespace zef::client
