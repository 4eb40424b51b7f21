// An honest validator, which lives at random, never raises an alarm, whatever was published when.
#include "audit/auditor.h"

#include <gtest/gtest.h>

#include "audit/testing/local_audit.h"
#include "books/testing/public_validator.h"

namespace zef::audit {
namespace {

using namespace protocol;
using books::testing::PublicValidator;
using protocol::testing::TestNetwork;
using testing::LocalAudit;

const TestNetwork& network(bool with_fees) {
  static const TestNetwork free({.accounts = 12});
  static const TestNetwork paid({.accounts = 12, .fees = protocol::testing::test_fees});
  return with_fees ? paid : free;
}

// Who followed knows what a fresh audit finds out. Empty: yes.
std::string what_differs(const Auditor& followed, const Auditor& fresh) {
  std::string text;
  for (AccountNumber number = 0; number < fresh.accounts().size(); ++number) {
    const AccountPast& past = fresh.accounts()[number];
    const AccountPast* same = followed.accounts().find(past.uid);
    if (same == nullptr || same->next != past.next || same->received != past.received)
      text += past.uid.text() + ": " + std::to_string(past.next.value()) + " requests, not " +
              std::to_string(same == nullptr ? 0 : same->next.value()) + "\n";
  }
  return text;
}

class AuditorSeeds : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(AuditorSeeds, an_honest_validator_raises_no_alarm_at_any_moment) {
  const TestNetwork& net = network(GetParam() % 2 == 0);
  PublicValidator validator(net, {.workers = 1 + GetParam() % 4, .seed = GetParam()});
  validator.live(200);
  validator.publish(0, true);
  std::uint64_t reported = 0;
  LocalAudit following(net, validator.certified(), validator.states(),
                       {.checker = {.on_request = [&](const Request&, const Hash&) { ++reported; }}});
  Bytes saved;
  for (int round = 0; round < 6; ++round) {
    LocalAudit fresh(net, validator.certified(), validator.states());
    ASSERT_TRUE(fresh.advance());
    ASSERT_EQ(fresh.faults(), "");
    ASSERT_TRUE(following.advance());
    ASSERT_EQ(what_differs(following.auditor, fresh.auditor), "");
    ASSERT_EQ(following.faults(), "");
    if (round % 2 == 0) {
      saved = following.auditor.save();
    } else {
      LocalAudit resumed(net, validator.certified(), validator.states());
      ASSERT_TRUE(resumed.auditor.restore(saved));
      ASSERT_TRUE(resumed.advance());
      ASSERT_EQ(resumed.faults() + what_differs(resumed.auditor, fresh.auditor), "");
    }
    validator.live(250);
  }
  validator.settle();
  LocalAudit fresh(net, validator.certified(), validator.states());
  for (LocalAudit* audit : {&fresh, &following}) {
    ASSERT_TRUE(audit->advance());
    EXPECT_EQ(audit->faults(), "");
    const Figures figures = audit->auditor.figures();
    EXPECT_EQ(figures.requests, validator.core().totals().executed);
    EXPECT_EQ(figures.under_way, 0U);
    EXPECT_EQ(figures.open, 0U);
    EXPECT_EQ(verdict_of(figures), Verdict::clean);
    EXPECT_GE(figures.states, validator.core().totals().accounts);
  }
  EXPECT_EQ(reported, validator.core().totals().executed) << "compacted and overlapping books need no new audit";
}

INSTANTIATE_TEST_SUITE_P(Seeds, AuditorSeeds, ::testing::Range<std::uint64_t>(1, 1 + testing::seeds_or(8)));

TEST(Auditor, begins_anew_with_more_room_when_there_is_none) {
  const TestNetwork& net = network(false);
  PublicValidator validator(net, {.workers = 3, .seed = 5});
  validator.live(400);
  validator.publish(1, false);
  LocalAudit audit(net, validator.certified(), validator.states(), {.checker = {.cells = 3}});
  ASSERT_TRUE(audit.advance());
  EXPECT_EQ(audit.faults(), "");
  EXPECT_GT(audit.auditor.figures().open + audit.auditor.figures().under_way, 3U);
}

TEST(Auditor, says_what_cannot_be_audited) {
  const TestNetwork& net = network(false);
  PublicValidator validator(net, {.workers = 1, .seed = 5});
  LocalAudit nothing(net, validator.certified(), validator.states());
  EXPECT_EQ(nothing.advance().error().kind, ErrorKind::not_found);
  validator.publish(0, false);
  const TestNetwork other({.accounts = 12, .seed = 9});
  LocalAudit foreign(other, validator.certified(), validator.states());
  EXPECT_EQ(foreign.advance().error().kind, ErrorKind::refused);
}

}  // namespace
}  // namespace zef::audit
