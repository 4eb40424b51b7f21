#include "audit/accounts.h"

#include <algorithm>

#include "audit/verdict.h"

namespace zef::audit {

using namespace protocol;

// Each change is a round, so those that are kept reach back beyond every head that can give a clean verdict.
void View::note_change(std::uint64_t head) {
  if (!changes.empty() && changes.back().first == head) return;
  if (changes.size() > clean_age_max) changes.erase(changes.begin());
  changes.emplace_back(head, counters());
}

std::uint64_t View::head_of_request(std::uint64_t number) const {
  std::uint64_t found = 1;
  for (const auto& [head, before] : changes)
    if (before.requests <= number) found = head;
  return found;
}

const View* AccountRecord::view_of(SourceId source) const {
  const auto found = std::ranges::find(views, source, &View::source);
  return found == views.end() ? nullptr : &*found;
}

Accounts::Accounts(StateFile& file, const Genesis& genesis, const Network& network)
    : genesis_(genesis),
      network_(network),
      records_(file, "account"),
      facts_(file, "fact"),
      receipts_(file, "receipt") {}

bool Accounts::is_genesis(const Uid& uid) const {
  return uid.depth() == 1 && uid.parts()[0] < genesis_.accounts.size();
}

Balance Accounts::genesis_balance(const Uid& uid) const {
  return is_genesis(uid) ? genesis_.accounts[uid.parts()[0]].balance.value() : 0;
}

AccountRecord Accounts::load(const AccountKey& key) {
  auto record = records_.get(key_of(key));
  if (!record) {
    record.emplace().income = genesis_balance(key.account);
    if (is_genesis(key.account))
      record->opening = {Hash{network_.id.bytes}, genesis_.accounts[key.account.parts()[0]].owner};
  }
  record->key = key;
  return std::move(*record);
}

void Accounts::store(AccountRecord& record) {
  for (View& view : record.views) {
    const bool differs = view.row && *view.row != Counters{record.accepted(), record.credits};
    if (std::exchange(view.superseded, differs) != differs)
      differs ? ++superseded_[view.source] : --superseded_[view.source];
  }
  records_.put(key_of(record.key), record);
}

std::optional<AccountRecord> Accounts::above(ByteView key) {
  auto row = records_.above(key);
  if (!row) return std::nullopt;
  row->value.key = KeyReader(row->key).account_key();
  return std::move(row->value);
}

void Accounts::append(AccountRecord& record, const Fact& fact) {
  facts_.append(0, record.key, record.facts, fact);
  record.last = fact.after;
}

const Fact& Accounts::fact(const AccountRecord& record, std::uint64_t number) {
  return facts_.at(0, record.key, record.facts, number);
}

Totals Accounts::totals_after(const AccountRecord& record, std::uint64_t requests) {
  if (requests == record.facts.size) return record.last;
  return requests == 0 ? Totals() : fact(record, requests - 1).after;
}

std::optional<PublicKey> Accounts::changed_owner(const AccountRecord& record, const Totals& totals) {
  if (totals.owner_changed == 0) return std::nullopt;
  const auto* change = std::get_if<ChangeOwner>(&fact(record, totals.owner_changed - 1).operation);
  return change == nullptr ? PublicKey() : change->new_owner;  // nullptr only if the file has failed
}

void Accounts::append(const AccountKey& key, View& view, const ReceivedCredit& credit) {
  view.credited += credit.amount.value();
  receipts_.append(view.source, key, view.receipts, {credit, view.credited});
}

const Receipt& Accounts::receipt(const AccountKey& key, const View& view, std::uint64_t arrival) {
  return receipts_.at(view.source, key, view.receipts, arrival);
}

Balance Accounts::credited_after(const AccountKey& key, const View& view, std::uint64_t credits) {
  if (credits == view.receipts.size) return view.credited;
  return credits == 0 ? 0 : receipt(key, view, credits - 1).total;
}

bool Accounts::has_ended(const AccountRecord& record) {
  if (record.last.closed || record.opening) return record.last.closed;
  const auto parent = record.key.account.parent();
  if (!parent) return true;
  const AccountRecord creator = load(account_key_of(*parent));
  const std::uint64_t number = record.key.account.parts().back();
  if (number >= creator.facts.size) return has_ended(creator);
  return !std::holds_alternative<OpenAccount>(fact(creator, number).operation);
}

}  // namespace zef::audit
