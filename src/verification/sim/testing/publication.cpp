#include "sim/testing/publication.h"

#include <ranges>

#include "crypto/sha256.h"

namespace zef::sim::testing {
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

}  // namespace

Publication read_publication(const protocol::testing::TestNetwork& net, const PublicBuckets& buckets) {
  const Bytes newest = object_in(*buckets.certified, std::string(books::newest_head_key)).value();
  Publication result{.head = books::open_head(net.network(), newest).value(), .catalogs = {}};
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    const Bytes bytes = object_in(*buckets.certified, books::catalog_key(result.head.catalogs[group].value())).value();
    CatalogContent content{books::open_catalog(result.head, group, bytes).value(), {}};
    for (const books::Shelf& shelf : std::exchange(content.catalog.shelves, {})) {
      ShelfContent& decoded = content.shelves.emplace_back(ShelfContent{shelf.shards, shelf.seen, {}, {}});
      for (const books::PublicBook& book : shelf.books)
        decoded.books.push_back(decode_file<books::Index>(
            object_in(*buckets.certified, books::book_key(book.hash)).value(), book.hash, &BookContent::chapters));
      if (const auto& table = shelf.table)
        decoded.table = decode_file<books::TableIndex>(
            object_in(*buckets.states, books::table_key(table->hash)).value(), table->hash, &TableContent::rows);
    }
    result.catalogs.emplace_back(std::move(content));
  }
  ++result.head.number;
  result.head.before = crypto::sha256(newest);
  std::ranges::fill(result.head.catalogs, std::nullopt);
  return result;
}

void Published::put(store::MemoryState& bucket, const std::string& key, Bytes bytes) {
  auto before = object_in(bucket, key);
  if (before == bytes) return;
  ZEF_CHECK(bucket.del(key) && bucket.put_if_absent(key, store::content(std::move(bytes))));
  changes_.push_back({&bucket, key, std::move(before)});
}

books::Shelf Published::write(const ShelfContent& content) {
  books::Shelf shelf{.shards = content.shards, .seen = content.seen, .books = {}, .table = {}};
  for (const BookContent& book : content.books) {
    books::BookWriter writer(book.title);
    for (const books::Chapter& chapter : book.chapters) writer.add(chapter);
    if (writer.empty()) continue;
    books::WrittenBook written = std::move(writer).finish();
    shelf.books.push_back(
        {written.hash, written.index_bytes, written.bytes.size() + book.length_error, book.title.tier});
    put(*buckets_.certified, books::book_key(written.hash), std::move(written.bytes));
  }
  if (!content.table) return shelf;
  books::TableWriter writer(content.table->title);
  for (const books::AccountRow& row : content.table->rows) writer.add(row);
  books::WrittenTable written = std::move(writer).finish();
  shelf.table = {written.hash, written.index_bytes, written.bytes.size()};
  put(*buckets_.states, books::table_key(written.hash), std::move(written.bytes));
  return shelf;
}

Published::Published(const protocol::testing::TestNetwork& net, const Publication& publication, PublicBuckets buckets)
    : buckets_(std::move(buckets)) {
  books::Head head = publication.head;
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    head.catalogs[group].reset();
    const std::optional<CatalogContent>& content = publication.catalogs[group];
    if (!content) continue;
    books::Catalog catalog = content->catalog;
    catalog.shelves.clear();
    for (const ShelfContent& shelf : content->shelves) catalog.shelves.push_back(write(shelf));
    Bytes bytes = codec::encode(catalog);
    const protocol::Hash hash = crypto::sha256(bytes);
    head.catalogs[group] = hash;
    put(*buckets_.certified, books::catalog_key(hash), std::move(bytes));
  }
  const Bytes signed_head = codec::encode(books::sign_head(head, net.validator_key(0)));
  put(*buckets_.certified, books::head_key(head.number), signed_head);
  put(*buckets_.certified, std::string(books::newest_head_key), signed_head);
}

Published::~Published() {
  for (Change& change : std::views::reverse(changes_)) {
    ZEF_CHECK(change.bucket->del(change.key));
    if (change.before) ZEF_CHECK(change.bucket->put_if_absent(change.key, store::content(std::move(*change.before))));
  }
}

}  // namespace zef::sim::testing
