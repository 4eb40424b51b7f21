#include "shard/row_values.h"

#include "base/mutant.h"
#include "shard/snapshot.h"

namespace zef::shard {
namespace {

struct StoredVote {
  Request request;
  std::optional<BatchSignature> by_owner;
  codec::Rare<Certificate> start;
  codec::Rare<Approvals> approved;
  static constexpr auto fields =
      codec::fields<&StoredVote::request, &StoredVote::by_owner, &StoredVote::start, &StoredVote::approved>;
};

struct StoredAccount {
  std::optional<PublicKey> owner;
  bool closed = false;
  Balance balance = 0;
  SequenceNumber next;
  Hash head;
  ReceivedSet received;
  std::uint32_t epoch = 0;
  bool left = false;
  codec::Rare<StoredVote> vote;
  codec::Rare<EpochEntry> epoch_entry;
  static constexpr auto fields =
      codec::fields<&StoredAccount::owner, &StoredAccount::closed, &StoredAccount::balance, &StoredAccount::next,
                    &StoredAccount::head, &StoredAccount::received, &StoredAccount::epoch, &StoredAccount::left,
                    &StoredAccount::vote, &StoredAccount::epoch_entry>;
};

// Store format 5 has no rounds, so they follow the account only if it has any.
struct AccountValue {
  StoredAccount account;
  codec::Rare<Rounds> rounds;
  void encode(codec::Writer& writer) const {
    codec::write(writer, account);
    if (rounds) codec::write(writer, *rounds);
  }
  static AccountValue decode(codec::Reader& reader) {
    AccountValue value{codec::read<StoredAccount>(reader), {}};
    if (!reader.error() && !reader.rest().empty()) value.rounds = codec::read<Rounds>(reader);
    return value;
  }
};

template <class Stored>
struct RowValue {
  RowSummary summary;
  Stored stored;
  void encode(codec::Writer& writer) const {
    summary.encode(writer);
    codec::write(writer, stored);
  }
  static RowValue decode(codec::Reader& reader) { return {RowSummary::decode(reader), codec::read<Stored>(reader)}; }
};

RowSummary summary_of(const AccountRecord& account) {
  const std::uint64_t stamp = mutant("row_without_stamp") ? 0 : account.stamp;
  if (!account.owner) return {0, stamp};
  return {4 * (account.epoch + 1) + (account.has_open_vote() ? 2U : 0U) +
              (account.is_bound_in(Epoch(account.epoch)) ? 1U : 0U),
          stamp};
}

bool is_possible(const Uid& uid, const AccountValue& value) {
  const auto& [it, rounds] = value;
  if (rounds && (!rounds->is_possible(uid, {it.owner, it.balance, it.next, it.head}, Epoch(it.epoch)) ||
                 (rounds->lock && it.vote)))
    return false;
  if (it.closed ? it.owner || it.balance != 0 : !it.owner && it.next.value() != 0) return false;
  if (const auto& entry = it.epoch_entry) {
    if (!EpochEntry::is_possible(it.owner.has_value(), it.next, entry->at, entry->bound.size())) return false;
    if (entry->named && entry->named->size() > EpochEntry::orders_max) return false;
  }
  if (!it.vote) return true;
  const Request& request = it.vote->request;
  if (it.vote->start && !certifies_start_of(*it.vote->start, request)) return false;
  return it.owner && request.account == uid && request.sequence_number == it.next;
}

}  // namespace

Row row_of(const AccountRecord& account) {
  account.check_invariants();
  StoredAccount stored{account.owner,    account.closed, account.balance, account.next, account.head,
                       account.received, account.epoch,  account.left,    {},           {}};
  if (const Pending* vote = account.pending.get(); vote != nullptr && !mutant("row_without_vote"))
    stored.vote = StoredVote{vote->request, vote->by_owner, vote->start, vote->approved};
  if (account.epoch_entry) stored.epoch_entry = *account.epoch_entry;
  RowValue<AccountValue> value{summary_of(account), {std::move(stored), {}}};
  if (account.rounds && !mutant("row_without_rounds")) value.stored.rounds = *account.rounds;
  return {row_key({RowKind::account, &account.uid}), codec::encode(value)};
}

Row row_of(const InstanceRecord& instance) {
  return {row_key({RowKind::instance, &instance.terms().new_id}),
          codec::encode(RowValue<InstanceSnapshot>{{}, {instance.state(), instance.conflicted}})};
}

std::optional<AccountRecord> decode_account(const Network& network, const Uid& uid, ByteView value) {
  const auto decoded = codec::decode<RowValue<AccountValue>>(value);
  if (!decoded || !is_possible(uid, decoded->stored) || network.find(Epoch(decoded->stored.account.epoch)) == nullptr)
    return std::nullopt;
  const auto& [it, rounds] = decoded->stored;
  if (it.next.value() == 0 && decoded->summary.stamp != 0) return std::nullopt;
  AccountRecord account;
  account.uid = uid;
  account.owner = it.owner;
  account.closed = it.closed;
  account.balance = it.balance;
  account.next = it.next;
  account.stamp = decoded->summary.stamp;
  account.head = it.head;
  account.received = it.received;
  account.epoch = it.epoch;
  account.left = it.left;
  account.listed = account.wanted_listing();  // an account cools only when its owner entry is current
  if (it.next.value() > 0) account.executed = {fingerprint_of(it.head)};
  if (it.vote)
    account.pending =
        std::make_unique<Pending>(Pending{it.vote->request, hash_of(network.id, it.vote->request), std::nullopt,
                                          it.vote->by_owner, it.vote->start, it.vote->approved});
  if (rounds) account.rounds = std::make_unique<Rounds>(*rounds);
  if (it.epoch_entry) account.epoch_entry = std::make_unique<EpochEntry>(*it.epoch_entry);
  account.check_invariants();
  return account;
}

std::optional<InstanceRecord> decode_instance(const Uid& uid, ByteView value) {
  const auto decoded = codec::decode<RowValue<InstanceSnapshot>>(value);
  auto instance = decoded ? instance_from(decoded->stored) : std::nullopt;
  if (!instance || instance->terms().new_id != uid) return std::nullopt;
  return instance;
}

Result<AccountState> account_in(std::string_view key, ByteView value) {
  auto uid = uid_in(key);
  const auto decoded = codec::decode<RowValue<AccountValue>>(value);
  if (!uid || !decoded) return fail(ErrorKind::corrupt, "a table has an invalid account row");
  const StoredAccount& stored = decoded->stored.account;
  AccountState state;
  state.account = std::move(*uid);
  state.owner = stored.owner;
  state.closed = stored.closed;
  state.balance = stored.balance;
  state.next = stored.next;
  state.head = stored.head;
  state.received = stored.received.count;
  return state;
}

}  // namespace zef::shard
