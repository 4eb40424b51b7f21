#include "client/membership.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/mutant.h"

namespace zef::client {

const Request* rival_of(const Request& request, std::span<const Request> approved) {
  const auto rival = std::ranges::find_if(approved, [&](const Request& other) {
    return other.account == request.account && other.sequence_number == request.sequence_number &&
           other.previous == request.previous && other != request;
  });
  return rival == approved.end() ? nullptr : &*rival;
}

Outcome<void> may_approve(const Request& request, std::span<const Request> approved, bool instead) {
  const bool repeated = std::ranges::find(approved, request) != approved.end();
  const Request* rival = rival_of(request, approved);
  if (repeated || instead || rival == nullptr || mutant("approves_twice")) return {};
  // An expired lock stays a rival: validators still vote for it, as a Skip (E9).
  const bool expired = std::holds_alternative<LockInto>(rival->operation) && rival->epoch < request.epoch;
  return failed(FailureKind::other_pending,
                fmt::format("this wallet has already approved another request as operation {} of account {}. An "
                            "approval cannot be withdrawn, and whoever holds two fully approved orders for one "
                            "operation can freeze the account permanently. {} leave this order to members who have not "
                            "approved the other, or accept the risk with --instead",
                            request.sequence_number.value(), request.account.text(),
                            expired ? "The other order expired with its epoch, so"
                                    : "Complete the other order if that is still possible; otherwise"),
                PreviousRequestPending{*rival});
}

Outcome<std::vector<MemberApproval>> approve_once(const NetworkId& network, const Membership& membership,
                                                  const Request& request, ApprovalStorage& storage, bool instead) {
  const auto approved = storage.approved(request.account, request.sequence_number);
  if (!approved) return std::unexpected(as_failure(approved.error()));
  ZEF_TRY(may_approve(request, *approved, instead));
  if (const auto saved = storage.save_approval(request); !saved) return std::unexpected(as_failure(saved.error()));
  std::vector<MemberApproval> approvals;
  for (const crypto::SigningKey& key : membership.keys)
    approvals.push_back(approve(network, membership.group, hash_of(network, request), key).value());
  return approvals;
}

}  // namespace zef::client
