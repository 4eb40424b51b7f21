#include "gateway/relay.h"

#include "balancer/route.h"
#include "protocol/messages.h"

namespace zef::gateway {
namespace {

constexpr std::size_t relay_slots = 64;  // as many as the HTTP transport sends at a time
constexpr std::size_t relay_queries_max = 4096;
constexpr std::size_t relay_query_bytes = 4096;  // a longer query counts as several

Bytes relay_refusal(const Error& why) {
  const protocol::Refusal refusal = why.kind == ErrorKind::invalid_input
                                        ? protocol::Refusal(protocol::Malformed{why.message})
                                        : protocol::Refusal(protocol::Unavailable{why.message});
  return codec::encode(protocol::Answer(protocol::Refused{refusal}));
}

}  // namespace

Relay::Relay(Executor& executor, net::Transport& transport, net::Address validator)
    : server_(executor, transport,
              {.on_call = std::bind_front(&Relay::pass_on, this),
               .on_opened = [this](net::ConnectionId c,
                                   const std::string& peer) { addresses_[c] = net::address_key(peer); },
               .on_closed = [this](net::ConnectionId c) { addresses_.erase(c); },
               .refusal_body = relay_refusal},
              {.limits = {.queued_bytes_max = 64U << 20},
               .calls_per_connection_max = relay_slots,
               .queued_bytes_pause = 256U << 10,
               .idle_time_max = std::chrono::minutes(10),
               .held_bytes_max = 128U << 20}),
      validator_(executor, transport, std::move(validator)) {
  queue_.set_slots(relay_slots);
}

void Relay::pass_on(net::ConnectionId client, std::uint64_t request_id, ByteView query) {
  if (balancer::is_long_poll(query))
    return server_.respond(client, request_id, relay_refusal({ErrorKind::invalid_input, "a relay holds no queries"}));
  const net::FlowId flow{addresses_.at(client), std::to_underlying(client)};
  const std::size_t weight = 1 + query.size() / relay_query_bytes;
  if (!shares_.admits(flow, relay_queries_max, weight))
    return server_.respond(client, request_id, relay_refusal({ErrorKind::unavailable, "the relay is overloaded"}));
  shares_.take(flow, weight);
  const auto finish = [this, client, request_id, flow, weight](const Result<Bytes>& response) {
    server_.respond(client, request_id, response ? *response : relay_refusal(response.error()));
    shares_.release(flow, weight);
    queue_.finish();
  };
  queue_.add(flow, [this, client, finish, kept = to_bytes(query)] {
    if (!addresses_.contains(client)) return finish(Bytes());
    validator_.call(kept, response_time_max, finish);
  });
}

}  // namespace zef::gateway
