// The error type for operations that need the agreement of several validators.
// Pure; any thread.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "base/result.h"
#include "protocol/refusal.h"

namespace zef::client {

using namespace protocol;  // this module uses the protocol's types throughout

// A kind exists only where a caller reacts differently to it.
enum class FailureKind {
  unavailable,         // no quorum responded in time; the operation may have happened, so retry it
  insufficient_funds,  // the account cannot pay amount and fee
  other_pending,       // validators voted for another request of this account at this number (Failure::refusal has it)
  out_of_date,         // another request has used this sequence number; synchronise
  not_owner,           // the key does not own the account (any more)
  closed,              // the account is closed
  not_found,           // the account is unknown, or has no owner yet
  invalid,             // the request breaks a rule: it can never succeed
  storage,             // the wallet's file could not be read or written
};
[[nodiscard]] std::string_view to_string(FailureKind kind);

struct Failure {
  FailureKind kind = FailureKind::unavailable;
  std::string message;             // one line for the user: cause and remedy
  std::optional<Refusal> refusal;  // the refusal of more than f weight, if any
};

template <class T = void>
using Outcome = std::expected<T, Failure>;

[[nodiscard]] inline std::unexpected<Failure> failed(FailureKind kind, std::string message,
                                                     std::optional<Refusal> refusal = std::nullopt) {
  return std::unexpected(Failure{kind, std::move(message), std::move(refusal)});
}
// Converts a file or network error to the failure of an operation.
[[nodiscard]] Failure as_failure(const Error& error);
// Converts a failure to the nearest kind of Error, for callers that only print it.
[[nodiscard]] Error as_error(const Failure& failure);

}  // namespace zef::client
