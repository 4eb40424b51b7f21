// Small objects: the BCS of a value, then the CRC-32C of those bytes. Pure.
#pragma once

#include <optional>

#include "codec/bcs.h"
#include "ledger/objects/crc32c.h"
#include "store/object_store.h"

namespace zef::ledger {

template <class T>
[[nodiscard]] store::Content encode_checksummed(const T& value) {
  Bytes bytes = codec::encode(value);
  codec::encode_into(bytes, crc32c(bytes));
  return store::content(std::move(bytes));
}

// Empty if the bytes are damaged.
template <class T>
[[nodiscard]] std::optional<T> decode_checksummed(ByteView bytes) {
  constexpr std::size_t crc_size = sizeof(std::uint32_t);
  if (bytes.size() < crc_size) return std::nullopt;
  const ByteView body = bytes.first(bytes.size() - crc_size);
  if (codec::decode<std::uint32_t>(bytes.last(crc_size)) != crc32c(body)) return std::nullopt;
  auto value = codec::decode<T>(body);
  return value ? std::optional<T>(std::move(*value)) : std::nullopt;
}

}  // namespace zef::ledger
