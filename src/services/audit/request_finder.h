// Finds single requests in published books by account and number. It keeps the indexes of one shelf and one block of each
// book, so ask in the order of books: by shard, account and number.
//
// Thread rule: that of the store. One call at a time.
#pragma once

#include <map>

#include "audit/streams.h"

namespace zef::audit {

class RequestFinder {
 public:
  explicit RequestFinder(PublicReader& certified) : certified_(certified) {}

  struct Found {
    books::Certified certified;  // not verified
    std::string file;
  };
  // Nothing: no book of the shelf has it. The shelf must outlive this.
  Task<Result<std::optional<Found>>> find(const books::Shelf& shelf, protocol::Uid account,
                                          protocol::SequenceNumber number);
  [[nodiscard]] const std::string& file() const { return file_; }  // read last

 private:
  struct Cached {
    BlockReader<books::Index> blocks;
    std::optional<std::size_t> block;
    std::vector<books::Chapter> chapters;
  };
  Task<Result<Cached*>> open(books::PublicBook book);

  PublicReader& certified_;
  const books::Shelf* shelf_ = nullptr;
  std::map<protocol::Hash, Cached> books_;
  std::string file_;
};

}  // namespace zef::audit
