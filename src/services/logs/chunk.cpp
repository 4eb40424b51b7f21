#include "logs/chunk.h"

#include <fmt/format.h>
#include <zstd.h>

#include <algorithm>
#include <chrono>

#include "base/check.h"
#include "base/text.h"
#include "store/signing.h"

namespace zef::logs {
namespace {

constexpr int zstd_level = 3;
constexpr std::string_view chunk_suffix = ".jsonl.zst";
constexpr std::size_t process_digits = 16;
constexpr std::string_view time_shape = "0000-00-00T00:00:00.000000Z";
constexpr std::string_view key_time_shape = "0000-00-00/00.00.00.000000";
constexpr std::string_view line_beginning = R"({"time":")";

bool has_shape(std::string_view text, std::string_view shape) {
  return text.size() == shape.size() && std::ranges::equal(text, shape, [](char c, char wanted) {
           return wanted == '0' ? c >= '0' && c <= '9' : c == wanted;
         });
}

// Converts between the time formats of lines and keys, whose digits have the same offsets.
std::string shaped(std::string_view time, std::string_view shape) {
  std::string out(shape);
  for (std::size_t i = 0; i < std::min(time.size(), out.size()); ++i)
    if (shape[i] == '0') out[i] = time[i];
  return out;
}

}  // namespace

std::string ChunkName::text() const { return fmt::format("{}.{}.{}.{}", role, name, process, number); }

std::optional<ChunkName> ChunkName::parse(std::string_view text) {
  const auto parts = split(text, '.');
  if (parts.size() != 4 || parts[2].size() != process_digits) return std::nullopt;
  const auto number = parse_integer<std::uint64_t>(parts[3]);
  if (!number || std::to_string(*number) != parts[3]) return std::nullopt;
  return ChunkName{std::string(parts[0]), std::string(parts[1]), std::string(parts[2]), *number};
}

std::string plain_name(std::string_view name) {
  std::string out(name.substr(0, 64));
  for (char& c : out) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
    if (!plain) c = '_';
  }
  return out.empty() ? "_" : out;
}

std::string key_of(const StoredChunk& chunk) {
  return fmt::format("{}{}.{}{}", prefix, shaped(chunk.newest, key_time_shape), chunk.name.text(), chunk_suffix);
}

std::optional<StoredChunk> parse_key(std::string_view key) {
  if (!key.starts_with(prefix) || !key.ends_with(chunk_suffix)) return std::nullopt;
  key = key.substr(prefix.size(), key.size() - prefix.size() - chunk_suffix.size());
  if (key.size() <= key_time_shape.size() || key[key_time_shape.size()] != '.') return std::nullopt;
  const std::string_view time = key.substr(0, key_time_shape.size());
  auto name = ChunkName::parse(key.substr(key_time_shape.size() + 1));
  if (!has_shape(time, key_time_shape) || !name) return std::nullopt;
  return StoredChunk{shaped(time, time_shape), std::move(*name)};
}

std::string key_before(std::string_view time) { return fmt::format("{}{}", prefix, shaped(time, key_time_shape)); }

Bytes pack(std::string_view lines) {
  Bytes out(ZSTD_compressBound(lines.size()));
  const std::size_t size = ZSTD_compress(out.data(), out.size(), lines.data(), lines.size(), zstd_level);
  ZEF_CHECK(ZSTD_isError(size) == 0);
  out.resize(size);
  return out;
}

Result<std::string> unpack(ByteView object) {
  const auto size = ZSTD_getFrameContentSize(object.data(), object.size());
  if (size == ZSTD_CONTENTSIZE_ERROR || size == ZSTD_CONTENTSIZE_UNKNOWN || size > chunk_bytes_max)
    return fail(ErrorKind::corrupt, "the object is not a service log chunk");
  std::string lines(size, '\0');
  const std::size_t got = ZSTD_decompress(lines.data(), lines.size(), object.data(), object.size());
  if (ZSTD_isError(got) != 0 || got != size) return fail(ErrorKind::corrupt, "the object cannot be decompressed");
  return lines;
}

std::string_view time_of(std::string_view line) {
  if (!line.starts_with(line_beginning)) return {};
  const std::string_view time = line.substr(line_beginning.size(), time_shape.size());
  return has_shape(time, time_shape) ? time : std::string_view();
}

std::optional<WallTime> parse_time(std::string_view text) {
  const auto time = store::parse_time(text);
  if (!time || !has_shape(text, time_shape)) return std::nullopt;
  return *time + std::chrono::microseconds(*parse_integer<int>(text.substr(20, 6)));
}

}  // namespace zef::logs
