// A released header (docs/reference/compatibility.md). New code includes dispatch.h.
//
// Keys that sign often: with a table of its multiples kept for each, a signature takes half of the time that
// verify_ifma needs. The same accept set.
#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "crypto/verify.h"

namespace zef::crypto::ed25519 {

// 9 KiB for one key, which the functions below write and read. To be kept in memory only: the format may change.
struct alignas(128) KeyTable {
  std::array<std::uint64_t, 1152> multiples;
  bool is_usable;  // whether any signature can be valid for the key
};

// tables[i] becomes that of keys[i]; both spans have the same length. Eight or more at a time are made fastest.
void make_key_tables_ifma(std::span<const PublicKey> keys, std::span<KeyTable* const> tables);

// valid[i] becomes 1 if items[i] is valid, else 0. tables[i] is that of items[i].key; one table may occur many times.
// All spans have the same length. Any thread.
void verify_known_ifma(std::span<const SignedItem> items, std::span<const KeyTable* const> tables,
                       std::span<std::uint8_t> valid);

}  // namespace zef::crypto::ed25519
