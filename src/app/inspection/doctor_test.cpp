#include "inspection/doctor.h"

#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "client/genesis_file.h"
#include "daemon/store_setup.h"
#include "protocol/testing/fixture.h"

namespace zef::inspection {
namespace {

struct Inspection : ::testing::Test {
  void SetUp() override {
    flags.store = "file://" + directory / "store";
    flags.genesis = directory / "genesis.json";
    ASSERT_TRUE(client::write_genesis(flags.genesis, network.genesis()));
  }
  void initialise(const protocol::NetworkId& id) const {
    ASSERT_TRUE(daemon::initialise({.store = {flags.store}, .identity = {id, protocol::ValidatorIndex(0)}}));
  }
  // The root cause that the doctor reports.
  [[nodiscard]] std::string diagnosis() const {
    DoctorReport report({.json = true});
    Doctor(flags, report).examine(std::nullopt);
    ::testing::internal::CaptureStdout();
    report.conclude();
    return codec::Json::parse(::testing::internal::GetCapturedStdout()).at("cause");
  }

  zef::testing::TempDirectory directory;
  protocol::testing::TestNetwork network;
  DoctorFlags flags;
};

TEST_F(Inspection, a_missing_store_is_reported_and_not_created) {
  EXPECT_EQ(diagnosis(), "store_not_initialised");
  EXPECT_EQ(open_reachable(flags, FleetAccess::Tls::optional).error().kind, ErrorKind::not_found);
  EXPECT_FALSE(std::filesystem::exists(directory / "store"));
}

TEST_F(Inspection, a_store_of_another_network_is_foreign) {
  initialise(protocol::testing::TestNetwork({.seed = 2}).id());
  EXPECT_EQ(diagnosis(), "store_foreign");
}

TEST_F(Inspection, a_store_without_the_pinned_id_is_foreign) {
  initialise(network.id());
  flags.guard.id = std::string(32, 'a');
  EXPECT_EQ(diagnosis(), "store_foreign");
}

TEST_F(Inspection, a_flipped_bit_in_the_network_is_damage) {
  protocol::NetworkId flipped = network.id();
  flipped.bytes[7] ^= 1U;
  initialise(flipped);
  EXPECT_EQ(diagnosis(), "store_damaged");
}

TEST_F(Inspection, an_unreadable_file_comes_before_its_consequences) {
  flags.genesis = directory / "absent.json";
  EXPECT_EQ(diagnosis(), "bad_file");
}

TEST_F(Inspection, a_validator_that_never_started_serves_no_shard) {
  initialise(network.id());
  const auto access = open_reachable(flags, FleetAccess::Tls::optional).value();
  StatusReader reader(*access, nullptr, flags);
  const StatusView view = net::run_flow(access->loop, reader.read(StatusReader::Depth::once)).value();
  EXPECT_FALSE(view.seen.started);
  EXPECT_EQ(view.seen.unserved(), protocol::shard_count);
}

TEST_F(Inspection, a_check_that_hangs_is_abandoned) {
  net::Loop loop;
  Event never(loop);
  const auto hang = [](Event& event) -> Task<Result<void>> {
    co_await event.wait();
    co_return Result<void>();
  };
  EXPECT_EQ(run_within(loop, std::chrono::seconds(0), hang(never)).error().kind, ErrorKind::unavailable);
}

}  // namespace
}  // namespace zef::inspection
