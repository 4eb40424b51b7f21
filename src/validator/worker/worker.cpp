#include "worker/worker.h"

#include "base/log.h"
#include "base/log_digest.h"
#include "base/mutant.h"
#include "ledger/addressee.h"
#include "ledger/seat.h"
#include "protocol/log_facts.h"
#include "worker/comparer.h"
#include "worker/tick.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::uint32_t retry_after_ms = 50;
// A shard with more closed lineage than this is saved before it is served: what is to be replayed stays bounded.
constexpr std::size_t lineage_max = 4;
// Garbage is looked for several times in a grace period, but no more often than in this time, nor more rarely than
// that.
constexpr Duration garbage_period_min = std::chrono::seconds(1);
constexpr Duration garbage_period_max = std::chrono::minutes(10);
// Answers that take longer are told in the service log, so many a minute.
constexpr Duration slow_from = std::chrono::seconds(1);
constexpr std::uint64_t slow_answers_told = 100;
constexpr Duration last_publication_time_max = std::chrono::seconds(8);  // twice in a drain

std::uint64_t microseconds(Duration time) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

std::string advertised(net::Address real, const net::Address& told) {
  if (!told.host.empty()) real.host = told.host;
  if (told.port != 0) real.port = told.port;
  return net::to_string(real);
}

Bytes refusal(Refusal why) { return codec::encode(Answer(Refused{std::move(why)})); }

}  // namespace

struct Worker::State {
  State(World w, const Genesis& g, const crypto::Signer& k, WorkerOptions o)
      : world(w),
        genesis(g),
        key(k),
        options(std::move(o)),
        network(g),
        caches(make_caches(network.committee, options.validator_roots, options.client_roots, options.busy_keys)),
        segments(world.store, options.segment_cache_bytes),
        directory(world.executor, world.store, options.directory),
        delivery({world.executor, world.internal_transport, directory, network, shards, releases},
                 {.on_work = [this] { schedule_tick(); },
                  .on_result = [this](DeliveryResult result) { on_result(std::move(result)); }},
                 options.delivery),
        books({world.executor, world.store, self.id, network.id, shards}, options.books),
        lost_votes(
            {world.executor, world.store, self.id, [this](Error why) { stop_at_once(std::move(why)); }},
            network.committee.index_of(key.public_key()) ? "lost-votes" : "lost-votes-" + key.public_key().hex()),
        epochs(world.executor, world.store, network,
               [this] {
                 caches.keys = make_key_tables(network.newest().committee, options.busy_keys);
                 keep_signatures();  // whichever worker was told
               }),
        comparer({world.executor, segments, books, network, shards,
                  [this](std::shared_ptr<const Proof> proof, SequenceNumber at) {
                    tick->add_accusation(std::move(proof), at);
                    schedule_tick();
                  }}),
        history(world.executor, segments, books, network.id, desk_handlers(), options.history),
        clients(world.executor, world.client_transport, client_handlers()),
        internals(world.executor, world.internal_transport, internal_handlers()) {}

  World world;
  const Genesis& genesis;
  const crypto::Signer& key;
  WorkerOptions options;
  Network network;
  RootCaches caches;
  ledger::WorkerIdentity self;
  StageClock stages{options.clocks};
  ShardTable shards;
  ReleaseQueue releases;
  ledger::SegmentCache segments;
  ledger::Directory directory;
  Delivery delivery;
  Bookkeeper books;
  LostVotes lost_votes;
  EpochKeeper epochs;
  Comparer comparer;
  HistoryDesk history;
  net::RpcServer clients;
  net::RpcServer internals;
  net::Address client_address;
  net::Address internal_address;
  std::unique_ptr<ledger::WorkerLog> log;
  std::unique_ptr<Tick> tick;
  std::unique_ptr<Checkpointer> checkpointer;
  std::unique_ptr<ledger::GarbageCollector> garbage;
  std::move_only_function<void(Error)> fatal;
  std::unique_ptr<Moves> moves;
  std::unique_ptr<Publication> publication;
  std::unique_ptr<Converter> converter;
  std::uint64_t reports = 0;
  std::uint64_t replayed_at_start = 0;
  TimerId fee_timer = TimerId::none;
  bool serving = false;
  bool stopped = false;  // fenced: nothing leaves any more
  bool tick_scheduled = false;
  MonotonicTime turn_began;      // when its first message came
  MonotonicTime told_if_before;  // what was asked before is a slow answer
  log::Digest slow_answers{world.executor, "worker", slow_answers_told};
  std::shared_ptr<bool> alive = std::make_shared<bool>(true);
  TaskScope scope;

  ~State() {
    *alive = false;
    world.executor.cancel(fee_timer);
  }

  // ---- what comes in

  net::RpcServer::Handlers client_handlers() {
    return {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView body) { on_client_call({c, id}, body); },
            .on_batch_end = {},
            .on_opened = {},
            .on_closed = [this](net::ConnectionId) { history.on_drained(); },
            .on_drained = [this](net::ConnectionId) { history.on_drained(); },
            .refusal_body = [](const Error& why) { return refusal(Malformed{why.message}); }};
  }
  net::RpcServer::Handlers internal_handlers() {
    return {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView body) { on_peer_call({c, id}, body); },
            .on_batch_end = {},
            .on_opened = {},
            .on_closed = {},
            .on_drained = {},
            .refusal_body = {}};
  }
  HistoryDesk::Worker desk_handlers() {
    return {.shard = [this](ShardId id) -> const OwnedShard* { return shards.find(id); },
            .answer =
                [this](Caller caller, const Answer& answer) {
                  if (!stopped) clients.respond(caller.connection, caller.request_id, codec::encode(answer));
                },
            .unsent_bytes = [this](net::ConnectionId connection) { return clients.unsent_bytes(connection); },
            .sign =
                [this](Caller caller, ConfirmedAnswer confirmed) {
                  tick->add(caller, std::move(confirmed));
                  schedule_tick();
                }};
  }

  void on_client_call(Caller caller, ByteView body) {
    if (stopped) return;  // fenced: silence, whatever it is
    const auto respond = [&](Refusal why) {
      clients.respond(caller.connection, caller.request_id, refusal(std::move(why)));
    };
    if (const auto addressee = ledger::decode_addressee(body)) {
      clients.respond(caller.connection, caller.request_id, {});
      if (*addressee != self.id) clients.finish(caller.connection);
      return;
    }
    if (!serving) return respond(Unavailable{"this worker is starting"});
    if (releases.size() >= options.releases_max || log->backlog_bytes() >= options.log.backlog_bytes_max)
      return respond(Overloaded{retry_after_ms});
    stages.enter(Stage::decode);
    auto query = codec::decode<Query>(body);
    if (auto* shown = query ? std::get_if<ShowEpochs>(&*query) : nullptr) {
      scope.spawn(learn_epochs(caller, std::move(*shown)));
    } else if (query) {
      schedule_tick();
      caller.asked = turn_began;
      tick->add(caller, std::move(*query));
    }
    stages.enter(Stage::rest);
    if (!query) respond(Malformed{std::string(to_string(query.error()))});
  }

  // With votes from now on: the next committee wants to see them.
  void keep_signatures() {
    shards.for_each([](ShardId /*id*/, OwnedShard& owned) { owned.shard.keep_signatures(); });
  }

  Task<> learn_epochs(Caller caller, ShowEpochs shown) {
    Answer answer = Refused{NotSupportedYet{"epochs, as workers of an earlier release may serve this validator"}};
    const auto looked = co_await books.look_at_format();
    if (looked && books.writes_epochs()) answer = co_await epochs.take(std::move(shown));
    if (!stopped) clients.respond(caller.connection, caller.request_id, codec::encode(answer));
  }

  void on_peer_call(Caller caller, ByteView body) {
    if (stopped) return;
    auto request = codec::decode<PeerRequest>(body);
    if (!request) {
      log::error("worker", "a message on the internal port does not decode: {}", to_string(request.error()));
      return answer_peer(caller, DeliveryResults{});
    }
    std::visit([&](auto& what) { on_peer(caller, what); }, *request);
  }
  template <class T>
  void answer_peer(Caller caller, const T& answer) {
    internals.respond(caller.connection, caller.request_id, codec::encode(answer));
  }
  void on_peer(Caller caller, DeliverEffects& effects) {
    if (!serving) return answer_peer(caller, DeliveryResults{});
    tick->add(caller, std::move(effects));
    schedule_tick();
  }
  void on_peer(Caller caller, const AskReport&) { answer_peer(caller, report()); }
  void on_peer(Caller caller, const AskStore&) { scope.spawn(answer_when_done(caller, state_of_store())); }
  Task<StoreState> state_of_store() {
    if (lost_votes.confirmed())
      co_return StoreState{"it once had forgotten votes of this validator's key, which votes no more: make a new key"};
    if (!options.store_trouble) co_return StoreState{};
    co_return StoreState{co_await options.store_trouble()};
  }
  void on_peer(Caller caller, Give& give) {
    if (!serving) return answer_peer(caller, CommandAnswer{"this worker starts, or drains"});
    answer_peer(caller, CommandAnswer{});
    scope.spawn(give_asked({give.shards.begin(), give.shards.end()}, give.to));
  }
  void on_peer(Caller caller, const Retire& retire) {
    if (!serving) return answer_peer(caller, CommandAnswer{"this worker starts, or drains"});
    moves->retire(retire.away);
    answer_peer(caller, CommandAnswer{});
  }
  void on_peer(Caller caller, const LookAtMap&) {
    directory.refresh_soon();
    answer_peer(caller, CommandAnswer{});
  }
  void on_peer(Caller caller, Take& take) {
    if (!serving) return answer_peer(caller, TakeAnswer{"this worker starts, or drains"});
    scope.spawn(answer_when_done(caller, moves->prepare(std::move(take))));
  }
  void on_peer(Caller caller, HandedOver& handed) {
    if (!serving) return answer_peer(caller, HandedOverAnswer{});
    scope.spawn(answer_when_done(caller, moves->receive(std::move(handed))));
  }
  template <class T>
  Task<> answer_when_done(Caller caller, Task<T> task) {
    const T answer = co_await std::move(task);
    if (!stopped) answer_peer(caller, answer);
  }
  Task<> give_asked(std::vector<ShardId> ids, ledger::WorkerId to) {
    const auto given = co_await moves->give(std::move(ids), to);
    if (!given && given.error().kind == ErrorKind::refused)  // told again, or what it was told is no longer so
      log::debug("worker", "{} does not give: {}", options.name, given.error().message);
    else if (!given)
      log::warning("worker", "{} did not give: {}", options.name, given.error().message);
  }

  Report report() {
    Report out;
    out.worker = self.id;
    out.name = options.name;
    out.counter = ++reports;
    out.millicores = static_cast<std::uint64_t>(options.cores * 1000);
    out.queries_max = options.queries_max;
    if (options.usage) {
      const WorkerOptions::Usage usage = options.usage();
      out.cpu_us = microseconds(usage.cpu);
      out.memory_bytes = usage.memory_bytes;
      out.store = usage.store;
    }
    if (tick) out.answered = tick->metrics().queries;
    if (checkpointer) out.checkpoints = checkpointer->metrics().objects;
    if (log) {
      out.backlog_bytes = log->backlog_bytes();
      out.backlog_us = microseconds(log->waiting());
      out.flush_us = microseconds(log->flush_interval());
    }
    if (moves) {
      out.leaving = static_cast<std::uint32_t>(moves->leaving_count());
      out.draining = moves->draining();
      out.retiring = moves->retiring();
    }
    shards.for_each([&](ShardId id, const OwnedShard& owned) {
      out.shards.push_back({id, owned.epoch, owned.work, owned.shard.account_count()});
    });
    return out;
  }

  void on_result(DeliveryResult result) {
    tick->add_result(std::move(result));
    schedule_tick();
  }

  // ---- the turn

  void schedule_tick() {
    if (std::exchange(tick_scheduled, true)) return;
    turn_began = world.executor.now();
    world.executor.at_turn_end([this, still = alive] {
      if (!*still) return;
      tick_scheduled = false;
      if (stopped || tick->empty()) return;
      tick->run(world.executor.now());
      if (tick->take_misled()) directory.refresh_soon();
      release();  // what needed no record may leave at once
      if (!tick->empty()) schedule_tick();
    });
  }

  // ---- what leaves

  void release() {
    if (stopped) return;
    const Stage before = stages.enter(Stage::send);
    told_if_before = log::enabled(log::Level::debug) ? MonotonicTime::max() : world.executor.now() - slow_from;
    releases.release(log->confirmed(), [this](Release item) { std::visit([this](auto& what) { leave(what); }, item); });
    stages.enter(before);
  }
  // For the service log: what was answered, how late, and the newest slot in the store then. A refusal does not say
  // whom it is for: the balancer's log does.
  void tell(const ClientAnswer& answer) {
    constexpr std::string_view slow = "slow answer";
    const Duration time = world.executor.now() - answer.caller.asked;
    const bool debug = log::enabled(log::Level::debug);
    if (!debug && slow_answers.only_counts(slow)) return slow_answers.write(log::Level::info, slow, {});
    const auto decoded = codec::decode<Answer>(answer.body);
    if (!decoded || std::holds_alternative<Refused>(*decoded)) return;
    LogFacts facts = facts_of_answer(network.id, *decoded);
    facts.emplace_back("answer", name_of(*decoded));
    facts.emplace_back("ms", microseconds(time) / 1000);
    if (const ledger::Slot slots = log->slots_confirmed(); slots > 0) facts.emplace_back("slot", slots - 1);
    if (debug) return log::write(log::Level::debug, "worker", "answered", facts);
    slow_answers.write(log::Level::info, slow, std::move(facts));
  }
  void leave(ClientAnswer& answer) {
    if (answer.caller.asked < told_if_before) [[unlikely]]
      tell(answer);
    clients.respond(answer.caller.connection, answer.caller.request_id, answer.body);
  }
  void leave(PeerAnswer& answer) { internals.respond(answer.caller.connection, answer.caller.request_id, answer.body); }
  void leave(EffectsOut& out) { delivery.leave(out); }
  void leave(HistoryNote& note) {
    OwnedShard* owned = shards.find(note.shard);
    if (owned == nullptr) owned = moves->leaving(note.shard);
    if (owned == nullptr) return;  // whoever has it now reads the log
    const auto place = log->place_of(note.number);
    owned->history.note({.worker = self.id, .slot = place.slot, .index = place.index}, note.record);
  }
  void leave(HistoryRead& read) { history.ask(std::move(read)); }

  // ---- begin

  Task<Result<void>> start() {
    ZEF_CO_TRY_ASSIGN(const auto& index,
                      co_await ledger::find_seat(world.store, network, key.public_key(), options.newcomer));
    ZEF_CO_TRY(co_await ledger::check_identity(world.store, {network.id, index}));
    ZEF_CO_TRY(co_await epochs.look());

    ZEF_CO_TRY_ASSIGN(auto& client, clients.listen(options.client_address));
    client_address = client;
    ZEF_CO_TRY_ASSIGN(auto& internal, internals.listen(options.internal_address));
    internal_address = internal;

    self.name = options.name;
    self.client_address = advertised(client_address, options.client_advertised);
    self.internal_address = advertised(internal_address, options.internal_advertised);
    world.rng.fill(self.id.bytes);
    if (mutant("reused_worker_id")) self.id.bytes.fill(static_cast<std::uint8_t>(options.name.back()));
    ZEF_CO_TRY(co_await books.declare_format(index));
    ZEF_CO_TRY(co_await lost_votes.look());
    ZEF_CO_TRY_ASSIGN(auto& owned, co_await ledger::begin_worker(world.executor, world.store, world.rng, self));
    log = std::make_unique<ledger::WorkerLog>(world.executor, world.store, self.id, options.log);
    checkpointer = std::make_unique<Checkpointer>(
        Checkpointer::Parts{world.executor, world.store, world.rng, self.id, shards, *log,
                            [this] {
                              release();
                              return !stopped;
                            },
                            &books},
        options.checkpoints);

    log->on_confirmed([this](ledger::RecordNumber) { release(); });
    log->on_fenced([this](Error why) { stop_at_once(std::move(why)); });
    log->on_trouble([](const Error& why) { log::debug("worker", "the log cannot be written: {}", why.message); });
    tick = std::make_unique<Tick>(Tick::Parts{
        world.executor, network, index, key, caches, shards, *log, releases, delivery, stages, books, lost_votes,
        epochs, [this](std::shared_ptr<const Proof> proof) { comparer.compare(std::move(proof), log->appended()); },
        [this] { release(); }, options.signing_period});
    moves = std::make_unique<Moves>(
        Moves::Parts{world.executor, world.rng, world.store, world.internal_transport, network, genesis, directory,
                     self, shards, *log, *tick, delivery, *checkpointer, books, epochs},
        Moves::Handlers{.on_came = [this] { schedule_tick(); },
                        .on_sealed = [this](Error why) { stop_at_once(std::move(why)); }},
        options.moves);
    ZEF_CO_TRY(co_await moves->adopt(owned));
    ZEF_CO_TRY(co_await log->drain());
    ZEF_CO_TRY(co_await save_long_lineage(owned));

    directory.on_change([this] {
      delivery.forget_gone_workers();
      check_ownership();
      moves->look_soon();
    });
    directory.start();
    moves->start();
    serving = true;
    schedule_tick();
    schedule_fee_totals();
    checkpointer->start();
    lost_votes.start();
    publication = std::make_unique<Publication>(
        Publication::Parts{world.executor, world.store, self.id, network, key, shards, *checkpointer, books,
                           [this](Error why) { stop_at_once(std::move(why)); }},
        options.publication);
    publication->start(index);
    converter = std::make_unique<Converter>(Converter::Parts{world.executor, segments, shards, books, *checkpointer},
                                            options.conversion);
    if (options.checkpoints.every > Duration::zero()) converter->start();
    if (options.garbage_grace > Duration::zero()) {
      garbage = std::make_unique<ledger::GarbageCollector>(
          ledger::GarbageCollector::Parts{world.executor, world.store, world.rng, self.id, &History::keeps},
          options.garbage_grace);
      scope.spawn(collect_garbage());
    }
    replayed_at_start = moves->replayed();
    log::info("worker", "{} serves {} shards as worker {} at {}; {} records replayed", options.name, owned.size(),
              self.id.hex(), self.client_address, moves->replayed());
    co_return Result<void>{};
  }

  Task<> collect_garbage() {
    const Duration period = std::clamp<Duration>(options.garbage_grace / 4, garbage_period_min, garbage_period_max);
    for (;;) {
      co_await sleep_for(world.executor, period);
      if (stopped || !serving) co_return;
      (void)co_await books.look_at_format();  // a later time will do
      if (const auto done = co_await garbage->collect(log->slots_confirmed()); !done)
        log::warning("worker", "a search for garbage ended early: {}", done.error().message);
    }
  }

  Task<Result<void>> save_long_lineage(const std::vector<ledger::OwnedShard>& owned) {
    std::set<std::size_t> groups;
    for (const ledger::OwnedShard& one : owned)
      if (one.entry.lineage.size() > lineage_max + 1) groups.insert(ledger::group_of(one.shard));
    for (const std::size_t group : groups) ZEF_CO_TRY(co_await checkpointer->save(group));
    co_return Result<void>{};
  }

  void schedule_fee_totals() {
    fee_timer = world.executor.after(options.fee_period, [this] {
      tick->add_fee_totals();
      schedule_tick();
      schedule_fee_totals();
    });
  }

  // The map says who owns a shard, and our head whether our log still takes records. A worker that finds itself
  // replaced or sealed stops, whether its log noticed yet or not: nobody is sent to a sealed one, so it might never
  // write again.
  void check_ownership() {
    bool lost = false;
    shards.for_each([&](ShardId id, const OwnedShard& shard) {
      const ledger::ShardEntry* entry = directory.entry_of(id);
      lost |= entry && entry->epoch > shard.epoch && entry->owner != self.id;
    });
    for (const ledger::WorkerHead& head : directory.snapshot().workers)
      lost |= head.worker == self.id && !std::holds_alternative<ledger::Active>(head.state);
    if (lost) stop_at_once({ErrorKind::fenced, "another worker has taken over shards of this one"});
  }

  void stop_at_once(Error why) {
    if (std::exchange(stopped, true)) return;
    log::error("worker", "{} stops at once: {}", options.name, why.message);
    if (fatal) fatal(std::move(why));
  }

  Task<Result<void>> drain() {
    if (publication && !stopped) co_await publication->flush(last_publication_time_max);
    if (moves && !stopped) co_await moves->give_all(options.drain_time_max);
    serving = false;
    // Shared: a connection that closes only after the time is up still sets it.
    const auto done = std::make_shared<Event>(world.executor);
    clients.drain([done] { done->set(); });
    co_await done->wait_for(std::chrono::seconds(10));
    if (stopped) co_return fail(ErrorKind::fenced, "fenced while draining");
    if (log) {
      ZEF_CO_TRY(co_await log->drain());
      release();  // what waited for the last records
    }
    // What happened since the drain began, in shards that no other worker took.
    if (publication && !stopped && shards.size() > 0) co_await publication->flush(last_publication_time_max);
    if (publication) publication->stop();
    if (log && !stopped && options.checkpoints.every > Duration::zero()) {  // the successor has nothing to replay then
      if (converter) converter->stop();
      checkpointer->stop();
      if (const auto saved = co_await checkpointer->save_all(); !saved)
        log::warning("worker", "the last checkpoint failed, the next worker replays the log: {}",
                     saved.error().message);
    }
    if (std::exchange(stopped, true)) co_return fail(ErrorKind::fenced, "fenced while draining");
    // A long log has many slots: the search for the first free one begins where ours are known to end.
    co_return co_await ledger::seal_self(world.store, world.rng, self, log ? log->slots_confirmed() : 0);
  }
};

Worker::Worker(World world, const Genesis& genesis, const crypto::Signer& key, WorkerOptions options)
    : state_(std::make_unique<State>(world, genesis, key, std::move(options))) {}
Worker::~Worker() = default;

Task<Result<void>> Worker::start() { return state_->start(); }
void Worker::on_fatal(std::move_only_function<void(Error)> callback) { state_->fatal = std::move(callback); }
Task<Result<void>> Worker::drain() { return state_->drain(); }
net::Address Worker::client_address() const { return state_->client_address; }
net::Address Worker::internal_address() const { return state_->internal_address; }
Totals Worker::totals() const {
  Totals sum;
  state_->shards.for_each([&](ShardId, const OwnedShard& owned) { add_to(sum, owned.shard.totals()); });
  return sum;
}
Worker::Done Worker::done() const {
  const Executed done = state_->shards.done();
  return {done.operations, done.fees};
}
std::size_t Worker::shard_count() const { return state_->shards.size(); }
bool Worker::serves(ShardId shard) const { return state_->shards.find(shard) != nullptr; }
std::uint64_t Worker::replayed_records() const { return state_->moves ? state_->moves->replayed() : 0; }
bool Worker::moving() const { return state_->moves && state_->moves->leaving_count() > 0; }
ledger::WorkerId Worker::id() const { return state_->self.id; }
Report Worker::report() { return state_->report(); }
Figures Worker::figures() const {
  const State& state = *state_;
  Figures figures{.serving = state.serving && !state.stopped,
                  .shards = state.shards.size(),
                  .totals = totals(),
                  .answers_waiting = state.releases.size(),
                  .connections = state.clients.connections(),
                  .replayed_records = replayed_records(),
                  .replayed_at_start = state.replayed_at_start,
                  .checkpoints = checkpoint_metrics(),
                  .books = book_metrics(),
                  .past_reads = state.books.library().counts(),
                  .garbage = garbage_metrics(),
                  .public_heads = public_heads(),
                  .lost_votes = state.lost_votes.confirmed()};
  if (state.moves) figures.leaving = state.moves->leaving_count();
  if (state.tick) figures.turns = state.tick->metrics();
  if (state.checkpointer) figures.oldest_checkpoint = state.checkpointer->oldest_save();
  if (state.log) {
    figures.log = state.log->metrics();
    figures.log_backlog_bytes = state.log->backlog_bytes();
    figures.log_slots_in_flight = state.log->slots_in_flight();
    figures.log_waiting = state.log->waiting();
  }
  return figures;
}
Task<Result<void>> Worker::give(std::vector<ShardId> shards, ledger::WorkerId to) {
  return state_->moves->give(std::move(shards), to);
}
ledger::GarbageCollector::Metrics Worker::garbage_metrics() const {
  return state_->garbage ? state_->garbage->metrics() : ledger::GarbageCollector::Metrics{};
}
Bookkeeper::Metrics Worker::book_metrics() const { return state_->books.metrics(); }
std::uint64_t Worker::converted_shards() const { return state_->converter ? state_->converter->converted() : 0; }
std::uint64_t Worker::public_heads() const { return state_->publication ? state_->publication->heads() : 0; }
const StageClock& Worker::stages() const { return state_->stages; }
Checkpointer::Metrics Worker::checkpoint_metrics() const {
  return state_->checkpointer ? state_->checkpointer->metrics() : Checkpointer::Metrics{};
}

}  // namespace zef::worker
