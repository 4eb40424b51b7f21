#include "wallet/cheques/cheques.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

#include "protocol/signing.h"
#include "protocol/verification.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/recovery.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/rekey.h"
#include "wallet/shared/shared_accounts.h"
#include "wallet/testing/payees.h"

namespace zef::wallet::testing {
namespace {

using EndKind = ChequeEnd::Kind;

ChequeLink copy_of(const ChequeLink& link) { return {link.cheque, crypto::SigningKey::from_seed(link.key.seed())}; }

// Each task owns its Cheques, so that it can be dropped with the wallet.
Task<Outcome<WrittenCheque>> writing(Person& who, Uid from, std::uint64_t amount) {
  Cheques cheques(who.wallet());
  co_return co_await cheques.write(from, Amount(amount));
}
Task<Outcome<ChequeEnd>> claiming(Person& who, ChequeLink link, Duration delay = {}) {
  co_await sleep_for(who.quorum().executor(), delay);
  Cheques cheques(who.wallet());
  co_return co_await cheques.claim(std::move(link));
}
Task<Outcome<ChequeEnd>> cancelling(Person& who, Uid cheque, Duration delay = {}) {
  co_await sleep_for(who.quorum().executor(), delay);
  Cheques cheques(who.wallet());
  co_return co_await cheques.cancel(std::move(cheque));
}

class ChequeTest : public PayerAndNewcomer {
 protected:
  ChequeLink write(Person& who, const Uid& from, std::uint64_t amount = 5000) {
    auto written = net.run(writing(who, from, amount)).value();
    EXPECT_TRUE(Cheques(who.wallet()).delivered(written.link.cheque));
    return std::move(written.link);
  }
  Outcome<ChequeEnd> claim(Person& who, const ChequeLink& link) { return net.run(claiming(who, copy_of(link))); }
  Outcome<ChequeEnd> cancel(Person& who, const Uid& cheque) { return net.run(cancelling(who, cheque)); }
  std::map<Uid, ChequeState> states(Person& who) {
    Cheques cheques(who.wallet());
    const auto all = net.run(cheques.refresh()).value();
    std::map<Uid, ChequeState> found;
    for (const Cheque& one : all) found[one.uid] = one.state;
    return found;
  }
  Balance leftover(Person& who) {
    Cheques cheques(who.wallet());
    return net.run(cheques.refresh()).value().back().leftover;
  }
  // As release 0.5.0 cancels a cheque, which leaves the account to the link's key.
  void refund_by_transfer(const ChequeLink& link) {
    ASSERT_GT(balance(link.cheque), 0);
    AccountDriver driver(*observer, {.account = link.cheque}, copy_of(link).key);
    const Request probe{.account = link.cheque, .operation = protocol::testing::pay(a, 1)};
    const Balance all = balance(link.cheque) - fee_of(net.network.network(), probe).value();
    ASSERT_TRUE(net.run(driver.run(protocol::testing::pay(a, static_cast<std::uint64_t>(all)))));
  }
  [[nodiscard]] std::size_t orders_seen() {
    std::size_t count = 0;
    for (const auto& validator : net.validators)
      for (const auto& [position, requests] : validator->seen_orders()) count += requests.size();
    return count;
  }
  void change_epoch(const FeeSchedule& fees) {
    ShowEpochs shown;
    shown.decisions.push_back(net.change({3}, fees));
    for (const auto& validator : net.validators) ASSERT_TRUE(validator->answer(Query(shown)).has_value());
    net.run(observer->learn_epochs());
  }
  template <class One, class Other>
  void await_both(const One& one, const Other& other) {
    while (!one.done() || !other.done()) net.executor.advance(std::chrono::milliseconds(5));
  }
};

TEST_F(ChequeTest, gives_an_empty_wallet_exactly_the_amount_once) {
  Cheques alices(alice.wallet());
  const ChequeQuote quote = net.run(alices.quote(a, Amount(5000))).value();
  const ChequeLink link = write(alice, a);
  EXPECT_EQ(balance(a), quote.balance - 5000 - quote.fee - quote.claim_fee);
  const ChequeEnd end = claim(bob, link).value();
  EXPECT_TRUE(end.kind == EndKind::ours && end.is_new);
  EXPECT_EQ(end.amount, Amount(5000));
  EXPECT_EQ(balance(link.cheque), 5000);
  ASSERT_TRUE(Cheques(bob.wallet()).acknowledge(link.cheque));

  const std::size_t orders = orders_seen();
  EXPECT_FALSE(claim(bob, link)->is_new);
  EXPECT_EQ(claim(alice, link)->kind, EndKind::taken);
  EXPECT_EQ(cancel(alice, link.cheque)->kind, EndKind::taken);
  EXPECT_EQ(orders_seen(), orders);
  EXPECT_EQ(states(alice).at(link.cheque), ChequeState::claimed);
  EXPECT_TRUE(net.run(transfer(*bob, link.cheque, to(a, 100))));
}

TEST_F(ChequeTest, is_new_to_exactly_one_of_two_copies_that_claim_it_together) {
  for (int round = 0; round < 24; ++round) {
    if (round == 12) net[1].set_fault(Fault::silent);
    const ChequeLink link = write(alice, a, 500);
    Person twin(bob, bob.file().string() + std::to_string(round));
    TaskScope scope;
    const Running one(scope, claiming(bob, copy_of(link)));
    const Running other(scope, claiming(twin, copy_of(link), std::chrono::milliseconds(round % 12)));
    await_both(one, other);
    EXPECT_NE(one.result().value().is_new, other.result().value().is_new) << "round " << round;
  }
}

TEST_F(ChequeTest, a_cancellation_refunds_all_but_its_fees_and_leaves_the_link_nothing) {
  const ChequeLink link = write(alice, a);
  const Balance together = balance(a) + balance(link.cheque);
  const ChequeEnd end = cancel(alice, link.cheque).value();
  EXPECT_EQ(end.returned_to, a);
  EXPECT_EQ(balance(link.cheque), 0);
  EXPECT_EQ(balance(a), together - end.fee.value());
  EXPECT_TRUE(alice->accounts().view(link.cheque)->archived && alice->accounts().view(link.cheque)->by_phrase);

  ASSERT_TRUE(net.run(transfer(*alice, b, to(link.cheque, 9000))));
  const std::size_t orders = orders_seen();
  EXPECT_EQ(claim(bob, link)->kind, EndKind::taken);
  EXPECT_EQ(cancel(alice, link.cheque)->amount, end.amount);
  EXPECT_EQ(orders_seen(), orders);
  EXPECT_TRUE(bob->accounts().all()->empty());
}

TEST_F(ChequeTest, a_cancellation_moves_the_balance_once_after_a_crash_at_any_moment) {
  slow_down();
  bool finished = false;
  for (int ticks = 0; !finished; ++ticks) {
    const ChequeLink link = write(alice, a);
    const bool is_leftover = ticks % 3 == 2;
    if (is_leftover) {
      ASSERT_NO_FATAL_FAILURE(refund_by_transfer(link));
      ASSERT_TRUE(net.run(transfer(*alice, b, to(link.cheque, 9000))));
    }
    const Balance together = balance(a) + balance(link.cheque);
    finished = crash_after(ticks, alice, cancelling(alice, link.cheque));
    if (Cheques cheques(alice.wallet()); ticks % 2 == 1) {  // as a sync does
      ASSERT_TRUE(net.run(cheques.finish_pending()));
      if (summary(link.cheque).owner != link.key.public_key()) EXPECT_EQ(balance(link.cheque), 0) << ticks;
    }
    const ChequeEnd end = cancel(alice, link.cheque).value();
    EXPECT_EQ(end.returned_to, a) << ticks;
    EXPECT_EQ(balance(a), together - end.fee.value()) << ticks;
  }
}

TEST_F(ChequeTest, only_the_first_of_an_account_needs_a_stub_which_no_wallet_lists) {
  Person copy(alice, directory / "copy");
  EXPECT_EQ(write(alice, a).cheque, Uid({4, 1}));
  const Uid stub({4, 0});
  EXPECT_EQ(balance(stub), 0);
  EXPECT_EQ(summary(stub).owner, PhraseKeys(**alice->keys().phrase()).stub_key());
  EXPECT_EQ(write(copy, a).cheque, Uid({4, 2}));
  EXPECT_EQ(write(alice, a).cheque, Uid({4, 3}));
  ASSERT_TRUE(net.run(copy->accounts().sync(a)) && net.run(copy->accounts().discover()));
  EXPECT_FALSE(copy->accounts().view(stub));
}

TEST_F(ChequeTest, a_search_tests_each_owner_once_and_no_empty_account) {
  Person copy(alice, directory / "copy");
  const ChequeLink link = write(alice, a);
  const auto open_for = [&](const PublicKey& owner, std::uint64_t funding) {
    AccountDriver& driver = *alice->drivers().signer_of(a).value();
    ASSERT_TRUE(net.run(driver.run(OpenAccount{a.child(driver.chain().next), owner, Amount(funding)})));
  };
  const PublicKey customer = *bob->keys().make_key();
  for (int i = 0; i < 5; ++i) open_for(customer, 5000);
  open_for(*bob->keys().make_key(), 0);
  open_for(link.key.public_key(), 5000);
  for (int search = 0; search < 2; ++search) {
    EXPECT_EQ(states(copy), (std::map<Uid, ChequeState>{{link.cheque, ChequeState::open}}));
    EXPECT_EQ(copy->keys().keys_of_phrase().value()->cheque_searches(), 2U);
  }
}

TEST_F(ChequeTest, the_phrase_finds_those_of_accounts_that_its_wallet_never_saw) {
  Person backup(alice, directory / "backup");
  Person carol(net, directory / "carol", 6, 1);
  std::vector<Uid> cheques;
  for (const int fate : {0, 1, 2}) {
    const ChequeLink received = write(carol, Uid::genesis(6), 500'000);
    ASSERT_TRUE(claim(alice, received));
    const Uid& writer = received.cheque;
    cheques.push_back(write(alice, writer).cheque);
    if (fate == 0) ASSERT_TRUE(net.run(close_for_good(*alice, alice.quorum(), writer)));
    if (fate == 1) ASSERT_TRUE(net.run(alice->accounts().give(writer, *bob->keys().make_key())));
    SharedAccounts shared(alice.wallet());
    const Group group = make_group({*bob->keys().make_key(), *carol->keys().make_key()}, 2).value();
    for (const Step& step : fate == 2 ? net.run(shared.plan_sharing(writer, group)).value() : std::vector<Step>())
      ASSERT_TRUE(net.run(shared.run(writer, step)));
  }
  const PhraseKeys keys(**alice->keys().phrase());
  EXPECT_EQ(net.run(recover(*observer, net.network.genesis(), keys, {})).value().cheque_writers.size(), 3U);
  ASSERT_TRUE(backup->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  const RekeyReport report = net.run(finish_rekey(*backup, std::chrono::seconds(60))).value();
  EXPECT_THAT(report.cancelled_cheques, ::testing::UnorderedElementsAreArray(cheques));
}

TEST_F(ChequeTest, a_rekey_stays_unfinished_until_a_quorum_lists_the_stubs) {
  const PublicKey stub_key = PhraseKeys(**alice->keys().phrase()).stub_key();
  ASSERT_TRUE(alice->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  for (const std::size_t i : {0, 1})
    net[i].intercept([&](const Query& query) -> std::optional<Answer> {
      const auto* owned = std::get_if<QueryOwned>(&query);
      if (owned == nullptr || std::ranges::count(owned->owners, stub_key, &OwnerCursor::owner) == 0)
        return std::nullopt;
      return Refused{Malformed{"no list"}};
    });
  EXPECT_FALSE(net.run(finish_rekey(*alice, std::chrono::seconds(60))).value().finished());
}

TEST_F(ChequeTest, an_unfinished_refund_is_completed_before_its_recipient_is_given_away) {
  const Uid cheque = write(alice, a).cheque;
  for (const auto& validator : net.validators)
    validator->intercept([](const Query& query) -> std::optional<Answer> {
      const auto* release = std::get_if<SubmitRelease>(&query);
      if (release == nullptr || !std::holds_alternative<Transfer>(release->release.request().operation))
        return std::nullopt;
      return Refused{Unavailable{"down"}};
    });
  static_cast<void>(net.run(cancelling(alice, cheque)));
  ASSERT_TRUE(alice->accounts().view(cheque).value().pending);
  for (const auto& validator : net.validators) validator->intercept(nullptr);
  ASSERT_TRUE(net.run(alice->accounts().give(a, *bob->keys().make_key())));
  EXPECT_FALSE(alice->accounts().view(cheque)->pending);
}

TEST_F(ChequeTest, a_claim_reports_payments_into_the_cheque) {
  const ChequeLink link = write(alice, a);
  ASSERT_TRUE(net.run(transfer(*alice, b, to(link.cheque, 9000))));
  ASSERT_GT(balance(link.cheque), 14'000);
  EXPECT_EQ(claim(bob, link).value().amount, Amount(14'000));
}

TEST_F(ChequeTest, a_locked_cheque_is_not_open_and_its_writer_recovers_it_after_the_abort) {
  const ChequeLink link = write(alice, a, 50'000);
  ASSERT_GT(balance(link.cheque), 0);
  Person holder(net, directory / "holder", 0, 0);
  ASSERT_TRUE(holder->keys().import_key(link.key) && net.run(holder->accounts().adopt(link.cheque)));
  const std::vector<Leg> legs{{link.cheque, a, Amount(45'000)}, {b, a, Amount(1000)}};
  const Uid instance = net.run(alice->instances().propose_settlement(a, {link.cheque, b}, legs)).value();
  ASSERT_TRUE(net.run(holder->instances().accept(instance, link.cheque)));
  EXPECT_EQ(states(alice).at(link.cheque), ChequeState::pending);
  for (const auto& end : {claim(bob, link), cancel(alice, link.cheque)})
    EXPECT_THAT(end.error().message, ::testing::HasSubstr("a holder of its link has locked cheque 4/1 into"));

  ASSERT_TRUE(net.run(holder->instances().drive(instance, DesiredDecision::abort, std::chrono::seconds(60))));
  EXPECT_EQ(claim(bob, link).value().kind, EndKind::spent);
  EXPECT_EQ(states(alice).at(link.cheque), ChequeState::spent);
  EXPECT_EQ(cancel(alice, link.cheque).value().returned_to, a);
  EXPECT_EQ(balance(link.cheque), 0);
}

TEST_F(ChequeTest, an_aborted_lock_in_the_writers_history_is_no_cheque) {
  Person backup(alice, directory / "backup");
  const std::vector<Leg> legs{{a, b, Amount(2000)}, {b, a, Amount(1000)}};
  const Uid instance = net.run(alice->instances().propose_settlement(a, {a, b}, legs)).value();
  ASSERT_TRUE(net.run(alice->instances().accept(instance, a)));
  ASSERT_TRUE(net.run(alice->instances().drive(instance, DesiredDecision::abort, std::chrono::seconds(60))));
  EXPECT_TRUE(states(backup).empty());
  EXPECT_EQ(cancel(backup, Uid({4, 1})).error().kind, FailureKind::not_found);
}

TEST_F(ChequeTest, a_rekey_recovers_leftovers_and_leaves_a_worthless_cheque) {
  const Uid tiny = write(alice, a, 1).cheque;
  const ChequeLink refunded = write(alice, a);
  const Uid& paid = refunded.cheque;
  ASSERT_NO_FATAL_FAILURE(refund_by_transfer(refunded));
  ASSERT_TRUE(net.run(transfer(*alice, b, to(paid, 9000))));
  ASSERT_EQ(balance(paid), 9000);
  EXPECT_EQ(leftover(alice), 9000);
  FeeSchedule fees = protocol::testing::test_fees;
  fees.base += 100;
  change_epoch(fees);
  ASSERT_TRUE(alice->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  const RekeyReport report = net.run(finish_rekey(*alice, std::chrono::seconds(60))).value();
  EXPECT_TRUE(report.finished());
  EXPECT_EQ(report.cancelled_cheques, std::vector{paid});
  EXPECT_EQ(balance(paid), 0);
  Cheques cheques(alice.wallet());
  EXPECT_THAT(cheques.exposed(cheques.known().value()).value(),
              ::testing::ElementsAre(::testing::Field(&Cheque::uid, tiny)));
}

TEST_F(ChequeTest, stays_an_account_if_it_cannot_pay_the_transfer_or_has_no_recipient) {
  const Uid tiny = write(alice, a, 1).cheque;
  const Uid orphan = write(alice, b).cheque;
  for (const Uid& writer : {a, b}) ASSERT_TRUE(net.run(alice->accounts().give(writer, *bob->keys().make_key())));
  for (const Uid& cheque : {orphan, tiny}) {
    const ChequeEnd end = cancel(alice, cheque).value();
    EXPECT_TRUE(end.kind == EndKind::ours && !end.returned_to);
    EXPECT_TRUE(alice->accounts().view(cheque)->by_phrase);
    EXPECT_EQ(states(alice).at(cheque), ChequeState::cancelled);
  }
  EXPECT_EQ(balance(orphan), 5000);
}

TEST_F(ChequeTest, is_refunded_to_the_richest_account_if_its_writer_is_locked) {
  const Uid first = write(alice, a).cheque;
  const Uid second = write(alice, a).cheque;
  Person copy(alice, directory / "copy");  // sees only the votes for the lock
  const std::vector<Leg> legs{{a, b, Amount(2000)}, {b, a, Amount(1000)}};
  const Uid instance = net.run(alice->instances().propose_settlement(a, {a, b}, legs)).value();
  ASSERT_TRUE(net.run(alice->instances().accept(instance, a)));
  const Balance before = balance(a);
  EXPECT_EQ(cancel(alice, first).value().returned_to, b);
  EXPECT_EQ(cancel(copy, second).value().returned_to, b);
  EXPECT_EQ(balance(a), before);
}

TEST_F(ChequeTest, is_refunded_to_a_writer_with_an_unfinished_payment_but_not_an_unfinished_gift) {
  const Uid of_payer = write(alice, a).cheque;
  const Uid of_gift = write(alice, b).cheque;
  slow_down();
  const PublicKey bobs = bob->keys().make_key().value();
  for (int ticks = 0; !alice->accounts().view(b).value().pending; ++ticks)
    ASSERT_FALSE(crash_after(ticks, alice, alice->accounts().give(b, bobs)));
  for (int ticks = 0; !alice->accounts().view(a).value().pending; ++ticks)
    ASSERT_FALSE(crash_after(ticks, alice, transfer(*alice, a, to(Uid::genesis(6), 100))));
  EXPECT_EQ(cancel(alice, of_payer).value().returned_to, a);
  EXPECT_EQ(cancel(alice, of_gift).value().returned_to, a);
}

TEST_F(ChequeTest, a_quote_refuses_what_is_below_the_minimum_credit) {
  FeeSchedule fees = protocol::testing::test_fees;
  fees.min_credit = Amount(100'000);
  change_epoch(fees);
  Cheques cheques(alice.wallet());
  const auto least = static_cast<std::uint64_t>(100'000 - net.run(cheques.quote(a, Amount(100'000)))->claim_fee);
  EXPECT_EQ(net.run(cheques.quote(a, Amount(least - 1))).error().kind, FailureKind::invalid);
  EXPECT_EQ(net.run(writing(alice, a, least - 1)).error().kind, FailureKind::invalid);
  EXPECT_TRUE(net.run(writing(alice, a, least)));
}

TEST_F(ChequeTest, bad_input_signs_nothing) {
  const ChequeLink link = write(alice, a);
  const Uid other = write(alice, a).cheque;
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 10))));
  const std::size_t orders = orders_seen();
  const auto claim_at = [&](const Uid& cheque) { return claim(bob, {cheque, copy_of(link).key}).error().kind; };
  EXPECT_EQ(claim_at(other), FailureKind::invalid);
  for (const Uid& none : {Uid({4, 3}), Uid({4, 4}), Uid({4, 9, 0}), Uid({99, 0}), Uid({4, ~0ULL}), a})
    EXPECT_EQ(claim_at(none), FailureKind::not_found) << none.text();
  EXPECT_EQ(cancel(bob, link.cheque).error().kind, FailureKind::not_found);
  EXPECT_EQ(net.run(writing(alice, a, 0)).error().kind, FailureKind::invalid);
  EXPECT_EQ(net.run(writing(alice, a, Amount::max)).error().kind, FailureKind::invalid);
  for (const Uid& from : {a, b})  // with a stub and without
    EXPECT_EQ(net.run(writing(alice, from, 2'000'000'000)).error().kind, FailureKind::insufficient_funds);
  EXPECT_THAT(net.run(writing(alice, Uid(std::vector<std::uint64_t>(Uid::depth_max, 0)), 5)).error().message,
              ::testing::HasSubstr("32 levels deep"));
  EXPECT_EQ(orders_seen(), orders);
  EXPECT_EQ(states(alice).size(), 2U);
}

TEST_F(ChequeTest, synchronising_neither_adds_nor_spends_a_cheque) {
  Person copy(alice, directory / "copy");
  const ChequeLink link = write(alice, a);
  for (Person* who : {&alice, &copy}) {
    ASSERT_TRUE(net.run((*who)->accounts().sync(a)) && net.run((*who)->accounts().discover()));
    EXPECT_EQ(states(*who).at(link.cheque), ChequeState::open);
    EXPECT_EQ((*who)->accounts().all()->size(), 2U);
  }
  EXPECT_TRUE(claim(bob, link)->is_new);
}

TEST_F(ChequeTest, an_older_backup_finds_all_cheques_and_reuses_no_key) {
  ASSERT_FALSE(net.run(writing(alice, a, 2'000'000'000)));  // leaves a draft, which the backup has too
  Person backup(alice, directory / "backup");
  const ChequeLink open = write(alice, a);
  const ChequeLink claimed = write(alice, a);
  ASSERT_TRUE(claim(bob, claimed));
  const Uid child = net.run(alice->accounts().open_account(a, Amount(50'000)))->uid;
  const Uid of_closed = write(alice, child).cheque;
  ASSERT_TRUE(net.run(close_for_good(*alice, alice.quorum(), child)));

  const ChequeLink fresh = write(backup, a);
  EXPECT_NE(fresh.cheque, open.cheque);
  for (const ChequeLink* old : {&open, &claimed}) EXPECT_NE(fresh.key.public_key(), old->key.public_key());
  EXPECT_EQ(states(backup), (std::map<Uid, ChequeState>{{open.cheque, ChequeState::open},
                                                        {claimed.cheque, ChequeState::claimed},
                                                        {of_closed, ChequeState::open},
                                                        {fresh.cheque, ChequeState::open}}));
  EXPECT_EQ(cancel(backup, open.cheque)->returned_to, a);
  EXPECT_EQ(cancel(backup, of_closed)->returned_to, b);
  EXPECT_EQ(cancel(alice, fresh.cheque)->returned_to, a);
}

TEST_F(ChequeTest, copies_that_write_the_same_amount_at_once_get_different_cheques) {
  Person copy(alice, directory / "copy");
  slow_down();
  std::set<Uid> cheques;
  std::set<PublicKey> keys;
  for (const Uid& from : {a, a, b}) {
    TaskScope scope;
    const Running one(scope, writing(alice, a, 5000));
    const Running other(scope, writing(copy, from, 5000));
    await_both(one, other);
    for (const auto& [who, written] : {std::pair(&alice, &one.result()), std::pair(&copy, &other.result())}) {
      ASSERT_TRUE(*written) << written->error().message;
      cheques.insert((*written)->link.cheque);
      keys.insert((*written)->link.key.public_key());
      ASSERT_TRUE(Cheques(who->wallet()).delivered((*written)->link.cheque));
    }
  }
  EXPECT_EQ(cheques.size(), 6U);
  EXPECT_EQ(keys.size(), 6U);
  EXPECT_EQ(states(alice).size(), 6U);
}

TEST_F(ChequeTest, a_write_resumes_after_a_crash_at_any_moment) {
  slow_down();
  bool finished = false;
  for (int ticks = 0; !finished; ++ticks) {
    finished = crash_after(ticks, alice, writing(alice, a, 5000));
    if (ticks % 2 == 1) ASSERT_TRUE(net.run(alice->accounts().finish_pending()));  // as a sync does
    write(alice, a);
    ASSERT_EQ(summary(a).next.value(), static_cast<std::uint64_t>(ticks) + 2) << "a stub, and one cheque per command";
  }
  EXPECT_EQ(states(alice).size(), summary(a).next.value() - 1);
}

TEST_F(ChequeTest, a_first_write_resumes_with_its_stub_after_a_crash_at_any_moment) {
  slow_down();
  bool finished = false;
  for (int ticks = 0; !finished; ++ticks) {
    const Uid writer = net.run(alice->accounts().open_account(a, Amount(50'000))).value().uid;
    ASSERT_GT(balance(writer), 0);
    finished = crash_after(ticks, alice, writing(alice, writer, 5000));
    EXPECT_EQ(write(alice, writer).cheque, writer.child(SequenceNumber(1))) << ticks;
  }
}

TEST_F(ChequeTest, a_claim_resumes_after_a_crash_at_any_moment) {
  slow_down();
  bool finished = false;
  for (int ticks = 0; !finished; ++ticks) {
    const ChequeLink link = write(alice, a);
    finished = crash_after(ticks, bob, claiming(bob, copy_of(link)));
    Cheques bobs(bob.wallet());
    if (ticks % 2 == 1) {
      ASSERT_TRUE(net.run(bobs.finish_pending()));
      EXPECT_FALSE(summary(link.cheque).pending);
    }
    EXPECT_TRUE(claim(bob, link).value().is_new) << ticks;
    EXPECT_EQ(balance(link.cheque), 5000);
    EXPECT_TRUE(bob->accounts().view(link.cheque).value().owned);
  }
}

TEST_F(ChequeTest, a_cancellation_that_crashed_is_resumed_or_loses_to_a_claim) {
  slow_down();
  std::set<EndKind> ends;
  bool finished = false;
  for (int ticks = 0; !finished; ++ticks) {
    const ChequeLink link = write(alice, a);
    finished = crash_after(ticks, alice, cancelling(alice, link.cheque));
    const EndKind claimed = claim(bob, link).value().kind;
    EXPECT_EQ(cancel(alice, link.cheque).value().kind, claimed == EndKind::ours ? EndKind::taken : EndKind::ours);
    ends.insert(claimed);
  }
  EXPECT_EQ(ends, (std::set{EndKind::ours, EndKind::taken}));
}

TEST_F(ChequeTest, crosses_an_epoch_at_its_new_fees) {
  const ChequeLink link = write(alice, a);
  const ChequeLink small = write(alice, a, 10);
  const Uid cancelled = write(alice, a).cheque;
  FeeSchedule fees = protocol::testing::test_fees;
  fees.base += 100;
  change_epoch(fees);
  EXPECT_EQ(claim(bob, link).value().amount, Amount(5000 - 4 * 100));
  EXPECT_EQ(cancel(alice, cancelled).value().returned_to, a);
  EXPECT_EQ(balance(cancelled), 0);
  EXPECT_THAT(claim(bob, small).error().message, ::testing::HasSubstr("cannot pay the current fee"));
  const ChequeLink later = write(alice, a);
  bob.restart();
  EXPECT_EQ(claim(bob, later).value().amount, Amount(5000));
  EXPECT_EQ(balance(later.cheque), 5000);
}

TEST_F(ChequeTest, a_lying_validator_changes_no_result) {
  for (const Fault fault : {Fault::silent, Fault::old_states, Fault::generous, Fault::inventing, Fault::forgetful}) {
    net[0].set_fault(fault);
    const ChequeLink claimed = write(alice, a);
    const ChequeLink cancelled = write(alice, a);
    EXPECT_EQ(claim(bob, claimed).value().amount, Amount(5000));
    EXPECT_EQ(cancel(alice, claimed.cheque).value().kind, EndKind::taken);
    EXPECT_EQ(cancel(alice, cancelled.cheque).value().returned_to, a);
    EXPECT_EQ(claim(bob, cancelled).value().kind, EndKind::taken);
    EXPECT_EQ(balance(cancelled.cheque), 0);
  }
}

TEST_F(ChequeTest, without_a_quorum_a_claim_is_no_payment) {
  const ChequeLink link = write(alice, a);
  for (const std::size_t index : {0, 1}) net.set_away(index, true);
  EXPECT_EQ(claim(bob, link).error().kind, FailureKind::unavailable);
  EXPECT_TRUE(bob->accounts().all()->empty());
}

TEST_F(ChequeTest, a_rekey_cancels_the_cheques_of_the_old_phrase) {
  Person thief(alice, directory / "thief");
  const ChequeLink own = write(alice, a);
  const ChequeLink thiefs = write(thief, b);
  ASSERT_TRUE(claim(bob, write(alice, a)));
  ASSERT_TRUE(alice->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  const ChequeLink newer = write(alice, a);
  const RekeyReport report = net.run(finish_rekey(*alice, std::chrono::seconds(60))).value();
  EXPECT_TRUE(report.finished());
  EXPECT_THAT(report.cancelled_cheques, ::testing::UnorderedElementsAre(own.cheque, thiefs.cheque));
  for (const ChequeLink* link : {&own, &thiefs}) EXPECT_EQ(claim(thief, *link)->kind, EndKind::taken);
  EXPECT_EQ(cancel(thief, newer.cheque).error().kind, FailureKind::not_found);
  EXPECT_TRUE(claim(bob, newer)->is_new);
}

// ZEF_CHEQUE_RACES sets the number of races.
TEST_F(ChequeTest, exactly_one_of_a_claim_and_a_cancellation_wins) {
  const char* wanted = std::getenv("ZEF_CHEQUE_RACES");  // NOLINT(concurrency-mt-unsafe)
  const int races = wanted != nullptr ? std::stoi(wanted) : 20;
  const auto up_to = [this](std::uint64_t microseconds) {
    return std::chrono::microseconds(net.rng.below(microseconds));
  };
  for (const auto& validator : net.validators) validator->set_delays([&] { return up_to(2000); });
  int claims = 0;
  int contested = 0;
  std::map<Uid, std::set<Hash>> attempted;
  for (const auto& validator : net.validators)
    validator->intercept([&](const Query& query) -> std::optional<Answer> {
      if (const auto* it = std::get_if<SubmitAttempt>(&query);
          it && it->order.order.request.sequence_number == SequenceNumber(0))
        attempted[it->order.order.request.account].insert(it->order.attempt.request);
      return std::nullopt;
    });
  for (int race = 0; race < races; ++race) {
    SCOPED_TRACE(race);
    const ChequeLink link = write(alice, a);
    const Balance before = balance(a);
    TaskScope scope;
    const Duration late = up_to(6000);  // each side in turn, so that both get to win
    const Running claim(scope, claiming(bob, copy_of(link), race % 2 == 0 ? late : Duration()));
    const Running cancel(scope, cancelling(alice, link.cheque, race % 2 == 0 ? Duration() : late));
    await_both(claim, cancel);
    ASSERT_TRUE(claim.result()) << claim.result().error().message;
    ASSERT_TRUE(cancel.result()) << cancel.result().error().message;

    const bool claimed = bob->keys().has_key(summary(link.cheque).owner.value()).value();
    ASSERT_EQ(summary(link.cheque).next, SequenceNumber(claimed ? 1 : 2));
    ASSERT_EQ(claim.result()->kind, claimed ? EndKind::ours : EndKind::taken);
    ASSERT_EQ(cancel.result()->kind, claimed ? EndKind::taken : EndKind::ours);
    ASSERT_EQ(claim.result()->is_new, claimed);
    ASSERT_EQ(cancel.result()->is_new, !claimed);
    ASSERT_EQ(bob->accounts().view(link.cheque).has_value(), claimed);
    ASSERT_EQ(balance(link.cheque), claimed ? 5000 : 0);
    ASSERT_EQ(balance(a), before + (claimed ? 0 : cancel.result()->amount.value()));
    claims += claimed ? 1 : 0;
    contested += attempted[link.cheque].size() == 2 ? 1 : 0;
  }
  for (const auto& validator : net.validators) validator->intercept(nullptr);
  std::cout << races << " races: " << claims << " claimed, " << races - claims
            << " cancelled; both orders were sent in " << contested << "\n";
  EXPECT_GT(claims, 0);
  EXPECT_LT(claims, races);
  EXPECT_GT(contested, races / 4);
}

}  // namespace
}  // namespace zef::wallet::testing
