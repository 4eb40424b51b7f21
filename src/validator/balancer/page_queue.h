// Backpressure for short queries with large responses (Queueing in route.h). Each connection has a few in flight, and
// starts none while its client is not reading. The rest wait here, so a client that requests thousands of pages delays
// only itself.
//
// Thread rule: one thread. Memory: 1,024 queries per connection, counted by bytes(); beyond Limits::bytes_max, only
// Limits::asked_max short ones per connection.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "balancer/route.h"
#include "net/rpc.h"

namespace zef::balancer {

class PageQueue {
 public:
  struct WaitingQuery {
    net::ConnectionId connection{};
    std::uint64_t request_id = 0;
    Route to;
    Bytes body;
  };
  struct Handlers {
    std::move_only_function<void(WaitingQuery)> ask;  // answered() follows, perhaps inside the call
    std::move_only_function<bool(net::ConnectionId)> reads;
  };
  struct Limits {
    std::size_t asked_max = 0;  // queries of one connection that are with workers
    std::size_t bytes_max = 0;  // of all waiting queries
  };
  PageQueue(Limits limits, Handlers handlers) : limits_(limits), handlers_(std::move(handlers)) {}

  // Whether there was room for it.
  bool add(WaitingQuery query) {
    constexpr std::size_t waiting_max = 1024;
    const net::ConnectionId connection = query.connection;
    constexpr std::size_t short_bytes_max = 256;
    auto& [asked, waiting] = clients_[connection];
    if (bytes_ >= limits_.bytes_max && query.body.size() > short_bytes_max &&
        (asked >= limits_.asked_max || !handlers_.reads(connection)))
      return false;
    if (waiting.size() >= (bytes_ < limits_.bytes_max ? waiting_max : limits_.asked_max)) return false;
    bytes_ += query.body.size();
    waiting.push_back(std::move(query));
    go_on(connection);
    return true;
  }
  void answered(net::ConnectionId connection) {
    const auto client = clients_.find(connection);
    if (client == clients_.end()) return;  // gone meanwhile
    --client->second.asked;
    go_on(connection);
  }
  // The client has read all that was sent.
  void drained(net::ConnectionId connection) { go_on(connection); }
  void closed(net::ConnectionId connection) {
    const auto client = clients_.extract(connection);
    if (client.empty()) return;
    for (const WaitingQuery& query : client.mapped().waiting) bytes_ -= query.body.size();
  }
  // Removes and returns the waiting queries of all clients.
  [[nodiscard]] std::vector<WaitingQuery> take_waiting() {
    std::vector<WaitingQuery> all;
    for (auto& [connection, client] : clients_)
      std::ranges::move(std::exchange(client.waiting, {}), std::back_inserter(all));
    bytes_ = 0;
    return all;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // of waiting queries

 private:
  struct Client {
    std::size_t asked = 0;
    std::deque<WaitingQuery> waiting;
  };

  void go_on(net::ConnectionId connection) {
    while (true) {
      const auto client = clients_.find(connection);  // each time: ask() may have changed everything
      if (client == clients_.end()) return;
      auto& [asked, waiting] = client->second;
      if (waiting.empty() && asked == 0) return void(clients_.erase(client));
      if (waiting.empty() || asked >= limits_.asked_max || !handlers_.reads(connection)) return;
      WaitingQuery next = std::move(waiting.front());
      waiting.pop_front();
      bytes_ -= next.body.size();
      ++asked;
      handlers_.ask(std::move(next));
    }
  }

  Limits limits_;
  Handlers handlers_;
  std::map<net::ConnectionId, Client> clients_;
  std::size_t bytes_ = 0;
};

}  // namespace zef::balancer
