#include "books/publisher.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "crypto/sha256.h"
#include "ledger/objects/objects.h"
#include "store/errors.h"

namespace zef::books {
namespace {

using namespace protocol;
using store::Content;

constexpr std::size_t compared_per_iteration = 4U << 20;
constexpr std::size_t requests_in_flight = 16;
constexpr std::uint64_t parallel_file_bytes_max = 2U << 20;  // larger files are copied one at a time, to bound memory
constexpr int repairs_max = 3;
constexpr int races_max = 100;  // heads that others made first, in one call

Task<> next_iteration(Executor& executor) { co_await sleep_for(executor, Duration::zero()); }

std::unexpected<Error> about(std::string_view key, const Error& error) {
  return with_context(fmt::format("public {}", key), error);
}

// The outcome of a store call, with an error that names the key.
template <class T>
Result<T> named(std::string_view key, store::StoreResult<T> result) {
  if (!result) return about(key, store::to_error(std::move(result.error())));
  return std::move(*result);
}

std::set<std::size_t> groups_in(const std::vector<Publisher::Part>& parts) {
  std::set<std::size_t> groups;
  for (const Publisher::Part& part : parts) groups.insert(part.group);
  return groups;
}

using Upload = std::function<Task<Result<void>>()>;

Task<Result<void>> upload_all(Executor& executor, std::vector<Upload> uploads, std::size_t width) {
  co_return co_await ledger::run_until_error(executor, uploads.size(), width,
                                             [&](std::size_t i) { return uploads[i](); });
}

}  // namespace

const BookSet* book_set_with(const Catalog& catalog, ShardId shard) {
  for (const BookSet& book_set : catalog.book_sets)
    if (std::ranges::binary_search(book_set.shards, shard)) return &book_set;
  return nullptr;
}

bool is_listed(const Catalog& catalog, const BookSet& book_set, ShardId shard) {
  const BookSet* listed = book_set_with(catalog, shard);
  return listed != nullptr && listed->books == book_set.books && (!book_set.table || listed->table == book_set.table);
}

std::vector<ShardId> put_book_set(Catalog& catalog, BookSet book_set) {
  std::vector<ShardId> late;
  std::vector<BookSet> pieces;  // one per table
  for (const ShardId shard : book_set.shards) {
    const BookSet* old = book_set_with(catalog, shard);
    if (old != nullptr && old->seen >= book_set.seen) {
      late.push_back(shard);
      continue;
    }
    const auto table = book_set.table || old == nullptr ? book_set.table : old->table;
    auto piece = std::ranges::find(pieces, table, &BookSet::table);
    if (piece == pieces.end()) piece = pieces.insert(piece, BookSet{{}, book_set.seen, book_set.books, table});
    piece->shards.push_back(shard);
    for (BookSet& other : catalog.book_sets) std::erase(other.shards, shard);
  }
  std::erase_if(catalog.book_sets, [](const BookSet& old) { return old.shards.empty(); });
  std::ranges::move(pieces, std::back_inserter(catalog.book_sets));
  std::ranges::sort(catalog.book_sets, {}, [](const BookSet& it) { return it.shards.front(); });
  return late;
}

// A newcomer's key is in no epoch yet, but its workers must build on each other's heads.
Result<Head> Publisher::open_own_head(ByteView bytes) const {
  const auto own = codec::decode<SignedHead>(bytes);
  if (own && own->head.version == public_version && own->head.network == parts_.network.id &&
      own->head.validator == parts_.validator && is_signed_by(parts_.key.public_key(), *own))
    return own->head;
  return open_head(parts_.network, bytes, parts_.validator);
}

Task<Result<std::uint64_t>> Publisher::newest() {
  std::string key(newest_head_key);
  if (!newest_) {
    ZEF_CO_TRY_ASSIGN(const auto& hint, named(key, co_await parts_.certified.get(key)));
    if (hint) {
      auto head = open_own_head(hint->bytes);
      if (!head && head.error().kind != ErrorKind::corrupt) co_return about(key, head.error());
      if (head)
        newest_ = {std::move(*head), crypto::sha256(hint->bytes),
                   store::content(hint->bytes)};  // else all are read again
    }
  }
  for (;;) {
    const std::uint64_t number = newest_ ? newest_->head.number + 1 : 1;
    key = head_key(number);
    ZEF_CO_TRY_ASSIGN(const auto& object, named(key, co_await parts_.certified.get(key)));
    if (!object) co_return number - 1;
    auto head = open_own_head(object->bytes);
    if (!head) co_return about(key, head.error());
    if (head->number != number || (newest_ && head->before != newest_->hash))
      co_return fail(ErrorKind::corrupt, fmt::format("public {}: does not follow the previous public head", key));
    newest_ = {std::move(*head), crypto::sha256(object->bytes), store::content(object->bytes)};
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
  for (std::size_t at = 0; same && at < found.size(); at += compared_per_iteration) {
    const std::size_t length = std::min(compared_per_iteration, found.size() - at);
    same = std::ranges::equal(ByteView(found).subspan(at, length), ByteView(*bytes).subspan(at, length));
    if (length == compared_per_iteration) co_await next_iteration(parts_.executor);
  }
  if (same) co_return true;
  ZEF_CO_TRY(named(key, co_await store.put_if_match(key, bytes, object->tag)));
  co_return false;
}

// Writes the object, replaces different bytes under its key, and verifies it by reading it back.
Task<Result<void>> Publisher::copy(store::ObjectStore& store, std::string key, Content bytes) {
  for (int i = 0; i < repairs_max; ++i) {
    ZEF_CO_TRY(named(key, co_await store.put_if_absent(key, bytes)));
    ZEF_CO_TRY_ASSIGN(const auto& same, co_await is_same(store, key, bytes));
    if (same) co_return Result<void>();
  }
  co_return fail(ErrorKind::corrupt, fmt::format("public {}: the bytes read back differ from those written", key));
}

Task<Result<void>> Publisher::copy_book(PublicBook book, const ReadBook& read) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await read(book));
  if (bytes->size() != book.bytes)
    co_return fail(ErrorKind::corrupt,
                   fmt::format("the length of book {} does not match its book set", book.hash.hex()));
  ZEF_CO_TRY(co_await copy(parts_.certified, book_key(book.hash), bytes));
  copied_.insert(book.hash);
  co_await next_iteration(parts_.executor);
  co_return Result<void>();
}

Task<Result<bool>> Publisher::has_table(Hash table) {
  const std::string key = table_key(table);
  ZEF_CO_TRY_ASSIGN(const auto& got, named(key, co_await parts_.states.get(key, store::Range{0, 1})));
  co_return got.has_value();
}

Task<Result<std::set<Hash>>> Publisher::missing_tables(std::set<Hash> tables) {
  const std::vector<Hash> all(tables.begin(), tables.end());
  const auto probe = [&](std::size_t i) { return has_table(all[i]); };
  ZEF_CO_TRY_ASSIGN(const auto& present,
                    co_await ledger::gather<bool>(parts_.executor, all.size(), requests_in_flight, probe));
  for (std::size_t i = 0; i < all.size(); ++i)
    if (present[i]) tables.erase(all[i]);
  co_return tables;
}

// An unchanged table needs no upload, unless the bucket has lost it.
Task<Result<void>> Publisher::copy_table(WrittenTable& table) {
  const Content bytes = store::content(std::move(table.bytes));
  if (copied_.contains(table.hash)) {
    ZEF_CO_TRY_ASSIGN(const bool present, co_await has_table(table.hash));
    if (present) co_return Result<void>();
  }
  co_return co_await copy(parts_.states, table_key(table.hash), bytes);
}

Task<Result<void>> Publisher::copy_files(std::vector<Part>& parts, const ReadBook& read) {
  std::vector<Upload> small, large;
  std::set<Hash> planned;
  const auto plan = [&](const Hash& hash, std::uint64_t bytes, Upload upload) {
    if (planned.insert(hash).second) (bytes > parallel_file_bytes_max ? large : small).push_back(std::move(upload));
  };
  for (Part& part : parts) {
    for (const PublicBook& book : part.book_set.books)
      if (!copied_.contains(book.hash)) plan(book.hash, book.bytes, [&] { return copy_book(book, read); });
    if (!part.table) continue;
    part.book_set.table = {part.table->hash, part.table->index_bytes, part.table->bytes.size()};
    plan(part.table->hash, part.table->bytes.size(), [&] { return copy_table(*part.table); });
  }
  ZEF_CO_TRY(co_await upload_all(parts_.executor, std::move(small), requests_in_flight));
  co_return co_await upload_all(parts_.executor, std::move(large), 1);
}

void Publisher::remember(const Hash& hash, const Catalog& catalog) {
  catalogs_[catalog.group] = {hash, catalog};
  for (const BookSet& book_set : catalog.book_sets) {
    for (const PublicBook& book : book_set.books) copied_.insert(book.hash);
    if (book_set.table) copied_.insert(book_set.table->hash);
  }
}

Task<Result<Catalog>> Publisher::catalog_of(std::size_t group) {
  if (!newest_ || !newest_->head.catalogs[group])
    co_return Catalog{public_version, parts_.network.id, parts_.validator, static_cast<std::uint32_t>(group)};
  const Hash hash = *newest_->head.catalogs[group];
  if (const auto known = catalogs_.find(group); known != catalogs_.end() && known->second.first == hash)
    co_return known->second.second;
  const std::string key = catalog_key(hash);
  ZEF_CO_TRY_ASSIGN(const auto& object, named(key, co_await parts_.certified.get(key)));
  if (!object) co_return fail(ErrorKind::corrupt, fmt::format("public {}: the object is missing", key));
  auto catalog = open_catalog(newest_->head, group, object->bytes);
  if (!catalog) co_return about(key, catalog.error());
  remember(hash, *catalog);
  co_return catalog;
}

Task<Result<Publisher::Catalogs>> Publisher::catalogs_of(std::set<std::size_t> groups) {
  const std::vector<std::size_t> all(groups.begin(), groups.end());
  const auto read = [&](std::size_t i) { return catalog_of(all[i]); };
  ZEF_CO_TRY_ASSIGN(auto& found,
                    co_await ledger::gather<Catalog>(parts_.executor, all.size(), requests_in_flight, read));
  Catalogs catalogs;
  for (std::size_t i = 0; i < all.size(); ++i) catalogs[all[i]] = std::move(found[i]);
  co_return catalogs;
}

Task<Result<void>> Publisher::write_catalog(const Catalog& catalog, Head& next) {
  const Content bytes = store::content(codec::encode(catalog));
  const Hash hash = crypto::sha256(*bytes);
  ZEF_CO_TRY(co_await copy(parts_.certified, catalog_key(hash), bytes));
  next.catalogs[catalog.group] = hash;
  remember(hash, catalog);
  co_return Result<void>();
}

// The head after the newest one, its catalogs being there; the newest one itself if nothing in it would change.
Task<Result<Head>> Publisher::next_head(const std::vector<Part>& parts, Published& published) {
  published.late.clear();
  Head next{.network = parts_.network.id, .validator = parts_.validator};
  next.catalogs.resize(ledger::group_count);
  if (newest_) next = newest_->head;
  ZEF_CO_TRY_ASSIGN(const Catalogs& before, co_await catalogs_of(groups_in(parts)));
  Catalogs after = before;
  for (const Part& part : parts)
    for (const ShardId shard : put_book_set(after.at(part.group), part.book_set))
      if (!is_listed(after.at(part.group), part.book_set, shard)) published.late.push_back(shard);
  std::vector<Upload> uploads;
  for (const auto& [group, catalog] : after)
    if (catalog != before.at(group)) uploads.emplace_back([&] { return write_catalog(catalog, next); });
  ZEF_CO_TRY(co_await upload_all(parts_.executor, std::move(uploads), requests_in_flight));
  if (!newest_ || next != newest_->head) {
    next.number = newest_ ? newest_->head.number + 1 : 1;
    next.before = newest_ ? newest_->hash : Hash();
  }
  co_return next;
}

// Afterwards the newest head is not behind the private record, which is returned.
Task<Result<LastHead>> Publisher::find_head_to_continue() {
  LastHead last;
  if (parts_.own != nullptr) ZEF_CO_TRY_SET(last, co_await read_last_head(*parts_.own));
  const std::string key = head_key(last.number());
  bool differs = false;  // the bucket lacks the recorded head, or has other bytes in its place
  if (last.head) {
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await ledger::get_object(parts_.certified, key));
    differs = !found || found->bytes != codec::encode(*last.head);
    if (differs) ZEF_CO_TRY(co_await check_bucket_continues(parts_.certified, *last.head));
  }
  ZEF_CO_TRY_ASSIGN(std::uint64_t number, co_await newest());
  if (last.head && number + 1 == last.number()) {  // its worker has not got that far
    ZEF_CO_TRY(named(key, co_await parts_.certified.put_if_absent(key, ledger::encode_object(*last.head))));
    ZEF_CO_TRY_SET(number, co_await newest());
    newest_head_current_ = false;
  } else if (differs && number == last.number()) {  // lost or damaged, and the next head replaces its last copies
    ZEF_CO_TRY(co_await copy(parts_.certified, key, newest_->bytes));
  }
  if (number >= last.number()) co_return last;
  newest_.reset();  // a repaired `head` may lead past the gap
  co_return fail(ErrorKind::corrupt, fmt::format("public {}: the object is missing", head_key(number + 1)));
}

// The copy that readers begin with. It may lag, so nothing depends on whether this succeeds.
Task<Result<void>> Publisher::update_newest_head() {
  newest_head_current_ = false;
  const Content head = newest_->bytes;
  const std::string key(newest_head_key);
  ZEF_CO_TRY_ASSIGN(const auto& old, named(key, co_await parts_.certified.get(key)));
  if (!old)
    ZEF_CO_TRY(named(key, co_await parts_.certified.put_if_absent(key, head)));
  else if (const auto known = open_own_head(old->bytes); !known || known->number < newest_->head.number)
    ZEF_CO_TRY(named(key, co_await parts_.certified.put_if_match(key, head, old->tag)));
  newest_head_current_ = true;
  co_return Result<void>();
}

// Reads first, as an earlier worker has usually copied the epoch.
Task<Result<void>> Publisher::copy_epoch(std::size_t index) {
  const Adoption& adoption = parts_.network.epochs->decisions()[index];
  const std::string key = ledger::epoch_key(adoption.what.next.number);
  const Content bytes = store::content(codec::encode(adoption));
  ZEF_CO_TRY_ASSIGN(const bool same, co_await is_same(parts_.certified, key, bytes));
  if (same) co_return Result<void>();
  co_return co_await copy(parts_.certified, key, bytes);
}

// Certificates in the books are of these.
Task<Result<void>> Publisher::copy_epochs() {
  const std::size_t count = parts_.network.epochs->decisions().size();
  std::vector<Upload> uploads;
  for (std::size_t i = epochs_copied_; i < count; ++i) uploads.emplace_back([this, i] { return copy_epoch(i); });
  ZEF_CO_TRY(co_await upload_all(parts_.executor, std::move(uploads), requests_in_flight));
  epochs_copied_ = count;
  co_return Result<void>();
}

Task<Result<void>> Publisher::refresh() {
  if (!newest_) co_return Result<void>();
  if (parts_.own != nullptr && noted_ < newest_->head.number) {
    const SignedHead head = codec::decode<SignedHead>(*newest_->bytes).value();
    if (is_signed_by(parts_.key.public_key(), head)) ZEF_CO_TRY(co_await note_public_head(*parts_.own, head));
    noted_ = head.head.number;
  }
  if (!newest_head_current_) ZEF_CO_TRY(co_await update_newest_head());
  co_return co_await copy_epochs();
}

Task<Result<Publisher::Published>> Publisher::publish(std::vector<Part> parts, ReadBook read) {
  // A bucket may keep its heads and lose their files. Reading these catalogs again shows that before a head is signed.
  for (const Part& part : parts) catalogs_.erase(part.group);
  if (!newest_) ZEF_CO_TRY(co_await find_head_to_continue());
  ZEF_CO_TRY(co_await copy_epochs());
  ZEF_CO_TRY(co_await catalogs_of(groups_in(parts)));  // their files need no copy
  ZEF_CO_TRY(co_await copy_files(parts, read));
  Published published;
  for (int i = 0; i < races_max; ++i) {
    ZEF_CO_TRY_ASSIGN(const LastHead& last, co_await find_head_to_continue());
    ZEF_CO_TRY_ASSIGN(auto& next, co_await next_head(parts, published));
    published.head = next.number;
    if (newest_ && newest_->head.number == next.number) co_return published;
    const std::string key = head_key(next.number);
    ZEF_CO_TRY_ASSIGN(const auto& signature, co_await from_callback<Result<Signature>>([&](auto done) {
                        parts_.key.request(signed_message(parts_.network.id, next), std::move(done));
                      }));
    if (parts_.own != nullptr) {
      ZEF_CO_TRY_ASSIGN(const bool is_first, co_await replace_last_head(*parts_.own, last, {next, signature}));
      if (!is_first) continue;
      noted_ = next.number;
    }
    const Content bytes = store::content(codec::encode(SignedHead{next, signature}));
    ZEF_CO_TRY_ASSIGN(const auto& put, named(key, co_await parts_.certified.put_if_absent(key, bytes)));
    if (std::holds_alternative<store::Exists>(put)) continue;
    newest_ = {std::move(next), crypto::sha256(*bytes), bytes};
    ZEF_CO_TRY(co_await update_newest_head());
    co_return published;
  }
  co_return fail(ErrorKind::unavailable, "too many conflicts with other publishing workers: retry later");
}

}  // namespace zef::books
