#include "protocol/approval_checks.h"

#include <algorithm>

#include "base/mutant.h"
#include "protocol/group.h"

namespace zef::protocol {
namespace {

// Checks the order's form, and returns the indexes in `roots` of the approvals that the cache does not know.
std::vector<std::size_t> unknown_approvals(const NetworkId& network, RootChecks& roots, crypto::RootCache& cache,
                                           ApprovalCheck& check) {
  const RequestOrder& order = *check.order;
  check.result = check_approvals_form(order.owner, *order.approved);
  if (check.result && order.signature != zero_signature()) check.result = refuse(InvalidSignature{});
  std::vector<std::size_t> unknown;
  if (!check.result || mutant("skip_approval_signatures")) return unknown;
  const Hash root = signing_leaf(network, GroupApproval{order.owner, check.approved});  // of a batch of one
  for (const auto& [member, signature] : order.approved->approvals) {
    const std::size_t index = roots.index_of(cache, {order.approved->group.keys[member], root, signature});
    if (index != RootChecks::known) unknown.push_back(index);
  }
  return unknown;
}

}  // namespace

void run_approval_checks(const NetworkId& network, RootChecks& roots, crypto::RootCache& cache,
                         std::span<ApprovalCheck> checks) {
  std::vector<std::vector<std::size_t>> unknown;  // by check
  std::vector<std::size_t> wanted;
  for (ApprovalCheck& check : checks) {
    unknown.push_back(unknown_approvals(network, roots, cache, check));
    if (!unknown.back().empty()) wanted.push_back(unknown.back().front());
  }
  roots.run(wanted);

  wanted.clear();
  for (const auto& indexes : unknown)
    if (!indexes.empty() && roots.valid(indexes.front())) wanted.insert(wanted.end(), indexes.begin(), indexes.end());
  roots.run(wanted);

  for (std::size_t i = 0; i < checks.size(); ++i) {
    ApprovalCheck& check = checks[i];
    if (!check.result) continue;
    if (!std::ranges::all_of(unknown[i], [&](std::size_t index) { return roots.valid(index); }))
      check.result = refuse(InvalidSignature{});
    else if (!check_group(check.order->approved->group))  // last, as it decodes a point for each key
      check.result = refuse(InvalidOwner{});
  }
}

}  // namespace zef::protocol
