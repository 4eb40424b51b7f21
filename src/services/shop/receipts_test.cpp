// Results at the certificate: the receipts of customers, and the shop's own early responses.
#include "client/receipt.h"
#include "shop/testing/handlers.h"

namespace zef::shop {
namespace {

class Receipts : public Handlers {
 protected:
  // Of a payment for the invoice, which its payer never executes.
  std::string withheld_receipt(std::size_t customer, std::uint64_t recipient = 0) {
    const auto account = services_.net.account(*customers_, customer);
    const protocol::Payment payment{protocol::Account{protocol::Uid::genesis(recipient)}, protocol::Amount(50), {'r'}};
    return client::write_receipt(customers_->network(),
                                 services_.net.run(account->certify(protocol::Transfer{{payment}})).value(),
                                 protocol::SequenceNumber(0));
  }
  unsigned submit(const std::string& receipt) { return ask_shop(post("/v1/receipts", receipt)).status(); }
  codec::Json paid() { return ask_shop(get("/v1/invoices/r")).json()["paid"]; }
};

TEST_F(Receipts, count_once_and_deliver_the_money) {
  create_invoice();
  const std::string receipt = withheld_receipt(4);
  EXPECT_EQ(submit(receipt), 200U);
  EXPECT_EQ(paid(), "50");
  EXPECT_TRUE(services_.net.run(customers_->query_account(protocol::Uid::genesis(0)))->balance == 1'000'050);
  customer_pays(5, 70, "another");
  EXPECT_EQ(submit(receipt), 200U);
  EXPECT_EQ(paid(), "50");
  EXPECT_EQ(services_.file->events(0, 100)->size(), 3U) << "two payments and one settlement";
}

TEST_F(Receipts, are_refused_if_forged_or_for_another_shop) {
  create_invoice();
  std::string forged = withheld_receipt(4);
  forged.replace(forged.find("3200000000000000"), 2, "33");
  for (const std::string& receipt : {forged, withheld_receipt(5, 6), std::string("{}")})
    EXPECT_EQ(submit(receipt), 422U);
  EXPECT_EQ(paid(), "0");
}

TEST_F(Receipts, teach_the_shop_no_epoch) {
  create_invoice();
  codec::Json receipt = codec::Json::parse(withheld_receipt(4));
  receipt["format"] = "zefchain-receipt-2";
  receipt["epochs"] = to_hex(codec::encode(std::vector{services_.net.change({3})}));
  EXPECT_EQ(submit(receipt.dump()), 200U) << "its proof is of the first epoch";
  EXPECT_EQ(services_.session->quorum->network().newest().epoch, protocol::first_epoch);
}

TEST_F(Receipts, come_with_an_early_response) {
  const auto pay_early = [this] {
    return ask_shop(post("/v1/payments", R"({"from": "0", "to": "3", "amount": 10, "wait": "certificate"})"),
                    {{"idempotency-key", "k"}})
        .json();
  };
  const codec::Json first = pay_early();
  EXPECT_EQ(first["status"], "final");
  EXPECT_TRUE(client::check_receipt(customers_->network(), first["receipt"].get<std::string>()));
  EXPECT_TRUE(eventually([&] { return pay_early()["status"] == "done"; }));
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

}  // namespace
}  // namespace zef::shop
