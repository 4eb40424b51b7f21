// The reasons for which a validator refuses a query, each with what the client needs to continue. The labels name the
// rules in docs/reference/protocol.md and epoch-rules.md. The order of the alternatives is part of the wire format.
#pragma once

#include "protocol/attempts.h"

namespace zef::protocol {

struct Malformed {
  std::string why;
  friend bool operator==(const Malformed&, const Malformed&) = default;
  static constexpr auto fields = codec::fields<&Malformed::why>;
};  // R1
struct WrongEpoch {
  Epoch current;
  friend bool operator==(const WrongEpoch&, const WrongEpoch&) = default;
  static constexpr auto fields = codec::fields<&WrongEpoch::current>;
};  // R1
struct InactiveAccount {
  Uid account;
  friend bool operator==(const InactiveAccount&, const InactiveAccount&) = default;
  static constexpr auto fields = codec::fields<&InactiveAccount::account>;
};  // R2, C2
struct AccountClosed {
  SequenceNumber next;
  Hash head;
  friend bool operator==(const AccountClosed&, const AccountClosed&) = default;
  static constexpr auto fields = codec::fields<&AccountClosed::next, &AccountClosed::head>;
};  // R2
struct InvalidOwner {
  friend bool operator==(const InvalidOwner&, const InvalidOwner&) = default;
  static constexpr auto fields = codec::fields<>;
};  // R3
struct InvalidSignature {
  friend bool operator==(const InvalidSignature&, const InvalidSignature&) = default;
  static constexpr auto fields = codec::fields<>;
};  // R3
struct UnexpectedSequenceNumber {
  SequenceNumber expected;
  friend bool operator==(const UnexpectedSequenceNumber&, const UnexpectedSequenceNumber&) = default;
  static constexpr auto fields = codec::fields<&UnexpectedSequenceNumber::expected>;
};  // R4
struct UnexpectedPrevious {
  Hash head;
  friend bool operator==(const UnexpectedPrevious&, const UnexpectedPrevious&) = default;
  static constexpr auto fields = codec::fields<&UnexpectedPrevious::head>;
};  // R4
struct PreviousRequestPending {
  Request pending;
  friend bool operator==(const PreviousRequestPending&, const PreviousRequestPending&) = default;
  static constexpr auto fields = codec::fields<&PreviousRequestPending::pending>;
};  // R5
struct InsufficientFunds {
  Balance balance;
  Balance needed;
  friend bool operator==(const InsufficientFunds&, const InsufficientFunds&) = default;
  static constexpr auto fields = codec::fields<&InsufficientFunds::balance, &InsufficientFunds::needed>;
};  // R6
struct InvalidOperation {
  std::string why;
  friend bool operator==(const InvalidOperation&, const InvalidOperation&) = default;
  static constexpr auto fields = codec::fields<&InvalidOperation::why>;
};  // R6
struct InvalidCertificate {
  std::string why;
  friend bool operator==(const InvalidCertificate&, const InvalidCertificate&) = default;
  static constexpr auto fields = codec::fields<&InvalidCertificate::why>;
};  // C1
struct MissingOperations {
  SequenceNumber next;
  friend bool operator==(const MissingOperations&, const MissingOperations&) = default;
  static constexpr auto fields = codec::fields<&MissingOperations::next>;
};  // C2
struct ConflictingCertificate {
  SequenceNumber sequence_number;
  friend bool operator==(const ConflictingCertificate&, const ConflictingCertificate&) = default;
  static constexpr auto fields = codec::fields<&ConflictingCertificate::sequence_number>;
};  // C5
struct NotSupportedYet {
  std::string what;
  friend bool operator==(const NotSupportedYet&, const NotSupportedYet&) = default;
  static constexpr auto fields = codec::fields<&NotSupportedYet::what>;
};
struct NotFound {
  friend bool operator==(const NotFound&, const NotFound&) = default;
  static constexpr auto fields = codec::fields<>;
};
// The next three refusals are transient. They come from the server's condition and not from the rules, so the client
// retries.
struct Overloaded {
  std::uint32_t retry_after_ms = 0;
  friend bool operator==(const Overloaded&, const Overloaded&) = default;
  static constexpr auto fields = codec::fields<&Overloaded::retry_after_ms>;
};
struct Unavailable {
  std::string why;
  friend bool operator==(const Unavailable&, const Unavailable&) = default;
  static constexpr auto fields = codec::fields<&Unavailable::why>;
};
struct Moved {
  ShardId shard;
  friend bool operator==(const Moved&, const Moved&) = default;
  static constexpr auto fields = codec::fields<&Moved::shard>;
};  // A worker sends this to the balancer if it does not own the shard.

// The message does not fit the instance's state (L3 to L6). The client can continue from `state`.
struct InstanceRefused {
  std::string why;
  std::uint32_t retry_after_ms = 0;  // the time until a Timeout vote is possible (L5); 0 if waiting does not help
  InstanceState state;
  friend bool operator==(const InstanceRefused&, const InstanceRefused&) = default;
  static constexpr auto fields =
      codec::fields<&InstanceRefused::why, &InstanceRefused::retry_after_ms, &InstanceRefused::state>;
};

// E3: the account cannot leave its epoch until the instance into which this order locks it is decided. The client can
// use the order to finish that instance.
struct AccountLocked {
  RequestOrder order;
  friend bool operator==(const AccountLocked&, const AccountLocked&) = default;
  static constexpr auto fields = codec::fields<&AccountLocked::order>;
};

// E11: the certificate's keys are retired. Members of this or a later epoch must attest that they executed it.
struct TestimonyNeeded {
  Epoch from;
  friend bool operator==(const TestimonyNeeded&, const TestimonyNeeded&) = default;
  static constexpr auto fields = codec::fields<&TestimonyNeeded::from>;
};

// P3, P4: another attempt has this round or a later one, or the validator is committed to another request. In response
// to AskStanding, `lock` holds the account as in AccountLocked (P6).
struct Contended {
  Round round;  // the validator's
  codec::Rare<Release> lock;
  codec::Bounded<RequestOrder, 0, 2> orders;  // the fast vote or the bound, unless the lock voids it
  friend bool operator==(const Contended&, const Contended&) = default;
  static constexpr auto fields = codec::fields<&Contended::round, &Contended::lock, &Contended::orders>;
};

using Refusal =
    std::variant<Malformed, WrongEpoch, InactiveAccount, AccountClosed, InvalidOwner, InvalidSignature,
                 UnexpectedSequenceNumber, UnexpectedPrevious, PreviousRequestPending, InsufficientFunds,
                 InvalidOperation, InvalidCertificate, MissingOperations, ConflictingCertificate, NotSupportedYet,
                 NotFound, Overloaded, Unavailable, Moved, InstanceRefused, AccountLocked, TestimonyNeeded, Contended>;

// Returns one human-readable sentence with the cause and the remedy.
[[nodiscard]] std::string describe(const Refusal& refusal);

// The result of checking a rule, or the refusal if the check fails.
template <class T = void>
using RuleResult = std::expected<T, Refusal>;
template <class R>
[[nodiscard]] std::unexpected<Refusal> refuse(R&& refusal) {
  return std::unexpected<Refusal>(std::forward<R>(refusal));
}

}  // namespace zef::protocol
