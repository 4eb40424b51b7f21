// `zef_measure drill flood`: attacks by untrusted clients, none of which needs money or a key.
//
// Thread rule: the loop's thread.
#include <algorithm>
#include <deque>

#include "daemon/process_usage.h"
#include "drills/drill_stage.h"
#include "http/client.h"
#include "measurements/commands.h"
#include "measurements/large_responses.h"
#include "measurements/raw_flood.h"
#include "net/frame_parser.h"
#include "net/rpc.h"
#include "net/rpc_frame.h"

namespace zef::measurements {

using namespace drills;
using namespace localnet;
using namespace std::chrono_literals;

namespace {

// ---- attacks

// Keeps queries in flight on each of its connections, whatever the responses are, until it is destroyed.
class QueryFlood {
 public:
  struct Plan {
    protocol::Query query;
    std::size_t connections = 0, in_flight = 0;
  };
  QueryFlood(Testbed& stage, const net::Address& validator, const Plan& plan) : query_(codec::encode(plan.query)) {
    while (clients_.size() < plan.connections) {
      net::RpcClient& client = clients_.emplace_back(stage.loop, *stage.tcp, validator);
      for (std::size_t i = 0; i < plan.in_flight; ++i) ask(client);
    }
  }

  std::uint64_t served = 0, overloaded = 0, failed = 0;

 private:
  void ask(net::RpcClient& client) {
    client.call(query_, 60s, [this, &client](const Result<Bytes>& answer) {
      const auto decoded = answer ? codec::decode<protocol::Answer>(*answer) : std::unexpected(codec::DecodeError{});
      const auto* refused = decoded ? std::get_if<protocol::Refused>(&*decoded) : nullptr;
      if (!decoded)
        ++failed;
      else if (refused != nullptr && std::holds_alternative<protocol::Overloaded>(refused->why))
        ++overloaded;
      else
        ++served;
      if (decoded) ask(client);
    });
  }

  Bytes query_;
  std::deque<net::RpcClient> clients_;
};

Bytes frames_of(const protocol::Query& query, std::size_t count) {
  Bytes all;
  Bytes frame;
  for (std::size_t i = 1; i <= count; ++i) {
    net::write_rpc_frame(frame, i, codec::encode(query));
    net::append_frame(all, frame);
  }
  return all;
}

// The first half of the longest frame.
Bytes half_frame() {
  constexpr std::uint32_t announced = 4U << 20;
  Bytes half = codec::encode(announced);
  half.resize(announced / 2);
  return half;
}

// Repeats the query over TCP and through the gateway, on connections that read and on others that do not.
std::vector<RawFlood> flood_every_way(const protocol::Query& query, const net::Address& balancer,
                                      const net::Address& gateway) {
  const Bytes body = codec::encode(query), frames = frames_of(query, 16);
  const std::string request = fmt::format(
      "POST /v1/queries HTTP/1.1\r\nHost: a\r\nContent-Type: application/octet-stream\r\nContent-Length: {}\r\n\r\n{}",
      body.size(), as_text(body));
  std::vector<RawFlood> floods;
  for (const bool reads : {true, false}) {
    floods.emplace_back(balancer, RawFlood::Plan(16, as_text(frames), true, reads));
    floods.emplace_back(gateway, RawFlood::Plan(32, request, true, reads));
  }
  return floods;
}

// Each is aimed at one limit of the HTTP server (docs/concepts/security.md).
std::vector<std::pair<std::string, RawFlood::Plan>> http_attacks() {
  const auto post = [](std::size_t length) {
    return fmt::format(
        "POST /v1/orders HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n", length);
  };
  constexpr std::size_t long_body_bytes = 9U << 20;
  std::string object = "{";
  for (int i = 0; i < 200'000; ++i) object += fmt::format("\"{:05x}\":0,", i);
  object.back() = '}';
  std::string array = "[";
  for (int i = 0; i < 20'000; ++i) array += "{},";
  array.back() = ']';
  std::string pipelined;
  for (int i = 0; i < 100; ++i) pipelined += "GET /v1/openapi.json HTTP/1.1\r\nHost: a\r\n\r\n";
  return {{"silent requests", {400, post(long_body_bytes)}},
          {"unfinished bodies", {100, post(long_body_bytes) + std::string(long_body_bytes - 1, ' ')}},
          {"large JSON objects", {16, post(object.size()) + object, true}},
          {"many JSON arrays", {400, post(array.size()) + array, true}},
          {"unread responses", {100, pipelined}},
          {"endless trailers",
           {100, "POST /v1/orders HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: " + std::string(1U << 20, 'a'),
            true}}};
}

// ---- measurements

struct HttpSamples {
  Latencies latencies;
  std::uint64_t failed = 0;
  std::uint64_t memory_max = 0;         // of the gateway
  std::uint64_t server_memory_max = 0;  // of the balancer or any worker
};

Task<> sample_request(DrillStage& stage, http::Client& client, std::string url, HttpSamples& samples) {
  const MonotonicTime began = stage.loop.now();
  const auto response = co_await client.send({.url = std::move(url), .headers = {}, .body = nullptr});
  samples.latencies.add(stage.loop.now() - began);
  if (!response || response->status != 200) ++samples.failed;
}

// Ordinary requests start at a steady rate, so that a stall counts for all that it delays.
Task<HttpSamples> sample_http(DrillStage& stage, const ValidatorView& validator, Duration time) {
  HttpSamples samples;
  const auto client = http::Client::make(stage.loop, {.ca_file = {}, .total_timeout = 10s, .connections_max = 16});
  ZEF_CHECK(client);  // it reads no file
  TaskScope requests;
  std::uint64_t started = 0;
  for (const MonotonicTime until = stage.loop.now() + time; stage.loop.now() < until; ++started) {
    const std::string url = started % 5 == 0 ? "http://" + validator.balancer.metrics + "/metrics"
                                             : "http://" + validator.gateway.value().address + "/v1/accounts/0";
    requests.spawn(sample_request(stage, **client, url, samples));
    samples.memory_max = std::max(samples.memory_max, daemon::memory_bytes(validator.gateway.value().pid));
    samples.server_memory_max = std::max(samples.server_memory_max, daemon::memory_bytes(validator.balancer.pid));
    for (const ProcessView& worker : validator.workers)
      samples.server_memory_max = std::max(samples.server_memory_max, daemon::memory_bytes(worker.pid));
    co_await sleep_for(stage.loop, 20ms);
  }
  while (samples.latencies.count() < started) co_await sleep_for(stage.loop, 20ms);
  co_return samples;
}

// Each attack hits the gateway and the balancer's metrics port at once.
Task<codec::Json> flood_http(DrillStage& stage) {
  const ValidatorView before = stage.network->validators().front();
  const ProcessView& gateway = before.gateway.value();
  codec::Json latencies = codec::Json::object();
  std::uint64_t memory = 0;
  for (const auto& [name, plan] : http_attacks()) {
    stage.report.note(fmt::format("HTTP flood: {}", name));
    const RawFlood on_gateway(net::parse_address(gateway.address).value(), plan);
    const RawFlood on_metrics(net::parse_address(before.balancer.metrics).value(), plan);
    const HttpSamples samples = co_await sample_http(stage, before, 3s);
    const Duration p99 = samples.latencies.quantile(0.99);
    latencies[name] = in_ms(p99);
    stage.report.must(p99 < std::chrono::milliseconds(stage.flags.bearable_ms),
                      name + ": the p99 latency of HTTP requests exceeds --bearable-ms");
    stage.report.must(samples.failed == 0, fmt::format("{}: {} ordinary HTTP requests failed", name, samples.failed));
    memory = std::max(memory, samples.memory_max);
  }
  const ValidatorView after = stage.network->validators().front();
  const std::uint64_t restarts = after.gateway.value().restarts + after.balancer.restarts;
  stage.report.must(restarts == 0, "the gateway or the balancer restarted");
  stage.report.must(memory < 512U << 20, "the gateway used more than 512 MiB");
  co_return codec::Json{{"http_p99_ms", latencies}, {"gateway_mib_max", memory >> 20}, {"servers_restarted", restarts}};
}

enum class Load { running, stopped };

// Floods with one kind of query at a time.
Task<codec::Json> flood_large_responses(DrillStage& stage, std::vector<NamedQuery> queries, Load load) {
  codec::Json kinds = codec::Json::object();
  const ValidatorView validator = stage.network->validators().front();
  const net::Address address = stage.network->addresses().front();
  net::RpcClient probe(stage.loop, *stage.tcp, address);
  for (const auto& [name, query] : queries) {
    const std::size_t bytes = (co_await probe.call(codec::encode(query), 30s)).value_or(Bytes()).size();
    (void)stage.load->take_latencies();
    auto floods = flood_every_way(query, address, net::parse_address(validator.gateway.value().address).value());
    // Unread pages need longer to fill the memory.
    const HttpSamples http = co_await sample_http(stage, validator, bytes > 100'000 ? 6s : 1s);
    floods.clear();
    // A payment that the flood has delayed counts for that flood.
    (void)co_await stage.wait_until([&] { return stage.load->waiting() == 0; }, 1s);
    const Latencies payments = stage.load->take_latencies();
    const Duration if_none = load == Load::running ? Duration::max() : Duration::zero();
    const Duration p99 = payments.count() > 0 ? payments.quantile(0.99) : if_none;
    const Duration http_p99 = http.latencies.quantile(0.99);
    const std::uint64_t mib = std::max(http.memory_max, http.server_memory_max) >> 20;
    stage.report.must(std::max(p99, http_p99) < std::chrono::milliseconds(stage.flags.bearable_ms),
                      name + ": the p99 latency of payments or HTTP requests exceeds --bearable-ms");
    stage.report.must(http.failed == 0, fmt::format("{}: {} ordinary HTTP requests failed", name, http.failed));
    stage.report.must(mib < 512, name + ": a process used more than 512 MiB");
    kinds[name] = {
        {"response_bytes", bytes}, {"p99_ms", in_ms(p99)}, {"http_p99_ms", in_ms(http_p99)}, {"mib_max", mib}};
    stage.report.note(
        fmt::format("flood of {}: responses of {} bytes, p99 {:.0f} ms for payments and {:.0f} ms for HTTP, {} MiB",
                    name, bytes, in_ms(p99), in_ms(http_p99), mib));
  }
  co_return kinds;
}

Task<> flood(DrillStage& stage) {
  const Duration bearable = std::chrono::milliseconds(stage.flags.bearable_ms);
  constexpr Duration time_of_each = 8s;
  constexpr Duration recovered_after = 2s;
  codec::Json latencies = codec::Json::object();
  const auto p99_of = [&](const std::string& what) {
    const Latencies latencies_now = stage.load->take_latencies();
    stage.report.must(latencies_now.count() > 0, what + ": no payment was confirmed");
    const Duration p99 = latencies_now.count() > 0 ? latencies_now.quantile(0.99) : Duration::max();
    latencies[what] = in_ms(p99);
    stage.report.must(p99 < bearable, what + ": the p99 latency of payments exceeds --bearable-ms");
  };
  p99_of("nothing");

  // The account with the longest history of those that are paid.
  const protocol::Uid account = protocol::Uid::genesis(0);
  const protocol::Query pages = protocol::QueryReceived{account, 0, 256};
  const std::pair<const char*, std::variant<QueryFlood::Plan, RawFlood::Plan>> floods[] = {
      {"history questions", QueryFlood::Plan{pages, 4, 500}},
      {"answers that nobody reads", RawFlood::Plan(64, as_text(frames_of(pages, 2000)))},
      {"half frames", RawFlood::Plan(300, as_text(half_frame()))},
      {"more questions than can be answered", QueryFlood::Plan{protocol::QueryAccount{account, {}}, 50, 400}}};
  const net::Address balancer = stage.network->addresses().front();
  std::uint64_t memory = 0;
  for (const auto& [what, plan] : floods) {
    stage.report.note(fmt::format("flood: {}", what));
    std::optional<QueryFlood> queries;
    std::optional<RawFlood> bytes;
    if (const auto* chosen = std::get_if<QueryFlood::Plan>(&plan)) queries.emplace(stage, balancer, *chosen);
    if (const auto* chosen = std::get_if<RawFlood::Plan>(&plan)) bytes.emplace(balancer, *chosen);
    for (const MonotonicTime until = stage.loop.now() + time_of_each; stage.loop.now() < until;) {
      co_await sleep_for(stage.loop, 100ms);
      memory = std::max(memory, daemon::memory_bytes(stage.network->validators().front().balancer.pid));
    }
    p99_of(what);
    if (queries && queries->served + queries->overloaded + queries->failed > 0)
      stage.report.note(fmt::format("flood queries: {} served, {} refused as overloaded, {} failed", queries->served,
                                    queries->overloaded, queries->failed));
    queries.reset();
    bytes.reset();
    co_await sleep_for(stage.loop, recovered_after);
    (void)stage.load->take_latencies();
  }
  const auto prepared = co_await prepare_large_responses(stage);
  if (!prepared) co_return stage.report.add_failure("cannot store the large values: " + prepared.error().message);
  codec::Json large = co_await flood_large_responses(stage, prepared->in_first_epoch, Load::running);
  codec::Json over_http = co_await flood_http(stage);
  p99_of("HTTP floods");
  co_await sleep_for(stage.loop, recovered_after);
  p99_of("nothing any more");
  co_await stage.load->pace().stop();
  auto shown = co_await submit_each(stage, prepared->epochs);
  for (int retries = 0; !shown && retries < 5; ++retries) {  // a worker may not have read what another has stored
    co_await sleep_for(stage.loop, std::chrono::seconds(2));
    shown = co_await submit_each(stage, prepared->epochs);
  }
  if (!shown) co_return stage.report.add_failure("cannot store the epochs: " + shown.error().message);
  large.update(co_await flood_large_responses(stage, prepared->after_epochs, Load::stopped));
  constexpr std::uint64_t bounded = 512U << 20;
  stage.report.must(memory < bounded, "the balancer used more than 512 MiB");
  std::uint64_t restarts = 0;
  const std::vector<ValidatorView> validators = stage.network->validators();
  for (const ProcessView& worker : validators.front().workers) restarts += worker.restarts;
  stage.report.must(restarts == 0, fmt::format("{} workers restarted", restarts));
  stage.report.results = {{"p99_ms", latencies}, {"balancer_mib_max", memory >> 20}, {"workers_restarted", restarts}};
  stage.report.results.update(over_http);
  stage.report.results["large_responses"] = large;
}

}  // namespace

void add_flood_drill(terminal::Program& program, CLI::App& group) {
  auto [flags, app] =
      add_drill(program, group, "flood", "Flood the balancer, the gateway and the metrics ports from untrusted clients",
                flood, {.checkpoint_every_ms = 5000, .gateway = true, .spares_last_account = true});
  terminal::add_ranged(app, "--bearable-ms", flags.bearable_ms, 1, 60'000,
                       "Maximum p99 latency of ordinary payments and HTTP requests, in milliseconds");
}

}  // namespace zef::measurements
