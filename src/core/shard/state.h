// A shard's in-memory state. Private to this module: use shard/shard.h.
//
// The apply_... members change the state and cannot fail, because both live handling and replay validate first. They
// assert what both paths have validated. Nothing else changes the state, except signatures attached to votes, which no
// record or digest covers.
//
// Totals are kept as running sums, so I4 can be read at any moment without a scan.
#pragma once

#include <map>
#include <memory>
#include <numeric>
#include <set>
#include <span>
#include <unordered_map>

#include "shard/account_table.h"
#include "shard/outbox.h"
#include "shard/recent_stamps.h"
#include "shard/shard.h"

namespace zef::shard {

// A protocol instance (L4). Everything but the time is durable.
struct InstanceRecord {
  Request start;
  Round round;
  std::optional<Decision> voted;  // PreCommit, in this round
  std::optional<Certificate> lock;
  std::vector<std::optional<Certificate>> shown;  // Lock certificates, by participant index
  std::optional<Certificate> decided;
  bool conflicted = false;  // evidence of a second decision is in the WAL
  bool changed = false;     // since the last checkpoint, so it is listed in Changes
  bool active = false;      // changed in this cooling period; not stored
  // When the round was entered. Empty until this process gets its first message, as timers restart (L5).
  std::optional<MonotonicTime> entered;
  // The last Timeout certificate that advanced `round`. Not stored: it only helps validators that lag (L5).
  codec::Rare<Certificate> timeout;

  explicit InstanceRecord(Request request);
  [[nodiscard]] const StartInstance& terms() const { return started_by(start); }
  [[nodiscard]] InstanceState state() const;
};

// What the rules say about a proof, before anything is done.
struct AlreadyDone {
  bool forgotten = false;  // too old to compare: a different request may have been executed
};
struct Conflict {
  SequenceNumber at;
};
struct Executable {
  AccountRecord* account;
  std::size_t from;  // the first request that is new
};
using Admissibility = std::variant<Refusal, AlreadyDone, Conflict, Executable>;

using OwnerEntries = std::map<std::string, bool>;  // by owner_key(); false: removed

// The accounts that are only in tables.
struct ColdTotals {
  std::uint64_t accounts = 0;
  Balance balances = 0;
  void add(const AccountRecord& account) {
    ++accounts;
    balances += account.balance;
  }
  static constexpr auto fields = codec::fields<&ColdTotals::accounts, &ColdTotals::balances>;
};

// The cold row that is visible for one message, and the record that was decoded from it (Shard::pin_row).
struct PinnedRow {
  const Row* row = nullptr;
  AccountRecord* account = nullptr;
  InstanceRecord* instance = nullptr;
};

// What has changed since the last checkpoint was taken or loaded, for the next one (snapshot.cpp). The outboxes track
// their own changes.
struct Changes {
  bool any = false;
  std::vector<std::pair<AccountRecord*, std::uint64_t>> accounts;  // each once, and how many requests it had executed
  std::vector<Uid> instances;                                      // each once
  std::vector<const OwnerEntries::value_type*> owner_entries;      // may repeat
  ShardSet watermarks;
  bool cooled = false;
};

struct Shard::State {
  State(ShardId shard, const Network& shard_network) : id(shard), network(&shard_network) {}

  ShardId id;
  const Network* network;

  AccountTable accounts;
  std::unordered_map<Uid, InstanceRecord> instances;
  Outboxes outboxes;
  ShardNumbers<std::uint64_t> watermarks;                 // by source: the next index expected
  std::map<std::pair<Uid, ShardId>, Balance> fee_totals;  // by reward account and source: the highest total seen
  std::set<std::pair<Uid, SequenceNumber>> conflicts;     // C5: where equivocation was recorded
  Balance fees_queued = 0;                                // of totals.fees, what queue_fee_totals has sent
  bool forgets = false;                                   // old requests
  bool handed_off = false;                                // only Adopted may follow; not part of the digest
  bool revised = false;                                   // RulesRevised is in the log
  Epoch learned = first_epoch;                            // H10: the newest one that the shard has logged
  std::optional<std::uint64_t> stamps_from;               // totals.executed at StampsBegun
  RecentStamps recent;                                    // derived, and not part of the digest
  std::vector<Balance> later_fees;                        // of totals.fees, those of the epochs from 1 on (E10)
  Totals totals;                                          // of this shard; effects_waiting is outboxes.waiting()
  Changes changes;
  bool uses_tables = false;  // it has logged a record of store format 5 or later
  Tables tables;
  ColdTotals cold;
  OwnerEntries owner_entries;  // the working ones
  PinnedRow pinned;

  [[nodiscard]] Balance fees_of(std::size_t epoch) const {
    return epoch > 0 ? later_fees[epoch - 1]
                     : std::accumulate(later_fees.begin(), later_fees.end(), totals.fees, std::minus<>());
  }
  // Whether that committee's keys may have leaked, because two later epochs have begun.
  [[nodiscard]] bool is_over(Epoch epoch) const { return network->newest().epoch.value() > epoch.value() + 1; }
  // E3, H10: whether the account gets no further vote in its epoch.
  [[nodiscard]] bool has_left(const AccountRecord& account) const;
  // H11: whether the account has an empty standing for this later epoch, without entering it.
  [[nodiscard]] bool skips(const AccountRecord& account, Epoch later) const;
  [[nodiscard]] const AccountRecord* find(const Uid& uid) const { return accounts.find(uid); }
  [[nodiscard]] AccountRecord* find(const Uid& uid) { return accounts.find(uid); }
  AccountRecord& find_or_add(const Uid& uid);
  [[nodiscard]] AccountState account_state(const AccountRecord& account) const;
  // This shard's part of the sum in I4. It wraps around, as stored totals may have any value.
  [[nodiscard]] unsigned __int128 conserved_sum() const;
  // Asserts that the running totals match the working and cold accounts.
  void check_totals() const;

  // Rules R1 to R4, apart from the signature and the account's epoch. On success, the account.
  [[nodiscard]] RuleResult<AccountRecord*> check_at_next(const RequestOrder& order);
  // Rules R1 to R5, R3 for the key only. On success the account, whose pending request, if there is one, is this very
  // request.
  [[nodiscard]] RuleResult<AccountRecord*> check_order(const RequestOrder& order);
  // Whether a fast order for this request may get a new vote (E3, E5, E6, P5).
  [[nodiscard]] RuleResult<> check_fast_vote(const AccountRecord& account, const Request& request) const;
  // E3, E6, H10: fails with WrongEpoch unless the account has not left its epoch, and the request is of that epoch or
  // within the late window. Another validator's window may differ, so a certificate of this epoch sets `is_certified`.
  [[nodiscard]] RuleResult<> check_epoch(const AccountRecord& account, const Request& request,
                                         bool is_certified = false) const;
  // R6 and L2 with this balance. The caller verifies the order's proof.
  [[nodiscard]] RuleResult<> check_content(const AccountRecord& account, const RequestOrder& order,
                                           Balance balance) const;
  [[nodiscard]] ShardOutput narrow(AccountRecord& account, const VerifiedStandings& standings);  // E12
  // E7: certificates of earlier epochs than this one are judged as old ones.
  [[nodiscard]] Epoch trusted_from(const AccountRecord& account) const;
  // Applies C1, C2, C5 and E7 to a proof's requests. `certified` is the epoch of the committee that certified them.
  [[nodiscard]] Admissibility judge(const Uid& uid, std::span<const VerifiedProof::Item> items, Epoch certified);

  void add_genesis_account(const Uid& uid, const GenesisAccount& genesis);
  void apply_vote(AccountRecord& account, const Request& request, const Hash& hash,
                  std::optional<BatchSignature> by_owner = {});
  void apply_group_vote(AccountRecord& account, const GroupVoted& record, const Hash& hash);
  // Logs and applies a new vote, with the signature or the approvals of its order.
  void record_vote(AccountRecord& account, const VerifiedOrder& order, ShardOutput& outcome);
  void apply_preparation(AccountRecord& account, const AttemptPrepared& record);
  void apply_lock(AccountRecord& account, const LockTaken& record);
  void apply_inheritance(AccountRecord& account, const LockInherited& record);
  // Logs and applies RulesRevised before the first record that needs those rules.
  void revise_rules(ShardOutput& outcome);
  void apply_revision();
  void apply_stamping();
  void apply_kept_start(const StartKept& record, AccountRecord& account);
  void apply_narrowing(const Narrowed& record, AccountRecord& account);
  void apply_leaving(AccountRecord& account);
  void apply_learning(Epoch epoch);
  void apply_epoch_entry(AccountRecord& account, Epoch epoch, std::vector<RequestOrder> bound);
  void apply_execution(AccountRecord& account, const std::shared_ptr<const Proof>& proof,
                       std::span<const VerifiedProof::Item> items);
  void apply_effects(ShardId source, std::uint64_t first, std::span<const Effect> effects);
  void apply_acknowledgement(ShardId destination, std::uint64_t up_to);
  void apply_fee_totals();
  bool note_equivocation(const Uid& account, SequenceNumber at);  // returns whether the evidence is new
  // L6: logs the verified certificate as evidence if it contradicts the instance's decision.
  void check_equivocation(const InstanceRecord& instance, const Certificate& shown, ShardOutput& outcome);
  void apply_conflict(const Uid& account, SequenceNumber at);
  void apply_start(const Request& start);  // the first one counts
  void apply_instance_change(const InstanceChanged& change);
  void apply_instance_conflict(const Uid& instance);
  bool apply_indexing();  // false: there was nothing to do
  void apply_listings(const ListingsReceived& record);
  [[nodiscard]] bool apply_cooling(const Cooled& record);  // false: the record is invalid, and nothing has changed
  void clear_changes();
  [[nodiscard]] bool is_working(RowId row) const;
  [[nodiscard]] std::vector<Uid> sorted_instances() const;
  void mark_changed();
  void touch(AccountRecord& account);
  void touch(InstanceRecord& instance);
  [[nodiscard]] auto* find_instance(this auto& self, const Uid& uid) {
    const auto found = self.instances.find(uid);
    return found == self.instances.end() ? nullptr : &found->second;
  }

 private:
  [[nodiscard]] static Admissibility judge_old(AccountRecord& account, std::span<const VerifiedProof::Item> items);
  [[nodiscard]] OpeningPosition position_of_child(const AccountRecord& parent, const Request& request) const;  // E8
  void apply_request(AccountRecord& account, const std::shared_ptr<const Proof>& proof, const VerifiedProof::Item& item,
                     const OpeningPosition& position);
  void apply_effect(ShardId source, const Effect& effect);
  void credit(AccountRecord& account, Balance amount);
  void advance_watermark(ShardId source, std::uint64_t first, std::size_t count);
  void update_listing(AccountRecord& account, std::uint8_t wanted);
};

// Whether this is the instance's PreCommit or Commit certificate.
template <class Agreement>
[[nodiscard]] bool is_of(const Certificate& certificate, const Uid& instance) {
  const auto* value = std::get_if<Agreement>(&certificate.value.kind);
  return value != nullptr && value->proposal.instance == instance;
}

[[nodiscard]] inline const Decision& committed_decision(const Certificate& commit) {
  return std::get<Commit>(commit.value.kind).proposal.decision;
}

// P3, condition 2: whether the attempt may get this validator's one Prepare vote of its round.
[[nodiscard]] bool is_round_free(const AccountRecord& account, const Attempt& attempt);
// P4: whether a release with this certificate changes the account's lock.
[[nodiscard]] bool replaces_lock(const AccountRecord& account, const RoundVote& certified);
// The refusal that shows an owner what this validator is committed to.
[[nodiscard]] Contended contention_at(const AccountRecord& account);

// Whether the certified request itself starts the instance that this request locks its account into.
[[nodiscard]] bool certifies_start_of(const Certificate& certificate, const Request& lock);

// Why no batch or record may carry this effect to this shard. Empty if the effect is valid.
[[nodiscard]] std::optional<std::string> effect_problem(const Network& network, ShardId destination,
                                                        const Effect& effect);

}  // namespace zef::shard
