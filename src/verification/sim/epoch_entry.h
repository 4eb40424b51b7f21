// What a validator has taken over when an account entered an epoch, according to its WAL. Values only.
#pragma once

#include <optional>
#include <vector>

#include "protocol/attempts.h"
#include "sim/request_key.h"

namespace zef::sim {

struct EpochEntry {
  RequestKey key;
  protocol::Epoch epoch;
  std::vector<protocol::RequestOrder> bound{};       // after any narrowing
  std::optional<protocol::RoundVote> first_lock{};   // that the standings supplied on entering
  std::optional<protocol::RoundVote> newest_lock{};  // the same, after any narrowing
};

}  // namespace zef::sim
