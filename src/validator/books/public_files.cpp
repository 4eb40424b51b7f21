#include "books/public_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "crypto/sha256.h"
#include "crypto/verify.h"
#include "ledger/objects/corrupt.h"

namespace zef::books {
namespace {

using namespace protocol;

using ledger::corrupt;

// Both kinds of files begin with it. Empty if it is this version.
Result<void> check_version(ByteView bytes) {
  codec::Reader reader(bytes);
  const auto version = reader.fixed<std::uint16_t>();
  if (!reader.error() && version != public_version)
    return fail(
        ErrorKind::invalid_input,
        fmt::format("unsupported version {} (this program reads version {}): use the same release as the validator",
                    version, public_version));
  return {};
}

Result<void> check_book_sets(const Catalog& catalog) {
  std::vector<ShardId> all;
  for (const BookSet& book_set : catalog.book_sets) {
    if (book_set.shards.empty()) return corrupt("a book set has no shards");
    if (!std::ranges::is_sorted(book_set.shards)) return corrupt("shards are not in ascending order");
    all.insert(all.end(), book_set.shards.begin(), book_set.shards.end());
  }
  std::ranges::sort(all);
  if (std::ranges::adjacent_find(all) != all.end()) return corrupt("a shard is listed in two book sets");
  if (std::ranges::any_of(all, [&](ShardId shard) { return shard.value() / group_shards != catalog.group; }))
    return corrupt("a shard belongs to a different group");
  return {};
}

// Before decoding: an empty book set takes ten times its encoded size in memory.
bool has_too_many_book_sets(ByteView catalog) {
  codec::Reader reader(catalog);
  reader.raw(codec::encode(Catalog()).size() - 1);  // the fields before the list
  return reader.uleb() > group_shards;
}

}  // namespace

std::string head_key(std::uint64_t number) { return fmt::format("heads/{:016x}", number); }
std::string catalog_key(const Hash& catalog) { return "catalogs/" + catalog.hex(); }
std::string book_key(const Hash& book) { return "books/" + book.hex(); }
std::string table_key(const Hash& table) { return "tables/" + table.hex(); }

SignedHead sign_head(Head head, const crypto::SigningKey& key) {
  const Signature signature = key.sign(signed_message(head.network, head));
  return {std::move(head), signature};
}

Result<SignedHead> decode_head(const Network& network, ByteView bytes) {
  ZEF_TRY(check_version(bytes));
  ZEF_TRY_ASSIGN(auto& decoded, ledger::decode_stored<SignedHead>(bytes));
  if (decoded.head.network != network.id)
    return fail(ErrorKind::refused, fmt::format("belongs to network {}, but the genesis file is for network {}",
                                                decoded.head.network.hex(), network.id.hex()));
  if (decoded.head.number == 0) return corrupt("invalid head number 0");
  return std::move(decoded);
}

Result<void> check_publisher(ByteView head, const NetworkId& network, ValidatorIndex validator) {
  const auto found = ledger::decode_stored<SignedHead>(head);
  if (!found || (found->head.network == network && found->head.validator == validator)) return {};
  return fail(
      ErrorKind::refused,
      fmt::format("it holds the books of validator {} of {}; every validator needs buckets or prefixes of its own",
                  found->head.validator.value(),
                  found->head.network == network ? "this network" : "network " + found->head.network.hex()));
}

std::optional<PublicKey> signer_of(const Network& network, const SignedHead& head) {
  const Bytes message = signed_message(network.id, head.head);
  for (std::uint64_t epoch = network.newest().epoch.value() + 1; epoch-- > 0;) {
    const ValidatorInfo* info = network.in(Epoch(epoch)).committee.find(head.head.validator);
    if (info != nullptr && crypto::verify(info->public_key, message, head.signature)) return info->public_key;
  }
  return std::nullopt;
}

Result<Head> open_head(const Network& network, ByteView bytes, std::optional<ValidatorIndex> validator) {
  ZEF_TRY_ASSIGN(auto& decoded, decode_head(network, bytes));
  Head& head = decoded.head;
  if (validator && head.validator != *validator)
    return corrupt(
        fmt::format("belongs to validator {}, not to validator {}", head.validator.value(), validator->value()));
  if (!signer_of(network, decoded))
    return corrupt(fmt::format("the signature of validator {} is not valid", head.validator.value()));
  return std::move(head);
}

Result<Catalog> open_catalog(const Head& head, std::size_t group, ByteView bytes) {
  if (crypto::sha256(bytes) != head.catalogs.at(group)) return corrupt("SHA-256 mismatch");
  ZEF_TRY(check_version(bytes));
  if (has_too_many_book_sets(bytes)) return corrupt("more book sets than shards");
  ZEF_TRY_ASSIGN(auto& catalog, ledger::decode_stored<Catalog>(bytes));
  if (catalog.network != head.network || catalog.validator != head.validator || catalog.group != group)
    return corrupt("belongs to a different network, validator or group");
  ZEF_TRY(check_book_sets(catalog));
  return std::move(catalog);
}

}  // namespace zef::books
