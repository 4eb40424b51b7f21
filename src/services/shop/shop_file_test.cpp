#include "shop/shop_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/temp_folder.h"
#include "codec/json.h"
#include "files/files.h"

namespace zef::shop {
namespace {

using codec::Json;
using protocol::Amount;
using protocol::SequenceNumber;
using protocol::Uid;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

client::Arrival payment(const Uid& account, std::uint64_t sender, std::uint64_t number, std::uint64_t amount,
                        std::string_view memo = {}) {
  protocol::Payment paid{.recipient = protocol::Account{account}, .amount = Amount(amount), .memo = {}};
  for (const char c : memo) paid.memo.push_back(static_cast<std::uint8_t>(c));
  return {
      .account = account,
      .credit = {.sender = Uid::genesis(sender), .sequence_number = SequenceNumber(number), .amount = Amount(amount)},
      .payments = {paid}};
}

class ShopFileTest : public ::testing::Test {
 protected:
  void SetUp() override { open(); }
  void open() {
    file_.reset();
    auto opened = ShopFile::open(folder_ / "w.shop");
    ASSERT_TRUE(opened) << opened.error().message;
    file_ = std::move(*opened);
  }
  bool add(const std::vector<client::Arrival>& arrivals, const std::string& state = "s") {
    const auto added = file_->add(arrivals, state, WallTime(std::chrono::seconds(1'700'000'000)));
    EXPECT_TRUE(added) << added.error().message;
    return added.value_or(false);
  }
  std::vector<std::uint64_t> ids(std::uint64_t after) {
    std::vector<std::uint64_t> found;
    for (const ShopEvent& event : file_->events(after, 100).value()) found.push_back(event.id);
    return found;
  }

  zef::testing::TempFolder folder_;
  std::unique_ptr<ShopFile> file_;
  const Uid till_ = Uid::genesis(3);
};

TEST_F(ShopFileTest, a_payment_is_one_event_however_often_it_is_told) {
  EXPECT_TRUE(add({payment(till_, 0, 1, 5), payment(till_, 0, 2, 6)}, "here"));
  open();
  EXPECT_EQ(file_->arrivals_state().value(), "here");
  EXPECT_FALSE(add({payment(till_, 0, 1, 5)}));
  EXPECT_TRUE(add({payment(till_, 1, 1, 7, "\xff<b>")}));
  EXPECT_THAT(ids(0), ElementsAre(1, 2, 3));
  EXPECT_THAT(ids(2), ElementsAre(3));
  const Json event = Json::parse(file_->events(2, 1).value()[0].json);
  EXPECT_EQ(event["id"], 3);
  EXPECT_EQ(event["timestamp"], "2023-11-14T22:13:20Z");
  EXPECT_EQ(event["data"]["amount"], "7");
  EXPECT_EQ(event["data"]["payments"][0]["memo"], "\xef\xbf\xbd<b>");
}

TEST_F(ShopFileTest, events_wait_for_delivery_in_the_order_of_their_account) {
  add({payment(till_, 0, 1, 5), payment(Uid::genesis(4), 0, 1, 5), payment(till_, 0, 2, 6)});
  EXPECT_THAT(file_->accounts_with_undelivered().value(), ::testing::UnorderedElementsAre("3", "4"));
  EXPECT_EQ(file_->first_undelivered("3").value()->id, 1U);
  ASSERT_TRUE(file_->delivered(1));
  EXPECT_EQ(file_->first_undelivered("3").value()->id, 3U);
  ASSERT_TRUE(file_->delivered(3));
  EXPECT_EQ(file_->first_undelivered("3").value(), std::nullopt);
  EXPECT_THAT(file_->accounts_with_undelivered().value(), ElementsAre("4"));
}

TEST_F(ShopFileTest, invoices_are_settled_by_payments_with_their_reference) {
  const Invoice invoice{.reference = "order 7", .account = till_, .amount = Amount(100)};
  ASSERT_TRUE(file_->add_invoice(invoice));
  ASSERT_TRUE(file_->add_invoice(invoice));
  EXPECT_EQ(file_->add_invoice({.reference = "order 7", .account = till_, .amount = Amount(1)}).error().kind,
            ErrorKind::refused);
  add({payment(till_, 0, 1, 60, "order 7"),
       payment(Uid::genesis(4), 0, 1, 60, "order 7")});  // the other account's is not for it
  EXPECT_FALSE(file_->invoice("order 7").value()->settled());
  add({payment(till_, 0, 2, 40, "order 7")});
  EXPECT_TRUE(file_->invoice("order 7").value()->settled());
  EXPECT_THAT(file_->events(2, 1).value()[0].json, HasSubstr(R"("settled":true,"settled_now":true)"));
  add({payment(till_, 0, 3, 1, "order 7")});
  EXPECT_THAT(file_->events(3, 1).value()[0].json, HasSubstr(R"("settled":true,"settled_now":false)"));
  EXPECT_EQ(file_->invoice("order 8").value(), std::nullopt);
}

TEST_F(ShopFileTest, a_token_spends_no_more_than_it_may_in_a_day) {
  const auto reserve = [&](const std::string& key, std::int64_t day, std::uint64_t amount) {
    return file_->reserve(key, "shop", day, Amount(amount), Amount(100)).value();
  };
  EXPECT_TRUE(reserve("a", 1, 60));
  EXPECT_FALSE(reserve("a", 1, 101));  // it was not signed, and is asked for again with another amount
  EXPECT_TRUE(reserve("a", 1, 60));
  EXPECT_FALSE(reserve("b", 1, 41));
  EXPECT_TRUE(reserve("b", 1, 40));
  EXPECT_TRUE(reserve("c", 2, 100));
  ASSERT_TRUE(file_->release("a"));
  EXPECT_TRUE(reserve("d", 1, 60));
}

TEST_F(ShopFileTest, another_file_is_refused) {
  ASSERT_TRUE(files::write_file(folder_ / "text", as_bytes("no database at all, but a text of some length"), 0600));
  EXPECT_FALSE(ShopFile::open(folder_ / "text"));
  ASSERT_TRUE(wallet::Database::open(folder_ / "w.shop").value()->run("PRAGMA user_version = 9"));
  EXPECT_EQ(ShopFile::open(folder_ / "w.shop").error().kind, ErrorKind::invalid_input);
}

}  // namespace
}  // namespace zef::shop
