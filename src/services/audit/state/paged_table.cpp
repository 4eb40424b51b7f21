#include "audit/state/paged_table.h"

#include <algorithm>

namespace zef::audit {
namespace {

constexpr std::size_t page_bytes = 6U << 10;  // once packed, SQLite needs no overflow page for it

std::size_t bytes_of(std::span<const PagedTable::Entry> entries) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : entries) bytes += key.size() + value.size();
  return bytes;
}

}  // namespace

void PagedTable::flush() {
  if (std::exchange(is_changed_, false)) pages_.put(start_, page_);
}

std::vector<PagedTable::Entry>::iterator PagedTable::seek(ByteView key) {
  ZEF_CHECK(!key.empty());
  const auto is_covered = [&] {
    return as_text(start_) <= as_text(key) && (page_.end.empty() || as_text(key) < as_text(page_.end));
  };
  if (start_.empty() || !is_covered()) {
    flush();
    auto row = pages_.at_most(key);
    if (!row && pages_.first()) file_.note_damage();
    start_ = row ? std::move(row->key) : Bytes{0};
    page_ = row ? std::move(row->value) : Page();
    if (!is_covered()) {  // a row is lost
      file_.note_damage();
      page_ = {};
    }
    bytes_ = bytes_of(page_.entries);
  }
  return std::ranges::lower_bound(page_.entries, as_text(key), {}, [](const Entry& it) { return as_text(it.first); });
}

const PagedTable::Entry* PagedTable::find(ByteView key) {
  const auto entry = seek(key);
  return entry != page_.entries.end() && as_text(entry->first) == as_text(key) ? &*entry : nullptr;
}

const PagedTable::Entry* PagedTable::above(ByteView key) {
  auto entry = seek(key);
  if (entry != page_.entries.end() && as_text(entry->first) == as_text(key)) ++entry;
  if (entry == page_.entries.end() && !page_.end.empty())
    entry = seek(Bytes(page_.end));  // only the first can be empty
  return entry == page_.entries.end() ? nullptr : &*entry;
}

// Saves the entries before this one as a page of their own.
void PagedTable::split(std::size_t at) {
  const auto middle = page_.entries.begin() + static_cast<std::ptrdiff_t>(at);
  Page left{middle->first, {std::make_move_iterator(page_.entries.begin()), std::make_move_iterator(middle)}};
  page_.entries.erase(page_.entries.begin(), middle);
  pages_.put(start_, left);
  start_ = std::move(left.end);
  bytes_ = bytes_of(page_.entries);
}

void PagedTable::put(ByteView key, ByteView value) {
  auto entry = seek(key);
  if (entry == page_.entries.end() || as_text(entry->first) != as_text(key)) {
    entry = page_.entries.emplace(entry, to_bytes(key), Bytes());
    bytes_ += key.size();
  }
  bytes_ = bytes_ - entry->second.size() + value.size();
  entry->second.assign(value.begin(), value.end());
  is_changed_ = true;
  if (bytes_ <= page_bytes || page_.entries.size() == 1) return;
  // A table that grows at its end leaves room in each page for its records to grow.
  split(entry + 1 == page_.entries.end() ? page_.entries.size() * 3 / 4 : page_.entries.size() / 2);
}

}  // namespace zef::audit
