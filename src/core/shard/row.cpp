#include "shard/row.h"

#include <bit>

namespace zef::shard {
namespace {

using namespace protocol;

void append_uid(std::string& key, const Uid& uid) {
  for (const std::uint64_t part : uid.parts()) {
    const int length = (static_cast<int>(std::bit_width(part)) + 7) / 8;
    key.push_back(static_cast<char>(length));
    for (int i = length - 1; i >= 0; --i) key.push_back(static_cast<char>(part >> (8 * i)));
  }
}

std::optional<Uid> parse_uid(std::string_view text) {
  std::vector<std::uint64_t> parts;
  parts.reserve(4);
  codec::Reader reader(as_bytes(text));
  while (!reader.rest().empty()) {
    const ByteView digits = reader.raw(reader.length(sizeof(std::uint64_t)));
    if (!digits.empty() && digits[0] == 0) return std::nullopt;
    std::uint64_t& part = parts.emplace_back();
    for (const std::uint8_t digit : digits) part = part << 8 | digit;
  }
  if (reader.error() || parts.empty() || parts.size() > Uid::depth_max) return std::nullopt;
  return Uid(parts);
}

}  // namespace

std::string row_key(RowId id) {
  std::string key = key_prefix(id.kind);
  append_uid(key, *id.uid);
  return key;
}

std::string owner_prefix(const PublicKey& owner) {
  std::string key = key_prefix(RowKind::owner);
  key.reserve(47);  // for owner_key()
  key.append(as_text(owner.view()));
  return key;
}

std::string owner_key(const PublicKey& owner, const OwnedAccount& account) {
  std::string key = owner_prefix(owner);
  key.push_back(static_cast<char>(255 - account.magnitude));
  append_uid(key, account.account);
  return key;
}

std::optional<Uid> uid_in(std::string_view key) {
  if (!has_kind(key, RowKind::account) && !has_kind(key, RowKind::instance)) return std::nullopt;
  return parse_uid(key.substr(1));
}

std::optional<OwnedAccount> owned_in(std::string_view key) {
  constexpr std::size_t magnitude_at = 1 + PublicKey::size;
  if (!has_kind(key, RowKind::owner) || key.size() <= magnitude_at) return std::nullopt;
  auto uid = parse_uid(key.substr(magnitude_at + 1));
  if (!uid) return std::nullopt;
  return OwnedAccount{std::move(*uid), static_cast<std::uint8_t>(255 - as_bytes(key)[magnitude_at])};
}

// Honest keys are uniform. A hash would not stop a client from choosing a shard.
ShardId shard_of_owner(const PublicKey& owner) {
  return ShardId(
      static_cast<std::uint16_t>(codec::Reader(owner.view().subspan(16)).fixed<std::uint16_t>() % shard_count));
}

}  // namespace zef::shard
