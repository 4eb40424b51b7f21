// Lets a fuzzer get past the hash of a packed object's header.
#pragma once

#include "ledger/objects/packed.h"

namespace zef::ledger::testing {

// The first byte is the length of the header, which follows it. With 0, the rest is the object as it is.
[[nodiscard]] inline Bytes packed_input(std::string_view magic, ByteView input) {
  if (input.empty()) return {};
  const std::size_t header = input[0];
  const ByteView rest = input.subspan(1);
  if (header == 0 || header > rest.size()) return to_bytes(rest);
  Bytes object = packed_begin(magic, rest.first(header));
  append(object, rest.subspan(header));
  return object;
}

}  // namespace zef::ledger::testing
