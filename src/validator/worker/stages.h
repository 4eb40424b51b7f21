// Where a worker's processor time goes, by what it does for a message.
//
// A clock that costs a few nanoseconds tells the stages apart; the processor time of whole turns, which is dear to ask
// for, gives its unit, and takes out the time that others had the processor. Whoever wants to know gives both clocks;
// without them nothing is counted. Thread rule: one thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace zef::worker {

enum class Stage : std::uint8_t {
  rest,     // everything that is not below: sockets, encryption, the store, timers
  decode,   // from bytes to messages
  verify,   // hashes, signatures, and what is looked up before them
  execute,  // rules R, C and L, and effects
  log,      // records into the log
  sign,     // votes and account states
  send,     // from answers to bytes, and their release
};
inline constexpr std::array<std::string_view, 7> stage_names{"rest", "decode", "verify", "execute",
                                                             "log",  "sign",   "send"};

class StageClock {
 public:
  struct Clocks {
    std::uint64_t (*ticks)() = nullptr;         // of any length
    std::uint64_t (*processor_ns)() = nullptr;  // of this thread
  };
  explicit StageClock(Clocks clocks) : clocks_(clocks) {}
  StageClock() : StageClock(Clocks{}) {}

  // What is done from now on belongs to this stage. Returns the one before, to go back to.
  Stage enter(Stage stage) {
    if (clocks_.ticks == nullptr) return stage;
    const std::uint64_t now = clocks_.ticks();
    ticks_[static_cast<std::size_t>(current_)] += now - std::exchange(since_, now);
    return std::exchange(current_, stage);
  }
  // Around the work of a turn, which is never idle.
  void begin_turn() {
    if (clocks_.ticks == nullptr) return;
    turn_began_ = clocks_.ticks();
    turn_began_ns_ = clocks_.processor_ns();
  }
  void end_turn() {
    if (clocks_.ticks == nullptr) return;
    turns_ns_ += clocks_.processor_ns() - turn_began_ns_;
    turns_ticks_ += clocks_.ticks() - turn_began_;
  }

  // Of a stage so far; not of `rest`, in which the thread is idle, too.
  [[nodiscard]] double microseconds(Stage stage) const {
    if (turns_ticks_ == 0) return 0;
    return static_cast<double>(ticks_[static_cast<std::size_t>(stage)]) * static_cast<double>(turns_ns_) /
           static_cast<double>(turns_ticks_) / 1000;
  }

  // visit(name, microseconds) for all others, in the order of a turn.
  template <class Visitor>
  void for_each(Visitor visit) const {
    for (std::size_t stage = 1; stage < stage_names.size(); ++stage)
      visit(stage_names[stage], microseconds(static_cast<Stage>(stage)));
  }

 private:
  Clocks clocks_;
  Stage current_ = Stage::rest;
  std::uint64_t since_ = 0;
  std::array<std::uint64_t, stage_names.size()> ticks_{};
  std::uint64_t turn_began_ = 0, turn_began_ns_ = 0;
  std::uint64_t turns_ticks_ = 0, turns_ns_ = 0;
};

}  // namespace zef::worker
