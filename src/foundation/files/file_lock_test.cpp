#include "files/file_lock.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <optional>

#include "base/testing/temp_directory.h"

namespace zef::files {
namespace {

class FileLocks : public ::testing::Test {
 protected:
  zef::testing::TempDirectory directory_;
  std::filesystem::path path_ = directory_.path() / "lock";
};

TEST_F(FileLocks, are_held_once_and_free_when_their_holder_goes) {
  std::optional<FileLock> first;
  {
    auto taken = FileLock::take(path_);
    ASSERT_TRUE(taken) << taken.error().message;
    first.emplace(std::move(*taken));
  }
  const auto second = FileLock::take(path_);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().kind, ErrorKind::refused);
  first.reset();
  EXPECT_TRUE(FileLock::take(path_));
}

TEST_F(FileLocks, belong_to_the_owner_of_their_directory) {
  if (::chown(directory_.path().c_str(), 12345, 12345) != 0) GTEST_SKIP() << "needs root";
  ASSERT_TRUE(FileLock::take(path_));
  struct stat status{};
  ASSERT_EQ(::stat(path_.c_str(), &status), 0);
  EXPECT_EQ(status.st_uid, 12345U);
}

TEST_F(FileLocks, say_who_signed_them) {
  EXPECT_EQ(holder_of(path_), "?");
  const auto lock = FileLock::take(path_);
  ASSERT_TRUE(lock);
  EXPECT_EQ(holder_of(path_), "?");
  ASSERT_TRUE(lock->sign());
  EXPECT_EQ(holder_of(path_), std::to_string(::getpid()));
}

TEST_F(FileLocks, are_not_made_through_a_symbolic_link_or_in_a_missing_folder) {
  std::filesystem::create_symlink(directory_.path() / "elsewhere", path_);
  EXPECT_EQ(FileLock::take(path_).error().kind, ErrorKind::io);
  EXPECT_FALSE(std::filesystem::exists(directory_.path() / "elsewhere"));
  EXPECT_EQ(FileLock::take(directory_.path() / "nowhere" / "lock").error().kind, ErrorKind::not_found);
}

}  // namespace
}  // namespace zef::files
