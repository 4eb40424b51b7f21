// Divides a bounded resource among clients, so that a full queue refuses its heaviest client and not its newest one.
// Addresses get equal shares, and the flows of one address divide its share equally. More connections therefore gain a
// client nothing against other addresses.
//
// Pure; one thread. Each call takes constant time, and only flows that hold something use memory.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <unordered_map>

namespace zef::net {

// The unit of fairness.
struct FlowId {
  std::uint64_t address = 0;  // address_key()
  std::uint64_t number = 0;   // within the address, such as a connection
  friend auto operator<=>(const FlowId&, const FlowId&) = default;
};

// Equal for all peers ("address:port") that count as one address (net/crowds.h).
[[nodiscard]] std::uint64_t address_key(const std::string& peer);

class FairShares {
 public:
  // An address can create idle flows at will. It gets this many at weight 1; heavier ones must fit the capacity.
  static constexpr std::size_t idle_flows_max = 8192;

  // Admits every flow until `capacity` is used. Beyond that, admits idle flows and flows below their share.
  [[nodiscard]] bool admits(FlowId flow, std::size_t capacity, std::size_t weight = 1) const;
  // Each take() needs one release() of the same positive weight, even if the flow's connection has closed.
  void take(FlowId flow, std::size_t weight = 1);
  void release(FlowId flow, std::size_t weight = 1);

  [[nodiscard]] std::size_t held() const { return held_; }
  [[nodiscard]] std::size_t held_by(FlowId flow) const;
  // Whether the address holds less than the mean of all addresses that hold something.
  [[nodiscard]] bool is_below_mean(std::uint64_t address) const;

 private:
  struct Source {
    std::size_t held = 0;
    std::unordered_map<std::uint64_t, std::size_t> flows;
  };
  std::unordered_map<std::uint64_t, Source> sources_;
  std::size_t held_ = 0;
};

}  // namespace zef::net
