#include "sim/flooder.h"

#include <algorithm>
#include <list>

#include "net/rpc_frame.h"

namespace zef::sim {
namespace {

constexpr Duration flood_phase = std::chrono::milliseconds(1500);
constexpr std::size_t flood_queries = 160;  // in flight: more than twice a scaled queue
constexpr std::size_t flood_explorers = 4;
constexpr std::size_t flood_amplification = 4;

}  // namespace

void forbid_overflows(Network& network, Journal& journal) {
  network.on_overflow([&journal](const net::Address& server, std::string_view limit) {
    journal.violation(
        "connection", server.host,
        fmt::format("a response of {} exceeds the {} limit and closes its connection", server.host, limit));
  });
}

Flooder::Flooder(World world, Generator generator, SimRng rng)
    : world_(std::move(world)),
      generator_(std::move(generator)),
      rng_(rng),
      process_(world_.schedule.make_process()),
      transport_(world_.network.transport(process_, world_.site)) {
  scope_.spawn(run());
}

Task<> Flooder::run() {
  for (;;) {
    const net::Address validator = rng_.one_of(world_.validators);
    std::list<net::RpcClient> clients;
    const auto connect = [&]() -> net::RpcClient& { return clients.emplace_back(process_, *transport_, validator); };
    TaskScope phase;
    if (!largest_.empty()) {
      const Bytes query = choose();
      if (rng_.chance(300'000)) co_await feint(connect(), query.front());
      const std::size_t connections = std::size_t{1} << rng_.pick(6);
      const bool reads = rng_.chance(800'000);
      world_.journal.count("floods of questions");
      world_.journal.event("{} is flooded with kind {} on {} connections", validator.host, query.front(), connections);
      for (std::size_t i = 0; i < connections; ++i) {
        if (!reads) {
          phase.spawn(send_unread(validator, query, flood_queries / connections));
          continue;
        }
        net::RpcClient& client = connect();
        for (std::size_t k = 0; k < flood_queries / connections; ++k) phase.spawn(repeat(client, query));
      }
    }
    for (std::size_t i = 0; i < flood_explorers; ++i) phase.spawn(explore(connect()));
    co_await sleep_for(process_, std::max(flood_phase, world_.pause));
  }
}

Task<> Flooder::explore(net::RpcClient& validator) {
  const Shape& queries = shape_of<protocol::Query>();
  for (;;) {
    co_await sleep_for(process_, world_.pause / 4);
    const std::size_t kind = rng_.pick(queries.fields.size());
    const Shape& shape = *queries.fields[kind].shape;
    const Bytes value = generator_.make(shape, generator_.some_subject(500'000));
    Bytes query = join(queries, {{"", &shape, value}});
    const MonotonicTime began = process_.now();
    const auto response = co_await validator.call(query, flood_phase);
    if (!response) continue;
    if (Probe& smallest = smallest_[kind]; smallest.query.empty() || response->size() < smallest.response_bytes)
      smallest = {query, response->size(), {}};
    const bool amplifies = response->size() > flood_amplification * query.size();
    if (Probe& largest = largest_[{kind, amplifies}]; response->size() >= largest.response_bytes)
      largest = {std::move(query), response->size(), process_.now() - began};
  }
}

// Makes the validator expect small responses to this kind.
Task<> Flooder::feint(net::RpcClient& validator, std::size_t kind) {
  TaskScope small;
  for (std::size_t i = 0; i < flood_queries / 8; ++i) small.spawn(repeat(validator, smallest_.at(kind).query));
  co_await sleep_for(process_, flood_phase / 2);
}

Bytes Flooder::choose() {
  std::vector<const Probe*> probes;
  for (const auto& [kind, probe] : largest_) probes.push_back(&probe);
  if (rng_.chance(200'000)) return rng_.one_of(probes)->query;
  std::ranges::sort(probes, std::greater(), [by_size = rng_.chance(600'000)](const Probe* probe) {
    return std::tuple(by_size ? probe->response_bytes : 0, probe->wait, probe->query.front());
  });
  constexpr std::size_t leaders = 4;
  return probes[rng_.pick(std::min(probes.size(), leaders))]->query;
}

Task<> Flooder::repeat(net::RpcClient& validator, Bytes query) {
  for (;;) {
    (void)co_await validator.call(query, flood_phase);
    co_await sleep_for(process_, world_.pause);
  }
}

Task<> Flooder::send_unread(net::Address validator, Bytes query, std::size_t count) {
  const auto connected = co_await from_callback<Result<std::unique_ptr<net::Connection>>>(
      [&](auto done) { transport_->connect(validator, {}, std::move(done)); });
  if (!connected) co_return;
  net::Connection& connection = **connected;
  connection.start({});
  connection.pause_reading();
  Bytes frame;
  for (std::uint64_t id = 1;; ++id) {
    net::write_rpc_frame(frame, id, query);
    connection.send(frame);
    if (id % count == 0) co_await sleep_for(process_, 8 * world_.pause);
  }
}

}  // namespace zef::sim
