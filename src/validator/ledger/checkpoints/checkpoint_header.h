// The header of a checkpoint object (docs/reference/storage-formats.md). The object's sections follow in the order in
// which the header lists them.
#pragma once

#include "ledger/checkpoints/checkpoint.h"

namespace zef::ledger {

inline constexpr std::string_view checkpoint_magic("ZEFCKPT\0", 8);
inline constexpr std::uint16_t checkpoint_version = 3;

struct PartHeader {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  LogPosition at;
  bool whole = false;
  std::vector<Section> state;
  // The history index of store format 1, which only the upgrade reads. Workers write no such sections.
  std::vector<Section> history{};
  std::vector<Section> pieces{};

  // An index without entries does not count. Every checkpoint of release 0.5.0 has one.
  [[nodiscard]] bool has_history_index() const;
  [[nodiscard]] std::size_t stored_bytes() const;
  static constexpr auto fields =
      codec::fields<&PartHeader::shard, &PartHeader::epoch, &PartHeader::at, &PartHeader::whole, &PartHeader::state,
                    &PartHeader::history, &PartHeader::pieces>;
};

struct CheckpointHeader {
  std::uint16_t version = checkpoint_version;
  std::uint32_t group = 0;
  CheckpointName name;
  std::vector<PartHeader> parts{};  // ascending by shard
  // Most shards of a worker have the same list of books, so each list is stored once.
  std::vector<BookList> lists{};
  std::vector<std::pair<protocol::ShardId, std::uint16_t>> shards{};  // ascending; index into lists

  void set_books(const BookLists& books);
  [[nodiscard]] BookLists books() const;  // of a header that check() accepts
  // Errors: corrupt (it belongs to another object, or contradicts itself).
  [[nodiscard]] Result<void> check(std::size_t expected_group, const CheckpointName& expected_name) const;
  static constexpr auto fields =
      codec::fields<&CheckpointHeader::version, &CheckpointHeader::group, &CheckpointHeader::name,
                    &CheckpointHeader::parts, &CheckpointHeader::lists, &CheckpointHeader::shards>;
};

// Whether an encoded header has a version that only the upgrade reads.
[[nodiscard]] bool is_outdated_header(ByteView header);
// The error for such a header, and for a part with a history index.
[[nodiscard]] std::unexpected<Error> outdated_checkpoint(std::string_view key);
// Errors: corrupt.
[[nodiscard]] Result<CheckpointHeader> decode_checkpoint_header(std::size_t group, const CheckpointName& name,
                                                                ByteView header);
// Reads the encoded header, and verifies its hash. Errors: corrupt (also if the object is missing).
Task<Result<Bytes>> read_checkpoint_header(store::ObjectStore& store, std::size_t group, CheckpointName name);

}  // namespace zef::ledger
