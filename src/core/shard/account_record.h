// What a shard keeps in memory for one account. Private to this module.
#pragma once

#include <array>
#include <boost/intrusive/set_hook.hpp>
#include <memory>
#include <span>

#include "protocol/owned_pages.h"
#include "shard/received.h"
#include "shard/shard.h"

namespace zef::shard {

// The first 128 bits of a request hash. A collision takes 2^64 work by the signer of both requests. It would only hide
// evidence of equivocation (C5), and cannot change what was executed.
using Fingerprint = FixedBytes<struct FingerprintTag, 16>;
[[nodiscard]] Fingerprint fingerprint_of(const Hash& request_hash);

// The set of received keys as one number: the sum, modulo 2^256, of SHA-256(BCS(key)), and how many there are. Sums do
// not depend on the order; each key is added once (marks). Compared between validators, never trusted for anything.
struct ReceivedSet {
  std::array<std::uint64_t, 4> sum{};  // little-endian
  std::uint64_t count = 0;
  void add(const ReceivedEntry& entry);
  void encode(codec::Writer& writer) const;
  static ReceivedSet decode(codec::Reader& reader);
};

// The fast order that this validator voted for at `next` (P5). After a replay the vote is unsigned again.
struct Pending {
  Request request;
  Hash hash;
  struct Signed {
    ValidatorIndex validator;
    BatchSignature signature;
  };
  std::optional<Signed> vote;
  std::optional<BatchSignature> by_owner = {};  // empty if an earlier release made the vote
  // Of a lock: the certificate of the instance's start, so that a sweep can end the instance if its creator withholds
  // that (E9).
  codec::Rare<Certificate> start = {};
  codec::Rare<Approvals> approved = {};  // S3: of a group order, whose `by_owner` is zero_signature()
};

// How the account came into its epoch (docs/reference/epoch-rules.md); until the request after the next one is
// executed.
struct EpochEntry {
  static constexpr std::size_t orders_max = 2;  // in `bound` and in `named`
  // Whether an account can have entered its epoch at the sequence number `entered_at`, with so many orders as its
  // bound.
  [[nodiscard]] static bool is_possible(bool has_owner, SequenceNumber next, SequenceNumber entered_at,
                                        std::size_t orders) {
    return entered_at <= next && orders <= orders_max && (has_owner || entered_at < next || orders == 0);
  }

  SequenceNumber at;                // `next` at that moment
  std::vector<RequestOrder> bound;  // E5: the requests that the previous committee may have certified
  // E3: what this validator's standing named when the account left the epoch before. Empty if the account was not
  // in that epoch here, or entered before RulesRevised.
  std::optional<std::vector<RequestOrder>> named = {};
  static constexpr auto fields = codec::fields<&EpochEntry::at, &EpochEntry::bound, &EpochEntry::named>;
};

// An account's rounds at `next` (P2). An execution ends them, and a new epoch restarts them.
struct Rounds {
  using Lock = std::optional<codec::Shared<Release>>;
  std::optional<Attempt> prepared;  // in this validator's round; empty in round 0, until an attempt arrives
  std::uint32_t entered = 0;        // the number of rounds entered
  std::uint64_t entered_ms = 0;     // the Unix time at which the last one was entered
  Lock lock;                        // of the account's epoch
  Lock inherited;                   // of an earlier epoch; it stays on record beside `lock` (P7)

  [[nodiscard]] Round round() const { return prepared ? prepared->round : Round(0); }
  [[nodiscard]] const Release* highest_lock() const { return lock ? &**lock : inherited ? &**inherited : nullptr; }
  // Whether an account with this UID, owner and position can have reached this state.
  [[nodiscard]] bool is_possible(const Uid& uid, const AccountFacts& account, Epoch epoch) const;
  static constexpr auto fields =
      codec::fields<&Rounds::prepared, &Rounds::entered, &Rounds::entered_ms, &Rounds::lock, &Rounds::inherited>;
};

// The links of the owner index (shard/account_table.h): three pointers.
using OwnerLinks = boost::intrusive::set_base_hook<boost::intrusive::link_mode<boost::intrusive::normal_link>,
                                                   boost::intrusive::optimize_size<true>>;

// An account's record: 240 bytes, as there may be millions that do nothing.
//   no owner, not closed   credited before it was opened (C4)
//   owner                  active
//   closed                 tombstone: keeps next and head, has neither owner nor balance, and is never removed
struct AccountRecord : OwnerLinks {
  std::optional<PublicKey> owner;  // changed by AccountTable::set_owner() only
  bool changed = false;            // since the last checkpoint, so it is listed in Changes
  bool closed : 1 = false;
  bool left : 1 = false;          // its epoch (E3)
  bool shares_owner : 1 = false;  // false: no other account of the shard has this owner
  bool active : 1 = false;        // changed in this cooling period; not stored
  std::uint8_t listed = 0;        // 1 + the magnitude in the owner entry that was last sent; 0: it has no entry
  std::uint32_t epoch = 0;        // the account's epoch at this validator
  Uid uid;
  SequenceNumber next;
  std::uint64_t stamp = 0;  // H1; 0 if it has executed nothing since StampsBegun
  Balance balance = 0;      // changed by AccountTable::set_balance() only
  Hash head;
  ReceivedSet received;
  std::unique_ptr<Pending> pending;
  std::unique_ptr<Rounds> rounds;
  std::unique_ptr<EpochEntry> epoch_entry;
  std::vector<Fingerprint> executed;  // of the newest requests; the last one is that before `next`

  // Asserts what holds between any two records. Runs before an account is stored, and after it is validated and loaded.
  void check_invariants() const;

  // The fingerprint of an executed request. Null if it is forgotten.
  [[nodiscard]] const Fingerprint* executed_at(SequenceNumber number) const {
    ZEF_CHECK(number < next);
    const std::uint64_t back = next.value() - number.value();
    return back > executed.size() ? nullptr : &executed[static_cast<std::size_t>(executed.size() - back)];
  }
  void remember(const Fingerprint& request);
  void forget_old_requests();

  [[nodiscard]] std::uint8_t wanted_listing() const {
    return owner ? static_cast<std::uint8_t>(1 + magnitude_of(balance)) : 0;
  }
  [[nodiscard]] bool is_bound_in(Epoch asked) const;  // see Shard::bound_in
  [[nodiscard]] AccountFacts facts() const { return {owner, balance, next, head}; }
  [[nodiscard]] OpeningPosition position() const { return {Epoch(epoch), left}; }
  // E5: the bound applies only until the account executes its next request.
  [[nodiscard]] std::span<const RequestOrder> bound() const {
    return epoch_entry && epoch_entry->at == next ? std::span<const RequestOrder>(epoch_entry->bound)
                                                  : std::span<const RequestOrder>();
  }
  [[nodiscard]] const Release* highest_lock() const { return rounds ? rounds->highest_lock() : nullptr; }
  [[nodiscard]] const Release* inherited_lock() const {
    return rounds && rounds->inherited ? &**rounds->inherited : nullptr;
  }
  // P2: the bound, unless a lock outranks it.
  [[nodiscard]] std::span<const RequestOrder> bound_in_force() const;
  // Whether a fast vote or a lock of this epoch may be part of a certificate that is not executed here.
  [[nodiscard]] bool has_open_vote() const { return pending || (rounds && rounds->lock); }
  // H11: it has no vote, lock or bound, so its standing names nothing.
  [[nodiscard]] bool is_idle() const { return !has_open_vote() && !is_bound_in(Epoch(epoch)); }
  // E3: the orders that a standing names now. Empty if the vote lacks its owner's signature: a standing can neither
  // name nor omit such a vote.
  [[nodiscard]] std::optional<std::vector<RequestOrder>> named() const;
};

}  // namespace zef::shard
