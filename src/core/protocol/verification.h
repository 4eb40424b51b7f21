// Verifies the signatures and certificates of received messages. Only VerificationBatch can construct the Verified...
// types, and shards accept only those, so the compiler enforces what is trusted. The rules cited here are in
// docs/reference/protocol.md.
//
// Each tick of a worker runs one VerificationBatch, which verifies all its signatures together. One signature covers
// the Merkle root of many messages, so roots that were verified before are cached and skipped.
#pragma once

#include <memory>

#include "crypto/key_tables.h"
#include "crypto/root_cache.h"
#include "crypto/verify.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"
#include "protocol/signing.h"

namespace zef::protocol {

// The requests that a proof vouches for, with their hashes, in ascending order of sequence number. The items point into
// the proof, which must outlive this object. The exception is the Skip derived from an aborted or late lock, which is
// in no message and is owned here.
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

// An order that the key `order().owner` has authorised, by its signature (R3) or its members' approvals (S2). Whether
// that key owns the account is not checked here. The proof that the order carries is valid too, if it was added with
// `proof_too`.
class VerifiedOrder {
 public:
  // Returns the request that started the instance of a LockInto, or null if no proof of it was shown and verified.
  [[nodiscard]] const Request* start() const { return start_ ? &*start_ : nullptr; }
  [[nodiscard]] const RequestOrder& order() const { return order_; }
  [[nodiscard]] const Request& request() const { return order_.request; }
  [[nodiscard]] const Hash& request_hash() const { return hash_; }
  // Returns the Merkle leaf that a validator signs to vote for the request.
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

// An attempt that the key `order().order.owner` has authorised, for the request that it comes with (P1). Its carried
// certificate is valid and for that request, and so is the proof of a LockInto's start.
class VerifiedAttempt {
 public:
  [[nodiscard]] const RoundOrder& order() const { return order_; }
  [[nodiscard]] const std::optional<RoundVote>& carried() const { return carried_; }

 private:
  friend class VerificationBatch;
  VerifiedAttempt(RoundOrder order, const std::optional<RoundVote>& carried)
      : order_(std::move(order)), carried_(carried) {}
  RoundOrder order_;
  std::optional<RoundVote> carried_;
};

// A release whose order is valid as in VerifiedAttempt, and whose secret and certificate are those of its attempt (P4).
class VerifiedRelease {
 public:
  [[nodiscard]] const std::shared_ptr<const Release>& release() const { return release_; }
  // Returns the Merkle leaf of the final vote in the request's own epoch.
  [[nodiscard]] const Hash& vote_leaf() const { return vote_leaf_; }

 private:
  friend class VerificationBatch;
  VerifiedRelease(Release release, const Hash& vote_leaf)
      : release_(std::make_shared<const Release>(std::move(release))), vote_leaf_(vote_leaf) {}
  std::shared_ptr<const Release> release_;  // shared with the account's lock
  Hash vote_leaf_;
};

// A proof whose hash chain and certificates are valid (C1), so every request that it vouches for is certified.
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

// Checks a proof's form and hash chain, and returns the requests that it would vouch for. No signature is checked.
// Fails with InvalidCertificate if the requests are missing, not consecutive, not linked, cross a multiple of 256 or
// belong to another account, or if the certificate is of the wrong kind.
[[nodiscard]] RuleResult<ProvenRequests> requests_of(const Network& network, const Proof& proof);

// Works like requests_of(), but computes no hashes and so does not check the links. The items' `hash` is not set.
[[nodiscard]] RuleResult<ProvenRequests> form_of(const Proof& proof);

// Returns request `at` of the proof without checking the proof's form, or null if the proof has none. It also returns
// null for the Skip derived from an aborted or late lock, which causes no effects.
[[nodiscard]] const Request* vouched_request(const Proof& proof, SequenceNumber at);

// Returns the fewest proofs that vouch for the same requests, in the same order. Consecutive proofs become one chain
// under their newest certificate, provided that it crosses no multiple of 256 and its requests take at most
// `bytes_max`. Malformed proofs are passed through unchanged.
[[nodiscard]] std::vector<Proof> merge_proofs(std::vector<Proof> proofs, std::size_t bytes_max);

// A message to an instance whose certificates are valid, as are its signature and its proof of the instance's start, if
// it has them. Whether it fits the instance's state is not checked here.
class VerifiedInstanceMessage {
 public:
  [[nodiscard]] const InstanceMessage& message() const { return message_; }
  // Returns the request that started the instance, or null if the message has no proof of it.
  [[nodiscard]] const Request* start() const { return start_ ? &*start_ : nullptr; }

 private:
  friend class VerificationBatch;
  VerifiedInstanceMessage(InstanceMessage message, std::optional<Request> start)
      : message_(std::move(message)), start_(std::move(start)) {}
  InstanceMessage message_;
  std::optional<Request> start_;
};

// Bounded caches of verified roots. Validators and clients have separate caches, so that no client can evict the roots
// that certificates need. `keys` holds precomputed tables, which only make verification faster.
struct RootCaches {
  crypto::RootCache validators;
  crypto::RootCache clients;
  crypto::KeyTables keys{std::span<const PublicKey>()};
};

// Returns caches of these sizes. The committee's keys have tables permanently, and up to `busy_keys` other keys may get
// one.
[[nodiscard]] RootCaches make_caches(const Committee& committee, std::size_t validator_roots, std::size_t client_roots,
                                     std::size_t busy_keys);

// Builds RootCaches::keys for a new epoch's committee.
[[nodiscard]] crypto::KeyTables make_key_tables(const Committee& committee, std::size_t busy_keys);

// Verifies many messages together: add() each, call run() once, and then take each result.
class VerificationBatch {
 public:
  // `network` and `caches` must outlive the batch.
  VerificationBatch(const Network& network, RootCaches& caches);

  // Each overload queues a message, and returns the index for the matching take function. The proof that an order
  // carries is verified only if `proof_too` is set and the order's own signature is valid, because it is the costlier
  // check.
  std::size_t add(RequestOrder order, bool proof_too = true);
  std::size_t add(SubmitAttempt attempt);
  std::size_t add(Release release);
  std::size_t add(Proof proof);
  // A proof may arrive once for each shard that it credits. Equal proofs may share an index, which is then taken once
  // for each add().
  std::size_t add(std::shared_ptr<const Proof> proof);
  std::size_t add(InstanceMessage message);

  // Verifies all messages. No message may be added afterwards, until clear().
  void run();
  // Returns the number of signatures that run() has verified. Roots found in the caches do not count.
  [[nodiscard]] std::size_t signatures_verified() const;
  // Resets the batch for the next tick, and keeps its memory.
  void clear();

  // After run(), each of these returns the result of a message, once for each time that it was added. They fail with:
  // - InvalidSignature if the sender's signature is not valid, or its attempt names another request or secret;
  // - InvalidCertificate if a certificate or proof is not valid;
  // - WrongEpoch if a certificate's epoch is unknown;
  // - InvalidOwner if a group is invalid or does not hash to the order's owner.
  [[nodiscard]] RuleResult<VerifiedOrder> take_order(std::size_t index);
  [[nodiscard]] RuleResult<VerifiedAttempt> take_attempt(std::size_t index);
  [[nodiscard]] RuleResult<VerifiedRelease> take_release(std::size_t index);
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

// Returns whether a quorum of the value's epoch, which must be known, has validly signed the certificate. Clients use
// it for Lock, PreCommit, Commit and Timeout values, whose content it does not check.
[[nodiscard]] bool verify_certificate(const Network& network, RootCaches& caches, const Certificate& certificate);
// Returns whether the release passes VerificationBatch::take_release(). Whose account it concerns is not checked.
[[nodiscard]] bool verify_release(const Network& network, RootCaches& caches, Release release);
// Returns whether a single vote is validly signed by the validator that it names, who must have weight in its epoch.
[[nodiscard]] bool verify_vote(const Network& network, RootCaches& caches, const Vote& vote);
// Returns whether `key` has signed `value`, such as an AccountState, as part of a batch.
template <class T>
[[nodiscard]] bool verify_signed(const Network& network, crypto::RootCache& cache, const PublicKey& key, const T& value,
                                 const BatchSignature& signature);
// Does the same for a value whose signing_leaf() is already computed.
[[nodiscard]] bool verify_leaf(const NetworkId& network, crypto::RootCache& cache, const PublicKey& key,
                               const Hash& leaf, const BatchSignature& signature);

template <class T>
bool verify_signed(const Network& network, crypto::RootCache& cache, const PublicKey& key, const T& value,
                   const BatchSignature& signature) {
  return verify_leaf(network.id, cache, key, signing_leaf(network.id, value), signature);
}

}  // namespace zef::protocol
