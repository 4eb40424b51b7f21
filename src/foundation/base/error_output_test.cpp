#include "base/error_output.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <optional>
#include <utility>

namespace zef {
namespace {

// Returns the number of bytes that it took.
std::size_t fill_pipe(int descriptor) {
  const std::string filler(static_cast<std::size_t>(::fcntl(descriptor, F_GETPIPE_SZ)), '.');
  EXPECT_EQ(::write(descriptor, filler.data(), filler.size()), static_cast<ssize_t>(filler.size()));
  return filler.size();
}

class ErrorOutputTest : public ::testing::Test {
 protected:
  ErrorOutputTest() {
    EXPECT_EQ(::pipe(pipe_.data()), 0);
    output_.emplace(pipe_[1], 20);
    output_->never_block([](std::uint64_t count) { return fmt::format("dropped {}\n", count); });
  }
  ~ErrorOutputTest() override {
    ::close(pipe_[0]);
    output_.reset();
    ::close(pipe_[1]);
  }

  std::string read(std::size_t size) {
    std::string text(size, '\0');
    for (std::size_t at = 0; at < size;) {
      const ssize_t got = ::read(pipe_[0], text.data() + at, size - at);
      if (got <= 0) return "the pipe ended";
      at += static_cast<std::size_t>(got);
    }
    return text;
  }

  std::array<int, 2> pipe_{};
  std::optional<ErrorOutput> output_;
};

TEST_F(ErrorOutputTest, a_stalled_reader_later_gets_the_first_lines_and_the_count_of_the_others) {
  const std::size_t filled = fill_pipe(pipe_[1]);
  for (int i = 0; i < 1000; ++i) output_->write(fmt::format("line {}\n", i));
  (void)read(filled);
  const std::string expected = "line 0\nline 1\ndropped 998\n";
  EXPECT_EQ(read(expected.size()), expected);
  output_->flush(std::chrono::minutes(1));
  output_->write("a line that is longer than the queue\n");
  EXPECT_EQ(read(37), "a line that is longer than the queue\n");
}

TEST_F(ErrorOutputTest, a_descriptor_that_does_not_block_loses_nothing) {
  const std::size_t filled = fill_pipe(pipe_[1]);
  ASSERT_EQ(::fcntl(pipe_[1], F_SETFL, O_NONBLOCK), 0);
  output_->write("kept\n");
  output_->flush(std::chrono::milliseconds(10));
  (void)read(filled);
  EXPECT_EQ(read(5), "kept\n");
}

TEST_F(ErrorOutputTest, a_reader_that_is_gone_stops_nothing) {
  ::close(std::exchange(pipe_[0], -1));
  for (int i = 0; i < 3; ++i) output_->write("lost\n");
  output_.reset();  // which would wait for a queue that is not empty
}

void end_with_a_stalled_reader() {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  (void)fill_pipe(ends[1]);
  ::dup2(ends[1], STDERR_FILENO);
  write_last_words("the end\n");
  ::_exit(7);
}

TEST(LastWordsDeathTest, a_process_ends_although_its_reader_has_stalled) {
  EXPECT_EXIT(end_with_a_stalled_reader(), ::testing::ExitedWithCode(7), "");
}

}  // namespace
}  // namespace zef
