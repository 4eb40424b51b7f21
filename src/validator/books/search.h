// Finds the book that has one request or credit of an account, with few reads.
//
// Books are in chronological order, so this is a binary search among those that contain the account. Books may overlap,
// so a failed search continues with all remaining ones.
//
// Pure; any thread.
#pragma once

#include <compare>
#include <optional>
#include <vector>

#include "books/book.h"

namespace zef::books {

// The entry to find.
struct Wanted {
  protocol::Uid account;
  bool executed = false;     // else received
  std::uint64_t number = 0;  // of the request or credit

  [[nodiscard]] std::size_t block_in(const Index& index) const {
    return executed ? index.block_of_executed(account, protocol::SequenceNumber(number))
                    : index.block_of_received(account, number);
  }
  // Whether the entry is before, in or after the segment.
  [[nodiscard]] std::strong_ordering against(const AccountSegment& segment) const;
  // The segment of a block that has the entry; otherwise nullptr, and the direction in which to continue.
  struct Found {
    const AccountSegment* segment = nullptr;
    std::optional<std::strong_ordering> direction;
  };
  [[nodiscard]] Found find_in(const std::vector<AccountSegment>& segments) const;
};

class Search {
 public:
  // How long each book is, oldest first.
  explicit Search(const std::vector<std::uint64_t>& lengths);

  // The next book to read; nothing if none is left. It bisects by bytes, because new books are many and small.
  [[nodiscard]] std::optional<std::size_t> next();
  // Excludes that book. `direction`: whether the entry is before or after it; nothing if it lacks the account.
  void is_not_there(std::optional<std::strong_ordering> direction);
  // Those that may come next.
  [[nodiscard]] std::vector<std::size_t> left() const;

 private:
  struct Book {
    std::size_t index = 0;
    std::uint64_t bytes = 0;
  };
  std::vector<Book> books_;
  std::size_t from_ = 0;  // of those in which it should be
  std::size_t to_ = 0;
  std::size_t at_ = 0;
};

}  // namespace zef::books
