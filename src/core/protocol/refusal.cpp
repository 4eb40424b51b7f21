#include "protocol/refusal.h"

#include <fmt/format.h>

#include "codec/json.h"

namespace zef::protocol {
namespace {

// What happened, and what to do about it.
struct Describe {
  std::string operator()(const Malformed& r) const { return fmt::format("malformed message: {}", r.why); }
  std::string operator()(const WrongEpoch& r) const {
    return fmt::format(
        "the account or the network is in epoch {} on this validator: use a client that follows epoch changes",
        r.current.value());
  }
  std::string operator()(const InactiveAccount& r) const {
    return fmt::format(
        "account {} is not open on this validator: check the UID, or send the validator the certificate that opened "
        "the account",
        r.account.text());
  }
  std::string operator()(const AccountClosed& r) const {
    return fmt::format("the account was closed by operation {} and accepts no further operations: use another account",
                       r.next.value() == 0 ? 0 : r.next.value() - 1);
  }
  std::string operator()(const InvalidOwner&) const {
    return "the signing key does not own this account: sign with the owner's key, or sync to find the current owner";
  }
  std::string operator()(const InvalidSignature&) const {
    return "the signature does not match the request, the key or this network: check which network the wallet uses";
  }
  std::string operator()(const UnexpectedSequenceNumber& r) const {
    return fmt::format("the account's next operation is number {}: sync, then repeat the request", r.expected.value());
  }
  std::string operator()(const UnexpectedPrevious& r) const {
    return fmt::format("the request does not extend the account's hash chain, whose head is {}: sync, then retry",
                       r.head.hex());
  }
  std::string operator()(const PreviousRequestPending& r) const {
    return fmt::format("another request is pending at operation {} of account {}: complete the pending request first",
                       r.pending.sequence_number.value(), r.pending.account.text());
  }
  std::string operator()(const Contended& r) const {
    return fmt::format("another order competes for this sequence number in round {}: retry in a later round",
                       r.round.value());
  }
  std::string operator()(const InsufficientFunds& r) const {
    return fmt::format("the account holds {}, but the operation needs {} including its fee: fund the account first",
                       codec::to_decimal(r.balance), codec::to_decimal(r.needed));
  }
  std::string operator()(const InvalidOperation& r) const {
    return fmt::format("the operation is not allowed: {}", r.why);
  }
  std::string operator()(const InvalidCertificate& r) const {
    return fmt::format("invalid certificate: {}; collect the votes again", r.why);
  }
  std::string operator()(const MissingOperations& r) const {
    return fmt::format(
        "the validator lacks earlier operations of this account: send their proofs, starting at number {}",
        r.next.value());
  }
  std::string operator()(const ConflictingCertificate& r) const {
    return fmt::format(
        "a different request is certified at operation {}: more validators have equivocated than the protocol "
        "tolerates; nothing was executed, and both certificates are kept as evidence",
        r.sequence_number.value());
  }
  std::string operator()(const NotSupportedYet& r) const {
    return fmt::format("this validator does not support {} yet: retry after it has been upgraded", r.what);
  }
  std::string operator()(const NotFound&) const {
    return "the validator has no such account, instance or operation: check the identifier";
  }
  std::string operator()(const Overloaded& r) const {
    return fmt::format("the validator is overloaded: retry in {} ms", r.retry_after_ms);
  }
  std::string operator()(const Unavailable& r) const {
    return fmt::format("the validator is unavailable ({}): retry shortly", r.why);
  }
  std::string operator()(const InstanceRefused& r) const {
    std::string text = "the instance refused the message: " + r.why;
    if (r.retry_after_ms > 0) text += fmt::format("; retry in {} ms", r.retry_after_ms);
    return text;
  }
  std::string operator()(const AccountLocked& r) const {
    const auto* lock = std::get_if<LockInto>(&r.order.request.operation);
    return fmt::format("account {} is locked into instance {}: confirm or abort the instance first",
                       r.order.request.account.text(), lock != nullptr ? lock->instance.text() : "?");
  }
  std::string operator()(const TestimonyNeeded& r) const {
    return fmt::format(
        "the certificate is from a retired committee: attach testimonies from members of epoch {} or later that they "
        "executed it",
        r.from.value());
  }
  std::string operator()(const Moved& r) const {
    return fmt::format("shard {} moved to another worker: retry", r.shard.value());
  }
};

}  // namespace

std::string describe(const Refusal& refusal) { return std::visit(Describe{}, refusal); }

}  // namespace zef::protocol
