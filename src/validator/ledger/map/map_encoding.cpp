// The stored form of shard groups and worker heads (docs/reference/storage-formats.md).
//
// The checksum is part of the nonce, so every store format has it: five marker bytes, seven random bytes, and the
// CRC-32C of the object with these last four bytes zeroed. Only the versions before store format 5 may
// have a nonce without the marker.
#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/crc32c.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

constexpr std::array<std::uint8_t, 5> nonce_marker = {'Z', 'E', 'F', 'C', '1'};
constexpr std::size_t nonce_size = 16;
constexpr std::size_t group_nonce_at = 8;

Bytes with_checksum_in_nonce(Bytes bytes, std::size_t nonce_at) {
  const auto nonce = std::span(bytes).subspan(nonce_at, nonce_size);
  const auto crc = nonce.last(sizeof(std::uint32_t));
  std::ranges::copy(nonce_marker, nonce.begin());
  std::ranges::fill(crc, std::uint8_t{0});
  std::ranges::copy(codec::encode(mutant("map_without_checksums") ? 0U : crc32c(bytes)), crc.begin());
  return bytes;
}

Result<void> check_nonce(std::string_view key, ByteView bytes, std::size_t nonce_at, bool required) {
  ZEF_CHECK(nonce_at + nonce_size <= bytes.size());  // the caller has decoded the whole object
  if (!required && !std::ranges::equal(bytes.subspan(nonce_at, nonce_marker.size()), nonce_marker)) return {};
  if (std::ranges::equal(with_checksum_in_nonce(to_bytes(bytes), nonce_at), bytes)) return {};
  return corrupt_object(key, "checksum mismatch");
}

Result<void> check_version(std::string_view key, std::string_view what, ByteView bytes, std::uint32_t oldest,
                           std::uint32_t newest) {
  codec::Reader reader(bytes);
  const auto version = reader.fixed<std::uint32_t>();
  if (reader.error() || (version >= oldest && version <= newest)) return {};
  return fail(ErrorKind::corrupt, fmt::format("{}: unsupported {} version {} (this program reads up to version {}). "
                                              "Use the release that wrote it; never restore it from a copy",
                                              key, what, version, newest));
}

Result<void> check_fully_read(std::string_view key, const codec::Reader& reader) {
  if (reader.error()) return corrupt_object(key, codec::to_string(*reader.error()));
  if (!reader.rest().empty()) return corrupt_object(key, codec::to_string(codec::DecodeError::trailing_bytes));
  return {};
}

// Visits the numbers that follow a group's other fields, in their stored order.
void visit_extension(auto& group, auto visit) {
  visit(group.revision);
  for (auto& entry : group.entries) {
    for (auto& range : entry.lineage) {
      visit(range.id);
      visit(range.revision);
    }
  }
}

std::string_view checkpoint_fault(const ShardEntry& entry, const ShardCheckpoint& checkpoint) {
  if (checkpoint.epoch == 0 || checkpoint.epoch > entry.epoch) return "the checkpoint has an invalid epoch";
  if (checkpoint.objects.empty() || checkpoint.objects.size() > checkpoint_objects_max)
    return "the checkpoint has no objects, or too many";
  if (!entry.lineage.empty()) {
    const LineageEntry& line = entry.lineage.front();
    if (line.epoch < checkpoint.epoch || (line.epoch == checkpoint.epoch && line.from < checkpoint.slot))
      return "the lineage starts before the checkpoint";
  }
  return {};
}

// Describes what is wrong with an entry. Empty if it is valid.
std::string_view entry_fault(const ShardEntry& entry) {
  if (entry.checkpoint)
    if (const auto fault = checkpoint_fault(entry, *entry.checkpoint); !fault.empty()) return fault;
  std::uint64_t last_epoch = 0;
  for (std::size_t i = 0; i < entry.lineage.size(); ++i) {
    const LineageEntry& line = entry.lineage[i];
    if (line.epoch <= last_epoch || line.epoch > entry.epoch) return "lineage epochs are not in ascending order";
    last_epoch = line.epoch;
    if (!line.to) {
      if (i + 1 != entry.lineage.size()) return "an open lineage entry is not the last entry";
      if (line.worker != entry.owner || line.epoch != entry.epoch)
        return "the open lineage entry does not belong to the shard's owner";
    } else if (*line.to < line.from || (line.empty() && line.id == 0)) {
      return "a lineage entry covers no slots";
    }
  }
  const bool open = !entry.lineage.empty() && !entry.lineage.back().to;
  if (open == (entry.owner == WorkerId{})) return "the shard's owner does not match the open lineage entry";
  return {};
}

}  // namespace

bool is_valid_entry(const ShardEntry& entry) { return entry_fault(entry).empty(); }

Bytes encode_group(const ShardGroup& group) {
  Bytes bytes = codec::encode(group);
  visit_extension(group, [&](std::uint64_t number) { codec::encode_into(bytes, number); });
  return with_checksum_in_nonce(std::move(bytes), group_nonce_at);
}

bool is_outdated_group(ByteView bytes) {
  const auto group = codec::decode<ShardGroup>(bytes);
  return group && group->version == outdated_map_version;
}

Result<ShardGroup> decode_group(std::size_t group, ByteView bytes) {
  const std::string key = group_key(group);
  if (codec::Reader(bytes).fixed<std::uint32_t>() == outdated_map_version && is_outdated_group(bytes))
    return fail(ErrorKind::corrupt, key +
                                        ": an earlier release wrote this part of the shard map: stop all processes of "
                                        "the validator, and run 'zef store upgrade'");
  ZEF_TRY(check_version(key, "shard map", bytes, outdated_map_version, fenced_map_version));
  codec::Reader reader(bytes);
  auto decoded = codec::read<ShardGroup>(reader);
  visit_extension(decoded, [&](std::uint64_t& number) { number = reader.fixed<std::uint64_t>(); });
  ZEF_TRY(check_fully_read(key, reader));
  if (decoded.version < map_version) return corrupt_object(key, "its version does not match its length");
  ZEF_TRY(check_group(group, decoded, bytes));
  return decoded;
}

Result<void> check_group(std::size_t group, const ShardGroup& decoded, ByteView bytes) {
  const std::string key = group_key(group);
  if (decoded.group != group || decoded.entries.size() != group_size)
    return corrupt_object(key, "wrong group number or size for this part of the shard map");
  for (std::size_t i = 0; i < group_size; ++i)
    if (const auto fault = entry_fault(decoded.entries[i]); !fault.empty())
      return corrupt_object(key, fmt::format("entry of shard {}: {}", group * group_size + i, fault));
  return check_nonce(key, bytes, group_nonce_at, decoded.version >= map_version);
}

Bytes encode_head(const WorkerHead& head) {
  Bytes bytes = codec::encode(head);
  const std::size_t nonce_at = bytes.size() - nonce_size;
  if (head.version >= head_version)
    for (const std::uint64_t revision : head.trim_revisions) codec::encode_into(bytes, revision);
  return with_checksum_in_nonce(std::move(bytes), nonce_at);
}

Result<WorkerHead> decode_head(const WorkerId& worker, ByteView bytes) {
  const std::string key = head_key(worker);
  ZEF_TRY(check_version(key, "worker head", bytes, unanchored_head_version, rotating_head_version));
  codec::Reader reader(bytes);
  auto head = codec::read<WorkerHead>(reader);
  const std::size_t nonce_end = bytes.size() - reader.rest().size();
  if (head.version >= head_version)
    for (std::uint64_t& revision : head.trim_revisions) revision = reader.fixed<std::uint64_t>();
  ZEF_TRY(check_fully_read(key, reader));
  if (head.worker != worker) return corrupt_object(key, "contains the head of a different worker");
  ZEF_TRY(check_nonce(key, bytes, nonce_end - nonce_size, head.version >= head_version));
  return head;
}

}  // namespace zef::ledger
