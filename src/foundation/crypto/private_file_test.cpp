#include "crypto/private_file.h"

#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "files/private_file.h"

namespace zef::crypto {
namespace {

TEST(PrivateFileOfASecret, is_read_up_to_a_bound) {
  const testing::TempDirectory directory;
  const std::filesystem::path path = directory.path() / "secret";
  ASSERT_TRUE(files::write_private_file(path, as_bytes("12345")).has_value());
  const auto content = read_private_file(path, 5);
  ASSERT_TRUE(content.has_value());
  EXPECT_EQ(as_text(content->view()), "12345");
  EXPECT_EQ(read_private_file(path, 4).error().kind, ErrorKind::invalid_input);
  EXPECT_EQ(read_private_file(directory.path(), 5).error().kind, ErrorKind::refused);
}

}  // namespace
}  // namespace zef::crypto
