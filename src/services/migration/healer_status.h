// What a healer reports about itself, and the object `healing`, which holds that report and the cursors. Neither is
// needed for safety: a missing or damaged object only causes a pass from zero.
//
// Object `healing`: a HealingRecord, with a checksum.
//
// Thread rule: that of the store.
#pragma once

#include "base/task.h"
#include "protocol/genesis.h"
#include "store/object_store.h"

namespace zef::migration {

// Times are Unix times in milliseconds, and 0 if there is none.
struct LagStatus {
  bool is_member = false;
  std::uint64_t level_ms = 0;     // H6: every request that was acknowledged before this time is executed
  std::uint64_t behind_ms = 0;    // a quorum responded then, and the validator has not become level since
  std::uint64_t advanced_ms = 0;  // when a pass from zero last made progress, while the validator is behind
  // While a catch-up takes long: the requests that the validator and the committee have executed, and an estimate.
  std::uint64_t executed = 0;
  std::uint64_t goal = 0;
  std::optional<std::uint64_t> seconds_left;
  std::uint64_t skipped = 0;  // entries that the validator refuses, and that a quorum has not executed
  std::string obstacle;       // while it is behind: why the last pass or probe failed
  friend bool operator==(const LagStatus&, const LagStatus&) = default;
  static constexpr auto fields = codec::fields<&LagStatus::is_member, &LagStatus::level_ms, &LagStatus::behind_ms,
                                               &LagStatus::advanced_ms, &LagStatus::executed, &LagStatus::goal,
                                               &LagStatus::seconds_left, &LagStatus::skipped, &LagStatus::obstacle>;
};

// H12 and H13.
struct SweepStatus {
  protocol::Epoch swept;  // the newest epoch whose sweep the validator has completed
  protocol::Epoch epoch;  // the newest one that it has begun to sweep; the counts below concern it
  std::uint64_t moved = 0;
  std::uint64_t stuck = 0;
  std::uint8_t percent = 0;  // an estimate
  std::optional<std::uint64_t> seconds_left;
  std::uint64_t advanced_ms = 0;  // when the unfinished sweep began, or last made progress
  // Sweeps in a row that have changed nothing, and the earliest time of the next. A restart keeps both, or hosted
  // validators would start each other in turn.
  std::uint32_t failures = 0;
  std::uint64_t retry_ms = 0;
  std::optional<bool> may_stop;        // empty unless the validator has left the committee
  std::vector<std::string> obstacles;  // to the sweep, or to stopping
  friend bool operator==(const SweepStatus&, const SweepStatus&) = default;
  static constexpr auto fields =
      codec::fields<&SweepStatus::swept, &SweepStatus::epoch, &SweepStatus::moved, &SweepStatus::stuck,
                    &SweepStatus::percent, &SweepStatus::seconds_left, &SweepStatus::advanced_ms,
                    &SweepStatus::failures, &SweepStatus::retry_ms, &SweepStatus::may_stop, &SweepStatus::obstacles>;
};

// A change of anything but `lag.level_ms` is stored within seconds. That time alone causes no write, so the stored one
// is old on an idle network.
struct HealerStatus {
  LagStatus lag;
  SweepStatus sweep{};
  std::string adoption_awaits{};  // what the open consent waits for (E13); empty without one
  bool vote_fails = false;        // it waits for the validator's own vote, which was refused
  friend bool operator==(const HealerStatus&, const HealerStatus&) = default;
  static constexpr auto fields = codec::fields<&HealerStatus::lag, &HealerStatus::sweep, &HealerStatus::adoption_awaits,
                                               &HealerStatus::vote_fails>;
};

struct SavedCursors {
  protocol::PublicKey peer;
  bool has_passed = false;
  codec::Bounded<std::uint64_t, protocol::shard_count, protocol::shard_count> counts;
  friend bool operator==(const SavedCursors&, const SavedCursors&) = default;
  static constexpr auto fields = codec::fields<&SavedCursors::peer, &SavedCursors::has_passed, &SavedCursors::counts>;
};
struct HealingRecord {
  protocol::PublicKey own;  // the cursors mean nothing for another validator
  protocol::Epoch taught;   // the validator knows this epoch
  HealerStatus status;
  std::vector<SavedCursors> cursors;
  friend bool operator==(const HealingRecord&, const HealingRecord&) = default;
  static constexpr auto fields =
      codec::fields<&HealingRecord::own, &HealingRecord::taught, &HealingRecord::status, &HealingRecord::cursors>;
};

inline constexpr const char* healing_key = "healing";

// Both return nothing if the object is missing or damaged. Errors: those of the store.
Task<Result<std::optional<HealingRecord>>> read_healing_record(store::ObjectStore& store);
Task<Result<std::optional<HealerStatus>>> read_healer_status(store::ObjectStore& store);
Task<Result<void>> write_healing_record(store::ObjectStore& store, HealingRecord record);

}  // namespace zef::migration
