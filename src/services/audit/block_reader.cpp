#include "audit/block_reader.h"

#include <algorithm>

#include "ledger/objects/corrupt.h"

namespace zef::audit {
namespace {

constexpr std::uint64_t read_ahead_bytes = 4U << 20;

}  // namespace

template <class Listed>
Task<Result<void>> BlockReader<Listed>::fetch(std::uint64_t from, std::uint64_t end) {
  if (end - from > part_bytes_max)
    co_return named<void>(ledger::corrupt("an index or block exceeds the limit of 16 MiB"));
  part_ = Bytes();
  // One more byte reveals an object that is too long.
  const std::uint64_t asked = end - from + (end == listed_.bytes || end == from ? 1 : 0);
  ZEF_CO_TRY_ASSIGN(auto& bytes, co_await reader_->get(object_key(listed_), {from, asked}));
  if (bytes.size() != end - from) co_return named<void>(ledger::corrupt("length does not match the catalog"));
  from_ = from;
  part_ = std::move(bytes);
  co_return Result<void>();
}

template <class Listed>
Result<void> BlockReader<Listed>::decode_index(const books::Catalog& catalog) {
  ZEF_TRY_SET(index_, Index::decode(std::exchange(part_, {}), listed_.hash));
  const std::size_t count = index_.block_count();
  const store::Range last = count == 0 ? store::Range{listed_.index_bytes, 0} : index_.range_of(count - 1);
  if (last.from + last.length != listed_.bytes) return ledger::corrupt("length does not match the header");
  const auto& title = index_.title();
  if (title.network != catalog.network || title.validator != catalog.validator || title.group != catalog.group)
    return ledger::corrupt("belongs to a different network, validator or group");
  return {};
}

template <class Listed>
Task<Result<BlockReader<Listed>>> BlockReader<Listed>::open(PublicReader& reader, const books::Catalog& catalog,
                                                            Listed listed) {
  BlockReader blocks(reader, listed);
  ZEF_CO_TRY(co_await blocks.fetch(0, listed.index_bytes));
  ZEF_CO_TRY(blocks.named(blocks.decode_index(catalog)));
  co_return std::move(blocks);
}

template <class Listed>
Task<Result<ByteView>> BlockReader<Listed>::read_packed(std::size_t block, std::size_t end) {
  const auto [from, length] = index_.range_of(block);
  if (from < from_ || from + length > from_ + part_.size()) {
    const store::Range last = index_.range_of(end - 1);
    // What was prefetched comes first.
    const std::uint64_t ahead =
        from + length <= PublicReader::prefetch_bytes_max ? PublicReader::prefetch_bytes_max : from + read_ahead_bytes;
    ZEF_CO_TRY(co_await fetch(from, std::clamp(ahead, from + length, last.from + last.length)));
  }
  co_return ByteView(part_).subspan(from - from_, length);
}

template <class Listed>
Task<Result<typename BlockReader<Listed>::Block>> BlockReader<Listed>::read(std::size_t block, std::size_t end) {
  ZEF_CO_TRY_ASSIGN(const ByteView packed, co_await read_packed(block, end));
  if constexpr (is_book)
    co_return named(books::BlockParser::open(index_, block, packed));
  else
    co_return named(index_.read_block(block, packed));
}

template class BlockReader<books::PublicBook>;
template class BlockReader<books::PublicTable>;

}  // namespace zef::audit
