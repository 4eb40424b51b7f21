#include "shard/account_table.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "protocol/votes.h"

namespace zef::shard {
namespace {

// Whether a position in the owner index lies before the account. Without `uid`: the start of the owner's accounts.
bool precedes(const PublicKey& owner, std::uint8_t magnitude, const Uid* uid, const AccountRecord& account) {
  if (const int order = std::memcmp(owner.bytes.data(), account.owner->bytes.data(), PublicKey::size); order != 0)
    return order < 0;
  if (uid == nullptr) return true;
  const std::uint8_t its = magnitude_of(account.balance);
  return magnitude != its ? magnitude > its : *uid < account.uid;
}

// Signatures are attached to a vote later, so each counts at its longest.
constexpr std::size_t signature_path_bytes = decltype(BatchSignature::path)::max_size_allowed * sizeof(Hash);

// The heap memory of a value. A request's encoding stands in for its memos and deep UIDs.
std::size_t heap_bytes_of(const Request& request) {
  std::size_t bytes = encoded_size(request);
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    bytes += transfer->payments.size() * sizeof(Payment);
  if (const auto* start = std::get_if<StartInstance>(&request.operation)) {
    bytes += start->accounts.size() * sizeof(Participant);
    if (const auto* settlement = std::get_if<AtomicPayments>(&start->functionality))
      bytes += settlement->legs.size() * sizeof(Leg);
  }
  return bytes;
}

std::size_t heap_bytes_of(const Certificate& certificate) {
  const Request* request = request_in(certificate.value);
  return certificate.votes.size() * (sizeof(BatchSignature) + signature_path_bytes) +
         (request != nullptr ? heap_bytes_of(*request) : 0);
}

std::size_t heap_bytes_of(const Approvals& approved) {
  return approved.group.keys.size() * sizeof(PublicKey) + approved.approvals.size() * sizeof(MemberApproval);
}

std::size_t heap_bytes_of(const RequestOrder& order) {
  std::size_t bytes = heap_bytes_of(order.request) + signature_path_bytes;
  if (order.proof) bytes += sizeof(Proof) + heap_bytes_of(order.proof->certificate);
  if (order.approved) bytes += sizeof(Approvals) + heap_bytes_of(*order.approved);
  return bytes;
}

std::size_t heap_bytes_of(const std::vector<RequestOrder>& orders) {
  std::size_t bytes = 0;
  for (const RequestOrder& order : orders) bytes += sizeof(RequestOrder) + heap_bytes_of(order);
  return bytes;
}

std::size_t heap_bytes_of(const Rounds::Lock& lock) {
  if (!lock) return 0;
  return sizeof(Release) + heap_bytes_of((*lock)->order.order) +
         (*lock)->certificate.votes.size() * (sizeof(BatchSignature) + signature_path_bytes);
}

}  // namespace

std::size_t AccountTable::order_bytes_of(const AccountRecord& account) {
  std::size_t bytes = 0;
  if (const Pending* pending = account.pending.get()) {
    bytes += sizeof(Pending) + heap_bytes_of(pending->request) + 2 * signature_path_bytes;
    if (pending->start) bytes += sizeof(Certificate) + heap_bytes_of(*pending->start);
    if (pending->approved) bytes += sizeof(Approvals) + heap_bytes_of(*pending->approved);
  }
  if (const Rounds* rounds = account.rounds.get())
    bytes += sizeof(Rounds) + heap_bytes_of(rounds->lock) + heap_bytes_of(rounds->inherited);
  if (const EpochEntry* entry = account.epoch_entry.get()) {
    bytes += heap_bytes_of(entry->bound);
    if (entry->named) bytes += heap_bytes_of(*entry->named);
  }
  return bytes;
}

std::size_t AccountTable::count_order_bytes() const {
  std::size_t bytes = 0;
  for (const AccountRecord& account : records_) bytes += order_bytes_of(account);
  return bytes;
}

bool AccountTable::OwnerOrder::operator()(const AccountRecord& one, const AccountRecord& other) const {
  return precedes(*one.owner, magnitude_of(one.balance), &one.uid, other);
}

std::vector<const AccountRecord*> AccountTable::sorted() const {
  ZEF_CHECK(records_.size() == by_uid_.size());  // every record is indexed
  std::vector<const AccountRecord*> result;
  result.reserve(size());
  for (const AccountRecord& account : records_) result.push_back(&account);
  std::ranges::sort(result, {}, &AccountRecord::uid);
  return result;
}

AccountRecord* AccountTable::look_up(const Uid& uid) const {
  if (recent_ != nullptr && recent_->uid == uid) return recent_;
  const auto found = by_uid_.find(uid);
  if (found == by_uid_.end()) return nullptr;
  recent_ = *found;
  return recent_;
}

AccountRecord& AccountTable::add(const Uid& uid) {
  AccountRecord record;
  record.uid = uid;
  return add(std::move(record));
}

AccountRecord& AccountTable::add(AccountRecord record) {
  AccountRecord& account = records_.emplace_back(std::move(record));
  const bool is_new = by_uid_.insert(&account).second;
  ZEF_CHECK(is_new);
  order_bytes_ += order_bytes_of(account);
  account.shares_owner = false;
  if (account.owner) link(account);
  recent_ = &account;
  return account;
}

void AccountTable::remove_newest(AccountRecord& account) {
  ZEF_CHECK(&account == &records_.back());
  if (account.owner) unlink(account);
  by_uid_.erase(&account);
  order_bytes_ -= order_bytes_of(account);
  recent_ = nullptr;
  records_.pop_back();
}

void AccountTable::remove_if(const std::function<bool(const AccountRecord&)>& goes) {
  by_owner_.clear();
  by_uid_ = decltype(by_uid_)();
  order_bytes_ = 0;
  recent_ = nullptr;
  std::deque<AccountRecord> before;
  before.swap(records_);
  std::vector<AccountRecord*> order;
  for (AccountRecord& account : before) order.push_back(&account);
  std::ranges::sort(order, {}, &AccountRecord::uid);
  for (AccountRecord* account : order)
    if (!goes(*account)) add(std::move(*account));
}

void AccountTable::set_owner(AccountRecord& account, const std::optional<PublicKey>& owner) {
  if (account.owner == owner) return;
  if (account.owner) unlink(account);
  account.owner = owner;
  if (account.owner) link(account);
}

// Any two accounts of one owner are both marked: the later one was inserted next to an account of that owner.
void AccountTable::link(AccountRecord& account) {
  const auto mark_shared = [&account](AccountRecord& neighbour) {
    if (neighbour.owner == account.owner) neighbour.shares_owner = account.shares_owner = true;
  };
  const auto [at, inserted] = by_owner_.insert(account);
  ZEF_CHECK(inserted);  // an account is linked at most once
  if (at != by_owner_.begin()) mark_shared(*std::prev(at));
  if (const auto next = std::next(at); next != by_owner_.end()) mark_shared(*next);
}

void AccountTable::unlink(AccountRecord& account) {
  ZEF_CHECK(account.owner.has_value());  // only accounts with an owner are in the tree
  by_owner_.erase(by_owner_.iterator_to(account));
  account.shares_owner = false;
}

const AccountRecord* AccountTable::next_owned(const PublicKey& owner, const std::optional<OwnedAccount>& after) const {
  const auto found = by_owner_.upper_bound(owner, [&after](const PublicKey& key, const AccountRecord& account) {
    return after ? precedes(key, after->magnitude, &after->account, account) : precedes(key, 0, nullptr, account);
  });
  return found != by_owner_.end() && found->owner == owner ? &*found : nullptr;
}

}  // namespace zef::shard
