// An account and a sequence number, as a hash table key. The checkers look these up for every frame and record.
#pragma once

#include <functional>

#include "protocol/types.h"

namespace zef::sim {

struct RequestKey {
  protocol::Uid account;
  protocol::SequenceNumber at;
  friend bool operator==(const RequestKey&, const RequestKey&) = default;
};

struct RequestKeyHash {
  std::size_t operator()(const RequestKey& key) const {
    return std::hash<protocol::Uid>{}(key.account) * 31 + key.at.value() * 0x9e3779b97f4a7c15U;
  }
};

}  // namespace zef::sim
