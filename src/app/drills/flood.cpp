// `zef drill flood`. Thread rule: the loop's thread.
#include <algorithm>

#include "daemon/process_usage.h"
#include "drills/drill_stage.h"
#include "drills/large_responses.h"
#include "drills/strangers.h"
#include "http/client.h"

namespace zef::drills {

using namespace localnet;
using namespace std::chrono_literals;

namespace {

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
  for (const HttpAttack& attack : http_attacks()) {
    stage.report.note(fmt::format("HTTP flood: {}", attack.name));
    const RawFlood on_gateway(net::parse_address(gateway.address).value(), attack.plan);
    const RawFlood on_metrics(net::parse_address(before.balancer.metrics).value(), attack.plan);
    const HttpSamples samples = co_await sample_http(stage, before, 3s);
    const Duration p99 = samples.latencies.quantile(0.99);
    latencies[attack.name] = in_ms(p99);
    stage.report.must(p99 < std::chrono::milliseconds(stage.flags.bearable_ms),
                      attack.name + ": the p99 latency of HTTP requests exceeds --bearable-ms");
    stage.report.must(samples.failed == 0,
                      fmt::format("{}: {} ordinary HTTP requests failed", attack.name, samples.failed));
    memory = std::max(memory, samples.memory_max);
  }
  const ValidatorView after = stage.network->validators().front();
  const std::uint64_t restarts = after.gateway.value().restarts + after.balancer.restarts;
  stage.report.must(restarts == 0, "the gateway or the balancer restarted");
  stage.report.must(memory < 512U << 20, "the gateway used more than 512 MiB");
  co_return codec::Json{{"http_p99_ms", latencies}, {"gateway_mib_max", memory >> 20}, {"servers_restarted", restarts}};
}

// Floods with one kind of query at a time.
Task<codec::Json> flood_large_responses(DrillStage& stage) {
  codec::Json kinds = codec::Json::object();
  const auto queries = co_await prepare_large_responses(stage);
  if (!queries) {
    stage.report.add_failure("cannot store the large values: " + queries.error().message);
    co_return kinds;
  }
  const ValidatorView validator = stage.network->validators().front();
  const net::Address address = stage.network->addresses().front();
  net::RpcClient probe(stage.loop, *stage.tcp, address);
  for (const auto& [name, query] : *queries) {
    const std::size_t bytes = (co_await probe.call(codec::encode(query), 30s)).value_or(Bytes()).size();
    (void)stage.load->take_latencies();
    Strangers strangers(stage.loop, *stage.tcp, address);
    strangers.flood_every_way(query, net::parse_address(validator.gateway.value().address).value());
    // Unread pages need longer to fill the memory.
    const HttpSamples http = co_await sample_http(stage, validator, bytes > 100'000 ? 6s : 1s);
    strangers.stop();
    // A payment that the flood has delayed counts for that flood.
    (void)co_await stage.wait_until([&] { return stage.load->waiting() == 0; }, 1s);
    const Latencies payments = stage.load->take_latencies();
    const Duration p99 = payments.count() > 0 ? payments.quantile(0.99) : Duration::max();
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

}  // namespace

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

  // The account with the longest past of those that are paid.
  const protocol::Uid account = protocol::Uid::genesis(0);
  const protocol::Query pages = protocol::QueryReceived{account, 0, 256};
  const std::pair<const char*, std::function<void(Strangers&)>> floods[] = {
      {"history questions", [&](Strangers& them) { them.keep_asking(pages, 4, 500); }},
      {"answers that nobody reads", [&](Strangers& them) { them.ask_and_not_read(pages, 64, 2000); }},
      {"half frames", [&](Strangers& them) { them.send_half_frames(300); }},
      {"more questions than can be answered",
       [&](Strangers& them) { them.keep_asking(protocol::QueryAccount{account, {}}, 50, 400); }}};
  std::uint64_t memory = 0;
  for (const auto& [what, begin] : floods) {
    stage.report.note(fmt::format("flood: {}", what));
    Strangers strangers(stage.loop, *stage.tcp, stage.network->addresses().front());
    begin(strangers);
    for (const MonotonicTime until = stage.loop.now() + time_of_each; stage.loop.now() < until;) {
      co_await sleep_for(stage.loop, 100ms);
      memory = std::max(memory, daemon::memory_bytes(stage.network->validators().front().balancer.pid));
    }
    p99_of(what);
    const Strangers::Answers& answers = strangers.answers();
    if (answers.served + answers.overloaded + answers.failed > 0)
      stage.report.note(fmt::format("flood queries: {} served, {} refused as overloaded, {} failed", answers.served,
                                    answers.overloaded, answers.failed));
    strangers.stop();
    co_await sleep_for(stage.loop, recovered_after);
    (void)stage.load->take_latencies();
  }
  const codec::Json large = co_await flood_large_responses(stage);
  codec::Json over_http = co_await flood_http(stage);
  p99_of("HTTP floods");
  co_await sleep_for(stage.loop, recovered_after);
  p99_of("nothing any more");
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

}  // namespace zef::drills
