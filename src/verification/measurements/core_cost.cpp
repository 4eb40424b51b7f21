#include "measurements/core_cost.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "crypto/keys.h"
#include "crypto/verify.h"
#include "daemon/process_usage.h"
#include "demo/network_check.h"
#include "measurements/core_signer.h"
#include "measurements/made_transfers.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "store/memory_store.h"
#include "worker/requests/tick.h"
#include "worker/state/page_work.h"
#include "worker/upkeep/bookkeeper.h"

namespace zef::measurements {

using namespace demo;

namespace {

using namespace protocol;

constexpr std::size_t core_validators = 4;

// A network with all its keys: the clients, and the other validators.
struct Outside : BenchKeys {
  using BenchKeys::BenchKeys;
  Network network{genesis};
};

// A worker without sockets: the tick, a WAL on a memory store, and its own deliveries.
class Inside {
 public:
  Inside(const Outside& outside, net::Loop& loop, const ledger::WorkerId& id, const crypto::Signer& key)
      : loop_(loop),
        id_(id),
        signs_elsewhere_(&key != &outside.validators.front()),
        store_(store::make_memory_store(loop_)),
        caches_(make_caches(outside.network.committee, 1U << 16, 1U << 14, 1U << 10)),
        log_(loop_, *store_, id_, {}),
        transport_(net::make_tcp_transport(loop_)),
        directory_(loop_, *store_, {}),
        delivery_({loop_, *transport_, directory_, outside.network, shards_, releases_},
                  {.on_work = [] {}, .on_result = [](const worker::DeliveryResult&) {}}, {}),
        books_({loop_, *store_, id_, outside.network.id, shards_}, {}),
        epochs_(loop_, *store_, outside.network, worker::page_bytes_max, [] {}),
        tick_({.executor = loop_,
               .network = outside.network,
               .validator = ValidatorIndex(0),
               .key = key,
               .caches = caches_,
               .shards = shards_,
               .log = log_,
               .releases = releases_,
               .delivery = delivery_,
               .stages = stages_,
               .lost_votes = lost_votes_,
               .format = format_,
               .epochs = epochs_,
               .cold = cold_,
               .listings = listings_,
               .waiters = waiters_,
               .on_forgotten = {},
               .on_signed_late = [this] { release(); },
               .signing_period = signs_elsewhere_ ? signer::signing_period : Duration::zero()}) {
    ZEF_CHECK(net::run_flow(loop_, format_.check(id_)) && format_.has_rounds());
    const auto accounts = shard::genesis_by_shard(outside.genesis);
    for (std::size_t i = 0; i < shard_count; ++i) {
      const ShardId shard(static_cast<std::uint16_t>(i));
      shards_.add(shard, {shard::Shard(shard, outside.network), 1}).shard.apply_genesis(outside.genesis, accounts[i]);
    }
    log_.on_confirmed([this](ledger::RecordNumber) { release(); });
  }

  // Handles these frames in one tick, and releases the responses that are durable.
  void tick(std::span<const Bytes> frames) {
    stages_.enter(worker::Stage::decode);
    for (const Bytes& frame : frames) {
      auto query = codec::decode<Query>(frame);
      ZEF_CHECK(query);
      tick_.add(worker::Caller{}, std::move(*query));
    }
    stages_.enter(worker::Stage::rest);
    run_tick();
  }
  // Runs until every query has a response and every effect has arrived.
  void finish() {
    while (!tick_.empty() || releases_.size() > 0 || totals().effects_waiting > 0) {
      if (signs_elsewhere_ && tick_.empty()) loop_.turn(std::chrono::milliseconds(1));  // as a worker waits
      run_tick();
    }
    for (std::size_t group = 0; group < ledger::group_count; ++group) write_book(group);
  }
  [[nodiscard]] Totals totals() const {
    Totals sum;
    shards_.for_each([&](ShardId, const worker::ServedShard& owned) { add_to(sum, owned.shard.totals()); });
    return sum;
  }
  // Starts measuring the CPU time of each stage.
  void count_stages() { stages_ = worker::StageClock(daemon::stage_clocks()); }
  [[nodiscard]] const worker::StageClock& stages() const { return stages_; }
  [[nodiscard]] std::uint64_t answers() const { return answers_; }
  [[nodiscard]] const worker::Tick::Metrics& metrics() const { return tick_.metrics(); }
  [[nodiscard]] std::uint64_t log_bytes() const { return log_.metrics().bytes_compressed; }

 private:
  void run_tick() {
    if (!tick_.empty()) tick_.run(loop_.now());
    release();
    stages_.enter(worker::Stage::log);  // the loop's only work is to write the WAL
    while (loop_.turn(Duration::zero())) {
    }
    stages_.enter(worker::Stage::rest);
  }
  // As a checkpoint does.
  void write_book(std::size_t group) {
    std::vector<worker::Bookkeeper::Saved> saved;
    shards_.for_each([&](ShardId id, const worker::ServedShard&) {
      if (ledger::group_of(id) == group) saved.push_back({id, log_.appended()});
    });
    const auto lists = net::run_flow(loop_, books_.write(group, saved, next_number_));
    ZEF_CHECK(lists);
    for (const worker::Bookkeeper::Saved& one : saved)
      worker::Bookkeeper::published(*shards_.find(one.shard), one, *lists);
  }
  void release() {
    const worker::Stage before = stages_.enter(worker::Stage::send);
    releases_.release(log_.confirmed(), [this](worker::Release item) {
      if (std::holds_alternative<worker::ClientAnswer>(item)) ++answers_;
      if (auto* out = std::get_if<worker::EffectsOut>(&item)) delivery_.leave(*out);
    });
    stages_.enter(before);
  }

  net::Loop& loop_;
  const ledger::WorkerId id_;
  const bool signs_elsewhere_;
  std::unique_ptr<store::ObjectStore> store_;
  RootCaches caches_;
  worker::StageClock stages_;
  worker::ShardTable shards_;
  worker::ReleaseQueue releases_;
  ledger::Wal log_;
  std::unique_ptr<net::Transport> transport_;  // all shards are here: nothing leaves by it
  ledger::Directory directory_;
  worker::EffectDelivery delivery_;
  worker::Bookkeeper books_;
  std::uint32_t next_number_ = 0;  // of its objects
  worker::LostVotes lost_votes_{{loop_, *store_, id_, [](const Error&) {}}, "lost-votes"};
  worker::FormatWatch format_{loop_, *store_};
  worker::EpochKeeper epochs_;
  tables::TableReader tables_{loop_, *store_, 0};  // nothing cools here
  worker::ColdReads cold_{tables_, 1};
  worker::BulkBudget bulk_{loop_, {}};
  worker::Listings listings_{tables_, shards_, bulk_, {}, 1};
  worker::CreditWaiters waiters_{loop_, nullptr};
  worker::Tick tick_;
  std::uint64_t answers_ = 0;
};

// What signatures cost on this machine, of messages like batch roots, each by another key. CPU microseconds.
struct Yardsticks {
  double libsodium = 0;    // one verification by libsodium
  double verify_many = 0;  // one of 64 that are verified together, by the path that this process uses
};
class SignatureCost {
 public:
  SignatureCost() {
    for (std::size_t i = 0; i < count; ++i) messages_.push_back(Bytes(85, static_cast<std::uint8_t>(i)));
    for (const Bytes& message : messages_) {
      const crypto::SigningKey key = crypto::SigningKey::generate();
      items_.push_back({key.public_key(), message, key.sign(message)});
    }
  }
  [[nodiscard]] Yardsticks measure() const {
    constexpr std::size_t together = 64;
    Yardsticks result;
    result.libsodium = time([&](auto valid) { crypto::verify_many(items_, valid, crypto::VerifyPath::libsodium); });
    result.verify_many = time([&](auto valid) {
      for (std::size_t at = 0; at < count; at += together)
        crypto::verify_many(std::span(items_).subspan(at, together), valid.subspan(at, together));
    });
    return result;
  }

 private:
  static constexpr std::size_t count = 256;
  template <class Verify>
  static double time(Verify verify) {
    std::vector<std::uint8_t> valid(count);
    const double begin = daemon::thread_processor_us();
    verify(std::span(valid));
    const double end = daemon::thread_processor_us();
    ZEF_CHECK(std::ranges::count(valid, 1) == count);
    return (end - begin) / count;
  }
  std::vector<Bytes> messages_;
  std::vector<crypto::SignedItem> items_;
};

// The memory of an idle account, in bytes: the growth of empty shards when `count` accounts are added.
double bytes_per_idle_account(const Outside& outside, std::size_t count) {
  Genesis many = outside.genesis;
  many.accounts.assign(count, many.accounts.front());
  const auto by_shard = shard::genesis_by_shard(many);
  worker::ShardTable shards;
  for (std::size_t i = 0; i < shard_count; ++i) {
    const ShardId shard(static_cast<std::uint16_t>(i));
    shards.add(shard, {shard::Shard(shard, outside.network), 1});
  }
  const double before = static_cast<double>(daemon::memory_bytes());
  shards.for_each(
      [&](ShardId shard, worker::ServedShard& owned) { owned.shard.apply_genesis(many, by_shard[shard.value()]); });
  return (static_cast<double>(daemon::memory_bytes()) - before) / static_cast<double>(count);
}

}  // namespace

Result<ResultRow> run_core_bench(const CoreBenchOptions& options) {
  Outside outside(core_validators, options.accounts);
  MadeTransfers::Keys keys{.accounts = std::move(outside.accounts)};
  for (std::size_t i = 1; i < core_validators; ++i) keys.voters.push_back(std::move(outside.validators[i]));
  MadeTransfers transfers(outside.network, std::move(keys), options.vote_batch);
  net::Loop loop;
  ledger::WorkerId id;
  net::SystemRng().fill(id.bytes);
  std::unique_ptr<CoreSigner> signer;
  if (options.signer) ZEF_TRY_SET(signer, CoreSigner::start(loop, outside.genesis, outside.validators.front(), id));
  Inside inside(outside, loop, id, signer ? signer->signer() : outside.validators.front());
  const SignatureCost signatures;
  std::vector<double> costs;
  std::vector<double> of_signer;
  std::vector<double> by_libsodium;
  std::vector<double> by_many;
  std::vector<double> ratios;
  const std::size_t half = std::max<std::size_t>(options.tick_size / 2, 1);
  const auto run_round = [&] {
    const MadeTransfers::Part round = transfers.next(0, options.accounts);
    const double begin = daemon::thread_processor_us();
    for (std::size_t at = 0; at < round.proofs.size(); at += half) {
      const std::size_t count = std::min(half, round.proofs.size() - at);
      // Each step of this part comes a tick later, as clients send them.
      for (const std::vector<Bytes>* step : {&round.attempts, &round.releases, &round.proofs})
        inside.tick(std::span(*step).subspan(at, count));
    }
    inside.finish();
    return (daemon::thread_processor_us() - begin) / static_cast<double>(options.accounts);
  };
  for (std::size_t r = 0; r < options.rounds; ++r) {
    const Yardsticks before = signatures.measure();
    const double signer_before = signer ? signer->processor_us() : 0;
    double cost = run_round();
    const double in_signer =
        ((signer ? signer->processor_us() : 0) - signer_before) / static_cast<double>(options.accounts);
    cost += in_signer;
    const Yardsticks after = signatures.measure();
    if (r == 0 && options.rounds > 1) continue;
    costs.push_back(cost);
    of_signer.push_back(in_signer);
    by_libsodium.push_back((before.libsodium + after.libsodium) / 2);
    by_many.push_back((before.verify_many + after.verify_many) / 2);
    ratios.push_back(cost / by_libsodium.back());
  }
  // Measuring the stages has a cost, so it gets a separate round.
  inside.count_stages();
  static_cast<void>(run_round());

  const Totals totals = inside.totals();
  const auto expected = options.accounts * (options.rounds + 1);
  if (totals.executed != expected || inside.metrics().refusals != 0 || inside.answers() != 3 * expected)
    return fail(ErrorKind::corrupt, fmt::format("{} of {} transfers were executed, {} messages were refused",
                                                totals.executed, expected, inside.metrics().refusals));
  if (supply_in(totals) != supply_of(outside.genesis))
    return fail(ErrorKind::corrupt, "the supply is not exact after the run");
  codec::Json stages = codec::Json::object();
  inside.stages().for_each([&](std::string_view stage, double us) {
    stages[std::string(stage)] = rounded(us / static_cast<double>(options.accounts));
  });
  const double log_bytes = static_cast<double>(inside.log_bytes()) / static_cast<double>(expected);
  return ResultRow{
      {"transfers", expected},
      {"vote_batch", options.vote_batch, "vote batch", 0},
      {"cpu_us_per_transfer", rounded(median(costs)), "CPU us per transfer"},
      {"signer_us_per_transfer", rounded(median(of_signer)), "of which signer"},
      {"libsodium_verify_us", rounded(median(by_libsodium)), "libsodium verification, us"},
      {"verify_many_us", rounded(median(by_many))},
      {"libsodium_verifications_per_transfer", rounded(median(ratios)), "libsodium verifications per transfer", 2},
      {"", median(by_many), "batched verification (64), us"},
      {"verify_many_per_transfer", rounded(median(costs) / median(by_many))},
      {"stages_us", stages},
      {"log_bytes_per_transfer", rounded(log_bytes), "WAL bytes per transfer", 0},
      {"bytes_per_account", rounded(bytes_per_idle_account(outside, options.idle_accounts)), "bytes per idle account",
       0}};
}

}  // namespace zef::measurements
