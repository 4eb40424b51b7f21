// The container format of checkpoints and books: a header, and sections that can be verified and unpacked
// individually.
//
//   object = magic (8 bytes), length of the header u32, header (BCS), SHA-256 of all before it, sections; nothing more.
//   The header holds a Section for each of the sections, in their order. Numbers are little-endian.
//
// Decoders check lengths before they allocate, then the hashes, and reject any other form. Pure; any thread.
#pragma once

#include <string_view>

#include "base/check.h"
#include "base/result.h"
#include "codec/bcs.h"
#include "crypto/types.h"
#include "ledger/objects/compression.h"

namespace zef::ledger {

struct Section {
  bool compressed = false;     // zstd
  std::uint32_t length = 0;    // as stored
  std::uint32_t unpacked = 0;  // the same as `length` unless compressed
  crypto::Hash hash;           // SHA-256 of the stored bytes
  friend bool operator==(const Section&, const Section&) = default;
  static constexpr auto fields =
      codec::fields<&Section::compressed, &Section::length, &Section::unpacked, &Section::hash>;
};

struct PackedSection {
  Section section;
  Bytes bytes;
};
inline constexpr std::size_t section_bytes_max = 1U << 30;
[[nodiscard]] PackedSection pack(Bytes bytes,
                                 ContentKind content = ContentKind::structured);  // at most section_bytes_max
// Errors in this file give the cause; the caller adds the object's name.
[[nodiscard]] Result<Bytes> unpack(const Section& section, ByteView bytes);

// `magic` has 8 characters. The caller appends the sections.
[[nodiscard]] Bytes packed_begin(std::string_view magic, ByteView header);

// The offset of the sections, computed from the object's first 12 bytes. 0 if those are invalid.
[[nodiscard]] std::size_t packed_beginning(ByteView first_bytes);

struct PackedParts {
  ByteView header;
  ByteView sections;  // concatenated
};
[[nodiscard]] Result<PackedParts> packed_open(std::string_view magic, ByteView object);
// The header's SHA-256, which identifies the object. `beginning`: the object up to its sections.
[[nodiscard]] inline crypto::Hash packed_hash(ByteView beginning) {
  ZEF_CHECK(beginning.size() >= crypto::Hash::size);  // it comes from packed_begin, or packed_open has accepted it
  return *crypto::Hash::from(beginning.last(crypto::Hash::size));
}

}  // namespace zef::ledger
