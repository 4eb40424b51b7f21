#include "audit/file_dates.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "audit/heads.h"
#include "crypto/sha256.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::ptrdiff_t heads_asked = 32;

std::vector<Hash> files_in(const books::Catalog& catalog) {
  std::vector<Hash> files;
  for (const books::Shelf& shelf : catalog.shelves) {
    for (const books::PublicBook& book : shelf.books) files.push_back(book.hash);
    if (shelf.table) files.push_back(shelf.table->hash);
  }
  return files;
}

}  // namespace

void FileDates::date(const books::Catalog& catalog, std::uint64_t head) {
  for (const Hash& file : files_in(catalog)) {
    std::uint64_t& first = first_head_.try_emplace(file, head).first->second;
    first = std::min(first, head);
  }
}

// Old heads and catalogs are optional: a mirror may lack them, or deny access to what it lacks.
Task<Result<FileDates::Used>> FileDates::learn(PublicReader& certified, const Network& network, books::Head head,
                                               const Catalogs& catalogs, std::uint64_t after) {
  std::set<std::uint64_t, std::greater<>> numbers;
  std::map<Hash, books::Catalog> known;
  for (const auto& catalog : catalogs) {
    if (!catalog) continue;
    known.emplace(head.catalogs[catalog->group].value(), *catalog);
    date(*catalog, head.number);
    for (const books::Shelf& shelf : catalog->shelves)
      if (shelf.seen > after && shelf.seen < head.number) numbers.insert(shelf.seen);
  }
  Used used;
  for (const std::uint64_t number : std::views::take(numbers, heads_asked)) {
    const auto bytes = co_await certified.get(books::head_key(number));
    if (!bytes && bytes.error().kind == ErrorKind::unavailable) co_return std::unexpected(bytes.error());
    const auto old = bytes ? books::open_head(network, *bytes, head.validator) : std::unexpected(bytes.error());
    // A server could put another head in this place to make files look older.
    if (!old || old->number != number) continue;
    for (std::size_t group = 0; group < catalogs.size(); ++group) {
      if (!old->catalogs[group]) continue;
      auto found = known.find(*old->catalogs[group]);
      if (found == known.end()) {
        auto catalog = co_await read_catalog(certified, *old, group);
        if (!catalog && catalog.error().kind == ErrorKind::unavailable) co_return std::unexpected(catalog.error());
        if (!catalog) continue;
        used.catalogs.push_back(*old->catalogs[group]);
        found = known.emplace(*old->catalogs[group], std::move(*catalog)).first;
      }
      date(found->second, number);
    }
    used.heads.emplace(number, crypto::sha256(*bytes));
  }
  co_return used;
}

std::uint64_t FileDates::since(const Hash& file, const std::vector<Hash>& merged) const {
  const std::uint64_t own = first_head_.at(file);
  std::uint64_t newest = 0;
  for (const Hash& source : merged) {
    const auto found = first_head_.find(source);
    if (found == first_head_.end()) return own;
    newest = std::max(newest, found->second);
  }
  return merged.empty() ? own : std::min(newest, own);
}

void FileDates::keep_only(const Catalogs& catalogs) {
  std::set<Hash> listed;
  for (const auto& catalog : catalogs)
    if (catalog)
      for (const Hash& file : files_in(*catalog)) listed.insert(file);
  std::erase_if(first_head_, [&](const auto& entry) { return !listed.contains(entry.first); });
}

}  // namespace zef::audit
