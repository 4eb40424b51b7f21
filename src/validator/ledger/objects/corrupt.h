// The error of decoders of stored objects.
#pragma once

#include <string>
#include <utility>

#include "base/result.h"
#include "codec/bcs.h"

namespace zef::ledger {

[[nodiscard]] inline std::unexpected<Error> corrupt(std::string what) {
  return fail(ErrorKind::corrupt, std::move(what));
}

// The error gives the cause; the caller adds the object's name.
template <class T>
[[nodiscard]] Result<T> decode_stored(ByteView bytes) {
  auto decoded = codec::decode<T>(bytes);
  if (!decoded) return corrupt(std::string(codec::to_string(decoded.error())));
  return std::move(*decoded);
}

}  // namespace zef::ledger
