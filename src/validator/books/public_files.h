// The files that a validator publishes, so that auditors can read its history and state with GET alone
// (docs/operate/auditing.md). Two buckets; names of objects below their URLs:
//
//   certified/heads/<number>          Signed: what is public from then on. Numbers are 16 hexadecimal digits, from 1 on;
//                                     each names the one before by its SHA-256, so there is one history
//   certified/head                    a copy of a recent one, for readers to begin with
//   certified/epochs/<number>         Adoption: how that epoch began (docs/reference/epoch-rules.md); there before a head depends on it
//   certified/catalogs/<SHA-256>      Catalog of one shard group: the books with its history
//   certified/books/<hash of a book>  books/book.h, as they are in the private store
//   states/tables/<hash of a table>   books/table.h: accounts as they were at some moment
//
// All are BCS, or packed objects (ledger/objects/packed.h). All but `head` never change. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "crypto/keys.h"
#include "ledger/objects/ids.h"
#include "protocol/genesis.h"
#include "protocol/signing.h"

namespace zef::books {

struct PublicBook {
  protocol::Hash hash;
  std::uint32_t index_bytes = 0;  // its beginning: enough for an Index
  std::uint64_t bytes = 0;
  std::uint32_t tier = 0;
  friend bool operator==(const PublicBook&, const PublicBook&) = default;
  static constexpr auto fields =
      codec::fields<&PublicBook::hash, &PublicBook::index_bytes, &PublicBook::bytes, &PublicBook::tier>;
};

struct PublicTable {
  protocol::Hash hash;
  std::uint32_t index_bytes = 0;
  std::uint64_t bytes = 0;
  friend bool operator==(const PublicTable&, const PublicTable&) = default;
  static constexpr auto fields = codec::fields<&PublicTable::hash, &PublicTable::index_bytes, &PublicTable::bytes>;
};

// The complete history of some shards of one group, as one worker knew it at one moment.
struct BookSet {
  std::vector<protocol::ShardId> shards;  // ascending
  // The newest public head that the worker had read before this moment, after it took these shards over and after it
  // made their book set before this one; 0: there was none. So of two book sets of a shard the one with the higher number is
  // the newer one, and whatever stood in that head had been caused, if not here, then before this moment.
  std::uint64_t seen = 0;
  // Oldest first. They may overlap, and contain other shards too.
  std::vector<PublicBook> books;
  std::optional<PublicTable> table;  // of this moment, or of an earlier one
  friend bool operator==(const BookSet&, const BookSet&) = default;
  static constexpr auto fields = codec::fields<&BookSet::shards, &BookSet::seen, &BookSet::books, &BookSet::table>;
};

inline constexpr std::uint16_t public_version = 1;

struct Catalog {
  std::uint16_t version = public_version;
  protocol::NetworkId network;
  protocol::ValidatorIndex validator;
  std::uint32_t group = 0;         // of the shard map
  std::vector<BookSet> book_sets;  // no shard is in two
  friend bool operator==(const Catalog&, const Catalog&) = default;
  static constexpr auto fields =
      codec::fields<&Catalog::version, &Catalog::network, &Catalog::validator, &Catalog::group, &Catalog::book_sets>;
};

struct Head {
  std::uint16_t version = public_version;
  protocol::NetworkId network;
  protocol::ValidatorIndex validator;
  std::uint64_t number = 1;
  protocol::Hash before;  // SHA-256 of the object of the head before; zeros in the first
  // One entry per group. Empty if none of the group's shards has been published yet.
  codec::Bounded<std::optional<protocol::Hash>, ledger::group_count, ledger::group_count> catalogs;
  friend bool operator==(const Head&, const Head&) = default;
  static constexpr auto fields =
      codec::fields<&Head::version, &Head::network, &Head::validator, &Head::number, &Head::before, &Head::catalogs>;
};

struct SignedHead {
  Head head;
  protocol::Signature signature;  // by the validator, over the signed message of the head
  friend bool operator==(const SignedHead&, const SignedHead&) = default;
  static constexpr auto fields = codec::fields<&SignedHead::head, &SignedHead::signature>;
};

inline constexpr std::size_t group_shards = protocol::shard_count / ledger::group_count;

// Keys below the URLs of the buckets.
inline constexpr std::string_view newest_head_key = "head";
[[nodiscard]] std::string head_key(std::uint64_t number);
[[nodiscard]] std::string catalog_key(const protocol::Hash& catalog);
[[nodiscard]] std::string book_key(const protocol::Hash& book);
[[nodiscard]] std::string table_key(const protocol::Hash& table);

[[nodiscard]] SignedHead sign_head(Head head, const crypto::SigningKey& key);

// Checks all but the signature. Errors: those of open_head().
[[nodiscard]] Result<SignedHead> decode_head(const protocol::Network& network, ByteView bytes);
// Whether this validator may publish in a bucket with this `head`. A damaged head is nobody's. Errors: refused.
[[nodiscard]] Result<void> check_publisher(ByteView head, const protocol::NetworkId& network,
                                           protocol::ValidatorIndex validator);
// Returns the key that signed the head, among those that have held its seat. Empty if no known one did.
[[nodiscard]] std::optional<protocol::PublicKey> signer_of(const protocol::Network& network, const SignedHead& head);

// Decodes a head and verifies it with the validator's key of any known epoch. `validator`: the expected one, if known.
// Errors: refused (another network), invalid_input (an unsupported version), corrupt.
[[nodiscard]] Result<Head> open_head(const protocol::Network& network, ByteView bytes,
                                     std::optional<protocol::ValidatorIndex> validator = std::nullopt);
// The catalog that the head names for the group.
[[nodiscard]] Result<Catalog> open_catalog(const Head& head, std::size_t group, ByteView bytes);

}  // namespace zef::books

namespace zef::protocol {
template <>
inline constexpr std::string_view signing_domain<books::Head> = "PublicHead";
}  // namespace zef::protocol
