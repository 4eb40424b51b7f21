// Reads the books and the table of one shelf side by side, and gives the checker each account's row and history in order.
// A damaged file is reported as a fault, and ends the reading of the shelf; any other error is returned.
//
// Thread rule: that of the stores. One call at a time.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "audit/checker.h"
#include "audit/streams.h"

namespace zef::audit {

// Reports damage as a fault, which is the validator's or its mirror's. Returns any other error.
[[nodiscard]] Result<void> blame_or_fail(Checker& checker, const Error& error, std::string file, std::string_view rule);

class ShelfReader {
 public:
  struct Parts {
    PublicReader& certified;
    PublicReader& states;
    Checker& checker;
    Inventory& inventory;
    // The first head known to contain a file, given its hash and those of the books that it was compacted from.
    std::function<std::uint64_t(const protocol::Hash&, const std::vector<protocol::Hash>&)> since;
    std::function<void()> on_progress = {};
  };
  // The catalog and its shelf must outlive this. Used for one of the two calls below.
  ShelfReader(Parts parts, const books::Catalog& catalog, const books::Shelf& shelf)
      : parts_(std::move(parts)), catalog_(catalog), shelf_(shelf) {}

  // Whatever the inventory lacks.
  Task<Result<void>> read_new();
  // One account of the shelf; returns its row.
  Task<Result<std::optional<books::AccountRow>>> read_one(protocol::Uid account);

  [[nodiscard]] std::size_t books_opened() const { return books_.size(); }

 private:
  template <class Stream>
  struct Open {
    Stream stream;
    Source source;
    ShardMask wanted = 0;
    bool requests_read = false;  // of the chapter in front
    bool credits_read = false;
  };

  Task<Result<void>> open_all(std::optional<AccountPlace> only);
  template <class Listed, class Stream>
  Task<Result<void>> open(PublicReader& reader, Listed listed, std::optional<AccountPlace> only,
                          std::vector<Open<Stream>>& into);
  Task<Result<void>> read_accounts();
  Task<Result<void>> read_account(AccountPlace place);
  [[nodiscard]] Open<BookStream>* read_some(const AccountPlace& place, protocol::SequenceNumber& next,
                                            const AccountPast& past);
  template <class Stream>
  Task<Result<void>> refill(Open<Stream>& file);
  Result<void> finish(const Result<void>& outcome);

  Parts parts_;
  const books::Catalog& catalog_;
  const books::Shelf& shelf_;
  std::vector<Open<BookStream>> books_;
  std::vector<Open<TableStream>> table_;  // at most one
  // Of the last read, for its error:
  std::string file_;
  std::string_view rule_;
};

}  // namespace zef::audit
