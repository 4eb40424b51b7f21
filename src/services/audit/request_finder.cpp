#include "audit/request_finder.h"

#include <set>

#include "audit/heads.h"
#include "books/publisher.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::uint64_t open_books_bytes_max = 16U << 20;
constexpr int bisections_max = 64;  // each takes time in proportion to the books, so the rest are searched in turn

}  // namespace

std::optional<RequestFinder::Found> RequestFinder::find_nearby(const books::Wanted& wanted) const {
  if (wanted.account != account_) return std::nullopt;
  for (const auto& [numbers, bytes] : nearby_)
    if (numbers.first.value() <= wanted.number && wanted.number < numbers.end.value())
      return Found{codec::decode<books::Certified>(bytes).value(), file_};
  return std::nullopt;
}

Task<Result<RequestFinder::Direction>> RequestFinder::search_book(books::PublicBook book, books::Wanted wanted) {
  if (books_bytes_ > open_books_bytes_max) {
    books_.clear();
    books_bytes_ = 0;
  }
  if (!books_.contains(book.hash)) {
    ZEF_CO_TRY_ASSIGN(auto& opened, co_await BookBlocks::open(*certified_, catalog_, book));
    books_bytes_ += sizeof opened + book.index_bytes + opened.index().memory();
    books_.emplace(book.hash, std::move(opened));
  }
  BookBlocks& blocks = books_.at(book.hash);
  if (!blocks.index().may_contain(wanted.account)) co_return std::nullopt;
  const std::size_t block = wanted.block_in(blocks.index());
  const std::uint64_t read_before = certified_->bytes();
  ZEF_CO_TRY_ASSIGN(auto& parser, co_await blocks.read(block, block + 1));
  books_bytes_ += certified_->bytes() - read_before;
  account_ = wanted.account;
  file_ = certified_->path_of(object_key(book));
  nearby_.clear();
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const bool has_entry, blocks.named(parser.next()));
    if (!has_entry) break;
    const auto* certified = std::get_if<books::Certified>(&parser.entry());
    if (certified == nullptr || parser.account() != account_) continue;
    if (const auto numbers = books::numbers_of(*certified)) nearby_.emplace_back(*numbers, codec::encode(*certified));
  }
  co_return nearby_.empty() ? Direction() : wanted.number <=> nearby_.front().first.first.value();
}

Task<Result<std::optional<RequestFinder::Found>>> RequestFinder::find(PublicReader& certified, const books::Head& head,
                                                                      Uid account, std::uint64_t number) {
  if (certified_ != &certified) {
    *this = RequestFinder();
    certified_ = &certified;
  }
  const ShardId shard = shard_of(account);
  if (const std::size_t group = ledger::group_of(shard); catalog_hash_ != head.catalogs[group]) {
    if (head.catalogs[group]) co_await certified.prefetch({{books::catalog_key(*head.catalogs[group])}});
    ZEF_CO_TRY_SET(catalog_, co_await read_catalog(certified, head, group));
    catalog_hash_ = head.catalogs[group];
    nearby_.clear();
  }
  const books::BookSet* book_set = books::book_set_with(catalog_, shard);
  if (book_set == nullptr || number > SequenceNumber::max) co_return std::nullopt;
  const books::Wanted wanted{std::move(account), true, number};
  std::vector<std::uint64_t> lengths;
  for (const books::PublicBook& book : book_set->books) lengths.push_back(book.bytes);
  books::Search search(lengths);
  auto found = find_nearby(wanted);
  for (int step = 0; step < bisections_max && !found; ++step) {
    const auto index = search.next();
    if (!index) break;
    ZEF_CO_TRY_ASSIGN(const Direction direction, co_await search_book(book_set->books[*index], wanted));
    search.is_not_there(direction);
    found = find_nearby(wanted);
  }
  std::set<Hash> searched;
  for (const std::size_t index : search.left()) {
    if (found || !searched.insert(book_set->books[index].hash).second) continue;
    ZEF_CO_TRY(co_await search_book(book_set->books[index], wanted));
    found = find_nearby(wanted);
  }
  co_return found;
}

}  // namespace zef::audit
