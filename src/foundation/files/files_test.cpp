#include "files/files.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <thread>
#include <vector>

#include "base/testing/temp_directory.h"
#include "files/file_lock.h"
#include "files/temporary_path.h"

namespace zef::files {
namespace {

namespace fs = std::filesystem;

class Files : public ::testing::Test {
 protected:
  zef::testing::TempDirectory directory_;
  fs::path path_ = directory_.path() / "file";
};

TEST_F(Files, come_back_as_written_and_are_replaced_whole) {
  ASSERT_TRUE(write_file(path_, as_bytes("first, and longer")));
  ASSERT_TRUE(write_file(path_, as_bytes("second")));
  const auto content = read_file(path_, 6);
  ASSERT_TRUE(content) << content.error().message;
  EXPECT_EQ(as_text(*content), "second");
  EXPECT_FALSE(fs::exists(temporary_path_of(path_)));
}

TEST_F(Files, leave_a_neighbour_with_a_similar_name_alone) {
  std::ofstream(path_.string() + ".new") << "kept";
  ASSERT_TRUE(write_file(path_, as_bytes("written")));
  EXPECT_EQ(last_line(path_.string() + ".new", 0), "kept");
}

TEST_F(Files, are_not_touched_by_a_write_that_fails) {
  ASSERT_TRUE(write_file(path_, as_bytes("old")));
  fs::create_directory(temporary_path_of(path_));
  const auto failed = write_file(path_, as_bytes("new"));
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().kind, ErrorKind::io);
  EXPECT_EQ(as_text(*read_file(path_, 100)), "old");
}

TEST_F(Files, are_written_by_several_writers_in_turn_also_after_a_crash) {
  std::ofstream(temporary_path_of(path_)) << "left by a crash";
  std::vector<std::jthread> writers;
  for (const char letter : {'a', 'b', 'c'})
    writers.emplace_back([this, letter] {
      for (int i = 0; i < 10; ++i) {
        ASSERT_TRUE(write_file(path_, as_bytes(std::string(1000, letter))));
        EXPECT_EQ(fs::file_size(path_), 1000U);
      }
    });
}

TEST_F(Files, are_written_and_locked_through_links_even_dangling_ones) {
  const fs::path link = directory_.path() / "release" / "link";
  fs::create_directory(link.parent_path());
  fs::create_symlink("../middle", link);
  fs::create_symlink(path_, directory_.path() / "middle");
  const auto lock = FileLock::take_beside(link);
  ASSERT_TRUE(lock);
  for (const std::string_view text : {"created", "replaced"}) {
    ASSERT_TRUE(write_file(link, as_bytes(text)));
    EXPECT_TRUE(fs::is_symlink(link));
    EXPECT_EQ(last_line(path_, 0), text);
    EXPECT_EQ(FileLock::take_beside(path_).error().kind, ErrorKind::refused);
  }
}

TEST_F(Files, replace_neither_a_loop_of_links_nor_a_pipe) {
  fs::create_symlink("loop", directory_.path() / "loop");
  ASSERT_EQ(::mkfifo(path_.c_str(), 0600), 0);
  for (const fs::path& path : {directory_.path() / "loop", path_}) {
    const auto written = write_file(path, {});
    ASSERT_FALSE(written) << path;
    EXPECT_EQ(written.error().kind, ErrorKind::invalid_input);
  }
}

constexpr ::uid_t another_user = 65534;

bool give_to_another_user(const fs::path& path) { return ::lchown(path.c_str(), another_user, another_user) == 0; }

::uid_t user_who_owns(const fs::path& path) {
  struct stat status{};
  EXPECT_EQ(::stat(path.c_str(), &status), 0);
  return status.st_uid;
}

TEST_F(Files, follow_the_link_of_another_user_only_into_a_directory_of_that_user) {
  const fs::path link = directory_.path() / "link";
  fs::create_symlink("file", link);
  if (::geteuid() != 0 || !give_to_another_user(link)) GTEST_SKIP() << "needs root";
  const auto refused = write_file(link, as_bytes("text"));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::refused);
  EXPECT_FALSE(FileLock::take_beside(link));
  EXPECT_FALSE(fs::exists(path_));
  ASSERT_TRUE(give_to_another_user(directory_.path()));
  ASSERT_TRUE(write_file(link, as_bytes("text")));
  EXPECT_EQ(last_line(path_, 0), "text");
}

TEST_F(Files, keep_their_owner_unless_any_user_could_have_created_them) {
  ASSERT_TRUE(write_file(path_, {}, 0600));
  if (::geteuid() != 0 || !give_to_another_user(path_)) GTEST_SKIP() << "needs root";
  ASSERT_TRUE(write_file(path_, {}, 0600));
  EXPECT_EQ(user_who_owns(path_), another_user);
  ASSERT_TRUE(FileLock::take_beside(path_));
  EXPECT_EQ(user_who_owns(directory_.path() / ".file.zef-lock"), another_user);
  fs::permissions(directory_.path(), fs::perms::all | fs::perms::sticky_bit);
  ASSERT_TRUE(write_file(path_, {}, 0600));
  EXPECT_EQ(user_who_owns(path_), 0U);
}

TEST_F(Files, are_bounded) {
  ASSERT_TRUE(write_file(path_, as_bytes("12345")));
  EXPECT_TRUE(read_file(path_, 5));
  EXPECT_EQ(read_file(path_, 4).error().kind, ErrorKind::invalid_input);
}

TEST_F(Files, are_neither_folders_nor_pipes_nor_missing) {
  EXPECT_EQ(read_file(directory_.path(), 100).error().kind, ErrorKind::invalid_input);
  ASSERT_EQ(::mkfifo(path_.c_str(), 0600), 0);
  EXPECT_EQ(read_file(path_, 100).error().kind, ErrorKind::invalid_input) << "and does not hang";
  EXPECT_EQ(read_file(directory_.path() / "nowhere", 100).error().kind, ErrorKind::not_found);
  EXPECT_EQ(write_file(directory_.path() / "nowhere" / "file", {}).error().kind, ErrorKind::not_found);
}

TEST_F(Files, folders_are_made_with_their_parents_for_their_owner) {
  const fs::path directory = directory_.path() / "a" / "b";
  ASSERT_TRUE(make_directory(directory));
  EXPECT_TRUE(make_directory(directory)) << "one that is there is fine";
  struct stat status{};
  ASSERT_EQ(::stat(directory.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 07777, 0700U);
  ASSERT_TRUE(write_file(path_, {}));
  EXPECT_EQ(make_directory(path_).error().kind, ErrorKind::invalid_input);
}

TEST_F(Files, last_line_is_the_last_that_is_not_empty_behind_an_offset) {
  std::ofstream(path_) << "one\ntwo\nthree\n\n";
  EXPECT_EQ(last_line(path_, 0), "three");
  EXPECT_EQ(last_line(path_, 8), "three");
  EXPECT_EQ(last_line(path_, 100), "");
  EXPECT_EQ(last_line(directory_.path() / "nowhere", 0), "");
}

}  // namespace
}  // namespace zef::files
