#include "worker/publication/publication.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "worker/upkeep/scrub.h"

namespace zef::worker {

using namespace protocol;

namespace {

constexpr Duration first_round_delay = std::chrono::milliseconds(500);  // the first responses go first
constexpr Duration cold_round_time = std::chrono::seconds(1);           // a follow-up round begins no cold table later
constexpr int rounds_in_a_row_max = 20;
constexpr std::size_t groups_flushed_at_a_time = 4;
// A backlog gets a head after this much, so that short activations make progress.
constexpr std::size_t backlog_step_files = 64;
constexpr std::uint64_t backlog_step_bytes = 32U << 20;

// The table that the catalog lists for all of these shards.
std::optional<books::PublicTable> common_table(const books::Catalog& catalog, const std::vector<ShardId>& shards) {
  std::optional<books::PublicTable> table;
  for (const ShardId shard : shards) {
    const books::BookSet* book_set = books::book_set_with(catalog, shard);
    if (book_set == nullptr || !book_set->table || (table && table != book_set->table)) return std::nullopt;
    table = book_set->table;
  }
  return table;
}

std::set<Hash> books_listed_in(const books::Publisher::Catalogs& catalogs) {
  std::set<Hash> hashes;
  for (const auto& [group, catalog] : catalogs)
    for (const books::BookSet& book_set : catalog.book_sets)
      for (const books::PublicBook& book : book_set.books) hashes.insert(book.hash);
  return hashes;
}

// The period of tables for a validator with this many accounts. It is a little short, because tables are checked only
// once in each `every`.
Duration table_period(Duration every, std::uint64_t accounts) {
  const auto periods = static_cast<int>(accounts <= 1'000'000 ? 1 : 24 * (1 + accounts / 70'000'000));
  return every * periods - every / 10;
}

}  // namespace

void Publication::start(ValidatorIndex validator) {
  ZEF_CHECK(!running_);  // two tasks would race for the next head
  validator_ = validator;
  started_ = parts_.executor.now();
  inherited_end_ = std::max<ledger::RecordNumber>(parts_.log.appended(), 1);  // replayed entries have number 0
  running_ = static_cast<bool>(options_.open);
  if (running_) scope_.spawn(run());
}

Task<> Publication::flush(Duration limit) {
  if (!running_) co_return;
  flushed_.reset();
  flush_wanted_.set();
  const std::uint64_t heads = heads_;
  if (co_await flushed_.wait_for(limit)) co_return;
  log::warning("worker", "timed out waiting for publication; the next owner of these shards will publish them");
  if (heads_ == heads && failure().empty())
    failure_ = fmt::format("it made no progress for {} s", limit / std::chrono::seconds(1));
}

std::string Publication::failure() const {
  const std::string outage = failure_.empty() && options_.known_outage ? options_.known_outage() : "";
  return outage.empty() ? failure_ : "a public bucket is failing: " + outage;
}

Task<> Publication::run() {
  for (Occasion occasion = Occasion::start;; occasion = Occasion::period) {
    const bool flushing =
        co_await flush_wanted_.wait_for(occasion == Occasion::start ? first_round_delay : options_.every);
    flush_wanted_.set();  // drops the waiter of a wait that timed out
    flush_wanted_.reset();
    const auto published = co_await publish(flushing ? Occasion::flush : occasion);
    running_ = published || published.error().kind != ErrorKind::fenced;
    // A flush that was requested meanwhile needs a newer state than this one.
    if ((flushing && !flush_wanted_.is_set()) || !running_) flushed_.set();
    if (!running_) co_return parts_.on_fenced(published.error());
    const bool was_failing = !std::exchange(failure_, published ? "" : published.error().message).empty();
    if (!published && !was_failing)
      log::warning("worker", "cannot publish the books, will retry: {}", published.error().message);
    if (published && was_failing) log::info("worker", "the public books are up to date again");
  }
}

// Returns false if the validator does not publish.
Task<Result<bool>> Publication::open_stores() {
  ZEF_CO_TRY_ASSIGN(auto& urls, co_await ledger::read_public_urls(parts_.store));
  if (urls.certified.empty()) co_return false;
  if (publisher_ && urls == urls_) co_return true;
  publisher_.reset();
  ZEF_CO_TRY_ASSIGN(auto& certified, options_.open(urls.certified));
  ZEF_CO_TRY_SET(states_, options_.open(urls.states));
  certified_ = std::move(certified);
  urls_ = std::move(urls);
  tables_ = {};
  lost_tables_.reset();
  caught_up_ = false;
  publisher_ = std::make_unique<books::Publisher>(books::Publisher::Parts{
      parts_.executor, *certified_, *states_, parts_.network, validator_, parts_.key, &parts_.store});
  co_return true;
}

Task<Result<void>> Publication::publish(Occasion occasion) {
  ZEF_CO_TRY_ASSIGN(const auto& wanted, co_await open_stores());
  if (!wanted) {
    parts_.books.set_public(std::nullopt);
    co_return Result<void>{};
  }
  const bool flushing = occasion == Occasion::flush;
  for (int i = 0; i < rounds_in_a_row_max; ++i) {
    Round round{.occasion = occasion};
    ZEF_CO_TRY(co_await publish_round(round));
    if (round.late) continue;  // the next round has a higher `seen`
    const bool continues = flushing ? round.tables_deferred : round.tables_missing && occasion != Occasion::start;
    if (!continues || flush_wanted_.is_set()) break;
    occasion = Occasion::cold_tables;
  }
  co_return Result<void>{};
}

Task<Result<void>> Publication::publish_round(Round& round) {
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) { round.epochs[id] = owned.epoch; });
  ZEF_CO_TRY_SET(round.seen, co_await publisher_->newest());
  // Z2. If the head is still Active now, every successor will see this public head or a later one, and its book sets
  // will win over ours (books::put_book_set), however long this worker pauses from here on.
  if (!mutant("zombie_publishes"))
    ZEF_CO_TRY(co_await ledger::check_active(parts_.store, parts_.self, &parts_.executor));
  ZEF_CO_TRY(co_await read_catalogs(round));
  ZEF_CO_TRY_ASSIGN(const bool news, co_await has_news(round));
  if (news) {
    round.began = parts_.executor.now();
    const std::size_t width = round.occasion == Occasion::period ? 1 : groups_flushed_at_a_time;
    const auto capture = [&](std::size_t group) { return changed_book_sets(round, group); };
    ZEF_CO_TRY_ASSIGN(auto& groups,
                      co_await ledger::gather<BookSets>(parts_.executor, ledger::group_count, width, capture));
    ZEF_CO_TRY(co_await write_heads(round, std::move(groups)));
    if (round.occasion != Occasion::start)
      for (const std::size_t group : round.tables_made) tables_[group].made = round.began;
  }
  std::set<Hash> known = books_listed_in(round.catalogs);
  for (const auto& [hash, key] : round.keys) known.insert(hash);
  if (std::exchange(books_in_doubt_, false)) co_await restore_lost_books(known);
  if (round.occasion != Occasion::start) parts_.books.set_public(std::move(known));
  caught_up_ = true;
  co_return co_await publisher_->refresh();
}

Task<Result<void>> Publication::read_catalogs(Round& round) {
  std::set<std::size_t> groups;
  for (const auto& [shard, epoch] : round.epochs) groups.insert(ledger::group_of(shard));
  ZEF_CO_TRY_SET(round.catalogs, co_await publisher_->catalogs_of(std::move(groups)));
  if (!lost_tables_) {
    std::set<Hash> listed;
    for (const auto& [shard, epoch] : round.epochs)
      if (const auto table = common_table(round.catalogs.at(ledger::group_of(shard)), {shard}))
        listed.insert(table->hash);
    ZEF_CO_TRY_SET(lost_tables_, co_await publisher_->missing_tables(std::move(listed)));
  }
  for (auto& [group, catalog] : round.catalogs)
    for (books::BookSet& book_set : catalog.book_sets)
      if (book_set.table && lost_tables_->contains(book_set.table->hash)) book_set.table.reset();
  co_return Result<void>{};
}

// Null unless the shard has been here since the round began.
const ServedShard* Publication::publishable(const Round& round, ShardId shard) const {
  const auto here = round.epochs.find(shard);
  return here != round.epochs.end() ? parts_.shards.find(shard, here->second) : nullptr;
}

// Whether the catalogs lack history or a table, or the period of tables has passed. Saves nothing.
Task<Result<bool>> Publication::has_news(const Round& round) {
  if (round.occasion == Occasion::cold_tables) co_return true;
  for (const auto& [shard, epoch] : round.epochs) {
    ZEF_CO_TRY(co_await parts_.books.find_list(shard));
    const ServedShard* owned = publishable(round, shard);
    if (owned == nullptr) continue;
    const std::size_t group = ledger::group_of(shard);
    const books::BookSet* book_set = books::book_set_with(round.catalogs.at(group), shard);
    const bool saved =
        round.occasion == Occasion::start ? owned->journal.segments(inherited_end_).empty() : owned->journal.empty();
    if (!saved || book_set == nullptr || !book_set->table ||
        !std::ranges::equal(book_set->books, owned->books, {}, &books::PublicBook::hash, &ledger::BookName::hash) ||
        parts_.executor.now() - tables_[group].made.value_or(started_) >= options_.tables_every)
      co_return true;
  }
  co_return false;
}

// New tables also join the book sets of shards that have come from different workers.
bool Publication::needs_tables(const Round& round, std::size_t group) {
  const Epochs here(round.epochs.lower_bound(ledger::shard_in(group, 0)),
                    round.epochs.upper_bound(ledger::shard_in(group, ledger::group_size - 1)));
  GroupTables& last = tables_[group];
  if (here != last.epochs) last = {.epochs = here};
  for (const auto& [shard, epoch] : here)
    if (publishable(round, shard) != nullptr && !common_table(round.catalogs.at(group), {shard})) return true;
  return !last.made || round.began - *last.made >= options_.tables_every;
}

// Copies the accounts as they are now. The next checkpoint contains the records that led to this state.
Task<Publication::Rows> Publication::take_rows(std::size_t group) {
  Rows rows;
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const ServedShard* owned = parts_.shards.find(ledger::shard_in(group, i));
    if (owned == nullptr) continue;
    rows.emplace(owned->shard.id(), owned->shard);
    co_await sleep_for(parts_.executor, Duration::zero());
  }
  co_return rows;
}

// A power of two, so that the book sets of a growing group only ever split.
std::size_t Publication::book_set_width(std::size_t group) const {
  std::uint64_t most = 1;
  for (std::size_t i = 0; i < ledger::group_size; ++i)
    if (const ServedShard* owned = parts_.shards.find(ledger::shard_in(group, i)))
      most = std::max(most, owned->shard.account_count());
  return std::bit_floor(std::max<std::uint64_t>(options_.book_set_accounts_max / most, 1));
}

// One round reads about one full book set of cold rows, so that its books are not held up.
bool Publication::may_build_cold_table(const Round& round) const {
  if (round.cold_rows_built >= options_.book_set_accounts_max / 2 || flush_wanted_.is_set()) return false;
  if (round.occasion != Occasion::cold_tables) return round.occasion == Occasion::period;
  return round.cold_rows_built == 0 || parts_.executor.now() - round.began < cold_round_time;
}

// A book set that keeps its table must not name it: a predecessor may still publish a newer table, and naming the older
// one would take rows backwards. books::put_book_set takes the table from the head that ours follows.
Task<Result<void>> Publication::add_tables(Round& round, std::size_t group, const Rows& rows, BookSets& parts) {
  for (books::Publisher::Part& part : parts) {
    BookSetView book_set;
    std::uint64_t count = 0;
    for (const ShardId shard : part.book_set.shards) count += book_set.emplace_back(&rows.at(shard))->count;
    if (has_cold_rows(book_set)) {
      const auto listed = common_table(round.catalogs.at(group), part.book_set.shards);
      const Duration period = table_period(options_.tables_every, count * shard_count / book_set.size());
      ZEF_CO_TRY_ASSIGN(const bool current, co_await is_table_current(parts_.tables, book_set, listed, period));
      if (current) continue;
      if (!may_build_cold_table(round)) {
        round.tables_deferred = true;
        round.tables_missing |= std::ranges::any_of(
            part.book_set.shards, [&](ShardId shard) { return !common_table(round.catalogs.at(group), {shard}); });
        round.tables_made.erase(group);
        continue;
      }
      round.cold_rows_built += count;
    }
    // The scrubber reports damage, which must not stop the books.
    const books::TableTitle title{parts_.network.id, validator_, static_cast<std::uint32_t>(group)};
    ZEF_CO_TRY_ASSIGN(auto& table,
                      co_await ledger::allowing_damage(build_public_table(parts_.tables, book_set, title)));
    if (!table) {
      round.cold_rows_built -= count;
      continue;
    }
    part.book_set.table = {table->hash, table->index_bytes, table->bytes.size()};
    part.table = std::move(*table);
  }
  co_return Result<void>{};
}

Task<Result<Publication::BookSets>> Publication::changed_book_sets(Round& round, std::size_t group) {
  if (!round.catalogs.contains(group)) co_return BookSets();
  const bool with_tables = needs_tables(round, group);
  const bool only_tables = round.occasion == Occasion::cold_tables;
  if (only_tables && !with_tables) co_return BookSets();
  Rows rows;
  if (with_tables) rows = co_await take_rows(group);
  const ledger::RecordNumber captured = parts_.log.appended();
  ZEF_CO_TRY(co_await parts_.checkpoints.save(group));

  const std::size_t width = book_set_width(group);
  std::map<std::pair<std::size_t, std::vector<Hash>>, books::BookSet> book_sets;  // neighbours with the same books
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const ShardId shard = ledger::shard_in(group, i);
    ZEF_CO_TRY(co_await parts_.books.find_list(shard));
    const ServedShard* owned = publishable(round, shard);
    if (owned == nullptr || (with_tables && !rows.contains(shard))) continue;
    // A save skips a shard that the map has given to a successor. Its books then end before its rows.
    if (!owned->journal.segments(captured).empty()) continue;
    std::vector<Hash> hashes;
    for (const ledger::BookName& book : owned->books) hashes.push_back(book.hash);
    books::BookSet& book_set = book_sets[{i / width, std::move(hashes)}];
    book_set.shards.push_back(shard);
    if (book_set.shards.size() > 1) continue;
    book_set.seen = round.seen;
    for (const ledger::BookName& book : owned->books) {
      book_set.books.push_back({book.hash, book.index_bytes, book.bytes, book.tier});
      round.keys[book.hash] = ledger::book_key(group, book.worker, book.number);
    }
  }
  BookSets parts;
  for (auto& [key, book_set] : book_sets) parts.push_back({group, std::move(book_set)});
  if (with_tables && !parts.empty()) {
    round.tables_made.insert(group);
    ZEF_CO_TRY(co_await add_tables(round, group, rows, parts));
  }
  std::erase_if(parts, [&](const books::Publisher::Part& part) {
    const auto listed = [&](ShardId shard) { return books::is_listed(round.catalogs.at(group), part.book_set, shard); };
    return (only_tables && !part.table) || std::ranges::all_of(part.book_set.shards, listed);
  });
  co_return parts;
}

Task<Result<void>> Publication::write_heads(Round& round, std::vector<BookSets> groups) {
  std::set<Hash> known = books_listed_in(round.catalogs);
  BookSets step;
  std::uint64_t files = 0, bytes = 0;
  for (BookSets& group : groups) {
    for (books::Publisher::Part& part : group) {
      for (const books::PublicBook& book : part.book_set.books) {
        if (!known.insert(book.hash).second) continue;
        ++files;
        bytes += book.bytes;
      }
      if (part.table) bytes += part.table->bytes.size();
      step.push_back(std::move(part));
      if (caught_up_ || (files < backlog_step_files && bytes < backlog_step_bytes)) continue;
      ZEF_CO_TRY(co_await write_head(round, std::exchange(step, {})));
      files = bytes = 0;
    }
  }
  co_return co_await write_head(round, std::move(step));
}

Task<Result<void>> Publication::write_head(Round& round, BookSets parts) {
  if (parts.empty()) co_return Result<void>{};
  ZEF_CHECK(lost_tables_);  // read_catalogs() comes first
  for (const books::Publisher::Part& part : parts) {
    ZEF_CHECK(part.book_set.seen == round.seen);  // Z2: a later head may be a successor's
    ZEF_COSTLY_CHECK(std::ranges::is_sorted(part.book_set.shards));
  }
  std::set<Hash> still_lost = *lost_tables_;
  for (const books::Publisher::Part& part : parts)
    if (part.table) still_lost.erase(part.table->hash);
  const auto read = [&](const books::PublicBook& book) { return read_book(round.keys.at(book.hash), book.hash); };
  ZEF_CO_TRY_ASSIGN(const auto& published, co_await publisher_->publish(std::move(parts), read));
  lost_tables_ = std::move(still_lost);
  for (const ShardId shard : published.late) {
    round.tables_made.erase(ledger::group_of(shard));
    round.late |= publishable(round, shard) != nullptr;
  }
  ++heads_;
  co_return Result<void>{};
}

Task<Result<std::optional<Bytes>>> Publication::public_copy(Hash book) {
  ZEF_CO_TRY_ASSIGN(const auto& urls, co_await ledger::read_public_urls(parts_.store));
  if (urls.certified.empty() || !options_.open) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const auto& certified, options_.open(urls.certified));
  ZEF_CO_TRY_ASSIGN(auto& got, co_await ledger::get_object(*certified, books::book_key(book)));
  co_return got ? std::optional(std::move(got->bytes)) : std::nullopt;
}

// A book that cannot be restored holds up neither the others nor the publication.
Task<> Publication::restore_lost_books(const std::set<Hash>& published) {
  std::map<Hash, std::string> keys;
  parts_.shards.for_each([&](ShardId id, const ServedShard& owned) {
    for (const ledger::BookName& book : owned.books)
      if (published.contains(book.hash))
        keys[book.hash] = ledger::book_key(ledger::group_of(id), book.worker, book.number);
  });
  for (const auto& [hash, key] : keys) {
    const auto restored = co_await restore_if_lost(key, hash);
    if (restored) continue;
    log::warning("worker", "cannot check the public books, will retry: {}", restored.error().message);
    books_in_doubt_ = true;
    break;
  }
}

// `key`: of the book in the private store. Errors: those of the public bucket.
Task<Result<void>> Publication::restore_if_lost(std::string key, Hash hash) {
  const std::string public_key = books::book_key(hash);
  auto got = co_await certified_->get(public_key, store::Range{0, 1});
  if (!got) co_return ledger::store_error(public_key, std::move(got.error()));
  if (*got) co_return Result<void>{};
  const auto bytes = co_await read_book(std::move(key), hash);
  if (!bytes) {
    log::error("worker", "public {} was lost, and cannot be uploaded again: {}", public_key, bytes.error().message);
    co_return Result<void>{};
  }
  ZEF_CO_TRY(co_await ledger::create_object(*certified_, public_key, *bytes));
  log::warning("worker", "public {} was lost, and has been uploaded again", public_key);
  co_return Result<void>{};
}

// A damaged book would stay public permanently.
Task<Result<store::Content>> Publication::read_book(std::string key, Hash hash) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await ledger::get_object(parts_.store, key));
  if (!got)
    co_return fail(ErrorKind::unavailable,
                   key + ": removed by compaction; the next publication will use its replacement");
  const auto intact = co_await verify_book(parts_.executor, key, got->bytes, hash);
  if (!intact) parts_.books.suspect(hash);
  ZEF_CO_TRY(intact);
  co_return store::content(std::move(got->bytes));
}

}  // namespace zef::worker
