#include "measurements/made_transfers.h"

#include <algorithm>
#include <utility>

#include "crypto/batch_signer.h"
#include "demo/direct_orders.h"
#include "protocol/messages.h"

namespace zef::measurements {

using namespace demo;
using namespace protocol;

BenchKeys::BenchKeys(std::size_t validator_count, std::size_t account_count) {
  genesis.network_name = "bench";
  genesis.fees = {.base = 10, .per_byte = 1, .per_remote_effect = 10, .min_credit = Amount(1)};
  for (std::size_t i = 0; i < validator_count; ++i)
    genesis.validators.push_back({.name = "validator-" + std::to_string(i),
                                  .public_key = validators.emplace_back(crypto::SigningKey::generate()).public_key(),
                                  .weight = 1,
                                  .reward_account = Uid::genesis(i)});
  for (std::size_t i = 0; i < account_count; ++i)
    genesis.accounts.push_back(
        {accounts.emplace_back(crypto::SigningKey::generate()).public_key(), Amount(1'000'000'000)});
}

Request TransferChain::pay(const Network& network, Uid from, Uid to) {
  Request request{first_epoch, std::move(from), SequenceNumber(next++), head,
                  Transfer{{Payment{Account{std::move(to)}, Amount(1), {}}}}};
  head = hash_of(network.id, request);
  return request;
}

MadeTransfers::MadeTransfers(const Network& network, Keys keys, std::size_t vote_batch)
    : network_(network),
      keys_(std::move(keys)),
      vote_batch_(vote_batch),
      prefix_(batch_root_prefix(network.id)),
      chains_(keys_.accounts.size(), {.head = *Hash::from(network.id.view())}) {}

Request MadeTransfers::next_request(std::size_t account) {
  const std::uint64_t other = (account * 7919 + chains_[account].next + 1) % chains_.size();
  return chains_[account].pay(network_, Uid::genesis(account), Uid::genesis(other));
}

void MadeTransfers::certify(std::vector<Proof> proofs, Part& part) const {
  std::vector<Hash> leaves;
  for (const Proof& proof : proofs) leaves.push_back(signing_leaf(network_.id, proof.certificate.value));
  for (std::size_t v = 0; v < keys_.voters.size(); ++v)
    for (std::size_t at = 0; at < leaves.size(); at += vote_batch_) {
      const auto batch = std::span(leaves).subspan(at, std::min(vote_batch_, leaves.size() - at));
      auto votes = crypto::sign_batch(keys_.voters[v], batch, prefix_);
      for (std::size_t i = 0; i < votes.size(); ++i)
        proofs[at + i].certificate.votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(v + 1)),
                                                      std::move(votes[i]));
    }
  for (Proof& proof : proofs) {
    part.transfers += proof.earlier.size() + 1;
    part.proofs.push_back(codec::encode(Query(SubmitProof{std::move(proof)})));
  }
}

MadeTransfers::Part MadeTransfers::next(std::size_t from, std::size_t count, std::size_t length) {
  Part part;
  std::vector<Proof> proofs(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t room = proof_requests_max - chains_[from + i].next % proof_requests_max;
    for (std::size_t left = std::min(length, room); left > 1; --left)
      proofs[i].earlier.push_back(next_request(from + i));
    Request last = next_request(from + i);
    if (length == 1)
      part.orders.push_back(codec::encode(Query(SubmitOrder{sign_order(network_, keys_.accounts[from + i], last)})));
    proofs[i].account = last.account;
    proofs[i].certificate.value = Value{Confirm{std::move(last)}};
  }
  certify(std::move(proofs), part);
  return part;
}

}  // namespace zef::measurements
