// One shard of a validator: the accounts whose UIDs hash to it, their effects for other shards (outboxes), and the
// effect watermarks. Pure: it turns a message into an outcome, and never sends, sleeps or writes.
//
// Thread rule: one thread owns a shard. Everything is checked first, then the record is made and applied; live handling
// and replay go through the same apply(), so a replayed shard is the same, bit for bit. The caller must make the
// outcome's records durable before anything of the outcome leaves (R7, output commit).
#pragma once

#include <map>
#include <memory>

#include "base/executor.h"
#include "base/result.h"
#include "protocol/request_rules.h"
#include "protocol/verification.h"
#include "shard/by_shard.h"
#include "shard/records.h"
#include "shard/table_list.h"

namespace zef::shard {

// A vote still to be signed. The worker signs a tick's votes together and returns each signature through
// Shard::attach_signature, so that a repeated request gets the identical vote.
struct VoteToSign {
  Value value;
  std::optional<Hash> leaf = {};  // the value's signing leaf, where it is known already
  Hash request = {};              // of Confirm and Lock: the request's hash
};

// A standing and the lock that it names (P6).
struct StandingToSign {
  Standing standing;
  codec::Shared<Release> lock;
  [[nodiscard]] LockedStanding to_sign() const { return {standing, lock->certificate.vote}; }
};

struct ShardOutput {
  // monostate      The call is complete, and needs no response (effects, acknowledgements).
  // Refusal        The message was refused. Only two refusals have records: ConflictingCertificate logs the evidence
  //                (C5), and InstanceRefused logs the certificates that the message carried.
  // VoteToSign     A vote that the worker must sign.
  // Vote           An earlier vote, with its signature.
  // AccountState   The account after an execution, whether new or repeated. The worker signs it.
  // InstanceState  The instance after it has accepted a certificate.
  // Standing       The standing of an account that has left its epoch. The worker signs it, like the next two.
  // StandingToSign The standing of an account with a lock.
  // RoundVote      A Prepare or Accept vote.
  std::variant<std::monostate, Refusal, VoteToSign, Vote, AccountState, InstanceState, Standing, StandingToSign,
               RoundVote>
      answer;
  std::vector<Record> records;
  SequenceNumber executed_from = {};  // of an Executed record: the first request that was new
  bool forgotten = false;             // the proof is of old requests that this shard cannot compare (C5)
  // The same, and retired keys may have forged its certificate: the AccountState may leave only once the history shows
  // that the proof's last request was executed (C1).
  bool unconfirmed = false;
};

// An effect of the outbox, as the worker needs it to build an EffectBatch.
struct OutgoingEffect {
  std::uint64_t index = 0;
  QueuedEffect effect;                 // CertifiedEffect::proof is not filled in
  std::shared_ptr<const Proof> proof;  // of the certified effect; nullptr for other effects
  OpeningPosition position = {};
};

class CausedEffects;
class Shard;

// A batch of effects whose proofs were verified and whose effects were derived from them.
class VerifiedEffects {
 public:
  // Fails with InvalidCertificate if an effect names a proof, sequence number or ordinal that does not exist, a sender
  // or target of another shard than the batch says, or a fee total of no reward account. `proofs` are the verified
  // proofs of batch.proofs, in order. `learned` is at least the source's Shard::learned(); WrongEpoch if it is unknown.
  static RuleResult<VerifiedEffects> derive(const Network& network, const EffectBatch& batch,
                                            const std::vector<VerifiedProof>& proofs, Epoch learned = first_epoch);
  // Returns up to `limit` effects below the index `end`, from a shard's outbox for another shard of the same worker.
  // Their proofs were verified before they were executed. Stops early once `caused` has derived `derived_at_once_max`
  // effects, but returns at least one if any waits. The caller must not drop effects from an outbox while it uses
  // `caused`.
  static VerifiedEffects of_neighbour(const Shard& source, ShardId destination, std::uint64_t end, std::size_t limit,
                                      CausedEffects& caused);
  static constexpr std::size_t derived_at_once_max = std::size_t{1} << 16;
  [[nodiscard]] ShardId source() const { return source_; }
  [[nodiscard]] ShardId destination() const { return destination_; }
  [[nodiscard]] std::uint64_t first() const { return first_; }
  [[nodiscard]] std::uint64_t end() const { return first_ + effects_.size() + listings_.size(); }
  [[nodiscard]] const std::vector<Effect>& effects() const { return effects_; }  // all but the owner entries

 private:
  friend class Shard;
  VerifiedEffects() = default;
  ShardId source_;
  ShardId destination_;
  Epoch learned_ = first_epoch;
  std::uint64_t first_ = 0;
  std::vector<Effect> effects_;
  std::vector<std::pair<std::uint64_t, Listed>> listings_;  // with their indexes
};

// The row that must be known before the effect is applied.
[[nodiscard]] inline RowId row_needed_by(const Effect& effect) {
  return {std::holds_alternative<Start>(effect) ? RowKind::instance : RowKind::account, &target_of(effect)};
}

// The table list in a full snapshot. Errors: corrupt.
[[nodiscard]] Result<Tables> tables_in_snapshot(ByteView snapshot);

// For each of the 1024 shards, the indexes of its genesis accounts, ascending: one pass over a genesis of millions.
[[nodiscard]] std::vector<std::vector<std::uint64_t>> genesis_by_shard(const Genesis& genesis);

class Shard {
 public:
  // The network must outlive the shard.
  Shard(ShardId id, const Network& network);
  ~Shard();
  Shard(Shard&&) noexcept;
  Shard& operator=(Shard&&) noexcept;

  [[nodiscard]] ShardId id() const;

  // Genesis accounts of this shard, by their index (genesis_by_shard); on a new shard only, before anything else. Not a
  // record: it follows from the network.
  void apply_genesis(const Genesis& genesis, const std::vector<std::uint64_t>& indexes);

  // Returns a response that needs no signature check (R1 to R5, C1, C2). Empty if the caller must verify the message
  // and call handle() or execute(). Changes nothing, and costs only lookups. It never reports that another request is
  // pending, because that refusal discloses the request.
  [[nodiscard]] std::optional<std::variant<Refusal, VoteToSign, Vote>> look_up(const RequestOrder& order) const;
  [[nodiscard]] std::optional<std::variant<Refusal, AccountState>> look_up(const Proof& proof) const;

  // The same for an attempt or a release (R1 to R4).
  [[nodiscard]] std::optional<Refusal> look_up(const RoundOrder& order) const;

  // Whether the order could get a vote if its proof is valid, as far as what is pending and the funds go: else the
  // proof need not be verified (R6: it is checked last).
  [[nodiscard]] bool affordable(const RequestOrder& order) const;
  // Of a message to an instance: unknown here and no proof of its start, or decided (rules L).
  [[nodiscard]] std::optional<Refusal> look_up(const InstanceMessage& message) const;

  [[nodiscard]] ShardOutput handle(const VerifiedOrder& order);                                  // rules R
  [[nodiscard]] ShardOutput execute(const VerifiedProof& proof, const Reliance& reliance = {});  // rules C, E11
  // Rules P. `now` only limits the rate of rounds (P8).
  [[nodiscard]] ShardOutput handle(const VerifiedAttempt& attempt, WallTime now);
  [[nodiscard]] ShardOutput handle(const VerifiedRelease& release, WallTime now);
  // Rules L. `now` only times rounds (L5).
  [[nodiscard]] ShardOutput handle(const VerifiedInstanceMessage& message, MonotonicTime now);
  // H10: ends the voting of all accounts in the epochs before this known one. Makes a record if the epoch is new here.
  // Needs store format 6.
  [[nodiscard]] ShardOutput learn(Epoch epoch);
  [[nodiscard]] Epoch learned() const;
  // E3, H11: ends the account's voting in this epoch, and returns its standing. Only the first call can make a record.
  // `aborted`: of a valid certificate, the decision of the instance into which the account is locked.
  [[nodiscard]] ShardOutput leave(const Uid& account, Epoch epoch, const Commit* aborted = nullptr);
  // E4, E5: moves the account into the epoch after that of the standings, unless it is further. E12: if it is already
  // there with a bound, the standings narrow that bound.
  [[nodiscard]] ShardOutput enter(const VerifiedStandings& standings);
  // The response to AskPending (S4): the account's lock, or else the order of its fast vote or bound. It includes the
  // start of a LockInto's instance if that was kept. NotFound: there is none at that number, or the query is not signed
  // by the owner or a member.
  [[nodiscard]] protocol::Answer pending_order(const AskPending& query, crypto::RootCache& cache) const;
  // The earliest epoch of its next vote, by its own record; 0 if unknown.
  [[nodiscard]] Epoch votes_in(const Uid& account) const;
  [[nodiscard]] bool has_left(const Uid& account) const;  // its epoch, possibly with the whole shard (H10)
  // Up to `limit` open accounts that are in an earlier epoch, ascending.
  [[nodiscard]] std::vector<Uid> behind(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const;
  // H12: the earliest epoch in which the sweep of `epoch` leaves accounts that have no vote, lock or bound.
  [[nodiscard]] Epoch idle_from(Epoch epoch) const;
  // The accounts of behind() that the sweep of this epoch must migrate.
  [[nodiscard]] std::vector<Uid> unswept(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const;
  // Up to `limit` accounts that are in this epoch with a bound or an inherited lock; ascending.
  [[nodiscard]] std::vector<Uid> bound_in(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const;
  // Applies the new effects. Indexes below the watermark are skipped. A batch after a gap is ignored, and will be
  // resent. Makes at most one record, so a batch that mixes owner entries with other effects takes several calls. The
  // record of learn() may precede that one.
  [[nodiscard]] ShardOutput receive(const VerifiedEffects& effects);
  // receive() will be called soon with effects of this shard: fetches what it looks at first.
  void expect(ShardId source) const;
  // The destination durably applied everything below up_to. Refused if so much was never sent.
  [[nodiscard]] ShardOutput acknowledge(ShardId destination, std::uint64_t up_to);
  // Puts fee totals that changed into the outboxes, one for each distinct reward account; no record if none did.
  [[nodiscard]] ShardOutput queue_fee_totals();
  // From now on, an account remembers only the requests in its newest block of 256 sequence numbers. For older ones,
  // the worker enforces C5 by comparing with the books and calling record_equivocation().
  void forget_old_requests();
  [[nodiscard]] ShardOutput record_equivocation(const Proof& proof, SequenceNumber at);
  // The shard goes to another worker: the last record of this epoch. Afterwards only replay(Adopted) may follow, when
  // the move was cancelled.
  [[nodiscard]] ShardOutput hand_off();
  // Keeps the signature of the vote in `epoch` for the request with this hash, if that vote is still pending. While a
  // remote signer works, the account may enter the next epoch and get a Late vote for the same request.
  void attach_signature(const Uid& account, const Hash& request, Epoch epoch, ValidatorIndex validator,
                        const BatchSignature& signature);
  // The same with a whole vote, for the request at this sequence number.
  void attach_signature(const Uid& account, SequenceNumber at, const Vote& vote);

  // H1: from now on, each execution stamps its account. Makes a record the first time. Needs store format 6.
  [[nodiscard]] ShardOutput begin_stamping();
  // What counts as the stamp of a used account that has none.
  [[nodiscard]] std::uint64_t stamp_floor() const;
  // H2: up to `limit` working accounts with stamps above `since`. Adds the number of rows that it looked at to `examined`.
  [[nodiscard]] ShardChanges working_changes(std::uint64_t since, const std::optional<Uid>& after, std::size_t limit,
                                             std::size_t* examined = nullptr) const;

  // Tables (docs/internals/storage.md#tables). All other methods see only working rows and the pinned row. If needs_read(),
  // the caller must therefore search tables() first, and pin the row unless they prove it absent (T1).
  [[nodiscard]] const Tables& tables() const;
  [[nodiscard]] bool needs_read(RowId id) const;
  // Makes a cold row visible for one message. The row must stay alive until it is kept or unpinned. Returns false
  // if the row is invalid or not cold.
  [[nodiscard]] bool pin_row(const Row& row);
  // Makes the pinned row, if any, a working one. The caller logs it as Fetched, before the records of the message.
  [[nodiscard]] const Row* keep_pinned_row();
  void unpin_row();  // does nothing if the row was kept
  // Sends outdated owner entries. From now on, each row is idle until it changes, except an instance whose round is
  // being timed at `now`.
  [[nodiscard]] ShardOutput begin_cooling_period(MonotonicTime now = MonotonicTime::max());
  // `tables` are stored, and consist of the present tables and `written`, which idle_rows() has returned in this
  // period. Returns a refusal and changes nothing if the list is invalid, or not newer than the present one.
  [[nodiscard]] ShardOutput cool(const TableList& tables, std::span<const Row> written);
  // Working rows, sorted by key: all, those that may cool now, and some of the accounts or owner entries.
  [[nodiscard]] std::vector<Row> working_rows() const;
  [[nodiscard]] std::vector<Row> idle_rows() const;
  [[nodiscard]] std::vector<Row> account_rows(const std::optional<Uid>& after = {}, std::size_t limit = SIZE_MAX) const;
  [[nodiscard]] std::vector<Row> owner_rows(std::string_view prefix, const std::string& from,
                                            std::size_t present_max) const;
  [[nodiscard]] std::size_t working_count() const;
  [[nodiscard]] std::size_t working_weight() const;  // their memory, in units of an account's
  [[nodiscard]] bool has_cold_accounts() const;

  // Applies a record of the log. Fails (corrupt) on a record that the state excludes.
  [[nodiscard]] Result<void> replay(const Record& record);

  // Checkpoints (shard/snapshot.h): the state as bytes, whole or what changed since the last one was taken or loaded.
  // Between two records only, as everything here.
  struct Snapshot {
    Bytes bytes;
    std::vector<Uid> accounts;  // those in the snapshot, ascending
  };
  [[nodiscard]] bool changed() const;      // since the last one
  [[nodiscard]] bool needs_whole() const;  // rows have cooled since, which take_changes() cannot express
  [[nodiscard]] Snapshot take_whole();
  [[nodiscard]] Snapshot take_changes();
  // A whole one on a new shard, changes on the state that they were counted from. Fails (corrupt) on anything else, and
  // changes nothing then.
  [[nodiscard]] Result<void> load(ByteView snapshot);

  // Reads.
  [[nodiscard]] std::optional<AccountState> account(const Uid& uid) const;  // empty if unknown
  [[nodiscard]] SequenceNumber next(const Uid& account) const;              // as in account(); 0 if unknown
  [[nodiscard]] bool is_open(const Uid& uid) const;                         // it has an owner
  // The owner's first account after `after`, in the order of protocol::listed_before(). Costs one index lookup.
  [[nodiscard]] std::optional<OwnedAccount> next_owned(const PublicKey& owner,
                                                       const std::optional<OwnedAccount>& after) const;
  // Whether this validator may have cast a final vote for the request with this number and hash: it remembers that
  // vote, has a lock that may have replaced it (P9), or has executed that number.
  [[nodiscard]] bool may_have_voted(const Uid& account, SequenceNumber number, const Hash& request) const;
  // Whether this validator may have cast this vote for the request: it has entered the vote's round, or has moved on.
  [[nodiscard]] bool may_have_voted(const Request& request, const RoundVote& vote) const;
  [[nodiscard]] std::uint64_t received_count(const Uid& account) const;       // as in account(); 0 if unknown
  [[nodiscard]] Balance fee_share() const;                                    // of one validator in all fees so far
  [[nodiscard]] std::map<Uid, Balance> fees_received() const;                 // by reward account
  [[nodiscard]] std::optional<InstanceState> instance(const Uid& uid) const;  // empty if unknown
  [[nodiscard]] protocol::Answer last_timeout(const Uid& uid) const;          // the response to QueryTimeout
  [[nodiscard]] std::uint64_t watermark(ShardId source) const;                // next effect index expected from there
  [[nodiscard]] std::vector<ShardId> destinations() const;                    // with effects not acknowledged
  [[nodiscard]] const ShardSet& destination_set() const;
  [[nodiscard]] std::vector<OutgoingEffect> outgoing(ShardId destination, std::uint64_t from_index,
                                                     std::size_t limit) const;
  [[nodiscard]] std::uint64_t outgoing_end(ShardId destination, std::size_t limit) const;  // one past the last of them
  [[nodiscard]] bool fee_totals_changed() const;
  [[nodiscard]] Totals totals() const;
  [[nodiscard]] std::uint64_t account_count() const;  // totals().accounts, without looking at the rest
  [[nodiscard]] std::vector<Uid> accounts() const;    // sorted; for checks
  [[nodiscard]] std::vector<Uid> instances() const;   // sorted; for checks
  // The hash of everything that records determine, pending requests, outboxes and watermarks included.
  [[nodiscard]] Hash digest() const;
  // The hash of the fields that I3 compares: owner, closed, balance, next, head, set of received keys.
  [[nodiscard]] std::optional<Hash> account_digest(const Uid& uid) const;

 private:
  friend class VerifiedEffects;
  struct State;
  struct Replay;
  struct Loader;
  std::unique_ptr<State> state_;
};

}  // namespace zef::shard
