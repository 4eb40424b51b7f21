#include "localnet/local_network.h"

#include <fmt/core.h>

#include <algorithm>
#include <numeric>

#include "base/log.h"
#include "client/epochs_file.h"
#include "controller/process_driver.h"
#include "files/files.h"
#include "ledger/identity/epochs.h"
#include "ledger/public_urls.h"
#include "localnet/network_text.h"
#include "localnet/store_pin.h"
#include "net/system_rng.h"
#include "store/file_markers.h"
#include "store/open_store.h"
#include "store/retrying_store.h"
#include "terminal/command.h"
#include "upgrade/upgrade.h"

namespace zef::localnet {
namespace {

using namespace std::chrono_literals;

constexpr Duration poll_period = 10ms;
constexpr Duration follow_period = 200ms;  // of the files with the desired numbers of workers
constexpr Duration start_time_max = 300s;  // replaying a long WAL is slow
constexpr std::size_t starting_max = 8;    // processes at a time, if a validator has no more

Task<Result<ledger::StoreId>> set_up_store(Executor& executor, const NetworkDirectory& directory, std::size_t index,
                                           bool publish, store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY_ASSIGN(const auto& id, co_await pin_store(directory, index, store, rng));
  ZEF_CO_TRY(co_await upgrade::upgrade_store(executor, store, rng));
  if (directory.is_newcomer(index)) {  // so that it cannot be shown forged epochs
    const protocol::Network known(directory.genesis);
    ZEF_CO_TRY(client::read_epochs_file(client::epochs_path(directory.network_path()), known));
    ZEF_CO_TRY(co_await ledger::write_epochs(store, known));
  }
  const std::string url = "file://" + (directory.validator_path(index) / "public").string();
  if (publish) ZEF_CO_TRY(co_await ledger::write_public_urls(store, {url + "/certified", url + "/states"}));
  co_return id;
}

// Clamps the number of workers to this run's limits, because an earlier run may have had others.
Result<void> prepare_count(const std::filesystem::path& file, const LocalNetworkSettings& settings) {
  int count = 0;
  if (terminal::path_exists(file)) ZEF_TRY_SET(count, controller::read_worker_count(file));
  return controller::write_worker_count(
      file, std::clamp(count, static_cast<int>(settings.workers), static_cast<int>(settings.workers_max)));
}

}  // namespace

Result<std::unique_ptr<LocalNetwork>> LocalNetwork::open(net::Loop& loop, std::filesystem::path dir,
                                                         const LocalNetworkOptions& options,
                                                         const LocalNetworkProgress& progress) {
  ZEF_TRY_ASSIGN(auto& directory, NetworkDirectory::open(dir, options, progress, loop.wall_now()));
  ZEF_TRY_ASSIGN(const auto& ports, RunPorts::choose(directory, options));
  if (options.gateway) ZEF_TRY(directory.make_operator_token());
  ZEF_TRY(directory.record_faucet(ports.faucet_url));
  std::unique_ptr<LocalNetwork> network(new LocalNetwork(loop, std::move(directory), options));
  network->options_.faucet = ports.faucet_url;
  while (network->size() < network->settings().validators) network->add_validator(ports);
  return network;
}

LocalNetwork::LocalNetwork(net::Loop& loop, NetworkDirectory directory, LocalNetworkOptions options)
    : loop_(loop), directory_(std::move(directory)), network_(directory_.genesis), options_(std::move(options)) {
  loop.on_signals({SIGCHLD}, [this, still = std::weak_ptr(alive_)](int) {
    if (!still.expired()) poll();
  });
}

LocalNetwork::~LocalNetwork() {
  loop_.cancel(poll_timer_);
  loop_.cancel(follow_timer_);
}

void LocalNetwork::add_validator(const RunPorts& ports) {
  const std::size_t index = size();
  Validator& validator = validators_.emplace_back();
  for (ProcessPlan& plan : plan_validator(directory_, index, options_, ports))
    validator.processes.emplace_back(loop_, directory_.endpoints.validators[index].name, std::move(plan),
                                     options_.restart_delay, [this] { schedule_poll(); });
}

Result<std::size_t> LocalNetwork::add_newcomer(protocol::ValidatorIndex seat) {
  ZEF_TRY(directory_.add_newcomer(seat));
  add_validator({});
  return size() - 1;
}

LocalNetwork::Indices LocalNetwork::all() const {
  Indices which(size());
  std::iota(which.begin(), which.end(), 0);
  return which;
}

std::vector<ManagedProcess*> LocalNetwork::processes_of(const Indices& which) {
  std::vector<ManagedProcess*> processes;
  for (const std::size_t index : which) {
    ZEF_CHECK(index < size());
    for (ManagedProcess& process : validators_[index].processes) processes.push_back(&process);
  }
  return processes;
}

// ---- watching

void LocalNetwork::schedule_poll() {
  if (poll_timer_ != TimerId::none) return;
  poll_timer_ = loop_.after(poll_period, [this] {
    poll_timer_ = TimerId::none;
    poll();
  });
}

// Called at each SIGCHLD, and while any process is starting.
void LocalNetwork::poll() {
  for (ManagedProcess* process : processes_of(all())) {
    if (const auto line = process->poll(); line && news_) news_(*line);
    if (process->running() && !process->ready()) schedule_poll();
  }
  std::string targets = scrape_targets(validators());
  if (targets == scrape_targets_) return;
  if (const auto written = files::write_file(directory_.scrape_targets_path(), as_bytes(targets)))
    scrape_targets_ = std::move(targets);
  else
    log::debug("localnet", "cannot write the scrape targets: {}", written.error().message);
}

Task<bool> LocalNetwork::wait_for_all(Indices which, std::function<bool(const ManagedProcess&)> holds,
                                      MonotonicTime give_up) {
  while (true) {
    poll();
    const bool done = std::ranges::all_of(processes_of(which), [&](const auto* process) { return holds(*process); });
    if (done || loop_.now() >= give_up) co_return done;
    co_await sleep_for(loop_, poll_period);
  }
}

Task<bool> LocalNetwork::wait_until_serving(Duration limit) {
  const auto serves = [](const ManagedProcess& process) {
    return !process.wanted() || (process.ready() && !process.dying());
  };
  return wait_for_all(all(), serves, loop_.now() + limit);
}

std::vector<ValidatorView> LocalNetwork::validators() const {
  std::vector<ValidatorView> views;
  for (std::size_t i = 0; i < size(); ++i) {
    const client::Endpoint& endpoint = directory_.endpoints.validators[i];
    ValidatorView& view = views.emplace_back(ValidatorView{endpoint.name, endpoint.address, validators_[i].up});
    for (const ManagedProcess& process : validators_[i].processes) {
      switch (process.plan.kind) {
        case ProcessKind::faucet: break;  // belongs to no validator
        case ProcessKind::gateway: view.gateway = process.view(); break;
        case ProcessKind::balancer: view.balancer = process.view(); break;
        case ProcessKind::controller: view.controller = process.view(); break;
        case ProcessKind::signer: view.signer = process.view(); break;
        case ProcessKind::worker:
          if (process.wanted() || process.running()) view.workers.push_back(process.view());
      }
    }
  }
  return views;
}

ProcessUsage LocalNetwork::usage(ProcessKind kind) const {
  ProcessUsage sum;
  for (const Validator& validator : validators_)
    for (const ManagedProcess& process : validator.processes)
      if (process.plan.kind == kind) process.add_usage_to(sum);
  return sum;
}

crypto::SigningKey LocalNetwork::account_key(std::uint64_t account) const {
  const auto seed = directory_.read_seed();
  ZEF_CHECK(seed);
  return derive_account_key(seed->view(), account);
}

std::vector<crypto::SigningKey> LocalNetwork::account_keys() const {
  std::vector<crypto::SigningKey> keys;
  while (keys.size() < settings().accounts) keys.push_back(account_key(keys.size()));
  return keys;
}

// ---- starting

Task<Result<void>> LocalNetwork::prepare_store(std::size_t index) {
  ZEF_CHECK(index < size());
  Validator& validator = validators_[index];
  if (validator.store_checked) co_return Result<void>{};
  net::SystemRng rng;
  store::OpenOptions how;
  how.file.threads = 1;
  ZEF_CO_TRY(store::upgrade_directory(directory_.store_url(index)));
  ZEF_CO_TRY_ASSIGN(auto& opened, store::open_store(loop_, directory_.store_url(index), how));
  const store::RetryPolicy patient{.deadline = 30s};
  store::RetryingStore store(std::move(opened), loop_, rng,
                             {.put = patient, .get = patient, .del = patient, .list = patient});
  const auto id = co_await set_up_store(loop_, directory_, index, options_.publish, store, rng);
  if (!id)
    co_return fail(id.error().kind, fmt::format("the store of {} ({}): {}", directory_.endpoints.validators[index].name,
                                                directory_.store_url(index), id.error().message));
  validator.store_checked = true;
  for (ManagedProcess& process : validator.processes) {
    std::vector<std::string>& words = process.plan.arguments;
    if (std::ranges::find(words, "--store") != words.end()) words.insert(words.end(), {"--store-id", id->hex()});
  }
  co_return Result<void>{};
}

void LocalNetwork::follow_counts() {
  follow_timer_ = loop_.after(follow_period, [this] {
    for (const std::size_t index : all())
      if (validators_[index].up) follow_count(index);
    follow_counts();
  });
}

// A worker that is not to run any more owns nothing by now, so it ends at once.
void LocalNetwork::follow_count(std::size_t index) {
  auto count = controller::read_worker_count(directory_.worker_count_path(index));
  if (!count) {
    if (news_ && count.error().message != count_error_) news_(count.error().message);
    count_error_ = count.error().message;
    return;
  }
  for (ManagedProcess& process : validators_[index].processes) {
    if (process.plan.kind != ProcessKind::worker) continue;
    if ((*count)-- > 0) {
      process.want();
    } else if (process.wanted()) {
      process.release();
      process.signal(SIGTERM);
    }
  }
}

Task<Result<void>> LocalNetwork::wait_for_start(std::size_t index) {
  const MonotonicTime give_up = loop_.now() + start_time_max;
  while (validators_[index].up) {
    std::string missing;
    std::optional<Error> failure;
    for (const ManagedProcess& process : validators_[index].processes) {
      if (process.ready() || !process.wanted()) continue;
      missing = process.title;
      if (process.start_failure()) failure = process.start_failure();
    }
    if (failure) co_return std::unexpected(std::move(*failure));
    if (missing.empty()) co_return Result<void>{};
    if (loop_.now() >= give_up)
      co_return fail(ErrorKind::unavailable, missing + " is not serving after five minutes; see its log");
    co_await sleep_for(loop_, poll_period);
  }
  co_return fail(ErrorKind::cancelled, "stopped during start-up");
}

Task<Result<void>> LocalNetwork::start(Indices which) {
  for (const std::size_t index : which) ZEF_CO_TRY(co_await prepare_store(index));
  for (const std::size_t index : which) ZEF_CO_TRY(prepare_count(directory_.worker_count_path(index), settings()));
  if (follow_timer_ == TimerId::none) follow_counts();
  const std::size_t at_a_time = std::max<std::size_t>(1, starting_max / (settings().workers + 2));
  for (std::size_t waited = 0, launched = 0; waited < which.size(); ++waited) {
    for (; launched < std::min(which.size(), waited + at_a_time); ++launched) {
      validators_[which[launched]].up = true;
      for (ManagedProcess& process : validators_[which[launched]].processes)
        if (process.plan.kind != ProcessKind::worker) process.want();
      follow_count(which[launched]);
    }
    if (auto started = co_await wait_for_start(which[waited]); !started) {
      co_await stop(which, SIGKILL, 0s);
      co_return started;
    }
  }
  co_return Result<void>{};
}

// ---- stopping

// Balancers stop first, so that the workers can still respond to queries in flight. Signers stop last, because draining
// workers need signatures.
Task<void> LocalNetwork::stop(Indices which, int signal, Duration limit) {
  const std::vector<ManagedProcess*> processes = processes_of(which);
  for (const std::size_t index : which) validators_[index].up = false;
  for (ManagedProcess* process : processes) process->release();
  const MonotonicTime began = loop_.now();
  for (const ProcessKind last : {ProcessKind::controller, ProcessKind::worker, ProcessKind::signer}) {
    for (ManagedProcess* process : processes)
      if (process->plan.kind <= last && !process->dying()) process->signal(signal);
    const auto gone = [last](const ManagedProcess& process) { return process.plan.kind > last || !process.running(); };
    if (signal != SIGKILL)
      co_await wait_for_all(which, gone, began + (last == ProcessKind::controller ? limit / 2 : limit));
  }
  for (ManagedProcess* process : processes) process->signal(SIGKILL);
  co_await wait_for_all(which, std::not_fn(&ManagedProcess::running), MonotonicTime::max());
}

bool LocalNetwork::kill(std::size_t validator, std::string_view process, int signal) {
  for (ManagedProcess* one : processes_of({validator}))
    if (one->plan.name == process) return one->signal(signal);
  return false;
}

}  // namespace zef::localnet
