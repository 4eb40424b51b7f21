#include "base/error_output.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

namespace zef {
namespace {

// For a write that should be immediate. It expires if a disk hangs, or if another process has just filled the pipe.
constexpr std::chrono::milliseconds write_time_max(100);

// Also true if a write would fail at once. A negative time has no limit.
bool await_writable(int descriptor, std::chrono::milliseconds time_max) {
  pollfd wanted{descriptor, POLLOUT, 0};
  return ::poll(&wanted, 1, static_cast<int>(time_max.count())) > 0;
}

void write_whole(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written > 0)
      text.remove_prefix(static_cast<std::size_t>(written));
    else if (written < 0 && errno == EAGAIN)  // the parent has set O_NONBLOCK
      (void)await_writable(descriptor, std::chrono::milliseconds(-1));
    else if (written == 0 || errno != EINTR)
      return;
  }
}

}  // namespace

ErrorOutput::~ErrorOutput() {
  if (!thread_.joinable()) return;
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void ErrorOutput::write(std::string_view text) {
  if (text.empty()) return;
  std::unique_lock lock(mutex_);
  if (!thread_.joinable()) return write_whole(descriptor_, text);
  const bool was_idle = is_idle();
  if (dropped_ > 0 || (!was_idle && queued_bytes_ + text.size() > queued_bytes_max_)) {
    ++dropped_;
    return;
  }
  queue_.emplace_back(text);
  queued_bytes_ += text.size();
  changed_.notify_all();
  if (was_idle && await_writable(descriptor_, {}))
    changed_.wait_for(lock, write_time_max, [this] { return is_idle(); });
}

void ErrorOutput::never_block(DescribeDropped describe) {
  const std::scoped_lock lock(mutex_);
  if (thread_.joinable()) return;
  // The thread inherits the mask, and so leaves signals to the threads that wait for them.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  thread_ = std::thread([this, describe] { write_queue(describe); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void ErrorOutput::flush(std::chrono::milliseconds time_max) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, time_max, [this] { return is_idle(); });
}

void ErrorOutput::write_queue(DescribeDropped describe) {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || !is_idle(); });
    if (is_idle()) return;
    if (queue_.empty()) queued_bytes_ += queue_.emplace_back(describe(std::exchange(dropped_, 0))).size();
    const std::string text = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    write_whole(descriptor_, text);
    lock.lock();
    queued_bytes_ -= text.size();
    changed_.notify_all();
  }
}

ErrorOutput& standard_error() {
  static ErrorOutput* const instance = [] {
    (void)std::atexit([] { standard_error().flush(std::chrono::seconds(1)); });
    return new ErrorOutput(STDERR_FILENO);
  }();
  return *instance;
}

void write_last_words(std::string_view text) {
  if (await_writable(STDERR_FILENO, write_time_max)) write_whole(STDERR_FILENO, text);
}

}  // namespace zef
