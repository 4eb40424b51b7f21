#include "books/table.h"

#include <utility>

namespace zef::books {
namespace {

using namespace protocol;

constexpr std::string_view table_magic("ZEFTABLE");
constexpr std::uint16_t table_version = 1;
constexpr std::size_t table_block_unpacked_max = 1U << 20;

using ledger::corrupt;

std::pair<ShardId, const Uid&> table_key_of(const Uid& account) { return {shard_of(account), account}; }

}  // namespace

struct TableIndex::Header {
  std::uint16_t version = table_version;
  TableTitle title;
  std::uint64_t accounts = 0;
  std::vector<Block> blocks;
  static constexpr auto fields = codec::fields<&Header::version, &Header::title, &Header::accounts, &Header::blocks>;
};

AccountRow row_of(const AccountState& state, Balance fees) {
  return {.account = state.account,
          .owner = state.owner,
          .closed = state.closed,
          .balance = state.balance,
          .next = state.next,
          .head = state.head,
          .received = state.received,
          .fees = fees};
}

void TableWriter::add(AccountRow row) {
  ++accounts_;
  block_size_ += codec::encode(row).size();
  block_.push_back(std::move(row));
  if (block_size_ >= block_bytes) end_block();
}

void TableWriter::end_block() {
  firsts_.push_back(block_.front().account);
  blocks_.push_back(ledger::pack(codec::encode(block_)));
  block_.clear();
  block_size_ = 0;
}

WrittenTable TableWriter::finish() && {
  if (!block_.empty()) end_block();
  TableIndex::Header header{table_version, title_, accounts_, {}};
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < blocks_.size(); ++i) {
    header.blocks.push_back({firsts_[i], blocks_[i].section});
    bytes += blocks_[i].bytes.size();
  }
  WrittenTable table{.bytes = ledger::packed_begin(table_magic, codec::encode(header))};
  table.hash = ledger::packed_hash(table.bytes);
  table.index_bytes = static_cast<std::uint32_t>(table.bytes.size());
  table.bytes.reserve(table.bytes.size() + bytes);
  for (const ledger::PackedSection& block : blocks_) append(table.bytes, block.bytes);
  return table;
}

Result<TableIndex> TableIndex::decode(ByteView beginning, const Hash& hash) {
  ZEF_TRY_ASSIGN(auto& opened, open_header<Header>(table_magic, "table", beginning, hash));
  auto& [header, sections_at] = opened;
  TableIndex index;
  index.title_ = header.title;
  index.accounts_ = header.accounts;
  const auto ordered = [](const Uid& a, const Uid& b) { return table_key_of(a) < table_key_of(b); };
  ZEF_TRY(index.set_blocks(std::move(header.blocks), sections_at, table_block_unpacked_max, ordered));
  return index;
}

std::size_t TableIndex::block_of(const Uid& account) const {
  const auto key = table_key_of(account);
  return last_before(blocks_, [&](const Block& block) { return table_key_of(block.first) <= key; });
}

Result<std::vector<AccountRow>> TableIndex::read_block(std::size_t block, ByteView bytes) const {
  ZEF_TRY_ASSIGN(const auto& unpacked, unpack_block(block, bytes));
  ZEF_TRY_ASSIGN(auto& rows, ledger::decode_stored<std::vector<AccountRow>>(unpacked));
  if (rows.empty() || rows.front().account != blocks_[block].first)
    return corrupt("a block's first account does not match the header");
  for (std::size_t i = 1; i < rows.size(); ++i)
    if (table_key_of(rows[i].account) <= table_key_of(rows[i - 1].account))
      return corrupt("accounts are not in ascending order");
  return std::move(rows);
}

}  // namespace zef::books
