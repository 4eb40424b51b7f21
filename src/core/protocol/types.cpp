#include "protocol/types.h"

#include <fmt/format.h>

#include <charconv>

#include "base/keyed_hash.h"
#include "crypto/sha256.h"
#include "protocol/uid_digest.h"

namespace zef::protocol {

Uid::Uid(const std::vector<std::uint64_t>& parts) {
  ZEF_CHECK(!parts.empty() && parts.size() <= depth_max);
  assign(parts);
}

Uid Uid::child(SequenceNumber created_at) const {
  ZEF_CHECK(depth() < depth_max);
  std::array<std::uint64_t, depth_max> parts;
  *std::ranges::copy(this->parts(), parts.begin()).out = created_at.value();
  Uid child;
  child.assign(std::span(parts).first(depth() + 1));
  return child;
}

std::optional<Uid> Uid::parent() const {
  if (depth() == 1) return std::nullopt;
  Uid parent;
  parent.assign(parts().first(depth() - 1));
  return parent;
}

std::string Uid::text() const { return fmt::to_string(fmt::join(parts(), "/")); }

std::optional<Uid> Uid::parse(std::string_view text) {
  std::vector<std::uint64_t> parts;
  const char* at = text.data();
  const char* const end = at + text.size();
  while (true) {
    std::uint64_t part = 0;
    const auto [next, error] = std::from_chars(at, end, part);
    if (error != std::errc() || parts.size() == depth_max) return std::nullopt;
    parts.push_back(part);
    if (next == end) return Uid(parts);
    if (*next != '/') return std::nullopt;
    at = next + 1;
  }
}

void Uid::encode(codec::Writer& writer) const {
  writer.length(depth());
  for (const std::uint64_t part : parts()) writer.fixed(part);
}

Uid Uid::decode(codec::Reader& reader) {
  const std::size_t count = reader.length(depth_max);
  if (!reader.error() && count == 0) reader.fail(codec::DecodeError::out_of_range);
  std::array<std::uint64_t, depth_max> parts;
  for (std::size_t i = 0; i < count; ++i) parts[i] = reader.fixed<std::uint64_t>();
  Uid uid;
  if (!reader.error()) uid.assign(std::span(parts).first(count));
  return uid;
}

// The encoding is the depth in one byte, then the parts as they lie in memory, so nothing is allocated.
Hash uid_digest(const Uid& uid) {
  static_assert(Uid::depth_max < 0x80 && std::endian::native == std::endian::little);
  const auto depth = static_cast<std::uint8_t>(uid.depth());
  const std::span<const std::uint64_t> parts = uid.parts();
  return crypto::sha256({&depth, 1}, {reinterpret_cast<const std::uint8_t*>(parts.data()), parts.size_bytes()});
}

// A payment needs the shards of its accounts several times. A collision in the cache only costs the hash again.
ShardId shard_of(const Uid& uid) {
  struct Entry {
    std::array<std::uint64_t, 3> parts{};
    std::uint16_t depth = 0;
    ShardId shard;
  };
  constexpr unsigned cache_bits = 12;
  thread_local std::vector<Entry> cache(std::size_t{1} << cache_bits);
  const std::span<const std::uint64_t> parts = uid.parts();
  if (parts.empty() || parts.size() > Entry().parts.size()) return shard_of_digest(uid_digest(uid));
  std::uint64_t mixed = 0;
  for (const std::uint64_t part : parts) mixed = (mixed + part + 1) * 0x9e3779b97f4a7c15U;
  Entry& entry = cache[mixed >> (64 - cache_bits)];
  if (!std::ranges::equal(parts, std::span(entry.parts).first(entry.depth))) {
    std::ranges::copy(parts, entry.parts.begin());
    entry.depth = static_cast<std::uint16_t>(parts.size());
    entry.shard = shard_of_digest(uid_digest(uid));
  }
  return entry.shard;
}

}  // namespace zef::protocol

std::size_t std::hash<zef::protocol::Uid>::operator()(const zef::protocol::Uid& uid) const {
  zef::KeyedHash hash;
  for (const std::uint64_t part : uid.parts()) hash.add(part);
  return hash.finish();
}
