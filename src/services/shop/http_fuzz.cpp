// Any bytes on a connection, through the HTTP server, the router and the handlers of the shop and the faucet.
#include "base/log.h"
#include "rest/testing/raw_client.h"
#include "shop/testing/services.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  zef::log::set_level(zef::log::Level::error);
  static zef::shop::testing::Services services(zef::protocol::Amount(10'000));
  for (const char* socket : {"shop", "faucet"})
    (void)zef::rest::testing::exchange(services.session->loop, services.directory / socket, {data, size},
                                       [] { services.net.executor.advance(std::chrono::milliseconds(10)); });
  return 0;
}
