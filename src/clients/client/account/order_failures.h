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

// Tells the caller what an outage means for the operation that it has signed.
inline Failure as_pending(Failure why, const protocol::Request& request) {
  if (why.kind == FailureKind::unavailable)
    why.message = fmt::format(
        "operation {} of account {} is signed, and not confirmed yet: {}. It stays pending until that number is "
        "decided; repeating the command resumes it and does not execute it twice",
        request.sequence_number.value(), request.account.text(), why.message);
  return why;
}

inline Outcome<void> as_outcome(const Result<void>& saved) {
  if (!saved) return std::unexpected(as_failure(saved.error()));
  return {};
}

}  // namespace zef::client
