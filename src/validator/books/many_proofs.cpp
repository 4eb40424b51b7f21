#include "books/many_proofs.h"

#include "protocol/tick_hashes.h"

namespace zef::books {

using namespace protocol;

namespace {

// All its requests are in `earlier`, and only the first names its predecessor.
Proof unlinked_proof(Uid account, Chain chain) {
  Proof proof{.account = std::move(account), .certificate = {.votes = std::move(chain.votes)}};
  proof.earlier.reserve(chain.operations.size());
  SequenceNumber number = chain.first;
  for (Operation& operation : chain.operations) {
    proof.earlier.push_back({chain.epoch, proof.account, number, chain.previous, std::move(operation)});
    number = SequenceNumber(std::min(number.value() + 1, SequenceNumber::max));
  }
  return proof;
}

}  // namespace

std::vector<Proof> proofs_of(const NetworkId& network, std::vector<std::pair<Uid, Certified>> entries) {
  std::vector<Proof> proofs;
  proofs.reserve(entries.size());
  std::vector<Proof*> unlinked;
  for (auto& [account, certified] : entries) {
    if (auto* chain = std::get_if<Chain>(&certified))
      unlinked.push_back(&proofs.emplace_back(unlinked_proof(std::move(account), std::move(*chain))));
    else
      proofs.push_back(std::get<Proof>(std::move(certified)));
  }
  TickHashes hashes(network);
  for (std::size_t next = 1; !unlinked.empty(); ++next) {
    std::erase_if(unlinked, [next](Proof* proof) {
      if (proof->earlier.size() > next) return false;
      proof->certificate.value.kind = Confirm{std::move(proof->earlier.back())};
      proof->earlier.pop_back();
      return true;
    });
    hashes.clear();
    for (const Proof* proof : unlinked) {
      hashes.set(proof->earlier[next - 1]);
      hashes.add_request_hash();
    }
    hashes.run();
    for (std::size_t i = 0; i < unlinked.size(); ++i) unlinked[i]->earlier[next].previous = hashes[i];
  }
  return proofs;
}

}  // namespace zef::books
