#include "base/log_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>

#include "base/controls.h"

namespace zef::log {
namespace {

void append_escaped(std::string& text, std::string_view raw) {
  while (!raw.empty()) {
    const std::size_t size = leading_control(raw).size;
    if (size == 0) text.push_back(raw.front());
    for (const char c : raw.substr(0, size)) text += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    raw.remove_prefix(std::max<std::size_t>(size, 1));
  }
}

// Quotes a value that could be read as several words.
void append_value(std::string& text, std::string_view value) {
  const bool one_word = !value.empty() && std::ranges::none_of(value, [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || c == '"' || c == '=';
  });
  if (one_word) return append_escaped(text, value);
  text.push_back('"');
  for (std::size_t at = 0; at < value.size();) {
    const std::size_t quote = std::min(value.find('"', at), value.size());
    append_escaped(text, value.substr(at, quote - at));
    if (quote < value.size()) text += "\\\"";
    at = quote + 1;
  }
  text.push_back('"');
}

}  // namespace

std::string_view name_of(Level level) {
  switch (level) {
    case Level::debug: return "debug";
    case Level::info: return "info";
    case Level::warning: return "warning";
    case Level::error: return "error";
    case Level::none: return "none";
  }
  return "error";
}

std::string to_text(WallTime time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  const auto rest = std::chrono::duration_cast<std::chrono::microseconds>(time - seconds);
  const std::time_t clock = seconds.time_since_epoch().count();
  std::tm parts{};
  ::gmtime_r(&clock, &parts);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z", parts.tm_year + 1900, parts.tm_mon + 1,
                     parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, rest.count());
}

std::string to_text(const Line& line) {
  std::string text;
  append_escaped(text, line.room);
  text += ": ";
  append_escaped(text, line.message);
  for (const Field& field : line.fields) {
    text += fmt::format(" {}=", field.name());
    append_value(text, field.value());
  }
  if (line.times > 1) text += fmt::format(" ({} times within a minute)", line.times);
  return text;
}

std::string to_json(const Line& line, const Process& process) {
  nlohmann::ordered_json json = {{"time", to_text(line.time)}, {"level", name_of(line.level)},
                                 {"role", process.role},       {"name", process.name},
                                 {"room", line.room},          {"message", line.message}};
  for (const Field& field : line.fields) {
    auto& value = json[std::string(field.name())];
    if (field.is_number())
      value = nlohmann::ordered_json::parse(field.value());
    else
      value = field.value();
  }
  if (line.times > 1) json["times"] = line.times;
  return escape_json_controls(json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

}  // namespace zef::log
