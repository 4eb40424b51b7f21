#include "client/connection/download.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/flow.h"
#include "net/http_server.h"
#include "net/rpc.h"
#include "protocol/directory.h"

namespace zef::client {
namespace {

struct Downloads : ::testing::Test {
  net::Loop loop;
  std::size_t requests = 0;
  net::Page page{.content_type = "application/octet-stream", .body = "data"};
  std::unique_ptr<net::HttpServer> server = net::HttpServer::listen(loop, {"127.0.0.1", 0},
                                                                    [this](std::string_view /*path*/) {
                                                                      ++requests;
                                                                      return page;
                                                                    },
                                                                    {})
                                                .value();

  [[nodiscard]] std::string url(const char* host = "127.0.0.1") const {
    return "http://" + net::to_string({host, server->address().port});
  }
  Result<Bytes> get(AllowedHosts hosts = AllowedHosts::any) {
    return net::run_flow(loop, download(loop, url(), "/v1/directory", hosts));
  }
};

TEST_F(Downloads, tells_an_outage_from_a_wrong_url_and_limits_the_size) {
  EXPECT_EQ(get().value(), to_bytes(as_bytes("data")));
  page.body.assign(protocol::download_bytes_max + 1, 'x');
  EXPECT_THAT(get().error().message, ::testing::HasSubstr("longer than 8 MiB"));
  page = {.status = 503, .body = ""};
  EXPECT_EQ(get().error().kind, ErrorKind::unavailable);
  page = {.content_type = "text/html", .body = "a login page"};
  EXPECT_EQ(get().error().kind, ErrorKind::invalid_input);
}

TEST_F(Downloads, a_public_network_cannot_point_the_client_at_this_machine) {
  EXPECT_THAT(get(AllowedHosts::public_only).error().message, ::testing::HasSubstr("it is a private address"));
  const auto transport = make_transport(loop, AllowedHosts::public_only);
  const std::uint16_t port = server->address().port;
  for (const net::Address& address : {net::Address{"127.0.0.1", port}, net::Address{"localhost", port},
                                      net::Address{url(), 0}, net::Address{url("localhost"), 0}}) {
    net::RpcClient link(loop, *transport, address);
    const auto response = net::run_flow(loop, link.call(Bytes{5}, std::chrono::seconds(30)));
    ASSERT_FALSE(response);
    EXPECT_THAT(response.error().message, ::testing::HasSubstr("it is a private address"));
  }
  EXPECT_EQ(requests, 0U);
}

}  // namespace
}  // namespace zef::client
