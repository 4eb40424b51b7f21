// The fixture for tests of the state file, with invoices of 100 units for one account.
#pragma once

#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "shop/shop_file.h"

namespace zef::shop {

inline client::Arrival payment(const protocol::Uid& account, std::uint64_t sender, std::uint64_t number,
                               std::uint64_t amount, std::string_view memo = {}) {
  protocol::Payment paid{.recipient = protocol::Account{account}, .amount = protocol::Amount(amount), .memo = {}};
  for (const char c : memo) paid.memo.push_back(static_cast<std::uint8_t>(c));
  return {.account = account,
          .credit = {.sender = protocol::Uid::genesis(sender),
                     .sequence_number = protocol::SequenceNumber(number),
                     .amount = protocol::Amount(amount)},
          .payments = {paid},
          .ids = {{protocol::Uid::genesis(sender), protocol::SequenceNumber(number)}}};
}

class ShopFileTest : public ::testing::Test {
 protected:
  void SetUp() override { open(); }
  void open() {
    file_.reset();
    auto opened = ShopFile::open(directory_ / "w.shop", {});
    ASSERT_TRUE(opened) << opened.error().message;
    file_ = std::move(*opened);
  }
  // Closes the file, and removes what format 4 has added.
  void make_format_3() {
    file_.reset();
    ASSERT_TRUE(sqlite::Database::open(directory_ / "w.shop").value()->run(R"(
      INSERT INTO settings SELECT * FROM progress; DROP TABLE progress; DROP TABLE transactions; DROP TABLE statements;
      DROP INDEX payments_by_payment_id; DROP INDEX invoices_by_creation; ALTER TABLE payments DROP payment_id;
      PRAGMA user_version = 3)"));
  }
  void add(const std::vector<client::Arrival>& arrivals, const std::string& state = "s") {
    const auto added = file_->add(arrivals, state, now_);
    EXPECT_TRUE(added) << added.error().message;
  }
  void add_invoice(const std::string& reference, std::int64_t expires_at = 0) {
    ASSERT_TRUE(file_->add_invoice(
        {.reference = reference, .account = till_, .amount = protocol::Amount(100), .expires_at = expires_at}, false,
        now_));
  }
  codec::Json newest_event() { return codec::Json::parse(file_->events(0, 100).value().back().json); }
  codec::Json newest_event(std::string_view type) {
    codec::Json found;
    for (const ShopEvent& event : file_->events(0, 100).value())
      if (auto json = codec::Json::parse(event.json); json["type"] == type) found = std::move(json);
    return found;
  }
  codec::Json shown(const std::string& reference) { return json_of(file_->invoice(reference).value(), {}); }
  // What Incoming does after a complete read.
  void finish_read() {
    ASSERT_TRUE(file_->raise_refund_watermarks(file_->refund_positions().value()));
    ASSERT_TRUE(file_->finish_reading());
  }
  std::vector<std::uint64_t> ids(std::uint64_t after) {
    std::vector<std::uint64_t> found;
    for (const ShopEvent& event : file_->events(after, 100).value()) found.push_back(event.id);
    return found;
  }

  zef::testing::TempDirectory directory_;
  std::unique_ptr<ShopFile> file_;
  const protocol::Uid till_ = protocol::Uid::genesis(3);
  const WallTime now_{std::chrono::seconds(1'700'000'000)};
};

}  // namespace zef::shop
