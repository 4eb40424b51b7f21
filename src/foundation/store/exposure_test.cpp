// The check for public access sends a request without credentials to the store's own endpoint.
#include "store/exposure.h"

#include <gtest/gtest.h>

#include <array>

#include "base/testing/manual_executor.h"
#include "http/testing/fake_server.h"

namespace zef::store {
namespace {

using http::testing::FakeReply;
using http::testing::FakeRequest;
using http::testing::FakeServer;

struct Provider {
  std::string url;  // the server's address is added
  std::string target;
};
const std::array<Provider, 3> providers{{{"s3://bucket/a/b?endpoint=", "/bucket/a/b/network"},
                                         {"gcs://bucket?endpoint=", "/bucket/network"},
                                         {"azure://container/a?account=zef&endpoint=", "/container/a/network"}}};

class ExposureTest : public ::testing::Test {
 protected:
  Exposure ask(const std::string& url) { return executor_.run_until(exposure_of(executor_, url, "network")); }

  zef::testing::ManualExecutor executor_;
};

TEST_F(ExposureTest, asks_the_store_itself_once_without_credentials) {
  for (const Provider& provider : providers) {
    const FakeServer server([](const FakeRequest&) -> FakeReply { return {.headers = {}, .body = "ours"}; });
    EXPECT_EQ(ask(provider.url + server.url()), Exposure::open) << provider.url;
    ASSERT_EQ(server.seen().size(), 1U);
    const FakeRequest request = server.seen().front();
    EXPECT_EQ(request.method, "GET");
    EXPECT_EQ(request.target, provider.target);
    EXPECT_EQ(request.header("authorization"), "");
  }
}

TEST_F(ExposureTest, tells_a_refusal_from_no_answer) {
  const auto ask_who_answers = [this](const Provider& provider, const FakeReply& reply) {
    const FakeServer server([reply](const FakeRequest&) { return reply; });
    return ask(provider.url + server.url());
  };
  for (const Provider& provider : providers) {
    for (const int refused : {301, 401, 403, 404, 409}) {
      EXPECT_EQ(ask_who_answers(provider, {.status = refused, .headers = {}, .body = {}}), Exposure::closed) << refused;
    }
    for (const int busy : {429, 500, 503}) {
      EXPECT_EQ(ask_who_answers(provider, {.status = busy, .headers = {}, .body = {}}), Exposure::unknown) << busy;
    }
    EXPECT_EQ(ask_who_answers(provider, {.headers = {}, .body = {}, .then = FakeReply::Then::cut_before_answer}),
              Exposure::unknown);
  }
}

TEST_F(ExposureTest, says_what_to_set_at_each_provider) {
  EXPECT_TRUE(too_open("s3://bucket").contains("s3:GetObject"));
  EXPECT_TRUE(too_closed("azure://container?account=zef").contains("public access to blob"));
  EXPECT_TRUE(too_closed("gcs://bucket").contains("allUsers"));
}

TEST_F(ExposureTest, has_no_answer_for_folders) {
  EXPECT_EQ(ask("file:///var/lib/zef"), Exposure::unknown);
  EXPECT_EQ(ask("memory:"), Exposure::unknown);
}

}  // namespace
}  // namespace zef::store
