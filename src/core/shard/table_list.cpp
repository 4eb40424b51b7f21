#include "shard/table_list.h"

#include "crypto/sha256.h"

namespace zef::shard {
namespace {

// About 1 % of absent keys pass the filter.
constexpr std::size_t filter_bits_per_key = 10;
constexpr std::uint64_t filter_probes = 6;

std::size_t filter_bit(std::uint64_t hash, std::uint64_t probe, std::size_t bytes) {
  return ((hash & UINT32_MAX) + probe * (hash >> 32)) % (8 * bytes);
}

}  // namespace

void Table::add_block(std::string_view separator, std::uint32_t length, RowSummary summary) {
  separators_.append(separator);
  Block block{.length = length, .summary = summary, .separator_end = static_cast<std::uint32_t>(separators_.size())};
  if (!blocks_.empty()) {
    const Block& last = blocks_.back();
    const bool full = std::uint64_t{last.offset} + last.length >= part_bytes_;
    block.part = last.part + (full ? 1 : 0);
    block.offset = full ? 0 : last.offset + last.length;
  }
  blocks_.push_back(block);
  bytes_ += length;
}

std::uint64_t Table::filter_hash(std::string_view key) {
  return codec::Reader(crypto::sha256(as_bytes(key), {}).view()).fixed<std::uint64_t>();
}

void Table::set_filter(std::span<const std::uint64_t> hashes) {
  filter_.assign(hashes.size() * filter_bits_per_key / 8 + 1, 0);
  for (const std::uint64_t hash : hashes) {
    for (std::uint64_t probe = 0; probe < filter_probes; ++probe) {
      const std::size_t bit = filter_bit(hash, probe, filter_.size());
      filter_[bit / 8] |= static_cast<std::uint8_t>(1U << (bit % 8));
    }
  }
  // T1: a key that fails the filter counts as proven absent.
  ZEF_COSTLY_CHECK(std::ranges::all_of(hashes, [this](std::uint64_t hash) { return passes_filter(hash); }));
}

bool Table::passes_filter(std::uint64_t hash) const {
  for (std::uint64_t probe = 0; probe < filter_probes; ++probe) {
    const std::size_t bit = filter_bit(hash, probe, filter_.size());
    if ((filter_[bit / 8] & (1U << (bit % 8))) == 0) return false;
  }
  return true;
}

std::string_view Table::separator(std::size_t block) const {
  const std::size_t begin = block == 0 ? 0 : blocks_[block - 1].separator_end;
  return std::string_view(separators_).substr(begin, blocks_[block].separator_end - begin);
}

std::size_t Table::seek(std::string_view key) const {
  const auto after = std::ranges::partition_point(
      blocks_, [&](const Block& block) { return separator(static_cast<std::size_t>(&block - blocks_.data())) <= key; });
  return after == blocks_.begin() ? 0 : static_cast<std::size_t>(after - blocks_.begin()) - 1;
}

std::optional<std::size_t> Table::block_of(std::string_view key) const {
  if (blocks_.empty() || key < separator(0)) return std::nullopt;
  if (!filter_.empty() && !passes_filter(filter_hash(key))) return std::nullopt;
  return seek(key);
}

std::size_t Table::run_end(std::size_t first, std::size_t bytes) const {
  ZEF_CHECK(first < blocks_.size());
  std::size_t end = first + 1;
  while (end < blocks_.size() && blocks_[end].part == blocks_[first].part &&
         blocks_[end].offset - blocks_[first].offset < bytes)
    ++end;
  return end;
}

void Table::encode(codec::Writer& writer) const {
  codec::write(writer, name_);
  writer.fixed(copies_);
  writer.fixed(part_bytes_);
  codec::write(writer, filter_);
  writer.length(blocks_.size());
  for (std::size_t i = 0; i < blocks_.size(); ++i) {
    writer.length(separator(i).size());
    writer.raw(as_bytes(separator(i)));
    writer.uleb(blocks_[i].length);
    blocks_[i].summary.encode(writer);
  }
}

Table Table::decode(codec::Reader& reader) {
  Table table{codec::read<TableName>(reader), reader.fixed<std::uint8_t>(), reader.fixed<std::uint32_t>()};
  if (table.copies_ == 0 || table.copies_ > copies_max) reader.fail(codec::DecodeError::out_of_range);
  table.filter_ = codec::read<Bytes>(reader);
  const std::size_t count = reader.length();
  table.blocks_.reserve(count);
  for (std::size_t i = 0; i < count && !reader.error(); ++i) {
    const std::string_view separator = as_text(reader.raw(reader.length()));
    const std::uint32_t length = reader.uleb();
    if (length == 0 || length > block_bytes_max || (i > 0 && separator <= table.separator(i - 1)))
      reader.fail(codec::DecodeError::out_of_range);
    table.add_block(separator, length, RowSummary::decode(reader));
  }
  table.separators_.shrink_to_fit();
  return table;
}

std::vector<TableName> names_of(const Tables& tables) {
  std::vector<TableName> names;
  if (tables) std::ranges::transform(*tables, std::back_inserter(names), &Table::name);
  return names;
}

Result<Tables> decode_tables(ByteView bytes) {
  auto list = codec::decode<TableList>(bytes);
  if (!list || (list->size() == 2 && list->front().name() <= list->back().name()))
    return fail(ErrorKind::corrupt, "invalid table list");
  return std::make_shared<const TableList>(std::move(*list));
}

}  // namespace zef::shard
