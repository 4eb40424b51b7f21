// What a wallet's file records of its accounts.
#include "wallet/accounts.h"

#include <fmt/core.h>

#include <algorithm>

#include "client/quorum/proofs.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/fees.h"
#include "wallet/accounts/running_balance.h"

namespace zef::wallet {
namespace {

Result<void> add_group(WalletFile& file, AccountView& view) {
  ZEF_TRY_ASSIGN(auto& shared, file.group(view.chain.owner));
  if (!shared) return {};
  view.group = std::move(shared->group);
  view.members = std::move(shared->members);
  view.by_phrase = shared->by_phrase;
  if (!view.chain.closed) ZEF_TRY_SET(view.outvoted, file.is_outvoted(view.uid, view.chain.owner));
  ZEF_TRY_ASSIGN(auto& approved, file.approved(view.uid, view.chain.next));
  const auto open = std::ranges::find(approved, view.chain.head, &Request::previous);
  if (open != approved.end()) view.approved = std::move(*open);
  return {};
}

Result<AccountView> view_of(WalletFile& file, const Network& network, const StoredAccount& stored) {
  AccountView view{.uid = stored.chain.account,
                   .label = stored.label,
                   .public_key = stored.chain.owner,
                   .chain = stored.chain,
                   .owned = stored.has_key && !stored.chain.closed,
                   .announced = stored.announced,
                   .by_phrase = stored.by_phrase};
  if (!stored.has_key) ZEF_TRY(add_group(file, view));
  if (!stored.has_key && !view.group) {
    ZEF_TRY_ASSIGN(const auto& watched, file.read_setting(setting::watched(view.uid)));
    const auto group = codec::decode<Group>(from_hex(watched.value_or("")).value_or(Bytes()));
    view.watched = watched == stored.chain.owner.hex() || (group && group_key(*group) == stored.chain.owner);
  }
  ZEF_TRY_ASSIGN(auto& unfinished, file.unfinished(stored.chain.account));
  ZEF_TRY_ASSIGN(const auto& archived, file.read_setting(setting::archived(view.uid)));
  view.was_archived = archived.has_value();
  view.archived = archived && view.chain.balance < least_spendable(network, view.uid);
  ZEF_TRY_ASSIGN(auto& sequel, file.sequel(view.uid));
  if (sequel) view.pending = view.sequel = std::move(sequel->request);
  if (!unfinished) return view;
  view.pending = std::move(unfinished->request);
  if (const auto* lock = std::get_if<LockInto>(&view.pending->operation)) view.locked_into = lock->instance;
  return view;
}

HistoryEntry::TimeSource source_of(std::uint64_t at_ms, const Request* request) {
  const bool is_stated = request != nullptr && time_of(request->operation) == at_ms / 1000;
  return is_stated ? HistoryEntry::TimeSource::stated_by_payer : HistoryEntry::TimeSource::first_seen;
}

HistoryEntry entry_of(const Network& network, StoredRequest stored) {
  HistoryEntry entry;
  entry.at_ms = stored.at_ms;
  entry.time_source = stored.order ? HistoryEntry::TimeSource::signed_here : source_of(stored.at_ms, &stored.request);
  entry.sequence_number = stored.request.sequence_number;
  entry.confirmed = stored.state == RequestState::executed;
  entry.fee = fee_with_tag(fee_of(network, stored.request), stored.request.operation);
  entry.amount = amount_spent({.operation = without_tag(stored.request)}).value_or(Amount(0));
  entry.ids = payment_ids(stored.request);
  entry.request = std::move(stored.request);
  return entry;
}

// `request` is the sender's, or null if its certificate is damaged.
HistoryEntry entry_of(const StoredCredit& stored, const Request* request) {
  HistoryEntry entry;
  entry.kind = HistoryEntry::Kind::received;
  entry.at_ms = stored.at_ms;
  entry.time_source = source_of(stored.at_ms, request);
  entry.sequence_number = stored.credit.sequence_number;
  entry.sender = stored.credit.sender;
  entry.amount = stored.credit.amount;
  entry.payments = payments_of(request, stored.recipient);
  entry.ids = payment_ids(request, stored.recipient);
  if (request != nullptr) entry.stated_at = time_of(request->operation);
  return entry;
}

}  // namespace

Result<void> check_owner_key(const NewAccount& account) {
  const PublicKey& key = account.key.public_key();
  const bool fits = account.group
                        ? account.chain.owner == group_key(*account.group) && member_index(*account.group, key)
                        : account.chain.owner == key;
  if (fits && account.chain.account == account.uid) return {};
  return fail(ErrorKind::invalid_input,
              fmt::format("the key given for account {} is not the owner's key", account.uid.text()));
}

Result<std::vector<AccountView>> Accounts::all() {
  ZEF_TRY_ASSIGN(const auto& stored, file_.accounts());
  std::vector<AccountView> views;
  for (const StoredAccount& one : stored) ZEF_TRY_SET(views.emplace_back(), view_of(file_, drivers_.network(), one));
  return views;
}

Result<AccountView> Accounts::view(const Uid& uid) {
  ZEF_TRY_ASSIGN(const auto& stored, file_.account(uid));
  if (!stored) return std::unexpected(not_here(uid));
  return view_of(file_, drivers_.network(), *stored);
}

Result<std::vector<HistoryEntry>> Accounts::history(const Uid& uid, std::size_t limit, std::size_t skip) {
  ZEF_TRY(view(uid));
  ZEF_TRY_ASSIGN(auto& events, file_.events(uid, skip, limit));
  std::vector<HistoryEntry> entries;
  std::map<CreditId, std::size_t> credits;  // in this order, each proof is read once
  for (StoredEvent& event : events) {
    if (auto* request = std::get_if<StoredRequest>(&event)) {
      entries.push_back(entry_of(drivers_.network(), std::move(*request)));
      continue;
    }
    const ReceivedCredit& credit = std::get<StoredCredit>(event).credit;
    credits.emplace(CreditId(credit.sender, credit.sequence_number), entries.size());
    entries.emplace_back();
  }
  std::optional<Proof> proof;
  for (const auto& [id, index] : credits) {
    if (!proof || proof->account != id.first || vouched_request(*proof, id.second) == nullptr)
      proof = find_proof(id.first, id.second);
    entries[index] =
        entry_of(std::get<StoredCredit>(events[index]), proof ? vouched_request(*proof, id.second) : nullptr);
  }
  return entries;
}

Result<std::vector<HistoryEntry>> Accounts::statement(const Uid& uid, Balance opening) {
  constexpr std::size_t all_entries = std::size_t{1} << 40U;
  ZEF_TRY_ASSIGN(const auto& known, view(uid));
  ZEF_TRY_ASSIGN(auto& entries, history(uid, all_entries));
  return with_running_balance(std::move(entries), known.chain, opening);
}

std::optional<Proof> Accounts::find_proof(const Uid& uid, SequenceNumber at) { return file_.find_proof(uid, at); }

Result<void> Accounts::add(NewAccount account) {
  if (!keys_.is_unlocked()) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY(check_owner_key(account));
  ZEF_TRY(keys_.import_key(account.key));
  if (account.group) ZEF_TRY(file_.put_group(*account.group));
  account.chain.synced = false;  // the key comes from elsewhere: it may have signed already
  return file_.put_account(account.chain, account.label);
}

Result<void> Accounts::set_contact(const std::string& name, const std::optional<Uid>& account,
                                   std::optional<Customer> customer) {
  return file_.put_contact(name, account ? std::optional(Payee{*account, customer}) : std::nullopt);
}

Result<std::vector<Contact>> Accounts::contacts() { return file_.contacts(); }

Result<std::vector<Contact>> Accounts::ambiguous_labels() { return file_.ambiguous_labels(); }

Result<std::optional<Uid>> Accounts::find_account(const std::string& name) {
  ZEF_TRY_ASSIGN(auto& found, find_payee(name));
  if (!found) return std::nullopt;
  if (found->customer)
    return fail(ErrorKind::invalid_input, fmt::format("'{}' names a deposit address, which is not an account", name));
  return std::move(found->account);
}

Result<std::optional<Payee>> Accounts::find_payee(const std::string& name) {
  ZEF_TRY_ASSIGN(const auto& accounts, file_.accounts());
  ZEF_TRY_ASSIGN(const auto& contacts, file_.contacts());
  std::vector<Payee> found;
  for (const StoredAccount& one : accounts)
    if (one.label == name) found.push_back({one.chain.account});
  for (const Contact& one : contacts)
    if (one.name == name) found.push_back(one.payee());
  if (found.size() > 1)
    return fail(ErrorKind::invalid_input, fmt::format("accounts {} and {} are both named '{}'; use the account ID",
                                                      found[0].text(), found[1].text(), name));
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

Result<void> Accounts::set_label(const Uid& uid, std::string label) { return file_.set_label(uid, label); }

Result<void> Accounts::archive(const Uid& uid) {
  ZEF_TRY(view(uid));
  return file_.put_setting(setting::archived(uid), "yes");
}

Result<Bytes> Accounts::export_key(const Uid& uid, const crypto::SecretBytes& passphrase,
                                   crypto::SealParameters parameters) {
  if (!keys_.is_unlocked()) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY_ASSIGN(const auto& stored, file_.account(uid));
  if (!stored) return std::unexpected(not_here(uid));
  ZEF_TRY_ASSIGN(const auto& key, keys_.find_key(stored->chain.owner));
  if (!key)
    return fail(ErrorKind::not_found,
                fmt::format("account {} belongs to a key that is not in this wallet", uid.text()));
  return crypto::seal(*key, passphrase, parameters);
}

Result<std::vector<AccountView>> Accounts::lost_accounts() {
  ZEF_TRY_ASSIGN(auto& views, all());
  std::vector<AccountView> lost;
  for (AccountView& view : views) {
    if (view.is_ours()) continue;
    ZEF_TRY_ASSIGN(const bool is_lost, file_.is_lost(view.uid));
    if (is_lost) lost.push_back(std::move(view));
  }
  return lost;
}

Result<std::vector<Uid>> Accounts::exposed_accounts() {
  ZEF_TRY_ASSIGN(auto& views, all());
  std::vector<Uid> exposed;
  for (const AccountView& view : views) {
    if (!view.owned || !view.announced || view.by_phrase) continue;
    ZEF_TRY_ASSIGN(const bool is_retired, keys_.is_retired(view.chain.owner));
    if (is_retired) exposed.push_back(view.uid);
  }
  return exposed;
}

}  // namespace zef::wallet
