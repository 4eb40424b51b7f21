// Finds single certified requests in one public head's books, through their indexes. Its caches are bounded, and work
// best if requests are asked for by account. Thread rule: that of the reader.
#pragma once

#include <map>

#include "audit/block_reader.h"
#include "books/search.h"

namespace zef::audit {

class RequestFinder {
 public:
  struct Found {
    books::Certified certified;  // not verified
    std::string file;
  };
  // Empty if no book has the request. The reader must outlive this.
  Task<Result<std::optional<Found>>> find(PublicReader& certified, const books::Head& head, protocol::Uid account,
                                          std::uint64_t number);

 private:
  using Direction = std::optional<std::strong_ordering>;  // empty if the book has no request of the account
  Task<Result<Direction>> search_book(books::PublicBook book, books::Wanted wanted);
  [[nodiscard]] std::optional<Found> find_nearby(const books::Wanted& wanted) const;

  PublicReader* certified_ = nullptr;
  std::optional<protocol::Hash> catalog_hash_;
  books::Catalog catalog_;
  std::map<protocol::Hash, BookBlocks> books_;
  std::uint64_t books_bytes_ = 0;
  // One account's certificates in the block that was read last:
  protocol::Uid account_;
  std::string file_;
  std::vector<std::pair<books::Numbers, Bytes>> nearby_;
};

}  // namespace zef::audit
