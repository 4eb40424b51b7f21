// Shared accounts: rules S1, S2 and S4 for clients and validators, and the description of a group in memos
// (docs/reference/protocol.md, "Shared accounts"). Pure; any thread. Error strings are written for users.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "crypto/keys.h"
#include "crypto/root_cache.h"
#include "protocol/messages.h"

namespace zef::protocol {

// ---- groups (S1)

// The group of these keys, given in any order, with the lowest salt that makes the group key usable.
[[nodiscard]] std::expected<Group, std::string> make_group(std::vector<PublicKey> keys, std::size_t threshold);
// Checks the number of keys, their order, that each is usable, and the threshold.
[[nodiscard]] std::expected<void, std::string> check_group(const Group& group);
// The owner of the group's accounts: a hash, for which no secret key is known. Like any key it is the same on every
// network, so a genesis, whose hash is the NetworkId, can contain it.
[[nodiscard]] PublicKey group_key(const Group& group);
[[nodiscard]] std::optional<std::uint8_t> member_index(const Group& group, const PublicKey& key);

// ---- approvals and orders (S2)

// `approved` is the hash of an attempt, or of a fast order's request. Returns nothing if the key is not a member.
[[nodiscard]] std::optional<MemberApproval> approve(const NetworkId& network, const Group& group, const Hash& approved,
                                                    const crypto::SigningKey& key);
// Checks any number of approvals, in any order. Fails on the first that is foreign, repeated or invalid.
[[nodiscard]] std::expected<void, std::string> check_approvals(const NetworkId& network, const Group& group,
                                                               const Hash& approved,
                                                               std::span<const MemberApproval> approvals);
// The fast order to submit, with the approvals of the first `threshold` members. Fails if check_group() or
// check_approvals() does, or if approvals are missing. `start`: for LockInto, as RequestOrder::proof.
[[nodiscard]] std::expected<RequestOrder, std::string> group_order(const NetworkId& network, Request request,
                                                                   Group group, std::vector<MemberApproval> approvals,
                                                                   codec::Rare<Proof> start = {});
// The same for approvals of an attempt at the request.
[[nodiscard]] std::expected<RoundOrder, std::string> group_order(const NetworkId& network, Request request,
                                                                 const Attempt& attempt, Group group,
                                                                 std::vector<MemberApproval> approvals,
                                                                 codec::Rare<Proof> start = {});
// Whether `order.owner` authorised the request: by its signature (R3), or by its members' approvals (S2). The attached
// proof is not checked, nor whether that key owns the account.
[[nodiscard]] bool is_authorised(const NetworkId& network, crypto::RootCache& cache, const RequestOrder& order);

// S2 and S1 without curve arithmetic: InvalidOwner unless the group is well formed and `owner` is its key;
// InvalidSignature unless exactly `threshold` members are listed, in increasing order.
[[nodiscard]] RuleResult<> check_approvals_form(const PublicKey& owner, const Approvals& approved);

// Whether the standing names a group order.
[[nodiscard]] bool has_approvals(const Standing& standing);

// ---- pending orders (S4)

// Returns nothing if the key is not a member.
[[nodiscard]] std::optional<AskPending> ask_pending(const NetworkId& network, const Group& group, Asking asking,
                                                    const crypto::SigningKey& key);
[[nodiscard]] bool is_from_member(const NetworkId& network, crypto::RootCache& cache, const Group& group,
                                  const AskPending& query);
// The same for a single owner, which counts as member 0.
[[nodiscard]] AskPending ask_pending(const NetworkId& network, Asking asking, const crypto::SigningKey& owner);
[[nodiscard]] bool is_from_owner(const NetworkId& network, crypto::RootCache& cache, const PublicKey& owner,
                                 const AskPending& query);

// ---- descriptions in memos

// 2 to 9 burns of one unit, whose memos hold "zefgroup" and BCS(group). They go into one transfer, consecutively.
[[nodiscard]] std::vector<Payment> describe_group(const Group& group);
// The valid groups that a transfer describes. Any account can write a description, so use one only if its group key is
// the account's owner.
[[nodiscard]] std::vector<Group> described_groups(const Request& request);
// The one of those with this group key.
[[nodiscard]] std::optional<Group> find_group(const Request& request, const PublicKey& owner);

}  // namespace zef::protocol
