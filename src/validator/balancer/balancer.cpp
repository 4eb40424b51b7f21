#include "balancer/balancer.h"

#include <algorithm>
#include <list>
#include <map>
#include <unordered_map>

#include "balancer/fan_out.h"
#include "balancer/page_queue.h"
#include "balancer/query_log.h"
#include "balancer/query_size.h"
#include "balancer/response_sizes.h"
#include "base/backoff.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/parallel.h"
#include "ledger/balancer_calls.h"
#include "ledger/blocked_refusal.h"
#include "net/fair_queue.h"
#include "net/flow_tag.h"

namespace zef::balancer {
namespace {

using namespace protocol;

constexpr std::uint32_t retry_after_ms = 100;
constexpr std::size_t listings_per_page = 8;  // the limits on listings are this multiple of those on pages
constexpr std::size_t queued_max = 16'384;    // queries in all FairQueues
constexpr std::size_t long_polls_max = 2048;  // per worker
constexpr std::uint64_t refusals_per_pause = 256;
constexpr std::size_t short_query_bytes_max = 2048;

// A query counts once more for each full KiB in a FairQueue, and for each 4 KiB while it waits for a worker.
std::size_t queue_weight(ByteView query) { return 1 + query.size() / 1024; }
std::size_t retry_weight(ByteView query) { return 1 + query.size() / 4096; }

// A query that the balancer has yet to answer.
struct Call {
  net::FlowId client;
  std::uint64_t request_id = 0;
  Route route;
  std::size_t kind = 0;
  net::FairQueue* queue = nullptr;  // in which a page or listing holds a slot
  std::size_t queue_weight = 0;

  [[nodiscard]] std::uint32_t tag() const { return net::flow_tag(client, request_id); }
  [[nodiscard]] net::ConnectionId connection() const { return net::ConnectionId{client.number}; }
};

Bytes refusal(Refusal why) { return codec::encode(Answer(Refused{std::move(why)})); }

}  // namespace

struct Balancer::State {
  State(Executor& e, Rng& r, store::ObjectStore& store, net::Transport& t, Options o)
      : executor(e),
        rng(r),
        transport(t),
        options(std::move(o)),
        directory(e, store, options.directory),
        queries(e),
        pages(make_page_queue(options.pages_per_client_max)),
        listings(make_page_queue(listings_per_page * options.pages_per_client_max)),
        server(e, t,
               {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView body) { on_call(c, id, body); },
                .on_batch_end = [this](net::ConnectionId c) { note_traffic(c); },
                .on_opened =
                    [this](net::ConnectionId c, const std::string& peer) {
                      traffic[c] = executor.now();
                      addresses[c] = net::address_key(peer);
                    },
                .on_closed =
                    [this](net::ConnectionId c) {
                      traffic.erase(c);
                      addresses.erase(c);
                      pages.closed(c);
                      listings.closed(c);
                    },
                .on_drained =
                    [this](net::ConnectionId c) {
                      pages.drained(c);
                      listings.drained(c);
                    },
                .refusal_body = ledger::transport_refusal},
               options.server) {
    directory.on_change([this] { follow_owners(directory.snapshot().workers); });
  }

  Executor& executor;
  Rng& rng;
  net::Transport& transport;
  Options options;
  ledger::Directory directory;
  QueryLog queries;
  PageQueue pages;
  PageQueue listings;
  // By worker and kind, so that a stalled worker or a flooded kind delays no other. Long queries wait apart: a repeated
  // long order holds its slot until the signing budget allows a response.
  std::map<std::tuple<ledger::WorkerId, std::size_t, bool>, net::FairQueue> queues;
  net::FairShares queued;
  net::FairShares retries;
  ResponseSizes sizes;
  ResponseSizes queued_sizes;                                      // the same estimate, of the queries in FairQueues
  std::unordered_map<net::ConnectionId, std::uint64_t> addresses;  // of open connections
  std::map<net::ConnectionId, MonotonicTime> traffic;  // when each client was last heard, or answered in a drain
  net::RpcServer server;
  struct Worker {
    std::string name;
    std::unique_ptr<net::RpcClient> client;
    Admission admission;
    net::FairShares admitted;
    net::FairShares long_polls;
    std::optional<std::uint64_t> answers_before;  // when it was last looked at and had calls
    bool addressing = false;                      // the call that names it (ledger/balancer_calls.h) is in flight
  };
  std::map<ledger::WorkerId, Worker> workers;
  std::map<std::uint64_t, Call> long_polls;  // without a response, by Metrics::queries at their arrival
  std::size_t held_bytes = 0;
  std::list<Event> retrying;  // one for each query that waits for a worker; set when the map changes
  std::optional<ledger::WorkerHead> local_owner;
  bool draining = false;
  bool drain_expired = false;  // queries that still wait in a queue are refused
  Metrics metrics;
  TaskScope scope;

  PageQueue make_page_queue(std::size_t asked_max) {
    return {{.asked_max = asked_max, .bytes_max = options.held_bytes_max / 8},
            {.ask = [this](PageQueue::WaitingQuery page) { enqueue(std::move(page)); },
             .reads =
                 [this](net::ConnectionId client) {
                   return server.unsent_bytes(client) <= options.server.queued_bytes_pause;
                 }}};
  }
  PageQueue* page_queue_of(std::size_t kind) {
    const Queueing queueing = queueing_of(kind);
    if (queueing == Queueing::none) return nullptr;
    return queueing == Queueing::page ? &pages : &listings;
  }
  [[nodiscard]] net::FlowId client_of(net::ConnectionId connection) const {
    return {addresses.at(connection), std::to_underlying(connection)};
  }

  // Large queries are admitted only into the first half of the budget, so that they cannot crowd out payments.
  [[nodiscard]] bool can_hold(std::size_t bytes) const {
    const std::size_t held = held_bytes + pages.bytes() + listings.bytes();
    if (bytes > small_query_bytes_max && held > options.held_bytes_max / 2) return false;
    return held + bytes <= options.held_bytes_max;
  }

  [[nodiscard]] std::optional<Refusal> local_refusal() const { return options.local ? options.local() : std::nullopt; }
  [[nodiscard]] const ledger::WorkerHead* owner_of(ShardId shard) const {
    if (!options.local) return directory.owner_of(shard);
    return local_owner ? &*local_owner : nullptr;
  }
  void refresh_route(const Route& route) {
    if (const auto* shard = std::get_if<ToShard>(&route)) return directory.refresh_soon(shard->shard);
    directory.refresh_soon();
  }
  void note_traffic(net::ConnectionId connection) {
    if (const auto found = traffic.find(connection); found != traffic.end()) found->second = executor.now();
  }

  void on_call(net::ConnectionId connection, std::uint64_t request_id, ByteView body) {
    const auto refuse = [&](Refusal why) {
      server.respond(connection, request_id, record_refusal(connection, body, std::move(why)));
    };
    ++metrics.queries;
    const auto sized = check_query_size(body);
    const auto route = sized ? route_of(body) : std::unexpected(sized.error());
    if (!route) return refuse(Malformed{std::string(to_string(route.error()))});
    if (auto why = local_refusal()) return refuse(std::move(*why));
    if (!can_hold(body.size())) return refuse(Overloaded{retry_after_ms});
    if (is_long_poll(body)) return poll({client_of(connection), request_id, *route, kind_of(body)}, body);
    PageQueue* waiting = page_queue_of(kind_of(body));
    if (waiting == nullptr) return ask({client_of(connection), request_id, *route, kind_of(body)}, body);
    if (!waiting->add({connection, request_id, *route, to_bytes(body)})) refuse(Overloaded{retry_after_ms});
  }

  // Clients take turns here, so that a worker's own queues stay short.
  void enqueue(PageQueue::WaitingQuery page) {
    Call call{client_of(page.connection), page.request_id, page.to, kind_of(page.body)};
    call.queue_weight = queue_weight(page.body);
    if (!queued.admits(call.client, queued_max, call.queue_weight)) return shed(call, page.body);
    queued_sizes.add(call.kind, page.body.size());
    const auto* shard = std::get_if<ToShard>(&call.route);
    const ledger::WorkerHead* owner = shard != nullptr ? owner_of(shard->shard) : nullptr;
    call.queue = &queues[{owner != nullptr ? owner->worker : ledger::WorkerId{}, call.kind,
                          page.body.size() > short_query_bytes_max}];
    call.queue->set_slots(slots_for(call.kind));
    queued.take(call.client, call.queue_weight);
    held_bytes += page.body.size();
    call.queue->add(call.client, [this, call, body = std::move(page.body)] {
      held_bytes -= body.size();
      if (drain_expired || !addresses.contains(call.connection())) return shed(call, body);
      ask(call, body);
    });
  }
  [[nodiscard]] std::size_t slots_for(std::size_t kind) const {
    if (mutant("pages_in_arrival_order")) return queued_max;
    const std::size_t most =
        options.pages_per_worker_max * (queueing_of(kind) == Queueing::page ? 1 : listings_per_page);
    return std::min(1 + options.admission.bytes_max / 2 / std::max(sizes.expected(kind), queued_sizes.expected(kind)),
                    most);
  }

  // One read can hold thousands of queries. Refusing them all at once would lengthen every iteration of the event loop,
  // and a payment needs many iterations.
  Bytes record_refusal(net::ConnectionId connection, ByteView body, Refusal reason) {
    if (++metrics.refused % refusals_per_pause == 0) server.pause(connection, std::chrono::milliseconds(1));
    Bytes why = refusal(std::move(reason));
    queries.answered(body, why, {}, "");
    return why;
  }

  // A batch yields to payments, so a busy worker may well take longer for it.
  [[nodiscard]] Duration try_time_max(const Route& route) const {
    const auto* shard = std::get_if<ToShard>(&route);
    return options.answer_time_max * (shard != nullptr && shard->is_batch ? 3 : 1);
  }

  // The fast path: one attempt, without a coroutine. Failures continue in retry().
  void ask(const Call& call, ByteView body) {
    const auto* route = std::get_if<ToShard>(&call.route);
    Worker* worker = route != nullptr ? worker_of(route->shard) : nullptr;
    if (worker == nullptr) return retry_later(call, to_bytes(body));
    Admission& admission = worker->admission;
    const bool has_slot = call.queue != nullptr;
    const std::size_t weight =
        has_slot || mutant("admission_ignores_bytes") ? 1 : admission.weight(body.size(), sizes.expected(call.kind));
    if (!has_slot && !worker->admitted.admits(call.client, admission.room(route->begins), weight)) {
      // The weight is only an estimate for the kind, so an idle connection waits for its turn instead.
      if (weight > 1 && worker->admitted.held_by(call.client) + queued.held_by(call.client) == 0)
        return enqueue({call.connection(), call.request_id, call.route, to_bytes(body)});
      admission.refused();
      return shed(call, body, admission.retry_after_ms());
    }
    worker->admitted.take(call.client, weight);
    held_bytes += body.size();
    // The worker's entry stays as long as it has admitted queries.
    worker->client->call_tagged(
        call.tag(), body, try_time_max(call.route),
        [this, call, weight, kept = to_bytes(body), asked = executor.now(), worker](Result<Bytes> answer) mutable {
          worker->admitted.release(call.client, weight);
          held_bytes -= kept.size();
          const Duration time = executor.now() - asked;
          if (!is_background(call.kind)) metrics.latency.add(time);
          if (answer && !is_refusal(*answer)) worker->admission.answered(time);
          if (const auto final = final_answer(call.route, asked, std::move(answer))) {
            queries.answered(kept, *final, is_background(call.kind) ? Duration::zero() : time, worker->name);
            return respond(call, *final);
          }
          refresh_route(call.route);
          retry_later(call, std::move(kept));
        });
  }

  // One try, since the client also reads periodically.
  void poll(const Call& call, ByteView body) {
    Worker* worker = draining ? nullptr : worker_of(std::get<ToShard>(call.route).shard);
    if (worker == nullptr || worker->long_polls.held() >= 2 * long_polls_max ||
        !worker->long_polls.admits(call.client, long_polls_max))
      return shed(call, body);
    worker->long_polls.take(call.client);
    long_polls.emplace(metrics.queries, call);
    worker->client->call_tagged(
        call.tag(), body, options.answer_time_max,
        [this, call, worker, id = metrics.queries](const Result<Bytes>& answer) {
          worker->long_polls.release(call.client);
          if (long_polls.erase(id) == 0) return;
          respond(call, answer && !asks_for_another_try(*answer) ? *answer : refusal(Overloaded{retry_after_ms}));
        });
  }

  void retry_later(const Call& call, Bytes body) {
    if (!retries.admits(call.client, options.retried_max, retry_weight(body))) return shed(call, body);
    scope.spawn(retry(call, std::move(body)));
  }
  void shed(const Call& call, ByteView body, std::uint32_t delay_ms = retry_after_ms) {
    respond(call, record_refusal(call.connection(), body, Overloaded{delay_ms}));
  }

  void respond(const Call& call, ByteView answer) {
    server.respond(call.connection(), call.request_id, answer);
    if (!is_overloaded(answer)) sizes.add(call.kind, answer.size());
    if (draining) note_traffic(call.connection());
    if (call.queue != nullptr) {
      queued.release(call.client, call.queue_weight);
      call.queue->set_slots(slots_for(call.kind));
      call.queue->finish();
    }
    if (PageQueue* waiting = page_queue_of(call.kind)) waiting->answered(call.connection());
  }

  // The response for the client after an attempt. Empty if a retry is needed.
  std::optional<Bytes> final_answer(const Route& route, MonotonicTime asked, Result<Bytes> answer) {
    if (answer && !asks_for_another_try(*answer)) return std::move(*answer);
    // The worker still has a long query that timed out, so a retry would only double its work.
    const auto* shard = std::get_if<ToShard>(&route);
    const bool is_long = shard != nullptr && (shard->is_history || shard->is_batch);
    if (answer || !is_long || executor.now() - asked < options.answer_time_max) return std::nullopt;
    ++metrics.refused;
    return refusal(Overloaded{retry_after_ms});
  }

  Task<> retry(Call call, Bytes body) {
    retries.take(call.client, retry_weight(body));
    held_bytes += body.size();
    const auto map_changed = retrying.emplace(retrying.end(), executor);
    const MonotonicTime began = executor.now();
    std::string cause;  // the last one that a worker gave
    std::optional<Bytes> answer;
    while (true) {
      map_changed->reset();
      answer = co_await try_once(call.route, call.tag(), body, cause);
      const Duration held = executor.now() - began;
      // In proportion to the time so far, so that the pauses add little to a failover; and not in step with others.
      const Duration longest = std::clamp(held / 10, options.retry_delay_min, options.retry_delay_max);
      if (answer || held + longest >= options.hold_time_max) break;
      ++metrics.retried;
      refresh_route(call.route);
      co_await map_changed->wait_for(Backoff(longest, longest).take(rng));
    }
    held_bytes -= body.size();
    retrying.erase(map_changed);
    retries.release(call.client, retry_weight(body));
    if (!answer) {
      ++metrics.given_up;
      answer = refusal(Unavailable{cause.empty() ? "no worker is serving this account's shard" : cause});
    }
    queries.answered(body, *answer, executor.now() - began, "");
    respond(call, *answer);
  }

  // The response for the client. Empty if a retry is needed.
  Task<std::optional<Bytes>> try_once(Route route, std::uint32_t tag, const Bytes& body, std::string& cause) {
    if (auto why = local_refusal()) co_return refusal(std::move(*why));
    if (std::holds_alternative<ToAllWorkers>(route)) co_return co_await ask_all_workers(body);
    Worker* worker = nullptr;
    if (const auto* shard = std::get_if<ToShard>(&route)) {
      worker = worker_of(shard->shard);
      if (const std::string* damage = worker == nullptr ? directory.damage_of(shard->shard) : nullptr) {
        refresh_route(route);
        co_return refusal(Unavailable{ledger::blocked_shard_refusal(*damage)});
      }
    } else {
      for (std::size_t i = 0; i < shard_count && !worker; ++i)
        worker = worker_of(ShardId(static_cast<std::uint16_t>(i)));
    }
    if (!worker) co_return std::nullopt;
    const MonotonicTime asked = executor.now();
    auto answer = co_await worker->client->call_tagged(tag, body, try_time_max(route));
    if (answer) cause = cause_of_unavailable(*answer).value_or("");
    co_return final_answer(route, asked, std::move(answer));
  }

  Task<std::optional<Bytes>> ask_all_workers(const Bytes& body) {
    std::map<ledger::WorkerId, ShardId> owners;  // each with one of its shards
    const ledger::WorkerHead* last = nullptr;    // neighbours mostly have one owner: no look-up for each shard
    for (std::size_t i = 0; i < shard_count; ++i) {
      const ShardId shard(static_cast<std::uint16_t>(i));
      const ledger::WorkerHead* owner = owner_of(shard);
      if (!owner) co_return std::nullopt;
      if (owner == std::exchange(last, owner)) continue;
      owners.emplace(owner->worker, shard);
    }
    std::vector<ShardId> shards;
    std::vector<Bytes> calls;
    const bool totals = body == codec::encode(Query(QueryTotals{}));
    for (const auto& [id, shard] : owners) {
      shards.push_back(shard);
      calls.push_back(totals ? ledger::encode_totals_call([&](ShardId one) { return owner_of(one)->worker == id; })
                             : body);
    }
    std::vector<Result<Bytes>> responses(shards.size(), fail(ErrorKind::unavailable, "no worker"));
    co_await in_parallel(executor, shards.size(), shards.size(),
                         [&](std::size_t i) { return call_owner(shards[i], calls[i], responses[i]); });
    co_return combine_responses(body, responses);
  }
  Task<> call_owner(ShardId shard, const Bytes& call, Result<Bytes>& response) {
    if (Worker* worker = worker_of(shard)) response = co_await worker->client->call(call, options.answer_time_max);
  }

  // Updates admission, and refreshes the map if a worker is silent. A stalled worker keeps its connections open, so
  // only the map reveals its failover.
  Task<> watch_workers() {
    for (;;) {
      co_await sleep_for(executor, options.silence_max);
      std::erase_if(queues, [](const auto& entry) { return entry.second.idle(); });
      for (auto& [id, worker] : workers) {
        const std::uint64_t answers = worker.client->answers();
        worker.admission.adjust();
        if (worker.answers_before == answers) directory.refresh_soon();
        worker.answers_before =
            worker.client->outstanding() > worker.long_polls.held() ? std::optional(answers) : std::nullopt;
      }
    }
  }

  // For a call in this turn: a connection that has yet to be made starts by naming the worker.
  Worker* worker_of(ShardId shard) {
    const ledger::WorkerHead* owner = owner_of(shard);
    if (!owner) return nullptr;
    Worker& worker = workers[owner->worker];
    if (!worker.client) {
      const auto address = net::parse_address(owner->client_address);
      if (!address) {
        log::error("balancer", "the shard map lists a worker with the invalid address '{}'", owner->client_address);
        workers.erase(owner->worker);
        return nullptr;
      }
      worker.name = owner->name;
      worker.admission = Admission(options.admission);
      worker.client = std::make_unique<net::RpcClient>(executor, transport, *address);
    }
    if (!worker.client->connected() && !std::exchange(worker.addressing, true))
      worker.client->call(ledger::encode_addressee(owner->worker), Duration::max(),
                          [&worker](const Result<Bytes>& /*answer*/) { worker.addressing = false; });
    return &worker;
  }

  // A client sends its next query as soon as it has a response, so closing at that moment would lose the query.
  Task<> drain(Callback done) {
    draining = true;
    server.stop_listening();
    for (const auto& [id, call] : std::exchange(long_polls, {})) respond(call, refusal(Overloaded{retry_after_ms}));
    const MonotonicTime until = executor.now() + options.drain_reads_for;
    while (!traffic.empty() && executor.now() < until) {
      for (const auto& [connection, last] : std::map(traffic))
        if (server.outstanding(connection) == 0 && executor.now() - last >= options.drain_quiet)
          server.finish(connection);
      co_await sleep_for(executor, options.drain_quiet / 5);
    }
    drain_expired = true;
    for (PageQueue* waiting : {&pages, &listings})
      for (const PageQueue::WaitingQuery& page : waiting->take_waiting())
        server.respond(page.connection, page.request_id, refusal(Overloaded{retry_after_ms}));
    server.drain(std::move(done));
  }

  // Abandons the calls to workers that are sealed or no longer in the map, and retries all waiting queries at once.
  void follow_owners(const std::vector<ledger::WorkerHead>& owners) {
    for (Event& map_changed : retrying) map_changed.set();
    std::erase_if(workers, [&](const auto& entry) {
      const bool serves = std::ranges::any_of(owners, [&](const ledger::WorkerHead& head) {
        return head.worker == entry.first && std::holds_alternative<ledger::Active>(head.state);
      });
      if (serves) return false;
      if (entry.second.client->outstanding() == 0 && entry.second.admitted.held() + entry.second.long_polls.held() == 0)
        return true;
      entry.second.client->abandon({ErrorKind::unavailable, "the worker's shards have moved to other workers"});
      return false;
    });
  }
};

Balancer::Balancer(Executor& executor, Rng& rng, store::ObjectStore& store, net::Transport& transport, Options options)
    : state_(std::make_unique<State>(executor, rng, store, transport, std::move(options))) {}
Balancer::~Balancer() = default;

Result<net::Address> Balancer::start() {
  ZEF_TRY_ASSIGN(const auto& address, state_->server.listen(state_->options.address));
  if (std::optional<net::Address>& tls = state_->options.tls_address) {
    tls->tls = true;
    ZEF_TRY_SET(tls, state_->server.listen(*tls));
  }
  if (!state_->options.local) state_->directory.start();
  state_->scope.spawn(state_->watch_workers());
  return address;
}
const std::optional<net::Address>& Balancer::tls_address() const { return state_->options.tls_address; }
void Balancer::drain(Callback done) { state_->scope.spawn(state_->drain(std::move(done))); }
Duration Balancer::drain_time_max() const {
  const Options& options = state_->options;
  return options.drain_reads_for + options.hold_time_max + options.answer_time_max;
}
void Balancer::route_all_to(std::optional<ledger::WorkerHead> head) {
  state_->local_owner = std::move(head);
  std::vector<ledger::WorkerHead> owners;
  if (state_->local_owner) owners.push_back(*state_->local_owner);
  state_->follow_owners(owners);
}
Balancer::Metrics Balancer::metrics() const {
  Metrics metrics = state_->metrics;
  metrics.bytes_sent = state_->server.answered_bytes();
  metrics.connections = state_->server.connections();
  metrics.outstanding = state_->server.outstanding();
  metrics.held_bytes = state_->held_bytes;
  return metrics;
}
void Balancer::know_network(const protocol::NetworkId& network) { state_->queries.know_network(network); }

}  // namespace zef::balancer
