// The rules R that need no more than the account's record (docs/reference/protocol.md, section 4). Pure: they read, and change
// nothing. The caller (shard/shard.cpp) keeps their order.
#pragma once

#include "protocol/effects.h"
#include "protocol/instance_rules.h"
#include "protocol/refusal.h"

namespace zef::protocol {

// The part of an account's record that rules read.
struct AccountFacts {
  std::optional<PublicKey> owner;
  Balance balance = 0;
  SequenceNumber next;
  Hash head;
};

inline constexpr Balance covers_any_request = Balance{1} << 96;

[[nodiscard]] RuleResult<> check_shape(const Request& request);  // R1, but for its epoch
[[nodiscard]] RuleResult<> check_owner(const AccountFacts& account, const RequestOrder& order);  // R3, the key only
[[nodiscard]] RuleResult<> check_position(const AccountFacts& account, const Request& request);  // R4
// R6. Of LockInto only what the request itself shows: check_lock does the rest.
[[nodiscard]] RuleResult<> check_operation(const Network& known, const AccountFacts& account, const Request& request);
// R6 apart from funds: no validator ever votes for a request that fails this, whatever its account holds.
[[nodiscard]] RuleResult<> check_apart_from_funds(const Network& known, const Request& request);
// L2: `start` (nullptr: none was shown) starts the instance, names exactly this account and number, and the balance
// covers the dearer outcome. Nothing else is looked at.
[[nodiscard]] RuleResult<> check_lock(const Network& network, const AccountFacts& account, const Request& request,
                                      const Request* start);

// Whether a sweep or a restored wallet completes this request although few validators have voted for it. Any other
// operation may name a key that was lost with the wallet.
[[nodiscard]] inline bool completes_when_abandoned(const Request& request) {
  return std::holds_alternative<Transfer>(request.operation) || std::holds_alternative<Skip>(request.operation);
}

// Parts of R6 that rules L share: an amount that may be credited, a UID that the request creates.
[[nodiscard]] RuleResult<> check_credit(const Network& network, const Uid& recipient, Amount amount);
[[nodiscard]] RuleResult<> check_child(const Request& request, const Uid& new_id);

}  // namespace zef::protocol
