// The wire types of shared accounts: a group of keys, and the approvals that replace an owner's signature
// (docs/reference/protocol.md, "Shared accounts"). Values only; protocol/group.h creates and checks them.
#pragma once

#include "protocol/types.h"

namespace zef::protocol {

inline constexpr std::size_t group_size_max = 16;

// The owner of a shared account. The account's owner field holds group_key() of this value (S1).
struct Group {
  std::uint8_t threshold = 0;                         // how many members must approve a request
  codec::Bounded<PublicKey, 2, group_size_max> keys;  // strictly increasing; a member is an index into them
  std::uint8_t salt = 0;                              // makes the group key a usable key
  friend bool operator==(const Group&, const Group&) = default;
  static constexpr auto fields = codec::fields<&Group::threshold, &Group::keys, &Group::salt>;
};

// What a member signs to approve a request. Its signing domain is "Approval".
struct GroupApproval {
  PublicKey group;  // the group key
  Hash request;     // the hash of the attempt, or of the request in a fast order
  friend bool operator==(const GroupApproval&, const GroupApproval&) = default;
  static constexpr auto fields = codec::fields<&GroupApproval::group, &GroupApproval::request>;
};

struct MemberApproval {
  std::uint8_t member = 0;
  Signature signature;  // over GroupApproval, as a batch of one
  friend bool operator==(const MemberApproval&, const MemberApproval&) = default;
  static constexpr auto fields = codec::fields<&MemberApproval::member, &MemberApproval::signature>;
};

// What a group order carries in place of the owner's signature (S2).
struct Approvals {
  Group group;
  codec::Bounded<MemberApproval, 1, group_size_max> approvals;  // exactly `threshold`, by increasing members
  friend bool operator==(const Approvals&, const Approvals&) = default;
  static constexpr auto fields = codec::fields<&Approvals::group, &Approvals::approvals>;
};

// What a member signs to see the order that a validator keeps for a sequence number (S4).
struct Asking {
  Uid account;  // first, so that a balancer routes without reading on
  SequenceNumber sequence_number;
  friend bool operator==(const Asking&, const Asking&) = default;
  static constexpr auto fields = codec::fields<&Asking::account, &Asking::sequence_number>;
};

// The `signature` of a group order: 73 zero bytes. No batch has size 0, so it is valid for nothing.
[[nodiscard]] inline BatchSignature zero_signature() { return {.signature = {}, .index = 0, .size = 0, .path = {}}; }

}  // namespace zef::protocol
