#include "migration/retirement.h"

#include <gmock/gmock.h>

#include "protocol/testing/fixture.h"

namespace zef::migration {
namespace {

using namespace protocol;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct Stopping : ::testing::Test {
  protocol::testing::TestNetwork net;
  const PublicKey outgoing = net.validator_key(3).public_key();
  std::vector<std::optional<ValidatorReport>> reports{4, ValidatorReport{.progress = {.swept = Epoch(1)}}};

  Stopping() { net.begin_epoch({3}); }
  [[nodiscard]] std::vector<std::string> obstacles() const {
    return obstacles_to_stopping(net.network().newest(), first_epoch, reports);
  }
};

TEST_F(Stopping, concerns_only_a_key_that_has_lost_its_seat) {
  net.begin_epoch();
  EXPECT_EQ(last_epoch_of(net.network(), outgoing), first_epoch);
  EXPECT_FALSE(last_epoch_of(net.network(), net.validator_key(0).public_key()));
  EXPECT_FALSE(last_epoch_of(net.network(), net.account_key(0).public_key()));
}

TEST_F(Stopping, waits_for_the_sweep_of_every_member) {
  EXPECT_THAT(obstacles(), ElementsAre());
  reports[1]->progress.swept = first_epoch;
  reports[3].reset();
  EXPECT_THAT(obstacles(), ElementsAre(HasSubstr("validator-1 has not swept epoch 1"), HasSubstr("does not report")));
}

TEST_F(Stopping, waits_for_silent_old_members_until_the_next_epoch) {
  reports[0]->progress.awaited.assign({ValidatorIndex(2), ValidatorIndex(9)});
  EXPECT_THAT(obstacles(), ElementsAre(HasSubstr("wait for validator-2 of epoch 0")));
  net.begin_epoch();
  EXPECT_THAT(obstacles(), ElementsAre());
}

}  // namespace
}  // namespace zef::migration
