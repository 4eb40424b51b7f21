// The distinct signed roots of a tick. Cached ones cost a lookup, and the others are verified together.
#pragma once

#include <vector>

#include "protocol/verification.h"

namespace zef::protocol {

struct SignedRoot {
  PublicKey key;
  Hash root;
  Signature signature;
  friend bool operator==(const SignedRoot&, const SignedRoot&) = default;
};

class RootChecks {
 public:
  RootChecks(const NetworkId& network, RootCaches& caches);

  static constexpr std::size_t known = ~std::size_t{0};  // the index of any cached root
  // One of the two caches of RootCaches: it is asked, and told of the root if it is valid.
  [[nodiscard]] std::size_t index_of(crypto::RootCache& cache, const SignedRoot& signed_root);
  // Verifies these roots in one batch, skipping those already done.
  void run(std::span<const std::size_t> indexes);
  [[nodiscard]] bool valid(std::size_t index) const { return index == known || checks_[index].valid; }
  [[nodiscard]] std::size_t verified() const { return verified_; }  // since clear()
  void clear();

 private:
  struct Check {
    SignedRoot signed_root;
    crypto::RootCache* cache = nullptr;
    bool done = false;
    bool valid = false;
  };
  void make_table(std::size_t size);
  [[nodiscard]] std::uint32_t& slot_of(const SignedRoot& signed_root);

  RootCaches& caches_;
  Bytes prefix_;
  std::vector<Check> checks_;
  std::size_t verified_ = 0;
  std::vector<std::uint32_t> table_;  // open addressing, a power of two: 1 + an index into checks_, or 0
  // Buffers of run(), reused for their capacity.
  std::vector<Check*> wanted_;
  Bytes messages_;
  std::vector<crypto::SignedItem> items_;
  std::vector<std::uint8_t> valid_;
};

}  // namespace zef::protocol
