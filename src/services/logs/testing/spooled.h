// Lines and spools for tests.
#pragma once

#include <string>

#include "base/check.h"
#include "logs/spool.h"

namespace zef::logs::testing {

inline constexpr std::string_view process_id = "0123456789abcdef";
inline const log::Process worker_0{"worker", "w0"};

inline std::unique_ptr<Spool> open_spool(Spool::Options options, std::string_view process = process_id,
                                         const log::Process& who = worker_0) {
  auto spool = Spool::open(who, std::string(process), std::move(options));
  ZEF_CHECK(spool.has_value());
  return std::move(*spool);
}

inline std::string line_at(WallTime time, std::string_view message, log::Level level = log::Level::info,
                           const log::Process& who = worker_0) {
  return log::to_json({.level = level, .time = time, .room = "test", .message = message, .fields = {}}, who);
}

inline void print(Spool& spool, WallTime time, std::string_view message, MonotonicTime now = {},
                  log::Level level = log::Level::info, const log::Process& who = worker_0) {
  spool.add(level, time, line_at(time, message, level, who), now);
}

}  // namespace zef::logs::testing
