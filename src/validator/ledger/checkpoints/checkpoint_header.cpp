#include "ledger/checkpoints/checkpoint_header.h"

#include <algorithm>

#include "ledger/objects/objects.h"

namespace zef::ledger {

bool PartHeader::has_history_index() const {
  constexpr std::uint32_t empty_index_bytes = 5;  // its version, a flag and two empty lists
  return !pieces.empty() ||
         std::ranges::any_of(history, [](const Section& section) { return section.unpacked != empty_index_bytes; });
}

std::size_t PartHeader::stored_bytes() const {
  std::size_t bytes = 0;
  for (const std::vector<Section>* sections : {&state, &history, &pieces})
    for (const Section& section : *sections) bytes += section.length;
  return bytes;
}

void CheckpointHeader::set_books(const BookLists& books) {
  for (const auto& [shard, list] : books) {
    const auto known = std::ranges::find(lists, list);
    shards.emplace_back(shard, static_cast<std::uint16_t>(known - lists.begin()));
    if (known == lists.end()) lists.push_back(list);
  }
}

BookLists CheckpointHeader::books() const {
  BookLists books;
  for (const auto& [shard, list] : shards) books[shard] = lists.at(list);
  return books;
}

Result<void> CheckpointHeader::check(std::size_t expected_group, const CheckpointName& expected_name) const {
  const std::string key = checkpoint_key(expected_group, expected_name.worker, expected_name.number);
  if (group != expected_group || name != expected_name)
    return corrupt_object(key, "the header identifies a different checkpoint");
  if (std::ranges::adjacent_find(parts, std::greater_equal(), &PartHeader::shard) != parts.end())
    return corrupt_object(key, "shards are not in ascending order");
  if (std::ranges::any_of(parts, [this](const PartHeader& part) { return group_of(part.shard) != group; }))
    return corrupt_object(key, "a shard belongs to a different group");
  if (std::ranges::any_of(shards, [this](const auto& it) { return it.second >= lists.size(); }))
    return corrupt_object(key, "a shard refers to a missing list of books");
  return {};
}

bool is_outdated_header(ByteView header) {
  const auto version = codec::Reader(header).fixed<std::uint16_t>();
  return version > 0 && version < checkpoint_version;
}

std::unexpected<Error> outdated_checkpoint(std::string_view key) {
  return fail(ErrorKind::corrupt, fmt::format("{}: an earlier release wrote this checkpoint: stop all processes of the "
                                              "validator, and run 'zef store upgrade'",
                                              key));
}

Result<CheckpointHeader> decode_checkpoint_header(std::size_t group, const CheckpointName& name, ByteView header) {
  const std::string key = checkpoint_key(group, name.worker, name.number);
  if (is_outdated_header(header)) return outdated_checkpoint(key);
  if (const auto version = codec::Reader(header).fixed<std::uint16_t>(); version != checkpoint_version)
    return corrupt_object(
        key, fmt::format("unsupported version {} (this program reads up to version {})", version, checkpoint_version));
  ZEF_TRY_ASSIGN(auto& decoded, decode_object<CheckpointHeader>(key, header));
  ZEF_TRY(decoded.check(group, name));
  return std::move(decoded);
}

Task<Result<Bytes>> read_checkpoint_header(store::ObjectStore& store, std::size_t group, CheckpointName name) {
  const std::string key = checkpoint_key(group, name.worker, name.number);
  constexpr std::uint64_t first_bytes = 64U << 10;  // usually covers the whole header
  auto got = co_await get_object(store, key, store::Range{0, first_bytes});
  if (got && *got && packed_beginning((*got)->bytes) > first_bytes)
    got = co_await get_object(store, key, store::Range{0, packed_beginning((*got)->bytes)});
  if (!got) co_return std::unexpected(std::move(got.error()));
  if (!*got) co_return corrupt_object(key, "missing, although the shard map refers to it");
  ZEF_CO_TRY_ASSIGN(const auto& opened, in_object(key, packed_open(checkpoint_magic, (*got)->bytes)));
  co_return to_bytes(opened.header);
}

}  // namespace zef::ledger
