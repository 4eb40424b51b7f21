#include "store/profile_files.h"

#include <gtest/gtest.h>

#include <fstream>

#include "base/testing/temp_directory.h"

namespace zef::store {
namespace {

TEST(ProfileFiles, lines_end_as_on_any_system) {
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    const auto settings =
        settings_of("[default]" + end + "aws_access_key_id = A" + end + "AWS_Secret_Access_Key=B/+=  " + end +
                        "[other]" + end + "aws_access_key_id=C",
                    "default");
    ASSERT_TRUE(settings.has_value());
    EXPECT_EQ(*settings, (ProfileSettings{{"aws_access_key_id", "A"}, {"aws_secret_access_key", "B/+="}}));
  }
}

TEST(ProfileFiles, remarks_and_spaces_do_not_count) {
  const auto settings = settings_of("# x\n;y\n [ a ] # mine\n\tk = v#w ; remark\n\n[b]\nk=other\n[a]\nl=m", "a");
  ASSERT_TRUE(settings.has_value());
  EXPECT_EQ(*settings, (ProfileSettings{{"k", "v#w"}, {"l", "m"}}));
  EXPECT_FALSE(settings_of("[a]\nk=v", "c").has_value());
  EXPECT_FALSE(settings_of("[a\nk=v", "a").has_value());
}

TEST(ProfileFiles, the_credentials_file_goes_before_the_config_file) {
  const zef::testing::TempDirectory directory;
  const ProfileFiles files{.credentials = directory / "credentials", .config = directory / "config"};
  EXPECT_FALSE(read_profile(files, "default").value().has_value());
  std::ofstream(files.config) << "[default]\nk=1\nl=2\n[profile  \"a b\"]\nk=3\n[a]\nk=4\n";
  EXPECT_EQ(read_profile(files, "default").value(), (ProfileSettings{{"k", "1"}, {"l", "2"}}));
  EXPECT_EQ(read_profile(files, "a b").value(), (ProfileSettings{{"k", "3"}}));
  EXPECT_FALSE(read_profile(files, "a").value().has_value());
  std::ofstream(files.credentials) << "\xef\xbb\xbf[default]\nk=5\n";
  EXPECT_EQ(read_profile(files, "default").value(), (ProfileSettings{{"k", "5"}, {"l", "2"}}));
}

TEST(ProfileFiles, an_oversized_file_is_refused_and_not_taken_for_an_empty_one) {
  const zef::testing::TempDirectory directory;
  const ProfileFiles files{.credentials = directory / "credentials", .config = "/dev/null"};
  std::string text = "[default]\nk=1\n";
  text.resize(credentials_file_bytes_max, '\n');
  std::ofstream(files.credentials) << text;
  EXPECT_EQ(read_profile(files, "default").value(), (ProfileSettings{{"k", "1"}}));
  std::ofstream(files.credentials) << text << '\n';
  EXPECT_EQ(read_profile(files, "default").error().message,
            files.credentials + " exceeds the limit of 1048576 bytes for a file with credentials");
  EXPECT_FALSE(read_profile({.credentials = "/dev/null", .config = "/dev/zero"}, "default"));
}

TEST(ProfileFiles, the_environment_names_them) {
  const VariableLookup environment = [](const std::string& name) {
    if (name == "HOME") return std::string("/var/lib/zef");
    return name == "AWS_CONFIG_FILE" ? std::string("~/else") : std::string();
  };
  EXPECT_EQ(profile_files(environment, "AWS_").credentials, "/var/lib/zef/.aws/credentials");
  EXPECT_EQ(profile_files(environment, "AWS_").config, "/var/lib/zef/else");
}

}  // namespace
}  // namespace zef::store
