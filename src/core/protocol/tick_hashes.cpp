#include "protocol/tick_hashes.h"

#include "base/reuse.h"

namespace zef::protocol {
namespace {

Bytes leaf_prefix(const NetworkId& network, std::string_view domain) {
  Bytes prefix{0x00};  // RFC 9162
  append_signing_prefix(prefix, network, domain);
  return prefix;
}

}  // namespace

TickHashes::TickHashes(const NetworkId& network)
    : network_(network),
      request_prefix_(signing_prefix(network, signing_domain<Request>)),
      request_leaf_prefix_(leaf_prefix(network, signing_domain<Request>)),
      confirm_leaf_prefix_(leaf_prefix(network, signing_domain<Value>)),
      lock_leaf_prefix_(confirm_leaf_prefix_) {
  confirm_leaf_prefix_.push_back(0);
  lock_leaf_prefix_.push_back(1);
}

void TickHashes::set(const Request& request) {
  body_begin_ = bodies_.size();
  codec::encode_into(bodies_, request);
  locks_ = std::holds_alternative<LockInto>(request.operation);
}

TickHashes::Index TickHashes::add(ByteView prefix) {
  wanted_.push_back({prefix, body_begin_, bodies_.size() - body_begin_});
  return wanted_.size() - 1;
}

void TickHashes::run() {
  for (const Wanted& wanted : wanted_)
    inputs_.push_back({wanted.prefix, ByteView(bodies_).subspan(wanted.begin, wanted.size)});
  hashes_.resize(inputs_.size());
  crypto::sha256_many(inputs_, hashes_);
}

void TickHashes::clear() {
  empty_for_reuse(bodies_);
  empty_for_reuse(wanted_);
  empty_for_reuse(inputs_);
  empty_for_reuse(hashes_);
}

}  // namespace zef::protocol
