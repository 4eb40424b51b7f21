// Where objects lie, that directories of earlier releases are upgraded, and that no key ever has two objects.

#include "store/file_layout.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include "base/testing/seeded_rng.h"
#include "base/testing/temp_directory.h"
#include "store/file_markers.h"
#include "store/testing/directory_user.h"

namespace zef::store {
namespace {

namespace fs = std::filesystem;
using testing::end_of;
using testing::start_process;
using zef::testing::SeededRng;
using zef::testing::TempDirectory;
using User = testing::DirectoryUser;

std::string slot(std::uint64_t number) { return fmt::format("workers/w/log/{:016x}", number); }

// As earlier versions left it: every object at its key's path, and ~tmp a directory.
void write_flat(const std::string& store, const std::string& key, std::string_view text) {
  const fs::path path = fs::path(store) / key;
  fs::create_directories(store + "/~tmp");
  fs::create_directories(path.parent_path());
  std::ofstream(path) << text;
  fs::permissions(path, fs::perms::owner_read);
}

void convert(const std::string& store) { ASSERT_TRUE(upgrade_directory("file://" + store)); }

std::string text_of(User& user, const std::string& key) {
  const auto got = user.get(key).value();
  return got ? std::string(as_text(got->bytes)) : "nothing";
}

std::size_t entries(const std::string& directory) {
  return static_cast<std::size_t>(std::distance(fs::directory_iterator(directory), fs::directory_iterator()));
}

TEST(FileLayout, numbered_keys_have_groups) {
  using Locations = std::vector<std::string>;
  EXPECT_EQ(locations_of("log/00000000000f4240"),
            (Locations{"log/~00000000000f4/00000000000f4240", "log/00000000000f4240"}));
  EXPECT_EQ(locations_of("00000000000f4240"), (Locations{"~00000000000f4/00000000000f4240", "00000000000f4240"}));
  for (const char* key : {"log/00000000000F4240", "log/00000000000f424", "log/00000000000f42400", "head", "a/b"})
    EXPECT_EQ(locations_of(key), Locations{key});
}

TEST(FileLayout, a_group_holds_4096_slots_and_goes_with_its_last) {
  const TempDirectory directory;
  const std::string path = directory / "bucket";
  FileOptions options;
  options.fsync = false;
  User user(path, options);
  for (std::uint64_t i = 0; i < 4100; ++i) ASSERT_TRUE(user.create(slot(i), "x").has_value());
  EXPECT_EQ(entries(path + "/workers/w/log"), 2U);
  EXPECT_EQ(entries(path + "/workers/w/log/~0000000000000"), 4096U);
  for (std::uint64_t i = 0; i < 4096; ++i) ASSERT_TRUE(user.del(slot(i)));
  EXPECT_EQ(entries(path + "/workers/w/log"), 1U);
  EXPECT_EQ(user.list("workers/").size(), 4U);
  EXPECT_TRUE(user.create(slot(0), "again").has_value());
  EXPECT_EQ(text_of(user, slot(0)), "again");
}

TEST(FileLayout, a_directory_of_an_earlier_release_is_refused_unchanged_until_it_is_upgraded) {
  for (const std::string marker : {"~tmp", "~new"}) {
    const TempDirectory directory;
    const std::string path = directory / "bucket";
    fs::create_directories(fs::path(path) / marker);
    std::ofstream(fs::path(path) / marker / "unfinished") << "x";
    std::ofstream(path + "/network") << "kept";
    const files::Descriptor earlier(::open((fs::path(path) / marker).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    const Error refusal = FileDirectory::open(path, {}).error();
    EXPECT_EQ(refusal.kind, ErrorKind::refused);
    EXPECT_TRUE(refusal.message.contains("zef store upgrade"));
    EXPECT_EQ(entries(path), 2U);

    convert(path);
    EXPECT_EQ(::openat(earlier.get(), "next", O_WRONLY | O_CREAT | O_CLOEXEC, 0600), -1) << "its processes are fenced";
    User user(path);
    EXPECT_EQ(text_of(user, "network"), "kept");
  }
}

TEST(FileLayout, an_earlier_version_cannot_open_a_folder_with_groups) {
  const TempDirectory directory;
  const std::string path = directory / "bucket";
  const User user(path);
  // All that it does before its first write: it makes ~tmp, and opens it as a directory.
  EXPECT_EQ(::mkdir((path + "/~tmp").c_str(), 0700), -1);
  EXPECT_EQ(errno, EEXIST);
  EXPECT_EQ(::open((path + "/~tmp").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), -1);
  EXPECT_EQ(errno, ENOTDIR);
}

TEST(FileLayout, a_converted_folder_keeps_its_objects_where_they_are) {
  const TempDirectory directory;
  const std::string path = directory / "bucket";
  for (std::uint64_t i = 0; i < 5; ++i) write_flat(path, slot(i), fmt::format("old {}", i));
  convert(path);
  User user(path);
  EXPECT_TRUE(std::holds_alternative<Exists>(user.create(slot(4), "new").value()));
  EXPECT_TRUE(std::holds_alternative<Created>(user.create(slot(5), "new").value()));
  EXPECT_FALSE(fs::exists(path + "/" + slot(5)));
  EXPECT_EQ(user.list(""), (std::vector<std::string>{slot(0), slot(1), slot(2), slot(3), slot(4), slot(5)}));
  EXPECT_EQ(user.list("", slot(2), 2), (std::vector<std::string>{slot(3), slot(4)}));

  const Tag tag = user.get(slot(2)).value()->tag;
  EXPECT_TRUE(std::holds_alternative<Updated>(user.replace(slot(2), "changed", tag).value()));
  EXPECT_TRUE(std::holds_alternative<Mismatch>(user.replace(slot(2), "again", tag).value()));
  EXPECT_EQ(text_of(user, slot(2)), "changed");
  EXPECT_TRUE(user.del(slot(2)));
  EXPECT_EQ(text_of(user, slot(2)), "nothing");
  EXPECT_TRUE(std::holds_alternative<Created>(user.create(slot(2), "second life").value()));
  EXPECT_EQ(text_of(user, slot(2)), "second life");
  EXPECT_EQ(user.list("").size(), 6U);
}

// Random names of which many are numbers, or nearly; some lie flat. Every page is that of a sorted set.
TEST(FileLayoutProperty, pages_are_those_of_a_sorted_set) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const TempDirectory directory;
    const std::string path = directory / "bucket";
    SeededRng rng(seed);
    std::set<std::string> keys;
    const auto draw = [&] {
      static const std::vector<std::string> directories{"", "log/", "log/a/", "log-/"};
      std::string name(13, '0');
      for (const std::size_t index : {11, 12}) name[index] = "01f"[rng.below(3)];
      for (std::size_t i = 0; i < 3; ++i) name += "0f"[rng.below(2)];
      if (rng.below(4) == 0) name.resize(12 + rng.below(5));
      if (rng.below(4) == 0) name += "0-g"[rng.below(3)];
      return directories[rng.below(directories.size())] + name;
    };
    for (int i = 0; i < 40; ++i) {
      const std::string key = draw();
      write_flat(path, key, "old");
      keys.insert(key);
      fs::permissions(path + "/" + key, fs::perms::owner_all);
    }
    convert(path);
    FileOptions options;
    options.fsync = false;
    User user(path, options);
    for (int i = 0; i < 80; ++i) {
      const std::string key = draw();
      ASSERT_EQ(std::holds_alternative<Created>(user.create(key, "new").value()), keys.insert(key).second) << key;
      const std::string gone = draw();
      ASSERT_TRUE(user.del(gone));
      keys.erase(gone);
    }
    for (int i = 0; i < 200; ++i) {
      std::string prefix = draw();
      prefix.resize(rng.below(prefix.size() + 1));
      std::string after = draw();
      after.resize(rng.below(after.size() + 1));
      const std::size_t limit = rng.below(20);
      std::vector<std::string> expected;
      for (auto key = keys.upper_bound(after); key != keys.end() && expected.size() < limit; ++key)
        if (key->starts_with(prefix)) expected.push_back(*key);
      ASSERT_EQ(user.list(prefix, after, limit), expected)
          << "seed " << seed << ", prefix " << prefix << ", after " << after << ", limit " << limit;
    }
  }
}

// Who creates the key has the lock, and gives it back by deleting the object. Each round empties a group and makes it
// again, and the first object lies flat: two holders at a time would mean two objects of one key.
TEST(FileLayoutRaces, a_numbered_key_is_a_lock_among_processes) {
  const TempDirectory directory;
  const std::string path = directory / "bucket";
  const std::string witness = directory / "held";
  constexpr int processes = 6;
  constexpr int rounds = 150;
  write_flat(path, slot(7), "held by nobody");
  convert(path);
  std::vector<pid_t> children;
  for (int p = 0; p < processes; ++p)
    children.push_back(start_process([&] {
      FileOptions options;
      options.fsync = p == 0;
      User user(path, options);
      if (p == 0) user.del(slot(7));
      for (int held = 0; held < rounds;) {
        const auto outcome = user.create(slot(7), fmt::format("{} {}", p, held));
        if (!outcome && outcome.error().kind != StoreErrorKind::unavailable) return 1;
        if (!outcome || !std::holds_alternative<Created>(*outcome)) continue;
        const files::Descriptor alone(::open(witness.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600));
        if (!alone.valid()) return 2;
        if (text_of(user, slot(7)) != fmt::format("{} {}", p, held)) return 3;
        if (user.list("workers/w/") != std::vector<std::string>{slot(7)}) return 4;
        if (::unlink(witness.c_str()) != 0) return 5;
        if (!user.del(slot(7))) return 6;
        ++held;
      }
      return 0;
    }));
  for (const pid_t child : children) EXPECT_EQ(end_of(child), 0);
  EXPECT_EQ(entries(path + "/workers/w/log"), 0U);
}

TEST(FileLayoutRaces, either_an_earlier_release_or_this_one_gets_a_new_directory) {
  for (int round = 0; round < 30; ++round) {
    const TempDirectory directory;
    const std::string path = directory / "bucket";
    fs::create_directories(path);
    const pid_t earlier = start_process([&] { return ::mkdir((path + "/~tmp").c_str(), 0700) == 0 ? 1 : 0; });
    const bool opened = FileDirectory::open(path, {}).has_value();
    EXPECT_NE(opened, end_of(earlier) == 1);
  }
}

}  // namespace
}  // namespace zef::store
