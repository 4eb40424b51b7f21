// Shared accounts in a wallet: giving an account to a group, and proposing, reviewing, approving and submitting the
// group's orders (docs/pay/shared-accounts.md). A wallet whose own keys reach the threshold needs no orders, and uses
// the operations of Wallet. Accounts whose keys are offline use the same orders (docs/pay/shared-accounts.md#offline-keys).
//
// Invariants: an approved request is in the wallet's file before its approval is returned. No request that gives an account to a group
// can be executed before the group's description is in the history of the account that signs it.
// Thread rule: as for the wallet, which must be connected except to sign offline. Only reviews work while it is locked.
#pragma once

#include "client/account/order_file.h"
#include "wallet/wallet.h"

namespace zef::wallet {

// How many pages of history are searched for a description that need not exist. Writing one again is harmless.
inline constexpr std::size_t recent_pages = 2;

// One operation of a plan. The UID that it creates is filled in when its sequence number is known.
struct Step {
  Operation operation;
  std::optional<Group> new_group{};        // that the operation gives an account to
  std::optional<SequenceNumber> number{};  // the only one that it may use
};

// What the wallet has verified about an order.
struct OrderReview {
  std::optional<Completed> executed;       // it has happened already; nothing below is set then
  Balance balance = 0;                     // of the account, at least
  Amount fee;                              // includes a tag; of a lock, the fee if the settlement is confirmed
  std::vector<std::uint8_t> members;       // whose keys this wallet has
  std::optional<Group> new_group;          // that gets an account; its description is on the ledger
  std::optional<InstanceReport> instance;  // of a lock
  bool locked = false;                     // this lock is certified already
  bool is_begun = false;                   // a validator is committed to it, so it may have to be completed
  std::optional<Request> rival;            // approved here for the same number, unlike this request
  std::vector<std::string> warnings;
  std::vector<std::string> unverified;  // empty unless the review is offline, and then `balance` is unknown
  bool knows_fee = true;
};

class SharedAccounts {
 public:
  explicit SharedAccounts(Wallet& wallet)
      : file_(wallet.file()),
        keys_(wallet.keys()),
        drivers_(wallet.drivers()),
        accounts_(wallet.accounts()),
        instances_(wallet.instances()) {}

  // The account with its current owner, which other members may have changed.
  [[nodiscard]] Task<Outcome<AccountView>> refresh(Uid account);
  // The same for a dry run: it changes nothing, and needs no unlock().
  [[nodiscard]] Task<Outcome<AccountView>> peek(Uid account);
  // As Accounts::adopt(), for a group whose description is not on the ledger, such as the owner of a genesis account.
  [[nodiscard]] Task<Outcome<AccountView>> adopt(Uid account, Group group, std::string label);

  // Adds an account whose keys are elsewhere. propose() writes unsigned orders for it.
  [[nodiscard]] Task<Outcome<AccountView>> watch(Uid account, std::optional<Group> group, std::string label);

  // ---- plans; they sign nothing new
  // The group's description unless the account has recorded it recently, then the change of owner unless the group owns
  // the account already. An account that is not shared yet needs the support of every validator.
  [[nodiscard]] Task<Outcome<std::vector<Step>>> plan_sharing(Uid account, Group group);
  // Likewise, for a child account.
  [[nodiscard]] Task<Outcome<std::vector<Step>>> plan_opening(Uid parent, Group group, Amount funding);
  [[nodiscard]] Task<Outcome<std::vector<Step>>> plan_instance(Uid from, std::vector<Uid> accounts,
                                                               Functionality functionality);
  // The wallet's member key becomes the delegate. Swaps are refused.
  [[nodiscard]] Task<Outcome<std::vector<Step>>> plan_lock(Uid instance, Uid account);
  // A Skip for the number of the order that is unfinished now, or else for the next one.
  [[nodiscard]] Task<Outcome<Step>> plan_skip(Uid account);

  // Executes a step, other than a payment or one for an instance, on an account for which this wallet signs alone.
  [[nodiscard]] Task<Outcome<Completed>> run(Uid account, Step step);

  // ---- orders
  // What the user should know before propose() signs.
  [[nodiscard]] Task<Outcome<std::vector<std::string>>> proposal_warnings(Uid account);
  // One order for each step, at consecutive numbers, with this wallet's approvals. Each names the one before by its hash,
  // so they are executed in this order or not at all. Proposing the same again returns the same orders.
  [[nodiscard]] Task<Outcome<std::vector<DraftOrder>>> propose(Uid account, std::vector<Step> steps);
  // Checks the order with the validators, and trusts nothing in it. Fails if it must not be approved now.
  [[nodiscard]] Task<Outcome<OrderReview>> review(DraftOrder order);
  // After review(): adopts the account if necessary, and adds this wallet's approvals unless the order is complete. Returns
  // the order's execution if that has happened meanwhile. `order` outlives the task.
  [[nodiscard]] Task<Outcome<std::optional<Completed>>> approve(DraftOrder& order);
  // What can be checked without validators.
  [[nodiscard]] Outcome<OrderReview> review_offline(const DraftOrder& order);
  // After either review: adds this wallet's approvals unless the order is complete. Needs no validators.
  [[nodiscard]] Outcome<void> sign(DraftOrder& order);
  // A new attempt, without approvals, for an order whose submission has failed with Contended. It is for the request of
  // that refusal's lock, if there is one.
  [[nodiscard]] DraftOrder renewed(DraftOrder order, const Contended& contended);
  // For a complete order; after approve() if the wallet has one of its keys. A lock is certified and shown to its instance, and returns nothing.
  [[nodiscard]] Task<Outcome<std::optional<Completed>>> submit(DraftOrder order);
  // Whether a file with this order may be overwritten: it is this wallet's own, or its number is used.
  [[nodiscard]] Task<Outcome<bool>> is_dispensable(DraftOrder order);

 private:
  Task<Outcome<std::vector<Step>>> plan(Uid account, Group group, Operation giving);
  Task<Outcome<std::optional<Proof>>> start_for(Operation operation);
  Outcome<Membership> membership(const Uid& account, const PublicKey& owner);
  // cold_orders.cpp
  Outcome<std::vector<crypto::SigningKey>> keys_for(const DraftOrder& order);
  Task<Outcome<Group>> watched_signers(AccountSummary found);
  Task<Outcome<std::vector<DraftOrder>>> propose_unsigned(Uid account, std::vector<Step> steps);
  // order_review.cpp
  Task<Outcome<void>> review_epoch(const Request& request, OrderReview& review);
  Task<Outcome<void>> review_new_owner(const DraftOrder& order, OrderReview& review);
  Task<Outcome<void>> review_lock(const DraftOrder& order, OrderReview& review);
  Task<Outcome<void>> review_recipients(const Request& request, const OrderReview& review);
  Outcome<void> review_record(const DraftOrder& order, OrderReview& review);

  WalletFile& file_;
  Keys& keys_;
  Drivers& drivers_;
  Accounts& accounts_;
  Instances& instances_;
};

}  // namespace zef::wallet
