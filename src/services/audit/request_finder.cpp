#include "audit/request_finder.h"

#include <algorithm>

#include "books/search.h"

namespace zef::audit {

using namespace protocol;

Task<Result<RequestFinder::Cached*>> RequestFinder::open(books::PublicBook book) {
  file_ = certified_.path_of(books::book_key(book.hash));
  if (const auto known = books_.find(book.hash); known != books_.end()) co_return &known->second;
  BlockReader<books::Index> blocks(certified_, books::book_key(book.hash), book.index_bytes, book.bytes);
  ZEF_CO_TRY(co_await blocks.open(book.hash, 0));
  co_return &books_.emplace(book.hash, Cached{std::move(blocks), std::nullopt, {}}).first->second;
}

Task<Result<std::optional<RequestFinder::Found>>> RequestFinder::find(const books::Shelf& shelf, Uid account,
                                                                      SequenceNumber number) {
  if (std::exchange(shelf_, &shelf) != &shelf) books_.clear();
  const books::Wanted wanted{account, true, number.value()};
  const auto has_it = [&](const books::Certified& certified) {
    const auto numbers = books::numbers_of(certified);
    return numbers && numbers->first <= number && number < numbers->end;
  };
  std::vector<std::uint64_t> lengths;
  for (const books::PublicBook& book : shelf.books) lengths.push_back(book.bytes);
  books::Search search(lengths);
  while (const auto place = search.next()) {
    ZEF_CO_TRY_ASSIGN(const auto& opened, co_await open(shelf.books[*place]));
    Cached& book = *opened;
    if (!book.blocks.index().may_tell_of(account)) {
      search.is_not_there(std::nullopt);
      continue;
    }
    if (const std::size_t block = wanted.block_in(book.blocks.index()); book.block != block) {
      book.blocks.skip_to(block);
      ZEF_CO_TRY_ASSIGN(auto& chapters, co_await book.blocks.next());
      book.block = block;
      book.chapters = std::move(chapters);
    }
    for (const books::Chapter& chapter : book.chapters) {
      if (chapter.account != account) continue;
      if (const auto found = std::ranges::find_if(chapter.executed, has_it); found != chapter.executed.end())
        co_return Found{*found, file_};
    }
    search.is_not_there(wanted.find_in(book.chapters).direction);
  }
  co_return std::nullopt;
}

}  // namespace zef::audit
