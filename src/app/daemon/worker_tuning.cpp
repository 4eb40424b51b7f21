#include "daemon/worker_tuning.h"

#include "daemon/process_usage.h"
#include "daemon/store_location.h"
#include "signer/watched_key.h"
#include "store/file_markers.h"
#include "store/open_store.h"

namespace zef::daemon {

using namespace terminal;

namespace {

constexpr std::uint64_t log_slots_over_a_network = 320;

// What this process has used so far, for the controller and for operators.
worker::WorkerOptions::Usage usage_of(const store::ServerStore& store) {
  const auto us = [](Duration time) {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
  };
  const store::StoreMetrics& asked = store.metrics();
  const store::HedgeMetrics hedges = store.hedges();
  return {.cpu = processor_time(),
          .memory_bytes = memory_bytes(),
          .store = {.puts = asked.put.requests,
                    .gets = asked.get.requests,
                    .lists = asked.list.requests,
                    .deletes = asked.del.requests,
                    .bytes_written = asked.bytes_written,
                    .bytes_read = asked.bytes_read,
                    .put_us = us(asked.put.latency.total()),
                    .get_us = us(asked.get.latency.total()),
                    .failed = asked.put.failures + asked.get.failures + asked.list.failures + asked.del.failures,
                    .hedged = hedges.second_reads,
                    .hedged_first = hedges.second_was_first}};
}

}  // namespace

void WorkerTuning::add_to(CLI::App& app) {
  add_anchor_option(app, anchor);
  add_rollback_risk_flag(app, accept_rollback_risk);
  // Configuration files may contain this key, and an unknown key stops every command.
  app.add_flag("--anchor-wait")->description("Has no effect: every response waits until the anchor has recorded it");
  app.add_flag("--newcomer", options.newcomer,
               "Accept a key that joins the committee in the next epoch. Until then the worker executes certificates "
               "but does not vote (docs/operate/reconfiguration.md)");
  add_duration(app, "--flush-delay-ms", options.log.flush_delay, 0, 10'000,
               "Time in milliseconds for which a worker batches write-ahead log (WAL) records while a write is in "
               "flight. 0: no delay");
  app.add_option("--flushes-per-second", options.log.flushes_per_second_max,
                 "Maximum number of WAL writes per second, to limit costs on stores that bill per request. 0: no limit")
      ->check(CLI::NonNegativeNumber);
  add_ranged(app, "--log-slots-in-flight", options.log.in_flight_max, std::size_t{1}, ledger::slots_in_flight_max,
             "Maximum number of concurrent WAL writes");
  add_duration(app, "--fee-period-ms", options.fee_period, 10, 86'400'000,
               "Interval in milliseconds between payouts of collected fees to the reward accounts");
  add_duration(app, "--checkpoint-every-ms", options.checkpoints.every, 0, 86'400'000,
               "Interval in milliseconds between checkpoints of each shard. Workers also checkpoint at shutdown. "
               "Checkpoints shorten restarts. 0: no checkpoints");
  add_ranged(app, "--checkpoint-log-mib", checkpoint_log_mib, 1, 1'000'000,
             "Checkpoint early after this many MiB have been written to the WAL");
  add_ranged(app, "--checkpoint-log-slots", checkpoint_log_slots, 0, 1'000'000,
             "Checkpoint early after this many WAL slots. Lower values shorten failover. 0: no limit. Default: 320, or "
             "0 for file:// stores");
  add_duration(
      app, "--garbage-grace-s", options.garbage_grace, 0, 31'536'000,
      "Seconds for which unreferenced objects stay in the store before they are deleted. 0: never delete them");
  add_duration(
      app, "--publish-every-ms", options.publication.every, 1'000, 86'400'000,
      "Interval in milliseconds between publications for auditors, if publishing is enabled (see 'zef store publish')");
  add_duration(
      app, "--cool-after-s", options.tables.cool_after, 0, 86'400,
      "Seconds without a change after which an account may move from memory into the store's tables. 0: never");
  add_ranged(app, "--account-memory-mib", account_memory_mib, 1, 1'000'000,
             "Memory in MiB for active accounts. From half of this limit, idle accounts move into the store's tables "
             "early. At the limit, clients must retry orders for cold accounts");
  add_ranged(app, "--table-cache-mib", table_cache_mib, 0, 1'000'000,
             "Memory in MiB for caching cold accounts, which are idle accounts in the store's tables. Each takes about "
             "200 bytes");
  add_ranged(
      app, "--cold-reads", options.tables.reads_max, std::size_t{1}, std::size_t{256},
      "Maximum number of concurrent store reads for queries about cold accounts. The same limit applies separately to "
      "credits, to wallets' listings (at most 16), to owner searches (at most 16) and to bulk queries (at most 4)");
  add_ranged(app, "--table-copies", table_copies, 1, int{shard::Table::copies_max},
             "Number of copies of each new table. With 1, a single lost object can cost the validator its key");
}

Result<void> WorkerTuning::check_votes_are_kept(const ProcessFlags& flags) const {
  ZEF_TRY(check_rollback_protection(anchor, flags.store.url, accept_rollback_risk));
  return flags.guard.require_pin();
}

void WorkerTuning::report_rollback_risk(ServerProcess& process) const {
  process.pages->rollback_unprotected(!rollback_risk(anchor, process.store->url()).empty());
}

worker::WorkerOptions WorkerTuning::options_for(ServerProcess& process, const StoreFlags& store,
                                                bool key_is_local) const {
  worker::WorkerOptions out = options;
  if (!key_is_local) out.signing_period = signer::signing_period;
  out.checkpoints.log_bytes = checkpoint_log_mib << 20;
  // A slot on a disk is read in 0.1 ms, so even a long WAL barely delays a failover.
  out.checkpoints.log_slots =
      checkpoint_log_slots.value_or(store::has_latency(store.url) ? log_slots_over_a_network : 0);
  out.tables.memory_bytes = account_memory_mib << 20;
  out.tables.cache_bytes = table_cache_mib << 20;
  out.tables.compaction.copies = static_cast<std::uint8_t>(table_copies);
  out.clocks = stage_clocks();
  out.usage = [&opened = *process.store] { return usage_of(opened); };
  out.has_external_anchor = process.store->companion() != nullptr;
  out.rotates_watermark = store::limits_writes_per_object(anchor.empty() ? store.url : anchor);
  out.store_error = [&opened = *process.store] { return opened.outage(); };
  out.known_store_error = [&opened = *process.store] { return opened.known_outage(); };
  out.refused_object = [&opened = *process.store] { return opened.refused_object(); };
  out.publication.known_outage = [&process] { return process.public_buckets.known_outage(); };
  out.publication.open =
      [&process, threads = store.threads](const std::string& url) -> Result<std::shared_ptr<store::ObjectStore>> {
    ZEF_TRY(store::upgrade_directory(url));
    ZEF_TRY_ASSIGN(auto& opened, store::ServerStore::open(process.loop, process.rng, url, threads));
    const std::shared_ptr<store::ServerStore> shared = process.public_buckets.add(std::move(opened));
    return std::shared_ptr<store::ObjectStore>(shared, &shared->store());
  };
  return out;
}

ServerWork work_of(const worker::Worker& worker) {
  const worker::Worker::Done done = worker.done();
  const worker::Metrics metrics = worker.metrics();
  return {.operations = done.operations,
          .fees = static_cast<std::uint64_t>(done.fees),
          .stored_bytes = metrics.garbage.book_bytes + metrics.table_bytes,
          .kms_signatures = worker.kms_signatures(),
          .cold_hits = metrics.cold_reads.hits,
          .cold_misses = metrics.cold_reads.misses};
}

}  // namespace zef::daemon
