// What an audit has found, and the verdict that follows (docs/reference/audit-rules.md). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "protocol/types.h"

namespace zef::audit {

// In rounds (rounds.h).
inline constexpr std::uint64_t clean_age_max = 4;         // of a proven head that gives a clean verdict
inline constexpr std::uint64_t replay_age_max = 60;       // of the oldest head that a fresh audit reads
inline constexpr std::uint64_t await_seconds_max = 3600;  // for a claim's answer, while the verdict stays clean

[[nodiscard]] inline std::uint64_t unix_seconds(const Clock& clock) {
  return static_cast<std::uint64_t>(clock.wall_now().time_since_epoch() / std::chrono::seconds(1));
}

struct AuditFault {
  std::string file;     // "certified/books/..."; of two that contradict each other, one
  std::string account;  // empty: it concerns no single one
  std::string rule;     // one word (docs/reference/audit-rules.md)
  std::string what;
  // The source's key has signed it. Otherwise it is damage at a URL, which anyone can cause in a copy. Only signed faults
  // are saved.
  bool is_signed = true;
  static constexpr auto fields =
      codec::fields<&AuditFault::file, &AuditFault::account, &AuditFault::rule, &AuditFault::what>;
};

inline constexpr std::string_view saved_audit = "the saved audit";  // in place of a URL

// Sources publish different things that a quorum has signed. That proves no publisher dishonest.
struct SourceConflict {
  struct Side {
    protocol::Hash hash;
    std::vector<std::string> urls;
    bool confirmed = false;  // witnesses.h
    static constexpr auto fields = codec::fields<&Side::hash, &Side::urls, &Side::confirmed>;
  };
  std::string rule;     // "differ" or "epoch"
  std::string account;  // empty for an epoch
  std::string what;     // "request 3 of account 7"
  std::vector<Side> sides = {};
  static constexpr auto fields =
      codec::fields<&SourceConflict::rule, &SourceConflict::account, &SourceConflict::what, &SourceConflict::sides>;

  // Keeps sides and URLs sorted.
  void add(const protocol::Hash& hash, std::string url, bool confirmed);
};

struct Faults {
  static constexpr std::size_t listed_max = 1000;
  std::vector<AuditFault> listed;
  std::uint64_t count = 0;
  static constexpr auto fields = codec::fields<&Faults::listed, &Faults::count>;

  void add(AuditFault fault) {
    if (++count <= listed_max) listed.push_back(std::move(fault));
  }
};

// With a clean verdict, `head` is the proven head; otherwise the newest. The counts up to `states` and from `under_way`
// to `oversized` describe that head.
struct Statistics {
  std::uint64_t head = 0;
  std::uint64_t accounts = 0;
  std::uint64_t requests = 0;
  std::uint64_t certificates = 0;
  std::uint64_t credits = 0;
  std::uint64_t states = 0;  // rows
  std::uint64_t books = 0;   // that were read
  std::uint64_t bytes = 0;
  std::uint64_t gets = 0;
  std::uint64_t under_way = 0;  // credits that were caused and have not arrived
  std::uint64_t late = 0;       // of them, those that have been public for longer than the recipient's newest book set
  std::uint64_t open = 0;       // credits and accounts of which the cause is not public yet
  std::uint64_t unpublished = 0;    // shards of which nothing is public yet
  std::uint64_t without_row = 0;    // genesis accounts that no table lists
  std::uint64_t overdrawn = 0;      // accounts that have spent more than the ledger gave them
  std::uint64_t unproven_fees = 0;  // rows that claim more fees than the requests read have paid
  std::uint64_t evidence = 0;       // kept against the committee (C5)
  std::uint64_t oversized = 0;      // rows with a balance above the supply
  std::uint64_t faults = 0;
  std::uint64_t proven_head = 0;  // 0: none
  std::uint64_t newest_head = 0;
  std::uint64_t age = 0;          // of the proven head, in rounds
  std::uint64_t behind = 0;       // requests of the ledger that the newest head lacks
  std::uint64_t superseded = 0;   // rows whose counters differ from the ledger's
  std::uint64_t unconfirmed = 0;  // requests that retired keys may have forged, or that conflict
  friend bool operator==(const Statistics&, const Statistics&) = default;
  static constexpr auto fields =
      codec::fields<&Statistics::head, &Statistics::accounts, &Statistics::requests, &Statistics::certificates,
                    &Statistics::credits, &Statistics::states, &Statistics::books, &Statistics::bytes,
                    &Statistics::gets, &Statistics::under_way, &Statistics::late, &Statistics::open,
                    &Statistics::unpublished, &Statistics::without_row, &Statistics::overdrawn,
                    &Statistics::unproven_fees, &Statistics::evidence, &Statistics::oversized, &Statistics::faults,
                    &Statistics::proven_head, &Statistics::newest_head, &Statistics::age, &Statistics::behind,
                    &Statistics::superseded, &Statistics::unconfirmed>;
};
// What the counts show to be unproven, one sentence for each kind.
[[nodiscard]] std::vector<std::string> gaps_of(const Statistics& statistics);

// How often one member's vote is in the certificates of one epoch that a source has kept. Four equal members average 75
// %, and a share near 0 indicates a slow or absent member. A validator can choose among valid certificates, so compare
// several sources.
struct VoteShare {
  std::uint64_t epoch = 0;
  std::string validator;
  std::uint64_t votes = 0;
  std::uint64_t certificates = 0;
  static constexpr auto fields =
      codec::fields<&VoteShare::epoch, &VoteShare::validator, &VoteShare::votes, &VoteShare::certificates>;
};

// In the order of severity.
enum class AuditVerdict : std::uint8_t { clean, incomplete, faulty };
[[nodiscard]] std::string_view name_of(AuditVerdict verdict);

struct SourceReport {
  std::string url;
  std::string name;                        // that the key had last; empty without a key
  std::optional<protocol::PublicKey> key;  // empty if no known key has signed a head
  bool retired = false;                    // the key is no member of the newest known committee
  Statistics statistics;
  std::optional<std::uint64_t> proven_read_at;  // when the proven head was first read, in Unix seconds
  std::vector<AuditFault> faults;               // the first ones
  std::vector<std::string> gaps;                // why the verdict is not clean
  std::optional<Error> error;                   // why the source could not be read
  std::vector<VoteShare> votes;
  // The key is retired and other sources corroborate its last claims, so nothing waits for a later head.
  bool has_ended = false;

  [[nodiscard]] AuditVerdict verdict() const;
};

struct AuditResult {
  std::vector<SourceReport> sources;
  std::vector<SourceConflict> conflicts;   // the first ones
  std::vector<std::string> gaps;           // that belong to no single source
  std::uint64_t ledger_requests = 0;       // also from heads after the proven ones
  std::uint64_t unconfirmed_requests = 0;  // that the ledger leaves out
  bool quorum = false;                     // the clean sources are a quorum of the newest known committee
  // With a quorum: operations acknowledged before this epoch may be missing, unless its sweep had finished.
  std::uint64_t quorum_since_epoch = 0;
  bool validators_asked = false;  // for the current committee; the caller sets it

  [[nodiscard]] AuditVerdict verdict() const;  // the worst
  [[nodiscard]] std::uint64_t sum(std::uint64_t Statistics::* counter) const;
  // Of one source, with its URL. The choice does not depend on their order.
  [[nodiscard]] std::optional<Error> error() const;
};

}  // namespace zef::audit
