// Swaps and settlements (docs/concepts/swaps.md). Each is decided by an instance of one-shot consensus: all participating
// accounts lock into the instance, which then confirms or aborts the whole exchange. All tasks except inspect() need the keys
// unlocked. See wallet/wallet.h for the common failures and the thread rule.
#pragma once

#include "client/instance_driver.h"
#include "wallet/accounts.h"

namespace zef::wallet {

// One account of an instance, according to proofs and the validators' signed responses.
struct InstanceParty {
  Uid account;
  SequenceNumber number;  // the sequence number at which the account takes part
  bool mine = false;      // whether this wallet holds the account or has locked it
  bool locked = false;    // whether its Lock certificate was seen
  SequenceNumber next;    // the account's next sequence number
  // Whether the account is locked, or a certificate shows that it has reached `number`. Any other operation of its
  // owner would then exclude it from the instance.
  bool ready = false;
  // Whether the account has closed or used `number` without locking. The instance can then only be aborted.
  bool gone = false;
  // The owner and a lower bound of the balance at `number`. Both are meaningful only if `ready` is set.
  std::optional<PublicKey> owner;
  Balance balance = 0;
};
// What a confirmation of the instance means for one account of this wallet.
struct InstanceShare {
  Uid account;
  std::optional<Uid> receives;  // swap: the account that this wallet gets in exchange for `account`
  Balance pays = 0;             // settlement: the sum of the legs from the account, excluding the fee
  Balance gets = 0;             // settlement: the sum of the legs to the account
  bool locked = false;
};
// A call that this wallet can make next.
enum class InstanceStep {
  accept,   // An account of this wallet can lock now: call accept().
  confirm,  // All accounts are locked: call drive() with DesiredDecision::confirm.
  abort,    // An account of this wallet is locked: drive() with DesiredDecision::abort releases it.
  finish,   // The instance is decided: drive() with either value applies the decision.
};
// The result of Instances::inspect().
struct InstanceReport {
  Uid instance;
  Uid creator;
  bool swap = true;       // false for a settlement
  std::vector<Leg> legs;  // the payments of a settlement
  std::vector<InstanceParty> parties;
  std::vector<InstanceShare> shares;  // one for each participating account of this wallet
  Round round;
  std::optional<Decision> decided;  // Empty if the instance is undecided.
  std::vector<Uid> waits_for;       // the accounts that must still lock, while the instance is undecided
  std::vector<InstanceStep> steps;  // what this wallet can do now
  std::string summary;              // one human-readable line
  bool expired = false;             // whether it is undecided, and its epoch ended before all accounts locked
};
// The result of Instances::accept().
struct Accepted {
  Uid instance;
  Uid account;
  Certificate lock;
};
// The result of Instances::drive().
struct DriveReport {
  Uid instance;
  std::optional<Decision> decided;  // Empty if no decision is known yet.
  // Whether a quorum has executed the decision for all accounts of this wallet, and the file records that.
  bool finished = false;
  std::string why;            // unless `finished`, a human-readable description of what is missing
  std::vector<Uid> received;  // the accounts that a confirmed swap gave to this wallet
  std::vector<Uid> given;     // the accounts that it took from this wallet
};
// An instance that this wallet proposed or locked an account into, as its file records it.
struct InstanceEntry {
  Uid instance;
  bool proposed_here = false;
  std::optional<StartInstance> terms;  // Empty if the request that starts it is not certified yet.
  std::vector<Uid> locked;             // the accounts of this wallet for which a lock was signed
  std::optional<Decision> decided;
  bool finished = false;    // whether the decision was applied to all of those accounts
  std::uint64_t at_ms = 0;  // when the wallet recorded it, in Unix milliseconds
};

// Why a shared account cannot join a swap.
[[nodiscard]] std::unexpected<Failure> no_swaps(const Uid& account);

struct StoredInstance;
struct StoredLock;

class Instances {
 public:
  Instances(WalletFile& file, Keys& keys, Drivers& drivers, Accounts& accounts)
      : file_(file), keys_(keys), drivers_(drivers), accounts_(accounts) {}

  // Starts a swap among 2 to 16 accounts, at their current sequence numbers. Account i goes to the owner of account i +
  // 1, and the last one to the owner of the first. `from`, an account of this wallet, pays the fee and may take part.
  // Returns the instance's UID, which is all that the other participants need to know. Fails with `closed` if an
  // account is closed.
  [[nodiscard]] Task<Outcome<Uid>> propose_swap(Uid from, std::vector<Uid> accounts);
  // Works like propose_swap(), but starts a settlement: 1 to 256 payments that happen together or not at all. Each
  // leg's `from` must be one of `accounts`.
  [[nodiscard]] Task<Outcome<Uid>> propose_settlement(Uid from, std::vector<Uid> accounts, std::vector<Leg> legs);
  // Reads an instance's terms and the state of its participants, and reports what this wallet can do next. Fails with
  // `not_found` if no reachable validator knows the instance. Fails with `out_of_date` for a swap that has ended, if its
  // committee has retired and this wallet cannot tell the decision from a lock of its own.
  [[nodiscard]] Task<Outcome<InstanceReport>> inspect(Uid instance);
  // Locks an account of this wallet into the instance, with its own key as delegate, and sends the Lock certificate to the
  // validators. The caller must first judge, with inspect(), whether the terms are acceptable. The call is idempotent.
  // It fails with `invalid` while another account has not reached its sequence number, because that account's owner
  // could still empty it. It also does so if the instance is decided or can only be aborted.
  [[nodiscard]] Task<Outcome<Accepted>> accept(Uid instance, Uid account);
  // Confirms the instance, once all accounts have locked, or aborts it. It then applies the decision to all accounts
  // that this wallet locked. A reachable quorum and enough time suffice, whatever the other participants do. The
  // decision may differ from `desired`: an abort may find the instance confirmed already.
  //
  // `time` is checked between steps. When it runs out, the call succeeds with a report that is not `finished` and names
  // what is missing. The call is idempotent, also after a crash. It fails with `invalid` if this wallet has locked no
  // account into the instance.
  [[nodiscard]] Task<Outcome<DriveReport>> drive(Uid instance, DesiredDecision desired, Duration time);
  // Applies the decisions of instances that hold an account of this wallet and were decided by other participants, and
  // returns a report for each. It tries all of them, and returns the first failure if there is one.
  [[nodiscard]] Task<Outcome<std::vector<DriveReport>>> finish_decided();
  // Returns the instances that the file records, newest first. It does not use the network.
  [[nodiscard]] Result<std::vector<InstanceEntry>> all();

  // ---- For the orders of shared accounts.

  [[nodiscard]] InstanceDriver& driver();
  // The UID, and the number of `from`, are still to be filled in.
  [[nodiscard]] Task<Outcome<StartInstance>> terms_for(Uid from, std::vector<Uid> accounts,
                                                       Functionality functionality);
  // Checks that the account can lock now, and returns the key that is to act for it.
  [[nodiscard]] Task<Outcome<PublicKey>> delegate_for(Uid instance, Uid account);
  [[nodiscard]] static Outcome<void> check_ready(const InstanceReport& report, const Uid& account);

 private:
  // instances.cpp
  struct Parties;
  Task<Outcome<Uid>> propose(Uid from, std::vector<Uid> accounts, Functionality functionality);
  // Shows the instance the locks that have votes, but whose signer was interrupted or lost.
  Task<Outcome<void>> show_forgotten_locks(InstanceView& view);
  // Locks that another copy of this wallet has signed, with keys that are known here: this one can finish them, too.
  Task<Outcome<void>> take_locks(const InstanceView& view);
  Task<void> look_at_party(std::shared_ptr<Parties> parties, std::size_t index);
  // Fails with `out_of_date` unless the requests that the view has as `executed` show a confirmation.
  static Outcome<void> check_confirmed(const InstanceView& view, const std::vector<StoredLock>& locks);
  // Whether a certificate shows that the account was at that number with that head.
  Task<bool> stands_at(Uid account, SequenceNumber number, Hash head);

  // drive.cpp
  Task<Outcome<StoredInstance>> with_certificates(Uid instance);
  Task<Outcome<InstanceView>> decide(StoredInstance stored, DesiredDecision desired, Duration time);
  Task<Outcome<InstanceView>> await_decision(StoredInstance stored, DesiredDecision desired, Duration time);
  Task<Outcome<void>> settle(InstanceView view, StoredLock lock);
  // Applies a confirmation whose certificate is gone, by taking in the accounts as they are now.
  Task<Outcome<DriveReport>> follow_accounts(InstanceView view, std::vector<StoredLock> locks);
  Task<Outcome<void>> take_received(InstanceView view, StoredLock lock);
  // Whether the account has executed something else in place of an uncertified lock, as a later epoch may do (E9). A change
  // of owner does not count, because it may be a confirmed swap that the wallet has yet to apply.
  Result<bool> is_skipped(const StoredLock& lock);

  WalletFile& file_;
  Keys& keys_;
  Drivers& drivers_;
  Accounts& accounts_;
  std::optional<InstanceDriver> driver_;
};

}  // namespace zef::wallet
