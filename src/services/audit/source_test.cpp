// Sources: their keys, their chains of heads, their mirrors, and hosts that fail.
#include "audit/testing/verdict_fixture.h"
#include "store/errors.h"
#include "store/forwarding_store.h"

namespace zef::audit {
namespace {

using namespace protocol;
using testing::Bucket;
using ::testing::HasSubstr;
using testing::LocalAudit;
using ::testing::StartsWith;
using SourceTest = testing::VerdictFixture;

TEST_F(SourceTest, a_fork_behind_missing_heads_is_never_clean) {
  const testing::Buckets copy;
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  EXPECT_EQ(resume(bucket_), "clean");
  ASSERT_TRUE(mirror(bucket_, copy));
  Bucket twin(net_);
  twin.publish();
  twin.segments = bucket_.segments;
  for (int i = 0; i < 70; ++i) twin.publish();
  std::filesystem::copy(directory_ / "state", directory_ / "before");
  for (const std::uint64_t number : {3, 1, 2}) {
    for (const std::string& found : {resume(twin), audit({bucket_, twin})})
      EXPECT_THAT(found, StartsWith("fork: ")) << number;
    EXPECT_NE(mirror(twin, copy).value().fork, "");
    ASSERT_TRUE(twin.certified->del(books::head_key(number)));
    std::filesystem::copy(directory_ / "before", directory_ / "state",
                          std::filesystem::copy_options::overwrite_existing);
  }
  EXPECT_EQ(audit({twin}), "clean");
  for (const std::string& found : {resume(twin), resume(twin), audit({bucket_, twin})})
    EXPECT_THAT(found, HasSubstr("cannot be linked"));
  EXPECT_EQ(mirror(twin, copy).value().unlinked, 3U);
}

TEST_F(SourceTest, a_resumed_audit_follows_a_mirror_that_has_only_recent_files) {
  const testing::Buckets copy;
  for (std::uint64_t i = 1; i <= 2; ++i) {
    for (int head = 0; head < 70; ++head) {
      transfer(bucket_, alice_, 5);
      bucket_.publish();
    }
    ASSERT_TRUE(mirror(bucket_, copy));
    EXPECT_EQ(resume(copy), "clean");
    EXPECT_EQ(statistics().requests, 70 * i);
  }
  EXPECT_EQ(copy.certified->list("heads/", "", 1000).value().size(), 140U);
  EXPECT_LE(copy.certified->list("books/", "", 1000).value().size(), 20U);
}

TEST_F(SourceTest, a_signed_junk_catalog_cannot_shorten_the_replay) {
  for (const Bytes& junk : {to_bytes("junk"), to_bytes("<html>")}) {
    Bucket liar(net_);
    liar.publish();
    liar.head.catalogs[3] = crypto::sha256(junk);
    Bucket::put(*liar.certified, books::catalog_key(crypto::sha256(junk)), junk);
    liar.sign();
    liar.publish();
    EXPECT_THAT(audit({liar}), StartsWith("catalog: "));
  }
}

TEST_F(SourceTest, a_fault_is_saved_and_so_is_the_progress_of_other_sources) {
  Bucket liar(net_, 1), twin(net_), reformed(net_, 1);
  liar.rows[0].balance += 1;
  transfer(bucket_, alice_, 5);
  for (Bucket* source : {&bucket_, &liar, &twin, &reformed}) source->publish();
  EXPECT_THAT(audit({bucket_, liar}, {.state_file = directory_ / "state"}), StartsWith("state: "));
  EXPECT_THAT(audit({twin, reformed}, {.state_file = directory_ / "state"}), StartsWith("fork: "));
  EXPECT_EQ(report_.sources[1].faults.at(0).rule, "state");
}

TEST_F(SourceTest, a_repaired_file_clears_its_fault) {
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  const testing::Buckets copy;
  ASSERT_TRUE(mirror(bucket_, copy));
  copy.certified->damage(copy.certified->list("books/", "", 1).value().front(), Bytes(100));
  for (int i = 0; i < 2; ++i) EXPECT_THAT(resume(copy), StartsWith("book: "));
  ASSERT_TRUE(mirror(bucket_, copy));
  EXPECT_EQ(resume(copy), "clean");
}

TEST_F(SourceTest, the_first_head_has_no_predecessor) {
  bucket_.head.before.bytes[0] = 1;
  bucket_.publish();
  EXPECT_THAT(audit(), StartsWith("head: "));
}

TEST_F(SourceTest, an_invalid_copy_of_the_head_is_ignored) {
  Bucket foreign(net_, 1);
  foreign.publish();
  for (int i = 0; i < 9; ++i) bucket_.publish();
  for (const Bytes& hint :
       {Bytes{2, 0}, Bytes{1, 0}, Bytes(), foreign.certified->get("head", std::nullopt).value()->bytes}) {
    Bucket::put(*bucket_.certified, "head", hint);
    EXPECT_EQ(audit(), "clean");
    EXPECT_EQ(statistics().head, 9U);
  }
}

TEST_F(SourceTest, unsigned_bytes_of_one_source_do_not_end_the_audit_of_others) {
  Bucket other(net_, 1);
  bucket_.publish();
  LocalAudit watch(net_, {bucket_, other});
  for (const std::string& key : {books::head_key(2), ledger::epoch_key(Epoch(1))})
    for (const Bytes& bytes : {Bytes{2, 0}, Bytes{1, 0}}) {
      Bucket::put(*bucket_.certified, key, bytes);
      other.publish();
      static_cast<void>(watch.advance());
      EXPECT_NE(watch.report.sources[0].verdict(), AuditVerdict::clean);
      EXPECT_EQ(watch.statistics(1).proven_head, other.head.number);
      EXPECT_FALSE(watch.auditor.has_lasting_fault());
      ASSERT_TRUE(bucket_.certified->del(key));
    }
  ASSERT_TRUE(watch.advance());
  EXPECT_EQ(watch.report.verdict(), AuditVerdict::clean);
}

TEST_F(SourceTest, an_unknown_key_is_unproven_unless_it_continues_a_known_one) {
  Bucket newcomer(net_);
  bucket_.publish();
  for (Bucket* source : {&newcomer, &bucket_}) {
    source->key = &net_.account_key(0);
    source->publish();
  }
  EXPECT_THAT(audit({newcomer}), StartsWith("no key of a known epoch"));
  EXPECT_EQ(report_.sources[0].name, "");
  EXPECT_THAT(audit(), StartsWith("head: "));
}

TEST_F(SourceTest, a_mirror_keeps_signed_heads_and_reports_a_fork) {
  const Bucket copy(net_);
  transfer(bucket_, alice_, 5);
  for (int i = 0; i < 2; ++i) bucket_.publish();
  ASSERT_TRUE(mirror(bucket_, copy));
  const Bytes head = copy.certified->get("head", std::nullopt).value()->bytes;
  Bucket rewritten(net_), foreign(net_, 1);
  for (int i = 0; i < 3; ++i) {
    rewritten.publish();
    const std::string evidence = mirror(rewritten, copy).value().fork;
    ASSERT_THAT(evidence, StartsWith("certified/forks/")) << i;
    EXPECT_TRUE(copy.certified->get(evidence.substr(evidence.find('/') + 1), std::nullopt).value());
  }
  foreign.publish();
  EXPECT_EQ(mirror(foreign, copy).error().kind, ErrorKind::refused);
  EXPECT_EQ(copy.certified->get("head", std::nullopt).value()->bytes, head);
  EXPECT_EQ(audit({copy}), "clean");
}

TEST_F(SourceTest, a_mirror_without_numbered_heads_still_reports_a_fork) {
  const testing::Buckets copy;
  Bucket twin(net_);
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  ASSERT_TRUE(mirror(bucket_, copy));
  ASSERT_TRUE(copy.certified->del(books::head_key(1)));
  for (int i = 0; i < 2; ++i) {
    twin.publish();
    EXPECT_NE(mirror(twin, copy).value().fork, "") << i;
  }
  EXPECT_EQ(mirror(bucket_, copy).value().copied, 1U);
  EXPECT_EQ(audit({copy}), "clean");
}

TEST_F(SourceTest, a_mirror_keeps_a_signed_epoch_and_repairs_a_damaged_one) {
  const testing::Buckets copy;
  const std::string key = ledger::epoch_key(Epoch(1));
  const Bytes real = codec::encode(net_.next_epoch()), forged = codec::encode(net_.next_epoch({1}));
  Bucket::put(*bucket_.certified, key, real);
  bucket_.publish();
  ASSERT_TRUE(mirror(bucket_, copy));
  Bytes damaged = real;
  damaged[damaged.size() / 2] ^= 1;
  Bucket::put(*copy.certified, key, damaged);
  EXPECT_EQ(mirror(bucket_, copy).value().repaired, 1U);
  Bucket::put(*bucket_.certified, key, forged);
  EXPECT_EQ(mirror(bucket_, copy).value().fork, "certified/forks/" + crypto::sha256(forged).hex());
  EXPECT_EQ(copy.certified->get(key, std::nullopt).value()->bytes, real);
}

TEST_F(SourceTest, a_mirror_reports_the_heads_and_epochs_that_it_could_not_copy) {
  const Bytes page = to_bytes("<html>");  // counts as denied access
  const auto gaps_and_warnings = [&] {
    const Mirror::Metrics done = mirror(bucket_, testing::Buckets()).value();
    return std::pair(done.gaps.size(), done.warnings.size());
  };
  for (int i = 0; i < 4; ++i) bucket_.publish();
  EXPECT_EQ(gaps_and_warnings(), std::pair(0UL, 0UL));
  Bucket::put(*bucket_.certified, ledger::epoch_key(Epoch(1)), page);
  EXPECT_EQ(gaps_and_warnings(), std::pair(1UL, 0UL));
  Bucket::put(*bucket_.certified, books::head_key(UINT64_MAX), page);
  EXPECT_EQ(gaps_and_warnings(), std::pair(0UL, 1UL)) << "this host may deny access to all that it lacks";
  EXPECT_TRUE(mirror(bucket_, testing::Buckets()).value().warnings.at(0).contains("this is normal"));
  ASSERT_TRUE(bucket_.certified->del(ledger::epoch_key(Epoch(1))));
  Bucket::put(*bucket_.certified, books::head_key(3), page);
  EXPECT_EQ(gaps_and_warnings(), std::pair(1UL, 0UL));
  while (bucket_.head.number < 3 + links_required) bucket_.sign();
  EXPECT_EQ(gaps_and_warnings(), std::pair(0UL, 1UL)) << "no audit needs so old a head";
}

TEST_F(SourceTest, a_mirror_restores_emptied_buckets_only_if_their_heads_extend_its_own) {
  const testing::Buckets stale, current;
  Bucket twin(net_);
  transfer(bucket_, alice_, 5);
  for (const testing::Buckets* copy : {&stale, &current}) {
    twin.publish();
    bucket_.publish();
    ASSERT_TRUE(mirror(bucket_, *copy));
  }
  for (const auto& state : {bucket_.certified, bucket_.states}) {
    const std::vector<std::string> keys = state->list("", "", 1000).value();
    for (const std::string& key : keys) ASSERT_TRUE(state->del(key));
  }
  bucket_.sign();
  const Bytes head = bucket_.certified->get("head", std::nullopt).value()->bytes;

  const Mirror::Metrics unlinked = mirror(stale, bucket_).value();
  EXPECT_THAT(unlinked.gaps, ::testing::ElementsAre(HasSubstr("no public head links them")));
  const Mirror::Metrics forked = mirror(twin, bucket_).value();
  EXPECT_NE(forked.fork, "");
  EXPECT_EQ(unlinked.copied + forked.copied, 0U);
  EXPECT_NE(audit(), "clean");

  EXPECT_TRUE(mirror(current, bucket_).value().gaps.empty());
  EXPECT_EQ(audit(), "clean");
  EXPECT_EQ(bucket_.certified->get("head", std::nullopt).value()->bytes, head);
  EXPECT_THAT(mirror(current, bucket_).value().gaps, ::testing::ElementsAre(HasSubstr("lagging")));
  const std::vector<std::string> catalogs = current.certified->list("catalogs/", "", 1000).value();
  for (const std::string& key : catalogs) ASSERT_TRUE(current.certified->del(key));
  EXPECT_THAT(mirror(current, bucket_).value().gaps, ::testing::ElementsAre(HasSubstr("lagging")));
}

TEST_F(SourceTest, a_web_page_in_place_of_a_file_is_never_a_fault) {
  const Bytes page = to_bytes("\xEF\xBB\xBF\n<!DOCTYPE html><title>Not found</title>");
  bucket_.publish();
  for (const std::string& missing : {books::head_key(2), ledger::epoch_key(Epoch(1))})
    Bucket::put(*bucket_.certified, missing, page);
  EXPECT_EQ(audit(), "clean");
  Bucket::put(*bucket_.certified, books::catalog_key(bucket_.head.catalogs[0].value()), page);
  LocalAudit local(net_, bucket_.certified, bucket_.states);
  EXPECT_EQ(local.advance().error().kind, ErrorKind::io);
  EXPECT_EQ(local.faults(), "");
}

// Denies access to missing objects, as a bucket does that forbids listing, and to those below a prefix.
class DenyingStore final : public store::ForwardingStore {
 public:
  DenyingStore(store::ObjectStore& inner, const std::string& prefix) : ForwardingStore(inner), prefix_(prefix) {}
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    auto object = co_await ForwardingStore::get(key, range);
    if (!object.value() || key.starts_with(prefix_)) co_return store::store_fail(store::StoreErrorKind::denied, "403");
    co_return object;
  }

 private:
  const std::string& prefix_;
};

TEST_F(SourceTest, a_denial_is_an_error_and_the_next_pass_continues) {
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  for (std::string prefix : {"books/", "catalogs/", "heads/"}) {
    zef::testing::ManualExecutor executor;
    const auto certified = store::make_memory_store(executor, bucket_.certified);
    const Location location = location_of("host", std::make_shared<DenyingStore>(*certified, prefix),
                                          store::make_memory_store(executor, bucket_.states));
    Auditor auditor = Auditor::open(executor, net_.genesis(), net_.network(), {location}, {}).value();
    report_ = executor.run_until(auditor.advance()).value();
    EXPECT_THAT(summary(), StartsWith("error: host: certified/" + prefix));
    prefix = "nothing/";
    report_ = executor.run_until(auditor.advance()).value();
    EXPECT_EQ(summary(), "clean");
    EXPECT_EQ(statistics().requests, 1U);
  }
}

class SlowStore final : public store::ForwardingStore {
 public:
  SlowStore(store::ObjectStore& inner, Executor& executor) : ForwardingStore(inner), executor_(executor) {}
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    co_await sleep_for(executor_, std::chrono::seconds(4));
    co_return co_await ForwardingStore::get(key, range);
  }

 private:
  Executor& executor_;
};

TEST_F(SourceTest, a_slow_source_does_not_hold_up_a_watcher) {
  Bucket slow(net_, 1);
  for (Bucket* source : {&bucket_, &slow}) source->publish();
  zef::testing::ManualExecutor executor;
  const auto certified = store::make_memory_store(executor, slow.certified);
  std::vector<Location> locations = LocalAudit::locations_of(executor, {bucket_});
  locations.push_back(location_of("slow", std::make_shared<SlowStore>(*certified, executor),
                                  store::make_memory_store(executor, slow.states)));
  Auditor auditor =
      Auditor::open(executor, net_.genesis(), net_.network(), locations, {.delay_max = std::chrono::seconds(10)})
          .value();
  report_ = executor.run_until(auditor.advance()).value();
  EXPECT_THAT(report_.sources[1].gaps, ::testing::Contains("still being read after 10 s"));
  EXPECT_EQ(report_.sources[0].verdict(), AuditVerdict::clean);
  // It is read between the passes, which no longer wait for it.
  for (int pass = 0; pass < 100 && report_.verdict() != AuditVerdict::clean; ++pass) {
    executor.advance(std::chrono::seconds(4));
    transfer(bucket_, alice_, 5);
    bucket_.publish();
    const MonotonicTime began = executor.now();
    report_ = executor.run_until(auditor.advance()).value();
    ASSERT_EQ(executor.now(), began);
    ASSERT_EQ(statistics(0).proven_head, bucket_.head.number);
  }
  EXPECT_EQ(summary(), "clean");
}

// While `fails` is set, a catalog takes half a minute and then does not come.
class HangingStore final : public store::ForwardingStore {
 public:
  HangingStore(store::ObjectStore& inner, Executor& executor) : ForwardingStore(inner), executor_(executor) {}
  Task<store::StoreResult<std::optional<store::Object>>> get(std::string key,
                                                             std::optional<store::Range> range) override {
    if (!fails || !key.starts_with("catalogs/")) co_return co_await ForwardingStore::get(key, range);
    co_await sleep_for(executor_, std::chrono::seconds(30));
    co_return store::store_fail(store::StoreErrorKind::unavailable, "503");
  }

  bool fails = false;

 private:
  Executor& executor_;
};

TEST_F(SourceTest, an_unreadable_source_stays_so_while_a_watcher_tries_it_again) {
  Bucket other(net_, 1);
  other.publish();
  bucket_.publish();
  for (const bool is_alone : {false, true}) {
    zef::testing::ManualExecutor executor;
    const auto certified = store::make_memory_store(executor, bucket_.certified);
    const auto hanging = std::make_shared<HangingStore>(*certified, executor);
    std::vector<Location> locations{location_of("host", hanging, store::make_memory_store(executor, bucket_.states))};
    if (!is_alone) locations.push_back(LocalAudit::locations_of(executor, {other}).front());
    const Duration share = std::chrono::seconds(10);
    Auditor auditor = Auditor::open(executor, net_.genesis(), net_.network(), locations, {.delay_max = share}).value();
    const auto is_unreadable_in_next_pass = [&] {
      executor.advance(share);
      const MonotonicTime began = executor.now();
      report_ = executor.run_until(auditor.advance()).value();
      EXPECT_TRUE(executor.now() - began <= share);
      return report_.sources[0].error.has_value();
    };
    ASSERT_FALSE(is_unreadable_in_next_pass());
    hanging->fails = true;
    transfer(bucket_, alice_, 5);
    bucket_.publish();
    for (int pass = 0; !is_unreadable_in_next_pass(); ++pass) ASSERT_LT(pass, 10);
    EXPECT_EQ(statistics().age, 1U);
    for (int pass = 0; pass < 10; ++pass) EXPECT_TRUE(is_unreadable_in_next_pass()) << pass;
    hanging->fails = false;
    for (int pass = 0; is_unreadable_in_next_pass(); ++pass) ASSERT_LT(pass, 10);
    EXPECT_EQ(summary(), "clean");
  }
}

TEST_F(SourceTest, a_watcher_that_is_killed_while_it_reads_a_slow_source_resumes_without_a_fault) {
  Bucket slow(net_, 1);
  bucket_.publish();
  for (std::uint64_t payer = 0; payer < 8; ++payer) {
    protocol::testing::Chain chain(net_, payer);
    transfer(slow, chain, 5, (payer + 1) % 8);
  }
  slow.publish();
  for (int passes = 1; passes == 1 || statistics(1).proven_head == 0; ++passes) {
    std::filesystem::remove(directory_ / "state");
    {
      zef::testing::ManualExecutor executor;
      const auto certified = store::make_memory_store(executor, slow.certified);
      const auto states = store::make_memory_store(executor, slow.states);
      std::vector<Location> locations = LocalAudit::locations_of(executor, {bucket_});
      locations.push_back(location_of("source-1", std::make_shared<SlowStore>(*certified, executor),
                                      std::make_shared<SlowStore>(*states, executor)));
      const Auditor::Options options{.state_file = directory_ / "state", .delay_max = std::chrono::seconds(1)};
      Auditor auditor = Auditor::open(executor, net_.genesis(), net_.network(), locations, options).value();
      for (int pass = 0; pass < passes; ++pass) {
        executor.advance(std::chrono::seconds(4));
        report_ = executor.run_until(auditor.advance()).value();
      }
    }
    const AuditResult interrupted = report_;
    ASSERT_EQ(audit({bucket_, slow}, {.state_file = directory_ / "state"}), "clean") << passes;
    ASSERT_EQ(report_.ledger_requests, 8U);
    report_ = interrupted;
  }
}

TEST_F(SourceTest, a_copy_with_a_forged_epoch_charges_no_key) {
  const Adoption real = net_.next_epoch({1, 2});
  const Adoption forged = net_.next_epoch({1, 2, 3});
  protocol::testing::TestNetwork later;  // which has made the same first decision
  later.begin_epoch({1, 2});
  const Request request{Epoch(1), net_.uid(0), {}, Hash{net_.id().bytes}, Skip{}};
  const testing::Buckets lagging;
  bucket_.publish();
  ASSERT_TRUE(mirror(bucket_, lagging));
  bucket_.execute(net_.uid(0), later.proof(request, {1, 2, 3}));
  bucket_.publish();
  Bucket::put(*bucket_.certified, ledger::epoch_key(Epoch(1)), codec::encode(forged));
  audit({bucket_, lagging});
  EXPECT_TRUE(report_.sources[1].faults.empty()) << "it does not publish that epoch";
  Bucket honest(net_, 3);
  audit({bucket_, honest}, {.state_file = directory_ / "state"});
  LocalAudit watch(net_, {bucket_, honest});
  static_cast<void>(watch.advance());
  EXPECT_FALSE(watch.report.sources[0].faults.at(0).is_signed);
  EXPECT_FALSE(watch.auditor.has_lasting_fault());
  Bucket::put(*honest.certified, ledger::epoch_key(Epoch(1)), codec::encode(real));
  honest.publish();
  ASSERT_TRUE(watch.advance());
  EXPECT_EQ(watch.report.conflicts.at(0).rule, "epoch");
  EXPECT_EQ(watch.faults(), "");
  EXPECT_EQ(audit({bucket_, honest}, {.state_file = directory_ / "state"}), "epoch: epoch 1");
}

TEST_F(SourceTest, heads_are_saved_after_an_epoch_change_although_a_source_is_gone) {
  const testing::Buckets gone;
  const Auditor::Options options{.state_file = directory_ / "state"};
  Bucket twin(net_);
  transfer(bucket_, alice_, 5);
  for (Bucket* source : {&bucket_, &twin}) {
    Bucket::put(*source->certified, ledger::epoch_key(Epoch(1)), codec::encode(net_.next_epoch()));
    source->publish();
  }
  EXPECT_THAT(audit({bucket_, gone}, options), StartsWith("error: source-1"));
  EXPECT_THAT(audit({twin, gone}, options), StartsWith("fork: "));
}

TEST_F(SourceTest, another_source_does_not_hide_a_damaged_epoch) {
  Bucket other(net_, 1);
  Bytes decision = codec::encode(net_.next_epoch());
  Bucket::put(*other.certified, ledger::epoch_key(Epoch(1)), decision);
  decision.pop_back();
  Bucket::put(*bucket_.certified, ledger::epoch_key(Epoch(1)), decision);
  for (Bucket* source : {&bucket_, &other}) source->publish();
  EXPECT_THAT(audit({bucket_, other}), StartsWith("head: certified/epochs/"));
  EXPECT_EQ(report_.sources[1].verdict(), AuditVerdict::clean);
}

TEST_F(SourceTest, a_briefly_missing_file_does_not_end_a_watch) {
  transfer(bucket_, alice_, 5);
  bucket_.publish();
  const std::string key = bucket_.certified->list("books/", "", 1).value().front();
  const Bytes book = bucket_.certified->get(key, std::nullopt).value()->bytes;
  ASSERT_TRUE(bucket_.certified->del(key));
  LocalAudit watch(net_, {bucket_});
  ASSERT_TRUE(watch.advance());
  EXPECT_FALSE(watch.report.sources[0].faults.at(0).is_signed);
  EXPECT_FALSE(watch.auditor.has_lasting_fault());
  Bucket::put(*bucket_.certified, key, book);
  ASSERT_TRUE(watch.advance());
  EXPECT_EQ(watch.report.verdict(), AuditVerdict::clean);
}

TEST_F(SourceTest, credits_without_a_cause_get_only_a_share_of_the_state_file) {
  constexpr std::uint64_t recipients = 200, requests = 500;
  std::vector<Payment> payments;
  for (std::uint64_t i = 0; i < recipients; ++i)
    payments.push_back({Account{net_.uid(1).child(SequenceNumber(i))}, Amount(1), {}});
  std::vector<Request> chain;
  for (std::uint64_t number = 0; number < requests; ++number) {
    chain.push_back(alice_.next(Transfer{{payments.begin(), payments.end()}}));
    for (const Payment& payment : payments)
      bucket_.receive(std::get<Account>(payment.recipient).uid, net_.uid(0), number, 1);
  }
  bucket_.publish();
  EXPECT_NE(resume(bucket_), "clean");
  EXPECT_THAT(report_.sources[0].gaps, ::testing::Contains(HasSubstr("too many credits")));
  EXPECT_LT(statistics().credits, recipients * requests / 2);
  // The same credits are read once their requests are there, wherever those come in the order of groups.
  for (std::size_t first = 0; first < requests; first += 4)
    bucket_.execute(net_.uid(0), net_.chain_proof(std::span(chain).subspan(first, 4)));
  bucket_.publish();
  for (const std::string& found : {resume(bucket_), audit()}) EXPECT_EQ(found, "clean");
  EXPECT_EQ(statistics().credits, recipients * requests);
}

}  // namespace
}  // namespace zef::audit
