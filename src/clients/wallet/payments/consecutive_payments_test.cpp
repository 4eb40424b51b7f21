// Payments of one account that overlap: each certificate travels with the next payment's attempt.
#include "base/concurrent.h"
#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

class ConsecutivePayments : public PayerAndNewcomer {
 protected:
  using Results = std::vector<Outcome<PaymentResult>>;

  ConsecutivePayments() { slow_down(); }
  [[nodiscard]] PaymentRequest request(std::vector<std::string> references = {}) const {
    return {.from = a, .payments = to(b, 1000), .references = std::move(references)};
  }
  // Also checks that a quorum has executed each payment by the time that its call returns.
  Task<Outcome<PaymentResult>> pay(Person& who, PaymentRequest request) {
    auto result = co_await who->payments().pay(std::move(request));
    if (const auto done = completed(result)) {
      const auto has_executed = [&](const auto& it) {
        const auto state = it->account(a);
        return state && state->next > done->request.sequence_number;
      };
      EXPECT_GE(std::ranges::count_if(net.validators, has_executed), 3);
    }
    co_return result;
  }
  Task<Results> pay_at_once(Person& who, std::vector<PaymentRequest> requests) {
    std::deque<Concurrent<Outcome<PaymentResult>>> calls;
    for (PaymentRequest& one : requests) calls.emplace_back(net.executor, pay(who, std::move(one)));
    Results results;
    for (auto& call : calls) results.push_back(co_await call.result());
    co_return results;
  }
  [[nodiscard]] std::vector<PaymentRequest> invoices(int first, int end) const {
    std::vector<PaymentRequest> requests;
    for (int i = first; i < end; ++i) requests.push_back(request({std::to_string(i)}));
    return requests;
  }
  static bool are_made(const Results& results) {
    return std::ranges::all_of(results, [](const auto& it) { return completed(it).has_value(); });
  }
  std::int64_t received() { return static_cast<std::int64_t>(balance(b) - 1'000'000'000); }
};

TEST_F(ConsecutivePayments, equal_ones_all_arrive_in_order) {
  const Results results = net.run(pay_at_once(alice, std::vector(4, request())));
  for (std::size_t i = 0; i < results.size(); ++i) {
    const Paid& paid = std::get<Paid>(results[i].value());
    EXPECT_EQ(paid.completed.request.sequence_number, SequenceNumber(i));
    EXPECT_TRUE(paid.is_executed && !paid.is_resumed && paid.completed.acknowledged.size() >= 3);
  }
  EXPECT_FALSE(alice->accounts().view(a)->pending);
  EXPECT_EQ(received(), 4000);
}

TEST_F(ConsecutivePayments, one_reference_pays_once) {
  const Results results = net.run(pay_at_once(alice, std::vector(2, request({"r"}))));
  EXPECT_TRUE(std::holds_alternative<Paid>(results[0].value()));
  EXPECT_TRUE(std::holds_alternative<AlreadyPaid>(results[1].value()));
  EXPECT_EQ(received(), 1000);
}

// Validators that execute a certificate and withhold their acknowledgement prepare the next attempt.
TEST_F(ConsecutivePayments, nothing_is_released_before_a_quorum_has_acknowledged_its_predecessor) {
  for (const auto& validator : net.validators)
    validator->intercept([&it = *validator, is_inside = false](const Query& query) mutable -> std::optional<Answer> {
      if (is_inside || !std::holds_alternative<SubmitProof>(query)) return std::nullopt;
      is_inside = true;
      static_cast<void>(it.answer(query));
      is_inside = false;
      return Refused{Unavailable{"down"}};
    });
  const Results results = net.run(pay_at_once(alice, {request(), request()}));
  const Request first = std::get<Pending>(results[0].value()).request;
  EXPECT_EQ(results[1].error().kind, FailureKind::unavailable);
  EXPECT_EQ(alice->accounts().view(a)->pending, first);
  for (const auto& validator : net.validators) {
    EXPECT_FALSE(validator->seen_orders().contains({a, SequenceNumber(1)}));
    validator->intercept(nullptr);
  }
  const Paid again = std::get<Paid>(net.run(pay(alice, request())).value());
  EXPECT_TRUE(again.is_resumed && again.completed.request == first);
  EXPECT_EQ(received(), 1000);
  EXPECT_TRUE(completed(net.run(pay(alice, request())))) << "the abandoned attempt blocks nothing";
}

TEST_F(ConsecutivePayments, one_that_fails_holds_up_no_other) {
  std::vector<PaymentRequest> requests(7, request());
  requests[1].fee_max = Amount(1);
  requests[3].payments = to(*Uid::parse("2/0"), 1000);
  requests[5].payments = to(b, 2'000'000'000);
  requests.push_back(requests[1]);
  const Results results = net.run(pay_at_once(alice, requests));
  for (std::size_t i = 0; i < results.size(); i += 2) EXPECT_TRUE(completed(results[i])) << i;
  EXPECT_EQ(results[1].error().kind, FailureKind::invalid);
  EXPECT_EQ(results[3].error().kind, FailureKind::not_found);
  EXPECT_EQ(results[5].error().kind, FailureKind::insufficient_funds);
  EXPECT_EQ(results[7].error().kind, FailureKind::invalid);
  EXPECT_FALSE(alice->accounts().view(a)->pending);
  EXPECT_EQ(received(), 4000);
}

TEST_F(ConsecutivePayments, one_that_is_cancelled_while_it_carries_a_certificate_leaves_that_to_its_owner) {
  Concurrent first(net.executor, pay(alice, request()));
  {
    const Concurrent second(net.executor, pay(alice, request()));
    net.executor.advance(2 * tick + tick / 2);
    ASSERT_TRUE(alice->accounts().view(a)->chain.next == SequenceNumber(1) && !first.done());
  }
  EXPECT_TRUE(completed(net.run(first.result())));
  EXPECT_EQ(received(), 1000);
}

TEST_F(ConsecutivePayments, pay_once_across_a_crash_at_any_step) {
  for (int step = 0; step < 9; ++step) {
    crash_after(step, alice, pay_at_once(alice, invoices(3 * step, 3 * step + 3)));
    ASSERT_TRUE(are_made(net.run(pay_at_once(alice, invoices(3 * step, 3 * step + 3)))));
    ASSERT_EQ(received(), 3000 * (step + 1));
  }
}

TEST_F(ConsecutivePayments, an_interrupted_one_without_a_reference_is_resumed) {
  crash_after(2, alice, pay_at_once(alice, {request(), request()}));
  ASSERT_EQ(alice->accounts().view(a)->chain.next, SequenceNumber(1));
  EXPECT_TRUE(std::get<Paid>(net.run(pay(alice, request())).value()).is_resumed);
  EXPECT_EQ(received(), 1000);
}

TEST_F(ConsecutivePayments, pay_once_beside_a_copy_that_begins_at_any_step) {
  Person copy(alice, directory / "copy");
  for (int step = 0; step < 16; ++step) {
    ASSERT_TRUE(net.run(alice->accounts().sync(a)) && net.run(copy->accounts().sync(a)));
    Concurrent own(net.executor, pay_at_once(alice, invoices(4 * step, 4 * step + 3)));
    net.executor.advance(step * tick / 2);
    ASSERT_TRUE(are_made(net.run(pay_at_once(copy, invoices(4 * step + 1, 4 * step + 4)))));
    ASSERT_TRUE(are_made(net.run(own.result())));
    ASSERT_EQ(received(), 4000 * (step + 1));
  }
}

TEST_F(ConsecutivePayments, continue_in_an_epoch_that_begins_at_any_step) {
  for (int step = 0; step < 7; ++step) {
    Concurrent own(net.executor, pay_at_once(alice, std::vector(3, request())));
    net.executor.advance(step * tick);
    const ShowEpochs shown{{net.change({})}};
    for (const auto& validator : net.validators) ASSERT_TRUE(validator->answer(shown));
    ASSERT_TRUE(are_made(net.run(own.result())));
    ASSERT_EQ(received(), 3000 * (step + 1));
  }
}

TEST_F(ConsecutivePayments, refuse_a_recipient_that_has_closed_since_the_last_one) {
  ASSERT_TRUE(net.run(pay(alice, request())));
  ASSERT_TRUE(net.run(close_for_good(*alice, alice.quorum(), b)));
  const auto refused = net.run(pay(alice, request()));
  EXPECT_TRUE(!refused && refused.error().kind == FailureKind::closed);
  EXPECT_EQ(net.run(alice->payments().quote(request())).error().kind, FailureKind::closed);
  EXPECT_EQ(summary(a).next, SequenceNumber(1));
}

}  // namespace
}  // namespace zef::wallet::testing
