// Writes service logs to stderr, one line per event, as "time level component: message key=value ..." or as JSON
// (base/log_line.h). Never log a secret, a passphrase or a whole request. Logging is thread-safe.
//
// Pass the values that differ between events as fields, so that programs can find them by name:
//
//   log::warning("net", "peer refused", {{"peer", address}, {"why", error.message}});
//   log::info("cli", "worker {} drains", name);
#pragma once

#include <fmt/core.h>

#include <functional>
#include <initializer_list>
#include <string_view>

#include "base/log_line.h"

namespace zef::log {

void set_level(Level level);
[[nodiscard]] bool enabled(Level level);

enum class Format : std::uint8_t { text, json };
void set_format(Format format);
// Sets the role and name that JSON lines carry. Call it before anything is logged.
void set_process(Process process);
[[nodiscard]] const Process& this_process();

// For servers: from now on, a reader of stderr that stalls costs lines instead of stopping the process
// (base/error_output.h). It starts a thread.
void never_block();

// A collector also receives every line, as JSON, on the thread that writes it. It must not log. An empty one removes
// the collector.
using Collector = std::function<void(Level level, WallTime time, std::string_view json)>;
void set_collector(Collector collector);

// Writes one line. Control characters in the message are escaped.
void write(Level level, std::string_view component, std::string_view message, std::span<const Field> fields = {},
           std::uint64_t times = 1);

// Not inlined, because that only makes their callers larger and slower to compile.
template <class... Args>
[[gnu::noinline]] void debug(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::debug)) write(Level::debug, component, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
[[gnu::noinline]] void info(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::info)) write(Level::info, component, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
[[gnu::noinline]] void warning(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::warning)) write(Level::warning, component, fmt::format(format, std::forward<Args>(args)...));
}
template <class... Args>
[[gnu::noinline]] void error(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::error)) write(Level::error, component, fmt::format(format, std::forward<Args>(args)...));
}

// Fields are built even for a disabled level, so check enabled() first if they are expensive.
using Fields = std::initializer_list<Field>;
inline void debug(std::string_view component, std::string_view message, Fields fields) {
  if (enabled(Level::debug)) write(Level::debug, component, message, fields);
}
inline void info(std::string_view component, std::string_view message, Fields fields) {
  if (enabled(Level::info)) write(Level::info, component, message, fields);
}
inline void warning(std::string_view component, std::string_view message, Fields fields) {
  if (enabled(Level::warning)) write(Level::warning, component, message, fields);
}
inline void error(std::string_view component, std::string_view message, Fields fields) {
  if (enabled(Level::error)) write(Level::error, component, message, fields);
}

}  // namespace zef::log
