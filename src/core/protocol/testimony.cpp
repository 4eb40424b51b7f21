#include "protocol/testimony.h"

#include "protocol/verification.h"
#include "protocol/votes.h"

namespace zef::protocol {
namespace {

bool is_testified(const Network& network, RootCaches& caches, Epoch from, const Testimony& testimony,
                  const Testimonies& testimonies) {
  const Network* theirs = network.find(testimonies.epoch);
  if (theirs == nullptr || testimonies.epoch < from) return false;
  const Hash leaf = signing_leaf(network.id, testimony);
  unsigned __int128 weight = 0;
  std::optional<ValidatorIndex> before;
  for (const auto& [seat, signature] : testimonies.signatures) {
    const ValidatorInfo* member = theirs->committee.find(seat);
    if (member == nullptr || (before && seat <= *before)) return false;
    before = seat;
    if (verify_leaf(network.id, caches.validators, member->public_key, leaf, signature)) weight += member->weight;
    if (weight > theirs->committee.faulty_max()) return true;
  }
  return false;
}

}  // namespace

Epoch relied_on_from(const Network& network, const PublicKey& validator) {
  const Network& newest = network.newest();
  if (newest.epoch == first_epoch) return first_epoch;
  const Network& before = network.in(Epoch(newest.epoch.value() - 1));
  return newest.committee.is_member(validator) || before.committee.is_member(validator) ? before.epoch : newest.epoch;
}

bool speaks_for_itself(const Network& network, Epoch from, const Certificate& certificate) {
  const Epoch certified = epoch_of(certificate.value);
  if (certified >= from) return true;
  const Committee& then = network.in(certified).committee;
  const Committee& now = network.in(from).committee;
  if (now.faulty_max() > then.faulty_max()) return false;  // more of those that stayed may lie than it could bear
  unsigned __int128 stayed = 0;
  for (const auto& [seat, signature] : certificate.votes) {
    const ValidatorInfo* was = then.find(seat);
    const ValidatorInfo* is = now.find(seat);
    if (was != nullptr && is != nullptr && was->public_key == is->public_key && was->weight <= is->weight)
      stayed += was->weight;
  }
  return stayed >= then.quorum();
}

Reliance reliance_on(const Network& network, RootCaches& caches, const PublicKey& validator, const VerifiedProof& proof,
                     const Testimonies* testimonies) {
  const Certificate& certificate = proof.proof().certificate;
  if (epoch_of(certificate.value) == network.newest().epoch) return {};
  const Epoch from = relied_on_from(network, validator);
  if (speaks_for_itself(network, from, certificate)) return {.from = from, .believed = true};
  const auto& last = proof.requests().back();
  const Testimony testimony{proof.proof().account, last.request->sequence_number, last.hash};
  return {.from = from,
          .believed = testimonies != nullptr && is_testified(network, caches, from, testimony, *testimonies)};
}

}  // namespace zef::protocol
