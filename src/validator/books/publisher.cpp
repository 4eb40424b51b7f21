#include "books/publisher.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "crypto/sha256.h"
#include "store/errors.h"

namespace zef::books {
namespace {

using namespace protocol;
using store::Content;

constexpr std::size_t compared_in_a_turn = 4U << 20;
constexpr int repairs_max = 3;
constexpr int races_max = 100;  // heads that others made first, in one call

Task<> next_turn(Executor& executor) { co_await sleep_for(executor, Duration::zero()); }

std::unexpected<Error> about(std::string_view key, const Error& error) {
  return fail(error.kind, fmt::format("public {}: {}", key, error.message));
}

// The outcome of a store call, with an error that names the key.
template <class T>
Result<T> named(std::string_view key, store::StoreResult<T> result) {
  if (!result) return about(key, store::to_error(std::move(result.error())));
  return std::move(*result);
}

}  // namespace

std::vector<ShardId> put_shelf(Catalog& catalog, Shelf shelf) {
  std::vector<ShardId> late;
  std::optional<PublicTable> table;
  const auto has = [](const Shelf& it, ShardId shard) { return std::ranges::binary_search(it.shards, shard); };
  for (const Shelf& old : catalog.shelves) {
    if (std::ranges::includes(old.shards, shelf.shards)) table = old.table;
    if (old.seen < shelf.seen) continue;
    std::ranges::copy_if(shelf.shards, std::back_inserter(late), [&](ShardId shard) { return has(old, shard); });
  }
  std::ranges::sort(late);
  std::erase_if(shelf.shards, [&](ShardId shard) { return std::ranges::binary_search(late, shard); });
  if (shelf.shards.empty()) return late;
  for (Shelf& old : catalog.shelves) std::erase_if(old.shards, [&](ShardId shard) { return has(shelf, shard); });
  std::erase_if(catalog.shelves, [](const Shelf& old) { return old.shards.empty(); });
  if (!shelf.table) shelf.table = table;
  catalog.shelves.push_back(std::move(shelf));
  std::ranges::sort(catalog.shelves, {}, [](const Shelf& it) { return it.shards.front(); });
  return late;
}

Task<Result<std::uint64_t>> Publisher::newest() {
  std::string key(newest_head_key);
  if (!newest_) {
    ZEF_CO_TRY_ASSIGN(const auto& hint, named(key, co_await parts_.certified.get(key)));
    if (hint) {
      auto head = open_head(parts_.network, hint->bytes, parts_.validator);
      if (!head && head.error().kind != ErrorKind::corrupt) co_return about(key, head.error());
      if (head) newest_ = {std::move(*head), crypto::sha256(hint->bytes)};  // else all are read again
    }
  }
  for (;;) {
    const std::uint64_t number = newest_ ? newest_->head.number + 1 : 1;
    key = head_key(number);
    ZEF_CO_TRY_ASSIGN(const auto& object, named(key, co_await parts_.certified.get(key)));
    if (!object) co_return number - 1;
    auto head = open_head(parts_.network, object->bytes, parts_.validator);
    if (!head) co_return about(key, head.error());
    if (head->number != number || (newest_ && head->before != newest_->hash))
      co_return fail(ErrorKind::corrupt, fmt::format("public {}: does not follow the previous head", key));
    newest_ = {std::move(*head), crypto::sha256(object->bytes)};
  }
}

Task<Result<bool>> Publisher::is_same(store::ObjectStore& store, std::string key, Content bytes) {
  auto got = co_await store.get(key);
  if (!got && got.error().kind == store::StoreErrorKind::corrupt) {
    ZEF_CO_TRY(named(key, co_await store.del(key)));
    co_return false;
  }
  ZEF_CO_TRY_ASSIGN(const auto& object, named(key, std::move(got)));
  if (!object) co_return false;
  const Bytes& found = object->bytes;
  bool same = found.size() == bytes->size();
  for (std::size_t at = 0; same && at < found.size(); at += compared_in_a_turn) {
    const std::size_t length = std::min(compared_in_a_turn, found.size() - at);
    same = std::ranges::equal(ByteView(found).subspan(at, length), ByteView(*bytes).subspan(at, length));
    if (length == compared_in_a_turn) co_await next_turn(parts_.executor);
  }
  if (same) co_return true;
  ZEF_CO_TRY(named(key, co_await store.put_if_match(key, bytes, object->tag)));
  co_return false;
}

// Whatever stood there under this name before, what stands there afterwards was read and is the same.
Task<Result<void>> Publisher::copy(store::ObjectStore& store, std::string key, Content bytes) {
  for (int i = 0; i < repairs_max; ++i) {
    ZEF_CO_TRY(named(key, co_await store.put_if_absent(key, bytes)));
    ZEF_CO_TRY_ASSIGN(const auto& same, co_await is_same(store, key, bytes));
    if (same) co_return Result<void>();
  }
  co_return fail(ErrorKind::corrupt, fmt::format("public {}: the bytes read back differ from those written", key));
}

Task<Result<void>> Publisher::copy_books(const Part& part, const ReadBook& read) {
  for (const PublicBook& book : part.shelf.books) {
    if (copied_.contains(book.hash)) continue;
    ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await read(book));
    if (bytes->size() != book.bytes)
      co_return fail(ErrorKind::corrupt,
                     fmt::format("the length of book {} does not match its shelf", book.hash.hex()));
    ZEF_CO_TRY(co_await copy(parts_.certified, book_key(book.hash), bytes));
    copied_.insert(book.hash);
    co_await next_turn(parts_.executor);
  }
  co_return Result<void>();
}

// Notes its books and tables in copied_.
Task<Result<Catalog>> Publisher::catalog_of(std::size_t group) {
  if (!newest_ || !newest_->head.catalogs[group])
    co_return Catalog{public_version, parts_.network.id, parts_.validator, static_cast<std::uint32_t>(group)};
  const std::string key = catalog_key(*newest_->head.catalogs[group]);
  ZEF_CO_TRY_ASSIGN(const auto& object, named(key, co_await parts_.certified.get(key)));
  if (!object) co_return fail(ErrorKind::corrupt, fmt::format("public {}: the object is missing", key));
  auto catalog = open_catalog(newest_->head, group, object->bytes);
  if (!catalog) co_return about(key, catalog.error());
  for (const Shelf& shelf : catalog->shelves) {
    for (const PublicBook& book : shelf.books) copied_.insert(book.hash);
    if (shelf.table) copied_.insert(shelf.table->hash);
  }
  co_return catalog;
}

// The head after the newest one, its catalogs being there; the newest one itself if nothing in it would change.
Task<Result<Head>> Publisher::next_head(const std::vector<Part>& parts, Published& published) {
  published.late.clear();
  Head next{.network = parts_.network.id, .validator = parts_.validator};
  next.catalogs.resize(ledger::group_count);
  if (newest_) next = newest_->head;
  std::map<std::size_t, Catalog> catalogs;  // a group may have several parts
  std::set<std::size_t> changed;
  for (const Part& part : parts) {
    if (!catalogs.contains(part.group)) {
      ZEF_CO_TRY_ASSIGN(auto& read, co_await catalog_of(part.group));
      catalogs.emplace(part.group, std::move(read));
    }
    Catalog& catalog = catalogs.at(part.group);
    const Catalog before = catalog;
    const auto late = put_shelf(catalog, part.shelf);
    const bool is_there = std::ranges::any_of(before.shelves, [&](const Shelf& shelf) {
      return shelf.seen == part.shelf.seen && shelf.books == part.shelf.books &&
             std::ranges::includes(part.shelf.shards, shelf.shards);
    });
    if (!is_there) published.late.insert(published.late.end(), late.begin(), late.end());
    if (catalog != before) changed.insert(part.group);
  }
  for (const std::size_t group : changed) {
    const Content bytes = store::content(codec::encode(catalogs.at(group)));
    const Hash hash = crypto::sha256(*bytes);
    ZEF_CO_TRY(co_await copy(parts_.certified, catalog_key(hash), bytes));
    next.catalogs[group] = hash;
    co_await next_turn(parts_.executor);
  }
  if (!newest_ || next != newest_->head) {
    next.number = newest_ ? newest_->head.number + 1 : 1;
    next.before = newest_ ? newest_->hash : Hash();
  }
  co_return next;
}

// The copy that readers begin with. It may lag, so nothing depends on whether this succeeds.
Task<Result<void>> Publisher::tell(Content head, std::uint64_t number) {
  const std::string key(newest_head_key);
  ZEF_CO_TRY_ASSIGN(const auto& old, named(key, co_await parts_.certified.get(key)));
  if (!old)
    ZEF_CO_TRY(named(key, co_await parts_.certified.put_if_absent(key, head)));
  else if (const auto known = open_head(parts_.network, old->bytes, parts_.validator); !known || known->number < number)
    ZEF_CO_TRY(named(key, co_await parts_.certified.put_if_match(key, head, old->tag)));
  co_return Result<void>();
}

// Certificates in the books are of these.
Task<Result<void>> Publisher::copy_epochs() {
  const std::vector<Adoption>& all = parts_.network.epochs->decisions();
  for (; epochs_copied_ < all.size(); ++epochs_copied_)
    ZEF_CO_TRY(co_await copy(parts_.certified, ledger::epoch_key(all[epochs_copied_].what.next.number),
                             store::content(codec::encode(all[epochs_copied_]))));
  co_return Result<void>();
}

Task<Result<Publisher::Published>> Publisher::publish(std::vector<Part> parts, ReadBook read) {
  ZEF_CO_TRY(co_await copy_epochs());
  ZEF_CO_TRY(co_await newest());
  std::set<std::size_t> groups;
  for (Part& part : parts) {
    if (groups.insert(part.group).second) ZEF_CO_TRY(co_await catalog_of(part.group));
    if (part.table) {
      part.shelf.table = {part.table->hash, part.table->index_bytes, part.table->bytes.size()};
      const Content bytes = store::content(std::move(part.table->bytes));
      // An unchanged table needs no upload, unless the bucket has lost it.
      bool present = copied_.contains(part.table->hash);
      if (const std::string key = table_key(part.table->hash); present) {
        ZEF_CO_TRY_ASSIGN(const auto& got, named(key, co_await parts_.states.get(key, store::Range{0, 1})));
        present = got.has_value();
      }
      if (!present) ZEF_CO_TRY(co_await copy(parts_.states, table_key(part.table->hash), bytes));
    }
    ZEF_CO_TRY(co_await copy_books(part, read));
  }
  Published published;
  for (int i = 0; i < races_max; ++i) {
    ZEF_CO_TRY(co_await newest());
    ZEF_CO_TRY_ASSIGN(auto& next, co_await next_head(parts, published));
    published.head = next.number;
    if (newest_ && newest_->head.number == next.number) co_return published;
    const std::string key = head_key(next.number);
    ZEF_CO_TRY_ASSIGN(const auto& signature, co_await from_callback<Result<Signature>>([&](auto done) {
                        parts_.key.request(signed_message(parts_.network.id, next), std::move(done));
                      }));
    const Content bytes = store::content(codec::encode(SignedHead{next, signature}));
    ZEF_CO_TRY_ASSIGN(const auto& put, named(key, co_await parts_.certified.put_if_absent(key, bytes)));
    if (std::holds_alternative<store::Exists>(put)) continue;
    newest_ = {std::move(next), crypto::sha256(*bytes)};
    ZEF_CO_TRY(co_await tell(bytes, published.head));
    co_return published;
  }
  co_return fail(ErrorKind::unavailable, "too many conflicts with other publishing workers: retry later");
}

}  // namespace zef::books
