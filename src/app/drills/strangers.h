// What a validator has to bear from clients that know no better, or mean no good, for `zef drill flood`: all the
// questions that sockets take, answers that nobody reads, frames without an end. None of it needs money or a key.
//
// Thread rule: the loop's thread. Those that do not read, or do not finish, have a thread each.
// Destroying them closes all connections.
#pragma once

#include <memory>
#include <vector>

#include "base/executor.h"
#include "drills/raw_flood.h"
#include "net/rpc.h"
#include "protocol/messages.h"

namespace zef::drills {

class Strangers {
 public:
  Strangers(Executor& executor, net::Transport& transport, net::Address validator)
      : executor_(executor), transport_(transport), validator_(std::move(validator)) {}

  // On so many connections, so many of this question under way at any time, whatever the answers say.
  void keep_asking(const protocol::Query& query, std::size_t connections, std::size_t under_way);
  // So many connections ask this question again and again, and read nothing.
  void ask_and_not_read(const protocol::Query& query, std::size_t connections, std::size_t queries);
  // Repeats the query without end over TCP and through the gateway, on connections that read and on others that do not.
  void flood_every_way(const protocol::Query& query, const net::Address& gateway);
  // So many connections send the first half of the longest frame, and no more.
  void send_half_frames(std::size_t connections);
  void stop();

  struct Answers {
    std::uint64_t served = 0, overloaded = 0, failed = 0;
  };
  [[nodiscard]] const Answers& answers() const { return answers_; }  // to keep_asking()

 private:
  void ask(net::RpcClient& client);
  void send_from(std::size_t connections, const Bytes& bytes);

  Executor& executor_;
  net::Transport& transport_;
  net::Address validator_;
  Bytes query_;
  std::vector<std::unique_ptr<net::RpcClient>> clients_;
  std::vector<RawFlood> senders_;
  Answers answers_;

 public:
  Strangers(const Strangers&) = delete;
  Strangers& operator=(const Strangers&) = delete;
  ~Strangers() { stop(); }
};

// Each is aimed at one limit of the HTTP server (docs/concepts/security.md).
struct HttpAttack {
  std::string name;
  RawFlood::Plan plan;
};
[[nodiscard]] std::vector<HttpAttack> http_attacks();

}  // namespace zef::drills
