// Rules S1, S2 and S4, the encoding of group orders, and descriptions in memos.
#include "protocol/group.h"

#include <gtest/gtest.h>

#include <set>

#include "codec/json_schema.h"
#include "codec/json_text.h"
#include "crypto/verify.h"
#include "protocol/testing/agreement.h"
#include "protocol/testing/generate.h"
#include "protocol/testing/test_group.h"

namespace zef::protocol {
namespace {

struct Groups : ::testing::Test {
  const testing::TestNetwork net;
  const testing::TestNetwork other_net{{.seed = 2}};
  testing::TestGroup board{net, 2, 3};
  const Request request = testing::Chain(net, 0).peek(testing::pay(net.uid(1), 10));
  const Refusal invalid_owner = InvalidOwner{};
  const Refusal invalid_signature = InvalidSignature{};
  std::size_t verifications = 0;  // by the last verdict()

  // Empty if valid. The batch of a worker and the check of standings must agree.
  std::optional<Refusal> verdict(const RequestOrder& order) {
    RootCaches caches = testing::test_caches(64);
    VerificationBatch batch(net.network(), caches);
    const std::size_t index = batch.add(order);
    batch.run();
    verifications = batch.signatures_verified();
    const auto verified = batch.take_order(index);
    crypto::RootCache cache(1);
    EXPECT_EQ(is_authorised(net.id(), cache, order), verified.has_value());
    return verified ? std::nullopt : std::optional(verified.error());
  }
  [[nodiscard]] std::string error_of(std::vector<PublicKey> keys, std::size_t threshold) const {
    const auto group = make_group(std::move(keys), threshold);
    return group ? "" : group.error();
  }
};

TEST_F(Groups, members_and_threshold_determine_a_usable_key_with_the_lowest_salt) {
  std::set<std::uint8_t> salts;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const testing::TestGroup made(net, 2, 3, 10 * seed);
    EXPECT_TRUE(crypto::is_usable(made.owner));
    EXPECT_EQ(make_group({made.group.keys.rbegin(), made.group.keys.rend()}, 2), made.group);
    for (Group lower = made.group; lower.salt > 0;) {
      --lower.salt;
      EXPECT_FALSE(crypto::is_usable(group_key(lower)));
    }
    salts.insert(made.group.salt);
  }
  EXPECT_GT(salts.size(), 1U);
  EXPECT_NE(testing::TestGroup(net, 3, 3).owner, board.owner);
}

TEST_F(Groups, invalid_members_and_thresholds_get_their_reason) {
  const std::vector<PublicKey> keys = board.group.keys;
  EXPECT_EQ(error_of(keys, 0), "the threshold must be between 1 and the number of members (3), not 0");
  EXPECT_EQ(error_of(keys, 4), "the threshold must be between 1 and the number of members (3), not 4");
  EXPECT_EQ(error_of(keys, 258), "the threshold must be between 1 and the number of members (3), not 258");
  EXPECT_EQ(error_of({keys[0]}, 1), "a group needs 2 to 16 members, not 1");
  EXPECT_EQ(error_of(std::vector(17, keys[0]), 1), "a group needs 2 to 16 members, not 17");
  EXPECT_TRUE(error_of({keys[0], keys[1], keys[0]}, 2).contains(keys[0].hex() + " is listed twice"));
  EXPECT_TRUE(error_of({keys[0], PublicKey{}}, 1).contains("not a usable Ed25519 public key"));
}

TEST_F(Groups, an_order_is_valid_exactly_with_threshold_members_in_increasing_order) {
  for (std::size_t threshold = 1; threshold <= 3; ++threshold) {
    const testing::TestGroup made(net, threshold, 3);
    for (unsigned digits = 1; digits < 64; ++digits) {  // every list of up to three members
      std::vector<std::uint8_t> members;
      for (unsigned rest = digits; rest % 4 != 0; rest /= 4) members.push_back(static_cast<std::uint8_t>(rest % 4 - 1));
      if (members.empty()) continue;
      const bool valid =
          members.size() == threshold && std::ranges::adjacent_find(members, std::greater_equal<>()) == members.end();
      EXPECT_EQ(verdict(made.order(request, members)), valid ? std::nullopt : std::optional(invalid_signature))
          << threshold << " of 3, list " << digits;
      EXPECT_EQ(verifications, valid ? threshold : 0);
    }
  }
}

TEST_F(Groups, an_invalid_group_gets_no_order_through_even_if_it_owns_the_account) {
  const Group valid = board.group;
  board.group.keys = {valid.keys[0], valid.keys[0], valid.keys[1]};  // one member counts twice
  RequestOrder twice = board.order(request, {0, 0});
  twice.approved->approvals[1].member = 1;
  EXPECT_EQ(verdict(twice), invalid_owner);
  board.group.keys = {PublicKey{}, valid.keys[1], valid.keys[2]};
  EXPECT_EQ(verdict(board.order(request, {1, 2})), invalid_owner);
  board.group = valid;
  board.group.threshold = 0;
  EXPECT_EQ(verdict(board.order(request, {0})), invalid_owner);
}

TEST_F(Groups, no_changed_byte_leaves_an_order_valid) {
  const Bytes bytes = codec::encode(board.order(request));
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    Bytes changed = bytes;
    changed[at] ^= 1U;
    if (const auto order = codec::decode<RequestOrder>(changed)) EXPECT_TRUE(verdict(*order).has_value()) << at;
  }
}

TEST_F(Groups, another_group_cannot_act_for_the_owner) {
  RequestOrder order = testing::TestGroup(net, 1, 3).order(request);  // the same keys with a lower threshold
  order.owner = board.owner;
  EXPECT_EQ(verdict(order), invalid_owner);
  EXPECT_EQ(verifications, 0U);
}

TEST_F(Groups, an_approval_counts_for_one_request_group_and_network) {
  const crypto::SigningKey& key = board.keys[1];
  const Request other_request = testing::Chain(net, 0).peek(Skip{});
  for (const Signature& foreign :
       {approve(net.id(), board.group, hash_of(net.id(), other_request), key)->signature,
        approve(net.id(), testing::TestGroup(net, 3, 3).group, hash_of(net.id(), request), key)->signature,
        approve(other_net.id(), board.group, hash_of(other_net.id(), request), key)->signature,
        approve(net.id(), board.group, hash_of(net.id(), request), board.keys[2])->signature,
        net.sign(request, key).signature, board.ask(request.account, request.sequence_number, 1).signature}) {
    RequestOrder order = board.order(request);
    order.approved->approvals[1].signature = foreign;
    EXPECT_EQ(verdict(order), invalid_signature);
  }
}

TEST_F(Groups, signatures_and_approvals_never_replace_each_other) {
  const crypto::SigningKey& key = board.keys[0];
  const BatchSignature approval{.signature =
                                    approve(net.id(), board.group, hash_of(net.id(), request), key)->signature};
  EXPECT_EQ(verdict({request, key.public_key(), approval, {}}), invalid_signature) << "for the member's own account";
  EXPECT_EQ(verdict({request, board.owner, net.sign(request, key), {}}), invalid_signature);
  EXPECT_EQ(verdict({request, board.owner, zero_signature(), {}}), invalid_signature) << "approvals stripped";

  RequestOrder both = net.order(request, key);
  both.approved = board.order(request).approved;
  EXPECT_EQ(verdict(both), invalid_owner);
  both.owner = board.owner;
  EXPECT_EQ(verdict(both), invalid_signature) << "the signature is not zero";
}

TEST_F(Groups, a_forged_order_costs_one_verification_however_many_valid_approvals_it_replays) {
  const testing::TestGroup large(net, 16, 16);
  const RequestOrder valid = large.order(request);
  RequestOrder forged = valid;
  for (std::size_t i = 8; i < 16; ++i) forged.approved->approvals[i].signature.bytes[40] ^= 1U;
  RootCaches caches = testing::test_caches();
  const auto cost_of = [&](const RequestOrder& order, bool accepted) {
    VerificationBatch batch(net.network(), caches);
    const std::size_t index = batch.add(order);
    batch.run();
    EXPECT_EQ(batch.take_order(index).has_value(), accepted);
    return batch.signatures_verified();
  };
  EXPECT_EQ(cost_of(valid, true), 16U);
  EXPECT_EQ(cost_of(valid, true), 0U);
  EXPECT_EQ(cost_of(forged, false), 1U);
}

TEST_F(Groups, orders_of_one_batch_get_the_results_that_they_get_alone) {
  testing::Chain starter(net, 2);
  testing::Chain alice(net, 0);
  testing::Chain bob(net, 1);
  const testing::Agreement swap(net, starter, {&alice, &bob});
  RequestOrder lock = board.order(swap.lock_request(0));
  lock.proof = swap.start_proof();
  RequestOrder forged_lock = lock;
  forged_lock.approved->approvals[0].signature = {};
  RequestOrder forged_start = lock;
  forged_start.proof->certificate.votes[0].second.signature = {};
  EXPECT_EQ(verdict(forged_lock), invalid_signature);
  EXPECT_EQ(verifications, 1U) << "its proof is not verified";

  RootCaches caches = testing::test_caches();
  VerificationBatch batch(net.network(), caches);
  for (int turn = 0; turn < 2; ++turn, batch.clear()) {
    for (const RequestOrder& order : {forged_lock, bob.order(Skip{}), lock, forged_start, board.order(request, {1, 2})})
      batch.add(order);
    batch.run();
    EXPECT_EQ(batch.take_order(0).error(), invalid_signature);
    EXPECT_TRUE(batch.take_order(1).has_value());
    EXPECT_EQ(*batch.take_order(2).value().start(), swap.start());
    EXPECT_TRUE(std::holds_alternative<InvalidCertificate>(batch.take_order(3).error()));
    EXPECT_TRUE(batch.take_order(4).has_value());
  }
}

TEST_F(Groups, group_order_takes_the_first_members_and_names_what_is_wrong) {
  const auto by = [&](std::size_t member) {
    return *approve(net.id(), board.group, hash_of(net.id(), request), board.keys[member]);
  };
  const auto order_of = [&](std::vector<MemberApproval> approvals) {
    return group_order(net.id(), request, board.group, std::move(approvals));
  };
  EXPECT_EQ(order_of({by(2), by(1), by(0)}), board.order(request, {0, 1}));
  EXPECT_EQ(order_of({by(2)}).error(), "the order has 1 of the 2 approvals that it needs");
  EXPECT_EQ(order_of({by(2), by(2)}).error(), "the approval of member 2 is listed twice");
  EXPECT_TRUE(order_of({by(0), {3, by(1).signature}}).error().contains("only 3 members"));
  EXPECT_TRUE(order_of({by(0), by(1), {2, by(1).signature}}).error().contains("member 2 is not valid"));
  EXPECT_FALSE(approve(net.id(), board.group, hash_of(net.id(), request), net.account_key(0)).has_value());
}

TEST_F(Groups, a_query_for_the_pending_order_is_bound_to_its_member_and_number) {
  crypto::RootCache cache(4);
  const AskPending query = board.ask(net.uid(0), SequenceNumber(1), 2);
  EXPECT_TRUE(is_from_member(net.id(), cache, board.group, query));
  EXPECT_FALSE(is_from_member(other_net.id(), cache, board.group, query));
  for (const AskPending& changed :
       {AskPending{query.asking, 1, query.signature}, AskPending{query.asking, 3, query.signature},
        AskPending{{net.uid(1), SequenceNumber(1)}, 2, query.signature},
        AskPending{{net.uid(0), SequenceNumber(2)}, 2, query.signature}})
    EXPECT_FALSE(is_from_member(net.id(), cache, board.group, changed));
}

TEST_F(Groups, an_order_has_the_bytes_of_its_wire_layout) {
  std::set<std::size_t> kinds;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    testing::Source source(seed, true);
    const auto wire = testing::generate<OrderOnWire>(source);
    const Bytes bytes = codec::encode(wire);
    const RequestOrder order = codec::decode<RequestOrder>(bytes).value();
    EXPECT_EQ(codec::encode(order), bytes);
    EXPECT_EQ(order.approved.has_value(), std::holds_alternative<extra::Approved>(wire.extra));
    kinds.insert(wire.extra.index());
  }
  EXPECT_EQ(kinds.size(), 3U);
  Bytes unknown = codec::encode(net.order(request, net.account_key(0)));
  unknown.back() = 3;
  EXPECT_EQ(codec::decode<RequestOrder>(unknown).error(), codec::DecodeError::unknown_variant);
}

TEST_F(Groups, only_a_group_order_has_the_json_key_approved) {
  for (const RequestOrder& order : {net.order(request, net.account_key(0)), board.order(request)}) {
    const codec::Json json = codec::to_json(order);
    EXPECT_EQ(json.contains("approved"), order.approved.has_value());
    EXPECT_EQ(json.size(), order.approved ? 5U : 4U);
    EXPECT_EQ(codec::from_json<RequestOrder>(json.dump()), order);
    std::string text;
    codec::write_json(text, order);
    EXPECT_EQ(text, json.dump());
  }
  codec::Schemas schemas("#/");
  static_cast<void>(schemas.of<RequestOrder>());
  EXPECT_EQ(schemas.structs()["RequestOrder"]["required"].dump(), R"(["request","owner","signature","proof"])");
  EXPECT_TRUE(schemas.structs()["RequestOrder"]["properties"].contains("approved"));
}

TEST_F(Groups, a_description_is_found_among_other_payments_and_only_if_it_is_whole) {
  for (std::size_t members = 2; members <= group_size_max; ++members) {
    const testing::TestGroup made(net, 2, members);
    const std::vector<Payment> burns = describe_group(made.group);
    Request described = request;
    auto& payments = std::get<Transfer>(described.operation).payments;
    payments.push_back(burns.front());  // a description that breaks off
    payments.insert(payments.end(), burns.begin(), burns.end());
    payments.push_back({Burn{}, Amount(1), {1, 2, 3}});
    EXPECT_EQ(find_group(described, made.owner), made.group) << members;
    EXPECT_EQ(find_group(described, net.account_key(0).public_key()), std::nullopt);
    EXPECT_TRUE(check_shape(described) && check_apart_from_funds(net.network(), described));
    payments.resize(payments.size() - 2);
    EXPECT_EQ(find_group(described, made.owner), std::nullopt) << members;
  }
  EXPECT_TRUE(described_groups(request).empty());
}

}  // namespace
}  // namespace zef::protocol
