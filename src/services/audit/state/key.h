// Byte strings that sort like the values they encode: keys of the state file, and records of the sorter.
//
//   number = 1 + its length in bytes, then the bytes, most significant first
//   UID    = its parts as numbers, then 0
//
// Pure; any thread.
#pragma once

#include <bit>

#include "protocol/types.h"

namespace zef::audit {

// The order of books, tables and the state file.
struct AccountPlace {
  protocol::ShardId shard;
  protocol::Uid account;
  friend auto operator<=>(const AccountPlace&, const AccountPlace&) = default;
};
[[nodiscard]] inline AccountPlace place_of(const protocol::Uid& account) {
  return {protocol::shard_of(account), account};
}

inline void write_key(codec::Writer& key, std::uint64_t number) {
  const auto length = static_cast<int>(std::bit_width(number) + 7) / 8;
  key.fixed(static_cast<std::uint8_t>(length + 1));
  for (int i = length; i-- > 0;) key.fixed(static_cast<std::uint8_t>(number >> 8 * i));
}
inline void write_key(codec::Writer& key, const protocol::Uid& uid) {
  for (const std::uint64_t part : uid.parts()) write_key(key, part);
  key.fixed(std::uint8_t{0});
}
inline void write_key(codec::Writer& key, const AccountPlace& place) {
  write_key(key, place.shard.value());
  write_key(key, place.account);
}
inline void write_key(codec::Writer& key, ByteView raw) { key.raw(raw); }

template <class... Parts>
[[nodiscard]] Bytes key_of(const Parts&... parts) {
  Bytes key;
  {
    codec::Writer writer(key);
    (write_key(writer, parts), ...);
  }
  return key;
}

// Reads what write_key() wrote.
class KeyReader : public codec::Reader {
 public:
  using Reader::Reader;

  std::uint64_t number() {
    std::uint64_t value = 0;
    for (const std::uint8_t byte : raw(fixed<std::uint8_t>() - 1U)) value = value << 8 | byte;
    return value;
  }
  protocol::Uid uid() {
    std::vector<std::uint64_t> parts{number()};
    while (!rest().empty() && rest().front() != 0) parts.push_back(number());
    raw(1);
    return protocol::Uid(parts);
  }
  protocol::ShardId shard() { return protocol::ShardId(static_cast<std::uint16_t>(number())); }
  AccountPlace place() { return {shard(), uid()}; }
};

}  // namespace zef::audit
