// Verifies received messages. Only this file's classes can construct the Verified... types, and shards accept only
// those, so the compiler enforces what is trusted.
//
// Each tick of a worker runs one VerificationBatch, which verifies all its signatures together and skips cached roots.
#pragma once

#include <memory>

#include "crypto/key_tables.h"
#include "crypto/root_cache.h"
#include "crypto/verify.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"
#include "protocol/signing.h"

namespace zef::protocol {

// The certified requests of a proof, ascending by sequence number: pointers into the proof, which must outlive this,
// except for the Skip of an aborted lock, which is in no message.
class ProvenRequests {
 public:
  struct Item {
    const Request* request;
    Hash hash;
  };
  [[nodiscard]] auto begin() const { return items_.begin(); }
  [[nodiscard]] auto end() const { return items_.end(); }
  [[nodiscard]] const Item* data() const { return items_.data(); }
  [[nodiscard]] std::size_t size() const { return items_.size(); }
  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] const Item& operator[](std::size_t i) const { return items_[i]; }
  [[nodiscard]] const Item& front() const { return items_.front(); }
  [[nodiscard]] const Item& back() const { return items_.back(); }

 private:
  friend struct ProofReader;
  std::vector<Item> items_;
  std::shared_ptr<const Request> derived_;
};

// An order that order.owner authorised, by its signature (R3) or its members' approvals (S2). Whether that key owns the
// account is the shard's to say. The proof that the order carries is valid too, if it was asked to be verified.
class VerifiedOrder {
 public:
  // The request that starts the instance of a LockInto, from the verified proof; nullptr: not shown, or not verified.
  [[nodiscard]] const Request* start() const { return start_ ? &*start_ : nullptr; }
  [[nodiscard]] const RequestOrder& order() const { return order_; }
  [[nodiscard]] const Request& request() const { return order_.request; }
  [[nodiscard]] const Hash& request_hash() const { return hash_; }
  // The signing leaf of a vote for the request (R7).
  [[nodiscard]] const Hash& vote_leaf() const { return vote_leaf_; }

 private:
  friend class VerificationBatch;
  VerifiedOrder(RequestOrder order, const Hash& hash, const Hash& vote_leaf, std::optional<Request> start)
      : order_(std::move(order)), hash_(hash), vote_leaf_(vote_leaf), start_(std::move(start)) {}
  RequestOrder order_;
  Hash hash_;
  Hash vote_leaf_;
  std::optional<Request> start_;
};

// A proof whose chain and certificates are valid (C1): every request it vouches for is certified.
class VerifiedProof {
 public:
  using Item = ProvenRequests::Item;
  [[nodiscard]] const Proof& proof() const { return *proof_; }
  [[nodiscard]] const ProvenRequests& requests() const { return requests_; }

 private:
  friend class VerificationBatch;
  VerifiedProof(std::shared_ptr<const Proof> proof, ProvenRequests requests)
      : proof_(std::move(proof)), requests_(std::move(requests)) {}
  std::shared_ptr<const Proof> proof_;  // shared with the outbox, which keeps it until its effects are acknowledged
  ProvenRequests requests_;

 public:
  [[nodiscard]] const std::shared_ptr<const Proof>& shared_proof() const { return proof_; }
};

// The requests that a proof would vouch for and the form it must have; no signature is checked. Fails with
// InvalidCertificate (empty, not consecutive, not linked, across a multiple of 256, wrong account, wrong kind).
[[nodiscard]] RuleResult<ProvenRequests> requests_of(const Network& network, const Proof& proof);

// The same without hashes and links: which requests it would vouch for.
[[nodiscard]] RuleResult<ProvenRequests> form_of(const Proof& proof);

// The request with this number among those that cause effects and that a proof vouches for, without checking its form;
// nullptr: there is none. The Skip of an aborted lock causes none.
[[nodiscard]] const Request* vouched_request(const Proof& proof, SequenceNumber at);

// The fewest proofs that vouch for what these do, in the same order: neighbours become one chain under the newest
// certificate of it, as long as the rules allow (never across a multiple of 256) and the requests of one take at most
// `bytes_max`. What has not the form of a proof stays as it is.
[[nodiscard]] std::vector<Proof> merge_proofs(std::vector<Proof> proofs, std::size_t bytes_max);

// A message to an instance whose certificates are valid, whose delegate's signature is (where it has one), and whose
// proof of the start vouches for it. What the instance makes of it is the shard's to say.
class VerifiedInstanceMessage {
 public:
  [[nodiscard]] const InstanceMessage& message() const { return message_; }
  // From the verified proof; nullptr: none was shown.
  [[nodiscard]] const Request* start() const { return start_ ? &*start_ : nullptr; }

 private:
  friend class VerificationBatch;
  VerifiedInstanceMessage(InstanceMessage message, std::optional<Request> start)
      : message_(std::move(message)), start_(std::move(start)) {}
  InstanceMessage message_;
  std::optional<Request> start_;
};

// Caches of verified roots, bounded; those of validators apart from those of clients, so that no client can push out
// what certificates need. And tables of keys, which make their signatures cheaper: without, nothing is missing.
struct RootCaches {
  crypto::RootCache validators;
  crypto::RootCache clients;
  crypto::KeyTables keys{std::span<const PublicKey>()};
};

// For this committee, whose members' keys have tables for ever; `busy_keys` others may have one.
[[nodiscard]] RootCaches make_caches(const Committee& committee, std::size_t validator_roots, std::size_t client_roots,
                                     std::size_t busy_keys);

// Builds RootCaches::keys for a new epoch's committee.
[[nodiscard]] crypto::KeyTables make_key_tables(const Committee& committee, std::size_t busy_keys);

class VerificationBatch {
 public:
  // Both must outlive the batch.
  VerificationBatch(const Network& network, RootCaches& caches);

  // Each returns the index of its result. Nothing is verified before run(). The proof that an order carries is verified
  // only with `proof_too`, and only if the order's own signature is valid (R6: attached proofs are checked last).
  std::size_t add(RequestOrder order, bool proof_too = true);
  std::size_t add(Proof proof);
  // A proof may arrive once for each shard that it credits. The copies share an index, which is taken once per copy.
  std::size_t add(std::shared_ptr<const Proof> proof);
  std::size_t add(InstanceMessage message);

  void run();
  // The signatures that run() has verified. Roots found in the caches do not count.
  [[nodiscard]] std::size_t signatures_verified() const;
  // Resets the batch for the next tick, and keeps its memory.
  void clear();

  // After run(), once for each time that it was added. Errors: InvalidSignature; InvalidCertificate{why};
  // InvalidOwner for a group that is invalid or does not hash to the order's owner.
  [[nodiscard]] RuleResult<VerifiedOrder> take_order(std::size_t index);
  [[nodiscard]] RuleResult<VerifiedProof> take_proof(std::size_t index);
  [[nodiscard]] RuleResult<VerifiedInstanceMessage> take_instance_message(std::size_t index);

 private:
  struct State;
  std::unique_ptr<State> state_;

 public:
  VerificationBatch(const VerificationBatch&) = delete;
  VerificationBatch& operator=(const VerificationBatch&) = delete;
  ~VerificationBatch();
};

// For clients: whether a certificate of a Lock, PreCommit, Commit or Timeout value is valid.
[[nodiscard]] bool verify_certificate(const Network& network, RootCaches& caches, const Certificate& certificate);
// For clients: whether a vote is by that validator of the committee (weight > 0) and validly signed. One at a time.
[[nodiscard]] bool verify_vote(const Network& network, RootCaches& caches, const Vote& vote);
// Any value signed in a batch: AccountState answers, for instance.
template <class T>
[[nodiscard]] bool verify_signed(const Network& network, crypto::RootCache& cache, const PublicKey& key, const T& value,
                                 const BatchSignature& signature);
[[nodiscard]] bool verify_leaf(const NetworkId& network, crypto::RootCache& cache, const PublicKey& key,
                               const Hash& leaf, const BatchSignature& signature);

template <class T>
bool verify_signed(const Network& network, crypto::RootCache& cache, const PublicKey& key, const T& value,
                   const BatchSignature& signature) {
  return verify_leaf(network.id, cache, key, signing_leaf(network.id, value), signature);
}

}  // namespace zef::protocol
