// A book: an immutable file with the history of many accounts over some period. It is sorted by shard and UID, so that
// finding an account takes two reads (docs/internals/storage.md#history-files).
//
//   book   = a packed object (ledger/objects/packed.h), magic "ZEFBOOK\\0": header, filter, blocks
//   filter = a Bloom filter of the accounts, a section
//   block  = BCS of vector<AccountSegment>, a section of some 64 KiB before it is compressed
//
// The header lists each block's first account and SHA-256, so the header's hash authenticates each block separately. An
// account whose history exceeds a block has several consecutive segments.
//
// Pure; any thread.
#pragma once

#include <cstdint>

#include "books/account_segment.h"
#include "books/blocks.h"

namespace zef::books {

// The order of account segments.
struct SortKey {
  protocol::ShardId shard;
  protocol::Uid account;
  protocol::SequenceNumber executed_from;
  std::uint64_t received_from = 0;
  friend auto operator<=>(const SortKey&, const SortKey&) = default;
  static constexpr auto fields =
      codec::fields<&SortKey::shard, &SortKey::account, &SortKey::executed_from, &SortKey::received_from>;
};

struct Counts {
  std::uint64_t accounts = 0;
  std::uint64_t executed = 0;
  std::uint64_t received = 0;
  friend bool operator==(const Counts&, const Counts&) = default;
  static constexpr auto fields = codec::fields<&Counts::accounts, &Counts::executed, &Counts::received>;
};

// A book's origin.
struct Title {
  protocol::NetworkId network;
  protocol::ValidatorIndex validator;
  std::uint32_t group = 0;             // of the shard map
  std::uint32_t tier = 0;              // 0: written from the journal; else compacted from lower tiers
  std::vector<protocol::Hash> merged;  // hashes of the compaction's inputs
  friend bool operator==(const Title&, const Title&) = default;
  static constexpr auto fields =
      codec::fields<&Title::network, &Title::validator, &Title::group, &Title::tier, &Title::merged>;
};

struct WrittenBook {
  Bytes bytes;
  protocol::Hash hash;            // of everything up to the end of its header: identifies the book
  std::uint32_t index_bytes = 0;  // its beginning, with header and filter: enough for an Index
  Counts counts;
};

class BookWriter {
 public:
  static constexpr std::size_t block_bytes = 64U << 10;  // before compression

  explicit BookWriter(Title title) : title_(std::move(title)) {}
  // Ascending by shard and account.
  void add(const AccountSegment& segment);
  // The incremental form of add(): begin an account, put its entries in order, then end it.
  void begin(const protocol::Uid& account);
  void put(const Certified& certified);
  void put(std::uint64_t number, const protocol::ReceivedCredit& credit);
  void put_evidence(const Bytes& record);
  void end();
  [[nodiscard]] bool empty() const { return counts_.accounts == 0; }
  // The size so far, without the open block.
  [[nodiscard]] std::size_t bytes() const { return blocks_bytes_; }
  [[nodiscard]] WrittenBook finish() &&;

 private:
  // A part of a vector of these, as BCS has it, without the count before them.
  struct Entries {
    Bytes bytes;
    std::size_t count = 0;
    void clear() {  // keeps the capacity
      bytes.clear();
      count = 0;
    }
  };
  // An account segment, or the part of it that goes into this block.
  struct Part {
    SortKey key;
    Entries executed, received, evidence;
    [[nodiscard]] std::size_t bytes() const {
      return executed.bytes.size() + received.bytes.size() + evidence.bytes.size();
    }
    void clear() {
      key = {};
      for (Entries* entries : {&executed, &received, &evidence}) entries->clear();
    }
  };
  template <class Entry>
  void put_into(Entries Part::* list, const Entry& entry);
  void end_part();
  void end_block();

  Title title_;
  Counts counts_;
  Part part_;                              // in progress
  Entries block_;                          // account segments before it
  std::optional<SortKey> first_;           // of the block
  protocol::SequenceNumber executed_end_;  // after what the part has
  std::size_t vote_bytes_ = 0;             // in the block
  std::uint64_t trace_ = 0;                // of this account, for the filter
  bool wrote_ = false;                     // anything of this account
  Bytes entry_;                            // a reused buffer for put_into()
  std::vector<SortKey> firsts_;
  std::vector<ledger::PackedSection> blocks_;
  std::size_t blocks_bytes_ = 0;
  std::vector<std::uint64_t> accounts_;  // what the filter needs to know of them
};

// The beginning of a book: finds blocks.
class Index : public BlockIndex<SortKey> {
 public:
  // `beginning`: at least its first index_bytes. `hash`: the expected book. Errors do not name the object.
  [[nodiscard]] static Result<Index> decode(ByteView beginning, const protocol::Hash& hash);

  [[nodiscard]] const protocol::Hash& hash() const { return hash_; }
  [[nodiscard]] const Title& title() const { return title_; }
  // False: the book does not contain the account. The false positive rate is 1 %.
  [[nodiscard]] bool may_contain(const protocol::Uid& account) const;
  [[nodiscard]] bool may_contain_digest(const protocol::Hash& uid_digest) const;

  // The blocks that may contain a range of shards; at least one.
  struct Blocks {
    std::size_t first = 0;
    std::size_t end = 0;
  };
  [[nodiscard]] Blocks blocks_of(protocol::ShardId first, protocol::ShardId last) const;
  using BlockIndex::range_of;
  [[nodiscard]] store::Range range_of(Blocks blocks) const;
  // The block that has the account's request with this number, or its credit, if any has.
  [[nodiscard]] std::size_t block_of_executed(const protocol::Uid& account, protocol::SequenceNumber number) const;
  [[nodiscard]] std::size_t block_of_executed(protocol::ShardId shard, const protocol::Uid& account,
                                              protocol::SequenceNumber number) const;
  [[nodiscard]] std::size_t block_of_received(const protocol::Uid& account, std::uint64_t number) const;
  // For a validator's own books; others are read with a BlockParser.
  [[nodiscard]] Result<std::vector<AccountSegment>> read_block(std::size_t block, ByteView bytes) const;
  [[nodiscard]] std::size_t memory() const { return filter_.size() + blocks_.size() * sizeof(Block); }

 private:
  struct Header;
  friend class BookWriter;

  protocol::Hash hash_;
  Title title_;
  Bytes filter_;
};

// All account segments of a book that is in memory, in their order. An account may have several, one after the other.
class BookReader {
 public:
  [[nodiscard]] static Result<BookReader> open(Bytes book, const protocol::Hash& hash);
  // Some blocks of it only.
  [[nodiscard]] static Result<BookReader> open(Index index, Index::Blocks blocks, Bytes bytes);
  [[nodiscard]] const Index& index() const { return index_; }
  // Empty if no part is left.
  [[nodiscard]] Result<std::optional<AccountSegment>> next_part();

 private:
  BookReader(Index index, Index::Blocks blocks, std::uint64_t from, Bytes bytes)
      : index_(std::move(index)), bytes_(std::move(bytes)), from_(from), block_(blocks.first), end_(blocks.end) {}

  Index index_;
  Bytes bytes_;  // of the book, from there on
  std::uint64_t from_;
  std::size_t block_;  // the next one
  std::size_t end_;
  std::vector<AccountSegment> segments_;
  std::size_t segment_ = 0;
};

}  // namespace zef::books
