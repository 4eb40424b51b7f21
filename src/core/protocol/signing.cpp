#include "protocol/signing.h"

namespace zef::protocol {

constexpr std::string_view version = "zefchain/1";

void append_signing_prefix(Bytes& out, const NetworkId& network, std::string_view domain) {
  append(out, as_bytes(version));
  append(out, network.view());
  append(out, as_bytes(domain));
  append(out, as_bytes("::"));
}

Bytes signing_prefix(const NetworkId& network, std::string_view domain) {
  constexpr std::size_t room_for_value = 512;  // as much as codec::Writer asks for
  Bytes prefix;
  prefix.reserve(version.size() + NetworkId::size + domain.size() + 2 + room_for_value);
  append_signing_prefix(prefix, network, domain);
  return prefix;
}

Bytes batch_root_prefix(const NetworkId& network) { return signing_prefix(network, batch_root_domain); }

Hash hash_of(const NetworkId& network, const Request& request) {
  return crypto::sha256(signed_message(network, request));
}

}  // namespace zef::protocol
