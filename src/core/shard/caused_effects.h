// Caches the effects of certified requests, so that a large transfer is derived once however many shards it credits.
// Requests are identified by address, so they must outlive the cache unchanged.
#pragma once

#include <unordered_map>
#include <vector>

#include "protocol/effects.h"

namespace zef::shard {

class CausedEffects {
 public:
  explicit CausedEffects(const protocol::NetworkId& network) : network_(network) {}

  // The effect with this ordinal; nullptr: the request causes fewer. Until the next call.
  const protocol::Effect* at(const protocol::Request& request, std::size_t ordinal);
  // How many were derived so far: the time that it took, and the memory.
  [[nodiscard]] std::size_t derived() const { return derived_; }

 private:
  const protocol::NetworkId& network_;
  const protocol::Request* newest_ = nullptr;               // effects of one request are usually adjacent
  const std::vector<protocol::Effect>* effects_ = nullptr;  // its
  std::vector<protocol::Effect> few_;
  std::unordered_map<const protocol::Request*, std::vector<protocol::Effect>> many_;
  std::size_t derived_ = 0;
};

}  // namespace zef::shard
