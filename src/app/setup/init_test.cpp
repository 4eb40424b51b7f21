// The guards that keep a key from voting twice.
#include "setup/init.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "cli/program.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "protocol/testing/fixture.h"
#include "setup/epoch_votes.h"
#include "setup/interim_validator.h"
#include "setup/join.h"
#include "terminal/command.h"

namespace zef::setup {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

template <class T>
std::string refusal_of(const Result<T>& result) {
  return !result && result.error().kind == ErrorKind::refused ? result.error().message : "no refusal";
}

struct NewValidator : ::testing::Test {
  void SetUp() override {
    cli::add_commands(program);
    descriptor = init().value().descriptor;
    genesis.validators[0].public_key = descriptor.public_key;
    genesis.accounts[0].owner = descriptor.reward_key;
  }
  ValidatorDirectory open(const std::string& name = "alpha") {
    fs::create_directory(root / name);
    return ValidatorDirectory::open(root / name, program.app).value();
  }
  Result<InitResult> init(const std::string& name = "alpha") { return init_validator(open(name), request); }
  Result<JoinResult> join() {
    client::NetworkFile addresses{protocol::network_id_of(genesis), {}};
    for (std::uint16_t i = 0; i < 4; ++i)
      addresses.validators.push_back(
          {protocol::ValidatorIndex(i), genesis.validators[i].name, fmt::format("127.0.0.1:700{}", i)});
    fs::remove(root / "genesis.json");
    ZEF_TRY(client::write_genesis(root / "genesis.json", genesis));
    ZEF_TRY(client::write_network_file(root / "network.json", addresses));
    return join_network(open(), {.genesis = root / "genesis.json"});
  }

  zef::testing::TempDirectory root;
  const std::string store = root / "alpha/store";
  terminal::Program program;
  InitRequest request{.name = "alpha", .address = "127.0.0.1:7000", .accept_rollback_risk = true, .workers = 1};
  reconfig::ValidatorDescriptor descriptor;
  protocol::Genesis genesis = protocol::testing::TestNetwork().genesis();
};

TEST_F(NewValidator, repeating_init_and_join_keeps_the_key_and_the_store) {
  const std::string id = open().setting("store-id");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(init().value().generated_key, "");
    EXPECT_EQ(join().value().validator.public_key, descriptor.public_key);
    EXPECT_EQ(open().setting("store-id"), id);
  }
}

TEST_F(NewValidator, an_existing_key_gets_an_empty_store_only_if_it_is_declared_unused) {
  request.key = {.key = root / "alpha/validator.key", .passphrase = {.file = root / "alpha.passphrase"}};
  EXPECT_THAT(refusal_of(init("beta")), HasSubstr("would vote twice"));
  EXPECT_FALSE(fs::exists(root / "beta/zef.toml"));
  request.key_is_unused = true;
  EXPECT_TRUE(init("beta"));
}

TEST_F(NewValidator, an_existing_key_must_be_declared_unused_for_an_initialised_store_without_votes) {
  ASSERT_TRUE(join());
  request.store = "file://" + store;
  request.key = {.key = root / "alpha/validator.key", .passphrase = {.file = root / "alpha.passphrase"}};
  EXPECT_THAT(refusal_of(init("beta")), HasSubstr("would vote twice"));
}

TEST_F(NewValidator, gets_no_key_without_an_anchor_on_another_device) {
  request.accept_rollback_risk = false;
  EXPECT_THAT(refusal_of(init("beta")), HasSubstr("no external anchor"));
  request.anchor = "file://" + (root / "anchor");
  EXPECT_THAT(refusal_of(init("beta")), HasSubstr("own device"));
  EXPECT_FALSE(fs::exists(root / "beta/validator.key"));
}

TEST_F(NewValidator, does_not_join_once_its_waiver_is_withdrawn) {
  std::string text = open().file().text;
  const std::string waiver = "accept-rollback-risk = true\n";
  ASSERT_TRUE(open().write(text.erase(text.find(waiver), waiver.size())));
  EXPECT_THAT(refusal_of(join()), HasSubstr("no external anchor"));
}

TEST_F(NewValidator, a_claimed_store_gets_no_second_key) {
  request.store = "file://" + store;
  EXPECT_THAT(refusal_of(init("beta")), HasSubstr("belongs to a validator already"));
  EXPECT_FALSE(fs::exists(root / "beta/validator.key"));
  fs::remove(root / "alpha/validator.key");
  EXPECT_THAT(refusal_of(init()), HasSubstr("restore the key"));
}

TEST_F(NewValidator, a_lost_store_is_never_replaced) {
  ASSERT_TRUE(join());
  fs::remove_all(store);
  request.key_is_unused = true;
  EXPECT_NE(refusal_of(join()), "no refusal");
  EXPECT_NE(refusal_of(init()), "no refusal");
  fs::remove(root / "alpha/zef.toml");
  EXPECT_THAT(refusal_of(init()), HasSubstr("needs a new key"));
}

TEST_F(NewValidator, a_backup_from_before_the_join_cannot_join_again) {
  fs::copy(store, root / "backup", fs::copy_options::recursive);
  ASSERT_TRUE(join());
  fs::remove_all(store);
  fs::rename(root / "backup", store);
  EXPECT_THAT(refusal_of(join()), HasSubstr("lacks its votes"));
}

TEST_F(NewValidator, approves_one_epoch_per_round_and_adopts_none_without_a_quorum) {
  ASSERT_TRUE(join());
  VoterFlags voter;
  voter.genesis = root / "genesis.json";
  voter.network = root / "network.json";
  voter.store = "file://" + store;
  voter.key = {.key = root / "alpha/validator.key", .passphrase = {.file = root / "alpha.passphrase"}};
  reconfig::EpochProposal unsafe{.next = Ballots::open(voter)->now()};
  EXPECT_THAT(refusal_of(Ballots::open(voter)->approve(unsafe)), HasSubstr("no external anchor"));
  voter.accept_rollback_risk = true;
  EXPECT_THAT(refusal_of(Ballots::open(voter)->approve(unsafe)), HasSubstr("no store id is pinned"));
  voter.guard.id = open().setting("store-id");
  const Ballots ballots = Ballots::open(voter).value();
  reconfig::EpochProposal first{.network = ballots.network.id, .next = ballots.now()}, rival = first;
  rival.next.seats[1].address = "127.0.0.1:7100";
  ASSERT_TRUE(ballots.approve(first));
  EXPECT_EQ(first.approved.size(), 1U);
  EXPECT_NE(refusal_of(ballots.approve(rival)), "no refusal");
  EXPECT_TRUE(rival.approved.empty());
  EXPECT_THAT(refusal_of(ballots.adopt(first)), HasSubstr("a quorum must approve"));
}

TEST_F(NewValidator, joins_one_network_and_only_with_its_own_reward_key) {
  std::swap(genesis.accounts[0], genesis.accounts[7]);
  EXPECT_THAT(refusal_of(join()), HasSubstr("does not own"));
  std::swap(genesis.accounts[0], genesis.accounts[7]);
  ASSERT_TRUE(join());
  genesis.network_name = "other";
  EXPECT_THAT(refusal_of(join()), HasSubstr("another network"));
}

TEST_F(NewValidator, a_recovery_inherits_what_the_validator_table_lacks) {
  using Flags = std::map<std::string, std::string>;
  const auto inherited = [&](const std::string& text, const std::string& address) {
    EXPECT_TRUE(open().write(text));
    return inherited_flags(open(), "old:1", address);
  };
  const std::string pem = "certificate = '/c'\ncertificate-key = '/k'\n", tls = "tls-listen = 'h:2'\n";
  EXPECT_EQ(inherited("[balancer]\n" + tls + pem, "tls://a:2"),
            (Flags{{"tls-listen", "h:2"}, {"certificate", "/c"}, {"certificate-key", "/k"}}));
  EXPECT_EQ(inherited(tls + "[balancer]\n" + pem, "tls://a:2"),
            (Flags{{"certificate", "/c"}, {"certificate-key", "/k"}}));
  EXPECT_EQ(inherited("[validator]\n" + tls + pem + "[balancer]\nlisten = 'h:3'\n" + tls + pem, "tls://a:2"), Flags());
  EXPECT_EQ(inherited("[gateway]\nlisten = 'h:2'\n" + pem, "https://a"),
            (Flags{{"http-listen", "h:2"}, {"https", "true"}, {"certificate", "/c"}, {"certificate-key", "/k"}}));
  EXPECT_EQ(inherited("[validator]\nlisten = '0.0.0.0:1'\n[balancer]\nlisten = 'h:3'", "a:2"),
            (Flags{{"listen", "h:3"}}));
  EXPECT_EQ(inherited("[validator]\nlisten = 'h:4'\n[balancer]\nlisten = 'h:3'", "a:2"), Flags());
  EXPECT_EQ(inherited("[validator]\n[balancer]\nlisten = '0.0.0.0:1'", "a:2"), (Flags{{"listen", "0.0.0.0:2"}}));
  EXPECT_EQ(
      inherited("[worker]\ngenesis = '/g'\npin-refusal-file = '/p'\nstore = 'file:///old'\nlisten = 'h:5'", "a:2"),
      (Flags{{"genesis", "/g"}, {"pin-refusal-file", "/p"}}));
}

}  // namespace
}  // namespace zef::setup
