// The BCS encoding of a shard's state for checkpoints, full or incremental. Private to this module: use
// Shard::take_whole, take_changes and load.
//
// A snapshot holds everything that Shard::digest covers, so a loaded shard behaves like the original. Lists strictly
// ascend, so each state has exactly one full snapshot. Like the WAL, it omits this validator's signatures.
#pragma once

#include "shard/state.h"

namespace zef::shard {

inline constexpr std::uint16_t snapshot_version = 1;
// Of a shard that remembers the newest requests only: their fingerprints, and none before.
inline constexpr std::uint16_t snapshot_version_of_newest = 2;
// Followed by EpochPart: something in it epoch 0 of earlier releases does not have.
inline constexpr std::uint16_t snapshot_version_of_epochs = 3;
// Followed by EpochPart and RevisedPart: the shard has logged RulesRevised.
inline constexpr std::uint16_t snapshot_version_of_revised_rules = 4;
// Followed by EpochPart, RevisedPart and GroupPart: an account in it has a vote for a group order.
inline constexpr std::uint16_t snapshot_version_of_groups = 5;
// Followed by those three and TablePart: the shard has logged a record of store format 5.
inline constexpr std::uint16_t snapshot_version_of_tables = 6;
// Followed by those four and RoundsPart: an account in it has rounds.
inline constexpr std::uint16_t snapshot_version_of_rounds = 7;
// Followed by those five and the epoch of EpochLearned: the shard has logged that record.
inline constexpr std::uint16_t snapshot_version_of_learned_epoch = 8;
// Followed by those six and StampPart: the shard has logged StampsBegun.
inline constexpr std::uint16_t snapshot_version_of_stamps = 9;
inline constexpr std::uint16_t snapshot_version_max = snapshot_version_of_stamps;

struct AccountSnapshot {
  Uid uid;
  std::optional<PublicKey> owner;
  bool closed = false;
  Balance balance = 0;
  SequenceNumber next;
  Hash head;
  ReceivedSet received;
  std::optional<Request> pending;
  std::uint64_t executed_before = 0;      // requests in earlier snapshots, or forgotten
  std::vector<Fingerprint> fingerprints;  // of the requests at executed_before and after
  static constexpr auto fields =
      codec::fields<&AccountSnapshot::uid, &AccountSnapshot::owner, &AccountSnapshot::closed, &AccountSnapshot::balance,
                    &AccountSnapshot::next, &AccountSnapshot::head, &AccountSnapshot::received,
                    &AccountSnapshot::pending, &AccountSnapshot::executed_before, &AccountSnapshot::fingerprints>;
};

struct InstanceSnapshot {
  InstanceState state;  // its UID is in the request that started it
  bool conflicted = false;
  static constexpr auto fields = codec::fields<&InstanceSnapshot::state, &InstanceSnapshot::conflicted>;
};

// Empty if no history can have produced it.
[[nodiscard]] std::optional<InstanceRecord> instance_from(const InstanceSnapshot& snapshot);

// One queue, with all that waits in it.
struct OutboxSnapshot {
  ShardId destination;
  std::uint64_t first = 0;
  std::vector<SentEffect> effects;  // CertifiedEffect::proof: index into ShardSnapshot::proofs
  static constexpr auto fields =
      codec::fields<&OutboxSnapshot::destination, &OutboxSnapshot::first, &OutboxSnapshot::effects>;
};

struct ShardSnapshot {
  std::uint16_t version = snapshot_version;
  bool whole = true;
  NetworkId network;
  ShardId shard;
  Totals totals;
  Balance fees_queued = 0;
  std::vector<AccountSnapshot> accounts;
  std::vector<InstanceSnapshot> instances;
  std::vector<Proof> proofs;
  std::vector<OutboxSnapshot> outboxes;
  std::vector<std::pair<ShardId, std::uint64_t>> watermarks;
  std::vector<std::pair<std::pair<Uid, ShardId>, Balance>> fee_totals;  // all, always: few shards have any
  std::vector<std::pair<Uid, SequenceNumber>> conflicts;                // all, always
  static constexpr auto fields =
      codec::fields<&ShardSnapshot::version, &ShardSnapshot::whole, &ShardSnapshot::network, &ShardSnapshot::shard,
                    &ShardSnapshot::totals, &ShardSnapshot::fees_queued, &ShardSnapshot::accounts,
                    &ShardSnapshot::instances, &ShardSnapshot::proofs, &ShardSnapshot::outboxes,
                    &ShardSnapshot::watermarks, &ShardSnapshot::fee_totals, &ShardSnapshot::conflicts>;
};

// What accounts have beside AccountSnapshot (docs/reference/epoch-rules.md); those without any of it are left out.
struct AccountInEpoch {
  std::uint32_t account = 0;  // its index in ShardSnapshot::accounts
  OpeningPosition position;
  std::optional<BatchSignature> pending;  // the owner's
  std::optional<std::pair<SequenceNumber, std::vector<RequestOrder>>> epoch_entry;
  static constexpr auto fields = codec::fields<&AccountInEpoch::account, &AccountInEpoch::position,
                                               &AccountInEpoch::pending, &AccountInEpoch::epoch_entry>;
};
struct EpochPart {
  bool of_newest = false;  // as snapshot_version_of_newest
  std::vector<Balance> fees;
  std::vector<AccountInEpoch> accounts;  // ascending
  static constexpr auto fields = codec::fields<&EpochPart::of_newest, &EpochPart::fees, &EpochPart::accounts>;
};

// What accounts keep under the revised rules; those without any of it are left out.
struct RevisedAccount {
  std::uint32_t account = 0;                                // its index in ShardSnapshot::accounts
  std::optional<codec::Bounded<RequestOrder, 0, 2>> named;  // EpochEntry::named
  codec::Rare<Certificate> start;                           // Pending::start
  static constexpr auto fields =
      codec::fields<&RevisedAccount::account, &RevisedAccount::named, &RevisedAccount::start>;
};
using RevisedPart = std::vector<RevisedAccount>;  // ascending

// Pending::approved, for the accounts that have it.
struct AccountApprovals {
  std::uint32_t account = 0;  // its index in ShardSnapshot::accounts
  Approvals approved;
  static constexpr auto fields = codec::fields<&AccountApprovals::account, &AccountApprovals::approved>;
};
using GroupPart = std::vector<AccountApprovals>;  // ascending

// A counter for each shard, or none at all, as a sequence of ULEB128. 0: unused, or listed in ShardSnapshot.
struct DenseCounters {
  std::vector<std::uint32_t> values;
  void encode(codec::Writer& writer) const;
  static DenseCounters decode(codec::Reader& reader);
};

struct TablePart {
  bool revised = false;  // the shard has logged RulesRevised
  ColdTotals cold;
  Bytes listed;  // AccountRecord::listed, for each of ShardSnapshot::accounts
  std::vector<std::pair<std::string, bool>> owner_entries;
  // The rest is empty unless the snapshot is full. Owner entries connect all pairs of shards, hence the dense counters.
  Bytes tables;  // a TableList, if the shard has cooled
  DenseCounters watermarks;
  DenseCounters idle_outboxes;
  static constexpr auto fields =
      codec::fields<&TablePart::revised, &TablePart::cold, &TablePart::listed, &TablePart::owner_entries,
                    &TablePart::tables, &TablePart::watermarks, &TablePart::idle_outboxes>;
};

// AccountRecord::rounds, for the accounts that have any.
struct AccountRounds {
  std::uint32_t account = 0;  // its index in ShardSnapshot::accounts
  Rounds rounds;
  static constexpr auto fields = codec::fields<&AccountRounds::account, &AccountRounds::rounds>;
};
using RoundsPart = std::vector<AccountRounds>;  // ascending

struct StampPart {
  std::uint64_t from = 0;             // State::stamps_from
  std::vector<std::uint64_t> stamps;  // for each of ShardSnapshot::accounts
  static constexpr auto fields = codec::fields<&StampPart::from, &StampPart::stamps>;
};

// A snapshot of any version. Only the parts that `shard.version` has are encoded.
struct VersionedSnapshot {
  ShardSnapshot shard;
  EpochPart epochs;
  RevisedPart revised;
  GroupPart groups;
  TablePart tables;
  RoundsPart rounds;
  Epoch learned = first_epoch;
  StampPart stamps;
  void encode(codec::Writer& writer) const;
  static VersionedSnapshot decode(codec::Reader& reader);
};

}  // namespace zef::shard
