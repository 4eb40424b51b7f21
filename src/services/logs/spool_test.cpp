#include "logs/spool.h"

#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "files/files.h"
#include "logs/testing/spooled.h"

namespace zef::logs {
namespace {

using namespace std::chrono_literals;
using namespace testing;

constexpr WallTime noon{1'798'110'000s};
constexpr MonotonicTime begin{1h};

std::ptrdiff_t files_in(const std::filesystem::path& directory) {
  return std::distance(std::filesystem::directory_iterator(directory), {});
}

TEST(Spool, lines_are_due_after_a_while_and_soon_with_a_warning) {
  const auto spool = open_spool({});
  EXPECT_EQ(spool->due(begin), nullptr);
  print(*spool, noon, "one", begin);
  print(*spool, noon + 1s, "two", begin + 4min);
  EXPECT_EQ(spool->due(begin + 4min), nullptr);
  const auto chunk = spool->due(begin + 5min);
  ASSERT_NE(chunk, nullptr);
  EXPECT_EQ(chunk->lines, line_at(noon, "one") + "\n" + line_at(noon + 1s, "two") + "\n");
  EXPECT_EQ(chunk->newest, noon + 1s);
  EXPECT_EQ(spool->due(begin + 5min), chunk) << "until it is settled";
  spool->settle(chunk->name);
  EXPECT_EQ(spool->due(begin + 5min), nullptr);

  print(*spool, noon, "three", begin, log::Level::warning);
  EXPECT_EQ(spool->due(begin + 9s), nullptr);
  ASSERT_NE(spool->due(begin + 10s), nullptr);
  EXPECT_EQ(spool->due(begin + 10s)->name.number, 1U);
}

TEST(Spool, no_chunk_covers_more_than_its_time_or_size) {
  const auto spool = open_spool({.chunk_bytes = 1000});
  print(*spool, noon, "a");
  print(*spool, noon + chunk_time_max, "b");
  print(*spool, noon + chunk_time_max + 1us, "c");
  print(*spool, noon - 1h, "the clock was set back");
  print(*spool, noon - 1h, std::string(900, 'x'));
  std::vector<std::uint64_t> counts;
  while (const auto chunk = spool->due({}, true)) {
    EXPECT_LE(chunk->newest - chunk->oldest, chunk_time_max);
    counts.push_back(chunk->count);
    spool->settle(chunk->name);
  }
  EXPECT_EQ(counts, (std::vector<std::uint64_t>{2, 1, 1, 1}));
}

TEST(Spool, a_store_that_takes_nothing_costs_the_oldest_lines_and_a_line_says_so) {
  const zef::testing::TempDirectory directory;
  const auto spool = open_spool({.directory = directory.path(), .chunk_bytes = 1000, .bytes_max = 5000});
  print(*spool, noon, "first");
  const auto under_way = spool->due({}, true);
  for (int i = 0; i < 100; ++i) print(*spool, noon + i * 1s, std::string(200, 'x'));
  EXPECT_EQ(spool->due({}, true), under_way) << "what is under way stays";
  spool->settle(under_way->name);
  std::size_t bytes = 0;
  std::uint64_t missing = 0, kept = 0;
  while (const auto chunk = spool->due({}, true)) {
    bytes += chunk->lines.size();
    std::istringstream lines(chunk->lines);
    for (std::string line; std::getline(lines, line);) {
      const auto at = line.find("\"lines\":");
      if (line.contains("dropped log lines"))
        missing = std::stoul(line.substr(at + 8));
      else
        ++kept;
    }
    spool->settle(chunk->name);
  }
  EXPECT_LE(bytes, 6000U);
  EXPECT_GT(kept, 5U);
  EXPECT_EQ(missing + kept, 100U) << "the last line about it tells of all";
  EXPECT_EQ(files_in(directory.path()), 0);
}

TEST(Spool, who_comes_next_finds_what_a_dead_process_left_once) {
  const zef::testing::TempDirectory directory;
  auto dead = open_spool({.directory = directory.path()});
  print(*dead, noon, "my last words");
  print(*dead, noon + 1s, "no: these");
  const auto new_owner = open_spool({.directory = directory.path()}, "fedcba9876543210");
  print(*new_owner, noon, "I live");
  EXPECT_EQ(new_owner->take_left_over(), nullptr) << "its process lives";
  dead.reset();  // as the end of a process does: the lock goes, the file stays
  auto found = new_owner->take_left_over();
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->name, (ChunkName{"worker", "w0", std::string(process_id), 0}));
  EXPECT_EQ(found->lines, line_at(noon, "my last words") + "\n" + line_at(noon + 1s, "no: these") + "\n");
  EXPECT_EQ(found->newest, noon + 1s);
  EXPECT_EQ(new_owner->take_left_over(), nullptr) << "somebody has it";
  Spool::remove(*found);
  found.reset();
  EXPECT_EQ(new_owner->take_left_over(), nullptr);
  EXPECT_EQ(files_in(directory.path()), 1) << "its own";
}

TEST(Spool, half_a_line_and_files_of_others_are_left_out) {
  const zef::testing::TempDirectory directory;
  const std::string name = directory / "worker.w0.0123456789abcdef.3.jsonl";
  ASSERT_TRUE(files::write_file(name, as_bytes(line_at(noon, "whole") + "\n{\"time\":\"20")));
  ASSERT_TRUE(files::write_file(directory / "w0.log", as_bytes("text\n")));
  const auto new_owner = open_spool({.directory = directory.path()}, "fedcba9876543210");
  const auto found = new_owner->take_left_over();
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->lines, line_at(noon, "whole") + "\n");
  EXPECT_EQ(new_owner->take_left_over(), nullptr);
}

TEST(Spool, a_folder_that_cannot_be_written_costs_no_line_and_is_told) {
  const zef::testing::TempDirectory directory;
  const auto spool = open_spool({.directory = directory.path() / "logs"});
  std::filesystem::remove(directory.path() / "logs");
  print(*spool, noon, "one");
  print(*spool, noon, "two");
  const auto chunk = spool->due({}, true);
  ASSERT_NE(chunk, nullptr);
  EXPECT_TRUE(chunk->lines.contains("\"one\"") && chunk->lines.contains("\"two\"")) << chunk->lines;
  EXPECT_TRUE(chunk->lines.contains("cannot write to the spool directory")) << chunk->lines;
  EXPECT_EQ(chunk->count, 2U);
}

}  // namespace
}  // namespace zef::logs
