#include "worker/worker.h"

#include "base/log.h"
#include "base/mutant.h"
#include "crypto/keys.h"
#include "ledger/objects/objects.h"
#include "worker/state/lost_votes_record.h"

namespace zef::worker {
namespace {

using namespace protocol;

// A shard with more closed lineage than this is saved before it is served: what is to be replayed stays bounded.
constexpr std::size_t lineage_max = 4;
// Garbage is collected several times per grace period, within these bounds.
constexpr Duration garbage_period_min = std::chrono::seconds(1);
constexpr Duration garbage_period_max = std::chrono::minutes(10);
constexpr int graces_between_wake_passes = 24;                           // a day, by default
constexpr Duration wake_publication_time_max = std::chrono::minutes(1);  // for which it delays the rest

Duration garbage_period(Duration grace) {
  return std::clamp<Duration>(grace / 4, garbage_period_min, garbage_period_max);
}

std::string advertised(net::Address real, const net::Address& configured) {
  if (!configured.host.empty()) real.host = configured.host;
  if (configured.port != 0) real.port = configured.port;
  return net::to_string(real);
}

}  // namespace

Worker::Worker(World world, const Genesis& genesis, const crypto::Signer& key, WorkerOptions options)
    : world_(world),
      genesis_(genesis),
      key_(key),
      options_(std::move(options)),
      network_(genesis),
      caches_(make_caches(network_.committee, options_.validator_roots, options_.client_roots, options_.busy_keys)),
      directory_(world_.executor, world_.store, options_.directory),
      books_({.executor = world_.executor,
              .store = world_.store,
              .self = self_.id,
              .network = network_.id,
              .shards = shards_,
              .on_suspect =
                  [this] {
                    if (scrubber_) scrubber_->scrub_soon();
                  }},
             options_.books),
      lost_votes_({.executor = world_.executor,
                   .store = world_.store,
                   .self = self_.id,
                   .on_fenced = stopper(),
                   .on_recorded = [this] { broadcast_lost_votes(); }},
                  lost_votes_object(network_, key_.public_key())),
      health_(health_parts()),
      epochs_(world_.executor, world_.store, network_, options_.history.page_bytes,
              [this] { caches_.keys = make_key_tables(network_.newest().committee, options_.busy_keys); }),
      requests_(make_request_server()) {}

Worker::~Worker() { world_.executor.cancel(fee_timer_); }

HealthWatch::Parts Worker::health_parts() {
  return {.executor = world_.executor,
          .rng = world_.rng,
          .network = network_.id,
          .key = key_,
          .lost_votes = lost_votes_,
          .test_store = options_.store_error,
          .known_store_error =
              [this] {
                const std::string known = options_.known_store_error ? options_.known_store_error() : "";
                return known.empty() && anchoring_ ? anchoring_->watermark().error() : known;
              },
          .log_writing = [this] { return log_ ? log_->writing() : Duration::zero(); },
          .publication_failure = [this] { return publication_failure(); }};
}

RequestServer Worker::make_request_server() {
  return {{.executor = world_.executor,
           .client_transport = world_.client_transport,
           .internal_transport = world_.internal_transport,
           .network = network_,
           .self = self_.id,
           .key = health_,
           .caches = caches_,
           .shards = shards_,
           .stages = stages_,
           .directory = directory_,
           .tables = tables_,
           .books = books_,
           .lost_votes = lost_votes_,
           .format = format_,
           .epochs = epochs_,
           .reports = report_keeper_,
           .contacts = contact_keeper_,
           .serving = serving_,
           .stopped = stopped_},
          {.on_command = std::bind_front(&Worker::on_command, this),
           .on_confirmed = [this] { health_.wrote(); },
           .is_full = [this](const shard::Shard& shard) { return cooler_->is_full(shard); },
           .admits_proofs =
               [this] {
                 const bool admits = checkpointer_->admits_batch();
                 if (checkpointer_->is_hurried()) cooler_->note_catch_up();
                 return admits;
               }},
          {.server = options_.server,
           .pacing = options_.pacing,
           .delivery = options_.delivery,
           .history = options_.history,
           .cold_reads_max = options_.tables.reads_max,
           .releases_max = options_.releases_max,
           .backlog_bytes_max = options_.log.backlog_bytes_max,
           .signing_period = options_.signing_period,
           .key_in_process = dynamic_cast<const crypto::SigningKey*>(&key_) != nullptr}};
}

Takeover Worker::make_takeover() {
  const auto on_taken = [this](std::span<const ledger::OwnedShard> owned) {
    for (const auto& [shard, entry] : owned) taken_at_.emplace(shard, entry.epoch);
    if (options_.on_taken) options_.on_taken();
  };
  return {{.executor = world_.executor,
           .rng = world_.rng,
           .store = world_.store,
           .network = network_.id,
           .key = key_.public_key(),
           .self = self_,
           .blocked = shards_.blocked(),
           .lost_votes = lost_votes_,
           .format = format_,
           .successor = {.executor = world_.executor,
                         .client_transport = world_.client_transport,
                         .internal_transport = world_.internal_transport,
                         .test_signature = [this] { return health_.test_signature(); },
                         .wait = options_.predecessor_wait},
           .on_taken = on_taken},
          {.single = options_.single,
           .rotates_watermark = options_.rotates_watermark,
           .store_id = options_.store_id,
           .predecessor = options_.predecessor,
           .check_anchor = options_.check_anchor}};
}

std::string Worker::publication_failure() const {
  return publication_ ? publication_->failure() : options_.publication.inherited_failure;
}

std::vector<WorkerFault> Worker::faults() const {
  std::vector<WorkerFault> faults = health_.faults();
  if (!blocked().empty())
    faults.push_back(
        {cause::damage, fmt::format("{} shards are blocked: {}", blocked().size(), blocked().begin()->second.message)});
  else if (std::string damage = scrubber_ ? scrubber_->damage() : ""; !damage.empty())
    faults.push_back({cause::damage, std::move(damage)});
  if (std::string refused = options_.refused_object ? options_.refused_object() : ""; !refused.empty())
    faults.push_back({cause::object_refused, std::move(refused)});
  if (std::string retired = ledger::retirement_of(network_, key_.public_key()); !retired.empty())
    faults.push_back({cause::retired, std::move(retired)});
  return faults;
}

Task<Result<void>> Worker::start() {
  ZEF_CHECK(!log_);  // a worker id has one WAL
  Takeover takeover = make_takeover();
  const auto seat =
      co_await ledger::find_seat(world_.store, network_, key_.public_key(), options_.newcomer, &world_.executor);
  // Its errors advise initialising the store, which must never happen to an emptied one.
  if (!seat && !store::is_store_outage(seat.error())) ZEF_CO_TRY(co_await takeover.check_remembered());
  ZEF_CO_TRY(seat);
  const ValidatorIndex index = seat->index;
  ZEF_CO_TRY(co_await epochs_.refresh());

  ZEF_CO_TRY_SET(client_address_, requests_.listen_for_clients(options_.client_address));
  ZEF_CO_TRY_SET(internal_address_, requests_.listen_for_peers(options_.internal_address));

  self_.name = options_.name;
  self_.client_address = advertised(client_address_, options_.client_advertised);
  self_.internal_address = advertised(internal_address_, options_.internal_advertised);
  world_.rng.fill(self_.id.bytes);
  if (mutant("reused_worker_id")) self_.id.bytes.fill(static_cast<std::uint8_t>(options_.name.back()));
  ZEF_CO_TRY_ASSIGN(auto& owned, co_await takeover.run(*seat));
  books_.set_validator(index);
  open_log(index);
  make_moves();
  ZEF_CO_TRY(co_await moves_->adopt(owned));
  // Only a running worker can be shown a missing epoch.
  if (shards_.size() == 0 && !blocked().empty() && !lacks_epoch(blocked()))
    co_return std::unexpected(blocked().begin()->second);
  std::erase_if(taken_at_, [this](const auto& taken) { return !serves(taken.first); });
  if (!options_.single) ZEF_CO_TRY(co_await log_->drain());  // its first response waits for these records anyway
  ZEF_CO_TRY(co_await save_long_lineage(owned));
  start_background_work(index);
  replayed_at_start_ = moves_->replayed();
  log::info("worker", "{} serves {} shards as worker {} at {}; {} records replayed", options_.name, shards_.size(),
            self_.id.hex(), self_.client_address, moves_->replayed());
  co_return Result<void>{};
}

// Creates the WAL, and the components that append to it or wait for it.
void Worker::open_log(ValidatorIndex index) {
  log_ = std::make_unique<ledger::Wal>(log_executor_, world_.store, self_.id, options_.log);
  log_->on_fenced(stopper());
  log_->on_outage([](const Error& why) { log::debug("worker", "cannot write the WAL: {}", why.message); });
  const auto repair_soon = [this] {
    if (scrubber_) scrubber_->repair_soon();
  };
  const auto on_lost = [this, repair_soon] {
    log::warning("worker", "{} was lost or stale, and is being written again", ledger::watermark_key(self_.id));
    repair_soon();
  };
  const bool rotates = options_.rotates_watermark && format_.began_upgraded();
  anchoring_ = std::make_unique<Anchoring>(Anchoring::Parts{.executor = world_.executor,
                                                            .store = world_.store,
                                                            .self = self_.id,
                                                            .log = *log_,
                                                            .rotates = rotates,
                                                            .on_progress = [this] { requests_.release(); },
                                                            .on_fenced = stopper(),
                                                            .on_lost = on_lost},
                                           world_.rng, options_.watermark);
  const auto check_group = [this](std::size_t group) {
    if (scrubber_) scrubber_->check_group_soon(group);
  };
  const auto note_confirmed = [this] {
    requests_.release();
    return !stopped_;
  };
  checkpointer_ = std::make_unique<Checkpointer>(Checkpointer::Parts{.executor = world_.executor,
                                                                     .store = world_.store,
                                                                     .rng = world_.rng,
                                                                     .self = self_.id,
                                                                     .shards = shards_,
                                                                     .log = *log_,
                                                                     .note_confirmed = note_confirmed,
                                                                     .books = books_,
                                                                     .on_unexpected_map = check_group,
                                                                     .on_lost_writes = repair_soon,
                                                                     .watermark = &anchoring_->watermark()},
                                                 options_.checkpoints);
  cooler_ = std::make_unique<Cooler>(Cooler::Parts{.executor = world_.executor,
                                                   .rng = world_.rng,
                                                   .reader = tables_,
                                                   .shards = shards_,
                                                   .log = std::bind_front(&RequestServer::commit, &requests_)},
                                     options_.tables);
  requests_.open(index, *log_, anchoring_->watermark());
}

void Worker::make_moves() {
  moves_ = std::make_unique<Moves>(
      Moves::Parts{.executor = world_.executor,
                   .rng = world_.rng,
                   .store = world_.store,
                   .internal_transport = world_.internal_transport,
                   .network = network_,
                   .genesis = genesis_,
                   .directory = directory_,
                   .self = self_,
                   .shards = shards_,
                   .log = *log_,
                   .checkpoints = *checkpointer_,
                   .epochs = epochs_,
                   .anchoring = *anchoring_,
                   .queries = [this] { return ticks().queries; }},
      Moves::Handlers{.on_added =
                          [this](ShardId shard) {
                            requests_.delivery().touch(shard);
                            if (scrubber_) scrubber_->check_note_soon();
                          },
                      .on_removed = [this](ShardId shard) { requests_.delivery().forget(shard); },
                      .on_arrived = [this] { requests_.schedule_tick(); },
                      .on_sealed = stopper(),
                      .on_came_back =
                          [this] {
                            if (scrubber_) scrubber_->repeat_any_repair();
                          },
                      .is_repairing = [this] { return is_repairing(); }},
      options_.moves);
}

void Worker::make_publication_and_scrubber() {
  publication_ = std::make_unique<Publication>(Publication::Parts{.executor = world_.executor,
                                                                  .store = world_.store,
                                                                  .self = self_.id,
                                                                  .network = network_,
                                                                  .key = health_,
                                                                  .shards = shards_,
                                                                  .log = *log_,
                                                                  .checkpoints = *checkpointer_,
                                                                  .books = books_,
                                                                  .tables = tables_,
                                                                  .on_fenced = stopper()},
                                               options_.publication);
  scrubber_ = std::make_unique<Scrubber>(
      Scrubber::Parts{.executor = world_.executor,
                      .store = world_.store,
                      .rng = world_.rng,
                      .network = network_,
                      .self = self_.id,
                      .shards = shards_,
                      .log = *log_,
                      .directory = directory_,
                      .checkpoints = *checkpointer_,
                      .tables = tables_,
                      .books = books_,
                      .claim = std::bind_front(&Anchoring::read_and_claim, anchoring_.get()),
                      .public_copy = std::bind_front(&Publication::public_copy, publication_.get()),
                      .on_fenced = stopper()},
      options_.scrub_period, options_.single);
}

void Worker::start_background_work(ValidatorIndex index) {
  make_publication_and_scrubber();
  directory_.on_change([this] {
    requests_.delivery().forget_gone_workers();
    check_ownership();
    if (!stopped_) scrubber_->compare_with_directory();
    moves_->refresh_soon();
  });
  directory_.start();
  moves_->start();
  serving_ = true;
  requests_.schedule_tick();
  schedule_fee_totals();
  checkpointer_->start();
  cooler_->start();
  lost_votes_.start();
  format_.start();
  health_.start();
  publication_->start(index);
  if (options_.garbage_grace > Duration::zero()) {
    garbage_ = std::make_unique<ledger::GarbageCollector>(
        ledger::GarbageCollector::Parts{.executor = world_.executor,
                                        .store = world_.store,
                                        .rng = world_.rng,
                                        .self = self_.id,
                                        .find_replaced_tables = std::bind_front(&Cooler::find_garbage, cooler_.get())},
        options_.garbage_grace);
    scope_.spawn(options_.single ? run_maintenance() : collect_garbage());
  }
}

Task<> Worker::collect_garbage() {
  for (;;) {
    co_await sleep_for(world_.executor, garbage_period(options_.garbage_grace));
    if (stopped_ || !serving_) co_return;
    if (const auto done = co_await garbage_->collect(anchoring_->watermark().slots()); !done)
      log::warning("worker", "garbage collection stopped early: {}", done.error().message);
  }
}

// The maintenance of a single worker. The first pass follows the wake, as a platform may allow no time before the rest. For the same
// reason the books are published then.
Task<> Worker::run_maintenance() {
  for (bool first = true; !stopped_ && serving_; first = false) {
    maintaining_ = first;
    const Duration since_last = first ? graces_between_wake_passes * options_.garbage_grace : Duration::zero();
    const auto ran = co_await garbage_->collect_with_notes(anchoring_->watermark().slots(), since_last);
    if (!ran) log::warning("worker", "garbage collection stopped early: {}", ran.error().message);
    if (first && ran.value_or(true) && serving_) co_await publication_->flush(wake_publication_time_max);
    maintaining_ = false;
    co_await sleep_for(world_.executor, garbage_period(options_.garbage_grace));
  }
}

// Other workers would otherwise keep voting until they next read the store.
void Worker::broadcast_lost_votes() {
  for (const ledger::WorkerHead& head : directory_.snapshot().workers) {
    const auto address = net::parse_address(head.internal_address);
    if (address && head.worker != self_.id && std::holds_alternative<ledger::Active>(head.state))
      scope_.spawn(ask_to_check_health(*address));
  }
}

Task<> Worker::ask_to_check_health(net::Address worker) {
  net::RpcClient client(world_.executor, world_.internal_transport, std::move(worker));
  (void)co_await client.call(codec::encode(PeerRequest(AskHealth{})), 2 * HealthWatch::check_time_max);
}

Task<Result<void>> Worker::save_long_lineage(const std::vector<ledger::OwnedShard>& owned) {
  std::set<std::size_t> groups;
  for (const ledger::OwnedShard& one : owned)
    if (one.entry.lineage.size() > lineage_max + 1) groups.insert(ledger::group_of(one.shard));
  if (groups.size() == ledger::group_count) co_return co_await checkpointer_->save_all();
  for (const std::size_t group : groups) ZEF_CO_TRY(co_await checkpointer_->save(group));
  co_return Result<void>{};
}

void Worker::schedule_fee_totals() {
  fee_timer_ = world_.executor.after(options_.fee_period, [this] {
    requests_.send_fee_totals();
    schedule_fee_totals();
  });
}

// Stops a worker that the directory shows as sealed. Its WAL may never notice: a sealed worker gets no queries, so it
// may not write again. If the map names another owner, the scrubber distinguishes a takeover from a stale map.
void Worker::check_ownership() {
  for (const ledger::WorkerHead& head : directory_.snapshot().workers)
    if (head.worker == self_.id && !std::holds_alternative<ledger::Active>(head.state))
      stop_at_once({ErrorKind::fenced, "another worker has taken over shards of this worker"});
}

void Worker::stop_at_once(Error why) {
  if (std::exchange(stopped_, true)) return;
  log::error("worker", "{} is stopping immediately: {}", options_.name, why.message);
  if (fatal_) fatal_(std::move(why));
}

Metrics Worker::metrics() const {
  Metrics metrics{.serving = serving_ && !stopped_,
                  .shards = shards_.size(),
                  .totals = totals(),
                  .answers_waiting = requests_.responses_waiting(),
                  .connections = requests_.connections(),
                  .replayed_records = replayed_records(),
                  .replayed_at_start = replayed_at_start_,
                  .books = books_.metrics(),
                  .history_reads = books_.library().counts(),
                  .public_heads = publication_ ? publication_->heads() : 0,
                  .lost_votes = lost_votes_.confirmed()};
  metrics.cold_reads = requests_.cold_reads();
  metrics.table_reads = tables_.metrics();
  if (cooler_) metrics.cooling = cooler_->metrics();
  shards_.for_each([&](ShardId /*id*/, const ServedShard& owned) {
    metrics.working_rows += owned.shard.working_count();
    for (const shard::Table& table : tables::all_of(owned.shard.tables()))
      metrics.table_bytes += table.bytes() * table.copies();
  });
  if (moves_) metrics.leaving = moves_->leaving_count();
  metrics.ticks = ticks();
  if (garbage_) metrics.garbage = garbage_->metrics();
  if (checkpointer_) metrics.checkpoints = checkpointer_->metrics();
  if (checkpointer_) metrics.oldest_checkpoint = checkpointer_->oldest_save();
  if (log_) {
    metrics.log = log_->metrics();
    metrics.log_backlog_bytes = log_->backlog_bytes();
    metrics.log_slots_in_flight = log_->slots_in_flight();
    metrics.log_waiting = log_->waiting();
  }
  return metrics;
}

}  // namespace zef::worker
