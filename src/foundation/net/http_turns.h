// The order in which an HTTP server gives complete requests to its handler: fair queuing between classes of size, each a
// power of two, and first come, first served within a class. Each class gets an equal share of the bytes. So a short request
// overtakes a backlog of long ones, and a long one is not starved by short ones.
//
// Pure; one thread. Each call takes logarithmic time.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <compare>
#include <cstdint>
#include <set>

namespace zef::net {

class HttpTurns {
 public:
  struct Turn {
    std::uint64_t due = 0;  // in virtual time, which counts cost
    std::uint64_t connection = 0;
    std::uint64_t cost = 0;
    friend auto operator<=>(const Turn&, const Turn&) = default;
  };

  // A connection has at most one turn.
  Turn add(std::uint64_t connection, std::uint64_t bytes) {
    const std::uint64_t cost = bytes + fixed_cost;
    std::uint64_t& due = last_due_.at(static_cast<std::size_t>(std::bit_width(cost)));
    due = std::max(due, now_) + cost;
    return *waiting_.insert({due, connection, cost}).first;
  }
  void remove(const Turn& turn) { waiting_.erase(turn); }

  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  // These two need a waiting request.
  [[nodiscard]] const Turn& next() const { return *waiting_.begin(); }
  Turn take() {
    now_ = next().due;
    return waiting_.extract(waiting_.begin()).value();
  }

 private:
  static constexpr std::uint64_t fixed_cost = 512;

  std::set<Turn> waiting_;
  std::array<std::uint64_t, 65> last_due_{};  // by class
  std::uint64_t now_ = 0;
};

}  // namespace zef::net
