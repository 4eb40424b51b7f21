#include "worker/state/contact_keeper.h"

#include <gtest/gtest.h>

#include "ledger/reports.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;

struct WorkerContacts : ::testing::Test {
  protocol::testing::TestNetwork net;
  testing::TestValidator validator{net, {"w0"}};

  WorkerContacts() { validator.start_all(); }
  SignedContact contact_of(const crypto::SigningKey& key, std::uint64_t issued_ms) {
    const ValidatorContact contact{key.public_key(), issued_ms, "host:1", ""};
    return {contact, net.sign(contact, key)};
  }
  Contacts show(Contacts shown = {}) {
    return std::get<KnownContacts>(validator.ask(QueryContacts{std::move(shown)})).contacts;
  }
  store::Tag stored_version() { return validator.bucket()->get(ledger::contacts_key, {}).value().value().tag; }
};

TEST_F(WorkerContacts, survive_a_crash_and_only_news_cause_a_write) {
  const Contacts contacts{contact_of(net.validator_key(0), 2)};
  EXPECT_EQ(show(contacts), contacts);
  const store::Tag version = stored_version();
  validator.start("w0");
  EXPECT_EQ(show(), contacts);
  EXPECT_EQ(show({contact_of(net.validator_key(0), 1), contact_of(protocol::testing::test_key(77), 3)}), contacts);
  EXPECT_EQ(stored_version(), version);
}

TEST_F(WorkerContacts, a_forged_one_is_refused) {
  SignedContact forged = contact_of(net.validator_key(0), 1);
  forged.contact.address = "other:1";
  EXPECT_EQ(std::get<Refused>(validator.ask(QueryContacts{{forged}})).why, Refusal(InvalidSignature{}));
  EXPECT_TRUE(show().empty());
}

TEST_F(WorkerContacts, a_member_causes_a_bounded_number_of_writes) {
  for (std::uint64_t i = 1; i <= ContactKeeper::changes_max; ++i) (void)show({contact_of(net.validator_key(0), i)});
  const SignedContact next = contact_of(net.validator_key(0), 1000);
  EXPECT_EQ(show({next}).at(0).contact.issued_ms, ContactKeeper::changes_max);
  EXPECT_EQ(show({contact_of(net.validator_key(1), 1)}).size(), 2U);
  validator.executor().advance(ContactKeeper::change_period);
  EXPECT_EQ(std::ranges::count(show({next}), next), 1);
}

TEST_F(WorkerContacts, only_a_clients_query_counts_as_activity) {
  (void)show({contact_of(net.validator_key(0), 1)});
  EXPECT_EQ(validator.find("w0")->ticks().client_queries, 0U);
  (void)show();
  EXPECT_EQ(validator.find("w0")->ticks().client_queries, 1U);
}

}  // namespace
}  // namespace zef::worker
