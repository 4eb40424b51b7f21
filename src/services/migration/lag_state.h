// What a healer knows about its peers, and what follows from it: when a pass may run, and as of when its validator is
// level (docs/internals/healing.md, H3, H4 and H6). Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/backoff.h"
#include "protocol/genesis.h"

namespace zef::migration {

// After a pass that has failed without the peer's fault.
inline constexpr Duration short_pause = std::chrono::seconds(1);

struct PeerState {
  // By shard. The validator has executed everything that the peer had at this count, except for skipped entries.
  std::vector<std::uint64_t> cursors = std::vector<std::uint64_t>(protocol::shard_count);
  bool has_passed = false;                 // a pass with this key has ever been completed
  std::optional<MonotonicTime> proven_at;  // the start of the last completed pass
  std::optional<MonotonicTime> level_at;   // the same, or the time of a later probe that replaced a pass
  std::optional<std::uint64_t> executed;   // at its last response to a probe; unsigned
  std::optional<MonotonicTime> probed_at;  // the start of that probe
  std::uint64_t rises = 0;                 // pages that have shown a shard's count above any seen before
  std::uint64_t rises_before_probe = 0;
  std::uint64_t prompted_for = 0;  // the committee's count when this peer was last told that it lags
  bool is_stalled = false;         // its count has not grown between the last two probes
  bool is_outdated = false;        // its release cannot list changes
  MonotonicTime paused_until = MonotonicTime::min();

  [[nodiscard]] std::uint64_t cursor_sum() const;
  // Whether the cursors are the peer's counts at the last probe. Equal sums prove that only if no cursor can be above
  // its count at that time, because it could hide another one's shortfall.
  [[nodiscard]] bool matches_probe() const { return executed == cursor_sum() && rises == rises_before_probe; }
  void complete_pass(MonotonicTime began);
  // The pause doubles with each pass that fails by the peer's fault, and is short after any other.
  void fail_pass(MonotonicTime now, bool is_to_blame);
  // H4: counts listed entries against an allowance per day. False if that is exceeded.
  [[nodiscard]] bool spend(double entries, double per_day, MonotonicTime now);

 private:
  Backoff pauses_{std::chrono::seconds(10), std::chrono::hours(1)};
  double spent_ = 0;
  std::optional<MonotonicTime> spent_at_;
};

class LagState {
 public:
  LagState(const protocol::Network& network, const protocol::PublicKey& own) : network_(network), own_(own) {}

  // References stay valid.
  [[nodiscard]] PeerState& peer(const protocol::PublicKey& key) { return peers_[key]; }
  [[nodiscard]] const std::map<protocol::PublicKey, PeerState>& peers() const { return peers_; }

  // H12: the newest epoch whose sweep the validator has completed.
  void set_swept(protocol::Epoch epoch) { swept_ = epoch; }
  // The committees of which it needs a quorum: the newest, and the previous one for a member that has not swept.
  [[nodiscard]] std::vector<const protocol::Network*> committees() const;
  [[nodiscard]] bool is_member() const { return network_.newest().committee.is_member(own_); }
  [[nodiscard]] bool is_peer(const protocol::PublicKey& key) const;

  // H6: the latest time before which the validator has executed every acknowledged request. Empty if there is none.
  // proven_as_of() relies on signed pages only, and level_as_of() also on probes.
  [[nodiscard]] std::optional<MonotonicTime> level_as_of(MonotonicTime now) const {
    return as_of(&PeerState::level_at, now);
  }
  [[nodiscard]] std::optional<MonotonicTime> proven_as_of(MonotonicTime now) const {
    return as_of(&PeerState::proven_at, now);
  }
  // Whether these keys and the validator's own are a quorum of the newest committee.
  [[nodiscard]] bool is_quorum(const std::vector<protocol::PublicKey>& keys) const;
  // The highest number of executed requests that peers with more than f weight have reported.
  [[nodiscard]] std::uint64_t goal() const;

 private:
  [[nodiscard]] std::optional<MonotonicTime> as_of(std::optional<MonotonicTime> PeerState::* field,
                                                   MonotonicTime now) const;

  const protocol::Network& network_;
  protocol::PublicKey own_;
  protocol::Epoch swept_ = protocol::first_epoch;
  std::map<protocol::PublicKey, PeerState> peers_;
};

}  // namespace zef::migration
