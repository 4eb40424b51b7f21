#include "audit/witnesses.h"

#include <algorithm>

#include "crypto/sha256.h"
#include "protocol/epochs.h"
#include "protocol/testimony.h"
#include "protocol/votes.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::size_t cached_signers_max = 4096;
// A saved audit whose requests were confirmed by other rules reconsiders them.
constexpr std::uint8_t rules_version = 2;

}  // namespace

Signers signers_of(const Certificate& certificate) {
  Signers signers{epoch_of(certificate.value), {}};
  for (const auto& [seat, signature] : certificate.votes) {
    signers.seats.resize(std::max<std::size_t>(signers.seats.size(), seat.value() / 8U + 1));
    signers.seats[seat.value() / 8U] |= static_cast<std::uint8_t>(1U << seat.value() % 8U);
  }
  return signers;
}

std::optional<std::uint64_t> quorum_since(const Network& network, const std::vector<PublicKey>& keys) {
  std::optional<std::uint64_t> since;
  for (std::uint64_t end = network.newest().epoch.value() + 1; end > 0; --end) {
    const Committee& committee = network.in(Epoch(end - 1)).committee;
    Weight weight = 0;
    for (const ValidatorInfo& member : committee.validators())
      if (std::ranges::find(keys, member.public_key) != keys.end()) weight += member.weight;
    if (weight < committee.quorum()) break;
    since = end - 1;
  }
  return since;
}

void Witnesses::set_sources(std::map<SourceId, PublicKey> keys) {
  keys_ = std::move(keys);
  epoch_ = network_.newest().epoch;
  trusted_.clear();
}

Hash Witnesses::fingerprint() const {
  if (epoch_ == first_epoch) return {};  // every certificate is trusted
  const std::vector<std::pair<SourceId, PublicKey>> keys(keys_.begin(), keys_.end());
  return crypto::sha256(codec::encode(std::pair(rules_version, std::pair(epoch_, keys))));
}

Weight Witnesses::weight_of(std::span<const SourceId> sources) const {
  Weight weight = 0;
  for (const ValidatorInfo& member : network_.in(epoch_).committee.validators()) {
    const auto is_its = [&](SourceId id) { return keys_.contains(id) && keys_.at(id) == member.public_key; };
    if (std::ranges::any_of(sources, is_its)) weight += member.weight;
  }
  return weight;
}

bool Witnesses::suffice(std::span<const SourceId> sources) const {
  return weight_of(sources) > network_.in(epoch_).committee.faulty_max();
}

bool Witnesses::is_trusted(const Signers& signers) {
  if (epoch_ != network_.newest().epoch) set_sources(keys_);
  if (signers.epoch >= epoch_) return true;
  if (trusted_.size() > cached_signers_max) trusted_.clear();
  const auto [entry, is_new] = trusted_.try_emplace(signers);
  if (is_new) {
    Certificate outline{.value = {Timeout{.epoch = signers.epoch}}};  // E11 looks only at the epoch and the seats
    for (std::size_t seat = 0; seat < 8 * signers.seats.size(); ++seat)
      if ((signers.seats[seat / 8] >> seat % 8 & 1) != 0)
        outline.votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(seat)), BatchSignature());
    entry->second = speaks_for_itself(network_, epoch_, outline);
  }
  return entry->second;
}

std::vector<SourceId> Witnesses::publishers(const AuditedAccount& record, const AuditedChain& chain,
                                            std::uint64_t requests) {
  std::vector<SourceId> sources;
  for (const View& view : record.views)
    if (accounts_.common(record, chain, view) >= requests) sources.push_back(view.source);
  return sources;
}

std::uint64_t Witnesses::vouched(const AuditedAccount& record, const AuditedChain& chain) {
  std::uint64_t most = 0;
  for (const View& view : record.views)
    if (const std::uint64_t length = accounts_.common(record, chain, view);
        length > most && (is_trusted(view.signers) || suffice(publishers(record, chain, length))))
      most = length;
  return most;
}

std::uint64_t Witnesses::undisputed(const AuditedAccount& record) {
  std::uint64_t length = vouched(record, record.chain);
  for (const AuditedChain& rival : record.rivals)
    if (const std::uint64_t fork = accounts_.common(record.key, record.chain, rival);
        fork < length && vouched(record, rival) > fork)
      length = fork;
  return length;
}

}  // namespace zef::audit
