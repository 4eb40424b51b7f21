// A validator's key that is held outside the process: by a signer, an HSM or a KMS (module `signer`). Such a key can be
// unavailable, may be billed per signature, and limits the rate at which it signs. The free functions take any key.
//
// Thread rule: the executor of the key, which outlives the tasks.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/task.h"
#include "crypto/merkle.h"
#include "crypto/signer.h"
#include "protocol/types.h"

namespace zef::ledger {

// The least time between two signatures of one worker. Zero: no limit.
struct SigningPace {
  Duration period{};
  Duration free_period{};  // on average, for batches that only answer free queries
};

// An approver's signature that lets a signer sign one vote on an epoch (signer/gate.h).
struct VotePermission {
  crypto::PublicKey approver;
  crypto::Signature signature;
  crypto::Signature without_vote;  // permits nothing, but lets a worker ask whether the signer accepts the approver
  static constexpr auto fields =
      codec::fields<&VotePermission::approver, &VotePermission::signature, &VotePermission::without_vote>;
};

class ExternalKey : public crypto::Signer {
 public:
  // Succeeds if the key can be expected to sign for this process. Cheap enough to call every second.
  [[nodiscard]] virtual Task<Result<void>> check() const = 0;
  [[nodiscard]] virtual SigningPace pace() const = 0;
  // The KMS signatures that this process accounts for.
  [[nodiscard]] virtual std::uint64_t billed() const = 0;

  // Signs the batch root that has these two children. A signer hashes them itself, so a worker cannot make it sign a
  // lone leaf, which is what a vote on an epoch is (E2).
  [[nodiscard]] virtual bool needs_nodes() const { return false; }
  virtual void request_node(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right, Signed then) const;
  // The permission for the vote with this leaf, if the key acts for an approver.
  [[nodiscard]] virtual std::optional<VotePermission> permit(const crypto::Hash& /*leaf*/) const { return {}; }
  // Succeeds if the key needs no permission for a vote, or still accepts the approver of this one.
  [[nodiscard]] virtual Task<Result<void>> check_permission(std::optional<VotePermission> /*permission*/) const {
    co_return Result<void>{};
  }
  // Signs a vote on an epoch. Only a signer needs the permission.
  virtual void request_vote(ByteView prefix, const crypto::Hash& leaf, const VotePermission& permission,
                            Signed then) const;
  // Signs probe_message().
  virtual void request_probe(const protocol::NetworkId& network, const crypto::Hash& nonce, Signed then) const;
};

// Null if the key is in this process.
[[nodiscard]] const ExternalKey* as_external(const crypto::Signer& key);
[[nodiscard]] Task<Result<void>> check_key(const crypto::Signer& key);
[[nodiscard]] SigningPace pace_of(const crypto::Signer& key);
[[nodiscard]] std::uint64_t billed_signatures(const crypto::Signer& key);

// The tree of a worker's batch, and the signature of its root. For a key that needs nodes, a lone leaf is doubled.
[[nodiscard]] crypto::MerkleTree batch_tree(const crypto::Signer& key, std::vector<crypto::Hash> leaves);
void request_batch(const crypto::Signer& key, ByteView prefix, const crypto::MerkleTree& tree,
                   crypto::Signer::Signed then);
// Signs one leaf as a worker's batch. The leaf must be that of a typed value, because a key in this process would also
// sign a vote on an epoch.
[[nodiscard]] Task<Result<crypto::BatchSignature>> sign_leaf(const crypto::Signer& key, protocol::NetworkId network,
                                                             crypto::Hash leaf);
// What a batch signature signs for the root with these children.
[[nodiscard]] Bytes node_message(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right);

// A batch of one leaf in the domain "Probe", which no verifier accepts: whatever the nonce, its signature is no vote.
[[nodiscard]] Bytes probe_message(const protocol::NetworkId& network, const crypto::Hash& nonce);
// Obtains a real signature and verifies it. A KMS bills it.
[[nodiscard]] Task<Result<void>> probe_key(const crypto::Signer& key, protocol::NetworkId network, crypto::Hash nonce);

}  // namespace zef::ledger
