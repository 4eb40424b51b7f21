// Writes to stderr, which a server must never wait for: the program that collects its log may stop reading.
//
// After never_block(), a thread of its own makes the system calls. While the reader keeps up, write() still returns
// only once its text is written, so a crash loses no line. Otherwise texts queue up to a limit, and further ones are
// dropped and counted. O_NONBLOCK is no alternative, because other processes share that flag and files ignore it.
//
// Thread rule: any thread. A child of fork() may use only write_last_words().
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace zef {

class ErrorOutput {
 public:
  // Returns the line that takes the place of so many dropped texts.
  using DescribeDropped = std::string (*)(std::uint64_t count);

  explicit ErrorOutput(int descriptor, std::size_t queued_bytes_max = 1U << 20)
      : descriptor_(descriptor), queued_bytes_max_(queued_bytes_max) {}
  ErrorOutput(const ErrorOutput&) = delete;
  ErrorOutput& operator=(const ErrorOutput&) = delete;
  ~ErrorOutput();  // waits until the queue is written

  // Failures are ignored, as there is nowhere to report them.
  void write(std::string_view text);
  // Idempotent.
  void never_block(DescribeDropped describe);
  // Waits until the queue is written, or for `time_max`.
  void flush(std::chrono::milliseconds time_max);

 private:
  void write_queue(DescribeDropped describe);
  [[nodiscard]] bool is_idle() const { return queued_bytes_ == 0 && dropped_ == 0; }

  const int descriptor_;
  const std::size_t queued_bytes_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> queue_;
  std::size_t queued_bytes_ = 0;  // including the text that is being written
  std::uint64_t dropped_ = 0;     // texts that came after all of the queue
  bool stopping_ = false;
  std::thread thread_;
};

// Never destroyed. At exit, its queue gets one second.
[[nodiscard]] ErrorOutput& standard_error();

// Writes a short text to stderr, unless its reader has stalled. For a process that must end now; safe in a signal handler.
void write_last_words(std::string_view text);

}  // namespace zef
