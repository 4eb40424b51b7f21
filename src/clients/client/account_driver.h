// AccountDriver builds, signs and completes the operations of one account, one at a time, through a QuorumDriver. A
// wallet gives it durable storage, while load generators use none.
//
// The driver saves an order before sending it, and never signs two different requests for one sequence number. Each
// operation first completes the pending one. A signed request that validators refuse stays pending and is reported as
// `unavailable`, unless it is invalid or a certificate has decided its number. This is rare, because amounts are
// checked against a quorum's balance before signing.
//
// A copy or restored backup of a wallet may hold the same key. Two requests for one number, each with half of the
// votes, could freeze the account permanently. After share(), the driver therefore reads the account, completes any
// order that validators hold, and claims the number (QuorumDriver::claim()) before it broadcasts its own request.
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
#include <set>
#include <utility>

#include "base/backoff.h"
#include "client/membership.h"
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

// Durable storage for a driver's orders and certificates. A write must be durable when its task returns. If a write
// fails, the driver treats that step as not taken.
class AccountStorage {
 public:
  virtual ~AccountStorage() = default;
  // Saves an order before it is sent. It must fail with `refused` if another request of this account was saved for the
  // same sequence number.
  virtual Task<Result<void>> save_order(RequestOrder order) = 0;
  // Records that the pending order, number `at`, is certified. The account's state is `after` from now on, whether or
  // not any validator has executed the request.
  virtual Task<Result<void>> save_certified(Proof proof, SequenceNumber at, ChainState after) = 0;
  // Records that a quorum has executed request `at`.
  virtual Task<Result<void>> save_executed(Uid account, SequenceNumber at) = 0;
  // Records that the pending order, a LockInto, is certified, so the account waits for its instance. The default saves
  // nothing, because the driver can obtain the certificate again.
  virtual Task<Result<void>> save_lock(Certificate lock);
  // Saves the account's state as the network reports it. A pending order below `chain.next` becomes void, because only
  // one request is certified per number (I1).
  virtual Task<Result<void>> save_chain(ChainState chain) = 0;
  // Records that validators refused a group's pending order, which is therefore no longer pending. The default saves
  // nothing.
  virtual Task<Result<void>> drop_order(Request refused);
};

// An operation that a quorum has executed.
struct Completed {
  Request request;
  Proof proof;  // contains the request's certificate
  Amount fee;
  // The validators that had confirmed the execution. Empty if this call did not wait for them.
  std::vector<ValidatorIndex> acknowledged;
};

// A durable record, by account, of whether its user has agreed that closing it destroys a balance.
struct BurnConsent {
  std::function<bool(const Uid&)> load;
  std::function<Result<void>(const Uid&, bool)> save;
};

inline constexpr Duration offered_read_age_max = std::chrono::seconds(10);

class AccountDriver {
 public:
  // If `storage` is null, nothing is saved. Without a key, the driver can only complete orders that are already signed.
  AccountDriver(QuorumDriver& quorum, ChainState chain, std::optional<crypto::SigningKey> key,
                AccountStorage* storage = nullptr);
  AccountDriver(const AccountDriver&) = delete;
  AccountDriver& operator=(const AccountDriver&) = delete;

  // Declares that other clients may sign with this key. Each operation then costs an extra query and a claim.
  void share() { shared_ = true; }
  // Sets whether new transfers end with a tag (tags.h). All copies of a key except one must tag their transfers.
  void tag_transfers(bool tagged) { tagged_ = tagged; }
  // Makes the driver act as a member whenever this group owns the account. `membership` must have at least one key. The
  // call implies share(), and a member's transfers always have a tag.
  void join(Membership membership);
  // After share(), this makes new orders use ClaimMode::sole_signer, until a vote or a request reveals another signer.
  // It does not apply to members.
  void set_sole_signer(bool sole) { sole_signer_ = sole; }
  // After share(), this offers a read of the account that has just finished and shows no votes except this driver's.
  // The next operation uses it instead of reading, if it starts within `offered_read_age_max`. An empty `found`
  // withdraws the offer.
  void offer_read(std::optional<AccountSummary> found);
  // Sets a callback that runs when the certificate of a caller's operation is saved, before it is executed.
  void on_certified(std::function<void(const Completed&)> callback) { on_certified_ = std::move(callback); }
  // Sets a callback that runs when the driver has completed a request that was signed earlier or elsewhere.
  void on_finished(std::function<void(const Request&)> callback) { on_finished_ = std::move(callback); }
  // Makes the driver check a pending CloseAccount again when it resumes it, because money may have arrived. Without
  // consent, a call that would destroy it fails with `other_pending`, until over f weight has voted for the order.
  void keep_consent(BurnConsent consent) { consent_ = std::move(consent); }
  // Gives new orders signatures that differ from those of every other client with this key. That shows which of several
  // clients that signed the same request was first.
  void sign_uniquely() { signs_uniquely_ = true; }
  // Records that the caller has seen the pending operation's certificate, so that an equal operation is a new one.
  void mark_reported() { reported_ = proof_.has_value(); }

  [[nodiscard]] const Uid& uid() const { return chain_.account; }
  [[nodiscard]] const ChainState& chain() const { return chain_; }
  [[nodiscard]] bool has_key() const { return key_.has_value(); }
  // owned() returns whether the driver's key owns the account, and is_member() whether its group does.
  [[nodiscard]] bool owned() const { return key_ && chain_.owner == key_->public_key(); }
  [[nodiscard]] bool is_member() const { return membership_ && chain_.owner == group_key_; }
  // Returns the order that may have been sent and that a quorum is not known to have executed, if any.
  [[nodiscard]] const std::optional<RequestOrder>& pending() const { return pending_; }
  // Returns whether an operation is in progress.
  [[nodiscard]] bool busy() const { return busy_; }
  // Returns the instance of the pending LockInto, if any. The account accepts no other operation until settle().
  [[nodiscard]] std::optional<Uid> locked_into() const;
  // Returns the certificate of that LockInto. Empty if it has none yet.
  [[nodiscard]] const std::optional<Certificate>& lock() const { return lock_; }

  // Restores a saved order that is not known to be executed. If its `proof` was saved too, the chain given to the
  // constructor must be the one after the order. `next_key` is the key to which the order gives the account, if known.
  void restore(RequestOrder pending, std::optional<Proof> proof, std::optional<crypto::SigningKey> next_key);
  // Restores the Lock certificate of the pending order.
  void restore_lock(Certificate lock) {
    if (pending_lock()) lock_ = std::move(lock);
  }

  // Signs and saves the operation, then has a quorum certify and execute it. Concurrent calls run in sequence. After
  // share(), an equal pending operation is completed instead of signed again, and an operation that loses its sequence
  // number is retried with the next one.
  //
  // The rules are checked before signing, and a violation fails with `insufficient_funds`, `not_owner`, `closed` or
  // `invalid`. The call fails with `other_pending` while a lock or split votes block the account, and with
  // `out_of_date` if another request took the number. After `unavailable` or `storage`, the operation may be pending().
  [[nodiscard]] Task<Outcome<Completed>> run(Operation operation);
  // Uses this sequence number for a Skip, which cancels all other orders for it. Fails with `out_of_date` if one of
  // them was faster.
  [[nodiscard]] Task<Outcome<Completed>> skip(SequenceNumber number);
  // Runs a transfer. Fails with `invalid` unless it has 1 to 256 payments.
  [[nodiscard]] Task<Outcome<Completed>> transfer(std::vector<Payment> payments);
  // Opens an account for `owner`. Its UID is the `new_id` of the OpenAccount operation in the result.
  [[nodiscard]] Task<Outcome<Completed>> open(PublicKey owner, Amount funding);
  // Hands the account to a new key, with which the driver signs from then on. The caller must save the new key *before*
  // the call. Set `is_stolen` if the old key has leaked: an abandoned transfer may then be the thief's, and is not
  // completed first.
  [[nodiscard]] Task<Outcome<Completed>> rotate(crypto::SigningKey new_key, bool is_stolen = false);
  // Closes the account. Fails with `invalid` if that would destroy a balance, unless `burn_balance` is set.
  [[nodiscard]] Task<Outcome<Completed>> close(bool burn_balance);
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
  // Completes the pending order, if any. A lock is only certified, because its instance decides the rest.
  [[nodiscard]] Task<Outcome<void>> finish_pending();
  // Completes an order that another copy of the key has left at the validators, as each operation does after share().
  // It does nothing while this driver has a pending order.
  [[nodiscard]] Task<Outcome<void>> finish_others();
  // Reads the account's state from the validators, and updates chain(). Fails as QuorumDriver::read_account() does, or
  // with `other_pending` if more than f weight has voted for a request that this driver did not sign.
  [[nodiscard]] Task<Outcome<AccountSummary>> refresh(Fresh fresh);
  [[nodiscard]] Task<Outcome<AccountSummary>> refresh() { return refresh(Fresh::credits); }
  // Returns the request, signed by another copy of the key, that more than f weight has voted for at `found.next`.
  // Empty if there is none. The driver must have the owner's key.
  Task<std::optional<Request>> signed_elsewhere(AccountSummary found);

  // ---- For members of a shared account. Each call first completes what other members have submitted.

  // Builds and checks the next request, for the members to approve. Nothing is signed or saved. A LockInto needs
  // `start`, as in lock_into().
  [[nodiscard]] Task<Outcome<Request>> draft(Operation operation, std::optional<Proof> start = std::nullopt);
  // Checks that validators would vote for another member's draft now. Returns its execution if that has already
  // happened, and is otherwise empty. Fails with `out_of_date` if another request has used its sequence number.
  [[nodiscard]] Task<Outcome<std::optional<Completed>>> examine(Request request,
                                                                std::optional<Proof> start = std::nullopt);
  // Examines and saves an order, claims its number, and has it certified and executed. The call is idempotent. The
  // order must not be a LockInto. Fails with `invalid` if it lacks the approvals that its group requires.
  [[nodiscard]] Task<Outcome<Completed>> submit(RequestOrder order);
  // Works like submit() for an order that must be a LockInto, and returns the Lock certificate.
  [[nodiscard]] Task<Outcome<Certificate>> submit_lock(RequestOrder order);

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
  // How to treat an order that another copy signed and at most f weight has voted for.
  enum class Abandoned { complete, leave };
  // Completes the pending order, and reads the account if the chain may be stale.
  Task<Outcome<void>> prepare(Abandoned abandoned = Abandoned::complete);
  Task<Outcome<Completed>> run_prepared(Operation operation);
  Task<Outcome<Completed>> complete_pending();
  Task<Outcome<void>> read_before_signing(Abandoned abandoned);
  Task<Outcome<void>> refresh_state(Abandoned abandoned);
  void note_other_signer();
  void note_finished(const Request& request) const;
  Task<Outcome<void>> check_loss(Request request, bool may_refuse);
  Task<Outcome<void>> check_pending_loss();
  Task<Outcome<void>> execute_earlier();  // executes the pending request
  Task<Outcome<void>> execute_other(Request request, Certificate certificate);
  Task<std::vector<RequestOrder>> held_orders(AccountSummary found);
  // Returns all orders that validators hold, even if one of them has more than f weight. Empty if this driver lacks the
  // key to ask.
  Task<std::vector<RequestOrder>> signed_orders(AccountSummary found);
  Task<Outcome<AccountSummary>> read_votes();
  Task<bool> has_rival(AccountSummary found);
  Task<Outcome<void>> complete_abandoned(AccountSummary found);
  // Fails if the votes for an abandoned order leave no responding quorum for this request.
  Task<Outcome<void>> check_rivals(Request request);
  // Migrates the account to the newest epoch, once per epoch.
  Task<Outcome<void>> leave_old_votes();
  // Handles votes that are split among several requests for one number. Returns true if the account must be read again,
  // because it has migrated or the other copies have had time. Returns false if a request can still reach a quorum.
  Task<Outcome<bool>> leave_split_votes(AccountSummary found, Backoff& delays, MonotonicTime give_up);
  Task<Outcome<void>> finish_other(AccountSummary found);
  Task<Outcome<void>> finish_other_lock(RequestOrder order);
  // Returns the order that more than f weight has voted for at the account's next number.
  Task<std::optional<RequestOrder>> order_elsewhere(AccountSummary found);
  [[nodiscard]] bool acts_for(const std::optional<PublicKey>& owner) const {
    return (key_ && owner == key_->public_key()) || (membership_ && owner == group_key_);
  }
  Task<Outcome<Certificate>> race_for_number();
  Task<Outcome<void>> learn_opening_epoch();
  Task<Outcome<void>> sign_and_save(Operation operation, std::optional<Proof> start = std::nullopt);
  Task<Outcome<void>> make_pending(RequestOrder order);
  Task<Outcome<void>> certify_pending();
  Task<Outcome<Certificate>> certify_lock(Uid instance);
  Task<Outcome<void>> settle_refused(Failure why);
  // Moves the proof into `executed`, if given, instead of dropping it.
  Task<Outcome<ExecutionSummary>> execute_pending(Proof* executed = nullptr);
  Task<Outcome<AccountSummary>> adopt_network(Fresh fresh = Fresh::owner);
  Task<Outcome<AccountSummary>> adopt(AccountSummary summary);
  Task<Outcome<void>> adopt_certified(Proof proof);
  Task<Outcome<void>> check_against_rules(Request request, const std::optional<Proof>& start);
  Task<Outcome<void>> await_quorum_funds(const Request& request, const std::optional<Proof>& start);
  // Finds the pending request, or the replacement of a pending lock, in `requests`. Returns null if another request
  // won.
  [[nodiscard]] const Request* find_ours(const ProvenRequests& requests) const;
  [[nodiscard]] bool pending_lock() const { return locked_into().has_value(); }
  void forget_pending() {
    pending_.reset();
    proof_.reset();
    lock_.reset();
    reported_ = skips_claim_ = false;
  }
  [[nodiscard]] Request make_request(Operation operation) const;
  [[nodiscard]] RequestOrder sign(Request request, std::optional<Proof> start = std::nullopt) const;
  // The following functions are in members.cpp.
  Task<Outcome<void>> prepare_member();
  Task<Outcome<std::optional<Completed>>> check_drafted(Request request, std::optional<Proof> start);
  Task<Outcome<std::optional<Completed>>> take_order(RequestOrder order);
  Task<void> drop_refused();
  [[nodiscard]] Outcome<void> check_signer(bool alone) const;  // `alone`: without the approvals of other members
  [[nodiscard]] Outcome<void> tag(Operation& operation) const;
  [[nodiscard]] RequestOrder approve_alone(Request request, std::optional<Proof> start) const;

  QuorumDriver& quorum_;
  ChainState chain_;
  std::optional<crypto::SigningKey> key_;
  std::optional<crypto::SigningKey> next_key_;
  std::optional<Membership> membership_;
  PublicKey group_key_;  // of membership_
  AccountStorage* storage_;
  std::vector<Request> abandoned_;  // those that complete_abandoned() last tried
  struct Rivals {
    AccountSummary found;
    std::set<Hash> requests;
  };
  std::optional<Rivals> rivals_;  // all verified orders that complete_abandoned() has found for this operation
  std::optional<RequestOrder> pending_;
  std::optional<Proof> proof_;           // of pending_; the chain is the one after it
  std::optional<Certificate> lock_;      // of pending_, a LockInto that is not decided
  std::optional<ChainState> of_quorum_;  // at the last read: the chain with the balance that a quorum had at `next`
  struct OfferedRead {
    AccountSummary found;
    Epoch epoch;
    MonotonicTime at;
  };
  std::optional<OfferedRead> offered_;
  std::function<void(const Completed&)> on_certified_;
  std::function<void(const Request&)> on_finished_;
  BurnConsent consent_;
  bool reported_ = false;     // of pending_
  bool skips_claim_ = false;  // the first attempt for pending_
  bool sole_signer_ = false;
  bool has_other_signer_ = false;
  bool shared_ = false;
  bool tagged_ = false;
  bool signs_uniquely_ = false;
  Epoch moved_into_ = first_epoch;  // by leave_old_votes()
  bool busy_ = false;
  std::deque<std::weak_ptr<Event>> waiting_;
};

}  // namespace zef::client
