#include "audit/mirror.h"

#include <gtest/gtest.h>

#include "audit/testing/local_audit.h"
#include "books/testing/public_validator.h"

namespace zef::audit {
namespace {

using books::testing::PublicValidator;

class MirrorTest : public ::testing::Test {
 protected:
  Result<Mirror::Metrics> run() {
    const auto open = [&](const auto& state) { return store::make_memory_store(executor_, state); };
    const auto from_certified = open(validator_.certified());
    const auto from_states = open(validator_.states());
    const auto to_certified = open(certified_);
    const auto to_states = open(states_);
    Mirror mirror({.executor = executor_,
                   .network = net_.network(),
                   .from_certified = *from_certified,
                   .from_states = *from_states,
                   .to_certified = *to_certified,
                   .to_states = *to_states});
    return executor_.run_until(mirror.run());
  }
  std::string faults() {
    testing::LocalAudit audit(net_, certified_, states_);
    EXPECT_TRUE(audit.advance());
    return audit.faults();
  }

  protocol::testing::TestNetwork net_{{.accounts = 12}};
  PublicValidator validator_{net_, {.workers = 2, .seed = 4}};
  zef::testing::ManualExecutor executor_;
  std::shared_ptr<store::MemoryState> certified_ = std::make_shared<store::MemoryState>();
  std::shared_ptr<store::MemoryState> states_ = std::make_shared<store::MemoryState>();
};

TEST_F(MirrorTest, copies_what_an_audit_needs_and_repairs_what_is_damaged) {
  validator_.live(300);
  validator_.settle();
  const auto first = run().value();
  EXPECT_GT(first.copied, 16U);
  EXPECT_EQ(faults(), "");

  const auto again = run().value();
  EXPECT_EQ(again.copied + again.repaired, 0U);
  EXPECT_EQ(again.kept, first.copied + first.kept);

  for (const std::string& key : certified_->list("books/", "", 2).value()) {
    Bytes bytes = certified_->get(key, std::nullopt).value()->bytes;
    bytes.back() ^= 1;
    certified_->damage(key, bytes);
  }
  EXPECT_NE(faults(), "");
  EXPECT_EQ(run().value().repaired, 2U);
  EXPECT_EQ(faults(), "");
}

TEST_F(MirrorTest, repairs_a_head_with_a_damaged_network_id) {
  for (int i = 0; i < 3; ++i) {
    validator_.live(20);
    validator_.settle();
  }
  const std::uint64_t newest = run().value().head;
  for (const std::uint64_t number : {std::uint64_t{1}, newest}) {
    Bytes bytes = certified_->get(books::head_key(number), std::nullopt).value()->bytes;
    bytes[9] ^= 1;
    certified_->damage(books::head_key(number), bytes);
    EXPECT_EQ(run().value().repaired, 1U) << number;
  }
  EXPECT_EQ(faults(), "");
}

TEST_F(MirrorTest, copies_nothing_that_is_damaged_itself) {
  validator_.live(300);
  validator_.publish(0, true);
  const std::string key = validator_.certified()->list("books/", "", 1).value().front();
  validator_.certified()->damage(key, Bytes(100));
  EXPECT_EQ(run().error().kind, ErrorKind::corrupt);
  EXPECT_FALSE(certified_->get("head", std::nullopt).value());
}

}  // namespace
}  // namespace zef::audit
