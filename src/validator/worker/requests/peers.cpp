#include "worker/requests/peers.h"

#include <algorithm>

#include "base/log.h"

namespace zef::worker {

using protocol::ShardId;

Peers::Peers(Executor& executor, net::Transport& transport, ledger::Directory& directory, Handlers handlers,
             Options options)
    : executor_(executor),
      transport_(transport),
      directory_(directory),
      handlers_(std::move(handlers)),
      options_(options) {}

Peers::~Peers() {
  *alive_ = false;
  executor_.cancel(linger_timer_);
}

void Peers::forget_gone() {
  if (!directory_.known()) return;
  std::erase_if(peers_, [this](const auto& entry) {
    if (entry.second.in_flight > 0 || !entry.second.queue.empty()) return false;
    return std::ranges::none_of(directory_.snapshot().workers,
                                [&](const ledger::WorkerHead& head) { return head.internal_address == entry.first; });
  });
}

void Peers::send(const EffectsOut& effects, Duration linger) {
  const ledger::WorkerHead* owner = directory_.owner_of(effects.destination);
  if (!owner) {
    directory_.refresh_soon(effects.destination);
    return handlers_.on_failed(effects.source, effects.destination);
  }
  Peer& peer = peers_[owner->internal_address];
  if (!peer.client) {
    const auto address = net::parse_address(owner->internal_address);
    if (!address) {
      log::error("worker", "the shard map lists a worker with the invalid address '{}'", owner->internal_address);
      peers_.erase(owner->internal_address);
      return handlers_.on_failed(effects.source, effects.destination);
    }
    peer.client = std::make_unique<net::RpcClient>(executor_, transport_, *address);
  }
  peer.queue.push_back(effects);
  peer.due |= linger == Duration::zero() || peer.queue.size() >= options_.batches_wanted;
  if (!peer.due && linger_timer_ == TimerId::none)
    linger_timer_ = executor_.after(linger, [this] {
      linger_timer_ = TimerId::none;
      for (auto& [address, one] : peers_) one.due = true;
      flush_due();
    });
  if (!peer.due || std::exchange(flush_scheduled_, true)) return;
  executor_.at_turn_end([this, alive = alive_] {
    if (!*alive) return;
    flush_scheduled_ = false;
    flush_due();
  });
}

void Peers::flush_due() {
  for (auto& [address, peer] : peers_) flush(address, peer);
}

void Peers::flush(const std::string& address, Peer& peer) {
  while (peer.due && !peer.queue.empty() && peer.in_flight < options_.messages_in_flight_max) {
    Bytes batches;
    std::vector<std::pair<ShardId, ShardId>> sent;
    while (!peer.queue.empty() && sent.size() < batches_per_message_max) {
      const EffectsOut& next = peer.queue.front();
      if (peer.front.empty()) peer.front = handlers_.build(next);
      if (peer.front.empty()) {
        handlers_.on_failed(next.source, next.destination);  // retried if the shard is still here
        peer.queue.pop_front();
        continue;
      }
      if (!sent.empty() && batches.size() + peer.front.size() > message_bytes_max) break;
      append(batches, peer.front);
      peer.front.clear();
      sent.emplace_back(next.source, next.destination);
      peer.queue.pop_front();
    }
    if (sent.empty()) break;
    Bytes body;
    body.reserve(batches.size() + 16);
    {
      codec::Writer writer(body);  // BCS(PeerRequest(DeliverEffects)): the batches are encoded already
      writer.length(0);
      writer.length(sent.size());
      writer.raw(batches);
      if (const protocol::Epoch learned = handlers_.learned(); learned != protocol::first_epoch)
        codec::write(writer, learned);
    }
    ++peer.in_flight;
    peer.client->call(body, options_.answer_time_max,
                      [this, alive = alive_, address, sent = std::move(sent)](Result<Bytes> answer) mutable {
                        if (*alive) finish(address, std::move(sent), std::move(answer));
                      });
  }
  ZEF_CHECK(peer.front.empty() || !peer.queue.empty());  // `front` would be sent in place of the next batch
  if (peer.queue.empty()) peer.due = false;
}

void Peers::finish(const std::string& address, std::vector<std::pair<ShardId, ShardId>> sent, Result<Bytes> answer) {
  const auto found = peers_.find(address);
  ZEF_CHECK(found != peers_.end());  // forget_gone() keeps a peer with a message in flight
  Peer& peer = found->second;
  ZEF_CHECK(peer.in_flight > 0);
  --peer.in_flight;
  // Queued batches fail too, because their destinations may belong to another worker by now.
  const auto fail_all = [&] {
    for (const auto& [source, destination] : sent) {
      directory_.refresh_soon(destination);  // its owner may have been replaced
      handlers_.on_failed(source, destination);
    }
    for (const EffectsOut& waiting : std::exchange(peer.queue, {}))
      handlers_.on_failed(waiting.source, waiting.destination);
    peer.front.clear();
  };
  const auto report_wait = [&](std::string_view why) {
    if (!std::exchange(peer.silent, true))
      log::info("worker", "delivery of effects to the worker at {} is delayed: {}", address, why);
  };
  if (!answer) {
    report_wait(answer.error().message);
    return fail_all();
  }
  const auto results = codec::decode<DeliveryResults>(*answer);
  if (results && results->results.empty()) {  // the response of a worker that is not serving yet
    report_wait("the worker is starting");
    return fail_all();
  }
  peer.silent = false;
  if (!results || results->results.size() != sent.size()) {
    log::error("worker", "the response of the worker at {} does not match the effects sent", address);
    return fail_all();
  }
  for (std::size_t i = 0; i < sent.size(); ++i) {
    const DeliveryResult& result = results->results[i];
    if (result.source != sent[i].first || result.destination != sent[i].second) {
      log::error("worker", "the worker at {} acknowledged effects that were not sent", address);
      handlers_.on_failed(sent[i].first, sent[i].second);
    } else {
      if (std::holds_alternative<NotMine>(result.result)) directory_.refresh_soon(result.destination);
      handlers_.on_result(result);
    }
  }
  flush(address, peer);
}

}  // namespace zef::worker
