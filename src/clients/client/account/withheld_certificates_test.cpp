// Certificates that a stranger shows to single validators at the last moment at which E11 trusts them. The other validators
// can never follow (docs/reference/epoch-rules.md, "Blocked accounts").
#include <gtest/gtest.h>

#include "client/arrivals.h"
#include "client/testing/local_network.h"
#include "migration/sweeper.h"

namespace zef::client::testing {
namespace {

struct WithheldCertificates : ::testing::Test {
  LocalNetwork net;
  const Uid till = Uid::genesis(5);
  std::vector<Proof> withheld;

  // Validators 0, 1 and 3 certify the operation, and validator 2 votes for a rival.
  void withhold(std::size_t account, Operation operation) {
    Request request{first_epoch, Uid::genesis(account), {}, Hash{net.network.network().id.bytes}, Skip{}};
    (void)net[2].answer(SubmitOrder{net.network.order(request, net.key(account))});
    request.operation = std::move(operation);
    Certificate certificate{{Confirm{request}}, {}};
    for (const std::size_t voter : {0, 1, 3}) {
      const Vote vote =
          std::get<Voted>(*net[voter].answer(SubmitOrder{net.network.order(request, net.key(account))})).vote;
      certificate.votes.emplace_back(vote.validator, vote.signature);
    }
    withheld.push_back({request.account, {}, std::move(certificate), {}});
  }
  migration::SweepReport change_epoch(const std::vector<std::size_t>& replaced) {
    const ShowEpochs shown{{net.change(replaced)}};
    for (const auto& validator : net.validators) (void)validator->answer(shown);
    const auto driver = net.driver();
    return net.run(migration::Sweeper(*driver, {.at_once = 2}).run());
  }
  // Validator 3 is lost, so each account is bound to a pair. The certificates go to the members in turn.
  migration::SweepReport show_at_the_last_moment(std::size_t members = 4,
                                                 const std::vector<std::size_t>& replaced = {}) {
    net.set_away(3, true);
    (void)change_epoch({3});
    for (std::size_t i = 0; i < withheld.size(); ++i)
      EXPECT_TRUE(std::holds_alternative<SignedAccountState>(
          *net[net.committee[i % members]].answer(SubmitProof{withheld[i]})));
    return change_epoch(replaced);
  }
  void pay_till(std::uint64_t amount) {
    const auto driver = net.driver();
    const auto payer = net.account(*driver, 0);
    ASSERT_TRUE(net.run(payer->transfer(to(till, amount))));
  }
};

TEST_F(WithheldCertificates, hide_no_later_payment_and_leave_the_report_complete) {
  const auto driver = net.driver();
  Arrivals arrivals(*driver, {till});
  ASSERT_TRUE(net.run(arrivals.next()));
  for (const std::size_t account : {1, 2, 3, 4}) withhold(account, protocol::testing::pay(till, 1));
  (void)show_at_the_last_moment();
  pay_till(777);
  const auto arrived = net.run(arrivals.next()).value();
  ASSERT_EQ(arrived.size(), 1U);
  EXPECT_EQ(arrived.front().credit.amount, Amount(777));
  EXPECT_TRUE(arrivals.complete());
  EXPECT_TRUE(net.run(arrivals.next()).value().empty());
}

TEST_F(WithheldCertificates, fail_no_read_and_keep_no_later_credit_from_a_validator) {
  withhold(1, protocol::testing::pay(till, 1));
  (void)show_at_the_last_moment();
  net.set_away(1, true);
  pay_till(777);
  net.set_away(1, false);
  net.set_away(2, true);
  net[net.committee[3]].set_fault(
      Fault::forgetful);  // so that only the list with the stranger's credit has the payment
  const auto driver = net.driver();
  ASSERT_TRUE(net.run(driver->learn_epochs(std::chrono::seconds(1))));
  EXPECT_TRUE(net.run(net.account(*driver, till.parts().front())->certify(protocol::testing::burn(1'000'700))));
  net.set_away(2, false);
  EXPECT_EQ(net.run(driver->read_account(till, Fresh::operations)).value().balance, 1'000'777);
  EXPECT_EQ(net.run(driver->read_account(Uid::genesis(1), Fresh::operations)).value().next, SequenceNumber(0));
}

TEST_F(WithheldCertificates, of_openings_are_stuck_and_fail_no_sweep) {
  for (const std::size_t account : {1, 2, 3, 4, 6})  // more than a sweep examines at once
    withhold(account, OpenAccount{Uid::genesis(account).child({}), net.key(account).public_key(), Amount(50)});
  const migration::SweepReport report =
      show_at_the_last_moment(1, {2});  // with the same seats, no idle account is listed
  EXPECT_TRUE(report.lagging.empty() && report.left.empty() && report.unfinished.empty() && report.awaited.empty());
  EXPECT_EQ(std::ranges::count_if(report.stuck, [](const auto& it) { return it.account.depth() == 2; }), 5);
}

}  // namespace
}  // namespace zef::client::testing
