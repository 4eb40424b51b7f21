#include "store/azure_store.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>

#include "base/testing/manual_executor.h"
#include "base/testing/temp_directory.h"
#include "files/private_file.h"
#include "http/testing/fake_server.h"

namespace zef::store {
namespace {

using http::testing::FakeReply;
using http::testing::FakeRequest;
using http::testing::FakeServer;

VariableLookup variables(std::string key, std::string token) {
  return [key = std::move(key), token = std::move(token)](const std::string& name) {
    if (name == "AZURE_STORAGE_KEY") return key;
    return name == "AZURE_STORAGE_SAS_TOKEN" ? token : std::string();
  };
}

class Azure : public ::testing::Test {
 protected:
  void use(const FakeServer& server, const VariableLookup& environment) {
    const std::string url = fmt::format("azure://box/pre?account=acc&endpoint={}/acc", server.url());
    store_ = std::move(*make_azure_store(executor_, *parse_azure_url(url, environment)));
  }
  auto create() { return executor_.run_until(store_->put_if_absent("key", content(to_bytes("text")))); }
  auto replace() { return executor_.run_until(store_->put_if_match("key", content(to_bytes("text")), Tag{"\"0x1\""})); }

  zef::testing::ManualExecutor executor_;
  std::unique_ptr<ObjectStore> store_;
};

TEST_F(Azure, codes_of_a_put_are_told_apart) {
  int status = 409;
  std::string code = "BlobAlreadyExists";
  FakeServer server(
      [&](const FakeRequest&) { return FakeReply{.status = status, .headers = {{"x-ms-error-code", code}}}; });
  use(server, variables("a2V5", ""));
  EXPECT_TRUE(std::holds_alternative<Exists>(create().value()));
  status = 412;
  code = "ConditionNotMet";
  EXPECT_TRUE(std::holds_alternative<Exists>(create().value()));
  EXPECT_TRUE(std::holds_alternative<Mismatch>(replace().value()));
  status = 404;
  code = "BlobNotFound";
  EXPECT_TRUE(std::holds_alternative<Mismatch>(replace().value()));
  code = "ContainerNotFound";
  EXPECT_EQ(replace().error().kind, StoreErrorKind::denied);
  status = 412;
  code = "LeaseIdMissing";
  EXPECT_EQ(create().error().kind, StoreErrorKind::denied);
  status = 503;
  code = "ServerBusy";
  EXPECT_EQ(create().error().kind, StoreErrorKind::ambiguous);
  EXPECT_EQ(executor_.run_until(store_->get("key")).error().kind, StoreErrorKind::throttled);
  status = 500;
  code = "OperationTimedOut";
  EXPECT_EQ(create().error().kind, StoreErrorKind::ambiguous);
}

TEST_F(Azure, the_404_of_a_proxy_is_an_outage) {
  FakeServer server([](const FakeRequest&) { return FakeReply{.status = 404, .body = "404 page not found"}; });
  use(server, variables("a2V5", ""));
  EXPECT_EQ(executor_.run_until(store_->get("key")).error().kind, StoreErrorKind::unavailable);
  EXPECT_EQ(replace().error().kind, StoreErrorKind::ambiguous);
}

TEST_F(Azure, a_listing_starts_at_its_key_if_the_server_can) {
  for (const bool can : {true, false}) {
    std::atomic<int> from_key = 0, whole = 0;
    FakeServer server([&](const FakeRequest& request) {
      const bool starts =
          request.target.contains("startFrom=pre%2Fwal%2F1") && request.header("x-ms-version") == "2026-02-06";
      ++(starts ? from_key : whole);
      if (starts && !can) return FakeReply{.status = 400, .headers = {{"x-ms-error-code", "InvalidHeaderValue"}}};
      return FakeReply{.body =
                           "<EnumerationResults><Blobs><Blob><Name>pre/wal/1</Name></Blob>"
                           "<Blob><Name>pre/wal/2</Name></Blob></Blobs></EnumerationResults>"};
    });
    use(server, variables("a2V5", ""));
    for (int i = 0; i < 2; ++i)
      EXPECT_EQ(executor_.run_until(store_->list("wal/", "wal/1", 9)).value(), std::vector<std::string>{"wal/2"});
    EXPECT_EQ(from_key, can ? 2 : 1);
    EXPECT_EQ(whole, can ? 0 : 2);
  }
}

TEST_F(Azure, a_token_stands_in_the_query_and_nothing_is_signed) {
  FakeServer server([](const FakeRequest&) { return FakeReply{.status = 201, .headers = {{"ETag", "\"0x1\""}}}; });
  use(server, variables("", "?sv=1&sig=abc"));
  EXPECT_EQ(std::get<Created>(create().value()).tag.text, "\"0x1\"");
  const FakeRequest seen = server.seen().front();
  EXPECT_EQ(seen.target, "/acc/box/pre/key?sv=1&sig=abc");
  EXPECT_FALSE(seen.headers.contains("authorization"));
}

TEST_F(Azure, a_workload_shows_a_token_for_its_identity) {
  std::atomic<int> given = 0;
  FakeServer login([&](const FakeRequest& request) {
    const bool good = request.method == "POST" && request.path() == "/tenant/oauth2/v2.0/token" &&
                      request.body.contains("client_id=client") && request.body.contains("client_assertion=own") &&
                      request.body.contains("scope=https%3A%2F%2Fstorage.azure.com%2F.default");
    if (!good) return FakeReply{.status = 400, .body = R"({"error_description":"no\nmore"})"};
    return FakeReply{.body = fmt::format(R"({{"expires_in":3599,"access_token":"T{}"}})", ++given)};
  });
  FakeServer server([&](const FakeRequest& request) {
    if (request.header("authorization") != fmt::format("Bearer T{}", std::max(2, given.load())))
      return FakeReply{.status = 403, .headers = {{"x-ms-error-code", "AuthenticationFailed"}}};
    return FakeReply{.status = 201, .headers = {{"ETag", "\"0x1\""}}};
  });
  const zef::testing::TempDirectory directory;
  std::ofstream(directory / "token") << "own\n";
  const std::map<std::string, std::string> variables{{"AZURE_FEDERATED_TOKEN_FILE", directory / "token"},
                                                     {"AZURE_CLIENT_ID", "client"},
                                                     {"AZURE_TENANT_ID", "tenant"},
                                                     {"AZURE_AUTHORITY_HOST", login.url() + "/"}};
  use(server, [&](const std::string& name) {
    const auto found = variables.find(name);
    return found == variables.end() ? std::string() : found->second;
  });
  const auto made = create();
  ASSERT_TRUE(made.has_value()) << made.error().message;
  EXPECT_EQ(given, 2) << "the first one was refused";
  EXPECT_TRUE(create().has_value());
  EXPECT_EQ(given, 2);
}

TEST_F(Azure, a_container_app_shows_the_token_of_its_managed_identity) {
  const auto end = std::chrono::floor<std::chrono::seconds>(executor_.wall_now()) + std::chrono::hours(2);
  FakeServer identities([&](const FakeRequest& request) {
    const bool good = request.header("x-identity-header") == "proof" && request.path() == "/msi/token" &&
                      request.parameter("api-version") == "2019-08-01" && request.parameter("client_id") == "client" &&
                      request.parameter("resource") == "https://storage.azure.com/";
    if (!good) return FakeReply{.status = 400, .body = R"({"message":"no such identity"})"};
    return FakeReply{.body =
                         fmt::format(R"({{"access_token":"T","expires_on":"{}"}})", end.time_since_epoch().count())};
  });
  FakeServer server([](const FakeRequest&) { return FakeReply{.status = 201, .headers = {{"ETag", "\"0x1\""}}}; });
  std::map<std::string, std::string> variables{{"IDENTITY_ENDPOINT", identities.url() + "/msi/token"},
                                               {"IDENTITY_HEADER", "proof"}};
  use(server, [&](const std::string& name) { return variables[name]; });
  EXPECT_EQ(create().error().message,
            "the managed identity service (IDENTITY_ENDPOINT) issued no token for the identity of this workload; set "
            "AZURE_CLIENT_ID if it is user-assigned (400 no such identity)");
  variables["AZURE_CLIENT_ID"] = "client";
  ASSERT_TRUE(create().has_value());
  EXPECT_EQ(server.seen().back().header("authorization"), "Bearer T");
  EXPECT_EQ(std::chrono::floor<std::chrono::seconds>(dynamic_cast<KeyHolder&>(*store_).keys_end().value()), end);
}

TEST_F(Azure, a_new_key_in_the_file_is_used_when_the_old_one_is_refused) {
  const zef::testing::TempDirectory directory;
  const auto write_key = [&](std::string_view base64) {
    std::filesystem::remove(directory / "key");
    ASSERT_TRUE(files::write_private_file(directory / "key", as_bytes(base64)).has_value());
  };
  std::mutex guards_refused;
  std::string refused;  // a signature; those of one request with one key at one time are equal
  std::string code;
  FakeServer server([&](const FakeRequest& request) {
    const std::lock_guard lock(guards_refused);
    if (request.header("authorization") == refused)
      return FakeReply{.status = 403, .headers = {{"x-ms-error-code", code}}};
    return FakeReply{.status = 201, .headers = {{"ETag", "\"0x1\""}}};
  });
  write_key("b2xk\n");
  const std::string url =
      fmt::format("azure://box?account=acc&endpoint={}&key_file={}", server.url(), directory / "key");
  store_ = std::move(*make_azure_store(executor_, *parse_azure_url(url, variables("", ""))));
  EXPECT_TRUE(create().has_value());
  for (const auto& [revoked, next_key] :
       {std::pair("AuthenticationFailed", "bmV3\n"), std::pair("AuthorizationPermissionMismatch", "bGFzdA==\n")}) {
    {
      const std::lock_guard lock(guards_refused);
      refused = server.seen().back().header("authorization");
      code = revoked;
    }
    EXPECT_EQ(create().error().kind, StoreErrorKind::denied) << revoked;
    write_key(next_key);
    EXPECT_TRUE(create().has_value()) << revoked;
  }
}

TEST(AzureUrl, needs_an_account_and_a_key) {
  EXPECT_TRUE(parse_azure_url("azure://box", variables("a2V5", "")).error().message.contains("account="));
  EXPECT_TRUE(
      parse_azure_url("azure://box?account=acc", variables("", "")).error().message.contains("AZURE_STORAGE_KEY"));
  EXPECT_TRUE(
      parse_azure_url("azure://box?account=acc", variables("no base64", "")).error().message.contains("base64"));
  EXPECT_EQ(parse_azure_url("azure://box?account=acc", variables("a2V5", ""))->endpoint,
            "https://acc.blob.core.windows.net");
}

TEST(AzureUrl, reads_the_key_from_a_private_file) {
  const zef::testing::TempDirectory directory;
  const std::string path = directory / "key";
  ASSERT_TRUE(files::write_private_file(path, as_bytes("a2V5\n")).has_value());
  const auto options = parse_azure_url("azure://box?account=acc&key_file=" + path, variables("", ""));
  ASSERT_TRUE(options.has_value()) << options.error().message;
  EXPECT_EQ(options->keys.key, to_bytes("key"));
}

TEST(AzureUrl, reads_a_key_file_as_editors_save_it) {
  const zef::testing::TempDirectory directory;
  const std::string utf8_marked = std::string("\xef\xbb\xbf") + "a2V5\r\n";
  std::string utf16 = "\xff\xfe";
  for (const char character : std::string("a2V5\r\n")) utf16 += std::string{character, '\0'};
  for (const std::string& content : {utf8_marked, utf16, std::string("a2V5 \n")}) {
    const std::string path = directory / ("key" + std::to_string(content.size()));
    ASSERT_TRUE(files::write_private_file(path, as_bytes(content)).has_value());
    const auto options = parse_azure_url("azure://box?account=acc&key_file=" + path, variables("", ""));
    ASSERT_TRUE(options.has_value()) << options.error().message;
    EXPECT_EQ(options->keys.key, to_bytes("key"));
  }
}

TEST(AzureUrl, blames_the_credentials_for_a_missing_key_file) {
  const zef::testing::TempDirectory directory;
  const auto options = parse_azure_url("azure://box?account=acc&key_file=" + directory / "absent", variables("", ""));
  ASSERT_FALSE(options.has_value());
  EXPECT_EQ(options.error().cause, ErrorCause::bad_credentials);
}

TEST(AzureErrors, say_what_to_do) {
  AzureOptions options;
  options.container = "box";
  options.keys.key = to_bytes("key");
  const auto message = [&](const char* code, const char* text) {
    return azure_error({.status = 403, .code = code, .message = text}, true, options).message;
  };
  EXPECT_TRUE(message("AuthenticationFailed", "Request date header too old: 'x'").contains("clock"));
  EXPECT_TRUE(message("AuthenticationFailed", "no").contains("storage key is wrong"));
  EXPECT_TRUE(message("AuthorizationPermissionMismatch", "no").contains("grant read"));
  EXPECT_TRUE(message("AuthorizationFailure", "no").contains("firewall"));
  EXPECT_TRUE(message("KeyBasedAuthenticationNotPermitted", "no").contains("forbids its keys"));
}

TEST_F(Azure, only_the_public_head_forbids_caching) {
  FakeServer server([](const FakeRequest&) { return FakeReply{.status = 201, .headers = {{"ETag", "1"}}}; });
  use(server, variables("a2V5", ""));
  ASSERT_TRUE(executor_.run_until(store_->put_if_absent("head", content({}))));
  ASSERT_TRUE(executor_.run_until(store_->put_if_match("head", content({}), Tag{"101"})));
  ASSERT_TRUE(create());
  for (const FakeRequest& request : server.seen())
    EXPECT_EQ(request.header("x-ms-blob-cache-control"), request.path().ends_with("/head") ? "no-store" : "");
}

}  // namespace
}  // namespace zef::store
