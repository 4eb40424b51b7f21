#include "gateway/upstream.h"

#include "balancer/query_size.h"
#include "balancer/route.h"
#include "net/flow_tag.h"

namespace zef::gateway {
namespace {

constexpr std::size_t light_queries_max = 8;  // in flight, of one flow of a heavy address
constexpr Duration light_retry_min = std::chrono::milliseconds(10);
constexpr Duration light_retry_max = std::chrono::milliseconds(640);
// Of one kind at a time: as many as a balancer serves per connection.
constexpr std::size_t page_slots = 4;  // also for retries
constexpr std::size_t listing_slots = 32;
constexpr std::size_t long_polls_max = 256;  // each holds an HTTP connection, and a request slot of a hosted platform

Bytes overloaded_response() {
  return codec::encode(protocol::Answer(protocol::Refused{protocol::Overloaded{.retry_after_ms = 1000}}));
}

bool is_overloaded(const Result<Bytes>& response) { return response && balancer::is_overloaded(*response); }

}  // namespace

Upstream::Upstream(Executor& executor, net::Transport& transport, const std::vector<net::Address>& balancers,
                   Limits limits)
    : executor_(executor), limits_(limits) {
  for (const net::Address& address : balancers)
    for (auto& lane : balancers_.emplace_back()) lane = std::make_unique<net::RpcClient>(executor, transport, address);
}

Task<Result<Bytes>> Upstream::ask(std::string peer, Bytes query) {
  const net::FlowId flow{net::address_key(peer), balancer::kind_of(query)};
  if (balancer::is_long_poll(query)) {
    if (!long_polls_.admits(flow, long_polls_max)) co_return overloaded_response();
    long_polls_.take(flow);
    auto response = co_await call(flow, pages, query);
    long_polls_.release(flow);
    co_return response;
  }
  if (!shares_.admits(flow, limits_.queries_max)) co_return overloaded_response();
  const bool is_light = (shares_.held_by(flow) < light_queries_max || shares_.is_below_mean(flow.address)) &&
                        query.size() <= balancer::small_query_bytes_max;
  shares_.take(flow);
  const Lane lane = is_light ? light : heavy;
  const bool is_direct = balancer::queueing_of(balancer::kind_of(query)) == balancer::Queueing::none;
  auto response = co_await (is_direct ? call(flow, lane, query) : call_in_turn(flow, lane, query));
  if (is_direct && is_overloaded(response)) response = co_await call_again(flow, lane, query, std::move(response));
  shares_.release(flow);
  co_return response;
}

Task<Result<Bytes>> Upstream::poll(Bytes query) {
  if (balancer::queueing_of(balancer::kind_of(query)) != balancer::Queueing::none)
    co_return co_await call_in_turn({}, heavy, query);
  auto response = co_await call({}, heavy, query);
  if (is_overloaded(response)) response = co_await call_again({}, heavy, query, std::move(response));
  co_return response;
}

Task<Result<Bytes>> Upstream::call_again(net::FlowId flow, Lane lane, const Bytes& query, Result<Bytes> response) {
  // The refusal may be another flow's fault, since a flood that is refused at once has little in flight.
  if (lane != light && query.size() <= balancer::small_query_bytes_max)
    co_return co_await call_in_turn(flow, light, query);
  // A flood's first queries and retries use the light connection too, and can briefly exhaust its share.
  for (Duration delay = light_retry_min; lane == light && is_overloaded(response) && delay <= light_retry_max;
       delay *= 2) {
    co_await sleep_for(executor_, delay);
    response = co_await call(flow, lane, query);
  }
  co_return response;
}

Task<Result<Bytes>> Upstream::call_in_turn(net::FlowId flow, Lane lane, const Bytes& query) {
  const std::size_t kind = balancer::kind_of(query);
  const balancer::Queueing queueing = balancer::queueing_of(kind);
  const bool is_page = queueing == balancer::Queueing::page;
  net::FairQueue& queue = queues_.at(kind);
  queue.set_slots(queueing == balancer::Queueing::listing ? listing_slots : page_slots);
  const MonotonicTime deadline = executor_.now() + limits_.response_time_max;
  const std::shared_ptr<SharedCall> shared = share(kind, query);
  const bool in_time = co_await from_callback<bool>([&](auto done) {
    queue.add(flow, [this, deadline, done = std::move(done)]() mutable { done(executor_.now() < deadline); });
  });
  if (shared && std::exchange(shared->is_sent, true)) {
    queue.finish();
    co_await shared->done.wait();
    co_return shared->response;
  }
  if (shared) unsent_.erase(query);  // a later query needs a later response
  Result<Bytes> response = overloaded_response();
  if (in_time) response = co_await call(flow, is_page ? pages : lane, query);
  queue.finish();
  if (shared) {
    shared->response = response;
    shared->done.set();
  }
  co_return response;
}

// Every new wallet asks for the epochs, and each response waits for a WAL write. With a slot for each, 40 ms PUTs would
// limit a gateway to about 800 wallets per second.
std::shared_ptr<Upstream::SharedCall> Upstream::share(std::size_t kind, const Bytes& query) {
  if (kind != protocol::Query(std::in_place_type<protocol::AskEpochs>).index()) return nullptr;
  std::shared_ptr<SharedCall>& shared = unsent_[query];
  if (!shared) shared = std::make_shared<SharedCall>(executor_);
  return shared;
}

// Every query is idempotent (rules R5, C1).
Task<Result<Bytes>> Upstream::call(net::FlowId flow, Lane lane, const Bytes& query) {
  Result<Bytes> response = fail(ErrorKind::unavailable, "");
  for (std::size_t i = 0; i < balancers_.size(); ++i) {
    const std::size_t which = preferred_;
    response = co_await from_callback<Result<Bytes>>([&](auto done) {
      balancers_[which].at(lane)->call_tagged(net::flow_tag(flow), query, limits_.response_time_max, std::move(done));
    });
    if (response || response.error().kind == ErrorKind::invalid_input) break;
    if (preferred_ == which) preferred_ = (which + 1) % balancers_.size();
  }
  co_return response;
}

}  // namespace zef::gateway
