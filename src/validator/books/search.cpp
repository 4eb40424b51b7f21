#include "books/search.h"

namespace zef::books {

std::strong_ordering Wanted::against(const AccountSegment& segment) const {
  const auto position = [this](std::uint64_t from, std::uint64_t end) {
    if (number < from) return std::strong_ordering::less;
    return number < end ? std::strong_ordering::equal : std::strong_ordering::greater;
  };
  if (executed) return position(segment.executed_from.value(), segment.executed_end().value());
  return position(segment.received_from, segment.received_end());
}

Wanted::Found Wanted::find_in(const std::vector<AccountSegment>& segments) const {
  Found found;
  for (const AccountSegment& segment : segments) {
    if (segment.account != account) continue;
    found.direction = against(segment);
    if (found.direction == std::strong_ordering::equal) return {&segment, found.direction};
  }
  return found;
}

Search::Search(const std::vector<std::uint64_t>& lengths) : to_(lengths.size()) {
  for (std::size_t i = 0; i < lengths.size(); ++i) books_.push_back({i, lengths[i]});
}

std::optional<std::size_t> Search::next() {
  if (books_.empty()) return std::nullopt;
  if (from_ >= to_) {  // not in the order of time
    from_ = 0;
    to_ = books_.size();
  }
  std::uint64_t left = 0;
  for (std::size_t i = from_; i < to_; ++i) left += books_[i].bytes;
  left /= 2;
  for (at_ = from_; at_ + 1 < to_ && books_[at_].bytes <= left; ++at_) left -= books_[at_].bytes;
  return books_[at_].index;
}

void Search::is_not_there(std::optional<std::strong_ordering> direction) {
  books_.erase(books_.begin() + static_cast<std::ptrdiff_t>(at_));
  --to_;
  if (direction == std::strong_ordering::less) to_ = at_;
  if (direction == std::strong_ordering::greater) from_ = at_;
}

std::vector<std::size_t> Search::left() const {
  std::vector<std::size_t> indexes;
  for (std::size_t i = from_; i < to_; ++i) indexes.push_back(books_[i].index);
  return indexes;
}

}  // namespace zef::books
