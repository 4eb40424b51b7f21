#include "books/block_parser.h"

#include "ledger/objects/corrupt.h"

namespace zef::books {

using namespace protocol;

Result<BlockParser> BlockParser::open(const Index& index, std::size_t block, ByteView packed) {
  BlockParser parser;
  ZEF_TRY_SET(parser.bytes_, index.unpack_block(block, packed));
  parser.first_ = index.first_of(block);
  if (block + 1 < index.block_count()) parser.next_block_ = index.first_of(block + 1);
  codec::Reader reader(parser.bytes_);
  parser.segments_left_ = reader.length();
  ZEF_TRY(parser.consume(reader, parser.bytes_.size()));
  if (parser.segments_left_ == 0) return ledger::corrupt("a block is empty");
  return parser;
}

Result<void> BlockParser::consume(const codec::Reader& reader, std::size_t offered) {
  if (reader.error() == codec::DecodeError::truncated && offered < rest().size())
    return ledger::corrupt("a certificate exceeds the limit of 4 MiB");
  if (const auto error = reader.error()) return ledger::corrupt(std::string(codec::to_string(*error)));
  entry_bytes_ = offered - reader.rest().size();
  offset_ += entry_bytes_;
  return {};
}

// Reads the fields of an AccountSegment up to the next list's length.
Result<void> BlockParser::begin_next_list() {
  codec::Reader reader(rest());
  if (list_ == List::executed) {
    list_ = List::received;
    arrival_ = key_.received_from = reader.fixed<std::uint64_t>();
  } else if (list_ == List::received) {
    list_ = List::evidence;
  } else {
    list_ = List::executed;
    --segments_left_;
    key_.account = codec::read<Uid>(reader);
    key_.shard = shard_of(key_.account);
    key_.executed_from = codec::read<SequenceNumber>(reader);
  }
  entries_left_ = reader.length();
  ZEF_TRY(consume(reader, rest().size()));
  if (list_ != List::received) return {};
  if (!previous_ && key_ != first_) return ledger::corrupt("a block's first account does not match the header");
  if ((previous_ && key_ <= *previous_) ||
      (next_block_ && std::tie(key_.shard, key_.account) > std::tie(next_block_->shard, next_block_->account)))
    return ledger::corrupt("accounts are not in ascending order");
  previous_ = key_;
  return {};
}

Result<void> BlockParser::read_entry() {
  const std::size_t offered = list_ == List::executed ? std::min(rest().size(), entry_bytes_max) : rest().size();
  codec::Reader reader(rest().first(offered));
  if (list_ == List::executed) {
    entry_ = codec::read<Certified>(reader);
  } else if (list_ == List::received) {
    entry_ = NumberedCredit{arrival_++, codec::read<ReceivedCredit>(reader)};
  } else {
    reader.raw(reader.length());
    entry_ = Evidence{};
  }
  return consume(reader, offered);
}

Result<bool> BlockParser::next() {
  while (entries_left_ == 0) {
    if (list_ == List::evidence && segments_left_ == 0) {
      if (!rest().empty()) return ledger::corrupt(std::string(codec::to_string(codec::DecodeError::trailing_bytes)));
      return false;
    }
    ZEF_TRY(begin_next_list());
  }
  --entries_left_;
  ZEF_TRY(read_entry());
  return true;
}

}  // namespace zef::books
