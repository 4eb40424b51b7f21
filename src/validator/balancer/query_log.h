// Logs refused and slow queries with their account and id. Frequent kinds get a limited number of lines per minute,
// then a count. Level debug logs every query.
//
// Costs two comparisons for a query that gets no line. Thread rule: one executor.
#pragma once

#include <optional>
#include <string>

#include "base/log_digest.h"
#include "protocol/messages.h"

namespace zef::balancer {

class QueryLog {
 public:
  static constexpr Duration slow_from = std::chrono::seconds(1);
  static constexpr std::uint64_t lines_max = 100;  // a minute, of each kind

  explicit QueryLog(Executor& executor) : digest_(executor, "balancer", lines_max) {}

  void know_network(const protocol::NetworkId& network) { network_ = network; }
  // `answer`: what the client gets. `worker`: who gave it, "" if none did.
  void answered(ByteView query, ByteView answer, Duration time, const std::string& worker);

 private:
  std::optional<protocol::NetworkId> network_;
  log::Digest digest_;
};

}  // namespace zef::balancer
