// Chunks: the service log of one process during a short time, as it lies in the validator's store. A chunk is the lines
// as JSON (base/log_line.h), each ended, in one zstd frame: `zstdcat` reads it.
//
//   logs/2026-12-24/03.05.07.123456.worker.w0.0123456789abcdef.7.jsonl.zst
//        time of the newest line    role   name process      number of the chunk
//
// Keys are in the order of time. No chunk covers more than `chunk_time_max`, so all lines from one moment to another
// are in chunks whose time is between the first and `chunk_time_max` after the second.
//
// Pure; any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/log_line.h"
#include "base/result.h"

namespace zef::logs {

inline constexpr std::string_view prefix = "logs/";
inline constexpr Duration chunk_time_max = std::chrono::minutes(10);
inline constexpr std::size_t chunk_bytes_max = 64U << 20;  // unpacked; writers make far smaller ones

// Whose lines, and which of them.
struct ChunkName {
  std::string role;
  std::string name;
  std::string process;       // 16 hexadecimal digits, random
  std::uint64_t number = 0;  // from 0
  friend auto operator<=>(const ChunkName&, const ChunkName&) = default;

  [[nodiscard]] std::string text() const;  // "worker.w0.0123456789abcdef.7"
  static std::optional<ChunkName> parse(std::string_view text);
};

// A name as it appears in those of chunks: other letters than those of keys become '_', and so does the dot.
[[nodiscard]] std::string plain_name(std::string_view name);

struct StoredChunk {
  std::string newest;  // the time of its newest line: "2026-12-24T03:05:07.123456Z"
  ChunkName name;
};
[[nodiscard]] std::string key_of(const StoredChunk& chunk);
[[nodiscard]] std::optional<StoredChunk> parse_key(std::string_view key);
// What is before the keys of all chunks of this time (text) and later ones, and behind those of all earlier ones.
[[nodiscard]] std::string key_before(std::string_view time);

[[nodiscard]] Bytes pack(std::string_view lines);
// corrupt: no such chunk.
[[nodiscard]] Result<std::string> unpack(ByteView object);

// The time at the beginning of a line, as text; "" if there is none.
[[nodiscard]] std::string_view time_of(std::string_view line);
// The other way of log::to_text(WallTime).
[[nodiscard]] std::optional<WallTime> parse_time(std::string_view text);

}  // namespace zef::logs
