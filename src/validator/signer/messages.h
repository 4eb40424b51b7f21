// Messages between workers and their signer (mutual TLS, net/rpc.h). Their fields and the order of the alternatives are
// part of the wire format, because two releases communicate during an upgrade.
#pragma once

#include <optional>

#include "ledger/objects/ids.h"
#include "signer/allowed.h"

namespace zef::signer {

struct AskKey {  // -> KeyInfo
  static constexpr auto fields = codec::fields<>;
};
struct Sign {  // -> Signed, or NotSigned: a public head
  ledger::WorkerId worker;
  codec::Bounded<std::uint8_t, 1, message_bytes_max> message;
  static constexpr auto fields = codec::fields<&Sign::worker, &Sign::message>;
};
// The following requests are refused with Declined.
struct SignNode {  // -> SignedNode: the batch root with these children
  ledger::WorkerId worker;
  protocol::Hash left, right;
  static constexpr auto fields = codec::fields<&SignNode::worker, &SignNode::left, &SignNode::right>;
};
struct AskTerms {  // -> SigningTerms, if this worker would get a signature
  ledger::WorkerId worker;
  static constexpr auto fields = codec::fields<&AskTerms::worker>;
};
struct Probe {  // -> Signed: ledger::probe_message()
  protocol::Hash nonce;
  static constexpr auto fields = codec::fields<&Probe::nonce>;
};
struct SignBallot {  // -> Signed: a vote on an epoch. Without a leaf -> KeyInfo, if the approver is permitted
  std::optional<protocol::Hash> leaf;
  protocol::PublicKey approver;
  protocol::Signature permission;  // by the approver, of permission_message()
  static constexpr auto fields = codec::fields<&SignBallot::leaf, &SignBallot::approver, &SignBallot::permission>;
};
struct AskApprovers {  // -> Approvers
  static constexpr auto fields = codec::fields<>;
};
using SignerRequest = std::variant<AskKey, Sign, SignNode, AskTerms, Probe, SignBallot, AskApprovers>;

[[nodiscard]] inline Bytes permission_message(const protocol::NetworkId& network, const protocol::PublicKey& validator,
                                              const std::optional<protocol::Hash>& leaf) {
  Bytes message = protocol::signing_prefix(network, "BallotPermission");
  append(message, validator.view());
  if (leaf) append(message, leaf->view());
  return message;
}

struct KeyInfo {
  protocol::PublicKey key;
  static constexpr auto fields = codec::fields<&KeyInfo::key>;
};
struct Signed {
  protocol::Signature signature;
  static constexpr auto fields = codec::fields<&Signed::signature>;
};
struct NotSigned {
  std::string why;
  bool for_now = false;  // it may be signed later
  static constexpr auto fields = codec::fields<&NotSigned::why, &NotSigned::for_now>;
};
struct SigningTerms {
  std::uint32_t period_us = 0, free_period_us = 0;  // ledger::SigningPace
  // KMS signatures that no worker has been told of yet. The signer cannot write to the store, so workers record them.
  std::uint64_t billed = 0;
  static constexpr auto fields =
      codec::fields<&SigningTerms::period_us, &SigningTerms::free_period_us, &SigningTerms::billed>;
};
struct SignedNode {
  protocol::Signature signature;
  SigningTerms terms;
  static constexpr auto fields = codec::fields<&SignedNode::signature, &SignedNode::terms>;
};
struct Declined {
  NotSigned reason;
  static constexpr auto fields = codec::fields<&Declined::reason>;
};
struct Approvers {
  std::uint64_t count = 0;
  static constexpr auto fields = codec::fields<&Approvers::count>;
};
using SignerResponse = std::variant<KeyInfo, Signed, NotSigned, SigningTerms, SignedNode, Declined, Approvers>;

}  // namespace zef::signer
