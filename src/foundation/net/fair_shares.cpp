#include "net/fair_shares.h"

#include "base/check.h"
#include "base/keyed_hash.h"
#include "base/mutant.h"
#include "net/crowds.h"

namespace zef::net {

std::uint64_t address_key(const std::string& peer) {
  KeyedHash hash;
  for (const char byte : crowd_of(peer)) hash.add(static_cast<std::uint8_t>(byte));
  return hash.finish();
}

bool FairShares::admits(FlowId flow, std::size_t capacity, std::size_t weight) const {
  if (held_ < capacity) return true;
  if (mutant("shed_newest")) return false;
  const auto found = sources_.find(flow.address);
  if (found == sources_.end()) return true;
  const Source& source = found->second;
  const std::size_t own = held_by(flow);
  if (own == 0 && source.flows.size() * weight < (weight == 1 ? idle_flows_max : capacity)) return true;
  if (own * source.flows.size() * sources_.size() + weight > capacity) return false;
  // The idle flows of one address can exceed twice the capacity, which must not cost other addresses their share.
  return held_ < 2 * capacity || source.held * sources_.size() < capacity;
}

void FairShares::take(FlowId flow, std::size_t weight) {
  Source& source = sources_[flow.address];
  source.flows[flow.number] += weight;
  source.held += weight;
  held_ += weight;
}

void FairShares::release(FlowId flow, std::size_t weight) {
  const auto found = sources_.find(flow.address);
  ZEF_CHECK(found != sources_.end());
  Source& source = found->second;
  const auto own = source.flows.find(flow.number);
  ZEF_CHECK(own != source.flows.end() && own->second >= weight);
  own->second -= weight;
  source.held -= weight;
  held_ -= weight;
  if (own->second == 0) source.flows.erase(own);
  if (source.held == 0) sources_.erase(found);
}

std::size_t FairShares::held_by(FlowId flow) const {
  const auto source = sources_.find(flow.address);
  if (source == sources_.end()) return 0;
  const auto own = source->second.flows.find(flow.number);
  return own == source->second.flows.end() ? 0 : own->second;
}

bool FairShares::is_below_mean(std::uint64_t address) const {
  const auto source = sources_.find(address);
  return source == sources_.end() || source->second.held * sources_.size() < held_;
}

}  // namespace zef::net
