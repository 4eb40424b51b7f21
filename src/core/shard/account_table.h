// The accounts of one shard, indexed by UID and by owner. Private to this module.
//
// A reference to a record stays valid until the next remove_if(), which moves all records. The UID index is an
// open-addressing table of pointers under the keyed hash (base/keyed_hash.h). The owner index is a tree whose links are
// part of the records. Neither index is stored: replay and loading rebuild both.
//
// Iteration follows the order of insertion, which differs between a replayed and a loaded shard. Sort before storing,
// signing or comparing.
//
// Thread rule: the shard's thread.
#pragma once

#include <boost/intrusive/set.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <deque>
#include <functional>

#include "protocol/owned_pages.h"
#include "shard/account_record.h"

namespace zef::shard {

class AccountTable {
 public:
  AccountTable() = default;
  AccountTable(const AccountTable&) = delete;
  AccountTable& operator=(const AccountTable&) = delete;

  [[nodiscard]] std::size_t size() const { return by_uid_.size(); }
  [[nodiscard]] bool empty() const { return by_uid_.empty(); }
  [[nodiscard]] auto begin(this auto& self) { return self.records_.begin(); }
  [[nodiscard]] auto end(this auto& self) { return self.records_.end(); }
  [[nodiscard]] std::vector<const AccountRecord*> sorted() const;  // by UID

  [[nodiscard]] AccountRecord* find(const Uid& uid) { return look_up(uid); }
  [[nodiscard]] const AccountRecord* find(const Uid& uid) const { return look_up(uid); }
  // A record without owner or balance. The UID must be new.
  AccountRecord& add(const Uid& uid);
  AccountRecord& add(AccountRecord record);
  // Undoes the last add().
  void remove_newest(AccountRecord& account);
  // Calls the predicate for each record in the order of UIDs, and frees the records for which it returns true.
  void remove_if(const std::function<bool(const AccountRecord&)>& goes);

  // The only ways to change these two fields, on which the owner index depends.
  void set_owner(AccountRecord& account, const std::optional<PublicKey>& owner);
  void set_balance(AccountRecord& account, Balance balance) {
    // A key's only account keeps its place whatever it holds, so most payments never touch the tree.
    const bool moves = account.shares_owner && magnitude_of(balance) != magnitude_of(account.balance);
    if (moves) unlink(account);
    account.balance = balance;
    if (moves) link(account);
  }

  // The memory of all pending orders and bounds. No fee covers these until they are executed.
  [[nodiscard]] std::size_t order_bytes() const { return order_bytes_; }
  // Runs `change`, which may alter the orders in the account's `pending`, `rounds` and `epoch_entry`.
  void change_orders(AccountRecord& account, const auto& change) {
    order_bytes_ -= order_bytes_of(account);
    change();
    order_bytes_ += order_bytes_of(account);
  }
  // These two walk all records.
  [[nodiscard]] std::size_t count_order_bytes() const;
  void recount_orders() { order_bytes_ = count_order_bytes(); }

  // The owner's first account after `after`, in the order of protocol::listed_before().
  [[nodiscard]] const AccountRecord* next_owned(const PublicKey& owner, const std::optional<OwnedAccount>& after) const;

 private:
  struct UidHash {
    using is_transparent = void;
    using is_avalanching = void;
    std::size_t operator()(const Uid& uid) const { return std::hash<Uid>()(uid); }
    std::size_t operator()(const AccountRecord* account) const { return (*this)(account->uid); }
  };
  struct SameUid {
    using is_transparent = void;
    bool operator()(const Uid& uid, const AccountRecord* account) const { return uid == account->uid; }
    bool operator()(const AccountRecord* one, const AccountRecord* other) const { return one->uid == other->uid; }
  };
  struct OwnerOrder {
    bool operator()(const AccountRecord& one, const AccountRecord& other) const;
  };

  [[nodiscard]] static std::size_t order_bytes_of(const AccountRecord& account);
  [[nodiscard]] AccountRecord* look_up(const Uid& uid) const;
  void link(AccountRecord& account);
  void unlink(AccountRecord& account);

  // The result of the last lookup. One message looks its account up several times, and this saves the hash.
  mutable AccountRecord* recent_ = nullptr;
  boost::unordered_flat_set<AccountRecord*, UidHash, SameUid> by_uid_;
  boost::intrusive::set<AccountRecord, boost::intrusive::compare<OwnerOrder>> by_owner_;  // those with an owner
  std::deque<AccountRecord> records_;
  std::size_t order_bytes_ = 0;
};

}  // namespace zef::shard
