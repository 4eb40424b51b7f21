#include "shop/excess.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <set>

namespace zef::shop {
namespace {

using protocol::Amount;

constexpr Amount price{100};

IncomingPayment counted(std::string id, std::uint64_t amount, std::uint64_t refunds_from = 0) {
  return {.id = std::move(id), .amount = Amount(amount), .refunds_from = refunds_from, .excess_min = Amount(5)};
}
Refund refund_at(std::uint64_t sequence_number, std::uint64_t amount) {
  return {.sequence_number = sequence_number, .amount = Amount(amount)};
}
// As "b 20, overpaid 4".
std::string outcome(const std::vector<IncomingPayment>& payments, const std::vector<Refund>& refunds = {}) {
  const Excess excess = find_excess(price, payments, refunds);
  std::string text;
  for (const OwedExcess& owed : excess.owed) text += owed.payment + " " + std::to_string(owed.amount.value()) + ", ";
  return text + "overpaid " + std::to_string(static_cast<std::uint64_t>(excess.overpaid));
}

TEST(Excess, belongs_to_the_payments_that_do_not_fit) {
  EXPECT_EQ(outcome({counted("a", 60), counted("b", 40)}), "overpaid 0");
  EXPECT_EQ(outcome({counted("a", 60), counted("b", 60), counted("c", 60)}), "b 20, c 60, overpaid 0");
}

TEST(Excess, belongs_to_the_payment_that_was_counted_last_although_it_arrived_first) {
  EXPECT_EQ(outcome({counted("a", 100, 7), counted("b", 60, 3)}), "b 60, overpaid 0");
}

TEST(Excess, stays_if_it_is_too_small_or_cannot_be_sent) {
  EXPECT_EQ(outcome({counted("a", 104), counted("b", 5)}), "b 5, overpaid 4");
  IncomingPayment stuck = counted("b", 100);
  stuck.excess_min.reset();
  EXPECT_EQ(outcome({counted("a", 100), stuck, counted("c", 30)}), "c 30, overpaid 100");
  EXPECT_EQ(outcome({counted("a", 100), counted("c", 30), stuck}, {refund_at(0, 100)}), "c 30, overpaid 0");
}

TEST(Excess, is_all_of_a_payment_to_a_cancelled_invoice) {
  IncomingPayment late = counted("b", 30);
  late.unwanted = true;
  EXPECT_EQ(outcome({counted("a", 40), late}), "b 30, overpaid 0");
}

TEST(Excess, that_has_gone_back_is_not_owed_to_another_payer) {
  IncomingPayment returned = counted("b", 60);
  returned.excess_sent = Amount(20);
  EXPECT_EQ(outcome({returned, counted("a", 60)}), "overpaid 0");
  EXPECT_EQ(outcome({counted("c", 60), counted("a", 60), returned}), "a 60, overpaid 0");
}

TEST(Excess, is_paid_back_only_by_a_refund_that_may_have_followed_it) {
  EXPECT_EQ(outcome({counted("a", 100), counted("b", 100, 7)}, {refund_at(7, 30)}), "b 70, overpaid 0");
  IncomingPayment later = counted("b", 100, 8);
  later.unwanted = true;
  for (const std::uint64_t refunded : {30, 100})
    EXPECT_EQ(outcome({counted("a", 100), later}, {refund_at(7, refunded)}), "b 100, overpaid 0");
}

TEST(Excess, that_release_0_5_0_asked_for_after_a_refund_is_none) {
  for (const std::uint64_t first : {40, 100})
    EXPECT_EQ(outcome({counted("a", first), counted("b", 100, 8)}, {refund_at(7, first)}), "overpaid 0");
}

TEST(Excess, of_one_payer_survives_a_refund_to_another_whose_payment_was_counted_before) {
  IncomingPayment first = counted("a", 100);
  IncomingPayment second = counted("b", 100);
  first.sender = "1";
  first.received_at = 11;
  const Refund refund{.recipient = "1", .amount = Amount(100), .made_at = 11};
  EXPECT_EQ(outcome({first, second}, {refund}), "b 100, overpaid 0");
  second.excess_min.reset();
  EXPECT_EQ(outcome({first, second}, {refund}), "overpaid 100");
  first.received_at = 12;  // it was read again, and may have been the excess before
  EXPECT_EQ(outcome({first, second}, {refund}), "overpaid 0");
}

TEST(Excess, is_paid_back_by_a_refund_to_its_payer_although_the_shop_reads_it_later) {
  IncomingPayment first = counted("a", 100);
  IncomingPayment second = counted("b", 100);
  first.sender = second.sender = "1";
  second.received_at = 12;
  EXPECT_EQ(outcome({first, second}, {{.recipient = "1", .amount = Amount(100), .made_at = 11}}), "overpaid 0");
}

// Explores every interleaving of payments, reads, returns, refunds of `overpaid`, backups and restores. The shop's state
// is the order in which it has counted the payments; a kill changes neither that nor the ledger.
class ExcessExplorer {
 public:
  ExcessExplorer(std::vector<std::uint64_t> amounts, std::set<std::size_t> stuck)
      : amounts_(std::move(amounts)), stuck_(std::move(stuck)) {}

  std::size_t run() {
    visit({.sent = std::vector<std::uint64_t>(amounts_.size())});
    return endings_;
  }

 private:
  struct State {
    std::vector<std::uint64_t> sent;       // on the ledger, by payment
    std::vector<std::uint64_t> refunds{};  // on the ledger
    std::vector<std::size_t> counted{};
    std::vector<std::size_t> backup{};
    std::set<std::size_t> unread{};  // made before the shop started, so it pays nothing back yet
    int restores = 0;
    auto operator<=>(const State&) const = default;
  };

  [[nodiscard]] Excess decide(const State& state) const {
    std::vector<IncomingPayment> payments;
    for (const std::size_t i : state.counted) {
      payments.push_back(counted(std::to_string(i), amounts_[i]));
      payments.back().excess_sent = Amount(state.sent[i]);
      if (stuck_.contains(i)) payments.back().excess_min.reset();
    }
    std::vector<Refund> refunds;
    for (const std::uint64_t amount : state.refunds) refunds.push_back(refund_at(refunds.size(), amount));
    return find_excess(price, payments, refunds);
  }

  void visit(const State& state) {
    if (::testing::Test::HasFailure() || !seen_.insert(state).second) return;
    for (std::size_t i = 0; i < amounts_.size(); ++i) {
      if (std::ranges::count(state.counted, i) > 0) continue;
      State next = state;
      next.counted.push_back(i);
      next.unread.erase(i);
      visit(next);
    }
    if (state.unread.empty()) pay_back(state);
    State saved = state;
    saved.backup = state.counted;
    visit(saved);
    if (state.restores == 2) return;
    State restored = state;
    restored.unread.insert(state.counted.begin(), state.counted.end());
    restored.counted = state.backup;
    for (const std::size_t i : state.backup) restored.unread.erase(i);
    ++restored.restores;
    visit(restored);
  }

  void pay_back(const State& state) {
    const Excess excess = decide(state);
    for (const OwedExcess& owed : excess.owed) {
      State next = state;
      std::uint64_t& sent = next.sent.at(std::stoul(owed.payment));
      ASSERT_EQ(sent, 0U) << "the reference has paid already";
      sent = owed.amount.value();
      visit(next);
    }
    if (excess.overpaid > 0) {
      State next = state;
      next.refunds.push_back(static_cast<std::uint64_t>(excess.overpaid));
      visit(next);
    }
    std::uint64_t received = 0;
    for (const std::size_t i : state.counted) received += amounts_[i];
    const std::uint64_t back =
        std::reduce(state.sent.begin(), state.sent.end()) + std::reduce(state.refunds.begin(), state.refunds.end());
    const std::uint64_t surplus = received - std::min(received, price.value());
    ASSERT_LE(back, surplus) << "in the order " << ::testing::PrintToString(state.counted);
    if (!excess.owed.empty() || excess.overpaid > 0) return;
    ASSERT_EQ(back, surplus) << "in the order " << ::testing::PrintToString(state.counted);
    ++endings_;
  }

  std::vector<std::uint64_t> amounts_;
  std::set<std::size_t> stuck_;  // the payments whose excess only the back end can refund
  std::set<State> seen_;
  std::size_t endings_ = 0;
};

TEST(Excess, goes_back_once_in_every_order_with_restores_at_every_step) {
  const std::vector<std::vector<std::uint64_t>> cases{{100, 100, 100}, {60, 60, 60}, {30, 100, 70}, {250, 3, 99}};
  for (const auto& amounts : cases)
    for (const auto& stuck : std::vector<std::set<std::size_t>>{{}, {0}, {1, 2}}) {
      SCOPED_TRACE(::testing::PrintToString(amounts) + ", stuck: " + ::testing::PrintToString(stuck));
      EXPECT_GT(ExcessExplorer(amounts, stuck).run(), 100U);
    }
}

}  // namespace
}  // namespace zef::shop
