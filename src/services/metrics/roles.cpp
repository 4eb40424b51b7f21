#include "metrics/roles.h"

namespace zef::metrics {
namespace {

void describe_payments(Exposition& page, const worker::Metrics& worker) {
  const protocol::Totals& totals = worker.totals;
  page.gauge("zef_worker_accounts", "Accounts in the shards that this worker owns", totals.accounts);
  page.gauge("zef_worker_effects_waiting",
             "Outgoing effects (credits and account openings) that the receiving shard has not yet acknowledged",
             totals.effects_waiting);
  page.gauge(
      "zef_worker_conflicts",
      "Sequence numbers with two certified requests; above 0, more than a third of the committee has equivocated",
      totals.conflicts);
  page.counter("zef_worker_queries_total", "Client queries received, including orders and certificates",
               worker.ticks.queries);
  page.counter("zef_worker_votes_total", "Votes signed for new requests", worker.ticks.votes);
  page.counter("zef_worker_executions_total", "Certificates that executed at least one new request",
               worker.ticks.executions);
  page.counter("zef_worker_refusals_total", "Queries that the worker refused", worker.ticks.refusals);
  page.counter("zef_worker_effects_total", "Incoming effects from other accounts that the worker applied",
               worker.ticks.effects_applied);
  page.gauge("zef_worker_lost_votes",
             "1 if the store has lost votes of this validator's key, so the key no longer votes; otherwise 0",
             worker.lost_votes);
}

void describe_log(Exposition& page, const worker::Metrics& worker) {
  page.counter("zef_log_slots_total", "Slots written to the write-ahead log (WAL)", worker.log.segments);
  page.counter("zef_log_records_total", "Records written to the WAL", worker.log.records);
  page.counter("zef_log_bytes_total", "Bytes of records written to the WAL, before compression", worker.log.bytes);
  page.gauge("zef_log_slots_in_flight", "WAL slots that are being written to the store", worker.log_slots_in_flight);
  page.gauge("zef_log_backlog_bytes", "Bytes of WAL records that are not yet durable", worker.log_backlog_bytes);
  page.gauge("zef_log_waiting_seconds",
             "Age in seconds of the oldest WAL record whose write has not started; 0 if there is none",
             seconds(worker.log_waiting));
  page.gauge("zef_log_answers_waiting", "Responses held back until their WAL records are durable",
             worker.answers_waiting);
}

void describe_saving(Exposition& page, const worker::Metrics& worker) {
  page.gauge("zef_checkpoint_age_seconds",
             "Seconds since the last checkpoint of the shard group that has gone longest without one",
             seconds(worker.oldest_checkpoint));
  page.counter("zef_checkpoints_total", "Checkpoint objects written to the store", worker.checkpoints.objects);
  page.counter("zef_checkpoint_bytes_total", "Bytes of checkpoint objects written to the store",
               worker.checkpoints.bytes);
  page.counter("zef_checkpoint_failures_total", "Checkpoint attempts that failed", worker.checkpoints.failures);
  page.gauge("zef_checkpoint_turn_seconds", "Longest time in seconds for which a checkpoint has blocked the event loop",
             seconds(worker.checkpoints.stall_max));
  page.counter("zef_books_written_total", "Books (history files) written, including those written by compaction",
               worker.books.written);
  page.counter("zef_books_merged_total", "Books written by compaction", worker.books.merged);
  page.counter("zef_books_bytes_total", "Bytes of books written to the store", worker.books.bytes);
  page.counter("zef_books_reads_total", "Parts of books read for history queries, by source",
               worker.history_reads.from_memory, {{"from", "memory"}});
  page.counter("zef_books_reads_total", {}, worker.history_reads.read, {{"from", "store"}});
  page.counter("zef_garbage_deleted_total", "Unreferenced objects deleted by garbage collection, by type",
               worker.garbage.slots, {{"what", "log"}});
  page.counter("zef_garbage_deleted_total", {}, worker.garbage.checkpoints, {{"what", "checkpoint"}});
  page.counter("zef_garbage_deleted_total", {}, worker.garbage.books, {{"what", "book"}});
  page.counter("zef_garbage_deleted_total", {}, worker.garbage.tables, {{"what", "table"}});
  page.counter("zef_public_heads_total", "Public heads published for auditors", worker.public_heads);
  page.gauge("zef_worker_working_rows", "Accounts and owner entries in memory", worker.working_rows);
  page.gauge("zef_tables_stored_bytes", "Bytes of the current tables of cold accounts, in all copies",
             worker.table_bytes);
  page.gauge("zef_tables_cache_bytes", "Bytes of table blocks in the cache", worker.table_reads.cache_bytes);
  page.counter("zef_tables_lookups_total", "Lookups of cold accounts, by source", worker.cold_reads.hits,
               {{"from", "memory"}});
  page.counter("zef_tables_lookups_total", {}, worker.cold_reads.misses, {{"from", "store"}});
  page.counter("zef_tables_shed_total", "Queries refused because too many were waiting for a cold read",
               worker.cold_reads.shed);
  page.counter("zef_tables_gets_total", "Store reads of table blocks, for lookups, scans and compaction",
               worker.table_reads.gets);
  page.counter("zef_tables_written_bytes_total", "Bytes of tables written, in all copies", worker.cooling.bytes);
  page.counter("zef_tables_failures_total", "Attempts to write a table that failed", worker.cooling.failures);
}

}  // namespace

void describe(Exposition& page, const worker::Metrics& worker, const worker::StageClock& stages) {
  page.gauge("zef_worker_serving", "1 if the worker is serving client queries; otherwise 0", worker.serving);
  page.gauge("zef_worker_shards", "Shards that this worker serves", worker.shards);
  page.gauge("zef_worker_shards_leaving",
             "Shards handed over to another worker whose new owner is not yet in the shard map", worker.leaving);
  page.gauge("zef_worker_connections", "Open connections from balancers", worker.connections);
  page.counter("zef_worker_replayed_records_total", "WAL records replayed while acquiring shards",
               worker.replayed_records);
  page.gauge("zef_worker_replayed_at_start",
             "WAL records replayed at start-up; above 0, the previous process did not shut down cleanly",
             worker.replayed_at_start);
  page.counter("zef_worker_turns_total", "Event loop ticks that processed messages", worker.ticks.ticks);
  for (std::size_t i = 1; i < worker::stage_count; ++i) {
    const auto stage = static_cast<worker::Stage>(i);
    page.counter("zef_worker_stage_seconds_total", "CPU time in seconds spent on messages, by processing stage",
                 stages.microseconds(stage) / 1e6, {{"stage", std::string(stage_name(stage))}});
  }
  describe_payments(page, worker);
  describe_log(page, worker);
  describe_saving(page, worker);
}

void describe(Exposition& page, const balancer::Balancer::Metrics& balancer) {
  page.counter("zef_balancer_queries_total", "Queries received from clients", balancer.queries);
  page.counter("zef_balancer_refused_total",
               "Queries that the balancer refused itself, because they were malformed or the client must retry later",
               balancer.refused);
  page.counter("zef_balancer_retries_total", "Attempts to forward a query after the first attempt", balancer.retried);
  page.counter("zef_balancer_given_up_total", "Queries that no worker answered before the timeout", balancer.given_up);
  page.latency("zef_balancer_answer_seconds",
               "Seconds from receiving a query to receiving the worker's response, for first attempts only",
               balancer.latency);
  page.gauge("zef_balancer_connections", "Open connections from clients", balancer.connections);
  page.gauge("zef_balancer_queries_open", "Queries in flight, for which no response has been sent yet",
             balancer.outstanding);
  page.gauge("zef_balancer_held_bytes", "Bytes of memory held by queries in flight", balancer.held_bytes);
}

void describe(Exposition& page, const controller::ControllerStatus& controller) {
  page.gauge("zef_controller_leads", "1 if this controller holds the leader lease; 0 if it is a standby",
             controller.leads);
  page.gauge(
      "zef_controller_lease_takeovers",
      "Times in the last 5 minutes that the leader lease expired and was taken over; from 3, the lease is flapping",
      controller.lease_takeovers);
  if (!controller.leads) return;  // of the rest, only the one that acts knows
  page.gauge("zef_controller_workers_wanted",
             "Number of workers that the autoscaler wants; reported by the leader only", controller.wanted);
  page.gauge("zef_controller_workers_suspect",
             "Workers that own shards and are suspected to have failed; reported by the leader only",
             controller.suspects.size());
  page.gauge("zef_controller_shards_unserved",
             "Shards that have no owner, or an owner suspected to have failed; reported by the leader only",
             controller.orphans);
  page.counter("zef_controller_moves_total", "Planned shard moves started; reported by the leader only",
               controller.moves_begun);
  page.counter("zef_controller_rescues_total",
               "Failovers started for the shards of failed workers; reported by the leader only",
               controller.failovers_begun);
}

void describe(Exposition& page, const client::CommitteeStatus& network) {
  page.gauge("zef_network_quorum",
             "1 if a quorum of validators signs and votes, so payments can become final; otherwise 0", network.quorum);
  for (const client::ValidatorStatus& one : network.validators) {
    if (one.vacant) continue;
    const Labels who{{"peer", one.name}};
    page.gauge("zef_network_peer_answers", "1 if the validator responds at its public address; otherwise 0",
               one.responds(), who);
    page.gauge("zef_network_peer_votes", "1 if the validator responds, signs and has not stopped voting; otherwise 0",
               one.votes(), who);
    if (one.totals)
      page.gauge("zef_network_peer_answer_seconds", "Response time in seconds of the validator at the last probe",
                 seconds(one.latency), who);
    if (one.totals || one.behind > 0)
      page.gauge("zef_network_peer_behind", "Requests that other validators have executed and this peer has not",
                 one.behind, who);
  }
}

void describe(Exposition& page, const costs::Rates& rates) {
  for (const costs::Rates::Class& one : rates.classes)
    page.gauge("zef_cost_dollars_per_hour", "Running cost of the validator in dollars per hour, by price sheet item",
               one.dollars, {{"class", std::string(one.price)}});
  page.gauge("zef_cost_fees_units_per_hour", "Fees that the validator earns, in network units per hour", rates.fees);
  if (rates.income)
    page.gauge("zef_cost_fees_dollars_per_hour",
               "Fees that the validator earns, in dollars per hour at the controller's --unit-price", *rates.income);
  if (rates.per_million)
    page.gauge("zef_cost_dollars_per_million_operations",
               "Cost in dollars of one million operations at the current load", *rates.per_million);
  page.gauge("zef_cost_until_seconds", "Unix time of the latest usage report included in the cost metrics",
             seconds(rates.until.time_since_epoch()));
}

void describe(Exposition& page, const store::StoreMetrics& store, const store::HedgeMetrics& hedges, bool in_outage) {
  page.gauge("zef_store_trouble", "1 if the object store is unreachable or rejects writes; otherwise 0", in_outage);
  const std::pair<const char*, const store::RequestMetrics*> all[] = {
      {"put", &store.put}, {"get", &store.get}, {"list", &store.list}, {"delete", &store.del}};
  for (const auto& [name, requests] : all) {
    const Labels request{{"request", name}};
    const auto failed = [&](const char* kind, std::uint64_t count) {
      page.counter("zef_store_failures_total", "Object store requests that failed, by request type and kind of failure",
                   count, {{"request", name}, {"kind", kind}});
    };
    page.counter("zef_store_requests_total", "Object store requests as the provider bills them, by request type",
                 requests->requests, request);
    failed("throttled", requests->throttled);
    failed("ambiguous", requests->ambiguous);
    failed("other", requests->failures - requests->throttled - requests->ambiguous);
    page.latency("zef_store_request_seconds", "Duration in seconds of object store requests, by request type",
                 requests->latency, request);
  }
  page.counter("zef_store_written_bytes_total", "Bytes written to the object store", store.bytes_written);
  page.counter("zef_store_read_bytes_total", "Bytes read from the object store", store.bytes_read);
  page.counter("zef_store_hedged_reads_total", "Slow object store reads for which a second, hedged request was sent",
               hedges.second_reads);
}

void describe(Exposition& page, const signer::Gate::Metrics& now) {
  page.gauge("zef_signer_key_usable", "1 if the signer's newest signature with its key succeeded; otherwise 0",
             now.key_usable);
  page.counter("zef_signer_signatures_total", "Signatures that the signer made for workers", now.signatures);
  page.counter("zef_signer_refusals_total", "Requests that the signer refused because the caller lacked permission",
               now.refusals);
  page.counter("zef_signer_ballots_total", "Votes on epochs that the signer made for approvers", now.ballots);
  page.counter("zef_signer_kms_signatures_total", "Billed KMS signatures of the signer, including health checks",
               now.kms_signatures);
}

void describe(Exposition& page, const gateway::Gateway::Metrics& now) {
  page.counter("zef_gateway_unanswered_total", "HTTP requests that no balancer answered", now.unanswered);
  page.latency("zef_gateway_answer_seconds", "Seconds from sending a query to the validator to receiving its response",
               now.latency);
  page.gauge("zef_gateway_questions", "Queries in flight to the validator", now.under_way);
  page.gauge("zef_gateway_event_streams", "Open event streams of clients that watch an account", now.event_streams);
}

}  // namespace zef::metrics
