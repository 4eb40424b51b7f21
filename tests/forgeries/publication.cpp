#include "publication.h"

#include <fstream>

#include "crypto/sha256.h"
#include "shard/testing/must.h"

namespace zef::forgeries {
namespace {

std::optional<Bytes> object_in(const store::MemoryState& bucket, const std::string& key) {
  const auto object = bucket.get(key, std::nullopt).value();
  return object ? std::optional(object->bytes) : std::nullopt;
}

template <class Index, class Content, class Entry>
Content decode_file(const Bytes& bytes, const protocol::Hash& hash, std::vector<Entry> Content::* entries) {
  const Index index = Index::decode(bytes, hash).value();
  Content content;
  content.title = index.title();
  for (std::size_t block = 0; block < index.block_count(); ++block) {
    const auto [from, length] = index.range_of(block);
    std::ranges::move(index.read_block(block, ByteView(bytes).subspan(from, length)).value(),
                      std::back_inserter(content.*entries));
  }
  return content;
}

BookSetContent decode_book_set(const books::BookSet& book_set, const store::MemoryState& certified,
                               const store::MemoryState& states) {
  BookSetContent content{book_set.shards, book_set.seen, {}, {}};
  for (const books::PublicBook& book : book_set.books)
    content.books.push_back(decode_file<books::Index>(object_in(certified, books::book_key(book.hash)).value(),
                                                      book.hash, &BookContent::segments));
  if (const auto& table = book_set.table)
    content.table = decode_file<books::TableIndex>(object_in(states, books::table_key(table->hash)).value(),
                                                   table->hash, &TableContent::rows);
  return content;
}

std::string cache_key(const auto& content) { return std::string(as_text(codec::encode(content))); }

}  // namespace

Publication blank_publication(const TestNetwork& net, protocol::ValidatorIndex validator) {
  Publication blank{.head = {.network = net.id(), .validator = validator, .number = 0, .before = {}, .catalogs = {}},
                    .catalogs = {}};
  blank.head.catalogs.resize(ledger::group_count);
  blank.catalogs.resize(ledger::group_count);
  return blank;
}

std::vector<Publication> read_publications(const TestNetwork& net, const store::MemoryState& certified,
                                           const store::MemoryState& states) {
  std::vector<Publication> all;
  while (const auto signed_head = object_in(certified, books::head_key(all.size() + 1))) {
    const books::Head head = books::open_head(net.network(), *signed_head).value();
    Publication& publication = all.emplace_back(blank_publication(net, head.validator));
    for (std::size_t group = 0; group < ledger::group_count; ++group) {
      if (!head.catalogs[group]) continue;
      const Bytes bytes = object_in(certified, books::catalog_key(*head.catalogs[group])).value();
      CatalogContent content{books::open_catalog(head, group, bytes).value(), {}};
      for (const books::BookSet& book_set : std::exchange(content.catalog.book_sets, {}))
        content.book_sets.push_back(decode_book_set(book_set, certified, states));
      publication.catalogs[group] = std::move(content);
    }
  }
  return all;
}

Source::Source(std::filesystem::path directory, const crypto::SigningKey& key)
    : directory_(std::move(directory)), key_(key) {
  for (const char* part :
       {"certified/heads", "certified/catalogs", "certified/books", "certified/epochs", "states/tables"})
    std::filesystem::create_directories(directory_ / part);
}

void Source::put(std::string_view bucket, std::string_view key, ByteView bytes) const {
  std::ofstream file(directory_ / bucket / key, std::ios::binary);
  file << as_text(bytes) << std::flush;
  shard::testing::must(file.good());
}

std::optional<books::PublicBook> Source::write(const BookContent& book) {
  if (std::ranges::all_of(book.segments, &books::AccountSegment::empty)) return std::nullopt;
  const auto [entry, is_new] = books_.try_emplace(cache_key(book));
  if (is_new) {
    books::BookWriter writer(book.title);
    for (const books::AccountSegment& segment : book.segments) writer.add(segment);
    const books::WrittenBook written = std::move(writer).finish();
    put("certified", books::book_key(written.hash), written.bytes);
    entry->second = {written.hash, written.index_bytes, written.bytes.size() + book.length_error, book.title.tier};
  }
  return entry->second;
}

books::PublicTable Source::write(const TableContent& table) {
  const auto [entry, is_new] = tables_.try_emplace(cache_key(table));
  if (is_new) {
    books::TableWriter writer(table.title);
    for (const books::AccountRow& row : table.rows) writer.add(row);
    const books::WrittenTable written = std::move(writer).finish();
    put("states", books::table_key(written.hash), written.bytes);
    entry->second = {written.hash, written.index_bytes, written.bytes.size()};
  }
  return entry->second;
}

protocol::Hash Source::write(const books::Catalog& catalog) {
  const auto [entry, is_new] = catalogs_.try_emplace(cache_key(catalog));
  if (is_new) {
    const Bytes bytes = codec::encode(catalog);
    entry->second = crypto::sha256(bytes);
    put("certified", books::catalog_key(entry->second), bytes);
  }
  return entry->second;
}

Catalogs Source::publish(const Publication& publication) {
  Catalogs catalogs;
  books::Head head = publication.head;
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    head.catalogs[group].reset();
    if (!publication.catalogs[group]) continue;
    books::Catalog& catalog = catalogs[group] = publication.catalogs[group]->catalog;
    catalog.book_sets.clear();
    for (const BookSetContent& content : publication.catalogs[group]->book_sets) {
      books::BookSet& book_set = catalog.book_sets.emplace_back(books::BookSet{content.shards, content.seen, {}, {}});
      for (const BookContent& book : content.books)
        if (const auto written = write(book)) book_set.books.push_back(*written);
      if (content.table) book_set.table = write(*content.table);
    }
    head.catalogs[group] = write(catalog);
  }
  head.number += heads_.size() + 1;
  if (!heads_.empty())
    std::ranges::transform(head.before.bytes, crypto::sha256(heads_.back()).bytes, head.before.bytes.begin(),
                           std::bit_xor<std::uint8_t>());
  heads_.push_back(codec::encode(books::sign_head(head, key_)));
  put("certified", books::head_key(heads_.size()), heads_.back());
  put("certified", books::newest_head_key, heads_.back());
  return catalogs;
}

void Source::publish(const protocol::Adoption& decision) const {
  put("certified", ledger::epoch_key(decision.what.next.number), codec::encode(decision));
}

void Source::rewind(std::uint64_t head) {
  for (; heads_.size() > head; heads_.pop_back())
    std::filesystem::remove(directory_ / "certified" / books::head_key(heads_.size()));
  if (!heads_.empty()) put("certified", books::newest_head_key, heads_.back());
}

}  // namespace zef::forgeries
