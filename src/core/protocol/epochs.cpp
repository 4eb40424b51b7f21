#include "protocol/epochs.h"

#include <fmt/format.h>

#include "base/mutant.h"
#include "base/result.h"
#include "crypto/sha256.h"
#include "protocol/proof_reader.h"
#include "protocol/verification.h"

namespace zef::protocol {
namespace {

constexpr std::size_t address_bytes_max = 300;

std::unexpected<std::string> bad_epoch(std::string why) { return std::unexpected(std::move(why)); }

template <class Ballots>
RuleResult<> check_votes(const Network& network, const Ballots& value) {
  const Hash leaf = signing_leaf(network.id, value.what);
  crypto::RootCache roots(1);
  unsigned __int128 weight = 0;
  std::optional<ValidatorIndex> before;
  for (const auto& [index, signature] : value.votes) {
    const ValidatorInfo* validator = network.committee.find(index);
    if (validator == nullptr || validator->weight == 0 || (before && index <= *before))
      return invalid("the signers must be committee members, in ascending order");
    before = index;
    // E2: a signer hashes the roots of its workers' batches itself, so no worker can obtain a batch of one.
    if (signature.size != 1 || !verify_leaf(network.id, roots, validator->public_key, leaf, signature))
      return invalid(fmt::format("the signature of validator {} is not valid", index.value()));
    weight += validator->weight;
  }
  if (weight < network.committee.quorum()) return invalid("the signers do not form a quorum");
  return {};
}

}  // namespace

Hash hash_of(const NewEpoch& next) { return crypto::sha256(codec::encode(next)); }

const Network* Epochs::find(Epoch epoch) const {
  return epoch.value() < all_.size() ? all_[epoch.value()].get() : nullptr;
}

Hash previous_for_next(const Network& newest) {
  if (newest.epoch == first_epoch) return Hash{newest.id.bytes};
  return hash_of(newest.epochs->decisions().at(newest.epoch.value() - 1).what.next);
}

std::expected<void, std::string> check_next(const Network& newest, const NewEpoch& next) {
  if (next.number.value() != newest.epoch.value() + 1)
    return bad_epoch(fmt::format("the proposal is for epoch {}, but the next epoch is {}", next.number.value(),
                                 newest.epoch.value() + 1));
  if (next.previous != previous_for_next(newest) && !mutant("follows_any_epoch"))
    return bad_epoch("the proposal does not follow the newest epoch of this network");
  std::vector<ValidatorInfo> validators;
  for (const Seat& seat : next.seats) {
    if (seat.address.empty() || seat.address.size() > address_bytes_max)
      return bad_epoch(fmt::format("validator '{}' needs a client address of 1 to {} bytes", seat.validator.name,
                                   address_bytes_max));
    // Stores, books and responses identify a validator by its index.
    const auto seat_index = newest.committee.index_of(seat.validator.public_key);
    if (seat_index && seat_index->value() != validators.size())
      return bad_epoch(fmt::format("validator '{}' keeps its key, so it must keep its index {}", seat.validator.name,
                                   seat_index->value()));
    const Uid& reward = seat.validator.reward_account;  // which exists at every validator
    if (reward.depth() != 1 || reward.parts()[0] >= newest.genesis_accounts)
      return bad_epoch(fmt::format("the reward account {} of validator '{}' is not a genesis account (0 to {})",
                                   reward.text(), seat.validator.name, newest.genesis_accounts - 1));
    validators.push_back(seat.validator);
  }
  return check_committee(validators, next.fees);
}

NewEpoch same_again(const Network& newest, const std::vector<std::string>& addresses) {
  NewEpoch next{.number = Epoch(newest.epoch.value() + 1),
                .previous = previous_for_next(newest),
                .seats = {},
                .fees = newest.fees};
  if (newest.epoch > first_epoch) {
    next.seats = newest.epochs->decisions().at(newest.epoch.value() - 1).what.next.seats;
    return next;
  }
  ZEF_CHECK(addresses.size() == newest.committee.size());
  for (std::size_t i = 0; i < addresses.size(); ++i)
    next.seats.push_back({newest.committee.validators()[i], addresses[i]});
  return next;
}

RuleResult<> check_signed(const Network& network, const Approval& approval) { return check_votes(network, approval); }
RuleResult<> check_signed(const Network& network, const Adoption& adoption) { return check_votes(network, adoption); }

RuleResult<bool> learn(const Network& network, const Adoption& decision) {
  Epochs& epochs = *network.epochs;
  const NewEpoch& next = decision.what.next;
  if (next.number.value() > 0 && next.number.value() <= epochs.decisions_.size()) {
    if (epochs.decisions_[next.number.value() - 1].what.next == next) return false;
    return refuse(InvalidCertificate{fmt::format("a different epoch {} is already known", next.number.value())});
  }
  const Network& newest = network.newest();
  if (auto ok = check_next(newest, next); !ok) return refuse(InvalidCertificate{std::move(ok.error())});
  ZEF_TRY(check_signed(newest, decision));
  if (epochs.all_.empty()) epochs.all_.push_back(std::make_unique<const Network>(newest.view(epochs)));
  std::vector<ValidatorInfo> validators;
  for (const Seat& seat : next.seats) validators.push_back(seat.validator);
  Network following = newest.view(epochs);
  following.epoch = next.number;
  following.committee = Committee(std::move(validators));
  following.fees = next.fees;
  epochs.all_.push_back(std::make_unique<const Network>(std::move(following)));
  epochs.decisions_.push_back(decision);
  return true;
}

// ---- of Network (protocol/genesis.h)

Network::Network(const Genesis& genesis)
    : id(network_id_of(genesis)),
      committee(genesis),
      fees(genesis.fees),
      genesis_accounts(genesis.accounts.size()),
      epochs(std::make_shared<Epochs>()) {}

Network Network::view(Epochs& of) const {
  Network copy = *this;
  copy.epochs = std::shared_ptr<Epochs>(std::shared_ptr<Epochs>(), &of);  // which holds it
  return copy;
}

const Network* Network::find_other(Epoch other) const { return epochs->find(other); }

const Network& Network::newest() const {
  const Network* newest = epochs->newest();
  return newest != nullptr ? *newest : *this;
}

}  // namespace zef::protocol
