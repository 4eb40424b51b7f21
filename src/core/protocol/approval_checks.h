// S2 for all group orders of a verification batch, verified together. Internal to VerificationBatch.
//
// An order's first approval that no cache knows is verified alone, and the others only if that one is valid. So an order
// costs one verification unless its sender has a new, valid approval.
#pragma once

#include "protocol/root_checks.h"

namespace zef::protocol {

struct ApprovalCheck {
  const RequestOrder* order = nullptr;  // with `approved`
  Hash approved;                        // the hash of its request, or of its attempt
  RuleResult<> result{};                // InvalidOwner, InvalidSignature
};

// Sets the result of each check. `cache` is that of clients' roots.
void run_approval_checks(const NetworkId& network, RootChecks& roots, crypto::RootCache& cache,
                         std::span<ApprovalCheck> checks);

}  // namespace zef::protocol
