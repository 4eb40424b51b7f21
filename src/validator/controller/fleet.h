// The workers of one validator as a controller, or an operator, sees them: finds them by their heads in the store, asks
// each for its report over the internal port, and passes commands on. What a command did is read from the shard map,
// whatever the workers answer.
//
// Thread rule: one executor. What it is given outlives it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "controller/controller.h"
#include "ledger/ownership.h"
#include "ledger/peer_messages.h"
#include "net/rpc.h"

namespace zef::controller {

namespace peer = ledger::peer;

struct FleetOptions {
  bool pool = false;  // workers start unannounced, so the roster is read as often as reports are asked for
  Duration report_every = std::chrono::seconds(1);
  // For workers that own nothing; it lists the store, once for each worker. The first while somebody is expected or
  // does not answer.
  Duration find_every = std::chrono::seconds(3);
  Duration find_idle_every = std::chrono::seconds(30);
  Duration smoothing{};  // loads of shards are averages over about this time; zero: of the last two reports
  Duration call_time_max = std::chrono::seconds(2);
  Duration store_time_max = std::chrono::seconds(4);     // a worker tries its store before it answers
  Duration report_time_max = std::chrono::seconds(10);   // a late report is one all the same
  Duration move_time_max = std::chrono::seconds(90);     // reading a large shard takes its time
  Duration resend_after = std::chrono::seconds(3);       // to give what has not left
  Duration look_every = std::chrono::milliseconds(200);  // at the map, while a move is under way
};

// A worker that has an Active head, and what it said last.
struct FleetMember {
  ledger::WorkerHead head;
  std::optional<peer::Report> report;
  MonotonicTime heard{};  // when
  double cpu = 0;         // CPU seconds per second between its last two reports
  double answered = 0;    // queries of clients a second, between these
  std::vector<ShardLoad> shards;
};

class Fleet final : public Workers {
 public:
  Fleet(Executor& executor, Rng& rng, store::ObjectStore& store, net::Transport& internal, FleetOptions options = {});
  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;
  ~Fleet() override;

  // Begins to find workers and to ask them, until destruction.
  void start();
  // Once: finds all workers and asks each, for those who do not start(). Errors: unavailable, corrupt (the store).
  Task<Result<void>> look();

  // What the workers that answer say is wrong with their store, if anything. Takes some seconds if there is.
  Task<std::map<WorkerId, std::string>> store_errors();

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
  // Tells the worker to scrub and repair its stored state now.
  Task<Result<void>> scrub(WorkerId worker);
  // Several shards of one worker; returns how many the map gives to the receiver in the end.
  Task<Result<std::size_t>> give(WorkerId from, WorkerId to, std::vector<ShardId> shards);

 private:
  struct Member;
  struct Batch;  // the moves between two workers, or the rescues of one victim, that were asked for in one turn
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
  Task<> ask_store(std::shared_ptr<Member> member, std::map<WorkerId, std::string>& errors);
  void reach(const std::shared_ptr<Member>& member);
  [[nodiscard]] bool heard_lately(const Member& member) const;
  void take(Member& member, peer::Report report);
  // What is asked for under this key in this turn; its flow begins when the turn has ended.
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
  const WorkerId me_;  // as a rescuer; never a worker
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
