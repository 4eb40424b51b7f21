// The simulated network, with TCP semantics. Frames of one connection arrive in order or not at all; there is no order
// across connections. A failure drops a whole connection with its frames in flight. The two ends notice at different
// times, or only by timeout (after a power loss).
//
// Every process has a site; links between sites can be cut and healed. Delivery times are rounded, so that frames that
// arrive together are handled in one tick. Thread rule: the simulation's thread. The network outlives everything made
// from it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "net/transport.h"
#include "sim/random.h"
#include "sim/schedule.h"

namespace zef::sim {

enum class Site : std::uint32_t {};

struct NetworkFaultRates {
  Duration delay_min = std::chrono::microseconds(200);
  Duration delay_max = std::chrono::milliseconds(3);
  Duration grain = std::chrono::milliseconds(1);
  std::uint64_t cut_chance = 0;     // of a frame, in millionths: its connection breaks
  std::uint64_t refuse_chance = 0;  // of a connect
  std::uint64_t slow_chance = 0;    // of a frame: it takes slow_delay longer
  Duration slow_delay = std::chrono::seconds(1);
};

// A frame that has left its process, whether or not it arrives.
struct Sent {
  const net::Address& listening;  // of the connection
  std::uint64_t connection;       // its number
  bool to_listener;               // a request; else an answer
  ByteView frame;
  bool hostile = false;  // the client of the connection follows no procedure
  Site client{};
};

class Network {
 public:
  Network(Schedule& schedule, SimRng rng);
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;
  ~Network();

  [[nodiscard]] std::unique_ptr<net::Transport> transport(SimExecutor& process, Site site);
  [[nodiscard]] Site new_site();
  [[nodiscard]] Site new_hostile_site();

  void set_fault_rates(const NetworkFaultRates& fault_rates);
  void on_sent(std::function<void(const Sent&)> callback);
  // Called when a server closes a connection by sending beyond its "frame" or "queue" limit.
  void on_overflow(std::function<void(const net::Address& server, std::string_view limit)> callback);
  // Partitions the two sites in both directions until healed. Frames are queued, and connections that wait too long
  // break.
  void block(Site one, Site other);
  // New connections from the site are refused, as by a firewall, until it is healed.
  void refuse_from(Site site);
  void heal();
  [[nodiscard]] bool blocked(Site one, Site other) const;
  // Breaks every connection of the site.
  void cut(Site site);
  // Simulates a power loss: the site's connections go silent, and peers notice late.
  void silence(Site site);

  struct Counters {
    std::uint64_t frames = 0, cuts = 0, refused = 0, slow = 0;
  };
  [[nodiscard]] const Counters& counters() const;

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace zef::sim
