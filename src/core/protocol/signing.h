// What is hashed and signed: every signed message carries the protocol version, the network and the domain of its type,
// so that no signature can be replayed on another network or as another type (docs/reference/protocol.md, "Signed messages").
//
//   signed message = "zefchain/1" || NetworkId || domain || "::" || BCS(value)
#pragma once

#include "codec/bcs.h"
#include "crypto/merkle.h"
#include "crypto/sha256.h"
#include "protocol/certificate.h"

namespace zef::protocol {

struct AccountState;

// The domains of all signed types. They are part of the protocol, so renaming a type must not change its domain.
template <class T>
inline constexpr std::string_view signing_domain{};  // not signed
template <>
inline constexpr std::string_view signing_domain<Request> = "Request";
template <>
inline constexpr std::string_view signing_domain<Value> = "Value";
template <>
inline constexpr std::string_view signing_domain<Proposal> = "Proposal";
template <>
inline constexpr std::string_view signing_domain<AskedTimeout> = "AskedTimeout";
template <>
inline constexpr std::string_view signing_domain<AccountState> = "AccountState";
template <>
inline constexpr std::string_view signing_domain<Group> = "Group";  // hashed with a NetworkId of zeros, never signed
template <>
inline constexpr std::string_view signing_domain<GroupApproval> = "Approval";
template <>
inline constexpr std::string_view signing_domain<Asking> = "Asking";
inline constexpr std::string_view batch_root_domain = "BatchRoot";

// What every signed message of that domain starts with.
[[nodiscard]] Bytes signing_prefix(const NetworkId& network, std::string_view domain);
void append_signing_prefix(Bytes& out, const NetworkId& network, std::string_view domain);

template <class T>
[[nodiscard]] Bytes signed_message(const NetworkId& network, const T& value) {
  static_assert(!signing_domain<T>.empty(), "nobody signs this type: give it a signing_domain");
  Bytes message = signing_prefix(network, signing_domain<T>);
  codec::encode_into(message, value);
  return message;
}

// What a batch signature signs, without the root that follows it.
[[nodiscard]] Bytes batch_root_prefix(const NetworkId& network);

// The Merkle leaf of a value in a batch signature.
template <class T>
[[nodiscard]] Hash signing_leaf(const NetworkId& network, const T& value) {
  return crypto::leaf_hash(signed_message(network, value));
}

// What identifies a request: the account's head after it, and `previous` of the next one.
[[nodiscard]] Hash hash_of(const NetworkId& network, const Request& request);

}  // namespace zef::protocol
