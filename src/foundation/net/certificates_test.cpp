#include "net/certificates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "net/testing/loop_runner.h"

namespace zef::net {
namespace {

namespace fs = std::filesystem;
using testing::TempDirectory;

std::string content(const fs::path& path) {
  std::ostringstream out;
  out << std::ifstream(path).rdbuf();
  return out.str();
}

TEST(Certificates, keys_are_private_and_nothing_else_is_left) {
  const TempDirectory directory;
  const fs::path dir = directory.path() / "deep" / "tls";
  ASSERT_TRUE(make_internal_ca(dir));
  const auto files = make_node_certificate(dir, "worker-0.1");
  ASSERT_TRUE(files) << files.error().message;
  EXPECT_EQ(files->certificate, dir / "worker-0.1.pem");
  EXPECT_EQ(fs::status(dir / "ca.key").permissions(), fs::perms(0600));
  EXPECT_EQ(fs::status(files->key).permissions(), fs::perms(0600));
  EXPECT_EQ(fs::status(dir).permissions(), fs::perms(0700));
  EXPECT_EQ(std::distance(fs::directory_iterator(dir), {}), 4);
}

TEST(Certificates, what_exists_is_kept) {
  const TempDirectory directory;
  ASSERT_TRUE(make_internal_ca(directory.path()));
  const auto first = make_node_certificate(directory.path(), "a");
  ASSERT_TRUE(first);
  const std::string ca = content(directory.path() / "ca.pem");
  const std::string key = content(first->key);
  ASSERT_TRUE(make_internal_ca(directory.path()));
  ASSERT_TRUE(make_node_certificate(directory.path(), "a"));
  EXPECT_EQ(content(directory.path() / "ca.pem"), ca);
  EXPECT_EQ(content(first->key), key);
}

TEST(Certificates, a_certificate_without_its_key_is_made_again_a_key_without_its_certificate_is_an_error) {
  const TempDirectory directory;
  ASSERT_TRUE(make_internal_ca(directory.path()));
  const auto files = make_node_certificate(directory.path(), "a");
  ASSERT_TRUE(files);
  fs::remove(files->key);
  ASSERT_TRUE(make_node_certificate(directory.path(), "a"));
  EXPECT_TRUE(fs::exists(files->key));
  fs::remove(files->certificate);
  const auto half = make_node_certificate(directory.path(), "a");
  ASSERT_FALSE(half);
  EXPECT_EQ(half.error().kind, ErrorKind::corrupt);
}

TEST(Certificates, names_that_could_leave_the_folder_are_refused) {
  const TempDirectory directory;
  ASSERT_TRUE(make_internal_ca(directory.path()));
  for (const std::string& name :
       std::vector<std::string>{"", "../a", "a/b", ".hidden", "a b", "ca", std::string(64, 'a'), "a,DNS:b"}) {
    const auto made = make_node_certificate(directory.path(), name);
    ASSERT_FALSE(made) << name;
    EXPECT_EQ(made.error().kind, ErrorKind::invalid_input);
  }
}

TEST(Certificates, without_an_authority_there_is_no_certificate) {
  const TempDirectory directory;
  const auto made = make_node_certificate(directory.path(), "a");
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().kind, ErrorKind::not_found);
  std::ofstream(directory.path() / "ca.pem") << "not a certificate";
  std::ofstream(directory.path() / "ca.key") << "not a key";
  EXPECT_EQ(make_node_certificate(directory.path(), "a").error().kind, ErrorKind::corrupt);
}

TEST(Certificates, a_folder_that_cannot_be_made_is_an_io_error) {
  const TempDirectory directory;
  std::ofstream(directory.path() / "file") << "x";
  const auto made = make_internal_ca(directory.path() / "file" / "tls");
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().kind, ErrorKind::io);
}

}  // namespace
}  // namespace zef::net
