#include "signer/allowed.h"

#include "books/public_files.h"

namespace zef::signer {

using namespace protocol;

Allowed::Allowed(const NetworkId& network)
    : root_prefix_(batch_root_prefix(network)), head_prefix_(signing_prefix(network, signing_domain<books::Head>)) {}

bool Allowed::contains(ByteView message) const {
  return is_root(message) || (as_text(message).starts_with(as_text(head_prefix_)) &&
                              message.size() > head_prefix_.size() && message.size() <= message_bytes_max);
}

bool Allowed::is_root(ByteView message) const {
  return as_text(message).starts_with(as_text(root_prefix_)) && message.size() == root_prefix_.size() + Hash::size;
}

}  // namespace zef::signer
