// Finds the book that has one request or credit of an account among all that tell the past of its shard, with few reads.
//
// Books are in the order of time, so each that tells of the account says where to go on; but some may repeat others, so
// that what is not found this way may still be there, and all are looked at in the end.
//
// Pure; any thread.
#pragma once

#include <compare>
#include <optional>
#include <vector>

#include "books/book.h"

namespace zef::books {

// What somebody looks for.
struct Wanted {
  protocol::Uid account;
  bool executed = false;     // else received
  std::uint64_t number = 0;  // of the request or credit

  [[nodiscard]] std::size_t block_in(const Index& index) const {
    return executed ? index.block_of_executed(account, protocol::SequenceNumber(number))
                    : index.block_of_received(account, number);
  }
  // Whether that is among what an account segment tells, or before or after it.
  [[nodiscard]] std::strong_ordering against(const AccountSegment& segment) const;
  // Of the account's account segments in a block: the one that has it, or nullptr and where it is.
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

  // The book to look into now; nothing: it is in none. Half of all bytes that may have it stand before or in it: what is
  // asked for at random is found soon, though new books are many and small.
  [[nodiscard]] std::optional<std::size_t> next();
  // That one does not have it, which stands before or after it; nothing: it does not tell of the account.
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
