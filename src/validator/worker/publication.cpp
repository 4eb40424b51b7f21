#include "worker/publication.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/objects.h"
#include "ledger/seal.h"

namespace zef::worker {

using namespace protocol;

namespace {

// For a validator of so many accounts. A little short, as tables are looked at only once in each `every`.
Duration table_period(Duration every, std::uint64_t accounts) {
  const auto periods = static_cast<int>(accounts <= 1'000'000 ? 1 : 24 * (1 + accounts / 70'000'000));
  return every * periods - every / 10;
}

}  // namespace

void Publication::start(ValidatorIndex validator) {
  validator_ = validator;
  running_ = static_cast<bool>(options_.open);
  if (running_) scope_.spawn(run());
}

Task<> Publication::flush(Duration limit) {
  if (!running_) co_return;
  flushed_.reset();
  flush_wanted_.set();
  if (!co_await flushed_.wait_for(limit))
    log::warning("worker", "timed out waiting for publication; the next owner of these shards will publish them");
}

Task<> Publication::run() {
  for (;;) {
    const bool flushing = co_await flush_wanted_.wait_for(options_.every);
    flush_wanted_.set();  // drops the waiter of a wait that timed out
    flush_wanted_.reset();
    const auto published = co_await publish();
    running_ = published || published.error().kind != ErrorKind::fenced;
    if (flushing || !running_) flushed_.set();
    if (!running_) co_return parts_.on_fenced(published.error());
    const bool was_failing = !std::exchange(failure_, published ? "" : published.error().message).empty();
    if (!published && !was_failing)
      log::warning("worker", "cannot publish the books, will retry: {}", published.error().message);
    if (published && was_failing) log::info("worker", "the public books are up to date again");
  }
}

// False: the validator publishes nothing.
Task<Result<bool>> Publication::open_stores() {
  ZEF_CO_TRY_ASSIGN(auto& urls, co_await ledger::read_public_urls(parts_.store));
  if (urls.certified.empty()) co_return false;
  if (publisher_ && urls == urls_) co_return true;
  publisher_.reset();
  ZEF_CO_TRY_ASSIGN(auto& certified, options_.open(urls.certified));
  ZEF_CO_TRY_ASSIGN(states_, options_.open(urls.states));
  certified_ = std::move(certified);
  urls_ = std::move(urls);
  published_ = {};
  publisher_ = std::make_unique<books::Publisher>(
      books::Publisher::Parts{parts_.executor, *certified_, *states_, parts_.network, validator_, parts_.key});
  co_return true;
}

Task<Result<void>> Publication::publish() {
  ZEF_CO_TRY_ASSIGN(const auto& wanted, co_await open_stores());
  if (!wanted) parts_.books.set_public(std::nullopt);
  if (!wanted || !parts_.books.writes_books()) co_return Result<void>{};
  Epochs epochs;
  parts_.shards.for_each([&](ShardId id, const OwnedShard& owned) { epochs[id] = owned.epoch; });
  ZEF_CO_TRY_ASSIGN(const auto& seen, co_await publisher_->newest());
  // Z2. If the head is still Active now, every successor will see this public head or a later one, and its shelves
  // will win over ours (books::put_shelf), however long this worker pauses from here on.
  if (!mutant("zombie_publishes")) ZEF_CO_TRY(co_await ledger::check_active(parts_.store, parts_.self));
  std::vector<books::Publisher::Part> parts;
  keys_.clear();
  cold_rows_built_ = 0;
  auto after = published_;
  for (std::size_t group = 0; group < ledger::group_count; ++group)
    ZEF_CO_TRY(co_await add_group(group, seen, epochs, after[group], parts));
  const std::size_t epochs_known = parts_.network.epochs->decisions().size();
  if (parts.empty() && (seen == 0 || epochs_known == epochs_published_)) {
    published_ = std::move(after);
    co_return Result<void>{};
  }
  const auto read = [this](const books::PublicBook& book) { return read_book(book); };
  ZEF_CO_TRY_ASSIGN(const auto& published, co_await publisher_->publish(std::move(parts), read));
  for (const ShardId shard : published.late) after[ledger::group_of(shard)] = {};
  published_ = std::move(after);
  epochs_published_ = epochs_known;
  std::set<Hash> known;
  for (const auto& [hash, key] : keys_) known.insert(hash);
  parts_.books.set_public(std::move(known));
  ++heads_;
  co_return Result<void>{};
}

// Accounts as they are now: what made them so will be in the next checkpoint.
Task<Publication::Rows> Publication::take_rows(std::size_t group) {
  Rows rows;
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const OwnedShard* owned = parts_.shards.find(ledger::shard_in(group, i));
    if (owned == nullptr) continue;
    rows.emplace(owned->shard.id(), owned->shard);
    co_await sleep_for(parts_.executor, Duration::zero());
  }
  co_return rows;
}

// A power of two, so that the shelves of a growing group only ever split.
std::size_t Publication::shelf_width(std::size_t group) const {
  std::uint64_t most = 1;
  for (std::size_t i = 0; i < ledger::group_size; ++i)
    if (const OwnedShard* owned = parts_.shards.find(ledger::shard_in(group, i)))
      most = std::max(most, owned->shard.account_count());
  return std::bit_floor(std::max<std::uint64_t>(options_.shelf_accounts_max / most, 1));
}

// One publication reads about one full shelf of cold rows, so that its books are not held up.
Task<Result<bool>> Publication::add_tables(std::size_t group, const Rows& rows,
                                           std::vector<books::Publisher::Part>& parts) {
  std::optional<books::Catalog> catalog;
  bool complete = true;
  for (books::Publisher::Part& part : parts) {
    ShelfView shelf;
    std::uint64_t count = 0;
    for (const ShardId shard : part.shelf.shards) count += shelf.emplace_back(&rows.at(shard))->count;
    if (has_cold_rows(shelf)) {
      complete = complete && cold_rows_built_ < options_.shelf_accounts_max / 2;
      if (!complete) continue;
      if (!catalog) {
        ZEF_CO_TRY_ASSIGN(catalog, co_await publisher_->catalog_of(group));
      }
      for (const books::Shelf& old : catalog->shelves)
        if (std::ranges::includes(old.shards, part.shelf.shards)) part.shelf.table = old.table;
      const Duration period = table_period(options_.tables_every, count * shard_count / shelf.size());
      ZEF_CO_TRY_ASSIGN(const bool current, co_await is_table_current(parts_.tables, shelf, part.shelf.table, period));
      if (current) continue;
      cold_rows_built_ += count;
    }
    // The scrubber reports damage, which must not stop the books.
    const books::TableTitle title{parts_.network.id, validator_, static_cast<std::uint32_t>(group)};
    ZEF_CO_TRY_ASSIGN(auto& table, co_await ledger::allowing_damage(build_public_table(parts_.tables, shelf, title)));
    if (table)
      part.table = std::move(*table);
    else
      cold_rows_built_ -= count;
  }
  co_return complete;
}

// Whether the parts differ from what was published last.
bool Publication::update(Published& last, const std::vector<books::Publisher::Part>& parts) {
  std::vector<books::Shelf> shelves;
  for (const books::Publisher::Part& part : parts) {
    books::Shelf& shelf = shelves.emplace_back(part.shelf);
    shelf.seen = 0;
    for (const books::Shelf& old : last.shelves)
      if (!shelf.table && std::ranges::includes(old.shards, shelf.shards))
        shelf.table = old.table;  // as books::put_shelf does
    if (part.table) shelf.table = {part.table->hash, part.table->index_bytes, part.table->bytes.size()};
    if (!shelf.table) last.table_made.reset();  // shelves were joined: the next round makes a table
  }
  return std::exchange(last.shelves, shelves) != shelves;
}

Task<Result<void>> Publication::add_group(std::size_t group, std::uint64_t seen, const Epochs& epochs, Published& last,
                                          std::vector<books::Publisher::Part>& parts) {
  const MonotonicTime now = parts_.executor.now();
  Epochs here_epochs;
  for (const auto& entry : epochs)
    if (ledger::group_of(entry.first) == group) here_epochs.insert(entry);
  if (here_epochs != last.epochs) last = {.epochs = std::move(here_epochs)};
  Rows rows;
  const bool with_table = !last.table_made || now - *last.table_made >= options_.tables_every;
  if (with_table) rows = co_await take_rows(group);
  ZEF_CO_TRY(co_await parts_.checkpoints.save(group));

  const std::size_t width = shelf_width(group);
  std::map<std::pair<std::size_t, std::vector<Hash>>, books::Publisher::Part>
      shelves;  // neighbours with the same books
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const ShardId shard = ledger::shard_in(group, i);
    ZEF_CO_TRY(co_await parts_.books.find_list(shard));
    const OwnedShard* owned = parts_.shards.find(shard);
    const auto here = epochs.find(shard);
    if (owned == nullptr || here == epochs.end() || here->second != owned->epoch) continue;
    if (with_table && !rows.contains(shard)) continue;
    if (!owned->history.empty()) continue;  // its past is on its way into books
    std::vector<Hash> hashes;
    for (const ledger::BookName& book : owned->books) {
      hashes.push_back(book.hash);
      keys_[book.hash] = ledger::book_key(group, book.worker, book.number);
    }
    auto [shelf, fresh] = shelves.try_emplace({i / width, std::move(hashes)});
    books::Shelf& its = shelf->second.shelf;
    its.shards.push_back(shard);
    if (!fresh) continue;
    shelf->second.group = group;
    its.seen = seen;
    for (const ledger::BookName& book : owned->books)
      its.books.push_back({book.hash, book.index_bytes, book.bytes, book.tier});
  }
  std::vector<books::Publisher::Part> own;
  for (auto& [key, part] : shelves) own.push_back(std::move(part));
  if (with_table && !own.empty()) {
    ZEF_CO_TRY_ASSIGN(const bool complete, co_await add_tables(group, rows, own));
    if (complete) last.table_made = now;
  }
  if (update(last, own)) std::ranges::move(own, std::back_inserter(parts));
  co_return Result<void>{};
}

Task<Result<store::Content>> Publication::read_book(books::PublicBook book) {
  const std::string key = keys_.at(book.hash);
  ZEF_CO_TRY_ASSIGN(auto& got, co_await ledger::get_object(parts_.store, key));
  if (!got)
    co_return fail(ErrorKind::unavailable,
                   key + ": removed by compaction; the next publication will use its replacement");
  co_return store::content(std::move(got->bytes));
}

}  // namespace zef::worker
