// The hash for tables whose keys untrusted clients choose: SipHash-1-3 with a secret key that each process draws at
// start-up. Without that key, an attacker can neither compute nor discover by trial which keys share a bucket, even
// with these few rounds (Aumasson and Bernstein, "SipHash: a fast short-input PRF").
//
// So the order in which such a table is walked differs between processes: nothing that is stored, signed, sent or
// compared may follow it.
//
// A process that sets no key has the constant one: tests, and the simulation, whose seeds are the same run each time.
// Thread rule: set_hash_key() before there is a second thread; the rest from any thread.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/bytes.h"

namespace zef {

using HashKey = std::array<std::uint64_t, 2>;

// Once, and before anything is hashed, or the process ends at a check: a table with entries under another key would not
// find them again.
void set_hash_key(const HashKey& key);

// SipHash-1-3 of 64-bit words, which stand for their little-endian bytes.
class SipHash {
 public:
  explicit SipHash(const HashKey& key)
      : a_(key[0] ^ 0x736f6d6570736575),
        b_(key[1] ^ 0x646f72616e646f6d),
        c_(key[0] ^ 0x6c7967656e657261),
        d_(key[1] ^ 0x7465646279746573) {}

  void add(std::uint64_t word) {
    d_ ^= word;
    round();
    a_ ^= word;
    size_ += sizeof word;
  }
  // Of a whole number of words.
  void add(ByteView bytes) {
    for (std::size_t at = 0; at < bytes.size(); at += sizeof(std::uint64_t)) {
      std::uint64_t word = 0;
      std::memcpy(&word, bytes.data() + at, sizeof word);
      add(word);
    }
  }
  [[nodiscard]] std::uint64_t finish() {
    add(size_ << 56);
    c_ ^= 0xff;
    for (int i = 0; i < 3; ++i) round();
    return a_ ^ b_ ^ c_ ^ d_;
  }

 private:
  void round() {
    a_ += b_;
    b_ = std::rotl(b_, 13) ^ a_;
    a_ = std::rotl(a_, 32);
    c_ += d_;
    d_ = std::rotl(d_, 16) ^ c_;
    a_ += d_;
    d_ = std::rotl(d_, 21) ^ a_;
    c_ += b_;
    b_ = std::rotl(b_, 17) ^ c_;
    c_ = std::rotl(c_, 32);
  }
  std::uint64_t a_, b_, c_, d_;
  std::uint64_t size_ = 0;
};

namespace detail {

struct ProcessHashKey {
  HashKey key;
  std::atomic<bool> fixed;  // was set, or something was hashed with it
};
// Constant-initialised: tables may be filled before main().
extern constinit ProcessHashKey process_hash_key;

}  // namespace detail

// A hash with the key of this process:  KeyedHash hash; hash.add(...); hash.finish()
class KeyedHash : public SipHash {
 public:
  KeyedHash() : SipHash(detail::process_hash_key.key) {
    auto& fixed = detail::process_hash_key.fixed;
    if (!fixed.load(std::memory_order_relaxed)) [[unlikely]]
      fixed.store(true, std::memory_order_relaxed);
  }
};

}  // namespace zef
