// A public table: accounts of some shards as they were at one moment, in the order of their shards and UIDs, so that one is
// found with two reads.
//
//   table = a packed object (ledger/objects/packed.h), magic "ZEFTABLE": header, blocks
//   block = BCS of vector<AccountRow>, a section of some 32 KiB before it is compressed
//
// The header lists each block's first account and SHA-256, so the header's hash authenticates each block separately. A
// table needs no trust: each row follows from the account's first `next` requests and first `received` credits.
//
// Pure; any thread.
#pragma once

#include <cstdint>

#include "books/blocks.h"
#include "protocol/messages.h"

namespace zef::books {

struct AccountRow {
  protocol::Uid account;
  std::optional<protocol::PublicKey> owner;  // Empty if the account is closed, or credited but not opened yet.
  bool closed = false;
  protocol::Balance balance = 0;
  protocol::SequenceNumber next;
  protocol::Hash head;
  std::uint64_t received = 0;  // how many credits
  protocol::Balance fees = 0;  // of a reward account: all that fee totals have added to it
  friend bool operator==(const AccountRow&, const AccountRow&) = default;
  static constexpr auto fields =
      codec::fields<&AccountRow::account, &AccountRow::owner, &AccountRow::closed, &AccountRow::balance,
                    &AccountRow::next, &AccountRow::head, &AccountRow::received, &AccountRow::fees>;
};
[[nodiscard]] AccountRow row_of(const protocol::AccountState& state, protocol::Balance fees = 0);

struct TableTitle {
  protocol::NetworkId network;
  protocol::ValidatorIndex validator;
  std::uint32_t group = 0;  // of the shard map
  friend bool operator==(const TableTitle&, const TableTitle&) = default;
  static constexpr auto fields = codec::fields<&TableTitle::network, &TableTitle::validator, &TableTitle::group>;
};

struct WrittenTable {
  Bytes bytes;
  protocol::Hash hash;            // of everything up to the end of its header: identifies the table
  std::uint32_t index_bytes = 0;  // its beginning, with the header
};

class TableWriter {
 public:
  static constexpr std::size_t block_bytes = 32U << 10;  // before compression

  explicit TableWriter(TableTitle title) : title_(title) {}
  // Ascending by shard and account. Compresses a block now and then.
  void add(AccountRow row);
  [[nodiscard]] WrittenTable finish() &&;

 private:
  void end_block();

  TableTitle title_;
  std::uint64_t accounts_ = 0;
  std::vector<AccountRow> block_;
  std::size_t block_size_ = 0;  // encoded
  std::vector<protocol::Uid> firsts_;
  std::vector<ledger::PackedSection> blocks_;
};

// The beginning of a table: finds blocks.
class TableIndex : public BlockIndex<protocol::Uid> {
 public:
  // `beginning`: at least its first index_bytes. `hash`: the expected table. Errors do not name the object.
  [[nodiscard]] static Result<TableIndex> decode(ByteView beginning, const protocol::Hash& hash);

  [[nodiscard]] const TableTitle& title() const { return title_; }
  [[nodiscard]] std::uint64_t accounts() const { return accounts_; }
  // The block that has the account, if any has; there must be a block.
  [[nodiscard]] std::size_t block_of(const protocol::Uid& account) const;
  [[nodiscard]] Result<std::vector<AccountRow>> read_block(std::size_t block, ByteView bytes) const;

 private:
  struct Header;
  friend class TableWriter;

  TableTitle title_;
  std::uint64_t accounts_ = 0;
};

}  // namespace zef::books
