// Any bytes on a connection, through the HTTP server, the router and the gateway's handlers.
#include "base/log.h"
#include "base/testing/temp_directory.h"
#include "gateway/gateway.h"
#include "gateway/testing/fake_balancer.h"
#include "rest/testing/raw_client.h"

namespace {

struct FuzzedGateway {
  FuzzedGateway() {
    zef::log::set_level(zef::log::Level::error);
    ZEF_CHECK(gateway.start());
  }
  zef::testing::TempDirectory directory;
  zef::net::Loop loop;
  zef::gateway::testing::FakeBalancer balancer{loop};
  zef::gateway::Gateway gateway{loop,
                                balancer.transport(),
                                {.address = {},
                                 .listener = {.socket = directory / "http"},
                                 .balancers = {balancer.address()},
                                 .version = "1",
                                 .page = {}}};
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static FuzzedGateway fuzzed;
  (void)zef::rest::testing::exchange(fuzzed.loop, fuzzed.directory / "http", {data, size});
  return 0;
}
