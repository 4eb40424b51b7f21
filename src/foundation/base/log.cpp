#include "base/log.h"

#include <array>
#include <atomic>
#include <mutex>
#include <string>

#include "base/error_output.h"

namespace zef::log {
namespace {

std::atomic<Level> current_level = Level::info;
std::atomic<Format> current_format = Format::text;

Process& process() {
  static auto* const instance = new Process;  // the thread of stderr may outlive static objects
  return *instance;
}

struct Collecting {
  std::mutex mutex;
  std::atomic<bool> wanted = false;
  Collector collector;
};
Collecting& collecting() {
  static Collecting instance;
  return instance;
}

std::string text_line(const Line& line) {
  return fmt::format("{} {} {}\n", to_text(line.time), name_of(line.level), to_text(line));
}

std::string describe_dropped(std::uint64_t lines) {
  const std::array fields{Field("lines", lines)};
  const Line line{Level::warning, std::chrono::system_clock::now(),
                  "log",          "lines were dropped because stderr was not being read",
                  fields,         1};
  return current_format == Format::json ? to_json(line, process()) + "\n" : text_line(line);
}

}  // namespace

void set_level(Level level) { current_level = level; }
bool enabled(Level level) { return level >= current_level.load(std::memory_order_relaxed); }

void set_format(Format format) { current_format = format; }
void set_process(Process who) { process() = std::move(who); }
const Process& this_process() { return process(); }

void never_block() { standard_error().never_block(describe_dropped); }

void set_collector(Collector collector) {
  const std::scoped_lock lock(collecting().mutex);
  collecting().wanted = static_cast<bool>(collector);
  collecting().collector = std::move(collector);
}

void write(Level level, std::string_view component, std::string_view message, std::span<const Field> fields,
           std::uint64_t times) {
  const Line line{level, std::chrono::system_clock::now(), component, message, fields, times};
  const bool collected = collecting().wanted;
  const bool as_json = current_format == Format::json;
  const std::string json = collected || as_json ? to_json(line, process()) : std::string();
  standard_error().write(as_json ? json + "\n" : text_line(line));
  if (!collected) return;
  const std::scoped_lock lock(collecting().mutex);
  if (collecting().collector) collecting().collector(level, line.time, json);
}

}  // namespace zef::log
