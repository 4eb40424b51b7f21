// The order file, in which the members of a shared account pass a request around and collect their approvals:
//
//   {"format": "zef-order-2", "network": HEX(NetworkId), "request": HEX(BCS(Request)), "round": N, "secret": HEX,
//    "group": HEX(BCS(Group)), "approvals": [{"member": N, "signature": HEX}],
//    "start": HEX(BCS(Proof)),        only for LockInto
//    "new_group": HEX(BCS(Group))}    only if the operation gives an account to a group
//
// For an ordinary account whose key is offline, "owner": HEX(PublicKey) replaces "group", and the approval of member 0 is
// the owner's signature. Approvals cover the attempt at the request in that round. The file holds the attempt's secret, so
// that the last approver can submit it. Format zef-order-1 has no round and no secret, and its approvals make a fast order.
//
// It has no descriptive text, so nothing in it can mislead. The parser checks that the file is consistent; whether its
// group owns the account, and whether the request is next, only validators can tell. Any thread.
#pragma once

#include <filesystem>

#include "base/executor.h"
#include "client/connection/outcome.h"
#include "client/quorum/saved_order.h"
#include "protocol/group.h"

namespace zef::client {

inline constexpr std::size_t order_file_bytes_max = 64 * 1024;

// The attempt of an order file.
struct DraftRound {
  Round round;
  Secret secret;
  friend bool operator==(const DraftRound&, const DraftRound&) = default;
};
// Its round is the Unix time, so that a later file outranks an earlier one without a query.
[[nodiscard]] DraftRound draft_round(WallTime now, Rng& rng);

struct DraftOrder {
  Request request;
  Group group;                              // of an ordinary account: sole_owner()
  std::vector<MemberApproval> approvals{};  // valid, by increasing members
  std::optional<Proof> start{};             // not verified
  std::optional<Group> new_group{};         // its group key is the request's new owner
  std::optional<DraftRound> attempt{};      // Empty in format zef-order-1.
  friend bool operator==(const DraftOrder&, const DraftOrder&) = default;

  [[nodiscard]] bool is_shared() const { return group.keys.size() > 1; }
  [[nodiscard]] PublicKey owner() const { return is_shared() ? group_key(group) : group.keys.front(); }
  [[nodiscard]] bool is_complete() const { return approvals.size() >= group.threshold; }
  [[nodiscard]] bool is_approved_by(std::uint8_t member) const;
  // Adds the approvals of members that have not approved yet.
  void add(std::span<const MemberApproval> more);
  // Adds what a copy of this order has. False, and nothing changes, if `other` is another order.
  [[nodiscard]] bool merge(const DraftOrder& other);
};

// Represents the owner of an ordinary account in a DraftOrder. It is not a valid group on the ledger.
[[nodiscard]] Group sole_owner(const PublicKey& key);
// The approval of a key in the order's group. The order must have an attempt.
[[nodiscard]] MemberApproval approval_of(const DraftOrder& order, const crypto::SigningKey& key,
                                         const NetworkId& network);
// The order to submit. invalid: approvals are missing or wrong.
[[nodiscard]] Outcome<ApprovedOrder> signed_order(const DraftOrder& order, const NetworkId& network);

// The key that an OpenAccount or ChangeOwner gives an account to; otherwise nullptr.
[[nodiscard]] const PublicKey* new_owner_of(const Operation& operation);

// invalid_input: the text is no order file, or was cut or edited. refused: it belongs to another network.
[[nodiscard]] Result<DraftOrder> parse_order_file(std::string_view text, const NetworkId& network);
[[nodiscard]] std::string order_file_text(const DraftOrder& order, const NetworkId& network);

// Errors name the file.
[[nodiscard]] Result<DraftOrder> read_order_file(const std::filesystem::path& path, const NetworkId& network);
// Replaces the file atomically. If it holds this order already, its approvals are first added to `order`. If it holds an
// earlier attempt at the same request, with the approvals of the same members or more, `order` becomes that one.
[[nodiscard]] Result<void> write_order_file(const std::filesystem::path& path, DraftOrder& order,
                                            const NetworkId& network);

}  // namespace zef::client
