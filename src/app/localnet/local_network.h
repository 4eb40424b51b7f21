// A network on this machine: its directory (network_directory.h) and its validators' processes, as children of this
// one. `zef net up`, the demo, the benchmarks and tests use it.
//
// Processes: of each validator a balancer, a controller and the workers that the controller wants; a signer, if the
// workers are not to have the key; a gateway, if there are to be some. Children that die are started again (delays of 0.1 to
// 5 s) until their validator is stopped. They end with this process, however it ends (PR_SET_PDEATHSIG), and only
// children started here are ever waited for or signalled.
//
// Thread rule: the loop's thread. The loop outlives the network.
#pragma once

#include <csignal>
#include <deque>

#include "localnet/managed_process.h"
#include "store/object_store.h"

namespace zef::localnet {

struct ValidatorView {
  std::string name;
  std::string address;  // of its balancer, as in network.json
  bool up = false;      // meant to run
  ProcessView balancer;
  ProcessView controller;
  std::optional<ProcessView> signer;
  std::optional<ProcessView> gateway;
  std::vector<ProcessView> workers;  // those that are meant to run, or still do
};

// Receives events for the user, such as "validator-1/w0 was killed by signal 9; restarting it".
using LocalNetworkNews = std::function<void(const std::string& line)>;

class LocalNetwork {
 public:
  // Opens the network in the directory, or makes a new one if the directory is missing, empty, or holds one whose making was
  // interrupted. Starts nothing. Errors: refused (the directory is something else; another process uses it),
  // invalid_input (options that contradict it), corrupt, io.
  [[nodiscard]] static Result<std::unique_ptr<LocalNetwork>> open(net::Loop& loop, std::filesystem::path dir,
                                                                  const LocalNetworkOptions& options = {},
                                                                  const LocalNetworkProgress& progress = {});
  ~LocalNetwork();  // kills (-9) and reaps what still runs
  LocalNetwork(const LocalNetwork&) = delete;
  LocalNetwork& operator=(const LocalNetwork&) = delete;

  // All validators; returns when every process serves. If one cannot, all stop, and its last log line is the error.
  [[nodiscard]] Task<Result<void>> start() { return start(all()); }
  // SIGTERM to all, so that they drain; after `limit` SIGKILL. Returns when all have ended.
  [[nodiscard]] Task<void> stop(Duration limit = stop_time_max) { return stop(all(), SIGTERM, limit); }

  [[nodiscard]] Task<Result<void>> start_validator(std::size_t validator) { return start({validator}); }
  // Adds a validator that gets this committee index in a later epoch (docs/operate/reconfiguration.md), and returns its
  // number for start_validator(). It has no signer or gateway, and is absent when the network is opened again.
  [[nodiscard]] Result<std::size_t> add_newcomer(protocol::ValidatorIndex seat);
  // As stop(). With SIGKILL: at once, as a crash.
  [[nodiscard]] Task<void> stop_validator(std::size_t validator, int signal = SIGTERM) {
    return stop({validator}, signal, stop_time_max);
  }
  // Signals one process, which is then started again if it dies. False if it does not run.
  bool kill(std::size_t validator, std::string_view process, int signal = SIGKILL);  // "balancer", "w0", ...
  bool kill_worker(std::size_t validator, std::size_t worker, int signal = SIGKILL) {
    return kill(validator, directory_.worker_name(worker), signal);
  }
  // Waits until every process of every validator that is meant to run serves; whether that came in time.
  [[nodiscard]] Task<bool> wait_until_serving(Duration limit);

  void on_news(LocalNetworkNews news) { news_ = std::move(news); }

  [[nodiscard]] const NetworkDirectory& directory() const { return directory_; }
  [[nodiscard]] const std::filesystem::path& dir() const { return directory_.dir; }
  [[nodiscard]] bool is_new() const { return directory_.is_new; }  // made by this open()
  [[nodiscard]] const LocalNetworkSettings& settings() const { return directory_.settings; }
  [[nodiscard]] const std::string& faucet_url() const { return options_.faucet; }  // empty: none is offered
  [[nodiscard]] const protocol::Genesis& genesis() const { return directory_.genesis; }
  [[nodiscard]] const protocol::Network& network() const { return network_; }
  // Of the balancers, in the order of the genesis; then of newcomers.
  [[nodiscard]] std::vector<net::Address> addresses() const { return client::addresses_of(directory_.endpoints); }
  // Of a genesis account of a network without a wallet.
  [[nodiscard]] crypto::SigningKey account_key(std::uint64_t account) const;
  [[nodiscard]] std::vector<crypto::SigningKey> account_keys() const;  // of all users' accounts

  [[nodiscard]] std::size_t size() const { return validators_.size(); }
  [[nodiscard]] std::vector<ValidatorView> validators() const;
  // The sum over the processes of this kind, in all validators.
  [[nodiscard]] ProcessUsage usage(ProcessKind kind) const;

 private:
  struct Validator {
    bool up = false;
    bool store_checked = false;
    std::deque<ManagedProcess> processes;
  };
  using Indices = std::vector<std::size_t>;
  static constexpr Duration stop_time_max = std::chrono::seconds(20);

  LocalNetwork(net::Loop& loop, NetworkDirectory directory, LocalNetworkOptions options);
  void add_validator(const RunPorts& ports);
  [[nodiscard]] Indices all() const;
  void schedule_poll();
  void poll();
  Task<Result<void>> prepare_store(std::size_t index);
  void follow_counts();
  void follow_count(std::size_t index);
  Task<Result<void>> start(Indices which);
  Task<Result<void>> wait_for_start(std::size_t index);
  Task<void> stop(Indices which, int signal, Duration limit);
  std::vector<ManagedProcess*> processes_of(const Indices& which);
  // Whether `holds` became true of all these validators' processes in time.
  Task<bool> wait_for_all(Indices which, std::function<bool(const ManagedProcess&)> holds, MonotonicTime give_up);

  net::Loop& loop_;
  NetworkDirectory directory_;
  protocol::Network network_;
  LocalNetworkOptions options_;       // of this run
  std::deque<Validator> validators_;  // newcomers are added while others run
  LocalNetworkNews news_;
  std::string count_error_;     // reported already
  std::string scrape_targets_;  // as they were written last
  TimerId poll_timer_ = TimerId::none;
  TimerId follow_timer_ = TimerId::none;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace zef::localnet
