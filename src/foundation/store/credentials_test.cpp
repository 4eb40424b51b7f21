#include "store/credentials.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>

#include "base/testing/manual_executor.h"
#include "base/testing/temp_directory.h"
#include "http/testing/fake_server.h"

namespace zef::store {
namespace {

using namespace std::chrono_literals;
using http::testing::FakeReply;
using http::testing::FakeRequest;
using http::testing::FakeServer;

class Credentials : public ::testing::Test {
 protected:
  // Whatever a test forgets to name is a closed port of this machine: no real service is ever asked.
  void make(std::string profile = "") {
    const std::string nobody = fmt::format("http://127.0.0.1:{}", http::testing::closed_port());
    variables_["HOME"] = directory_.path().string();
    variables_.emplace("AWS_EC2_METADATA_SERVICE_ENDPOINT", nobody);
    variables_.emplace("AWS_ENDPOINT_URL_STS", nobody);
    CredentialOptions options;
    options.profile = std::move(profile);
    options.metadata_endpoint = nobody;
    options.container_endpoint = container_.empty() ? nobody : container_;
    options.environment = [this](const std::string& name) {
      const auto found = variables_.find(name);
      return found == variables_.end() ? std::string() : found->second;
    };
    source_ = std::move(*CredentialSource::make(executor_, std::move(options)));
  }
  void write_file(const std::string& text) {
    variables_["AWS_SHARED_CREDENTIALS_FILE"] = directory_ / "keys";
    std::ofstream(directory_ / "keys") << text;
  }
  bool replaced(const SigningCredentials& refused) { return executor_.run_until(source_->replaced(refused)); }
  StoreResult<SigningCredentials> get() { return executor_.run_until(source_->get()); }
  void log_in_with_gcloud(const FakeServer& server) {
    std::ofstream(directory_ / "user") << R"({"type": "authorized_user", "client_id": "i", "client_secret": "s", )"
                                       << R"("refresh_token": "1//r", "token_uri": ")" << server.url() << R"("})";
    CredentialOptions options;
    options.google_identity = true;
    options.environment = [this](const std::string& name) {
      return name == "GOOGLE_APPLICATION_CREDENTIALS" ? directory_ / "user" : "";
    };
    source_ = CredentialSource::make(executor_, std::move(options)).value();
  }
  std::string got() {
    const auto keys = get();
    return keys ? fmt::format("{}/{}/{}", keys->access_key, keys->secret_key, keys->session_token)
                : "error: " + keys.error().message;
  }
  // The metadata service of a machine: version 2, which answers only with a token of its own.
  FakeReply metadata(const FakeRequest& request) {
    if (request.method == "PUT" && request.path() == "/latest/api/token") return {.body = "token"};
    if (request.header("x-aws-ec2-metadata-token") != "token") return {.status = 401};
    if (request.path() == "/latest/meta-data/iam/security-credentials/") return {.body = "the-role\n"};
    if (request.path() != "/latest/meta-data/iam/security-credentials/the-role") return {.status = 404};
    return json_keys();
  }
  FakeReply json_keys() {
    return {.body = fmt::format(R"({{"AccessKeyId":"K{}","SecretAccessKey":"S","Token":"T","Expiration":"{}"}})",
                                given_.fetch_add(1) + 1, expiry())};
  }
  void advance(Duration by) {
    ahead_ += by.count();
    executor_.advance(by);
  }
  std::string expiry() {
    const std::string stamp = compact_time(began_ + Duration(ahead_.load()) + lifetime_);
    return fmt::format("{}-{}-{}T{}:{}:{}Z", stamp.substr(0, 4), stamp.substr(4, 2), stamp.substr(6, 2),
                       stamp.substr(9, 2), stamp.substr(11, 2), stamp.substr(13, 2));
  }

  zef::testing::ManualExecutor executor_;
  const WallTime began_ = executor_.wall_now();
  std::atomic<Duration::rep> ahead_ = 0;  // for the server's thread
  zef::testing::TempDirectory directory_;
  std::map<std::string, std::string> variables_;
  std::string container_;
  std::unique_ptr<CredentialSource> source_;
  Duration lifetime_ = 1h;
  std::atomic<int> given_ = 0;  // by the server's thread
};

TEST_F(Credentials, environment_comes_first) {
  write_file("[default]\naws_access_key_id=F\naws_secret_access_key=G\n");
  variables_["AWS_ACCESS_KEY_ID"] = "A";
  variables_["AWS_SECRET_ACCESS_KEY"] = "B";
  variables_["AWS_SESSION_TOKEN"] = "C";
  make();
  EXPECT_EQ(got(), "A/B/C");
  EXPECT_FALSE(replaced(get().value()));
}

TEST_F(Credentials, file_has_profiles) {
  write_file(
      "# mine\n[default]\naws_access_key_id = F\naws_secret_access_key= G=\n\n[other]\n"
      "aws_access_key_id=O\naws_secret_access_key=P\naws_session_token=Q\n[broken]\naws_access_key_id=x\n");
  make();
  EXPECT_EQ(got(), "F/G=/");
  make("other");
  EXPECT_EQ(got(), "O/P/Q");
  make("broken");
  EXPECT_TRUE(got().contains("[broken] lacks")) << got();
  make("absent");
  EXPECT_TRUE(got().contains("has a readable profile [absent]")) << got();
}

// Neither the machine's role nor the keys of the user who may take a role are what such a profile means.
TEST_F(Credentials, profiles_that_only_other_tools_can_use_are_named) {
  FakeServer server([this](const FakeRequest& request) { return metadata(request); });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  const std::string keys = "aws_access_key_id=F\naws_secret_access_key=G\n";
  const std::pair<std::string, std::string> refused[] = {
      {"role_arn=arn:aws:iam::1:role/zef\nsource_profile=base\n", "role_arn and source_profile"},
      {keys + "role_arn=arn:aws:iam::1:role/zef\nsource_profile=default\n", "role_arn and source_profile"},
      {"role_arn=arn:aws:iam::1:role/zef\ncredential_source=Ec2InstanceMetadata\n", "role_arn and credential_source"},
      {"credential_process = /opt/keys --for zef\n", "credential_process"},
      {"sso_session = work\nsso_account_id = 1\nsso_role_name = zef\n", "sso_session"},
      {"sso_start_url = https://example.test/start\n", "sso_start_url"},
      {"login_session = arn:aws:iam::1:user/zef\n", "login_session"}};
  for (const auto& [settings, source] : refused)
    for (const char* profile : {"", "default"}) {
      write_file("[default]\nregion=eu-west-1\n" + settings + "[base]\n" + keys);
      make(profile);
      EXPECT_EQ(get().error().kind, StoreErrorKind::denied);
      EXPECT_TRUE(got().contains("profile [default] gets its keys by " + source + ",")) << got();
      EXPECT_TRUE(got().contains("aws configure export-credentials --profile default")) << got();
    }
  EXPECT_EQ(given_, 0);
}

TEST_F(Credentials, lent_keys_that_were_written_into_any_profile_are_used) {
  for (const char* settings : {"role_arn=arn:aws:iam::1:role/zef\nsource_profile=base\n", "sso_session=work\n"}) {
    write_file("[p]\naws_access_key_id=F\naws_secret_access_key=G\naws_session_token=H\n" + std::string(settings));
    make("p");
    EXPECT_EQ(got(), "F/G/H");
  }
}

TEST_F(Credentials, a_named_profile_goes_before_the_environment) {
  write_file("[p]\naws_access_key_id=F\naws_secret_access_key=G\n");
  variables_["AWS_ACCESS_KEY_ID"] = "A";
  variables_["AWS_SECRET_ACCESS_KEY"] = "B";
  make("p");
  EXPECT_EQ(got(), "F/G/");
}

TEST_F(Credentials, metadata_service_gives_keys_that_are_renewed_before_they_expire) {
  FakeServer server([this](const FakeRequest& request) { return metadata(request); });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  make();
  EXPECT_EQ(got(), "K1/S/T");
  EXPECT_EQ(got(), "K1/S/T");
  advance(56min);
  EXPECT_EQ(got(), "K1/S/T");  // still good; new ones are fetched meanwhile
  executor_.run_while_not([this] { return given_ == 2; });
  advance(5min);
  EXPECT_EQ(got(), "K2/S/T");
}

TEST_F(Credentials, metadata_service_is_asked_again_when_the_store_refuses_the_keys) {
  FakeServer server([this](const FakeRequest& request) { return metadata(request); });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  make();
  const SigningCredentials first = get().value();
  EXPECT_EQ(first.access_key, "K1");
  EXPECT_TRUE(replaced(first));
  EXPECT_EQ(got(), "K2/S/T");
  EXPECT_TRUE(replaced(first)) << "the answer to a request that was under way with the old ones";
  EXPECT_EQ(got(), "K2/S/T");
  EXPECT_EQ(given_, 2);
}

TEST_F(Credentials, expired_keys_stay_in_use_while_the_metadata_service_is_away) {
  std::atomic<bool> away = false;
  FakeServer server([&](const FakeRequest& request) { return away ? FakeReply{.status = 503} : metadata(request); });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  make();
  EXPECT_EQ(got(), "K1/S/T");
  away = true;
  advance(2h);
  EXPECT_EQ(got(), "K1/S/T");
  const std::size_t asked = server.seen().size();
  EXPECT_EQ(got(), "K1/S/T");
  EXPECT_EQ(server.seen().size(), asked) << "not at every request";
  away = false;
  advance(2min);
  (void)got();
  executor_.run_while_not([this] { return given_ == 2; });
  executor_.run_while_not([this] { return got() == "K2/S/T"; });
}

TEST_F(Credentials, metadata_service_is_left_alone_if_the_environment_says_so) {
  FakeServer server([this](const FakeRequest& request) { return metadata(request); });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  variables_["AWS_EC2_METADATA_DISABLED"] = "true";
  make();
  EXPECT_EQ(get().error().kind, StoreErrorKind::denied);
  EXPECT_TRUE(server.seen().empty());
}

TEST_F(Credentials, a_file_is_read_again_when_the_store_refuses_its_keys) {
  const auto write_keys = [this](const char* name) {
    write_file(fmt::format("[default]\naws_access_key_id={}\naws_secret_access_key=S\n", name));
  };
  write_keys("A");
  make();
  const SigningCredentials old = get().value();
  EXPECT_FALSE(replaced(old)) << "there are no others yet";
  write_keys("B");
  EXPECT_EQ(got(), "A/S/") << "what is not refused stays";
  EXPECT_TRUE(replaced(old));
  EXPECT_EQ(got(), "B/S/");
  std::filesystem::remove(directory_ / "keys");
  EXPECT_FALSE(replaced(get().value()));
  EXPECT_EQ(got(), "B/S/") << "a file that is away for a moment takes nothing";
}

// ---- beside a container

TEST_F(Credentials, a_container_asks_the_service_beside_it) {
  FakeServer server([this](const FakeRequest& request) {
    return request.target == "/v2/credentials/x?a=b" ? json_keys() : FakeReply{.status = 404};
  });
  container_ = server.url();
  variables_["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/credentials/x?a=b";
  make();
  EXPECT_EQ(got(), "K1/S/T");
}

TEST_F(Credentials, a_pod_shows_its_token_which_is_read_each_time) {
  FakeServer server([this](const FakeRequest& request) {
    if (request.header("authorization") != fmt::format("token-{}", given_.load())) return FakeReply{.status = 401};
    return json_keys();
  });
  const auto write_token = [this](const char* text) { std::ofstream(directory_ / "token") << text << "\n"; };
  write_token("token-0");
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = server.url() + "/v1/credentials";
  variables_["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = directory_ / "token";
  make();
  EXPECT_EQ(got(), "K1/S/T");
  write_token("token-1");
  EXPECT_TRUE(replaced(get().value()));
  EXPECT_EQ(got(), "K2/S/T");
}

TEST_F(Credentials, a_container_does_not_ask_strangers_without_tls) {
  for (const char* url : {"http://keys.invalid/", "http://localhost:80@keys.invalid/"}) {
    variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url;
    make();
    EXPECT_EQ(get().error().kind, StoreErrorKind::denied);
    EXPECT_TRUE(got().contains("use https")) << got();
  }
}

// ---- a web identity

TEST_F(Credentials, a_web_identity_takes_its_role) {
  FakeServer server([this](const FakeRequest& request) {
    if (request.method != "POST" || !request.body.contains("Action=AssumeRoleWithWebIdentity") ||
        !request.body.contains("RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fzef") ||
        !request.body.contains("WebIdentityToken=to.ken"))
      return FakeReply{.status = 400,
                       .body = "<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>"};
    return FakeReply{.body =
                         fmt::format("<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
                                     "<AccessKeyId>W{}</AccessKeyId><SecretAccessKey>S</SecretAccessKey>"
                                     "<SessionToken>T</SessionToken><Expiration>{}</Expiration></Credentials>"
                                     "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
                                     given_.fetch_add(1) + 1, expiry())};
  });
  std::ofstream(directory_ / "token") << "to.ken";
  variables_["AWS_ENDPOINT_URL_STS"] = server.url();
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = directory_ / "token";
  make();
  EXPECT_TRUE(got().contains("AWS_ROLE_ARN")) << got();
  variables_["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/zef";
  EXPECT_EQ(got(), "W1/S/T");
  std::ofstream(directory_ / "token") << "other";
  EXPECT_FALSE(replaced(get().value())) << "the service refuses";
  EXPECT_EQ(got(), "W1/S/T");
  make();
  EXPECT_TRUE(got().contains("InvalidIdentityToken")) << got();
  write_file("[p]\nrole_arn = arn:aws:iam::1:role/zef\nweb_identity_token_file = " + (directory_ / "token") + "\n");
  std::ofstream(directory_ / "token") << "to.ken";
  make("p");
  EXPECT_EQ(got(), "W2/S/T") << "a profile may name one as well";
}

TEST_F(Credentials, a_passing_refusal_of_the_token_service_is_no_denial) {
  std::ofstream(directory_ / "token") << "to.ken";
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = directory_ / "token";
  variables_["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/zef";
  for (const std::string code : {"Throttling", "InvalidIdentityToken", "IDPCommunicationError", "AccessDenied"}) {
    FakeServer server([&](const FakeRequest&) {
      return FakeReply{.status = 400,
                       .body = fmt::format("<ErrorResponse><Error><Code>{}</Code></Error></ErrorResponse>", code)};
    });
    variables_["AWS_ENDPOINT_URL_STS"] = server.url();
    make();
    EXPECT_EQ(get().error().kind, code == "AccessDenied" ? StoreErrorKind::denied : StoreErrorKind::unavailable)
        << code;
  }
}

TEST_F(Credentials, a_gcloud_login_is_exchanged_for_a_token) {
  FakeServer server([](const FakeRequest& request) {
    if (request.body != "grant_type=refresh_token&client_id=i&client_secret=s&refresh_token=1%2F%2Fr")
      return FakeReply{.status = 400};
    return FakeReply{.body = R"({"access_token": "T", "expires_in": 3599})"};
  });
  log_in_with_gcloud(server);
  EXPECT_EQ(got(), "//T");
}

TEST_F(Credentials, a_google_token_lasts_at_most_a_day) {
  FakeServer server([](const FakeRequest&) {
    return FakeReply{.body = R"({"access_token": "T", "expires_in": 9223372036854775807})"};
  });
  log_in_with_gcloud(server);
  EXPECT_EQ(got(), "//T");
  EXPECT_EQ(std::chrono::round<std::chrono::hours>(source_->end().value() - executor_.wall_now()).count(), 24);
}

// ---- none

TEST_F(Credentials, without_any_says_where_they_may_be) {
  FakeServer server([](const FakeRequest&) { return FakeReply{.status = 404}; });
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = server.url();
  make();
  EXPECT_EQ(get().error().kind, StoreErrorKind::denied);
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = fmt::format("http://127.0.0.1:{}", http::testing::closed_port());
  EXPECT_EQ(get().error().kind, StoreErrorKind::unavailable);
  EXPECT_TRUE(got().contains("AWS_ACCESS_KEY_ID")) << got();
}

}  // namespace
}  // namespace zef::store
