// From what was observed of a validator to findings. Pure; any thread; time is the caller's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "health/finding.h"

namespace zef::health {

// As a process reports it. docs/internals/architecture.md#worker-health lists the causes.
// Later zef releases may add more.
struct ReportedFault {
  std::string cause;
  std::string detail;
};
[[nodiscard]] bool stops_payments(std::string_view cause);
// The faults in a response of /readyz: one per line, as "cause: detail", as a cause alone, or as plain text.
[[nodiscard]] std::vector<ReportedFault> parse_faults(std::string_view body);

struct WorkerSeen {
  std::string name;
  std::size_t shards = 0;
  std::string silence{};    // why it does not respond; empty: it responds
  bool tls_failed = false;  // it does not respond because one side rejects the other's TLS certificate
  std::vector<ReportedFault> faults{};
  // A silent worker, and `zef validator`, report none of these.
  bool tested = false;                      // it can test its key
  std::optional<Duration> clock_ahead{};    // of this machine's clock, at least; negative: behind
  std::optional<Duration> leader_silent{};  // since the leading controller last contacted it

  [[nodiscard]] const ReportedFault* fault(std::string_view cause) const;
  [[nodiscard]] bool serves() const;
};

// How far a clock that showed `shown` between `sent` and `received` is ahead, at least.
[[nodiscard]] Duration clock_ahead(WallTime sent, WallTime shown, WallTime received);

struct LeaseSeen {
  std::string holder{};    // empty: released, or never held
  unsigned takeovers = 0;  // after expiry, in the last five minutes
  bool flapping = false;
  bool heals = true;               // the holder runs a healer
  bool outdated = false;           // the holder cannot read the current store format
  std::optional<bool> responds{};  // whether the holder renewed the lease on request; empty if it was not asked
};

// `zef validator`, by its /readyz: one worker with all shards.
struct SingleSeen {
  WorkerSeen worker{.name = "the validator"};
  bool resting = false;
  bool heals = true;  // it runs a healer

  [[nodiscard]] bool responds() const { return worker.silence.empty(); }
};

// A member of the committee, as a client sees it.
struct PeerSeen {
  std::string name;
  std::string address{};
  bool own = false;
  std::string error{};  // why it cannot help to confirm a payment; empty: it can
  std::uint64_t behind = 0;
  std::uint64_t conflicts = 0;
  bool outdated = false;  // it gives only wallets of earlier releases its vote
  bool resting = false;   // it is ready and its address is open, but it was not asked for a vote
  bool vacant = false;    // it has left the committee, and was not asked
  bool awaited = false;   // this validator's key is to replace the seat's key, as in a recovery; excludes `own`
};

// What the healer reports while its validator is not level (H6).
struct LagSeen {
  bool is_member = false;
  Duration behind_for{};                          // since a quorum responded
  std::optional<Duration> first_pass_idle_for{};  // since a pass from zero last advanced
  std::string obstacle{};

  [[nodiscard]] bool is_overdue() const;
};

// What the healer reports while a member has not swept (H13).
struct SweepSeen {
  Duration idle_for{};  // since the sweep began, or last made progress
  std::string obstacle{};

  [[nodiscard]] bool is_stalled() const { return idle_for > std::chrono::minutes(2); }
};

struct Observation {
  std::vector<WorkerSeen> workers{};
  std::size_t shards = 0;   // of the validator
  std::size_t orphans = 0;  // shards without a running owner
  bool started = true;      // some shard has had an owner
  bool pool = false;
  bool upgraded = false;                         // the store is known to have the current format
  bool lost_votes = false;                       // by the record in the store
  std::string retired{};                         // set if the committee has replaced or removed the store's key
  std::string leak{};                            // set if the store is publicly readable
  std::string rollback_risk{};                   // set unless an external anchor or the operator has dealt with it
  std::optional<Finding> anchor_fault{};         // set if the external anchor would keep a server from starting
  std::vector<std::string> destructive_rules{};  // of the buckets of the store and the anchor
  std::string unread_rules{};                    // set if one of them has failed to report its rules
  std::uint64_t own_conflicts = 0;               // cases of equivocation, as known without a query of the validator
  std::uint64_t known_conflicts = 0;             // cases of equivocation that the operator has acknowledged
  LeaseSeen lease{};
  std::optional<SingleSeen> single{};  // if set, it replaces the workers and the lease
  std::vector<PeerSeen> peers{};       // empty: the committee is unknown
  std::optional<LagSeen> lag{};
  std::optional<SweepSeen> sweep{};
  std::string failed_vote{};  // what the open consent waits for, if that is the validator's own vote
  std::vector<std::string>
      missed_members{};       // silent members of the previous committee, without which accounts cannot pay
  bool awaits_seat = false;   // the key has not had a seat yet
  bool needs_healer = false;  // it has an open consent or an unfinished sweep
  bool is_outgoing = false;   // the key has lost its seat, which is vacant or has a member that votes (H13)
  bool quorum = false;
  bool quorum_is_outdated = false;   // too few members have been upgraded for current wallets
  bool quorum_needs_rester = false;  // there is a quorum only if a peer that was not asked votes

  // Shards for which no payment can get this validator's vote.
  [[nodiscard]] std::size_t unserved() const;
};

enum class Purpose {
  status,  // fails if the validator cannot work now, or if its votes are not safe
  doctor,  // also fails on what endangers it, and accepts a validator that has never started
};

[[nodiscard]] Findings diagnose(const Observation& seen, Purpose purpose);

// Diagnoses an error of a request to the store. The finding has the cause `otherwise`, unless the error's kind or cause
// implies a more specific one.
[[nodiscard]] Finding diagnose_store_error(const Error& error, Cause otherwise);
// `ends`: when the first of the certificates in these files expires.
struct CertificateSeen {
  std::string file;
  Result<WallTime> ends;
};
[[nodiscard]] Findings diagnose_certificates(const std::vector<CertificateSeen>& certificates, WallTime now);
// `ends`: of temporary credentials that the store has just accepted.
[[nodiscard]] Finding diagnose_credentials(std::optional<WallTime> ends, WallTime now);

}  // namespace zef::health
