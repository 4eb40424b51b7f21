#include "protocol/directory.h"

#include <gtest/gtest.h>

#include "protocol/testing/fixture.h"

namespace zef::protocol {
namespace {

struct DirectoryRules : ::testing::Test {
  testing::TestNetwork net;
  Network client{net.genesis()};
  Contacts known;

  SignedContact contact_of(const crypto::SigningKey& key, std::uint64_t issued_ms, std::string address = "host:1") {
    const ValidatorContact contact{key.public_key(), issued_ms, std::move(address), "https://host"};
    return {contact, net.sign(contact, key)};
  }
  // Returns the lie, if any.
  std::string show(Contacts contacts) {
    const auto learnt =
        learn_directory(client, known, {net.id(), net.network().epochs->decisions(), std::move(contacts)});
    return learnt ? "" : learnt.error();
  }
};

TEST_F(DirectoryRules, keeps_the_newest_contact_of_each_member_in_any_order) {
  const SignedContact earlier = contact_of(net.validator_key(0), 1),
                      later = contact_of(net.validator_key(0), 2, "host:2");
  for (const SignedContact& one : {earlier, later, earlier}) EXPECT_EQ(show({one}), "");
  EXPECT_EQ(known, Contacts{later});
  EXPECT_EQ(show({contact_of(testing::test_key(77), 3)}), "");
  EXPECT_EQ(known, Contacts{later});
}

TEST_F(DirectoryRules, refuses_a_changed_or_malformed_contact_and_keeps_none_of_that_directory) {
  SignedContact changed = contact_of(net.validator_key(0), 1);
  changed.contact.gateway = "https://other";
  for (const SignedContact& bad : {changed, contact_of(net.validator_key(0), 1, std::string(301, 'a')),
                                   contact_of(net.validator_key(0), 1, "\xef\xbb\xbfhost:1")}) {
    EXPECT_EQ(show({contact_of(net.validator_key(1), 1), bad}), "has a contact that its validator has not signed");
    EXPECT_TRUE(known.empty());
  }
}

TEST_F(DirectoryRules, a_replaced_key_keeps_its_contact_for_one_epoch) {
  const SignedContact outgoing = contact_of(net.validator_key(0), 1);
  net.begin_epoch({0});
  const SignedContact newcomer = contact_of(net.validator_key(0, Epoch(1)), 1);
  EXPECT_EQ(show({outgoing, newcomer}), "");
  EXPECT_EQ(known.size(), 2U);
  net.begin_epoch();
  EXPECT_EQ(show({outgoing}), "");
  EXPECT_EQ(known, Contacts{newcomer});
}

TEST_F(DirectoryRules, refuses_another_network_and_an_epoch_without_a_quorum) {
  EXPECT_TRUE(learn_directory(client, known, {}).error().starts_with("belongs to network 0000"));
  Adoption adoption = net.next_epoch({0});
  adoption.votes.resize(2);
  EXPECT_EQ(learn_directory(client, known, {net.id(), {adoption}, {}}).error(),
            "has an epoch 1 that the committee has not adopted");
  EXPECT_EQ(client.newest().epoch, first_epoch);
}

TEST_F(DirectoryRules, a_chain_that_retired_keys_have_forged_does_not_reach_a_later_id) {
  const Network deceived(net.genesis());
  ASSERT_TRUE(learn(deceived, net.next_epoch({1})));
  net.begin_epoch({0});
  const PinnedId id = PinnedId::parse(PinnedId::of_newest(net.network()).text()).value();
  EXPECT_FALSE(id.is_reached_by(deceived));
  EXPECT_FALSE(id.is_reached_by(client));
  net.begin_epoch();
  EXPECT_EQ(show({}), "");
  EXPECT_TRUE(id.is_reached_by(client));
}

TEST_F(DirectoryRules, an_id_is_whole_or_refused) {
  const std::string id = net.id().hex();
  EXPECT_EQ(PinnedId::of_newest(client).text(), id);
  EXPECT_EQ(PinnedId::parse(" " + id + "\n").value().text(), id);
  for (const std::string& text : {std::string(), id.substr(1), id + ":", id + ":" + id.substr(1), id + ":" + id + ":"})
    EXPECT_EQ(PinnedId::parse(text).error().kind, ErrorKind::invalid_input) << text;
}

}  // namespace
}  // namespace zef::protocol
