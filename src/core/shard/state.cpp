#include "shard/state.h"

#include <algorithm>
#include <cstring>

#include "crypto/sha256.h"
#include "shard/received.h"

namespace zef::shard {

namespace {

// What the rules call the key of a credit (docs/reference/protocol.md, C3).
struct ReceivedKey {
  const Uid& sender;
  SequenceNumber sequence_number;
  const Uid& recipient;
  void encode(codec::Writer& writer) const {
    codec::write(writer, sender);
    codec::write(writer, sequence_number);
    codec::write(writer, recipient);
  }
};

// Writes the fields of an account on which validators must agree (I3).
void write_comparable(codec::Writer& writer, const AccountRecord& account) {
  codec::write(writer, account.owner);
  codec::write(writer, account.closed);
  codec::write(writer, account.balance);
  codec::write(writer, account.next);
  codec::write(writer, account.head);
  codec::write(writer, account.received);
}

}  // namespace

Fingerprint fingerprint_of(const Hash& request_hash) {
  Fingerprint result;
  std::memcpy(result.bytes.data(), request_hash.bytes.data(), Fingerprint::size);
  return result;
}

void ReceivedSet::add(const ReceivedEntry& entry) {
  const Hash hash =
      codec::with_encoding(ReceivedKey{entry.credit.sender, entry.credit.sequence_number, entry.recipient},
                           [](ByteView key) { return crypto::sha256(key, {}); });
  unsigned __int128 carry = 0;
  for (std::size_t i = 0; i < sum.size(); ++i) {
    std::uint64_t word;
    std::memcpy(&word, hash.bytes.data() + i * sizeof word, sizeof word);
    carry += static_cast<unsigned __int128>(sum[i]) + word;
    sum[i] = static_cast<std::uint64_t>(carry);
    carry >>= 64;
  }
  ++count;
}

void ReceivedSet::encode(codec::Writer& writer) const {
  for (const std::uint64_t word : sum) writer.fixed(word);
  writer.fixed(count);
}

ReceivedSet ReceivedSet::decode(codec::Reader& reader) {
  ReceivedSet result;
  for (std::uint64_t& word : result.sum) word = reader.fixed<std::uint64_t>();
  result.count = reader.fixed<std::uint64_t>();
  return result;
}

unsigned __int128 Shard::State::conserved_sum() const {
  const auto term = [](Balance value) { return static_cast<unsigned __int128>(value); };
  return term(totals.balances) + term(totals.caused) - term(totals.received) + term(totals.fees) -
         term(totals.fees_credited) + term(totals.burned);
}

void Shard::State::check_totals() const {
  const auto balances_add_up = [this] {
    auto sum = static_cast<unsigned __int128>(cold.balances);
    for (const AccountRecord& account : accounts) sum += static_cast<unsigned __int128>(account.balance);
    return sum == static_cast<unsigned __int128>(totals.balances);
  };
  ZEF_CHECK(totals.accounts == accounts.size() + cold.accounts);  // each account is either working or cold
  ZEF_COSTLY_CHECK(balances_add_up());                            // I4 is read from the running sum
  ZEF_COSTLY_CHECK(accounts.order_bytes() == accounts.count_order_bytes());
}

void Shard::State::mark_changed() {
  ZEF_CHECK(!handed_off);  // the recipient continues from the digest in the handover record
  changes.any = true;
}

void Shard::State::touch(AccountRecord& account) {
  mark_changed();
  account.active = true;
  if (std::exchange(account.changed, true)) return;
  changes.accounts.emplace_back(&account, &account == pinned.account ? 0 : account.next.value());
}

void Shard::State::touch(InstanceRecord& instance) {
  mark_changed();
  instance.active = true;
  if (std::exchange(instance.changed, true)) return;
  changes.instances.push_back(instance.terms().new_id);
}

void Shard::State::clear_changes() {
  for (const auto& [account, before] : changes.accounts) account->changed = false;
  for (const Uid& uid : changes.instances) find_instance(uid)->changed = false;
  changes = {};
}

AccountRecord& Shard::State::find_or_add(const Uid& uid) {
  if (AccountRecord* known = accounts.find(uid)) return *known;
  ++totals.accounts;
  return accounts.add(uid);
}

void AccountRecord::check_invariants() const {
  ZEF_CHECK(!closed || !owner);                       // C4: a closed account is never opened again
  ZEF_CHECK(!closed || balance == 0);                 // C4: credits to a tombstone are burned
  ZEF_CHECK(owner || closed || next.value() == 0);    // C2: nothing is executed before the account is opened
  ZEF_CHECK(executed.size() <= next.value());         // at most one fingerprint for each executed request
  ZEF_CHECK(next.value() == 0 || !executed.empty());  // T6: the newest request is never forgotten
  ZEF_CHECK(next.value() > 0 || stamp == 0);          // H1: only an execution stamps an account
  if (pending) {
    ZEF_CHECK(owner.has_value());  // R2: only an open account has a vote
    ZEF_CHECK(pending->request.account == uid);
    ZEF_CHECK(pending->request.sequence_number == next);  // R4: an execution clears the vote
  }
  if (rounds) {
    ZEF_CHECK(rounds->is_possible(uid, facts(), Epoch(epoch)));
    ZEF_CHECK(!pending || !rounds->lock);  // P2: a lock of this epoch voids the fast vote
  }
  if (epoch_entry) {
    ZEF_CHECK(epoch_entry->at <= next);   // a bound applies from the account's entry, never from a later request
    ZEF_CHECK(owner || bound().empty());  // E7 would execute a bound request on a tombstone
  }
}

// Grows in small steps: the spare capacity of millions of vectors would take much of a worker's memory.
void AccountRecord::remember(const Fingerprint& request) {
  constexpr std::size_t more = 16;
  if (executed.size() == executed.capacity() && executed.size() < proof_requests_max)
    executed.reserve(executed.size() + std::min(executed.size() + 1, more));
  executed.push_back(request);
}

void AccountRecord::forget_old_requests() {
  if (next.value() == 0) return;
  const std::uint64_t kept = (next.value() - 1) % proof_requests_max + 1;
  if (kept < executed.size())
    executed = std::vector<Fingerprint>(executed.end() - static_cast<std::ptrdiff_t>(kept), executed.end());
}

AccountState Shard::State::account_state(const AccountRecord& account) const {
  AccountState result;
  result.account = account.uid;
  result.owner = account.owner;
  result.balance = account.balance;
  result.next = account.next;
  result.head = account.head;
  result.closed = account.closed;
  // The commitment with the highest rank (P2).
  if (account.pending)
    result.pending = account.pending->hash;
  else if (const auto bound = account.bound_in_force(); !bound.empty())
    result.pending = hash_of(network->id, bound[0].request);
  else if (const Release* lock = account.highest_lock())
    result.pending = lock->attempt().request;
  result.received = account.received.count;
  return result;
}

void Shard::State::add_genesis_account(const Uid& uid, const GenesisAccount& genesis) {
  AccountRecord& account = find_or_add(uid);
  accounts.set_balance(account, genesis.balance.value());
  accounts.set_owner(account, genesis.owner);
  std::memcpy(account.head.bytes.data(), network->id.bytes.data(), Hash::size);
  totals.balances += account.balance;
}

Hash Shard::digest() const {
  const State& state = *state_;
  Bytes bytes;
  codec::Writer writer(bytes);
  codec::write(writer, state.id);
  codec::write(writer, state.network->id);
  codec::write(writer, totals());
  codec::write(writer, state.fees_queued);

  writer.fixed(std::uint64_t{state.accounts.size()});
  for (const AccountRecord* record : state.accounts.sorted()) {
    const AccountRecord& account = *record;
    codec::write(writer, account.uid);
    write_comparable(writer, account);
    codec::write(writer, account.pending != nullptr);
    if (account.pending) codec::write(writer, account.pending->request);
    // The following are written only if present, so that digests in epoch 0 match those of earlier releases.
    if (account.pending && account.pending->by_owner) codec::write(writer, *account.pending->by_owner);
    if (account.pending && account.pending->approved) codec::write(writer, *account.pending->approved);
    if (account.position() != OpeningPosition{}) codec::write(writer, account.position());
    if (account.epoch_entry) {
      codec::write(writer, account.epoch_entry->at);
      codec::write(writer, account.epoch_entry->bound);
      if (account.epoch_entry->named) codec::write(writer, account.epoch_entry->named);
    }
    if (account.pending && account.pending->start) codec::write(writer, *account.pending->start);
    if (account.rounds) codec::write(writer, *account.rounds);
    if (state.stamps_from) writer.fixed(account.stamp);
    codec::write(writer, account.executed);
    if (state.uses_tables) writer.fixed(account.listed);
  }
  writer.fixed(std::uint64_t{state.instances.size()});
  for (const Uid& uid : instances()) {
    codec::write(writer, uid);
    codec::write(writer, state.instances.at(uid).state());
    codec::write(writer, state.instances.at(uid).conflicted);
  }
  const std::vector<ShardId> destinations = state.outboxes.used().list();
  writer.fixed(std::uint64_t{destinations.size()});
  for (const ShardId destination : destinations) {
    const OutboxView outbox = state.outboxes.to(destination);
    codec::write(writer, destination);
    writer.fixed(outbox.first());
    writer.fixed(outbox.end());
    for (std::uint64_t index = outbox.first(); index < outbox.end(); ++index) {
      const WaitingEffect& waiting = outbox.at(index);
      codec::write(writer, waiting.effect);
      if (waiting.position != OpeningPosition{}) codec::write(writer, waiting.position);
      if (!waiting.position.window) codec::write(writer, waiting.position.window);
      if (waiting.proof) codec::write(writer, *waiting.proof);
    }
  }
  const auto watermarks = state.watermarks.list();
  writer.fixed(std::uint64_t{watermarks.size()});
  for (const auto& entry : watermarks) codec::write(writer, entry);
  writer.fixed(std::uint64_t{state.fee_totals.size()});
  for (const auto& entry : state.fee_totals) codec::write(writer, entry);
  writer.fixed(std::uint64_t{state.conflicts.size()});
  for (const auto& position : state.conflicts) codec::write(writer, position);
  for (const Balance fees : state.later_fees) codec::write(writer, fees);
  if (state.revised) codec::write(writer, state.revised);
  if (state.learned != first_epoch) codec::write(writer, state.learned);
  if (state.stamps_from) codec::write(writer, state.stamps_from);
  for (const auto& entry : state.owner_entries) codec::write(writer, entry);
  if (state.tables) codec::write(writer, *state.tables);
  return crypto::sha256(writer.written());
}

std::optional<Hash> Shard::account_digest(const Uid& uid) const {
  const AccountRecord* account = state_->find(uid);
  if (account == nullptr) return std::nullopt;
  Bytes bytes;
  codec::Writer writer(bytes);
  write_comparable(writer, *account);
  return crypto::sha256(writer.written());
}

}  // namespace zef::shard
