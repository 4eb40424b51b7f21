// Decodes one block of an untrusted book an entry at a time. A block of 16 MiB can decode to gigabytes; an entry cannot.
//
// Pure; any thread.
#pragma once

#include <variant>

#include "books/book.h"

namespace zef::books {

struct NumberedCredit {
  std::uint64_t arrival = 0;
  protocol::ReceivedCredit credit;
};
struct Evidence {};  // its content is skipped

class BlockParser {
 public:
  // Twice the requests of the largest valid proof.
  static constexpr std::size_t entry_bytes_max = 2 * protocol::proof_requests_max * protocol::request_bytes_max;
  using Entry = std::variant<Certified, NumberedCredit, Evidence>;

  [[nodiscard]] static Result<BlockParser> open(const Index& index, std::size_t block, ByteView packed);

  // Moves to the next entry. False: the block has ended. Errors do not name the object.
  [[nodiscard]] Result<bool> next();
  [[nodiscard]] protocol::ShardId shard() const { return key_.shard; }
  [[nodiscard]] const protocol::Uid& account() const { return key_.account; }
  [[nodiscard]] Entry& entry() { return entry_; }
  [[nodiscard]] std::size_t entry_bytes() const { return entry_bytes_; }

 private:
  enum class List : std::uint8_t { none, executed, received, evidence };
  Result<void> begin_next_list();
  Result<void> read_entry();
  Result<void> consume(const codec::Reader& reader, std::size_t offered);
  [[nodiscard]] ByteView rest() const { return ByteView(bytes_).subspan(offset_); }

  Bytes bytes_;
  std::size_t offset_ = 0;
  SortKey first_;
  std::optional<SortKey> next_block_;
  std::optional<SortKey> previous_;
  SortKey key_;
  std::size_t segments_left_ = 0;
  List list_ = List::none;
  std::size_t entries_left_ = 0;
  std::uint64_t arrival_ = 0;
  Entry entry_;
  std::size_t entry_bytes_ = 0;
};

}  // namespace zef::books
