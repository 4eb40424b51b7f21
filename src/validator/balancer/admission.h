// How many questions one worker may have under way: as many as it answers in about half a second, so that what is let
// in is answered that soon, whatever the load. The rest is refused at once, which costs next to nothing, and told to
// come back when its turn may be. Where an answer takes long without any load, as on a slow store, it is twice that
// time.
//
// Finishing goes before beginning: orders have three quarters of the room, certificates and questions all of it. And
// who asks little is let in when those who ask much are not.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/executor.h"

namespace zef::balancer {

class Admission {
 public:
  static constexpr Duration period = std::chrono::milliseconds(500);  // between two calls of look()
  static constexpr double room_at_first = 4096;                       // while nothing is known of the worker
  static constexpr double room_min = 1000;
  static constexpr std::size_t little = 16;  // questions that a client has under way

  [[nodiscard]] bool admits(std::size_t under_way, std::size_t of_this_client, bool begins) const {
    const double room = of_this_client < little ? 2 * room_ : room_;
    return static_cast<double>(under_way) < (begins ? 0.75 * room : room);
  }
  void refused() { ++refused_; }
  // Only what cost the worker something: junk is answered quickly.
  void answered(Duration after) {
    ++answered_;
    fastest_ = std::min(fastest_, after);
  }
  void look() {
    if (answered_ > 0) {  // a worker that answers nothing may be about to be replaced: that says nothing of its heirs
      constexpr Duration longest = std::chrono::seconds(2);
      unburdened_ = refused_ == 0 ? fastest_ : std::min(unburdened_, fastest_);
      const double periods = in_periods(std::clamp(2 * unburdened_, period, longest));
      const double room = std::max(static_cast<double>(answered_) * periods, room_min);
      room_ = refused_ == 0 ? std::max(room, room_) : room;
    }
    // Whoever was refused came back as often as he was told to.
    const double waiting = static_cast<double>(refused_) * in_periods(retry_after_);
    retry_after_ = std::clamp(std::chrono::duration_cast<Duration>(period * (waiting / room_)), retry_min, retry_max);
    answered_ = refused_ = 0;
    fastest_ = Duration::max();
  }
  [[nodiscard]] std::uint32_t retry_after_ms() const {
    return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(retry_after_).count());
  }

 private:
  static constexpr Duration retry_min = std::chrono::milliseconds(100);
  static constexpr Duration retry_max = std::chrono::seconds(3);
  static double in_periods(Duration time) {
    return static_cast<double>(time.count()) / static_cast<double>(period.count());
  }

  double room_ = room_at_first;
  Duration unburdened_{};  // the time of an answer while there was room for all
  Duration retry_after_ = retry_min;
  // Since the last look:
  std::uint64_t answered_ = 0;
  std::uint64_t refused_ = 0;
  Duration fastest_ = Duration::max();
};

}  // namespace zef::balancer
