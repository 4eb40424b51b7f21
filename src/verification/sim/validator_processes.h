// The worker and balancer processes of a simulated validator, with their options. Private to sim/validator.h.
#pragma once

#include "balancer/balancer.h"
#include "base/concurrent.h"
#include "ledger/pool.h"
#include "sim/scaled_limits.h"
#include "sim/slow_signer.h"
#include "sim/validator.h"
#include "store/prefixed_store.h"
#include "store/retrying_store.h"
#include "store/watched_store.h"
#include "worker/worker.h"

namespace zef::sim {

// The server commands' retry options, or writes that fail early: callers must be correct with or without retries.
inline store::RetryOptions retry_options(bool patient) {
  const store::RetryPolicy reads{.deadline = std::chrono::seconds(30)};
  const store::RetryPolicy impatient{.deadline = std::chrono::milliseconds(50)};
  return {.put = patient ? store::RetryPolicy{} : impatient, .get = reads, .del = {}, .list = reads};
}

// In dependency order: later members are destroyed first.
struct Validator::WorkerProcess {
  WorkerProcess(Validator& v, SimExecutor& e, std::size_t slot, SimRng random)
      : executor(e),
        rng(random),
        store(open_bucket(v), e, rng, retry_options(random.chance(700'000))),
        clients(v.network_.transport(e, v.sites_[slot])),
        internal(v.network_.transport(e, v.sites_[slot])),
        signer(e, rng.fork(), v.key_, v.options_.scaled ? scaled_free_period : Duration::zero()),
        worker({e, rng, store, *clients, *internal}, v.genesis_, key_of(v, signer),
               with_watch(v, options_of(v, slot, e, rng))) {}
  ~WorkerProcess() { executor.kill(); }

  std::unique_ptr<store::ObjectStore> open_bucket(Validator& validator) {
    if (!validator.options_.watches_store) return validator.bucket_.open(executor);
    auto opened = std::make_unique<store::WatchedStore>(validator.bucket_.open(executor), executor, rng);
    watched = opened.get();
    watched->start_probing();
    return opened;
  }
  // Like ServerStore::outage().
  Task<std::string> test_store() {
    if (!anchor) co_return co_await watched->check();
    Concurrent other(executor, anchor->check());
    const std::string own = co_await watched->check(), its = co_await other.result();
    co_return own.empty() ? its : own;
  }
  worker::WorkerOptions with_watch(Validator& validator, worker::WorkerOptions options) {
    if (watched == nullptr) return options;
    if (validator.options_.probes_anchor)
      anchor.emplace(std::make_unique<store::PrefixedStore>(validator.bucket_.open(executor), ledger::anchor_prefix),
                     executor, rng);
    options.store_error = [this] { return test_store(); };
    options.known_store_error = [this] { return watched->outage(); };
    return options;
  }

  // Some validators have their key in another process.
  static bool has_slow_signer(const Validator& validator) { return validator.index_ % 4 == 2; }
  static const crypto::Signer& key_of(const Validator& validator, const SlowSigner& signer) {
    if (has_slow_signer(validator)) return signer;
    return validator.key_;
  }

  // With retries, as the server commands open it.
  static Result<std::shared_ptr<store::ObjectStore>> open_public(Bucket& bucket, SimExecutor& executor, SimRng& rng) {
    return std::make_shared<store::RetryingStore>(bucket.open(executor), executor, rng, retry_options(true));
  }

  static worker::WorkerOptions options_of(Validator& validator, std::size_t slot, SimExecutor& executor, SimRng& rng) {
    worker::WorkerOptions options;
    options.usage = [&validator, cpu = Duration{}, since = validator.supervisor_.now()]() mutable {
      const MonotonicTime now = validator.supervisor_.now();
      const std::uint64_t percent = std::min<std::uint64_t>(validator.load_percent_ / validator.count_, 100);
      cpu += (now - std::exchange(since, now)) * static_cast<Duration::rep>(percent) / 100;
      worker::WorkerOptions::Usage usage;
      usage.cpu = cpu;
      return usage;
    };
    options.name = validator.slots_[slot].name;
    options.client_address = {worker_host(validator.index_, slot), 0};
    options.internal_address = {worker_host(validator.index_, slot) + "-internal", 0};
    if (validator.options_.pool) {
      options.name = ledger::pool_worker_name(rng);
      options.client_address.port = 7001;
      options.internal_address.port = 7002;
    }
    if (has_slow_signer(validator)) options.signing_period = std::chrono::milliseconds(5);
    if (validator.index_ % 3 != 0) {  // as if one query were a high load
      options.pacing = {.busy_from = 1, .batch_max = 8, .delay_per_query = std::chrono::milliseconds(4)};
      options.delivery.peers.batches_wanted = 8;
    }
    options.fee_period = validator.options_.fee_period;
    options.directory.period = validator.options_.map_period;
    options.directory.period_min = std::chrono::milliseconds(400);
    options.checkpoints.every = validator.options_.checkpoint_period;
    options.checkpoints.log_slots = validator.index_ % 2 == 0 ? 0 : 64;        // as on a disk, and as over a network
    if (validator.index_ % 3 != 0) options.checkpoints.skipped_slots_max = 8;  // or these short logs are never trimmed
    options.garbage_grace = validator.options_.garbage_grace;
    options.watermark.overdue_after = std::chrono::seconds(1);
    options.rotates_watermark = validator.options_.rotates_watermark;
    options.scrub_period = validator.options_.scrub_period;
    options.tables.cool_after = Duration::zero();
    if (validator.cools())
      options.tables = {
          .cool_after = std::chrono::milliseconds(rng.between(20, 400)),
          .rows_min = 1,
          .cache_bytes = rng.between(1, 8) * 500,
          .reads_max = rng.between(2, 16),
          .compaction = {
              .copies = 2, .block_bytes = rng.between(100, 350), .part_bytes = 300, .recent_share_max = 0.9}};
    options.newcomer = validator.options_.newcomer;
    options.books = {.compact_from = 3, .memory_bytes = 1U << 20};
    if (validator.publishes())
      options.publication = {.every = validator.options_.publish_period,
                             .tables_every = 3 * validator.options_.publish_period,
                             .open = [&validator, &executor, &rng](const std::string& url) {
                               return open_public(url == "certified" ? validator.certified_ : validator.states_,
                                                  executor, rng);
                             }};
    options.moves.cancel_after = std::chrono::seconds(1);
    options.moves.failover_after = std::chrono::seconds(1);
    options.drain_time_max = std::chrono::seconds(2);
    options.history = {.queries_max = 8,  // so that a few queries overload it
                       .wait_max = std::chrono::seconds(1),
                       .reads_max = 3,
                       .bytes_per_iteration = 4U << 10,
                       .unsent_bytes_max = 16U << 10};
    options.validator_roots = 64;  // verifying costs less here than clearing, and missing in, the usual sizes
    options.client_roots = 64;
    if (validator.options_.scaled) scale_down(options);
    return options;
  }

  SimExecutor& executor;
  SimRng rng;
  store::WatchedStore* watched = nullptr;  // inside `store`
  store::RetryingStore store;
  std::optional<store::WatchedStore> anchor;
  std::unique_ptr<net::Transport> clients;
  std::unique_ptr<net::Transport> internal;
  SlowSigner signer;  // of some validators
  worker::Worker worker;
  bool serving = false;
  bool draining = false;
  TaskScope scope;
};

struct Validator::BalancerProcess {
  BalancerProcess(Validator& v, SimExecutor& e, SimRng random)
      : executor(e),
        rng(random),
        store(v.bucket_.open(e), e, rng, retry_options(true)),
        transport(v.network_.transport(e, v.sites_.back())),
        balancer(e, rng, store, *transport, options_of(v)) {}
  ~BalancerProcess() { executor.kill(); }

  static balancer::Options options_of(const Validator& validator) {
    balancer::Options options;
    options.address = validator.inner_address_;
    options.directory.period = validator.options_.map_period;
    options.directory.period_min = std::chrono::milliseconds(400);
    options.answer_time_max = std::chrono::seconds(2);
    options.hold_time_max = std::chrono::seconds(4);
    options.pages_per_client_max = 16;  // more than a worker takes here
    if (validator.options_.scaled) scale_down(options);
    return options;
  }

  SimExecutor& executor;
  SimRng rng;
  store::RetryingStore store;
  std::unique_ptr<net::Transport> transport;
  balancer::Balancer balancer;
};

}  // namespace zef::sim
