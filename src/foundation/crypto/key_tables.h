// Verification that costs less for keys that come often, by tables of their multiples. All vector paths use such
// tables; with libsodium nothing is kept, and everything is verified as without.
//
// Pinned keys, those of validators, have permanent tables. Another key gets one after several valid signatures in a
// short time. Those tables form fixed sets of four, and a set evicts its longest idle table, if any is idle. Memory
// therefore never grows after construction, and an attacker with many keys reaches one set per key, at a cost of at
// least eight verifications per table. Tables change only the cost of a result. Thread rule: one thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "crypto/types.h"
#include "crypto/verify.h"

namespace zef::crypto {

namespace ed25519 {
struct KnownKey;
class TableMemory;
}  // namespace ed25519

class KeyTables {
 public:
  // A pinned key takes 177 KiB, or 9 KiB if there are more than 128.
  // Room for at least `others` further keys (rounded up to a power of two, at least four; 0 is none), 9 KiB each, which
  // the system provides when they come.
  explicit KeyTables(std::span<const PublicKey> pinned, std::size_t others = 0, VerifyPath path = zef_verify_path());
  KeyTables(KeyTables&&) noexcept;
  KeyTables& operator=(KeyTables&&) noexcept;
  ~KeyTables();

  // valid[i] becomes 1 if items[i] is valid, else 0; both spans have the same length. Allocates nothing.
  void verify(std::span<const SignedItem> items, std::span<std::uint8_t> valid);

  [[nodiscard]] bool contains(const PublicKey& key) const;
  // Of keys that are not pinned.
  [[nodiscard]] std::size_t capacity() const { return slots_.size(); }

 private:
  struct Slot {  // of the table with the same index
    PublicKey key;
    std::uint64_t last_use = 0;  // 0: free
  };
  struct Seen {
    PublicKey key;
    std::uint8_t times = 0;
  };
  struct Group;

  [[nodiscard]] std::span<Slot> set_of(const PublicKey& key);
  const ed25519::KnownKey* use(const PublicKey& key);
  void flush(Group& group, std::span<std::uint8_t> valid);
  void count(const PublicKey& key);
  void make_tables();

  VerifyPath path_;
  std::unique_ptr<ed25519::TableMemory> pinned_tables_;
  std::unordered_map<PublicKey, const ed25519::KnownKey*> pinned_;
  std::unique_ptr<ed25519::TableMemory> tables_;
  std::vector<Slot> slots_;              // set i is slots_[4i .. 4i+3]
  std::uint64_t uses_ = 0;               // signatures by keys that are not pinned
  std::vector<Seen> seen_;               // keys without a table, in sets of four
  std::vector<std::uint8_t> next_seen_;  // per set: the next to be evicted
  std::array<PublicKey, 8> waiting_;     // for their tables, which are made together
  std::size_t waiting_count_ = 0;
  std::size_t waiting_uses_ = 0;
};

inline void verify_many(std::span<const SignedItem> items, KeyTables& tables, std::span<std::uint8_t> valid) {
  tables.verify(items, valid);
}

}  // namespace zef::crypto
