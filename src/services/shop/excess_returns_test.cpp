// A running shop sends excess back.
#include <fmt/format.h>

#include "shop/excess_returns.h"
#include "shop/testing/handlers.h"
#include "wallet/testing/paying.h"
#include "wallet/testing/wallets.h"

namespace zef::shop {
namespace {

class ReturnedExcess : public Handlers {
 protected:
  ReturnedExcess() {
    // Each round trip then takes one turn.
    for (std::size_t i = 0; i < 4; ++i) services_.net[i].set_delays([] { return std::chrono::milliseconds(10); });
    restart();
    bill("r");
  }
  void restart() {
    services_.stop();
    services_.start({token_});
  }
  void bill(const std::string& reference) {
    const codec::Json invoice{{"reference", reference}, {"account", "0"}, {"amount", 5000}, {"count_earlier", true}};
    ASSERT_EQ(ask_shop(post("/v1/invoices", invoice.dump())).status(), 200U);
  }
  std::int64_t balance(std::uint64_t account) {
    return static_cast<std::int64_t>(
        services_.net.run(customers_->query_account(protocol::Uid::genesis(account))).value().balance);
  }
  std::string totals(const std::string& reference = "r") {
    const codec::Json json = ask_shop(get("/v1/invoices/" + reference)).json();
    std::string text = json["status"];
    for (const char* key : {"paid", "refunded", "overpaid"}) text += " " + json[key].get<std::string>();
    return text;
  }
  // Until the invoice has received this much, and all of its excess is on the ledger or in `overpaid`.
  bool comes_to_rest(protocol::Balance paid, const std::string& reference = "r") {
    return eventually([&] {
      const Invoice invoice = services_.file->invoice(reference).value();
      return invoice.paid == paid && invoice.excess.owed.empty();
    });
  }
  bool owes(const std::string& reference) { return !services_.file->invoice(reference).value().excess.owed.empty(); }
  // Has two customers pay a new invoice, and runs the shop for `turns` after it has counted both. Returns whether
  // the excess was still owed then.
  bool pay_twice(const std::string& reference, int turns) {
    bill(reference);
    back_up();
    customer_sends(4, 5000, reference);
    customer_sends(5, 5000, reference);
    EXPECT_TRUE(eventually([&] { return services_.file->invoice(reference).value().paid == 10'000; }));
    for (int i = 0; i < turns; ++i) services_.turn();
    return owes(reference);
  }

  const std::int64_t start_ = balance(0);
};

TEST_F(ReturnedExcess, reaches_the_second_payer_less_the_fee_and_needs_no_token) {
  token_ = "other";
  restart();
  customer_pays(4, 5000, "r");
  customer_pays(5, 5000, "r");
  const std::int64_t paid = balance(5);
  EXPECT_EQ(totals(), "settled 10000 5000 0");
  ASSERT_TRUE(comes_to_rest(10'000));
  EXPECT_EQ(balance(0), start_ + 5000);
  const auto smallest = smallest_return(*services_.session, services_.file->payment("0:5:0:0").value());
  const auto fee = smallest.value().value() - protocol::testing::test_fees.min_credit.value();
  EXPECT_EQ(balance(5), paid + 5000 - static_cast<std::int64_t>(fee));
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["payments"][0]["refunded"], "5000");
  EXPECT_EQ(totals(), "settled 10000 5000 0");
}

TEST_F(ReturnedExcess, goes_back_once_with_a_kill_or_a_restore_at_each_step) {
  std::int64_t sales = 0;
  for (const bool restores : {false, true}) {
    bool interrupted = true;
    for (int turns = 0; interrupted; ++turns) {
      ASSERT_LT(turns, 200);
      const std::string reference = fmt::format("sale{}", ++sales);
      interrupted = pay_twice(reference, turns);
      EXPECT_TRUE(interrupted || turns > 3) << "the return has several round trips";
      restores ? restore({token_}) : restart();
      ASSERT_TRUE(comes_to_rest(10'000, reference));
      ASSERT_EQ(totals(reference), "settled 10000 5000 0");
      ASSERT_EQ(balance(0), start_ + 5000 * sales) << restores << " " << turns;
    }
  }
}

TEST_F(ReturnedExcess, does_not_go_to_the_first_payer_too_if_a_restored_shop_counts_that_one_last) {
  back_up();
  customer_pays(4, 5000, "r");
  customer_pays(5, 5000, "r");
  ASSERT_TRUE(comes_to_rest(10'000));
  const protocol::Uid till = protocol::Uid::genesis(0);
  const client::Arrival second{till,
                               {.sender = protocol::Uid::genesis(5), .amount = protocol::Amount(5000)},
                               {{protocol::Account{till}, protocol::Amount(5000), {'r'}}}};
  ASSERT_TRUE(ShopFile::open(services_.directory / "backup.shop", services_.session->network.id)
                  .value()
                  ->add({second}, "", services_.session->loop.wall_now()));
  restore({token_});
  ASSERT_TRUE(comes_to_rest(10'000));
  EXPECT_EQ(totals(), "settled 10000 5000 0");
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

TEST_F(ReturnedExcess, never_follows_a_refund_of_it_that_a_copy_makes_at_any_step) {
  wallet::testing::Person copy(services_.net, services_.directory / "copy", 0, 1);
  bool was_first = true;
  for (int turns = 0; was_first; ++turns) {
    ASSERT_LT(turns, 200);
    const std::string reference = fmt::format("sale{}", turns), memo = refund_memo(reference);
    pay_twice(reference, turns);
    protocol::Payment back{protocol::Account{protocol::Uid::genesis(5)}, protocol::Amount(5000), {}};
    back.memo.assign(memo.begin(), memo.end());
    const auto refunded =
        services_.net.run(wallet::testing::transfer(copy.wallet(), protocol::Uid::genesis(0), {back}));
    ASSERT_TRUE(refunded) << refunded.error().message;
    ASSERT_TRUE(comes_to_rest(10'000, reference));
    EXPECT_EQ(operations_of_the_shop(), refunded->request.sequence_number.value() + 1) << turns;
    was_first = services_.file->invoice(reference).value().excess.sent == 0;
  }
}

TEST_F(ReturnedExcess, stays_in_overpaid_below_the_fee) {
  customer_pays(4, 5010, "r");
  EXPECT_EQ(totals(), "settled 5010 0 10");
  EXPECT_EQ(refund("k", R"({"amount": 10})").status(), 200U);
  EXPECT_EQ(totals(), "settled 5010 10 0");
}

TEST_F(ReturnedExcess, stays_in_overpaid_if_the_payer_has_a_new_owner_and_is_refunded_once) {
  back_up();
  services_.stop();
  customer_sends(4, 8000, "r");
  const auto customer = services_.net.account(*customers_, 4);
  ASSERT_TRUE(services_.net.run(customer->refresh()));
  ASSERT_TRUE(services_.net.run(customer->run(protocol::ChangeOwner{services_.net.key(6).public_key()})));
  services_.start({token_});
  ASSERT_TRUE(comes_to_rest(8000));
  EXPECT_EQ(totals(), "settled 8000 0 3000");
  EXPECT_EQ(refund("k", R"({"amount": 3000, "to": "6"})").status(), 200U);
  restore({token_});
  ASSERT_TRUE(comes_to_rest(8000));
  EXPECT_EQ(totals(), "settled 8000 3000 0");
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

TEST_F(ReturnedExcess, stays_in_overpaid_if_the_payer_is_locked_into_a_swap) {
  services_.stop();
  customer_sends(4, 8000, "r");
  wallet::testing::Person customer(services_.net, services_.directory / "customer", 4, 1);
  const protocol::Uid payer = protocol::Uid::genesis(4);
  ASSERT_TRUE(services_.net.run(customer->accounts().sync(payer)));
  const auto swap = services_.net.run(customer->instances().propose_swap(payer, {payer, protocol::Uid::genesis(6)}));
  ASSERT_TRUE(services_.net.run(customer->instances().accept(swap.value(), payer)));
  services_.start({token_});
  ASSERT_TRUE(comes_to_rest(8000));
  EXPECT_EQ(totals(), "settled 8000 0 3000");
  EXPECT_EQ(operations_of_the_shop(), 0U);
}

TEST_F(ReturnedExcess, stays_in_overpaid_if_the_account_was_emptied) {
  wallet::testing::Person copy(services_.net, services_.directory / "copy", 0, 1);
  services_.stop();
  customer_sends(4, 8000, "r");
  const auto most = protocol::Amount(static_cast<std::uint64_t>(balance(0) - 1000));
  ASSERT_TRUE(services_.net.run(wallet::testing::transfer(copy.wallet(), protocol::Uid::genesis(0),
                                                          {{protocol::Account{protocol::Uid::genesis(6)}, most, {}}})));
  services_.start({token_});
  ASSERT_TRUE(comes_to_rest(8000));
  EXPECT_EQ(totals(), "settled 8000 0 3000");
}

TEST_F(ReturnedExcess, waits_out_an_outage) {
  ASSERT_TRUE(pay_twice("s", 0));
  set_network_offline(true);
  EXPECT_EQ(ask_shop(post("/v1/invoices/s/refunds", ""), {{"idempotency-key", "k"}}).status(), 503U);
  EXPECT_EQ(totals("s"), "settled 10000 5000 0");
  set_network_offline(false);
  ASSERT_TRUE(comes_to_rest(10'000, "s"));
  EXPECT_EQ(balance(0), start_ + 5000);
}

TEST_F(ReturnedExcess, precedes_a_refund_of_the_rest_which_goes_to_the_first_payer) {
  ASSERT_TRUE(pay_twice("s", 0));
  const codec::Json refunded = ask_shop(post("/v1/invoices/s/refunds", ""), {{"idempotency-key", "k"}}).json();
  EXPECT_EQ(refunded["to"], "4") << refunded;
  EXPECT_EQ(refunded["amount"], "5000");
  EXPECT_EQ(refunded["sequence_number"], "1");
  EXPECT_EQ(totals("s"), "settled 10000 10000 0");
}

TEST_F(ReturnedExcess, lets_the_refund_of_another_invoice_pass) {
  customer_pays(4, 5000, "r");
  bill("s");
  const protocol::Payment one{protocol::Account{protocol::Uid::genesis(0)}, protocol::Amount(5000), {'s'}};
  ASSERT_TRUE(services_.net.run(services_.net.account(*customers_, 5)->transfer({one, one, one, one, one})));
  ASSERT_TRUE(eventually([&] { return owes("s"); }));
  EXPECT_EQ(refund("k").status(), 200U);
  EXPECT_TRUE(owes("s"));
  ASSERT_TRUE(comes_to_rest(25'000, "s"));
  EXPECT_EQ(totals("s"), "settled 25000 20000 0");
}

TEST_F(ReturnedExcess, lets_the_refund_of_another_invoice_pass_while_its_own_refund_waits) {
  customer_pays(4, 5000, "r");
  bill("s");
  const protocol::Payment one{protocol::Account{protocol::Uid::genesis(0)}, protocol::Amount(5000), {'s'}};
  ASSERT_TRUE(services_.net.run(services_.net.account(*customers_, 5)->transfer(std::vector(8, one))));
  ASSERT_TRUE(eventually([&] { return owes("s"); }));
  auto request = post("/v1/invoices/s/refunds", "");
  request.headers = {{"authorization", "Bearer " + testing::Services::secret_of(token_)}, {"idempotency-key", "own"}};
  const auto waiting = rest::testing::dispatch(services_.shop->router(), std::move(request));
  EXPECT_EQ(refund("k").status(), 200U);
  EXPECT_TRUE(owes("s"));
  ASSERT_TRUE(eventually([&] { return static_cast<bool>(waiting->page); }));
  EXPECT_EQ(waiting->status(), 200U);
  EXPECT_EQ(totals("s"), "settled 40000 40000 0");
}

TEST_F(ReturnedExcess, is_a_payment_after_a_refund_has_cancelled_the_invoice) {
  customer_pays(4, 2000, "r");
  EXPECT_EQ(refund("k", R"({"amount": 500})").status(), 200U);
  EXPECT_EQ(totals(), "cancelled 2000 500 0");
  customer_pays(4, 3000, "r");
  ASSERT_TRUE(comes_to_rest(5000));
  EXPECT_EQ(totals(), "cancelled 5000 3500 0");
  EXPECT_EQ(operations_of_the_shop(), 2U);
  EXPECT_EQ(ask_shop(post("/v1/invoices/r/accept", "")).json()["status"], "settled");
}

TEST_F(ReturnedExcess, is_not_returned_again_with_an_unmatched_payment) {
  back_up();
  bill("lost");
  customer_pays(4, 8000, "lost");
  ASSERT_TRUE(comes_to_rest(8000, "lost"));
  restore({token_});
  ASSERT_TRUE(eventually([&] { return !services_.file->unmatched({}).value().empty(); }));
  EXPECT_EQ(ask_shop(get("/v1/unmatched-payments")).json()["payments"][0]["refunded"], "3000");
  EXPECT_EQ(ask_shop(post("/v1/unmatched-payments/0:4:0:0/return", ""), {{"idempotency-key", "k"}}).json()["amount"],
            "5000");
}

}  // namespace
}  // namespace zef::shop
