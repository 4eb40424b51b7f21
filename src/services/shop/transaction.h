// One line of an account's statement: a payment in or out, or the fee of an operation that pays nobody. Pure; any thread.
//
// Invariant: an account's balance in the genesis plus the change() of all its transactions is its balance on the ledger,
// apart from a validator's income from fees.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/arrivals.h"
#include "codec/json.h"
#include "protocol/address.h"

namespace zef::shop {

// The values are stored.
enum class TransactionKind { payment = 0, funding = 1, burn = 2, fee = 3 };
enum class Direction { out = 0, in = 1 };

// Microseconds since 1970. They are exact in JavaScript until the year 2255.
using Microseconds = std::uint64_t;
inline constexpr Microseconds microseconds_per_second = 1'000'000;
[[nodiscard]] Microseconds microseconds_of(WallTime time);
// "2026-01-31T12:00:00Z"
[[nodiscard]] std::string rfc3339(std::uint64_t unix_seconds);
// Reads an RFC 3339 time, a date, which is its midnight in UTC, or Unix seconds. Times before 1970 become 0.
[[nodiscard]] std::optional<Microseconds> parse_time(std::string_view text);

// From `from` on, and before `to`.
struct TimeRange {
  static constexpr Microseconds end = (Microseconds{1} << 53) - 1;
  Microseconds from = 0;
  Microseconds to = end;
};

struct Transaction {
  // When the server saw it. The state file raises it until it is unique, and ascends within the account.
  Microseconds time = 0;
  std::string id;  // the payment's, which the payer's and the recipient's transaction share
  Direction direction = Direction::in;
  TransactionKind kind = TransactionKind::payment;
  std::string account;
  std::string other;                           // the payer or the recipient; empty for a burn or a fee
  std::optional<protocol::Customer> customer;  // of the recipient
  protocol::Amount amount;
  protocol::Amount fee;  // its part of the operation's fee and tags; 0 for money in
  std::string memo;
  std::optional<std::uint64_t> stated_at;    // Unix seconds, according to the payer
  std::optional<protocol::Balance> balance;  // afterwards
  Microseconds seen = 0;                     // the time before it was raised, if that was in another second

  [[nodiscard]] protocol::Balance change() const;
};

// The transactions of one of the account's own operations.
using Debits = std::vector<Transaction>;
[[nodiscard]] protocol::Balance change_of(const Debits& debits);

// One for each of the arrival's `ids`, or the funding with which the account was opened.
[[nodiscard]] std::vector<Transaction> credits_of(const client::Arrival& arrival, Microseconds time);
// The payments share the fee equally, and the first takes the remainder. Empty if the operation costs nothing.
[[nodiscard]] Debits debits_of(const protocol::Network& network, const protocol::Request& request, Microseconds time);

// Merges an account's history by time. The operations keep their order, and each follows the credits that it has spent.
[[nodiscard]] std::vector<Transaction> in_order_seen(std::vector<Transaction> credits, std::vector<Debits> operations,
                                                     protocol::Balance opening);

[[nodiscard]] codec::Json json_of(const Transaction& transaction);

}  // namespace zef::shop
