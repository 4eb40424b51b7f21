// The anchor model's first state, properties and packed form, as model/epochs_search.h needs them.
#include "model/anchor/model.h"

#include <cstring>

#include "model/anchor/rotation.h"
#include "model/anchor/steps.h"

namespace zef::model::anchor {
namespace {

// A state is large, but each of its parts takes few values. A packed state lists the numbers of those values.
class Packer {
 public:
  static constexpr std::size_t width = 3;

  Packer() {
    const State state;
    for_each_part(state, [&](std::size_t, const auto& part) { values_.emplace_back(words_in(sizeof part)); });
  }
  void pack(const State& state, std::span<std::uint64_t> row) {
    std::ranges::fill(row, 0);
    for_each_part(state, [&]<class Part>(std::size_t index, const Part& part) {
      std::uint32_t number = unpacked_[index];  // a step changes few parts
      if (values_[index].size() == 0 || std::memcmp(values_[index].at(number).data(), &part, sizeof part) != 0) {
        std::array<std::uint64_t, words_in(sizeof(Part))> words{};
        std::memcpy(words.data(), &part, sizeof part);
        number = values_[index].intern(words);
        ZEF_CHECK(number <= number_max);
      }
      row[index % width] |= std::uint64_t{number} << (index / width * number_bits);
    });
  }
  State unpack(std::span<const std::uint64_t> row) {
    State state;
    for_each_part(state, [&](std::size_t index, auto& part) {
      unpacked_[index] = (row[index % width] >> (index / width * number_bits)) & number_max;
      std::memcpy(static_cast<void*>(&part), values_[index].at(unpacked_[index]).data(), sizeof part);
    });
    return state;
  }

 private:
  static_assert(std::has_unique_object_representations_v<State>);
  static constexpr std::size_t number_bits = 21;
  static constexpr std::uint32_t number_max = (1U << number_bits) - 1;
  static constexpr std::size_t words_in(std::size_t bytes) { return (bytes + 7) / 8; }

  static void for_each_part(auto& state, const auto& visit) {
    auto& [store, anchor, backup, history, workers, rescuers, upkeep] = state;
    auto& [a, b, c] = workers;
    std::size_t index = 0;
    [&](auto&... parts) { (visit(index++, parts), ...); }(store, anchor, backup, history, a, b, c, rescuers, upkeep);
  }

  std::vector<epochs::SeenStates> values_;
  std::array<std::uint32_t, 3 * width> unpacked_{};
};

class Model {
 public:
  Model(const Bounds& bounds, Rule rule) : bounds_(bounds), rule_(rule) {}

  // Worker A serves the shard at epoch 1, which is anchored.
  [[nodiscard]] State first() const {
    State state;
    Group& group = state.store.group;
    Worker& owner = state.workers[0];
    group = {.ranges = {Range{.epoch = 1, .id = 1, .revision = 1}}, .size = 1, .revision = 1};
    for (Worker& worker : state.workers) worker.phase = bounds_.starts ? Worker::absent : Worker::idle;
    owner = {.phase = Worker::serve, .epoch = 1};
    state.anchor.owners = {.epoch = 1, .id = 1};
    if (bounds_.repair) owner.entry = group;
    return state;
  }
  static std::size_t width() { return Packer::width; }
  void pack(const State& state, std::span<std::uint64_t> row) const { packer_.pack(state, row); }
  [[nodiscard]] State unpack(std::span<const std::uint64_t> row) const { return packer_.unpack(row); }

  void for_each_step(const State& state, const Steps::Found& found, bool describe) const {
    const Steps steps(bounds_, rule_, state, found, describe);
    for (Small worker = 0; worker < bounds_.workers; ++worker) {
      if (!state.workers[worker].runs()) continue;
      steps.write_wal(worker);
      steps.write_watermark(worker);
      steps.own_shard(worker);
      steps.checkpoint(worker);
    }
    for (Small new_owner = 0; new_owner < bounds_.rescuers; ++new_owner) steps.fail_over(new_owner);
    if (bounds_.starts) steps.start();
    if (bounds_.collector && std::ranges::any_of(state.workers, &Worker::runs)) steps.collect();
    if (bounds_.repair) steps.repair();
    steps.inject_fault();
  }

  // Two votes may be rivals if neither was cast with knowledge of the other. A worker's next vote counts too, even
  // beyond the bound on slots, if nothing prevents its release.
  [[nodiscard]] std::optional<std::string> conflict(const State& state) const {
    const History& history = state.history;
    const Votes released = history.released;
    std::array<Segment, slots_max> earlier{};
    std::size_t count = 0;
    for (Small self = 0; self < bounds_.workers; ++self) {
      const Worker& worker = state.workers[self];
      if (worker.phase == Worker::serve && can_release(state, self) && (released & ~worker.votes) != 0)
        return fmt::format("double vote: {} can release a rival of a released vote", letter(self));
    }
    for (const auto& wal : history.segments) {
      for (const Segment& one : wal) {
        if ((one.vote & released) == 0) continue;
        for (const Segment& other : std::span(earlier).first(count))
          if ((one.known & other.vote) == 0 && (other.known & one.vote) == 0)
            return "double vote: two rivals were released";
        earlier[count++] = one;
      }
    }
    return std::nullopt;
  }

  static std::optional<std::string> refusal(const State& state) {
    switch (state.history.false_alarm) {
      case History::blocked: return "false alarm: the shard is blocked";
      case History::collector: return "false alarm: the collector reports a stale map";
      case History::repair: return "false alarm: a repair replaces an intact entry";
      case History::fenced: return "false alarm: a worker is fenced by a watermark that it has written";
      case History::start: return "false alarm: a starting process refuses the store";
      case History::outdated: return "false alarm: a start on an old copy has outdated the right store";
      case History::needless_seal: return "false alarm: a process that cannot write the anchor seals a healthy worker";
      case History::none: break;
    }
    return std::nullopt;
  }

 private:
  // Whether the worker's next vote is sure to be released. With a foreign watermark, only its steps decide that.
  [[nodiscard]] bool can_release(const State& state, Small self) const {
    const Process& process = state.workers[self].process;
    const Watermark& watermark = state.anchor.watermarks[self];
    if (state.store.slots[self][process.confirmed] != Slot::free) return false;
    if (!waits_for_anchor(bounds_.fault, rule_)) return true;
    return !watermark.closed && (!process.reverted || watermark.slots <= process.anchored);
  }

  Bounds bounds_;
  Rule rule_;
  mutable Packer packer_;
};

}  // namespace

SearchResult search(const Bounds& bounds, Rule rule) {
  if (bounds.ring > 0) return search_rotation(bounds, rule);
  return epochs::search(Model(bounds, rule), epochs::all_steps, [](const State&) {}, epochs::AtRefusal::stop);
}

}  // namespace zef::model::anchor
