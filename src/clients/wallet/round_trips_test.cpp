// Counts the sequential round trips of each operation in virtual time, from a wallet that has just been opened. The table in
// docs/integrate/cpp.md has these numbers.
#include <cmath>
#include <set>

#include "base/concurrent.h"
#include "wallet/cheques/cheques.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/payouts/payout_run.h"
#include "wallet/recipients.h"
#include "wallet/rekey.h"
#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

class RoundTrips : public PayerAndNewcomer {
 protected:
  RoundTrips() {
    EXPECT_TRUE(net.run(alice->accounts().sync(a)) && net.run(alice->accounts().sync(b)));
    for (const auto& validator : net.validators) validator->set_delays([] { return trip; });
    alice.restart();
  }
  template <class T>
  T timed(Task<T> task) {
    const MonotonicTime began = net.executor.now();
    T result = net.run(std::move(task));
    EXPECT_TRUE(result) << result.error().message;
    counted = std::round(2.0 * (net.executor.now() - began) / trip) / 2;
    return result;
  }
  template <class T>
  double trips(Task<T> task) {
    static_cast<void>(timed(std::move(task)));
    return counted;
  }
  Task<Outcome<Completed>> pay(std::string reference = "") {
    auto done = co_await (reference.empty() ? transfer(*alice, a, to(b, 500))
                                            : transfer_once(*alice, a, to(b, 500), reference));
    static_cast<void>(co_await alice.quorum().finish_background(std::chrono::seconds(1), Stragglers::optional));
    co_return done;
  }
  // Starts so many calls at once, and waits for all.
  template <class Call>
  Task<Outcome<void>> at_once(std::size_t count, Call call) {
    std::deque<decltype(Concurrent(net.executor, call(0)))> calls;
    for (std::size_t i = 0; i < count; ++i) calls.emplace_back(net.executor, call(i));
    for (auto& one : calls) ZEF_CO_TRY(co_await one.result());
    co_return Outcome<void>{};
  }
  // Returns the round trips that the random keys save. The search sends the sorted keys of both phrases in 63 queries,
  // eight at once, and a query that finds accounts takes a second round trip. That makes nine round trips, or eight if
  // both accounts are in one query of the first seven rounds.
  int begin_rekey() {
    const auto phrase = crypto::RecoveryPhrase::generate();
    const PhraseKeys new_keys(phrase);
    const PhraseKeys old_keys(alice->keys().phrase().value().value());
    EXPECT_TRUE(alice->keys().begin_rekey(phrase));
    std::set<PublicKey> searched{net.key(4).public_key(), net.key(5).public_key()};
    for (KeyNumber i = 0; i < usual_key_gap; ++i) searched.insert(old_keys.key(i).public_key());
    for (KeyNumber i = 0; i < usual_key_gap + 2; ++i) searched.insert(new_keys.key(i).public_key());
    const auto query_of = [&](KeyNumber number) {
      const auto position = std::distance(searched.begin(), searched.find(new_keys.key(number).public_key()));
      return static_cast<std::size_t>(position) / protocol::owners_per_query_max;
    };
    return query_of(0) == query_of(1) && query_of(0) / 8 < 7 ? 1 : 0;
  }

  static constexpr Duration trip = std::chrono::milliseconds(100);
  double counted = 0;
};

TEST_F(RoundTrips, of_a_payment) {
  EXPECT_EQ(trips(pay()), 3);
  EXPECT_EQ(trips(pay("invoice 7")), 3);
  alice.restart({.sole_signer = true});
  EXPECT_EQ(trips(pay()), 3);
}

TEST_F(RoundTrips, of_payments_that_wait_for_each_other) {
  const auto plain = [&](std::size_t) { return transfer(*alice, a, to(b, 500)); };
  const auto once = [&](std::size_t i) { return transfer_once(*alice, a, to(b, 500), std::to_string(i)); };
  EXPECT_EQ(trips(at_once(5, plain)), 2 * 5 + 1);
  EXPECT_EQ(trips(at_once(5, once)), 2 * 5 + 1);
  const auto driver = net.account(alice.quorum(), 6);
  ASSERT_TRUE(net.run(driver->refresh()));
  EXPECT_EQ(trips(at_once(5, [&](std::size_t) { return driver->transfer(to(b, 500)); })), 2 * 5 + 1);
  net[3].set_fault(Fault::silent);
  EXPECT_EQ(trips(at_once(5, plain)), 2 * 5 + 1 + 1.5) << "only the first read of the recipient waits 150 ms for it";
  EXPECT_EQ(trips(at_once(5, plain)), 2 * 5 + 1);
}

TEST_F(RoundTrips, of_payments_after_an_early_result) {
  for (int payment = 0; payment < 3; ++payment) EXPECT_EQ(trips(transfer_unconfirmed(*alice, a, to(b, 500))), 2);
  EXPECT_EQ(trips(pay()), 3);
}

TEST_F(RoundTrips, of_attempts_that_overtake_the_earlier_certificate) {
  for (const auto& validator : net.validators)
    validator->intercept([seen = std::set<SequenceNumber>()](const Query& query) mutable -> std::optional<Answer> {
      const auto* attempt = std::get_if<SubmitAttempt>(&query);
      const SequenceNumber number = attempt ? attempt->order.order.request.sequence_number : SequenceNumber(0);
      if (number == SequenceNumber(0) || !seen.insert(number).second) return std::nullopt;
      return Refused{UnexpectedSequenceNumber{SequenceNumber(number.value() - 1)}};
    });
  EXPECT_EQ(trips(at_once(5, [&](std::size_t) { return transfer(*alice, a, to(b, 500)); })), 3 * 5);
}

TEST_F(RoundTrips, until_the_certificate) {
  const auto until_final = [this] {
    const double count = trips(transfer_unconfirmed(*alice, a, to(b, 500)));
    EXPECT_TRUE(net.run(alice->accounts().finish_pending()));
    return count;
  };
  EXPECT_EQ(until_final(), 2);
  alice.restart({.sole_signer = true});
  EXPECT_EQ(until_final(), 2) << "a sole signer reads its account once";
  EXPECT_EQ(until_final(), 2) << "the recipient is checked before the order is signed";
  EXPECT_EQ(trips(transfer_unconfirmed(*alice, a, {{Burn{}, Amount(500), {}}})), 1);
}

TEST_F(RoundTrips, of_a_sole_signer_that_has_seen_another_signer) {
  Person copy(alice, directory / "copy");
  ASSERT_TRUE(net.run(transfer(*copy, a, to(b, 500))));
  alice.restart({.sole_signer = true});
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 500))));
  EXPECT_EQ(trips(transfer_unconfirmed(*alice, a, to(b, 500))), 2);
}

TEST_F(RoundTrips, until_the_certificate_with_a_silent_validator) {
  net[3].set_fault(Fault::silent);
  for (int payment = 0; payment < 4; ++payment) {
    if (payment < 2) alice.restart();
    // The first read of a process, here that of the recipient, waits 150 ms for the silent validator.
    EXPECT_EQ(trips(transfer_unconfirmed(*alice, a, to(b, 500))), payment < 2 ? 3.5 : 2);
    ASSERT_TRUE(net.run(alice->accounts().finish_pending()));
  }
}

TEST_F(RoundTrips, of_a_payment_with_a_silent_validator) {
  net[3].set_fault(Fault::silent);
  EXPECT_LE(trips(pay()), 5.5);
  EXPECT_LE(trips(pay()), 3);
}

TEST_F(RoundTrips, of_batches) {
  std::vector<Payout> payouts;
  while (payouts.size() < 3 * batch_payments_max)
    payouts.push_back({to(b, 500).front(), std::to_string(payouts.size())});
  PayoutRun run(alice.wallet(), alice.quorum(), a, {});
  PayoutPlan plan = timed(run.plan(payouts)).value();
  EXPECT_EQ(counted, 3);
  Balance fees = 0;
  EXPECT_EQ(trips(run.pay(plan, [&](std::size_t, Amount fee) { fees += fee.value(); })), 2 * 3 + 1);
  EXPECT_TRUE(plan.transfers == 3 && fees == plan.fees);
}

TEST_F(RoundTrips, of_payouts_that_wait_for_batches) {
  Payouts queue(alice.wallet(), a);
  const auto payout = [&](std::size_t i) { return completed(queue.pay({to(b, 500).front(), std::to_string(i)})); };
  EXPECT_EQ(trips(at_once(3 * batch_payments_max, payout)), 2 * 3 + 1);
}

TEST_F(RoundTrips, of_reading_and_opening) {
  EXPECT_EQ(trips(alice.quorum().query_account(a)), 1);
  alice.restart();
  EXPECT_EQ(trips(alice->accounts().sync(a)), 2);
  EXPECT_EQ(trips(alice->accounts().discover()), 3);
  alice.restart();
  EXPECT_EQ(trips(alice->accounts().open_account(a, Amount(5000))), 3);
}

TEST_F(RoundTrips, of_a_cheque) {
  Cheques writer(alice.wallet()), claimer(bob.wallet());
  EXPECT_EQ(trips(writer.write(a, Amount(4000))), 10) << "with its stub";
  auto written = timed(writer.write(a, Amount(5000)));
  EXPECT_EQ(counted, 5);
  EXPECT_EQ(trips(claimer.claim(std::move(written->link))), 7);
}

TEST_F(RoundTrips, of_a_swap) {
  const Uid swap = timed(alice->instances().propose_swap(a, {a, b})).value();
  EXPECT_EQ(counted, 4);
  ASSERT_TRUE(net.run(alice->instances().accept(swap, a)));
  alice.restart();
  EXPECT_EQ(trips(alice->instances().accept(swap, b)), 8);
  alice.restart();
  EXPECT_EQ(trips(alice->instances().drive(swap, DesiredDecision::confirm, std::chrono::seconds(30))), 11);
}

TEST_F(RoundTrips, of_an_approval) {
  const Group group = make_group({alice->keys().make_key().value(), bob->keys().make_key().value()}, 2).value();
  SharedAccounts proposer(alice.wallet()), approver(bob.wallet());
  const auto steps = net.run(proposer.plan_sharing(a, group)).value();
  for (const Step& step : steps) ASSERT_TRUE(net.run(proposer.run(a, step)));
  ASSERT_TRUE(net.run(bob->accounts().adopt(a)) && net.run(bob->accounts().sync(a)));
  DraftOrder order = net.run(proposer.propose(a, {{protocol::testing::pay(b, 500)}})).value().front();
  EXPECT_EQ(trips(approver.review(order)), 2);
  EXPECT_EQ(trips(approver.approve(order)), 2);
  EXPECT_EQ(trips(approver.submit(order)), 5);
}

TEST_F(RoundTrips, of_a_rekey) {
  const int saved = begin_rekey();
  EXPECT_EQ(trips(finish_rekey(*alice, std::chrono::seconds(30))), 20 - saved);
}

TEST_F(RoundTrips, of_a_rekey_with_a_silent_validator) {
  net[3].set_fault(Fault::silent);
  const int saved = begin_rekey();
  EXPECT_EQ(trips(finish_rekey(*alice, std::chrono::seconds(30))), 21.5 - saved);
}

}  // namespace
}  // namespace zef::wallet::testing
