#include "ledger/objects/packed.h"

#include "base/check.h"
#include "crypto/sha256.h"
#include "ledger/objects/corrupt.h"

namespace zef::ledger {
namespace {

constexpr std::size_t magic_size = 8;
constexpr std::size_t header_bytes_max = 64U << 20;
constexpr std::size_t expansion_max = 256;  // writers do not compress further, so readers need not allocate more
constexpr std::size_t compress_from = 256;

}  // namespace

PackedSection pack(Bytes bytes, ContentKind content) {
  ZEF_CHECK(bytes.size() <= section_bytes_max);
  PackedSection result;
  result.section.unpacked = static_cast<std::uint32_t>(bytes.size());
  Bytes buffer;
  const auto compressed = bytes.size() >= compress_from ? compress_if_it_pays(bytes, buffer, content) : std::nullopt;
  if (compressed && bytes.size() <= compressed->size() * expansion_max) {
    buffer.resize(compressed->size());
    bytes = std::move(buffer);
    result.section.compressed = true;
  }
  result.section.length = static_cast<std::uint32_t>(bytes.size());
  result.section.hash = crypto::sha256(bytes);
  result.bytes = std::move(bytes);
  return result;
}

Result<Bytes> unpack(const Section& section, ByteView bytes) {
  if (bytes.size() != section.length) return corrupt("a section's length does not match the header");
  if (section.unpacked > section_bytes_max || section.unpacked > std::size_t{section.length} * expansion_max ||
      (!section.compressed && section.unpacked != section.length))
    return corrupt("a section's lengths are inconsistent");
  if (crypto::sha256(bytes) != section.hash) return corrupt("SHA-256 mismatch in a section");
  return section.compressed ? decompress(bytes, section.unpacked) : to_bytes(bytes);
}

Bytes packed_begin(std::string_view magic, ByteView header) {
  ZEF_CHECK(magic.size() == magic_size);
  ZEF_CHECK(header.size() <= header_bytes_max);  // packed_open refuses a longer one
  Bytes out = to_bytes(magic);
  codec::encode_into(out, static_cast<std::uint32_t>(header.size()));
  append(out, header);
  append(out, crypto::sha256(out).view());
  return out;
}

std::size_t packed_beginning(ByteView first_bytes) {
  codec::Reader reader(first_bytes);
  static_cast<void>(reader.raw(magic_size));
  const auto length = reader.fixed<std::uint32_t>();
  if (reader.error() || length > header_bytes_max) return 0;
  return magic_size + sizeof length + length + crypto::Hash::size;
}

Result<PackedParts> packed_open(std::string_view magic, ByteView object) {
  codec::Reader reader(object);
  const ByteView found = reader.raw(magic_size);
  const auto length = reader.fixed<std::uint32_t>();
  if (reader.error()) return corrupt("truncated: shorter than a header");
  if (as_text(found) != magic) return corrupt("wrong magic number");
  if (length > header_bytes_max) return corrupt("the header is too long");
  const ByteView header = reader.raw(length);
  const auto hash = codec::read<crypto::Hash>(reader);
  if (reader.error()) return corrupt("truncated: shorter than the length in the header");
  if (crypto::sha256(object.first(magic_size + sizeof length + length)) != hash)
    return corrupt("SHA-256 mismatch in the header");
  return PackedParts{header, reader.rest()};
}

}  // namespace zef::ledger
