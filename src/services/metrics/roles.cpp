#include "metrics/roles.h"

namespace zef::metrics {
namespace {

template <class T>
double number(T value) {
  return static_cast<double>(value);
}

void describe_payments(Figures& page, const worker::Figures& worker) {
  const protocol::Totals& totals = worker.totals;
  page.gauge("zef_worker_accounts", "Accounts of the shards that are here", number(totals.accounts));
  page.gauge("zef_worker_effects_waiting", "Credits and openings that other shards have not acknowledged yet",
             number(totals.effects_waiting));
  page.gauge("zef_worker_conflicts", "Positions with two certified requests: more than a third of the committee lies",
             number(totals.conflicts));
  page.counter("zef_worker_queries_total", "Questions, orders and certificates of clients",
               number(worker.turns.queries));
  page.counter("zef_worker_votes_total", "Votes for new requests", number(worker.turns.votes));
  page.counter("zef_worker_executions_total", "Certificates that brought something new",
               number(worker.turns.executions));
  page.counter("zef_worker_refusals_total", "Answers that said no", number(worker.turns.refusals));
  page.counter("zef_worker_effects_total", "Effects of other accounts that were applied",
               number(worker.turns.effects_applied));
  page.gauge("zef_worker_lost_votes", "1: the store once had forgotten votes of this key, which votes no more",
             worker.lost_votes ? 1 : 0);
}

void describe_log(Figures& page, const worker::Figures& worker) {
  page.counter("zef_log_slots_total", "Slots of the log that were written", number(worker.log.segments));
  page.counter("zef_log_records_total", "Records in them", number(worker.log.records));
  page.counter("zef_log_bytes_total", "Their bytes before compression", number(worker.log.bytes));
  page.gauge("zef_log_slots_in_flight", "Slots on their way to the store", number(worker.log_slots_in_flight));
  page.gauge("zef_log_backlog_bytes", "Records that are not confirmed yet", number(worker.log_backlog_bytes));
  page.gauge("zef_log_waiting_seconds", "How long the oldest record has waited that is not on its way to the store",
             seconds(worker.log_waiting));
  page.gauge("zef_log_answers_waiting", "Answers that leave when the log is confirmed", number(worker.answers_waiting));
}

void describe_saving(Figures& page, const worker::Figures& worker) {
  page.gauge("zef_checkpoint_age_seconds", "Since the save of the group of shards whose last one is longest ago",
             seconds(worker.oldest_checkpoint));
  page.counter("zef_checkpoints_total", "Checkpoints that were written", number(worker.checkpoints.objects));
  page.counter("zef_checkpoint_bytes_total", "Their bytes", number(worker.checkpoints.bytes));
  page.counter("zef_checkpoint_failures_total", "Saves that failed", number(worker.checkpoints.failures));
  page.gauge("zef_checkpoint_turn_seconds", "The longest that saving has held up everything else",
             seconds(worker.checkpoints.turn_max));
  page.counter("zef_books_written_total", "Books of the past that were written", number(worker.books.written));
  page.counter("zef_books_merged_total", "Of these, merged from others", number(worker.books.merged));
  page.counter("zef_books_bytes_total", "Their bytes", number(worker.books.bytes));
  page.counter("zef_books_reads_total", "Parts of books that questions about the past needed",
               number(worker.past_reads.from_memory), {{"from", "memory"}});
  page.counter("zef_books_reads_total", {}, number(worker.past_reads.read), {{"from", "store"}});
  page.counter("zef_garbage_deleted_total", "Objects that nobody needed any more", number(worker.garbage.slots),
               {{"what", "log"}});
  page.counter("zef_garbage_deleted_total", {}, number(worker.garbage.checkpoints), {{"what", "checkpoint"}});
  page.counter("zef_garbage_deleted_total", {}, number(worker.garbage.books), {{"what", "book"}});
  page.counter("zef_public_heads_total", "Heads that were published for auditors", number(worker.public_heads));
}

}  // namespace

void describe(Figures& page, const worker::Figures& worker, const worker::StageClock& stages) {
  page.gauge("zef_worker_serving", "1: it answers clients", worker.serving ? 1 : 0);
  page.gauge("zef_worker_shards", "Shards that it serves", number(worker.shards));
  page.gauge("zef_worker_shards_leaving", "Handed over, of which the map has not told yet", number(worker.leaving));
  page.gauge("zef_worker_connections", "Of balancers", number(worker.connections));
  page.counter("zef_worker_replayed_records_total", "Records that were read when shards came",
               number(worker.replayed_records));
  page.gauge("zef_worker_replayed_at_start", "Of these, at its start: more than 0 if the one before it was killed",
             number(worker.replayed_at_start));
  page.counter("zef_worker_turns_total", "Turns of its event loop with messages", number(worker.turns.turns));
  stages.for_each([&](std::string_view stage, double us) {
    page.counter("zef_worker_stage_seconds_total", "Processor time by what is done for a message", us / 1e6,
                 {{"stage", std::string(stage)}});
  });
  describe_payments(page, worker);
  describe_log(page, worker);
  describe_saving(page, worker);
}

void describe(Figures& page, const balancer::Balancer::Metrics& balancer) {
  page.counter("zef_balancer_queries_total", "Queries of clients", number(balancer.queries));
  page.counter("zef_balancer_refused_total", "Answered by the balancer itself: malformed, or come back later",
               number(balancer.refused));
  page.counter("zef_balancer_retries_total", "Tries after the first one", number(balancer.retried));
  page.counter("zef_balancer_given_up_total", "Queries that no worker answered in time", number(balancer.given_up));
  page.latency("zef_balancer_answer_seconds", "From a query to the answer of a worker, first tries", balancer.latency);
  page.gauge("zef_balancer_connections", "Of clients", number(balancer.connections));
  page.gauge("zef_balancer_queries_open", "Queries without an answer yet", number(balancer.outstanding));
  page.gauge("zef_balancer_held_bytes", "Their bytes", number(balancer.held_bytes));
}

void describe(Figures& page, const controller::ControllerStatus& controller) {
  page.gauge("zef_controller_leads", "1: it holds the lease and acts", controller.leads ? 1 : 0);
  if (!controller.leads) return;  // of the rest, only the one that acts knows
  page.gauge("zef_controller_workers_wanted", "Workers that there shall be", number(controller.wanted));
  page.gauge("zef_controller_workers_suspect", "Workers that are taken for dead and own shards",
             number(controller.suspects.size()));
  page.gauge("zef_controller_shards_unserved", "Shards whose owner is suspect, or nobody", number(controller.orphans));
  page.counter("zef_controller_moves_total", "Planned moves of shards that were begun", number(controller.moves_begun));
  page.counter("zef_controller_rescues_total", "Rescues of dead workers' shards that were begun",
               number(controller.rescues_begun));
}

void describe(Figures& page, const client::NetworkStandings& network) {
  page.gauge("zef_network_quorum", "1: enough validators answer for payments to be confirmed", network.quorum ? 1 : 0);
  for (const client::Standing& one : network.validators) {
    const Labels who{{"peer", one.name}};
    page.gauge("zef_network_peer_answers", "1: the validator answers, as clients see it", one.totals ? 1 : 0, who);
    if (!one.totals) continue;
    page.gauge("zef_network_peer_answer_seconds", "How long it took to answer", seconds(one.latency), who);
    page.gauge("zef_network_peer_behind", "Requests that others have executed and it has not", number(one.behind), who);
  }
}

void describe(Figures& page, const costs::Rates& rates) {
  for (const costs::Rates::Class& one : rates.classes)
    page.gauge("zef_cost_dollars_per_hour", "What the validator costs, by the names of the price sheet", one.dollars,
               {{"class", std::string(one.price)}});
  page.gauge("zef_cost_fees_units_per_hour", "Fees that it earns, in units of the network", rates.fees);
  if (rates.income)
    page.gauge("zef_cost_fees_dollars_per_hour", "The same in dollars, at the controller's --unit-price",
               *rates.income);
  if (rates.per_million)
    page.gauge("zef_cost_dollars_per_million_operations", "What a million operations cost", *rates.per_million);
  page.gauge("zef_cost_until_seconds", "When a process last told what it uses, in Unix time",
             seconds(rates.until.time_since_epoch()));
}

void describe(Figures& page, const store::StoreMetrics& store, const store::HedgeMetrics& hedges, bool trouble) {
  page.gauge("zef_store_trouble", "1: the store does not answer, or takes no writes", trouble ? 1 : 0);
  const std::pair<const char*, const store::RequestMetrics*> all[] = {
      {"put", &store.put}, {"get", &store.get}, {"list", &store.list}, {"delete", &store.del}};
  for (const auto& [name, requests] : all) {
    const Labels request{{"request", name}};
    const auto failed = [&](const char* kind, std::uint64_t count) {
      page.counter("zef_store_failures_total", "Requests that failed, by kind", number(count),
                   {{"request", name}, {"kind", kind}});
    };
    page.counter("zef_store_requests_total", "Requests to the object store, as its provider bills them",
                 number(requests->requests), request);
    failed("throttled", requests->throttled);
    failed("ambiguous", requests->ambiguous);
    failed("other", requests->failures - requests->throttled - requests->ambiguous);
    page.latency("zef_store_request_seconds", "How long requests to the object store took", requests->latency, request);
  }
  page.counter("zef_store_written_bytes_total", "Bytes sent to the object store", number(store.bytes_written));
  page.counter("zef_store_read_bytes_total", "Bytes read from it", number(store.bytes_read));
  page.counter("zef_store_hedged_reads_total", "Reads that got a second one beside them, as they took long",
               number(hedges.second_reads));
}

}  // namespace zef::metrics
