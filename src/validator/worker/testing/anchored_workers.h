// Two workers on a store with an external anchor, and ways to damage that store.
#pragma once

#include <gmock/gmock.h>

#include "ledger/external_anchor.h"
#include "store/faulty_store.h"
#include "worker/testing/two_workers.h"

namespace zef::worker::testing {

struct AnchoredWorkers : TwoWorkers {
  using Backup = std::map<std::string, Bytes>;

  zef::testing::ManualExecutor& executor = validator.executor();
  zef::testing::SeededRng rng{3};
  store::MemoryState& bucket = *validator.bucket();
  std::unique_ptr<store::ObjectStore> plain = store::make_memory_store(executor, validator.bucket());
  store::FaultyStore anchor{store::make_memory_store(executor), executor, rng};
  ledger::ExternalAnchor joined{*plain, anchor};
  protocol::testing::Chain alice{net, 0};
  protocol::ShardId shard = protocol::shard_of(net.uid(0));
  std::string group = ledger::group_key(ledger::group_of(shard));
  std::string home = shard.value() < 512 ? "w0" : "w1";
  std::string other = home == "w0" ? "w1" : "w0";

  void SetUp() override {
    ASSERT_TRUE(run(ledger::enrol(pair(), rng)));
    validator.wrap_stores([this](std::unique_ptr<store::ObjectStore> inner) {
      return std::make_unique<ledger::ExternalAnchor>(std::move(inner), anchor);
    });
  }
  void TearDown() override { crash_all(); }  // the workers use `anchor`

  template <class T>
  T run(Task<T> task) {
    return executor.run_until(std::move(task));
  }
  void pass(int seconds) { executor.advance(std::chrono::seconds(seconds)); }
  ledger::AnchorPair pair(std::string url = "s3://store") { return {executor, *plain, anchor, std::move(url)}; }
  void crash_all() {
    validator.crash("w0");
    validator.crash("w1");
  }
  void stop(const std::string& name) {
    ASSERT_TRUE(run(validator.find(name)->drain()));
    validator.crash(name);
  }
  ledger::ShardEntry entry() { return validator.map().entries[shard.value()]; }

  protocol::Query order(std::uint64_t amount) {
    return protocol::SubmitOrder{net.order(alice.peek(protocol::testing::pay(net.uid(1), amount)), alice.key())};
  }
  bool votes(std::uint64_t amount) { return std::holds_alternative<protocol::Voted>(validator.ask(order(amount))); }
  void pay_times(int count) {
    for (int i = 0; i < count; ++i)
      ASSERT_TRUE(std::holds_alternative<protocol::SignedAccountState>(
          validator.ask(protocol::SubmitProof{alice.proof(protocol::testing::pay(net.uid(1), 2))})));
  }
  void expect_vote_remembered() {
    EXPECT_TRUE(std::holds_alternative<protocol::PreviousRequestPending>(refusal_of(validator.ask(order(99)))));
  }
  void expect_blocked_by(const std::string& key) {
    EXPECT_THAT(describe(refusal_of(validator.ask(order(99)))), ::testing::HasSubstr(key));
  }

  Bytes get(const std::string& key) { return bucket.get(key, std::nullopt).value().value().bytes; }
  void lose(const std::string& key) { ASSERT_TRUE(bucket.del(key)); }
  void put(const std::string& key, Bytes bytes) {
    lose(key);
    ASSERT_TRUE(bucket.put_if_absent(key, store::content(std::move(bytes))));
  }
  void rot(const std::string& key) {
    Bytes bytes = get(key);
    bytes[20] ^= 1U;
    bucket.damage(key, std::move(bytes));
  }
  Backup back_up() {
    Backup copy;
    const auto keys = bucket.list("", "", bucket.object_count());
    for (const std::string& key : *keys) copy[key] = get(key);
    return copy;
  }
  void restore(const Backup& copy) {
    for (const auto& [key, bytes] : back_up()) lose(key);
    for (const auto& [key, bytes] : copy) put(key, bytes);
  }
};

}  // namespace zef::worker::testing
