#include "signer/allowed.h"

#include <algorithm>

#include "books/public_files.h"

namespace zef::signer {

using namespace protocol;

Allowed::Allowed(const NetworkId& network)
    : root_prefix_(batch_root_prefix(network)), head_prefix_(signing_prefix(network, signing_domain<books::Head>)) {}

bool Allowed::contains(ByteView message) const {
  const auto begins = [&](const Bytes& prefix) {
    return message.size() > prefix.size() && std::ranges::equal(message.first(prefix.size()), prefix);
  };
  if (begins(root_prefix_)) return message.size() == root_prefix_.size() + Hash::size;
  return begins(head_prefix_) && message.size() <= message_bytes_max;
}

}  // namespace zef::signer
