// Computes the hashes of one tick's messages together. A request is encoded once: its hash, signing leaf and vote leaf
// differ only in their prefix, as BCS(Value) is the byte 0 (Confirm) or 1 (Lock) followed by BCS(request).
#pragma once

#include <span>
#include <vector>

#include "crypto/sha256_many.h"
#include "protocol/signing.h"

namespace zef::protocol {

class TickHashes {
 public:
  explicit TickHashes(const NetworkId& network);

  // Identifies a hash that run() computes.
  using Index = std::size_t;
  void set(const Request& request);  // which the next three speak of
  Index add_request_hash() { return add(request_prefix_); }
  Index add_request_leaf() { return add(request_leaf_prefix_); }
  Index add_vote_leaf() { return add(locks_ ? lock_leaf_prefix_ : confirm_leaf_prefix_); }
  // signing_leaf() of a value of any type.
  template <class T>
  Index add_leaf(const T& value) {
    body_begin_ = bodies_.size();
    bodies_.push_back(0x00);  // RFC 9162
    static_assert(!signing_domain<T>.empty());
    append_signing_prefix(bodies_, network_, signing_domain<T>);
    codec::encode_into(bodies_, value);
    return add({});
  }

  void run();
  [[nodiscard]] const Hash& operator[](Index index) const { return hashes_[index]; }
  [[nodiscard]] std::span<const Hash> from(Index first, std::size_t count) const {
    return std::span(hashes_).subspan(first, count);
  }
  void clear();

 private:
  struct Wanted {
    ByteView prefix;
    std::size_t begin = 0;  // of the body in bodies_
    std::size_t size = 0;
  };
  Index add(ByteView prefix);

  NetworkId network_;
  Bytes request_prefix_;
  Bytes request_leaf_prefix_;
  Bytes confirm_leaf_prefix_;
  Bytes lock_leaf_prefix_;
  Bytes bodies_;  // one after the other
  std::size_t body_begin_ = 0;
  bool locks_ = false;
  std::vector<Wanted> wanted_;
  std::vector<crypto::HashInput> inputs_;
  std::vector<Hash> hashes_;
};

}  // namespace zef::protocol
