#include "shop/transaction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/tags.h"
#include "client/testing/local_network.h"
#include "protocol/effects.h"

namespace zef::shop {
namespace {

using protocol::Amount;
using protocol::Uid;
using ::testing::ElementsAre;

TEST(Times, are_read_as_rfc_3339_as_dates_and_as_unix_seconds) {
  constexpr Microseconds noon = 1'769'860'800 * microseconds_per_second;
  for (const char* text :
       {"2026-01-31T12:00:00Z", "2026-01-31t13:30:00+01:30", "2026-01-30T23:00:00-13:00", "1769860800"})
    EXPECT_EQ(parse_time(text), noon) << text;
  EXPECT_EQ(parse_time("2026-01-31"), noon - Microseconds{12} * 3600 * microseconds_per_second);
  EXPECT_EQ(parse_time("2026-01-31T12:00:00.25Z"), noon + 250'000);
  EXPECT_EQ(parse_time("2026-01-31T12:00:00.123456789Z"), noon + 123'456);
  EXPECT_EQ(parse_time("0001-01-01"), 0U);
  EXPECT_EQ(parse_time("9999-12-31T23:59:59Z"), TimeRange::end);
  for (const char* text :
       {"", "2026", "20260131", "1769860800000", "2026-02-30", "2026-1-31", "2026-01-31T12:00:00",
        "2026-01-31T24:00:00Z", "2026-01-31T12:00:00.Z", "2026-01-31T12:00:00+01", "2026-01-31Z", "-1"})
    EXPECT_EQ(parse_time(text), std::nullopt) << text;
  EXPECT_EQ(rfc3339(std::uint64_t{1} << 39U), "9999-12-31T23:59:59Z");
}

TEST(Debits, of_a_batch_add_up_to_what_the_ledger_takes) {
  client::testing::LocalNetwork net{{.fees = protocol::testing::test_fees}};
  const protocol::Network& network = net.network.network();
  const Uid payer = Uid::genesis(0);
  std::vector<protocol::Payment> payments, tags;
  for (std::uint8_t i = 1; i <= 3; ++i) {
    payments.push_back(protocol::payment_to({Uid::genesis(1), i}, Amount(100), "m").value());
    tags.push_back({protocol::Burn{}, client::tag_amount, {i, 0, 0, 0, 0, 0, 0, 0}});
  }
  const Amount carrier(7);
  const protocol::Request request{network.epoch,
                                  payer,
                                  protocol::SequenceNumber(5),
                                  {},
                                  client::batch_of(payments, tags, payer, carrier, WallTime(std::chrono::seconds(60)))};
  const Debits debits = debits_of(network, request, 0);
  ASSERT_EQ(debits.size(), 3U);
  EXPECT_TRUE(-change_of(debits) == protocol::amount_spent(request).value().value() +
                                        protocol::fee_of(network, request).value() - carrier.value());
  const codec::Json last = json_of(debits.back());
  EXPECT_EQ(last["id"], "pay_0_5_4");
  EXPECT_EQ(last["amount"], "-100");
  EXPECT_EQ(last["memo"], "m");
  EXPECT_EQ(last["to_customer"], "3");
  EXPECT_FALSE(last.contains("customer")) << "it is the recipient's";
  EXPECT_EQ(last["stated_time"], "1970-01-01T00:01:00Z");
}

TEST(History, puts_the_funding_first_and_an_operation_after_the_credits_that_it_spent) {
  const auto line = [](const char* id, Microseconds time, std::uint64_t amount, Direction direction = Direction::in) {
    return Transaction{.time = time, .id = id, .direction = direction, .amount = Amount(amount)};
  };
  Transaction funding = line("funding", 90, 10);
  funding.kind = TransactionKind::funding;
  std::vector<std::string> ids;
  for (const Transaction& it :
       in_order_seen({line("unspent", 60, 5), line("seen late", 50, 100), funding, line("early", 10, 1)},
                     {{line("small", 20, 11, Direction::out)}, {}, {line("large", 30, 100, Direction::out)}}, 0))
    ids.push_back(it.id);
  EXPECT_THAT(ids, ElementsAre("funding", "early", "small", "seen late", "large", "unspent"));
}

}  // namespace
}  // namespace zef::shop
