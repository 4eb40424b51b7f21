// A wallet's accounts: what its file records of them, how it learns more from the validators, and their operations other
// than payments. See wallet/wallet.h for the common failures and the thread rule.
#pragma once

#include <map>

#include "client/account_driver.h"
#include "client/connection/priority_semaphore.h"
#include "client/owned_accounts.h"
#include "protocol/payment_id.h"
#include "wallet/file/contact.h"
#include "wallet/keys.h"

namespace zef::wallet {

// An account and its key, for Wallet::create() and Accounts::add().
struct NewAccount {
  Uid uid;
  crypto::SigningKey key;
  ChainState chain;  // genesis_chain(), or any known state; Accounts::sync() updates it
  std::string label;
  std::optional<KeyNumber> number;  // the key's number, if it is derived from the wallet's recovery phrase
  std::optional<Group> group{};     // the group that owns a shared account; `key` is then a member's key
};

// An account as the wallet's file records it. Accounts::sync() updates it from the network.
struct AccountView {
  Uid uid;
  std::string label;
  PublicKey public_key;  // the owner's key
  ChainState chain;
  // Whether the wallet has the owner's key and the account is not closed. It becomes false when this or another wallet
  // gives the account away.
  bool owned = true;
  // False while the account is being opened: its key is saved, but the request that opens it is not certified yet.
  bool announced = true;
  std::optional<Request> pending;  // a signed request that a quorum is not known to have executed
  std::optional<Uid> locked_into;  // the instance that holds the account, until the wallet applies its decision
  // Whether the owner's key, or each member key that the wallet holds, is derived from the recovery phrase.
  bool by_phrase = false;
  // The owning group, if the account is shared and the wallet has a member's key. `owned` is then false.
  std::optional<Group> group{};
  std::vector<std::uint8_t> members{};  // the members whose keys the wallet has, as indexes into the group
  std::optional<Request> approved{};    // the request that this wallet has approved as the next operation
  // Whether the account is watch-only: its keys are elsewhere, and the wallet writes unsigned orders for it.
  bool watched = false;
  // Whether archive() was ever called for the account, and whether it also cannot pay a fee. It stays open on the ledger.
  bool was_archived = false;
  bool archived = false;
  // The second request of an unfinished payment to a key, or of a first cheque, until it is signed. `pending` is the empty
  // opening before it, and then this request.
  std::optional<Request> sequel{};
  // Whether the user has not accepted `group`, which a thief may thus have chosen (file/wallet_file_groups.cpp).
  bool outvoted = false;

  // Returns whether money that the account receives is the user's. Whatever invites or reports payments depends on this.
  [[nodiscard]] bool is_ours() const { return watched || (held() && !outvoted); }
  // Returns whether the wallet can act for the account, as its owner or as a member of its group.
  [[nodiscard]] bool held() const { return owned || (group && !chain.closed); }
  // Returns whether the account is shared and the wallet's own keys do not reach the group's threshold.
  [[nodiscard]] bool needs_approvals() const { return group && members.size() < group->threshold; }
  [[nodiscard]] bool pays_by_order() const { return watched || needs_approvals(); }
};

// One event in an account's history: a request of the account (`executed`), or a credit to it (`received`).
struct HistoryEntry {
  enum class Kind { executed, received };
  Kind kind = Kind::executed;
  std::uint64_t at_ms = 0;         // in Unix milliseconds; see `time_source`
  SequenceNumber sequence_number;  // of the account's request, or of the sender's
  std::optional<Request> request;  // `executed` only
  bool confirmed = true;           // `executed` only: whether a quorum is known to have executed it
  Amount fee;                      // `executed` only; includes the units that tags and the stamp burn (client/tags.h)
  Uid sender;                      // `received` only
  Amount amount;                   // the credit, or the request's funding or payments, excluding tags
  // For `received`, the payments that make up the amount, according to the sender's certificate. Empty if that
  // certificate is damaged or the credit is not a transfer.
  std::vector<Payment> payments;
  // One for each of `payments`, or that of an opening's funding: payment_ids() in client/tags.h.
  std::vector<PaymentId> ids;
  // Only transfers state a time, and nothing verifies it. An event that was `first_seen` happened at an unknown earlier time.
  enum class TimeSource { signed_here, stated_by_payer, first_seen };
  TimeSource time_source = TimeSource::first_seen;
  std::optional<Balance> balance;            // the account's balance afterwards; set only by Accounts::statement()
  std::optional<std::uint64_t> stated_at{};  // of a credit: the Unix seconds that its payer states
};

// The result of Accounts::sync().
struct SyncReport {
  Balance balance = 0;          // as AccountSummary::balance
  std::uint64_t received = 0;   // the number of credits that were new to the wallet
  std::uint64_t delivered = 0;  // how many of those the wallet had to deliver, because less than a quorum listed them
  std::uint64_t executed = 0;   // the number of the account's requests that were new to the wallet
  // The number of validators that list a credit which no certificate backs. Such credits are not recorded.
  std::uint64_t unverified = 0;
  // Accounts that were added to the wallet because this account opened them or was swapped for them. The caller should
  // synchronise them too.
  std::vector<Uid> found;
};

struct AccountFailure {
  Uid account;
  Failure why;
};

// The result of Accounts::discover().
struct Discovery {
  std::vector<Uid> added;    // the new accounts, which the caller should synchronise
  std::size_t left_out = 0;  // the number of nearly empty accounts that exceeded the limit per key
  bool truncated = false;    // whether a key owns further accounts, none richer than those examined
  Coverage coverage = Coverage::complete;
  std::vector<Uid> moved{};               // from a key of a replaced phrase to one of the current phrase
  std::vector<AccountFailure> exposed{};  // those that a replaced phrase still controls
};

// The result of Accounts::open_account(): the new account, and the operation that opened it.
struct Opened {
  Uid uid;
  Completed completed;
};

// An operation that the wallet has signed or approved, and has not seen executed. A command compares it with its arguments
// to find out whether it is a repetition.
struct Unfinished {
  Request request;
  std::optional<Group> group{};  // that owned the account then
  bool for_own_key = false;      // its new owner is a key of this wallet
  bool empties = false;          // it spends the whole balance that the wallet knows of
  // The group that it records or gives the account to, if that only replaces this wallet's keys by others of its phrase.
  std::optional<Group> rotated{};
  bool has_reference = false;       // that the wallet knows
  bool may_have_reference = false;  // then no command repeats it by its content
};

class Drivers;

class Accounts {
 public:
  Accounts(WalletFile& file, Keys& keys, Drivers& drivers) : file_(file), keys_(keys), drivers_(drivers) {}

  // ---- The file. These calls do not use the network.

  [[nodiscard]] Result<std::vector<AccountView>> all();
  [[nodiscard]] Result<AccountView> view(const Uid& uid);
  // Returns the accounts that another wallet has closed, or given away or to a group that is not accepted, unless finish_rekey() has reported them.
  [[nodiscard]] Result<std::vector<AccountView>> lost_accounts();
  // Returns the accounts whose keys a replaced phrase derives. discover() moves them. Needs the keys unlocked.
  [[nodiscard]] Result<std::vector<Uid>> exposed_accounts();
  // Returns up to `limit` events of the account, newest first, after skipping the `skip` newest.
  [[nodiscard]] Result<std::vector<HistoryEntry>> history(const Uid& uid, std::size_t limit = 1000,
                                                          std::size_t skip = 0);
  // Returns the account's whole history, newest first. The entries have running balances if the file holds all of the
  // history. `opening` is the account's balance in the genesis, or 0 for an account that was opened later.
  [[nodiscard]] Result<std::vector<HistoryEntry>> statement(const Uid& uid, Balance opening);
  // Returns the account that has this name, as a label or as a contact. Empty if none has it. Fails with
  // `invalid_input` if several have it, or if it names a deposit address.
  [[nodiscard]] Result<std::optional<Uid>> find_account(const std::string& name);
  // Works like find_account(), and also finds deposit addresses.
  [[nodiscard]] Result<std::optional<Payee>> find_payee(const std::string& name);
  // Returns the labels that could be read as another recipient: "burn", and those of digits and slashes only.
  [[nodiscard]] Result<std::vector<Contact>> ambiguous_labels();
  // Returns the contacts, sorted by name.
  [[nodiscard]] Result<std::vector<Contact>> contacts();
  // Returns the proof of request `at` of the account, which may be one of this wallet or the sender of a credit. Empty
  // if the file has none.
  [[nodiscard]] std::optional<Proof> find_proof(const Uid& uid, SequenceNumber at);
  // Adds an account with its key. Fails with `invalid_input` if the key is not the owner's or a member's. Needs
  // the keys unlocked.
  [[nodiscard]] Result<void> add(NewAccount account);
  [[nodiscard]] Result<void> set_label(const Uid& uid, std::string label);
  // Marks an account that has been emptied as closed (AccountView::archived). The network learns nothing of it.
  [[nodiscard]] Result<void> archive(const Uid& uid);
  // Gives another party's account, or one of its customers, a name. If `account` is empty, the name is removed.
  [[nodiscard]] Result<void> set_contact(const std::string& name, const std::optional<Uid>& account,
                                         std::optional<Customer> customer = {});
  // Returns the account's secret key as the content of a key file (crypto/sealed.h), encrypted under `passphrase`.
  // Fails with `not_found` if the wallet lacks the key. Needs the keys unlocked.
  [[nodiscard]] Result<Bytes> export_key(const Uid& uid, const crypto::SecretBytes& passphrase,
                                         crypto::SealParameters parameters = {});

  // ---- Operations. Those that sign need the keys unlocked.

  // Opens a new account with `funding` from the account `from`. Its owner is `owner`, or else a new key of this wallet.
  [[nodiscard]] Task<Outcome<Opened>> open_account(Uid from, Amount funding, std::string label = {},
                                                   std::optional<PublicKey> owner = std::nullopt);
  // Replaces the account's key with a new key of this wallet. Fails with `invalid` for a shared account.
  [[nodiscard]] Task<Outcome<Completed>> rotate(Uid account);
  // Makes `new_owner` the owner of the account and its balance.
  [[nodiscard]] Task<Outcome<Completed>> give(Uid account, PublicKey new_owner);
  // Verifies another party's proof, has a quorum execute it, and records its credits to this wallet's accounts. Fails
  // as execute_foreign() does (client/foreign_proof.h).
  [[nodiscard]] Task<Outcome<ExecutionSummary>> receive(Proof proof);

  // ---- Learning from the validators.

  // Adds an account that now belongs to this wallet. Its owner may be a key from make_key() or import_key(), or one of
  // the phrase's next keys, which another copy of the wallet has generated. It may also be a group with such a key, if
  // the group is described in the account's history. That accepts the group (AccountView::outvoted). Fails with
  // `not_owner` for any other owner, and with `closed` or `not_found` if the account is not open.
  [[nodiscard]] Task<Outcome<AccountView>> adopt(Uid account, std::string label = {});
  // Updates the account's state and history from the validators, and verifies each new credit by its certificate. If
  // another copy of the wallet has given the account a new key of the phrase, or has opened accounts from it, an
  // unlocked wallet learns those keys too.
  [[nodiscard]] Task<Outcome<SyncReport>> sync(Uid account);
  // Fetches only the received credits, without waiting for the account's operations. The report has no balance.
  [[nodiscard]] Task<Outcome<SyncReport>> sync_received(Uid account);
  // Updates the account's history from the validators, so that References finds the payments of other copies. It
  // completes an abandoned transfer that may have been certified, and does not wait for the wallet's own operations.
  [[nodiscard]] Task<Outcome<void>> catch_up(Uid from);
  // Adds the accounts that belong to the wallet's keys, or to the next keys of its phrases, according to the
  // validators' owner indexes. Each account is verified with a quorum. `all` raises the limits on nearly empty accounts
  // and on the unused keys that are searched. It also moves the accounts of replaced phrases to the current one. Without
  // `all`, such an account is added only once it has moved. Needs the keys unlocked.
  [[nodiscard]] Task<Outcome<Discovery>> discover(bool all = false);

  // ---- Completing interrupted operations.

  // Completes the pending operation of every account, and returns how many there were. Accounts that are locked into an
  // instance are left to Instances::drive(). It tries all accounts, and returns the first failure if there is one.
  [[nodiscard]] Task<Outcome<std::size_t>> finish_pending();
  // Completes the pending operation of one account, if any. It also succeeds if another request has taken the
  // operation's sequence number, so that the operation never happens.
  [[nodiscard]] Task<Outcome<void>> finish_own(Uid account);
  // Completes an operation that another copy of the key has started. Every operation does this before it signs.
  [[nodiscard]] Task<Outcome<void>> finish_others(Uid account);
  // Returns what a command may be repeating. Empty for a lock, which its instance finishes.
  [[nodiscard]] Outcome<std::optional<Unfinished>> unfinished(const Uid& account);
  // Completes that request, and signs nothing new. Returns nothing if it has lost its number, or if it is only approved
  // here and no member is submitting it.
  [[nodiscard]] Task<Outcome<std::optional<Completed>>> resume(Request request);

  // ---- For the wallet's other parts.

  enum class SyncFor {
    display,
    signing,  // the operation that follows needs no read of its own
    search    // likewise; also completes an abandoned transfer, which may have the reference
  };
  // Adopts the network's state of the account, and returns its next sequence number.
  [[nodiscard]] Task<Outcome<SequenceNumber>> sync_state(Uid account, SyncReport& report,
                                                         SyncFor use = SyncFor::display);
  // Updates the account's state and history, without its credits.
  [[nodiscard]] Task<Outcome<void>> sync_operations(Uid account, SyncReport& report);
  // Moves nothing. With `exposed`, the accounts of replaced phrases go there and not into the wallet.
  [[nodiscard]] Task<Outcome<Discovery>> discover_up_to(std::size_t dust_max, KeyNumber keys_ahead = usual_key_gap,
                                                        std::vector<ChainState>* exposed = nullptr);
  // Works like adopt() for an account that the user has not chosen, and so accepts no group.
  [[nodiscard]] Task<Outcome<AccountView>> take_in(Uid account, std::string label = {});
  // Takes in a change of the account's owner that another wallet has made.
  [[nodiscard]] Task<Outcome<void>> follow_owner(Uid account);
  // Keys::check_phrase() after a read of the phrase's richest account, which a rekey moves first. Fails with `not_owner`.
  [[nodiscard]] Task<Outcome<void>> confirm_phrase();
  // Fails with `invalid` for a new owner that nobody can sign for, or that is a group, which needs its description.
  [[nodiscard]] Outcome<void> refuse_group_key(const PublicKey& owner);
  // Completes the wallet's unfinished payments to this account, before it is locked or given away.
  [[nodiscard]] Task<Outcome<void>> finish_incoming(Uid account);

 private:
  Task<Outcome<void>> sync_history(Uid uid, SequenceNumber to, SyncReport& report);  // what the file lacks
  // The file must have the requests below `at`. Empty for the first owner of a genesis account, which no request states.
  Task<Outcome<std::optional<PublicKey>>> owner_before(Uid uid, SequenceNumber at);
  // Adds the groups and accounts that this request, or the decision that it is part of, has given the wallet.
  Outcome<void> take_accounts(const Request& executed, const Commit* commit, SyncReport& report);
  Task<Outcome<void>> move_to_phrase(AccountDriver* driver, Discovery& discovery);
  Task<Outcome<void>> sync_credits(Uid account, SyncReport& report);
  // Keys::acts_for(), after a search for the owner's description on the ledger.
  Task<Outcome<bool>> learn_owner(Uid account, SequenceNumber next, PublicKey owner);
  Task<Outcome<std::optional<Completed>>> resume_approved(Request request);

  struct CatchingUp {
    explicit CatchingUp(Executor& executor) : turns(executor, 1) {}
    PrioritySemaphore turns;
    MonotonicTime current_at = MonotonicTime::min();  // when the last successful one started
  };
  WalletFile& file_;
  Keys& keys_;
  Drivers& drivers_;
  std::map<Uid, CatchingUp> catching_up_;
};

// Fails with `invalid_input` unless the key is that of the account's owner, or of a member of its group.
[[nodiscard]] Result<void> check_owner_key(const NewAccount& account);

}  // namespace zef::wallet
