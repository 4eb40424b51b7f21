#include "audit/claim_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "codec/json.h"

namespace zef::audit {

using namespace protocol;

namespace {

std::string text_of(const AccountClaim& claim) {
  const std::string amount = codec::to_decimal(claim.amount);
  const std::string request = fmt::format("request {} of {}", claim.number, claim.sender.text());
  switch (claim.kind) {
    case AccountClaim::Kind::sent: return fmt::format("the credit of {} by {} has not arrived", amount, request);
    case AccountClaim::Kind::received: return fmt::format("the account was credited {} by {}", amount, request);
    case AccountClaim::Kind::opened: return fmt::format("the account is shown as opened by {}", request);
    case AccountClaim::Kind::not_opened:
      return fmt::format("the table row has no owner, but counts a credit by {}", request);
    case AccountClaim::Kind::fees: break;
  }
  return fmt::format("the table row claims {} in fees", amount);
}

Ruling guilty(const AccountClaim& claim, std::string_view rule, std::string_view why) {
  return {.fault = Inconsistency{rule, fmt::format("{}, {}", text_of(claim), why)}};
}

Ruling compare_with_cause(const AccountClaim& claim, const Fact& cause) {
  const auto* open = std::get_if<OpenAccount>(&cause.operation);
  if (claim.kind == AccountClaim::Kind::received) {
    const auto is_claimed = [&](const CausedEffect& it) {
      return it.recipient.account == claim.account && it.amount && it.amount->value() == claim.amount;
    };
    if (std::ranges::none_of(deliveries_of(cause.request(claim.sender, claim.number), {}), is_claimed))
      return guilty(claim, "credit", "which did not cause this credit");
  } else if (claim.kind == AccountClaim::Kind::not_opened) {
    if (open != nullptr) return guilty(claim, "state", "which opened the account");
  } else if (open == nullptr || open->new_id != claim.account) {
    return guilty(claim, "creation", "which did not open it");
  } else if (claim.origin && claim.origin != cause.after.head) {
    return guilty(claim, claim.owner ? "state" : "creation", "which has a different hash");
  } else if (claim.owner && claim.owner != open->new_owner) {
    return guilty(claim, "state", "which names a different owner");
  }
  return {};
}

Ruling rule_on_fees(const AccountClaim& claim, const Knowledge& known) {
  if (!known.fees) return {.waits = true};
  const Balance excess = claim.amount - *known.fees;
  if (excess <= 0) return {};
  if (excess <= known.supply && !known.seen) return {.waits = true};
  return guilty(claim, excess > known.supply ? "supply" : "state",
                fmt::format("{} more than all requests have paid", codec::to_decimal(excess)));
}

}  // namespace

Ruling rule_on(const AccountClaim& claim, const Knowledge& known) {
  if (claim.kind == AccountClaim::Kind::fees) return rule_on_fees(claim, known);
  if (claim.kind == AccountClaim::Kind::sent) {
    // What one account pays into one shard arrives in order.
    if (claim.overtaken && known.seen)
      return guilty(claim, "hidden", "but one by a later request has reached this shard");
    return {.waits = true};
  }
  if (known.cause)
    if (Ruling ruling = compare_with_cause(claim, *known.cause); ruling.fault) return ruling;
  const bool is_credit = claim.kind == AccountClaim::Kind::received;
  const std::string_view rule = is_credit ? "credit" : "creation";
  if (is_credit && (claim.repeated || known.paired)) return guilty(claim, rule, "for the second time");
  if (known.published) return {};
  if (known.impossible) return guilty(claim, rule, "which cannot exist");
  if (known.seen)
    return guilty(claim, rule,
                  fmt::format("which is missing although its shard was captured after head {}", claim.since));
  return {.waits = true};
}

bool is_corroborated(const AccountClaim& claim, const Knowledge& known) {
  if (claim.kind == AccountClaim::Kind::fees) return claim.amount <= known.ledger_fees;
  return claim.kind == AccountClaim::Kind::sent ? !claim.overtaken
                                                : known.cause && !compare_with_cause(claim, *known.cause).fault;
}

}  // namespace zef::audit
