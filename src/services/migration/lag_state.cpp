#include "migration/lag_state.h"

#include <algorithm>
#include <numeric>

#include "base/mutant.h"

namespace zef::migration {
namespace {

// The highest value that members with this much weight reach. `value_of` returns nothing for a member without one.
template <class Value>
std::optional<Value> highest_with_weight(const protocol::Committee& committee, unsigned __int128 weight,
                                         const auto& value_of) {
  std::vector<std::pair<Value, std::uint64_t>> values;
  for (const protocol::ValidatorInfo& member : committee.validators())
    if (const std::optional<Value> value = value_of(member.public_key)) values.emplace_back(*value, member.weight);
  std::ranges::sort(values, std::greater<>());
  unsigned __int128 sum = 0;
  for (const auto& [value, its] : values)
    if (sum += its; sum >= weight) return value;
  return std::nullopt;
}

}  // namespace

std::uint64_t PeerState::cursor_sum() const { return std::reduce(cursors.begin(), cursors.end()); }

void PeerState::complete_pass(MonotonicTime began) {
  has_passed = true;
  is_outdated = false;
  proven_at = began;
  level_at = std::max(level_at, proven_at);
  pauses_.reset();
}

void PeerState::fail_pass(MonotonicTime now, bool is_to_blame) {
  paused_until = now + (is_to_blame ? pauses_.take() : short_pause);
}

bool PeerState::spend(double entries, double per_day, MonotonicTime now) {
  const std::chrono::duration<double, std::chrono::days::period> elapsed = now - spent_at_.value_or(now);
  spent_at_ = now;
  spent_ = std::max(std::max(spent_ - per_day * elapsed.count(), 0.0) + entries, 0.0);
  return spent_ <= per_day;
}

std::vector<const protocol::Network*> LagState::committees() const {
  const protocol::Network& newest = network_.newest();
  if (!is_member() || swept_ >= newest.epoch || mutant("level_without_old_quorum")) return {&newest};
  return {&newest, &network_.in(protocol::Epoch(newest.epoch.value() - 1))};
}

bool LagState::is_peer(const protocol::PublicKey& key) const {
  return key != own_ &&
         std::ranges::any_of(committees(), [&](const protocol::Network* it) { return it->committee.is_member(key); });
}

// A quorum has acknowledged such a request, and shares an honest member with the quorum that is counted here.
std::optional<MonotonicTime> LagState::as_of(std::optional<MonotonicTime> PeerState::* field, MonotonicTime now) const {
  const auto time_of = [&](const protocol::PublicKey& key) -> std::optional<MonotonicTime> {
    if (key == own_) return now;
    const auto found = peers_.find(key);
    return found != peers_.end() ? found->second.*field : std::nullopt;
  };
  std::optional<MonotonicTime> time = now;
  for (const protocol::Network* it : committees())
    time = std::min(time, highest_with_weight<MonotonicTime>(it->committee, it->committee.quorum(), time_of));
  return time;
}

bool LagState::is_quorum(const std::vector<protocol::PublicKey>& keys) const {
  const protocol::Committee& committee = network_.newest().committee;
  unsigned __int128 weight = 0;
  for (const protocol::ValidatorInfo& member : committee.validators())
    if (member.public_key == own_ || std::ranges::count(keys, member.public_key) > 0) weight += member.weight;
  return weight >= committee.quorum();
}

std::uint64_t LagState::goal() const {
  const auto count_of = [&](const protocol::PublicKey& key) {
    const auto found = peers_.find(key);
    return found != peers_.end() ? found->second.executed : std::nullopt;
  };
  const protocol::Committee& committee = network_.newest().committee;
  return highest_with_weight<std::uint64_t>(committee, committee.faulty_max() + 1, count_of).value_or(0);
}

}  // namespace zef::migration
