// One simulated validator: real workers, balancer and controllers, each a separate process on the validator's bucket,
// restarted when it dies. The fault injector crashes, stalls and duplicates these processes.
//
// Thread rule: the simulation's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "balancer/balancer.h"
#include "net/rpc.h"
#include "sim/bucket.h"
#include "sim/controllers.h"
#include "sim/network.h"
#include "sim/platform.h"
#include "store/retrying_store.h"
#include "worker/worker.h"

namespace zef::sim {

struct ValidatorOptions {
  std::size_t workers = 2;      // at the beginning
  std::size_t controllers = 0;  // they run between workers_min and one more than `workers`
  std::size_t workers_min = 1;
  Duration fee_period = std::chrono::seconds(2);
  Duration map_period = std::chrono::seconds(10);
  Duration checkpoint_period = std::chrono::seconds(2);  // zero: never
  Duration garbage_grace = std::chrono::seconds(2);      // zero: never deleted
  Duration publish_period{};                             // of its books, for auditors; zero: never
  bool newcomer = false;                                 // it joins in a later epoch
  Journal* single = nullptr;  // it is one process on a platform, whose checkers report there; no controllers
  bool behind_front = false;  // a Byzantine proxy (front.h) listens at the public address
  // Needs controllers. Workers have random names and reuse their slot's address, and a platform follows the load.
  bool pool = false;
  bool scaled = false;           // has the limits of sim/scaled_limits.h
  bool repeats_upgrade = false;  // its operator runs `zef store upgrade` under load, which must disturb nothing
  bool rotates_watermark = false;
  bool probes_anchor = false;    // at each start and in health checks, as with an external anchor
  bool checks_rollback = false;  // at each start, as with an external anchor
  bool watches_store = false;    // its workers notice an outage even while they are idle, as real ones do
  Duration scrub_period = std::chrono::hours(1);
  Journal* false_alarms = nullptr;  // its store keeps everything, so a blocked shard is reported here
  bool cools = false;               // all the time, with a tiny cache, while its store damages tables

  // One of eight validators checks its anchor as an external one, and rotates its watermarks.
  void use_anchor_by(std::uint64_t number, Journal& journal, bool cooling = false) {
    false_alarms = &journal;
    cools = cooling;
    rotates_watermark = checks_rollback = number % 8 == 2;
  }
};

class Validator {
 public:
  // All but the options outlive it.
  Validator(Schedule& schedule, Network& network, SimRng rng, const protocol::Genesis& genesis,
            const crypto::SigningKey& key, std::size_t index, std::size_t position, const ValidatorOptions& options);
  Validator(const Validator&) = delete;
  Validator& operator=(const Validator&) = delete;
  ~Validator();

  // Makes the store, which knows the epochs that `rules` does, and starts all processes.
  void start(const protocol::Network& rules);
  [[nodiscard]] bool started() const { return starts_ > 0; }
  [[nodiscard]] bool is_stopped() const { return is_stopped_; }
  [[nodiscard]] std::size_t index() const { return index_; }             // among all validators of this world
  [[nodiscard]] protocol::ValidatorIndex seat() const { return seat_; }  // in the committee
  // Where clients find it: the balancer's address.
  [[nodiscard]] const net::Address& address() const { return address_; }
  // The balancer itself.
  [[nodiscard]] const net::Address& inner_address() const { return inner_address_; }
  [[nodiscard]] const crypto::SigningKey& key() const { return key_; }
  [[nodiscard]] bool cools() const { return options_.cools; }
  [[nodiscard]] Bucket& bucket() { return bucket_; }
  // What it publishes: certified operations and accounts.
  [[nodiscard]] bool publishes() const { return options_.publish_period > Duration::zero(); }
  [[nodiscard]] Bucket& certified() { return certified_; }
  [[nodiscard]] Bucket& states() { return states_; }
  [[nodiscard]] std::size_t worker_count() const { return count_; }       // that are to run now
  [[nodiscard]] std::size_t slot_count() const { return slots_.size(); }  // that may ever run
  // Of the slots of workers, the controllers, and the balancer's last.
  [[nodiscard]] const std::vector<Site>& sites() const { return sites_; }
  // Every slot has a serving worker, and each shard is served by one process.
  [[nodiscard]] bool complete() const;
  // All workers that have started serving, including replaced ones.
  [[nodiscard]] std::vector<const worker::Worker*> workers() const;
  // Null unless the slot's newest process serves.
  [[nodiscard]] const worker::Worker* worker_in(std::size_t slot) const;
  // Every slot that is to run has a worker with shards.
  [[nodiscard]] bool all_have_shards() const;
  // Summed over the workers; valid only while complete().
  [[nodiscard]] protocol::Totals totals() const;
  // Adds live workers' checkpoint and garbage counts, and controllers' actions.
  void count_up(std::map<std::string, std::uint64_t>& counters) const;
  // Ends platform faults. Starts a controller if there is none and a failover has run: only a controller reassigns
  // shards that were given to a dead process.
  void tidy_up();
  // None: nullptr.
  [[nodiscard]] Controllers* controllers() { return controllers_.get(); }

  // ---- faults. Those of a single process hit its newest instance; its shards never move.
  // From now until tidy_up(), its platform has faults of its own.
  void roughen_platform();
  // The process crashes, and restarts after `down`. With `power`, its peers are not notified.
  void crash_worker(std::size_t slot, Duration down, bool power);
  // The process drains and exits, and another one starts.
  void stop_worker(std::size_t slot);
  // A second process of the same name starts beside the first. In a pool, where names differ, as stop_worker().
  void double_worker(std::size_t slot);
  // The same, but the second process may not write to the anchor, and is not restarted.
  void double_worker_without_anchor(std::size_t slot);
  void stall_worker(std::size_t slot, Duration time);
  // A query that reached the balancer also reaches stalled workers, as through a balancer with an old map. It wakes a
  // single process.
  void on_query(ByteView query);
  // Permanently cuts the process off from the store.
  ledger::WorkerId cut_off_store(std::size_t slot);
  void crash_balancer(Duration down, bool power);
  // Ends the balancer, which never restarts. The workers' state remains for the checkers, but nobody reaches it.
  void stop_for_good();
  // Moves some of a worker's shards to another one, as a controller would.
  void move_shards(std::size_t from, std::size_t to);
  // Reassigns a worker's shards, as a controller that suspects it would. A live victim continues until it notices.
  void fail_over_worker(std::size_t victim, std::size_t new_owner);
  [[nodiscard]] bool is_single() const { return options_.single != nullptr; }  // its platform moves its clock
  void jump_clocks(Duration by);
  // P8: while its clock is behind, a validator refuses the rounds of order files. A clock that is ahead stays wrong.
  void correct_slow_clocks();
  // CPU time that its workers use together, in hundredths of a core: what controllers act upon.
  void set_load(std::uint64_t percent);

  // Called when a worker has begun to serve.
  void on_serving(std::function<void()> callback) { on_serving_ = std::move(callback); }
  [[nodiscard]] std::uint64_t starts() const { return starts_; }

 private:
  struct WorkerProcess;
  struct BalancerProcess;
  struct Slot {
    std::string name;
    std::unique_ptr<WorkerProcess> process;
    std::vector<std::unique_ptr<WorkerProcess>> strays;  // replaced, but still running
  };
  void start_worker(std::size_t slot);
  void start_balancer();
  [[nodiscard]] std::unique_ptr<store::ObjectStore> store_without_faults();
  void initialise_store(const protocol::Network& rules);
  Task<> repeat_upgrade();
  Task<> damage_tables();
  Task<> watch_for_false_alarms();
  void note_alarm(const Error& why) const;
  Task<> run_worker(std::size_t slot, WorkerProcess& process);
  void ended(std::size_t slot, const WorkerProcess* process);
  void restart_later(std::size_t slot, Duration down);
  void make_controllers(std::size_t count, int workers_min, int workers_max);
  void make_platform();
  void raise(std::size_t count);
  void end_last();
  template <class Visit>
  void for_each_process(Visit visit) const;

  Schedule& schedule_;
  Network& network_;
  SimRng rng_;
  const protocol::Genesis& genesis_;
  const crypto::SigningKey& key_;
  std::size_t index_;
  protocol::ValidatorIndex seat_;
  ValidatorOptions options_;
  SimExecutor& supervisor_;
  net::Address address_;
  net::Address inner_address_;
  Bucket bucket_;
  Bucket certified_;
  Bucket states_;
  std::vector<Site> sites_;
  std::vector<Slot> slots_;
  std::size_t count_;
  std::uint64_t load_percent_ = 0;
  struct StaleRoute {
    MonotonicTime until;
    std::size_t queries_left;
    std::unique_ptr<net::RpcClient> worker;
  };
  std::unique_ptr<net::Transport> stale_transport_;
  std::vector<StaleRoute> stale_routes_;
  std::unique_ptr<BalancerProcess> balancer_;
  std::unique_ptr<Controllers> controllers_;
  std::unique_ptr<Platform> platform_;
  std::unique_ptr<store::ObjectStore> rescuers_store_;
  std::function<void()> on_serving_;
  std::uint64_t starts_ = 0;
  std::uint64_t added_ = 0;
  std::uint64_t retired_ = 0;
  bool failed_over_ = false;
  bool tidied_up_ = false;
  bool is_stopped_ = false;
  std::uint64_t tables_damaged_ = 0;
  TaskScope rescuers_;  // last: its tasks use the store
};

// The host at which a worker slot listens for balancers and sends its responses.
[[nodiscard]] std::string worker_host(std::size_t validator, std::size_t slot);

}  // namespace zef::sim
