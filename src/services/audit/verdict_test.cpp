// What "clean" requires, one case for each kind of lie or gap. tests/forgeries searches for others.
#include "audit/claim_rules.h"
#include "audit/testing/verdict_fixture.h"
#include "sqlite/database.h"

namespace zef::audit {
namespace {

using namespace protocol;
using protocol::testing::pay;
using testing::Bucket;
using testing::Buckets;
using ::testing::HasSubstr;
using testing::LocalAudit;
using ::testing::StartsWith;
using VerdictTest = testing::VerdictFixture;

TEST_F(VerdictTest, a_certificate_under_another_account_is_a_fault) {
  bucket_.execute(net_.uid(1), alice_.proof(pay(net_.uid(2), 5)));
  bucket_.receive(net_.uid(2), net_.uid(1), 0, 5);
  bucket_.publish();
  for (const std::string& found : {audit(), audit_account(1), audit_account(2)})
    EXPECT_EQ(found, "certificate: the certificate belongs to account 0");
}

TEST_F(VerdictTest, invented_money_is_never_proven) {
  const auto with_credit = [&](const Uid& sender, std::uint64_t amount) {
    Bucket liar(net_);
    liar.receive(net_.uid(1), sender, 0, amount);
    liar.publish();
    EXPECT_NE(audit({liar}, {.account = net_.uid(1)}), "clean");
    return audit({liar});
  };
  EXPECT_THAT(with_credit(net_.uid(999), 5), HasSubstr("which cannot exist"));
  EXPECT_THAT(with_credit(net_.uid(3), 1'000'000'000), StartsWith("supply: "));
  EXPECT_THAT(with_credit(net_.uid(3), 5), HasSubstr("certified cause is not published"));
  for (const auto& [fees, finding] : {std::pair(5, "claim more fees"), std::pair(1'000'000'000, "supply: ")}) {
    bucket_.rows[1].fees = fees;
    bucket_.rows[1].balance = bucket_.rows[0].balance + fees;
    bucket_.publish();
    EXPECT_THAT(audit(), HasSubstr(finding));
  }
}

TEST_F(VerdictTest, a_claim_without_an_answer_stays_unproven_however_it_is_repacked) {
  bucket_.publish();
  bucket_.receive(net_.uid(1), net_.uid(3), 0, 5);
  for (std::uint64_t age = 0; age <= replay_age_max; ++age) {
    transfer(bucket_, alice_, 1, 1);
    bucket_.publish();
    if (age > clean_age_max && age < replay_age_max - 1) continue;
    const char* expected = age < clean_age_max ? "clean" : "credits or accounts whose";
    for (const std::string& found : {audit(), audit_account(1), resume(bucket_)})
      EXPECT_THAT(found, StartsWith(expected)) << age;
    EXPECT_EQ(statistics().proven_head, 1U);
    EXPECT_EQ(statistics().requests, age < clean_age_max ? 0 : age + 1) << "a clean report describes the proven head";
  }
}

TEST_F(VerdictTest, an_account_with_fee_income_is_unproven_although_an_earlier_head_has_none) {
  bucket_.publish();
  bucket_.rows[1].fees = 5;
  bucket_.rows[1].balance += 5;
  bucket_.publish();
  EXPECT_EQ(audit_account(1), "only an audit of all accounts proves fee income");
}

TEST_F(VerdictTest, a_hidden_credit_is_found_across_passes) {
  bucket_.publish();
  bucket_.execute(net_.uid(0), alice_.proof(pay(net_.uid(2), 5)));
  transfer(bucket_, alice_, 6);
  bucket_.publish();
  EXPECT_EQ(resume(bucket_), "clean");
  std::ranges::fill(bucket_.seen, 2);
  bucket_.publish();
  for (const std::string& found : {audit(), resume(bucket_)}) EXPECT_THAT(found, StartsWith("hidden: "));
}

TEST_F(VerdictTest, a_worker_that_publishes_late_gives_its_validator_no_fault) {
  bucket_.receive(net_.uid(2), net_.uid(0), 0, 5);
  for (std::uint64_t i = 0; i <= replay_age_max; ++i) bucket_.publish();
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(resume(bucket_), StartsWith("credits or accounts whose"));
    EXPECT_EQ(report_.verdict(), AuditVerdict::incomplete);
  }
  bucket_.execute(net_.uid(0), alice_.proof(pay(net_.uid(2), 5)));
  bucket_.publish();
  EXPECT_EQ(resume(bucket_), "clean");
}

TEST_F(VerdictTest, a_state_file_that_has_lost_a_claim_is_damaged) {
  bucket_.receive(net_.uid(2), net_.uid(0), 0, 5);
  bucket_.publish();
  EXPECT_NE(resume(bucket_), "clean");
  ASSERT_TRUE(sqlite::Database::open(directory_ / "state").value()->run("DELETE FROM claim"));
  zef::testing::ManualExecutor executor;
  const auto opened = Auditor::open(executor, net_.genesis(), net_.network(), {}, {.state_file = directory_ / "state"});
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().kind, ErrorKind::corrupt);
}

TEST_F(VerdictTest, age_counts_rounds_for_any_number_of_workers) {
  bucket_.publish();
  bucket_.execute(net_.uid(0), alice_.proof(pay(net_.uid(2), 5)));
  for (int round = 0; round < 3; ++round)
    for (std::uint64_t& seen : bucket_.seen) {
      seen = bucket_.head.number;
      bucket_.publish();
    }
  EXPECT_EQ(resume(bucket_), "clean");
  EXPECT_EQ(std::pair(statistics().head, statistics().newest_head), std::pair(1UL, 49UL));
  bucket_.receive(net_.uid(2), net_.uid(0), 0, 5);
  bucket_.publish();
  EXPECT_EQ(resume(bucket_), "clean");
  EXPECT_EQ(std::pair(statistics().head, statistics().age), std::pair(50UL, 0UL));
}

TEST_F(VerdictTest, a_liar_that_stops_publishing_is_clean_for_an_hour_only) {
  bucket_.publish();
  LocalAudit watch(net_, {bucket_});
  const auto verdict_after = [&](int minutes) {
    watch.executor.advance(std::chrono::minutes(minutes));
    EXPECT_TRUE(watch.advance());
    return watch.report.verdict();
  };
  for (const int minutes : {0, 600}) EXPECT_EQ(verdict_after(minutes), AuditVerdict::clean);
  bucket_.receive(net_.uid(1), net_.uid(3), 0, 5);
  bucket_.publish();
  for (const int minutes : {0, 59}) EXPECT_EQ(verdict_after(minutes), AuditVerdict::clean);
  EXPECT_EQ(verdict_after(1), AuditVerdict::incomplete);
}

TEST_F(VerdictTest, a_saved_audit_follows_a_key_to_other_urls_and_accuses_no_lagging_copy) {
  const auto resume_at = [&](const std::string& url, const testing::Buckets& source, int hours) {
    zef::testing::ManualExecutor executor;
    executor.advance(std::chrono::hours(hours));
    std::vector<Location> locations = LocalAudit::locations_of(executor, {source});
    locations.front().url = url;
    Auditor auditor =
        Auditor::open(executor, net_.genesis(), net_.network(), locations, {.state_file = directory_ / "state"})
            .value();
    report_ = executor.run_until(auditor.advance()).value();
    return summary();
  };
  const testing::Buckets lagging;
  bucket_.publish();
  ASSERT_TRUE(mirror(bucket_, lagging));
  bucket_.receive(net_.uid(1), net_.uid(3), 0, 5);
  bucket_.publish();
  EXPECT_EQ(resume_at("first", bucket_, 0), "clean");
  EXPECT_EQ(resume_at("copy", lagging, 1), "clean");
  EXPECT_NE(resume_at("second", bucket_, 1), "clean") << "the hour does not start again";
  EXPECT_EQ(report_.verdict(), AuditVerdict::incomplete);

  bucket_.segments.clear();
  for (std::uint64_t i = 0; i < 2 * clean_age_max; ++i) bucket_.publish();
  EXPECT_EQ(audit(), "clean") << "a fresh audit does not reach the withdrawn credit";
  EXPECT_THAT(resume_at("third", bucket_, 1), StartsWith("back: "));
  EXPECT_THAT(resume_at("fourth", bucket_, 1), StartsWith("back: "));
  EXPECT_THAT(resume_at("copy", lagging, 1), HasSubstr("(found at "));
}

TEST_F(VerdictTest, a_retired_key_stays_clean_only_if_other_sources_corroborate_its_last_claims) {
  Bucket other(net_, 1);
  other.execute(net_.uid(0), net_.proof(alice_.next(pay(net_.uid(2), 5)), {1, 2, 3}));  // which one source confirms
  other.receive(net_.uid(2), net_.uid(0), 0, 5);
  other.publish();
  bucket_.publish();
  LocalAudit watch(net_, {bucket_, other});
  const auto verdict_an_hour_later = [&] {
    EXPECT_TRUE(watch.advance());
    watch.executor.advance(std::chrono::hours(1));
    EXPECT_TRUE(watch.advance());
    return watch.report.verdict();
  };
  bucket_.receive(net_.uid(2), net_.uid(0), 0, 5);
  const Request request = protocol::testing::Chain(net_, 4).next(pay(net_.uid(5), 7));
  bucket_.execute(net_.uid(4), net_.proof(request, {1, 2, 3}));  // the members that stay
  bucket_.publish();
  EXPECT_EQ(verdict_an_hour_later(), AuditVerdict::incomplete);
  Bucket::put(*other.certified, ledger::epoch_key(Epoch(1)), codec::encode(net_.next_epoch({0})));
  EXPECT_EQ(verdict_an_hour_later(), AuditVerdict::clean);
  EXPECT_EQ(watch.statistics().proven_head, 1U);
  EXPECT_TRUE(watch.report.sources[0].has_ended);
  EXPECT_FALSE(watch.report.sources[1].has_ended);

  bucket_.receive(net_.uid(1), net_.uid(3), 0, 5);  // invented
  bucket_.publish();
  EXPECT_EQ(verdict_an_hour_later(), AuditVerdict::incomplete);
  EXPECT_FALSE(watch.report.sources[0].has_ended);
}

TEST_F(VerdictTest, a_retired_key_may_not_drop_an_account) {
  bucket_.publish();
  bucket_.rows.pop_back();
  bucket_.publish();
  Bucket::put(*bucket_.certified, ledger::epoch_key(Epoch(1)), codec::encode(net_.next_epoch({0})));
  LocalAudit watch(net_, {bucket_});
  for (const AuditVerdict verdict : {AuditVerdict::clean, AuditVerdict::incomplete}) {
    ASSERT_TRUE(watch.advance());
    EXPECT_EQ(watch.report.verdict(), verdict);
    watch.executor.advance(std::chrono::hours(1));
  }
}

TEST(ClaimRules, invented_money_and_hidden_credits_are_not_corroborated) {
  EXPECT_FALSE(is_corroborated({.kind = AccountClaim::Kind::fees, .amount = 6}, {.ledger_fees = 5}));
  EXPECT_TRUE(is_corroborated({.kind = AccountClaim::Kind::fees, .amount = 5}, {.ledger_fees = 5}));
  EXPECT_FALSE(is_corroborated({.kind = AccountClaim::Kind::sent, .overtaken = true}, {}));
  EXPECT_FALSE(is_corroborated({.kind = AccountClaim::Kind::received}, {}));
  const Fact payment{.operation = pay(Uid::genesis(2), 5)};
  for (const Balance amount : {5, 6})
    EXPECT_EQ(is_corroborated({.kind = AccountClaim::Kind::received, .account = Uid::genesis(2), .amount = amount},
                              {.cause = payment}),
              amount == 5);
}

TEST_F(VerdictTest, another_source_can_contradict_a_claim_but_not_answer_it) {
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  for (const auto& [amount, finding] :
       {std::pair(5U, "certified cause is not published"), std::pair(6U, "did not cause")}) {
    Bucket other(net_, 1);
    other.receive(net_.uid(2), net_.uid(0), 0, amount);
    other.publish();
    EXPECT_THAT(audit({other, bucket_}, {.account = net_.uid(2)}), HasSubstr(finding));
    EXPECT_THAT(audit({other, bucket_}), HasSubstr(finding));
    EXPECT_EQ(report_.sources[1].verdict(), AuditVerdict::clean);
  }
}

TEST_F(VerdictTest, missing_shards_rows_and_credits_are_gaps) {
  bucket_.publish(0);
  EXPECT_EQ(audit(), "shards that are not published: 1024");
  bucket_.execute(net_.uid(0), alice_.proof(pay(net_.uid(2), 5)));
  bucket_.publish();
  EXPECT_THAT(audit(), HasSubstr("not published as received: 1"));
  bucket_.rows.pop_back();
  bucket_.publish();
  EXPECT_EQ(audit(), "genesis accounts that are missing from the tables: 1");
}

TEST_F(VerdictTest, spending_of_a_missed_payment_waits_for_any_source_and_is_no_fault) {
  Bucket other(net_, 1);
  protocol::testing::Chain bob(net_, 1), carol(net_, 2);
  transfer(other, bob, 500'000, 0);
  other.publish();
  transfer(bucket_, alice_, 7);
  transfer(bucket_, alice_, 1'400'000);
  transfer(bucket_, carol, 2'000'000, 3);
  for (std::uint64_t i = 0; i <= replay_age_max; ++i) bucket_.publish();
  EXPECT_THAT(resume(bucket_), HasSubstr("spent more than"));
  EXPECT_EQ(std::pair(statistics().overdrawn, statistics().behind), std::pair(2UL, 0UL));
  EXPECT_EQ(audit({bucket_, other}, {.state_file = directory_ / "state"}), "clean");
  EXPECT_EQ(std::pair(statistics(0).behind, statistics(1).behind), std::pair(1UL, 3UL));
}

TEST_F(VerdictTest, an_account_proof_takes_the_longest_chain_and_all_credits_once) {
  Bucket second(net_, 1), third(net_, 2);
  protocol::testing::Chain bob(net_, 1);
  for (int i = 0; i < 40; ++i) transfer(bucket_, bob, 900'000, 0);
  second.segments = bucket_.segments;
  for (int i = 0; i < 40; ++i) transfer(second, alice_, 900'000, 1);
  for (Bucket* source : {&bucket_, &second, &third}) source->publish();
  EXPECT_THAT(audit_account(0), HasSubstr("exceeds the supply"));
  EXPECT_THAT(audit_account(1), HasSubstr("spent more than"));
  EXPECT_EQ(audit({bucket_, second, second}, {.account = net_.uid(0)}), "clean");
  EXPECT_FALSE(report_.quorum);
  EXPECT_EQ(audit({bucket_, second, third}, {.account = net_.uid(0)}), "clean");
  EXPECT_TRUE(report_.quorum);
  EXPECT_EQ(std::tuple(proof_.balance, proof_.next.value(), proof_.received), std::tuple(0, 40U, 0U))
      << "a quorum's proof counts no credit that one of the quorum lacks";
  third.segments = bucket_.segments;
  third.publish();
  for (const std::vector<Buckets>& sources : {std::vector<Buckets>{bucket_, second, third}, {bucket_, second}}) {
    EXPECT_EQ(audit(sources, {.account = net_.uid(0)}), "clean");
    EXPECT_EQ(std::tuple(proof_.balance, proof_.next.value(), proof_.received), std::tuple(1'000'000, 40U, 40U));
  }
}

TEST_F(VerdictTest, a_quorum_covers_only_the_epochs_in_which_its_keys_were_a_quorum) {
  Bucket stayed(net_, 1), third(net_, 2), fourth(net_, 3), retired(net_, 2);
  net_.begin_epoch({2, 3});
  third.key = &net_.validator_key(2, Epoch(1));
  fourth.key = &net_.validator_key(3, Epoch(1));
  const Request request{Epoch(1), net_.uid(1), {}, Hash{net_.id().bytes}, pay(net_.uid(2), 5)};
  for (Bucket* source : {&stayed, &third, &fourth}) {
    source->execute(net_.uid(1), net_.proof(request));
    source->receive(net_.uid(2), net_.uid(1), 0, 5);
  }
  for (Bucket* source : {&bucket_, &stayed, &third, &fourth, &retired}) {
    Bucket::put(*source->certified, ledger::epoch_key(Epoch(1)), codec::encode(net_.network().epochs->decisions()[0]));
    source->publish();
  }
  const auto since = [&](const std::vector<testing::Buckets>& sources, const Auditor::Options& options) {
    EXPECT_EQ(audit(sources, options), "clean");
    EXPECT_TRUE(report_.quorum);
    return report_.quorum_since_epoch;
  };
  const std::vector<testing::Buckets> present{stayed, third, fourth}, both{bucket_, stayed, third, fourth, retired};
  EXPECT_EQ(since(present, {}), 1U);
  EXPECT_EQ(since(present, {.account = net_.uid(0)}), 1U);
  EXPECT_EQ(since(present, {.account = net_.uid(1)}), 0U) << "its request shows that it has entered epoch 1";
  EXPECT_EQ(since(both, {}), 0U);
  EXPECT_EQ(since(both, {.account = net_.uid(0)}), 0U);
  EXPECT_EQ(since(both, {.account = net_.uid(2)}), 1U) << "no quorum of epoch 0 publishes its credit";
}

TEST_F(VerdictTest, a_payment_by_retired_keys_needs_more_than_f_weight_of_publishers) {
  Bucket other(net_, 1);
  const Proof proof = net_.proof(alice_.next(pay(net_.uid(2), 5)), {1, 2, 3});
  const Bytes epoch = codec::encode(net_.next_epoch({2, 3}));
  for (Bucket* source : {&bucket_, &other}) {
    source->publish();  // a proven head does not excuse a later one
    source->execute(net_.uid(0), proof);
    source->receive(net_.uid(2), net_.uid(0), 0, 5);
    Bucket::put(*source->certified, ledger::epoch_key(Epoch(1)), epoch);
    source->publish();
  }
  for (const Auditor::Options& options : {Auditor::Options{}, {.account = net_.uid(0)}, {.account = net_.uid(2)}}) {
    EXPECT_EQ(audit({bucket_, other}, options), "clean");
    audit({bucket_}, options);
    EXPECT_EQ(report_.verdict(), AuditVerdict::incomplete);
  }
}

TEST_F(VerdictTest, a_row_that_claims_requests_without_a_book_is_a_fault) {
  bucket_.rows[1].next = SequenceNumber(3);
  bucket_.publish();
  EXPECT_EQ(audit_account(1), "state: the table row counts 3 requests, but the books contain 0");
  EXPECT_EQ(audit_account(0), "clean");
}

TEST_F(VerdictTest, a_blank_row_counts_as_no_account_but_gets_a_verdict) {
  bucket_.rows.push_back({.account = net_.uid(999)});
  bucket_.publish();
  EXPECT_EQ(audit(), "clean");
  EXPECT_EQ(statistics().accounts, net_.genesis().accounts.size());
  EXPECT_EQ(audit_account(999), "clean");
  EXPECT_EQ(proof_, bucket_.rows.back());
}

TEST_F(VerdictTest, an_old_table_is_superseded_and_a_new_one_must_not_be_behind_the_previous_books) {
  for (int i = 0; i < 2; ++i) transfer(bucket_, alice_, 5);
  for (int i = 0; i < 2; ++i) bucket_.publish();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(resume(bucket_), "clean");
  EXPECT_EQ(statistics().superseded, 2U);
  bucket_.rows[2].received = 1;
  bucket_.rows[2].balance += 5;
  bucket_.publish();
  const testing::Buckets copy;
  ASSERT_TRUE(mirror(bucket_, copy));
  for (const std::string& found : {audit(), audit({copy}), audit_account(2), resume(bucket_), resume(bucket_)})
    EXPECT_THAT(found, StartsWith("state: the row of a new table counts"));
}

TEST_F(VerdictTest, a_missing_file_does_not_hide_a_table_that_was_wound_back) {
  const std::vector<books::AccountRow> genesis = bucket_.rows;
  transfer(bucket_, alice_, 5);
  bucket_.rows[2].received = 1;
  bucket_.rows[2].balance += 5;
  bucket_.publish();
  EXPECT_EQ(resume(bucket_), "clean");
  bucket_.rows = genesis;
  // For longer than the changes of an account are remembered.
  for (std::uint64_t round = 0; round <= clean_age_max + 2; ++round) {
    transfer(bucket_, alice_, 5);
    bucket_.publish();
    for (const std::string& key : bucket_.states->list("", "", 100).value()) ASSERT_TRUE(bucket_.states->del(key));
    EXPECT_THAT(resume(bucket_), StartsWith("table: "));
  }
  bucket_.publish();
  EXPECT_THAT(
      resume(bucket_),
      StartsWith("state: the row of a new table counts 0 credits, but an earlier public head's books contain 1"));
}

TEST_F(VerdictTest, history_that_was_removed_or_rewritten_is_a_fault) {
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  EXPECT_EQ(resume(bucket_), "clean");
  bucket_.segments.clear();
  bucket_.publish();
  for (const std::string& found : {audit(), resume(bucket_)}) EXPECT_THAT(found, StartsWith("back: history shrank"));
  Bucket rewritten(net_);
  for (const std::uint64_t amount : {5, 6}) {
    protocol::testing::Chain again(net_, 0);
    rewritten.segments.clear();
    rewritten.execute(net_.uid(0), again.proof(pay(net_.uid(2), amount)));
    rewritten.publish();
  }
  EXPECT_THAT(audit({rewritten}), StartsWith("twice: "));
}

TEST_F(VerdictTest, a_fork_is_found_in_the_middle_of_a_history) {
  Bucket longer(net_, 1), forked(net_, 2);
  protocol::testing::Chain same(net_, 0), other(net_, 0);
  transfer(bucket_, alice_, 5);
  for (std::uint64_t amount = 5; amount < 55; ++amount) transfer(longer, same, amount);
  for (const std::uint64_t amount : {5, 9}) transfer(forked, other, amount);
  for (Bucket* source : {&bucket_, &longer, &forked}) source->publish();
  EXPECT_THAT(audit({bucket_, longer, forked}), "differ: request 1 of account 0");
  EXPECT_EQ(report_.ledger_requests, 1U);
  for (const SourceReport& source : report_.sources)
    EXPECT_EQ(source.verdict(), AuditVerdict::incomplete) << "the order of reading proves nothing";
  EXPECT_EQ(std::pair(report_.sources[1].votes[0].votes, report_.sources[1].votes[3].votes), std::pair(50UL, 0UL));
}

TEST_F(VerdictTest, only_a_proven_head_binds_a_url_to_its_validator) {
  Bucket other(net_, 1);
  for (Bucket* source : {&bucket_, &other}) source->publish();
  const Buckets misplaced;
  Bucket::put(*misplaced.certified, books::head_key(1), other.certified->get("head", std::nullopt).value()->bytes);
  EXPECT_NE(resume(misplaced), "clean");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(resume(bucket_), "clean");
  EXPECT_THAT(resume(other), HasSubstr("start a new audit"));
}

}  // namespace
}  // namespace zef::audit
