// A group with its members' keys, for tests of shared accounts.
//
//   TestGroup board(net, 2, 3);                               // 2 of 3
//   alice.proof(change_owner(board.owner));
//   const RequestOrder order = board.order(request, {0, 2});  // approved by members 0 and 2
#pragma once

#include <algorithm>

#include "protocol/group.h"
#include "protocol/testing/fixture.h"

namespace zef::protocol::testing {

struct TestGroup {
  NetworkId network;
  std::vector<crypto::SigningKey> keys;  // by member
  Group group;
  PublicKey owner;

  TestGroup(const TestNetwork& net, std::size_t threshold, std::size_t members, std::uint64_t first_seed = 500)
      : network(net.id()) {
    std::vector<PublicKey> public_keys;
    for (std::size_t i = 0; i < members; ++i)
      public_keys.push_back(keys.emplace_back(test_key(first_seed + i)).public_key());
    std::ranges::sort(keys, {}, &crypto::SigningKey::public_key);
    group = make_group(std::move(public_keys), threshold).value();
    owner = group_key(group);
  }

  // With the approvals of these members as they are listed, valid or not. Default: the first `threshold` members.
  [[nodiscard]] RequestOrder order(const Request& request, std::vector<std::uint8_t> members = {}) const {
    return order(request, hash_of(network, request), std::move(members));
  }
  // The same with approvals of this hash, such as an attempt's.
  [[nodiscard]] RequestOrder order(const Request& request, const Hash& hash, std::vector<std::uint8_t> members) const {
    if (members.empty())
      for (std::uint8_t member = 0; member < group.threshold; ++member) members.push_back(member);
    Approvals approved{group, {}};
    for (const std::uint8_t member : members)
      approved.approvals.push_back({member, approve(network, group, hash, keys.at(member)).value().signature});
    return {request, group_key(group), zero_signature(), {}, std::move(approved)};
  }

  [[nodiscard]] AskPending ask(const Uid& account, SequenceNumber at, std::size_t member) const {
    return ask_pending(network, group, {account, at}, keys.at(member)).value();
  }
};

// An unsigned group order that no validator votes for or stores.
[[nodiscard]] inline RequestOrder group_probe(const Uid& account) {
  // The zero key is not usable, so it owns no account.
  return {.request = {.epoch = first_epoch, .account = account, .operation = Skip{}},
          .owner = {},
          .signature = zero_signature(),
          .proof = {},
          .approved = Approvals{.group = {.threshold = 1, .keys = {PublicKey{}, PublicKey{}}, .salt = 0},
                                .approvals = {MemberApproval{}}}};
}

}  // namespace zef::protocol::testing
