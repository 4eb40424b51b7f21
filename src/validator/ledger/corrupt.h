// The error of decoders of stored objects.
#pragma once

#include <string>
#include <utility>

#include "base/result.h"

namespace zef::ledger {

[[nodiscard]] inline std::unexpected<Error> corrupt(std::string what) {
  return fail(ErrorKind::corrupt, std::move(what));
}

}  // namespace zef::ledger
