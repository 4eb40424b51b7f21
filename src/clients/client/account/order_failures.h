// Failures that several parts of an AccountDriver report. Internal; pure.
#pragma once

#include <fmt/core.h>

#include "client/connection/outcome.h"

namespace zef::client {

inline std::unexpected<Failure> lost_number(const protocol::Uid& account, protocol::SequenceNumber number) {
  return failed(FailureKind::out_of_date,
                fmt::format("operation {} of account {} was used by another request, such as a cancellation or one "
                            "from a copy of this wallet; this request did not happen and never will",
                            number.value(), account.text()));
}

inline Outcome<void> as_outcome(const Result<void>& saved) {
  if (!saved) return std::unexpected(as_failure(saved.error()));
  return {};
}

}  // namespace zef::client
