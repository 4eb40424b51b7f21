// Fuzzes the decoders of public files: no input crashes them, and accepted input encodes to the same bytes. The first
// byte selects the file type; hashes are corrected so that later checks are reached.
#include <algorithm>
#include <cstdlib>

#include "books/block_parser.h"
#include "books/public_files.h"
#include "books/table.h"
#include "books/testing/segment_reader.h"
#include "crypto/sha256.h"

namespace {

using namespace zef;

protocol::Genesis genesis() {
  protocol::Genesis genesis;
  genesis.validators.emplace_back();
  return genesis;
}

void check(bool holds) {
  if (!holds) std::abort();
}

void check_catalog(ByteView bytes) {
  books::Head head;
  head.catalogs.resize(ledger::group_count);
  head.catalogs[0] = crypto::sha256(bytes);
  if (const auto catalog = books::open_catalog(head, 0, bytes))
    check(std::ranges::equal(codec::encode(*catalog), bytes));
}

// A packed object of the input: two bytes say how long the header is, then come the header and the sections.
Bytes packed(std::string_view magic, ByteView input, protocol::Hash& hash) {
  const std::size_t prefix = std::min<std::size_t>(2, input.size());
  const ByteView rest = input.subspan(prefix);
  const std::size_t header = prefix < 2 ? 0 : std::min<std::size_t>(input[0] + input[1] * 256U, rest.size());
  Bytes object = ledger::packed_begin(magic, rest.first(header));
  hash = protocol::Hash::from(ByteView(object).last(protocol::Hash::size)).value();
  append(object, rest.subspan(header));
  return object;
}

template <class Index>
void read_all(const Index& index, ByteView object) {
  (void)index.block_of(protocol::Uid::genesis(3));
  for (std::size_t block = 0; block < index.block_count(); ++block) {
    const auto [from, length] = index.range_of(block);
    if (from <= object.size() && length <= object.size() - from)
      (void)index.read_block(block, object.subspan(from, length));
  }
}

void check_table(ByteView input) {
  protocol::Hash hash;
  const Bytes object = packed("ZEFTABLE", input, hash);
  if (const auto index = books::TableIndex::decode(object, hash); index && index->block_count() > 0)
    read_all(*index, object);
}

void check_book(ByteView input) {
  protocol::Hash hash;
  Bytes object = packed(std::string_view("ZEFBOOK\0", 8), input, hash);
  auto reader = books::SegmentReader::open(std::move(object), hash);
  while (reader) {
    const auto segment = reader->next();
    if (!segment || !*segment) break;
  }
}

// The input is a block. Entry by entry it is accepted exactly if it is accepted whole, with as many entries.
void check_block(ByteView input) {
  codec::Reader start(input);
  start.uleb();
  const auto first = codec::read<books::AccountSegment>(start);
  const books::SortKey key{protocol::shard_of(first.account), first.account, first.executed_from, first.received_from};
  const ledger::PackedSection filter = ledger::pack({0xff}), block = ledger::pack(to_bytes(input));
  Bytes header = codec::encode(std::pair(std::uint16_t{1}, books::Title()));
  codec::encode_into(header, std::pair(books::Counts(), filter.section));
  codec::encode_into(header, std::vector{std::pair(key, block.section)});
  Bytes object = ledger::packed_begin(std::string_view("ZEFBOOK\0", 8), header);
  const protocol::Hash hash = ledger::packed_hash(object);
  append(object, filter.bytes);
  const books::Index index = books::Index::decode(object, hash).value();
  auto parser = books::BlockParser::open(index, 0, block.bytes);
  std::size_t entries = 0;
  Result<bool> more = parser ? parser->next() : std::unexpected(parser.error());
  for (; more.value_or(false); more = parser->next()) ++entries;
  const auto segments = index.read_block(0, block.bytes);
  check(segments.has_value() == more.has_value());
  if (!segments) return;
  for (const books::AccountSegment& it : *segments)
    entries -= it.executed.size() + it.received.size() + it.evidence.size();
  check(entries == 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const protocol::Network network(genesis());
  if (size == 0) return 0;
  const ByteView bytes(data + 1, size - 1);
  switch (data[0] % 5) {
    case 0: check(!books::open_head(network, bytes)); break;  // nobody has the key
    case 1: check_catalog(bytes); break;
    case 2: check_table(bytes); break;
    case 4: check_block(bytes); break;
    default: check_book(bytes); break;
  }
  return 0;
}
