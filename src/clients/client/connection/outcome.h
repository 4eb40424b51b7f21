// The result type of operations that need the agreement of several validators. Safe to use from any thread.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "base/result.h"
#include "protocol/refusal.h"

namespace zef::client {

using namespace protocol;  // this module uses the protocol's types throughout

// The kinds of failure that call for different reactions.
enum class FailureKind {
  unavailable,         // No quorum responded in time. The operation may have happened, so retry it.
  insufficient_funds,  // The account cannot pay the amount and the fee.
  other_pending,       // Another request or a lock holds the account. Failure::refusal may name it.
  out_of_date,         // Another request has used this sequence number. Synchronise the account.
  not_owner,           // The key does not own the account, or no longer does.
  closed,              // The account is closed.
  not_found,           // The account, instance or certificate is unknown, or the account has no owner yet.
  invalid,             // The request or call breaks a rule, and retrying it unchanged does not help.
  storage,             // The wallet's file could not be read or written.
};
// Returns the enumerator's name, such as "out_of_date".
[[nodiscard]] std::string_view to_string(FailureKind kind);

struct Failure {
  FailureKind kind = FailureKind::unavailable;
  std::string message;  // one line for the user, with the cause and the remedy
  // The protocol's reason, if there is one: a refusal on which more than f of the committee's weight agrees (see
  // client/quorum_driver.h), or the result of the client's own check of the rules.
  std::optional<Refusal> refusal;
};

// Whether rival orders have prevented a quorum, so that a later round may succeed (rules P).
[[nodiscard]] inline bool is_contended(const Failure& why) {
  return why.refusal && std::holds_alternative<Contended>(*why.refusal);
}

// The result of an operation, or the reason why it failed.
template <class T = void>
using Outcome = std::expected<T, Failure>;

// Returns a failure that converts to any Outcome.
[[nodiscard]] inline std::unexpected<Failure> failed(FailureKind kind, std::string message,
                                                     std::optional<Refusal> refusal = std::nullopt) {
  return std::unexpected(Failure{kind, std::move(message), std::move(refusal)});
}
// Converts a file or network error to the failure of an operation.
[[nodiscard]] Failure as_failure(const Error& error);
// Converts a failure to the nearest kind of Error, for callers that only print it.
[[nodiscard]] Error as_error(const Failure& failure);

}  // namespace zef::client
