#include "client/quorum/directory_follower.h"

#include <gtest/gtest.h>

#include "net/flow.h"
#include "net/http_server.h"
#include "protocol/testing/fixture.h"

namespace zef::client {
namespace {

Task<bool> download_all(DirectoryFollower& follower) {
  co_await follower.read_all(std::chrono::seconds(30));
  co_return true;
}

TEST(DirectoryFollower, a_directory_teaches_no_epoch_to_a_client_that_can_ask_a_quorum) {
  protocol::testing::TestNetwork truth;
  const CommitteeDirectory ahead{truth.id(), {truth.next_epoch({0, 1, 2})}, {}};
  const net::Page page{.content_type = "application/octet-stream", .body = std::string(as_text(codec::encode(ahead)))};
  net::Loop loop;
  const auto server =
      net::HttpServer::listen(loop, {"127.0.0.1", 0}, [&](std::string_view /*path*/) { return net::Page(page); }, {})
          .value();
  const std::string address = net::to_string(server->address());
  SavedDirectory saved{"http://" + address, true, {truth.id(), {}, {}}};
  const auto epoch_after_downloads = [&] {
    const Network known(truth.genesis());
    const auto follower = DirectoryFollower::open(loop, known, saved).value();
    EXPECT_TRUE(net::run_flow(loop, download_all(*follower)));
    return known.newest().epoch;
  };
  EXPECT_EQ(epoch_after_downloads(), Epoch(1));
  for (const std::size_t member : truth.quorum()) {
    const ValidatorContact contact{truth.validator_key(member).public_key(), 1, address, ""};
    saved.directory.contacts.push_back({contact, truth.sign(contact, truth.validator_key(member))});
  }
  EXPECT_EQ(epoch_after_downloads(), first_epoch);
}

}  // namespace
}  // namespace zef::client
