#include "cli/audit/progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "terminal/command.h"

namespace zef::cli {
namespace {

constexpr Duration quiet_time = std::chrono::seconds(1);
constexpr Duration terminal_period = std::chrono::milliseconds(200);
constexpr Duration line_period = std::chrono::seconds(10);
constexpr std::uint64_t bar_width = 20;

}  // namespace

std::string progress_line(const std::string& what, std::uint64_t done, std::uint64_t total, double seconds) {
  done = std::min(done, total);
  const double part = total == 0 ? 1 : static_cast<double>(done) / static_cast<double>(total);
  const auto filled = static_cast<std::size_t>(part * bar_width);
  const double rate = seconds > 0 ? static_cast<double>(done) / seconds : 0;
  std::string line = fmt::format("{}  [{}{}] {:3.0f} %  {:.1f} MB/s", what, std::string(filled, '#'),
                                 std::string(bar_width - filled, '-'), part * 100, rate / 1e6);
  if (rate > 0) {
    const auto left = static_cast<std::uint64_t>(static_cast<double>(total - done) / rate);
    line += fmt::format("  {}:{:02} left", left / 60, left % 60);
  }
  return line;
}

AuditProgress::AuditProgress(const Clock& clock, std::string what)
    : clock_(clock), what_(std::move(what)), began_(clock.now()), terminal_(::isatty(STDERR_FILENO) == 1) {}

AuditProgress::~AuditProgress() {
  if (shown_ && terminal_) terminal::print_err("\r\x1b[K");
}

void AuditProgress::update(std::uint64_t done, std::uint64_t total) {
  const MonotonicTime now = clock_.now();
  if (now - began_ < quiet_time) return;
  if (shown_ && now - *shown_ < (terminal_ ? terminal_period : line_period)) return;
  shown_ = now;
  const std::string line = progress_line(what_, done, total, std::chrono::duration<double>(now - began_).count());
  terminal::print_err(terminal_ ? fmt::format("\r{}\x1b[K", line) : line + "\n");
}

}  // namespace zef::cli
