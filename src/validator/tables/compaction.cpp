#include "tables/compaction.h"

#include "base/mutant.h"
#include "ledger/checkpoints/garbage.h"
#include "ledger/objects/objects.h"
#include "tables/scan.h"

namespace zef::tables {
namespace {

constexpr std::size_t index_bytes_max = 7U << 20;  // two must fit into the record Cooled
constexpr std::size_t full_blocks_max = 8192;      // keeps an index below that, even with the longest keys

// The inputs will be deleted, so a write that the store has lost or garbled must be found now.
Task<Result<std::monostate>> put_and_compare(store::ObjectStore& store, std::string key, store::Content bytes) {
  ZEF_CO_TRY(co_await ledger::create_object(store, key, bytes));
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, key, store::large_object));
  if (!got || got->bytes != *bytes)
    co_return fail(ErrorKind::refused, key + ": the bytes read back differ from those written");
  co_return std::monostate{};
}

std::uint64_t bytes_of(std::span<const shard::Row> rows, std::span<const shard::Table> tables) {
  std::uint64_t bytes = 0;
  for (const shard::Row& row : rows) bytes += row.key.size() + row.value.size();
  for (const shard::Table& table : tables) bytes += table.bytes();
  return bytes;
}

class TableWriter {
 public:
  TableWriter(TableReader& reader, TableId id, const CompactionOptions& options)
      : reader_(reader), id_(id), options_(options), table_(id.name, options.copies, options.part_bytes) {}

  // T5 collects a failed attempt only after a later one has succeeded, so this deletes its objects itself.
  Task<Result<shard::Table>> write(std::span<const shard::Row> rows, std::span<const shard::Table> inputs,
                                   bool is_base) {
    options_.block_bytes = std::clamp<std::size_t>(bytes_of(rows, inputs) / full_blocks_max, options_.block_bytes,
                                                   shard::Table::block_bytes_max);
    const Result<void> stored = co_await store_rows(rows, inputs, is_base);
    if (stored) co_return std::move(table_);
    reader_.forget(id_.shard, table_);
    std::uint64_t deleted = 0;
    (void)co_await ledger::delete_all(reader_.executor(), reader_.store(), keys_, deleted);
    co_return std::unexpected(stored.error());
  }

 private:
  Task<Result<void>> store_rows(std::span<const shard::Row> rows, std::span<const shard::Table> inputs, bool is_base) {
    Scan scan(reader_, id_.shard, rows, inputs, {});
    std::vector<std::uint64_t> hashes;
    bool ascends = true;
    const auto visit = [&](RowView row) {
      ascends = row.key > last_key_;  // a valid checksum does not prove that an input block is sorted
      if (!ascends) return false;
      if (is_base && row.value.empty()) return true;
      if (mutant("merge_drops_tombstone") &&
          shard::account_in(row.key, row.value).value_or(protocol::AccountState{}).closed)
        return true;
      if (!is_base && !shard::has_kind(row.key, shard::RowKind::owner))
        hashes.push_back(shard::Table::filter_hash(row.key));
      add(row);
      return part_.size() < options_.part_bytes;
    };
    for (bool ended = false; !ended;) {
      ZEF_CO_TRY_SET(ended, co_await scan.run(visit));
      if (!ascends)
        co_return fail(ErrorKind::corrupt, fmt::format("a table of shard {} has rows out of order", id_.shard.value()));
      if (ended && rows_) end_block();
      if (!part_.empty()) ZEF_CO_TRY(co_await put_part());
    }
    ZEF_CHECK(stored_bytes_ == table_.bytes());  // T2: every block in the index has been stored and read back
    if (!is_base) table_.set_filter(hashes);
    if (codec::encode(table_).size() > index_bytes_max)
      co_return fail(
          ErrorKind::refused,
          fmt::format("the index of shard {} would exceed {} MiB: run 'zef doctor', and restore any damaged table",
                      id_.shard.value(), index_bytes_max >> 20));
    co_return Result<void>{};
  }

  void add(RowView row) {
    constexpr std::size_t overhead_bytes = 24;  // the row's two lengths and the trailer
    if (rows_ && rows_->written().size() + row.key.size() + row.value.size() + overhead_bytes > options_.block_bytes)
      end_block();
    if (!rows_) {
      rows_.emplace(block_);
      const auto common = static_cast<std::size_t>(std::ranges::mismatch(row.key, last_key_).in1 - row.key.begin());
      separator_ = row.key.substr(0, common + 1);
      ZEF_CHECK(separator_ > last_key_);  // T1: otherwise a lookup of that key would read this block, and miss the row
    }
    row.encode(*rows_);
    summary_.add(shard::RowSummary::of(row.value));
    last_key_ = row.key;
  }

  void end_block() {
    rows_.reset();
    seal_block(block_, id_.name, table_.blocks().size());
    reader_.offer(id_, table_.blocks().size(), block_);
    table_.add_block(separator_, static_cast<std::uint32_t>(block_.size()), std::exchange(summary_, {}));
    append(part_, block_);
    block_.clear();
  }

  Task<Result<void>> put_part() {
    // The index derives each block's object and offset by itself. The writer must have cut the objects at the same
    // blocks.
    const shard::Table::Block& last = table_.blocks().back();
    ZEF_CHECK(part_.size() == std::size_t{last.offset} + last.length);
    ZEF_CHECK(keys_.size() == std::size_t{last.part} * options_.copies);
    const store::Content bytes = store::content(std::exchange(part_, {}));
    const auto put = [&](std::size_t copy) {
      return put_and_compare(
          reader_.store(),
          keys_.emplace_back(object_key(id_, table_.blocks().back().part, static_cast<unsigned>(copy))), bytes);
    };
    const auto stored =
        co_await ledger::gather<std::monostate>(reader_.executor(), options_.copies, options_.copies, put);
    if (!mutant("cooled_before_stored")) ZEF_CO_TRY(stored);
    stored_bytes_ += bytes->size();
    co_return Result<void>{};
  }

  TableReader& reader_;
  TableId id_;
  CompactionOptions options_;
  shard::Table table_;
  std::vector<std::string> keys_;   // of the objects so far
  std::uint64_t stored_bytes_ = 0;  // of one copy
  Bytes part_;
  Bytes block_;
  std::optional<codec::Writer> rows_;  // into block_, while a block is open
  std::string separator_;
  std::string last_key_;
  shard::RowSummary summary_;
};

}  // namespace

Task<Result<shard::TableList>> compact(TableReader& reader, TableId output, shard::Tables tables,
                                       std::span<const shard::Row> rows, CompactionOptions options) {
  ZEF_CHECK(options.copies >= 1 && options.copies <= shard::Table::copies_max);  // no other list can be decoded
  const auto inputs = all_of(tables);
  const auto recent = inputs.first(inputs.size() / 2);
  const std::uint64_t bytes = bytes_of(rows, recent);
  if (inputs.empty() ||
      static_cast<double>(bytes) > options.recent_share_max * static_cast<double>(inputs.back().bytes())) {
    TableWriter writer(reader, output, options);
    auto base = co_await writer.write(rows, inputs, true);
    if (base) co_return shard::TableList{std::move(*base)};
    if (inputs.empty() || !ledger::is_damage(base.error())) co_return std::unexpected(std::move(base.error()));
    ++output.name.nonce;  // the failed attempt has used its name
  }
  TableWriter writer(reader, output, options);
  ZEF_CO_TRY_ASSIGN(auto& table, co_await writer.write(rows, recent, false));
  co_return shard::TableList{std::move(table), inputs.back()};
}

}  // namespace zef::tables
