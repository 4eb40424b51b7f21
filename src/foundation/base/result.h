// Results and the error that the shell modules (store, net, ledger, worker, balancer, client, cli) share. The pure
// modules have error types of their own (codec::DecodeError, protocol::Refusal).
#pragma once

#include <expected>
#include <string>
#include <utility>

namespace zef {

// A kind exists only where a caller reacts differently to it.
enum class ErrorKind {
  invalid_input,  // the caller's flags, file or message: fix it and call again
  not_found,      // what was named does not exist
  refused,        // a rule forbids it (wrong network, foreign store, file mode too wide)
  corrupt,        // stored bytes are not what was written
  unavailable,    // a peer does not respond: retry later
  fenced,         // another process owns what this one believed to own: stop at once
  io,             // the machine does not allow it: disk full, port busy, permission
  cancelled,      // this process is stopping
};

// Refines a kind where a caller reacts to one particular failure. No caller may inspect a message instead.
enum class ErrorCause {
  none,
  connection_refused,  // the host is up, but nothing listens
  tls_failed,          // TLS rejected a certificate or a record; a handshake that timed out is not included
  genesis_unreadable,  // the genesis file is missing, or may not be read
  unknown_epoch,       // stored state refers to an epoch that this process has not learned
  bad_credentials,     // the store's credentials are missing, wrong or expired, or lack a permission
  clock_skew,          // the store rejects a signed request because of its timestamp
  store_unwritable,    // the store is full, over its quota, or on a read-only disk
  object_archived,     // the object is in a storage class that cannot be read
  object_locked,       // a retention lock or a hold protects the object
};

struct Error {
  ErrorKind kind = ErrorKind::invalid_input;
  std::string message;  // what happened and, for people, what to do about it; one line, no trailing period needed
  ErrorCause cause = ErrorCause::none;
  std::string object{};  // the key of the stored object that the error concerns, if any
};

template <class T, class E = Error>
using Result = std::expected<T, E>;

[[nodiscard, gnu::cold, gnu::noinline]] inline std::unexpected<Error> fail(ErrorKind kind, std::string message) {
  return std::unexpected(Error{kind, std::move(message)});
}
[[nodiscard, gnu::cold, gnu::noinline]] inline std::unexpected<Error> fail(ErrorKind kind, ErrorCause cause,
                                                                           std::string message) {
  return std::unexpected(Error{kind, std::move(message), cause});
}

// Prefixes the message with "context: ", and keeps the kind, cause and object.
[[nodiscard, gnu::cold, gnu::noinline]] inline std::unexpected<Error> with_context(const std::string& context,
                                                                                   Error error) {
  error.message.insert(0, context + ": ");
  return std::unexpected(std::move(error));
}

namespace detail {

// Cold, like the functions above, so that the compiler inlines little on the paths of errors. They are a large part of
// all code.
template <class E>
[[gnu::cold, gnu::noinline]] std::unexpected<E> take_error(E& error) {
  return std::unexpected<E>(std::move(error));
}

}  // namespace detail

}  // namespace zef

// Error propagation for any std::expected. If the expression has an error, the enclosing function returns it.
//
//   ZEF_TRY(write_file(path, bytes));
//   ZEF_TRY_ASSIGN(const auto& bytes, read_file(path));   // refers to the value, which lives to the end of the block
//   ZEF_TRY_SET(key_, open_key(path));                    // moves the value into an existing variable
//
// Coroutines use the ZEF_CO_ forms. The _ASSIGN forms expand to several statements.
#define ZEF_TRY(...) ZEF_DETAIL_TRY(return, ZEF_DETAIL_UNIQUE(__COUNTER__), __VA_ARGS__)
#define ZEF_CO_TRY(...) ZEF_DETAIL_TRY(co_return, ZEF_DETAIL_UNIQUE(__COUNTER__), __VA_ARGS__)
#define ZEF_TRY_ASSIGN(target, ...) ZEF_DETAIL_TRY_ASSIGN(return, ZEF_DETAIL_UNIQUE(__COUNTER__), target, __VA_ARGS__)
#define ZEF_CO_TRY_ASSIGN(target, ...) \
  ZEF_DETAIL_TRY_ASSIGN(co_return, ZEF_DETAIL_UNIQUE(__COUNTER__), target, __VA_ARGS__)
#define ZEF_TRY_SET(target, ...) ZEF_DETAIL_TRY_SET(return, ZEF_DETAIL_UNIQUE(__COUNTER__), target, __VA_ARGS__)
#define ZEF_CO_TRY_SET(target, ...) ZEF_DETAIL_TRY_SET(co_return, ZEF_DETAIL_UNIQUE(__COUNTER__), target, __VA_ARGS__)

// NOLINTBEGIN(bugprone-macro-parentheses): the parameters are keywords, names and declarations
#define ZEF_DETAIL_JOIN(prefix, number) prefix##number
#define ZEF_DETAIL_UNIQUE(number) ZEF_DETAIL_JOIN(zef_result_, number)
#define ZEF_DETAIL_TRY(leave, result, ...)                                                     \
  do {                                                                                         \
    if (auto result = (__VA_ARGS__); !result) leave ::zef::detail::take_error(result.error()); \
  } while (false)
#define ZEF_DETAIL_TRY_ASSIGN(leave, result, target, ...)       \
  auto result = (__VA_ARGS__);                                  \
  if (!result) leave ::zef::detail::take_error(result.error()); \
  target = *result
#define ZEF_DETAIL_TRY_SET(leave, result, target, ...)            \
  do {                                                            \
    auto result = (__VA_ARGS__);                                  \
    if (!result) leave ::zef::detail::take_error(result.error()); \
    target = std::move(*result);                                  \
  } while (false)
// NOLINTEND(bugprone-macro-parentheses)
