// Another wallet with the shop's keys gives away, closes, shares or rotates the shop's account.
#include "protocol/group.h"
#include "shop/served_accounts.h"
#include "shop/testing/handlers.h"
#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/paying.h"
#include "wallet/testing/wallets.h"

namespace zef::shop {
namespace {

using client::testing::Fault;

class Takeover : public Handlers {
 protected:
  Takeover() {
    create_invoice();
    EXPECT_TRUE(services_.session->wallet->backup(services_.directory / "copy"));
    copy_ = wallet::Wallet::open(services_.directory / "copy", net_.executor, net_.network.network()).value();
    EXPECT_TRUE(copy_->unlock(wallet::testing::test_passphrase()));
    copy_->connect(*quorum_);
  }
  void steal(const protocol::Uid& account) { ASSERT_TRUE(net_.run(copy_->accounts().give(account, thief_))); }
  // A change of owner that no validator has executed.
  protocol::Proof certify_theft() {
    const auto account = net_.account(*quorum_, 0);
    return net_.run(account->certify(protocol::ChangeOwner{thief_})).value();
  }
  codec::Json status() { return ask_shop(get("/v1/accounts")).json()["accounts"][0]["status"]; }
  bool is_ready() { return ask_shop(get("/readyz")).status() == 200; }
  bool is_settled() { return ask_shop(get("/v1/invoices/r")).json()["settled"] == true; }
  double metric(std::string_view name) {
    const Health health = services_.shop->health();
    return std::ranges::find(health.gauges, name, &Gauge::name)->value;
  }

  client::testing::LocalNetwork& net_ = services_.net;
  const protocol::Uid till_ = protocol::Uid::genesis(0);
  const protocol::PublicKey thief_ = net_.key(7).public_key();
  std::unique_ptr<client::QuorumDriver> quorum_ = net_.driver();
  std::unique_ptr<wallet::Wallet> copy_;
};

TEST_F(Takeover, is_noticed_without_any_payment_and_stops_sales_on_that_account_only) {
  steal(till_);
  ASSERT_TRUE(eventually([&] { return !is_ready(); }));
  EXPECT_TRUE(ask_shop(get("/readyz")).page->body.contains("taken account 0"));
  EXPECT_EQ(metric("zef_shop_accounts_lost"), 1);
  const codec::Json account = ask_shop(get("/v1/accounts")).json()["accounts"][0];
  EXPECT_TRUE(account["status"] == "taken" && account["balance"].is_null()) << account;
  EXPECT_EQ(create_invoice().json()["title"], "AccountLost");
  EXPECT_TRUE(ask_shop(get("/v1/invoices/r")).json()["link"].is_null());
  EXPECT_EQ(ask_shop(get("/v1/invoices/r/qr.svg")).status(), 409U);
  EXPECT_EQ(ask_shop(post("/v1/invoices", R"({"reference": "s", "account": "1", "amount": 5})")).status(), 200U);
}

TEST_F(Takeover, withholds_payments_until_the_account_is_given_back) {
  steal(till_);
  customer_pays(4, 50, "r");
  const codec::Json event = newest_event();
  EXPECT_EQ(event["type"], "payment.withheld");
  EXPECT_TRUE(event["data"]["payments"].empty());
  EXPECT_EQ(event["data"]["withheld"]["payments"][0]["memo"], "r");
  EXPECT_EQ(metric("zef_shop_held_transfers"), 1);
  services_.stop();
  services_.start();
  EXPECT_FALSE(is_ready() || is_settled());

  client::AccountDriver thief(*quorum_, {.account = till_, .owner = thief_}, net_.key(7));
  ASSERT_TRUE(net_.run(thief.refresh()));
  ASSERT_TRUE(net_.run(thief.run(protocol::ChangeOwner{net_.key(0).public_key()})));
  ASSERT_TRUE(eventually([&] { return is_settled(); }));
  EXPECT_TRUE(eventually([&] { return events_of("payment.sent").size() == 2; })) << "both changes of owner cost a fee";
  EXPECT_EQ(events_of("invoice.settled").size(), 1U);
  EXPECT_EQ(services_.file->events(0, 100).value().size(), 5U);
  EXPECT_TRUE(is_ready());
}

TEST_F(Takeover, keeps_earlier_payments_from_settling_invoices) {
  customer_pays(4, 30, "r");
  customer_pays(4, 50, "s");
  ASSERT_TRUE(net_.run(wallet::testing::close_for_good(*copy_, *quorum_, till_)));
  for (const auto& [target, body] :
       {std::pair{"/v1/invoices/r/accept", ""},
        {"/v1/invoices/r/assign", R"({"payment": "0:4:1:0"})"},
        {"/v1/invoices", R"({"reference": "s", "account": "0", "amount": 50, "count_earlier": true})"}})
    EXPECT_EQ(ask_shop(post(target, body)).json()["title"], "AccountLost") << target;
  EXPECT_EQ(status(), "closed");
  EXPECT_FALSE(is_settled());
}

TEST_F(Takeover, cannot_be_hidden_by_keeping_its_certificate_back) {
  certify_theft();
  customer_pays(4, 50, "r");
  EXPECT_EQ(newest_event()["type"], "payment.withheld");
}

TEST_F(Takeover, is_noticed_if_only_one_validator_shows_it) {
  ASSERT_TRUE(net_[2].answer(protocol::SubmitProof{certify_theft()}));
  EXPECT_TRUE(eventually([&] { return !is_ready(); }));
}

TEST_F(Takeover, cannot_be_feigned_by_one_validator) {
  net_[0].set_fault(Fault::usurping);
  customer_pays(4, 50, "r");
  EXPECT_TRUE(is_settled());
  EXPECT_EQ(status(), "owned");
  EXPECT_EQ(metric("zef_shop_accounts_lost"), 0);
}

TEST_F(Takeover, is_not_a_rotation_within_the_phrase) {
  ASSERT_TRUE(net_.run(copy_->accounts().rotate(till_)));
  customer_pays(4, 50, "r");
  EXPECT_TRUE(is_settled());
  EXPECT_EQ(status(), "owned");
  EXPECT_EQ(refund("back").status(), 200U);
}

TEST_F(Takeover, is_not_an_adopted_shared_account_whose_refunds_other_members_make) {
  wallet::SharedAccounts accounts(*copy_);
  const protocol::Group group = protocol::make_group({copy_->keys().make_key().value(), thief_}, 1).value();
  const std::vector<wallet::Step> steps = net_.run(accounts.plan_sharing(till_, group)).value();
  for (const wallet::Step& step : steps) ASSERT_TRUE(net_.run(accounts.run(till_, step)));
  customer_pays(4, 50, "r");
  EXPECT_FALSE(is_settled());
  EXPECT_EQ(status(), "taken") << "a thief could have chosen the other member";
  ASSERT_TRUE(net_.run(services_.session->wallet->accounts().adopt(till_)));
  restart_as("shop");
  EXPECT_TRUE(eventually([&] { return is_settled(); }));
  EXPECT_EQ(status(), "shared");
  EXPECT_EQ(refund("own", R"({"amount": 20})").status(), 200U) << "the wallet's key reaches the threshold";

  protocol::Payment rest{protocol::Account{protocol::Uid::genesis(4)}, protocol::Amount(30), {}};
  const std::string memo = refund_memo("r");
  rest.memo.assign(memo.begin(), memo.end());
  ASSERT_TRUE(net_.run(wallet::testing::transfer(*copy_, till_, {rest})));
  EXPECT_TRUE(eventually([&] { return ask_shop(get("/v1/invoices/r")).json()["refunded"] == "50"; }));
}

TEST_F(Takeover, is_a_group_that_outvotes_the_wallet_and_stays_one_after_it_was_ignored) {
  wallet::SharedAccounts accounts(*copy_);
  const protocol::Group group =
      protocol::make_group({copy_->keys().make_key().value(), thief_, net_.key(6).public_key()}, 2).value();
  const std::vector<wallet::Step> steps = net_.run(accounts.plan_sharing(till_, group)).value();
  for (const wallet::Step& step : steps) ASSERT_TRUE(net_.run(accounts.run(till_, step)));
  customer_pays(4, 50, "r");
  restart_as("shop");
  EXPECT_EQ(events_of("payment.withheld").size(), 1U);
  EXPECT_EQ(status(), "taken");
  EXPECT_FALSE(is_ready() || is_settled());
  for (const auto& ignored : {std::set{till_}, std::set<protocol::Uid>()}) {
    services_.stop();
    services_.start({"shop"}, ignored);
    EXPECT_EQ(create_invoice().status(), 404U);
  }
}

TEST_F(Takeover, ends_for_the_shop_when_the_account_is_ignored) {
  steal(till_);
  ASSERT_TRUE(eventually([&] { return !is_ready(); }));
  for (const auto& ignored : {std::set{till_}, std::set<protocol::Uid>()}) {
    services_.stop();
    services_.start({"shop"}, ignored);
    EXPECT_TRUE(eventually([&] { return is_ready(); }));
    EXPECT_EQ(create_invoice().status(), 404U);
    EXPECT_TRUE(ask_shop(get("/v1/invoices/r")).json()["link"].is_null());
  }
}

TEST_F(Takeover, of_the_faucets_account_makes_the_faucet_unready) {
  steal(protocol::Uid::genesis(1));
  services_.stop();
  services_.start();
  EXPECT_TRUE(services_.faucet->health().obstacle.contains("taken"));
}

TEST_F(Takeover, is_not_an_account_that_a_copy_opened_whose_payments_count_without_a_restart) {
  const protocol::Uid child = net_.run(copy_->accounts().open_account(till_, protocol::Amount(0))).value().uid;
  ASSERT_TRUE(net_.run(services_.session->wallet->accounts().sync(till_)));
  const codec::Json invoice{{"reference", "s"}, {"account", child.text()}, {"amount", 50}};
  ASSERT_EQ(ask_shop(post("/v1/invoices", invoice.dump())).status(), 200U);
  ASSERT_TRUE(
      net_.run(wallet::testing::transfer(*copy_, till_, {{protocol::Account{child}, protocol::Amount(50), {'s'}}})));
  EXPECT_TRUE(eventually([&] { return ask_shop(get("/v1/invoices/s")).json()["settled"] == true; }));
}

TEST(LossMessage, names_every_lost_account_and_the_wallet_to_serve_after_a_rekey) {
  using protocol::Uid;
  std::map<Uid, Custody> accounts{{Uid::genesis(1), Custody::owned}};
  EXPECT_EQ(loss_message(accounts), "");
  accounts.insert({{Uid::genesis(2), Custody::taken}, {Uid::genesis(3), Custody::closed}});
  EXPECT_TRUE(loss_message(accounts).starts_with("another wallet has taken account 2, closed account 3, so"));
  EXPECT_TRUE(loss_message(accounts).contains("serve the wallet that has the new phrase"));
  for (std::uint64_t index = 10; index < 50; ++index) accounts[Uid::genesis(index)] = Custody::taken;
  EXPECT_TRUE(loss_message(accounts).contains(" and 10 more"));
}

}  // namespace
}  // namespace zef::shop
