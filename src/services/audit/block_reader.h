// The packed blocks of one public book or table, read in parts of bounded size. Thread rule: that of the reader.
#pragma once

#include "audit/public_reader.h"
#include "books/block_parser.h"
#include "books/public_files.h"
#include "books/table.h"

namespace zef::audit {

inline constexpr std::uint64_t part_bytes_max = 16U << 20;  // an index, or a packed block

[[nodiscard]] inline std::string object_key(const books::PublicBook& book) { return books::book_key(book.hash); }
[[nodiscard]] inline std::string object_key(const books::PublicTable& table) { return books::table_key(table.hash); }

// `Listed`: books::PublicBook or books::PublicTable.
template <class Listed>
class BlockReader {
 public:
  static constexpr bool is_book = std::same_as<Listed, books::PublicBook>;
  using Index = std::conditional_t<is_book, books::Index, books::TableIndex>;
  using Block = std::conditional_t<is_book, books::BlockParser, std::vector<books::AccountRow>>;

  // Reads the index, and checks that the file belongs to the catalog.
  static Task<Result<BlockReader>> open(PublicReader& reader, const books::Catalog& catalog, Listed listed);

  [[nodiscard]] const Index& index() const { return index_; }
  // Reads ahead, but not into block `end`.
  Task<Result<Block>> read(std::size_t block, std::size_t end);
  // The same without unpacking. Valid until the next call.
  Task<Result<ByteView>> read_packed(std::size_t block, std::size_t end);
  // The outcome, with the file's path in an error.
  template <class T>
  [[nodiscard]] Result<T> named(Result<T> outcome) const {
    if (!outcome) return reader_->about(object_key(listed_), outcome.error());
    return outcome;
  }

 private:
  BlockReader(PublicReader& reader, Listed listed) : reader_(&reader), listed_(listed) {}
  Task<Result<void>> fetch(std::uint64_t from, std::uint64_t end);
  Result<void> decode_index(const books::Catalog& catalog);

  PublicReader* reader_;
  Listed listed_;
  Index index_;
  std::uint64_t from_ = 0;
  Bytes part_;  // of the object, from there on
};

extern template class BlockReader<books::PublicBook>;
extern template class BlockReader<books::PublicTable>;
using BookBlocks = BlockReader<books::PublicBook>;
using TableBlocks = BlockReader<books::PublicTable>;

}  // namespace zef::audit
