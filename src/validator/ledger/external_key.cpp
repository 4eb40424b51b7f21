#include "ledger/external_key.h"

#include <array>
#include <utility>

#include "base/check.h"
#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "protocol/signing.h"

namespace zef::ledger {

const ExternalKey* as_external(const crypto::Signer& key) { return dynamic_cast<const ExternalKey*>(&key); }

void ExternalKey::request_node(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right,
                               Signed then) const {
  request(node_message(prefix, left, right), std::move(then));
}

void ExternalKey::request_vote(ByteView prefix, const crypto::Hash& leaf, const VotePermission& /*permission*/,
                               Signed then) const {
  request(crypto::root_message(prefix, leaf), std::move(then));
}

void ExternalKey::request_probe(const protocol::NetworkId& network, const crypto::Hash& nonce, Signed then) const {
  request(probe_message(network, nonce), std::move(then));
}

Task<Result<void>> check_key(const crypto::Signer& key) {
  if (const ExternalKey* external = as_external(key)) co_return co_await external->check();
  co_return Result<void>{};
}

SigningPace pace_of(const crypto::Signer& key) {
  const ExternalKey* external = as_external(key);
  return external != nullptr ? external->pace() : SigningPace{};
}

std::uint64_t billed_signatures(const crypto::Signer& key) {
  const ExternalKey* external = as_external(key);
  return external != nullptr ? external->billed() : 0;
}

crypto::MerkleTree batch_tree(const crypto::Signer& key, std::vector<crypto::Hash> leaves) {
  const ExternalKey* external = as_external(key);
  if (leaves.size() == 1 && external != nullptr && external->needs_nodes())
    leaves.push_back(crypto::Hash(leaves.front()));
  return crypto::MerkleTree(leaves);
}

void request_batch(const crypto::Signer& key, ByteView prefix, const crypto::MerkleTree& tree,
                   crypto::Signer::Signed then) {
  const ExternalKey* external = as_external(key);
  if (external == nullptr || !external->needs_nodes())
    return key.request(crypto::root_message(prefix, tree.root()), std::move(then));
  ZEF_CHECK(tree.size() > 1);  // batch_tree has doubled a lone leaf
  // A path ends with the child of the root that the leaf is not under.
  external->request_node(prefix, tree.path(tree.size() - 1).back(), tree.path(0).back(), std::move(then));
}

Task<Result<crypto::BatchSignature>> sign_leaf(const crypto::Signer& key, protocol::NetworkId network,
                                               crypto::Hash leaf) {
  const crypto::MerkleTree tree = batch_tree(key, {leaf});
  const Bytes prefix = protocol::batch_root_prefix(network);
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await from_callback<Result<crypto::Signature>>(
                                               [&](auto done) { request_batch(key, prefix, tree, std::move(done)); }));
  co_return crypto::batch_of(tree, signature).front();
}

Bytes node_message(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right) {
  return crypto::root_message(prefix, crypto::MerkleTree(std::array{left, right}).root());
}

Bytes probe_message(const protocol::NetworkId& network, const crypto::Hash& nonce) {
  Bytes leaf = protocol::signing_prefix(network, "Probe");
  append(leaf, nonce.view());
  return crypto::root_message(protocol::batch_root_prefix(network), crypto::leaf_hash(leaf));
}

Task<Result<void>> probe_key(const crypto::Signer& key, protocol::NetworkId network, crypto::Hash nonce) {
  const Bytes message = probe_message(network, nonce);
  const ExternalKey* external = as_external(key);
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await from_callback<Result<crypto::Signature>>([&](auto done) {
                      if (external != nullptr) return external->request_probe(network, nonce, std::move(done));
                      key.request(message, std::move(done));
                    }));
  if (crypto::verify(key.public_key(), message, signature)) co_return Result<void>{};
  co_return fail(ErrorKind::refused,
                 "the test signature is not valid: check that the key and the genesis belong to this validator");
}

}  // namespace zef::ledger
