#include "audit/book_set_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "audit/block_reader.h"
#include "audit/row_checker.h"
#include "base/keyed_hash.h"
#include "books/blocks.h"
#include "ledger/objects/corrupt.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr int book_attempts_max = 8;  // for books that are not listed oldest first
constexpr std::size_t jobs_max = 3;   // so that neither thread waits for a slow moment of the other
constexpr std::uint64_t background_block_bytes_max = 1U << 20;  // larger ones are held one at a time

class BookSetReader {
 public:
  BookSetReader(const Reading& reading, books::Catalog catalog) : reading_(reading), catalog_(std::move(catalog)) {
    Inventory inventory = work_.inventories.get(key_of(replay_.id, catalog_.group)).value_or(Inventory());
    shards_ = std::move(inventory.shards);
    for (auto& [id, book] : inventory.books) books_.emplace(id, std::move(book));
    saver_ = work_.unsaved_inventories.emplace(work_.unsaved_inventories.end(), [this] { save(); });
  }
  BookSetReader(const BookSetReader&) = delete;
  BookSetReader& operator=(const BookSetReader&) = delete;
  ~BookSetReader() { work_.unsaved_inventories.erase(saver_); }

  Task<Result<std::optional<BookSetCounts>>> run() {
    const Result<void> done = co_await read_all();
    save();
    ZEF_CO_TRY(done);
    co_return exceeds_share_ || reading_.damage.count > damage_before_ ? std::nullopt : std::optional(coverage());
  }

 private:
  void save() { work_.inventories.put(key_of(replay_.id, catalog_.group), {{books_.begin(), books_.end()}, shards_}); }
  template <class Listed>
  std::uint64_t id_of(const Listed& file) const {
    SipHash hash({work_.header.digest_key.second, work_.header.digest_key.first});
    hash.add(file.hash.view());
    hash.add(file.index_bytes);
    hash.add(file.bytes);
    return hash.finish();
  }
  [[nodiscard]] ShardId shard_at(int slot) const {
    return ledger::shard_in(catalog_.group, static_cast<std::size_t>(slot));
  }
  [[nodiscard]] bool is_faulty() const {
    return reading_.source.faults.count > faults_before_ || reading_.damage.count > damage_before_;
  }
  [[nodiscard]] ShardMask mask_of(const books::BookSet& book_set) const {
    ShardMask mask = 0;
    for (const ShardId shard : book_set.shards) mask |= bit_of(shard);
    return work_.only ? mask & bit_of(work_.only->shard) : mask;
  }
  [[nodiscard]] bool is_wanted(ShardId shard, const Uid& account, ShardMask mask) const {
    return ledger::group_of(shard) == catalog_.group && (mask & bit_of(shard)) != 0 &&
           (!work_.only || account == work_.only->account);
  }
  template <class Listed>
  PublicReader::Beginning beginning_of(const Listed& file) const {
    return {object_key(file), work_.only ? file.index_bytes : file.bytes + 1};
  }
  Task<Result<void>> report_progress() {
    co_await work_.pace.report(reading_.source.url, reading_.bytes_fetched(), reading_.bytes_expected);
    co_await reading_.certified.wait_for_turn();
    co_return work_.file.status();
  }

  // ---- the inventory

  static void keep_only(Inventory::Book& book, ShardMask mask) {
    book.read &= mask;
    std::erase_if(book.portions, [&](const Inventory::Portion& it) { return (book.read & bit_of(it.shard)) == 0; });
  }

  // Forgets the files that the catalog no longer lists.
  void take_stock() {
    std::map<std::uint64_t, ShardMask> listed;
    std::array<std::uint64_t, books::group_shards> tables{};
    for (const books::BookSet& book_set : catalog_.book_sets) {
      const ShardMask mask = mask_of(book_set);
      covered_ |= mask;
      for (const books::PublicBook& book : book_set.books) listed[id_of(book)] |= mask;
      for (const ShardId shard : book_set.shards) tables[slot_of(shard)] = book_set.table ? id_of(*book_set.table) : 0;
    }
    for (auto& [id, book] : books_) keep_only(book, listed[id]);
    std::erase_if(books_, [](const auto& entry) { return entry.second.read == 0; });
    for (std::size_t slot = 0; slot < tables.size(); ++slot)
      if (shards_[slot].table != tables[slot]) shards_[slot] = {shards_[slot].digest, tables[slot], reading_.head()};
  }

  // The shards whose books are not known to hold exactly their history.
  [[nodiscard]] ShardMask unbalanced() const {
    std::array<std::uint64_t, books::group_shards> sums{};
    for (const auto& [id, book] : books_)
      for (const Inventory::Portion& portion : book.portions) sums[slot_of(portion.shard)] += portion.digest;
    ShardMask mask = 0;
    for (std::size_t slot = 0; slot < sums.size(); ++slot)
      if (sums[slot] != shards_[slot].digest) mask |= ShardMask{1} << slot;
    return mask;
  }

  [[nodiscard]] BookSetCounts coverage() const {
    BookSetCounts sum{.shards = static_cast<std::uint64_t>(std::popcount(covered_))};
    for (const Inventory::Shard& shard : shards_) sum.add(shard.rows.value_or(BookSetCounts()));
    for (const auto& [id, book] : books_)
      for (const Inventory::Portion& portion : book.portions) sum.evidence += portion.evidence;
    return sum;
  }

  // After a scan from the start: names the first account of each shard that has lost history.
  void report_loss(ShardMask mask) {
    for (; mask != 0; mask &= mask - 1) {
      const ShardId shard = shard_at(std::countr_zero(mask));
      AuditFault fault{reading_.certified.path_of(books::head_key(reading_.head())), "", "back",
                       "history has left the books"};
      for (auto record = work_.accounts.first(shard); record && record->key.shard == shard;
           record = work_.accounts.after(*record)) {
        const View* view = record->view_of(replay_.id);
        const Counters left = view != nullptr && view->scan == replay_.scans ? view->scanned : Counters();
        if (view == nullptr || left == view->counters()) continue;
        fault.account = record->key.account.text();
        fault.what = fmt::format("history shrank from {} requests and {} credits to {} and {}", view->requests,
                                 view->receipts.size, left.requests, left.credits);
        break;
      }
      reading_.source.faults.add(std::move(fault));
    }
  }

  // ---- books

  [[nodiscard]] books::Index::Blocks blocks_for(const books::Index& index, ShardMask mask) const {
    if (!work_.only)
      return index.blocks_of(shard_at(std::countr_zero(mask)), shard_at(static_cast<int>(std::bit_width(mask)) - 1));
    if (!index.may_contain(work_.only->account)) return {};
    const auto blocks = std::views::iota(std::size_t{0}, index.block_count());
    const auto first_of = [&](std::size_t block) {
      return AccountKey{index.first_of(block).shard, index.first_of(block).account};
    };
    return {books::last_before(blocks, [&](std::size_t block) { return first_of(block) < *work_.only; }),
            books::last_before(blocks, [&](std::size_t block) { return first_of(block) <= *work_.only; }) + 1};
  }

  // While some entries are checked, the second thread verifies the next.
  Task<Result<void>> feed(BookBlocks& blocks, ShardMask mask, BookChecker& checker) {
    auto [block, end] = blocks_for(blocks.index(), mask);
    const auto wants = [this, mask](ShardId shard, const Uid& account) { return is_wanted(shard, account, mask); };
    std::deque<BlockVerifier::Job> jobs;
    Result<void> fetched;
    while (!is_faulty()) {
      while (block < end && fetched && jobs.size() < jobs_max) {
        if (!jobs.empty() && blocks.index().range_of(block).length > background_block_bytes_max) break;
        BlockQueue queue(blocks.index(), wants);
        for (; block < end && fetched && !queue.is_full(); ++block) {
          if (const auto packed = co_await blocks.read_packed(block, end))
            queue.push(block, *packed);
          else
            fetched = std::unexpected(packed.error());
        }
        jobs.emplace_back(work_.verifier, std::move(queue), !jobs.empty());
      }
      if (jobs.empty()) break;
      const std::optional<VerifiedEntries> entries = jobs.front().next();
      if (!entries) {
        jobs.pop_front();
        continue;
      }
      checker.check(*entries);
      ZEF_CO_TRY(blocks.named(entries->status));
      ZEF_CO_TRY(co_await report_progress());
    }
    co_return fetched;
  }

  Task<Result<void>> read_book(books::PublicBook listed, ShardMask mask, BookScan scan) {
    Inventory::Book& book = books_[id_of(listed)];
    mask &= ~book.read;
    if (mask == 0) co_return Result<void>();
    ZEF_CO_TRY_ASSIGN(auto& blocks, co_await BookBlocks::open(reading_.certified, catalog_, listed));
    BookChecker checker(reading_, reading_.certified.path_of(object_key(listed)), shards_, scan);
    Result<void> fed = co_await feed(blocks, mask, checker);
    const BookChecker::Outcome& outcome = checker.outcome();
    if (const auto& denial = reading_.unreadable_epoch; denial && outcome.needs_epoch)
      fed = blocks.named<void>(
          fail(ErrorKind::io, "a certificate is of an epoch that is withheld or invented: " + denial->message));
    exceeds_share_ |= outcome.exceeds_share;
    const bool is_partial = outcome.has_gap || outcome.needs_epoch || outcome.exceeds_share;
    for (std::size_t slot = 0; slot < books::group_shards; ++slot) {
      const std::uint64_t evidence = is_partial ? 0 : outcome.evidence[slot];
      if (outcome.counted[slot] != 0 || evidence != 0)
        book.portions.push_back({ledger::shard_in(catalog_.group, slot), outcome.counted[slot], evidence});
    }
    ++replay_.books;
    if (!fed || is_partial) co_return fed;
    book.read |= mask;
    reading_.earn_share(outcome.bytes);
    co_return fed;
  }

  Task<Result<void>> scan_books(std::vector<books::PublicBook> unread, ShardMask mask, bool from_start) {
    BookScan scan{.id = ++replay_.scans, .restated = unbalanced(), .from_start = from_start};
    const auto is_read = [&](const books::PublicBook& book) { return (mask & ~books_[id_of(book)].read) == 0; };
    std::erase_if(unread, is_read);
    for (int attempt = 1; !unread.empty() && !is_faulty(); ++attempt) {
      for (std::size_t i = 0; i < unread.size() && !is_faulty(); ++i) {
        scan.last_attempt = !exceeds_share_ && (unread.size() == 1 || attempt == book_attempts_max);
        if (i % PublicReader::prefetch_count_max == 0) {
          std::vector<PublicReader::Beginning> next;
          for (const auto& book :
               std::span(unread).subspan(i, std::min(unread.size() - i, PublicReader::prefetch_count_max)))
            next.push_back(beginning_of(book));
          co_await reading_.certified.prefetch(std::move(next));
        }
        ZEF_CO_TRY(co_await read_book(unread[i], mask, scan));
      }
      if (exceeds_share_) break;
      std::erase_if(unread, is_read);
      std::ranges::reverse(unread);
    }
    co_return Result<void>();
  }

  Task<Result<void>> read_books(const books::BookSet& book_set) {
    ZEF_CO_TRY(co_await scan_books(book_set.books, mask_of(book_set), false));
    const ShardMask doubtful = unbalanced() & mask_of(book_set);
    if (doubtful == 0 || is_faulty() || exceeds_share_) co_return Result<void>();
    for (auto& [id, book] : books_) keep_only(book, ~doubtful);
    ZEF_CO_TRY(co_await scan_books(book_set.books, doubtful, true));
    if (!is_faulty() && !exceeds_share_) report_loss(unbalanced() & doubtful);
    co_return Result<void>();
  }

  // ---- tables

  Task<Result<void>> read_table(books::PublicTable listed, ShardMask mask) {
    for (std::size_t slot = 0; slot < books::group_shards; ++slot)
      if (shards_[slot].rows) mask &= ~(ShardMask{1} << slot);
    if (mask == 0) co_return Result<void>();
    co_await reading_.states.prefetch({beginning_of(listed)});
    ZEF_CO_TRY_ASSIGN(auto& blocks, co_await TableBlocks::open(reading_.states, catalog_, listed));
    const bool one_block = work_.only && blocks.index().block_count() > 0;
    const std::size_t first = one_block ? blocks.index().block_of(work_.only->account) : 0;
    const std::size_t end = one_block ? first + 1 : blocks.index().block_count();
    std::array<BookSetCounts, books::group_shards> counts{};
    std::optional<AccountKey> previous;
    std::uint64_t bytes = 0;
    for (std::size_t block = first; block < end && !is_faulty(); ++block) {
      ZEF_CO_TRY_ASSIGN(const auto& rows, co_await blocks.read(block, end));
      if (std::exchange(previous, account_key_of(rows.back().account)) >= account_key_of(rows.front().account))
        co_return blocks.named<void>(ledger::corrupt("accounts are not in ascending order across blocks"));
      bytes += blocks.index().range_of(block).length;
      for (const books::AccountRow& row : rows) {
        const AccountKey key = account_key_of(row.account);
        if (!is_wanted(key.shard, row.account, mask)) continue;
        const std::size_t slot = slot_of(key.shard);
        counts[slot].add({.rows = 1,
                          .genesis_rows = work_.accounts.is_genesis(row.account),
                          .oversized_rows = row.balance > work_.supply});
        AuditedAccount record = work_.accounts.load(key);
        exceeds_share_ = shows_new_account(reading_, record, row) && !work_.only && !replay_.share.take(bytes);
        if (exceeds_share_) co_return Result<void>();
        if (auto problem = check_row(reading_, record, row, shards_[slot].table_since))
          reading_.blame({reading_.states.path_of(object_key(listed)), row.account.text(), std::string(problem->rule),
                          std::move(problem->what), problem->is_signed});
      }
      ZEF_CO_TRY(co_await report_progress());
    }
    if (reading_.damage.count > damage_before_) co_return Result<void>();
    reading_.earn_share(bytes);
    for (std::size_t slot = 0; slot < books::group_shards; ++slot)
      if ((mask >> slot & 1) != 0) shards_[slot].rows = counts[slot];
    co_return Result<void>();
  }

  Task<Result<void>> read_all() {
    take_stock();
    ++replay_.scans;  // a shard without a book set has no books to scan
    report_loss(unbalanced() & ~covered_);
    for (const books::BookSet& book_set : catalog_.book_sets) {
      ZEF_CO_TRY(co_await read_books(book_set));
      if (book_set.table && !is_faulty() && !exceeds_share_)
        ZEF_CO_TRY(co_await read_table(*book_set.table, mask_of(book_set)));
    }
    co_return Result<void>();
  }

  const Reading& reading_;
  Workspace& work_ = reading_.work;
  ReplayState& replay_ = reading_.source.replay;
  const std::uint64_t faults_before_ = reading_.source.faults.count;
  const std::uint64_t damage_before_ = reading_.damage.count;
  std::list<std::function<void()>>::iterator saver_;
  bool exceeds_share_ = false;
  books::Catalog catalog_;
  ShardMask covered_ = 0;
  std::map<std::uint64_t, Inventory::Book> books_;
  std::vector<Inventory::Shard> shards_;
};

}  // namespace

Task<Result<std::optional<BookSetCounts>>> read_book_sets(const Reading& reading, books::Catalog catalog) {
  BookSetReader reader(reading, std::move(catalog));
  co_return co_await reader.run();
}

}  // namespace zef::audit
