// The rows of a shard's tables, as keys and values (docs/internals/storage.md#tables). Pure; any thread.
//
//   key     = 00 uid (an account) | 01 uid (an instance) | 02 owner, 255 - magnitude, uid (an owner entry)
//   uid     = for each part: its length in bytes, then those bytes, big-endian
//   value   = summary, then BCS of the account or instance; empty for an owner entry that was removed.
//             An account with rounds (P2) ends with them.
//   summary = bits (ULEB128) | 01, stamp u64, bits; the second form is for an account with a stamp (H1)
//   bits    = 0, or for an open account: 4 * (epoch + 1) + 2 * (open vote) + (bound or inherited vote lock)
//
// Keys compare bytewise in the order of UIDs, and owner entries in the order of protocol::listed_before().
#pragma once

#include <algorithm>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/messages.h"

namespace zef::shard {

enum class RowKind : std::uint8_t { account, instance, owner };

struct Row {
  std::string key;
  Bytes value;
  friend bool operator==(const Row&, const Row&) = default;
  static constexpr auto fields = codec::fields<&Row::key, &Row::value>;
};

// Identifies an account or an instance. Does not own the UID.
struct RowId {
  RowKind kind;
  const protocol::Uid* uid;
};

[[nodiscard]] inline std::string key_prefix(RowKind kind) { return {static_cast<char>(kind)}; }
[[nodiscard]] inline bool has_kind(std::string_view key, RowKind kind) {
  return key.starts_with(static_cast<char>(kind));
}
[[nodiscard]] std::string row_key(RowId id);
[[nodiscard]] std::string owner_prefix(const protocol::PublicKey& owner);
[[nodiscard]] std::string owner_key(const protocol::PublicKey& owner, const protocol::OwnedAccount& account);
// Whether each key is above the one before it.
[[nodiscard]] inline bool keys_ascend(std::span<const Row> rows) {
  return std::ranges::adjacent_find(rows, std::greater_equal<>(), &Row::key) == rows.end();
}
// The lowest key after this one.
[[nodiscard]] inline std::string key_after(std::string key) { return std::move(key) + '\0'; }

// The inverses of row_key() and owner_key(). Empty if the string is no such key.
[[nodiscard]] std::optional<protocol::Uid> uid_in(std::string_view key);
[[nodiscard]] std::optional<protocol::OwnedAccount> owned_in(std::string_view key);

// The shard that stores the entries of this owner.
[[nodiscard]] protocol::ShardId shard_of_owner(const protocol::PublicKey& owner);

// What listings need to know about a row, or about all rows of a block.
struct RowSummary {
  std::uint32_t bits = 0;
  std::uint64_t stamp = 0;

  [[nodiscard]] static RowSummary of(ByteView value) {
    codec::Reader reader(value);
    return decode(reader);
  }
  [[nodiscard]] bool is_behind(protocol::Epoch epoch) const { return bits != 0 && bits / 4 <= epoch.value(); }
  [[nodiscard]] bool is_bound() const { return bits % 4 != 0; }
  [[nodiscard]] bool is_bound_in(protocol::Epoch epoch) const {  // for a single row only
    return (bits & 1U) != 0 && bits / 4 - 1 == epoch.value();
  }
  // Keeps the lowest epoch, every bound, and the highest stamp.
  void add(RowSummary row) {
    if (row.bits != 0) bits = bits == 0 ? row.bits : std::min(bits, row.bits) | ((bits | row.bits) % 4);
    stamp = std::max(stamp, row.stamp);
  }

  void encode(codec::Writer& writer) const {
    if (stamp != 0) {
      writer.uleb(stamp_marker);
      writer.fixed(stamp);
    }
    writer.uleb(bits);
  }
  static RowSummary decode(codec::Reader& reader) {
    const std::uint32_t first = reader.uleb();
    if (first != stamp_marker) return {first};
    const auto stamp = reader.fixed<std::uint64_t>();
    if (stamp == 0) reader.fail(codec::DecodeError::out_of_range);
    return {reader.uleb(), stamp};
  }
  static constexpr std::uint32_t stamp_marker = 1;  // no row has these bits
};

// The state in an account's row, without `pending`. Errors: corrupt.
[[nodiscard]] Result<protocol::AccountState> account_in(std::string_view key, ByteView value);

}  // namespace zef::shard
