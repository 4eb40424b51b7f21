// A hosting platform for the hosted drill: an HTTP front, below a path, that starts a `zef validator` instance when a
// request finds none. Like a service mesh, it retries a request that gets 503 or no response. The drill decides when to
// freeze, double and end instances, and what their clocks show.
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include <deque>

#include "demo/single_process.h"
#include "drills/stand_in_store.h"
#include "net/clock_shift.h"

namespace zef::measurements {

using namespace demo;

class StandInPlatform {
 public:
  struct Instance {
    std::size_t number = 0;  // from 1
    std::unique_ptr<net::ClockShift> clock;
    std::unique_ptr<SingleProcess> process;
    bool routed = true;  // it gets requests, and is not expected to exit
    std::optional<MonotonicTime> frozen_at;
    std::uint64_t refusals = 0;  // responses with status 503
  };
  struct FirstResponse {
    std::size_t round_trips = 0;  // drills::StandInStore::chain()
    Duration time{};
  };

  StandInPlatform(net::Loop& loop, const localnet::NetworkDirectory& directory, drills::StandInStore& store)
      : loop_(loop), directory_(directory), store_(store) {}
  // `flags`: of all instances.
  [[nodiscard]] Result<void> listen(std::vector<std::string> flags);
  [[nodiscard]] net::Address address() const;

  // Instances stay where they are until the platform is destroyed.
  [[nodiscard]] Result<Instance*> start_instance();
  // The newest one that gets requests; a new one if there is none.
  [[nodiscard]] Result<Instance*> current();
  void kill(Instance& instance);
  [[nodiscard]] Task<Result<void>> stop(Instance& instance);
  // A frozen instance gets copies of some of the requests that others serve, and finds them when it is thawed.
  void freeze(Instance& instance);
  // Its clocks have stood still; the wall clock then jumps by `wall_jump`.
  void thaw(Instance& instance, Duration wall_jump);
  // Moves the wall clock of instances that start from now on.
  void let_pass(Duration time) { calendar_ += time; }

  [[nodiscard]] std::size_t instances() const { return instances_.size(); }
  // From the start of the newest instance to the first response that a client got afterwards.
  [[nodiscard]] const std::optional<FirstResponse>& first_response() const { return first_response_; }
  // Instances that exited unexpectedly, with their last log line.
  [[nodiscard]] const std::vector<std::string>& crashes() const { return crashes_; }

 private:
  Task<> forward(net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer);
  Task<http::TransferResult> send_to(Instance& instance, net::HttpRequest request);
  Task<std::optional<http::TransferResult>> ask(Instance& instance, net::HttpRequest request);
  Task<> send_copy(Instance& instance, net::HttpRequest request);
  std::vector<Instance*> routed();

  net::Loop& loop_;
  const localnet::NetworkDirectory& directory_;
  drills::StandInStore& store_;
  std::vector<std::string> flags_;
  std::unique_ptr<http::Client> http_;
  std::deque<Instance> instances_;
  std::size_t next_instance_ = 0;
  Duration calendar_{};
  MonotonicTime last_start_;
  std::optional<FirstResponse> first_response_;
  std::vector<std::string> crashes_;
  std::unique_ptr<net::HttpServer> server_;
  TaskScope copies_;  // last, with the next: their tasks use everything above
  TaskScope requests_;
};

}  // namespace zef::measurements
