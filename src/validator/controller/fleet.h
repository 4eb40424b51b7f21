// The client through which controllers and operators reach a validator's workers. It discovers them by their worker heads,
// polls their reports on the internal port, and sends commands. It reads the outcome of a move from the shard map,
// whatever the workers respond.
//
// Thread rule: one executor. Its arguments outlive it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "controller/controller.h"
#include "ledger/ownership/ownership.h"
#include "ledger/peer_messages.h"
#include "net/rpc.h"

namespace zef::controller {

namespace peer = ledger::peer;

struct FleetOptions {
  bool pool = false;  // workers start unannounced, so the roster is read as often as reports are asked for
  Duration report_every = std::chrono::seconds(1);
  // Periods of the store listing that finds workers without shards, at one LIST per worker. The first applies while a
  // worker is expected or silent.
  Duration find_every = std::chrono::seconds(3);
  Duration find_idle_every = std::chrono::seconds(30);
  Duration smoothing{};  // time constant of the shards' load averages; zero: no smoothing
  Duration call_time_max = std::chrono::seconds(2);
  Duration report_time_max = std::chrono::seconds(10);    // a late report still counts
  Duration move_time_max = std::chrono::seconds(90);      // large shards load slowly
  Duration resend_after = std::chrono::seconds(3);        // for shards that have not moved yet
  Duration poll_period = std::chrono::milliseconds(200);  // at the map, during a move
};

// A worker with an Active head, and its latest report.
struct FleetMember {
  ledger::WorkerHead head;
  std::optional<peer::LoadReport> report;
  MonotonicTime heard{};  // when the report arrived
  double cpu = 0;         // CPU seconds per second between its last two reports
  double answered = 0;    // client queries per second in that interval
  std::vector<ShardLoad> shards;
};

class Fleet final : public Workers {
 public:
  Fleet(Executor& executor, Rng& rng, store::ObjectStore& store, net::Transport& internal, FleetOptions options = {});

  // Starts discovery and polling, which run until destruction.
  void start();
  // Discovers and polls the workers once, instead of start(). Errors: unavailable, corrupt (the store).
  Task<Result<void>> refresh();

  [[nodiscard]] std::vector<FleetMember> members() const;
  [[nodiscard]] const ledger::MapSnapshot& map() const { return map_.snapshot(); }  // as owners() has read it last

  [[nodiscard]] std::vector<WorkerReport> reports() override;
  [[nodiscard]] std::vector<WorkerId> busy() override;
  [[nodiscard]] std::vector<WorkerId> known() override;
  [[nodiscard]] std::vector<GoneWorker> gone() override;
  void on_gone(std::function<void()> callback) override { on_gone_ = std::move(callback); }
  Task<Result<void>> dismiss(WorkerId worker) override;
  void expect_more() override;
  Task<Result<ShardOwners>> owners() override;
  [[nodiscard]] bool is_blocked(ShardId shard) const override;
  Task<Result<void>> move(Move move) override;
  Task<Result<void>> fail_over(Failover failover) override;
  Task<Result<void>> retire(WorkerId worker, bool away) override;
  // Makes the worker scrub and repair its stored state now.
  Task<Result<void>> scrub(WorkerId worker);
  // Moves several shards of one worker, and returns how many the recipient owns afterwards.
  Task<Result<std::size_t>> give(WorkerId from, WorkerId to, std::vector<ShardId> shards);

 private:
  struct Member;
  struct Batch;  // one event loop iteration's moves between two workers, or failovers of one victim
  Task<> find_again_and_again();
  Task<> ask_again_and_again();
  Task<Result<void>> find();
  Task<> watch_roster();
  Task<> watch_store_access();
  Task<std::optional<bool>> can_write(std::shared_ptr<Member> member, bool tests);
  Task<std::set<WorkerId>> find_cut_off();
  void meet(ledger::WorkerHead head);
  void forget(WorkerId sealed);
  Task<> examine(std::shared_ptr<Member> member);
  Task<bool> another_accepts();
  Task<Result<void>> connect_to(net::Address address);
  void note_gone(Member& member);
  Task<> ask(std::shared_ptr<Member> member);
  void reach(const std::shared_ptr<Member>& member);
  [[nodiscard]] bool heard_lately(const Member& member) const;
  void take(Member& member, peer::LoadReport report);
  // The open batch for this key. `flow` processes it after the current event loop iteration.
  template <class Key>
  std::shared_ptr<Batch> join(std::map<Key, std::shared_ptr<Batch>>& open, const Key& key,
                              Task<> (Fleet::*flow)(Key, std::shared_ptr<Batch>));
  Task<> carry_out(std::pair<WorkerId, WorkerId> who, std::shared_ptr<Batch> batch);
  [[nodiscard]] bool has_ended(WorkerId worker) const;
  [[nodiscard]] bool takes_nothing(ledger::WorkerId worker, MonotonicTime since) const;
  Task<Result<std::vector<ledger::OwnedShard>>> make_move(WorkerId from, WorkerId to, std::vector<ShardId> shards);
  Task<Result<void>> command(WorkerId worker, peer::PeerRequest request);
  Task<> deal(WorkerId victim, std::shared_ptr<Batch> dealing);
  Task<> notify(WorkerId worker, ledger::peer::PeerRequest request);

  Executor& executor_;
  Rng& rng_;
  store::ObjectStore& store_;
  net::Transport& internal_;
  const FleetOptions options_;
  const WorkerId me_;  // identifies this process in SEALs; never a worker's id
  std::map<WorkerId, std::shared_ptr<Member>> members_;
  std::set<WorkerId> sealed_;
  std::optional<WorkerId> cut_off_;  // from the store, and due for failover
  std::function<void()> on_gone_;
  MonotonicTime expected_until_{};
  std::map<std::pair<WorkerId, WorkerId>, std::shared_ptr<Batch>> batches_;
  std::map<WorkerId, std::shared_ptr<Batch>> dealings_;
  ledger::MapReader map_;
  std::vector<double> loads_;  // by shard, smoothed
  TaskScope scope_;            // last: its tasks use everything above
};

}  // namespace zef::controller
