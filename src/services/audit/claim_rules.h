// Decides whether a published claim is answered, is a fault, or may still be answered. A book set's `seen` can only accuse.
// Pure; any thread.
#pragma once

#include "audit/claims.h"
#include "audit/ledger.h"

namespace zef::audit {

// What the audit knows that bears on one claim.
struct Knowledge {
  std::optional<Fact> cause;  // the request that the claim names, if it is published or confirmed (witnesses.h)
  bool published = false;     // by the claim's source
  bool paired = false;        // and its credits were matched already
  bool impossible = false;    // no such request can ever be certified
  // Fees that the source's requests have paid to the account. Empty if only that account is audited.
  std::optional<protocol::Balance> fees;
  protocol::Balance ledger_fees = 0;  // the same for the requests of all sources
  protocol::Balance supply = 0;
  bool seen = false;  // the source declares that the answering shards were captured after the claim was public
};

// A claim with a fault does not wait.
struct Ruling {
  bool waits = false;
  std::optional<Inconsistency> fault;
};
[[nodiscard]] Ruling rule_on(const AccountClaim& claim, const Knowledge& known);

// For a claim that waits: whether the certified requests of any source show that it invents nothing.
[[nodiscard]] bool is_corroborated(const AccountClaim& claim, const Knowledge& known);

}  // namespace zef::audit
