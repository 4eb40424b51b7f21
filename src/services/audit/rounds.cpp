#include "audit/rounds.h"

#include <algorithm>

#include "crypto/sha256.h"

namespace zef::audit {

using namespace protocol;

namespace {

Outline::Group outline_of(books::Catalog catalog, const std::optional<Hash>& hash) {
  Outline::Group group{.catalog = hash};
  std::map<Hash, std::uint64_t> files;
  for (books::BookSet& book_set : catalog.book_sets) {
    for (const books::PublicBook& book : book_set.books) files[book.hash] = book.bytes;
    if (book_set.table) files[book_set.table->hash] = book_set.table->bytes;
    // A book set does not change for one shard when another leaves it.
    const std::vector<ShardId> shards = std::exchange(book_set.shards, {});
    const auto fingerprint = codec::Reader(crypto::sha256(codec::encode(book_set)).view()).fixed<std::uint64_t>();
    for (const ShardId shard : shards) {
      group.fingerprints[slot_of(shard)] = fingerprint;
      group.seen[slot_of(shard)] = book_set.seen;
    }
  }
  for (const auto& [file, bytes] : files) group.bytes += bytes;
  return group;
}

}  // namespace

Task<Result<ChangedShards>> Outline::move_to(PublicReader& certified, const books::Head& head) {
  std::vector<PublicReader::Beginning> catalogs;
  for (std::size_t group = 0; group < groups.size(); ++group)
    if (const auto& hash = head.catalogs[group]; hash && hash != groups[group].catalog)
      catalogs.push_back({books::catalog_key(*hash)});
  co_await certified.prefetch(std::move(catalogs));
  std::vector<Group> next = groups;
  ChangedShards changed(groups.size());
  for (std::size_t group = 0; group < groups.size(); ++group) {
    if (head.catalogs[group] == groups[group].catalog) continue;
    ZEF_CO_TRY_ASSIGN(auto& catalog, co_await read_catalog(certified, head, group));
    next[group] = outline_of(std::move(catalog), head.catalogs[group]);
    for (std::size_t slot = 0; slot < books::group_shards; ++slot)
      if (next[group].fingerprints[slot] != groups[group].fingerprints[slot]) changed[group] |= ShardMask{1} << slot;
  }
  groups = std::move(next);
  if (std::ranges::max(changed) == 0) std::ranges::fill(changed, ~ShardMask{0});
  co_return changed;
}

std::uint64_t Outline::bytes() const {
  std::uint64_t sum = 0;
  for (const Group& group : groups) sum += group.bytes;
  return sum;
}

void Age::add(const ChangedShards& changed) {
  for (std::size_t group = 0; group < changed.size(); ++group)
    for (ShardMask left = changed[group]; left != 0; left &= left - 1)
      rounds_ =
          std::max(rounds_, ++changes_[group * books::group_shards + static_cast<std::size_t>(std::countr_zero(left))]);
}

Task<Result<std::uint64_t>> oldest_head_within(PublicReader& certified, const Network& network, PublicHead newest,
                                               std::uint64_t rounds) {
  Outline outline;
  Age age;
  PublicHead oldest = std::move(newest);
  auto changed = co_await outline.move_to(certified, oldest.head);
  while (changed && oldest.id.number > 1) {
    auto earlier = co_await read_linked_head(certified, network, oldest.previous(), 1, oldest.id.number - 1);
    if (earlier)
      changed = co_await outline.move_to(certified, earlier->head);
    else
      changed = std::unexpected(earlier.error());
    if (!changed && changed.error().kind == ErrorKind::corrupt) co_return oldest.id.number - 1;
    if (changed) age.add(*changed);
    if (!changed || age.rounds() > rounds) break;
    oldest = std::move(*earlier);
  }
  if (!changed && changed.error().kind == ErrorKind::unavailable) co_return std::unexpected(changed.error());
  co_return oldest.id.number;
}

}  // namespace zef::audit
