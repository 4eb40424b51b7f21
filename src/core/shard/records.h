// A shard's WAL records. Every state change is one of them, and replaying them in order restores the state exactly
// (Shard::replay). The order of the alternatives is part of the stored format.
#pragma once

#include "codec/shared.h"
#include "protocol/effects.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"
#include "shard/row.h"

namespace zef::shard {

using namespace protocol;

// The first record of a shard at an epoch: the worker begins, takes over, receives a move or cancels its own.
struct Adopted {
  std::uint64_t epoch = 0;
  static constexpr auto fields = codec::fields<&Adopted::epoch>;
};
// R7: the vote was made; at most one for each account and sequence number, ever.
struct VoteMade {
  Request request;
  static constexpr auto fields = codec::fields<&VoteMade::request>;
};
// C3: those requests of the proof that are at or above the account's `next` were executed; the remote effects they
// caused are implied.
struct Executed {
  codec::Shared<Proof> proof;
  static constexpr auto fields = codec::fields<&Executed::proof>;
};
// Effects first..first + effects.size() - 1 of a source shard were applied, in order.
struct EffectsReceived {
  ShardId source;
  std::uint64_t first = 0;
  std::vector<Effect> effects;
  static constexpr auto fields =
      codec::fields<&EffectsReceived::source, &EffectsReceived::first, &EffectsReceived::effects>;
};
// The destination shard has durably applied all effects below `up_to`.
struct EffectsAcknowledged {
  ShardId destination;
  std::uint64_t up_to = 0;
  static constexpr auto fields = codec::fields<&EffectsAcknowledged::destination, &EffectsAcknowledged::up_to>;
};
// The running totals of the fee shares were put into the outboxes, where they changed since last time.
struct FeeTotalsQueued {
  static constexpr auto fields = codec::fields<>;
};
// C5: evidence of equivocation by more than f validators. Nothing was executed.
struct ConflictSeen {
  Proof proof;
  static constexpr auto fields = codec::fields<&ConflictSeen::proof>;
};

// L1: the request that starts an instance was shown before the effect of its creation arrived.
struct InstanceShown {
  Request start;
  static constexpr auto fields = codec::fields<&InstanceShown::start>;
};
// L4: what changed of an instance. `round`, `voted` and `lock` as they are from now on (`lock`: only if it is another
// one), `shown`: Lock certificates that were not known yet, in the order of their accounts.
struct InstanceChanged {
  Uid instance;
  Round round;
  std::optional<Decision> voted;
  codec::Rare<Certificate> lock;
  std::vector<Certificate> shown;
  codec::Rare<Certificate> decided;
  static constexpr auto fields =
      codec::fields<&InstanceChanged::instance, &InstanceChanged::round, &InstanceChanged::voted,
                    &InstanceChanged::lock, &InstanceChanged::shown, &InstanceChanged::decided>;
};
// Evidence of equivocation: a second, different decision. The first remains in force.
struct InstanceConflictSeen {
  Uid instance;
  Certificate certificate;
  static constexpr auto fields = codec::fields<&InstanceConflictSeen::instance, &InstanceConflictSeen::certificate>;
};

// The last record of a shard at an epoch: its worker gives it to another one, in the state of this digest
// (Shard::digest). Nothing follows but what begins at another epoch.
struct HandedOff {
  Hash digest;
  static constexpr auto fields = codec::fields<&HandedOff::digest>;
};

// HandedOff for a shard that remembers the newest requests only (Shard::forget_old_requests).
struct NewestHandedOff {
  Hash digest;
  static constexpr auto fields = codec::fields<&NewestHandedOff::digest>;
};
// C5, of a request that the shard had forgotten: books showed that another one was executed at this number.
struct OldConflictSeen {
  Proof proof;
  SequenceNumber at;
  static constexpr auto fields = codec::fields<&OldConflictSeen::proof, &OldConflictSeen::at>;
};

// VoteMade with the owner's signature over the request, which the next committee wants to see
// (docs/reference/epoch-rules.md, E3). Written for a vote of before, too, when its order comes again.
struct OrderVoted {
  Request request;
  BatchSignature signature;
  static constexpr auto fields = codec::fields<&OrderVoted::request, &OrderVoted::signature>;
};
// E3: the account gets no new vote in its current epoch.
struct Left {
  Uid account;
  static constexpr auto fields = codec::fields<&Left::account>;
};
// E4: the account enters this epoch. `bound`: E5.
struct Entered {
  Uid account;
  Epoch epoch;
  codec::Bounded<RequestOrder, 0, 2> bound;
  static constexpr auto fields = codec::fields<&Entered::account, &Entered::epoch, &Entered::bound>;
};

// From here on the shard follows the rules of store format 4: an account that enters an epoch keeps its standing (E3),
// and new accounts start without a late window (E8). Earlier records replay under the rules that they were written
// with.
struct RulesRevised {
  static constexpr auto fields = codec::fields<>;
};
// E12: later standings leave less of the account's bound. Nothing else changes, so a vote that was given stays.
struct Narrowed {
  Uid account;
  codec::Bounded<RequestOrder, 0, 1> bound;
  static constexpr auto fields = codec::fields<&Narrowed::account, &Narrowed::bound>;
};
// E9: the certificate of the request that starts the instance into which the account's pending vote locks it.
struct StartKept {
  Uid account;
  Certificate start;
  static constexpr auto fields = codec::fields<&StartKept::account, &StartKept::start>;
};

// S3: OrderVoted for a group order. Only after RulesRevised.
struct GroupVoted {
  Request request;
  Approvals approved;
  static constexpr auto fields = codec::fields<&GroupVoted::request, &GroupVoted::approved>;
};

// ---- store format 5 (docs/internals/storage.md#tables)

// A cold row becomes a working one. Precedes the first record that depends on it.
struct Fetched {
  Row row;
  static constexpr auto fields = codec::fields<&Fetched::row>;
};
// Replaces the table list, and removes working rows that the new tables hold.
struct Cooled {
  Bytes tables;   // a TableList
  Bytes removed;  // one bit for each working row, in the order of their keys, lowest bit first
  static constexpr auto fields = codec::fields<&Cooled::tables, &Cooled::removed>;
};
// Listed was sent for every working account whose owner entry was missing or outdated.
struct OwnersIndexed {
  static constexpr auto fields = codec::fields<>;
};
// The effect that adds or removes an entry at its owner's shard. Like a fee total, it has no certificate.
struct Listed {
  PublicKey owner;
  OwnedAccount account;
  bool present = true;
  static constexpr auto fields = codec::fields<&Listed::owner, &Listed::account, &Listed::present>;
};
// EffectsReceived for such effects. Both kinds share one sequence of indexes.
struct ListingsReceived {
  ShardId source;
  std::uint64_t first = 0;
  std::vector<Listed> listings;
  static constexpr auto fields =
      codec::fields<&ListingsReceived::source, &ListingsReceived::first, &ListingsReceived::listings>;
};

// ---- store format 6

// P3: the attempt got a Prepare vote. `at_ms` is the Unix time, from which P8's wait is counted.
struct AttemptPrepared {
  Uid account;
  Attempt attempt;
  std::uint64_t at_ms = 0;
  static constexpr auto fields =
      codec::fields<&AttemptPrepared::account, &AttemptPrepared::attempt, &AttemptPrepared::at_ms>;
};
// P4: the release is the account's lock, and got an Accept vote or a final one.
struct LockTaken {
  codec::Shared<Release> lock;
  std::uint64_t at_ms = 0;
  static constexpr auto fields = codec::fields<&LockTaken::lock, &LockTaken::at_ms>;
};
// P7: replaces Entered or Narrowed if the standings name a lock. It is one record, because a crash must not leave the
// account in the new epoch, or with the narrower bound, but without the lock.
struct LockInherited {
  Entered entry;
  codec::Shared<Release> lock;
  static constexpr auto fields = codec::fields<&LockInherited::entry, &LockInherited::lock>;
};

// H10: all accounts of the shard have left the epochs before this one.
struct EpochLearned {
  Epoch epoch;
  static constexpr auto fields = codec::fields<&EpochLearned::epoch>;
};

// H1: from here on, each execution stamps its account. Earlier records replay without stamps, and keep their digests.
struct StampsBegun {
  static constexpr auto fields = codec::fields<>;
};

using Record =
    std::variant<Adopted, VoteMade, Executed, EffectsReceived, EffectsAcknowledged, FeeTotalsQueued, ConflictSeen,
                 InstanceShown, InstanceChanged, InstanceConflictSeen, HandedOff, NewestHandedOff, OldConflictSeen,
                 OrderVoted, Left, Entered, RulesRevised, Narrowed, StartKept, GroupVoted, Fetched, Cooled,
                 OwnersIndexed, ListingsReceived, AttemptPrepared, LockTaken, LockInherited, EpochLearned, StampsBegun>;

// Whether it is the last one of its epoch.
[[nodiscard]] inline bool is_hand_over(const Record& record) {
  return std::holds_alternative<HandedOff>(record) || std::holds_alternative<NewestHandedOff>(record);
}

// ---- between workers

// An effect in transit, as a reference into one of the batch's proofs.
struct CertifiedEffect {
  std::uint32_t proof = 0;  // index into EffectBatch::proofs
  SequenceNumber sequence_number;
  std::uint32_t ordinal = 0;  // in effects_of(request)
  static constexpr auto fields =
      codec::fields<&CertifiedEffect::proof, &CertifiedEffect::sequence_number, &CertifiedEffect::ordinal>;
};
// The epoch state that a new account inherits from its parent (E8).
struct OpeningPosition {
  Epoch epoch;
  bool left = false;
  bool window = true;  // for late requests (E6). Not a field: the alternative of SentEffect or Effect encodes it
  friend bool operator==(const OpeningPosition&, const OpeningPosition&) = default;
  static constexpr auto fields = codec::fields<&OpeningPosition::epoch, &OpeningPosition::left>;
};
// For any position but the default.
struct CertifiedOpening {
  CertifiedEffect effect;
  OpeningPosition place;
  static constexpr auto fields = codec::fields<&CertifiedOpening::effect, &CertifiedOpening::place>;
};
struct CertifiedOpeningWithoutWindow {
  CertifiedOpening opening;
  static constexpr auto fields = codec::fields<&CertifiedOpeningWithoutWindow::opening>;
};
using SentEffect = std::variant<CertifiedEffect, FeeTotal, CertifiedOpening, CertifiedOpeningWithoutWindow, Listed>;
using QueuedEffect = std::variant<FeeTotal, CertifiedEffect, Listed>;  // in an outbox
[[nodiscard]] inline SentEffect sent(const CertifiedEffect& effect, const OpeningPosition& position) {
  if (position == OpeningPosition{}) return effect;
  if (!position.window) return CertifiedOpeningWithoutWindow{{effect, position}};
  return CertifiedOpening{effect, position};
}
// For an effect without a certificate.
[[nodiscard]] inline SentEffect sent(const QueuedEffect& effect) {
  return std::visit([](const auto& it) { return SentEffect(it); }, effect);
}
// Empty if the effect is a fee total or an owner entry.
[[nodiscard]] inline std::optional<CertifiedOpening> certified(const SentEffect& sent) {
  if (const auto* effect = std::get_if<CertifiedEffect>(&sent)) return CertifiedOpening{*effect, {}};
  if (const auto* opening = std::get_if<CertifiedOpening>(&sent)) return *opening;
  if (const auto* without = std::get_if<CertifiedOpeningWithoutWindow>(&sent)) {
    CertifiedOpening opening = without->opening;
    opening.place.window = false;
    return opening;
  }
  return std::nullopt;
}
// Applies the position to an Open. Other effects are unchanged.
[[nodiscard]] inline Effect with_position(Effect effect, const OpeningPosition& position) {
  if (position == OpeningPosition{}) return effect;
  auto* open = std::get_if<Open>(&effect);
  if (open == nullptr) return effect;
  OpenIn in{std::move(*open), position.epoch, position.left};
  if (position.window) return in;
  return OpenWithoutWindow{std::move(in)};
}

// Effects first, first + 1, ... from one shard to another; each proof is carried once.
struct EffectBatch {
  ShardId source;
  ShardId destination;
  std::uint64_t first = 0;
  std::vector<SentEffect> effects;
  std::vector<codec::Shared<Proof>> proofs;
  static constexpr auto fields = codec::fields<&EffectBatch::source, &EffectBatch::destination, &EffectBatch::first,
                                               &EffectBatch::effects, &EffectBatch::proofs>;
};

// The account or instance that a record of equivocation is about (C5). Null for any other record.
[[nodiscard]] inline const Uid* subject_of_evidence(const Record& record) {
  if (const auto* conflict = std::get_if<ConflictSeen>(&record)) return &conflict->proof.account;
  if (const auto* old = std::get_if<OldConflictSeen>(&record)) return &old->proof.account;
  const auto* second = std::get_if<InstanceConflictSeen>(&record);
  return second != nullptr ? &second->instance : nullptr;
}

}  // namespace zef::shard

ZEF_CODEC_DECLARE(zef::shard::Record);
ZEF_CODEC_DECLARE(zef::shard::EffectBatch);
