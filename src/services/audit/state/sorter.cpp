#include "audit/state/sorter.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

namespace zef::audit {
namespace {

bool sorts_before(ByteView a, ByteView b) { return as_text(a) < as_text(b); }

// The directories that SQLite uses, in its order: /tmp is often in memory.
files::Descriptor open_temporary_file() {
  for (const char* directory : std::array<const char*, 3>{std::getenv("TMPDIR"), "/var/tmp", "/tmp"}) {
    if (directory == nullptr || *directory == 0) continue;
    std::string path = std::string(directory) + "/zef-audit-XXXXXX";
    files::Descriptor file(::mkostemp(path.data(), O_CLOEXEC));
    if (file.valid() && ::unlink(path.c_str()) == 0) return file;
  }
  return {};
}

}  // namespace

void Sorter::note_failure() {
  status_ = fail(
      ErrorKind::io,
      fmt::format("cannot use a temporary file: {}; set TMPDIR to a directory with free space", std::strerror(errno)));
}

void Sorter::add_record(ByteView record) {
  ZEF_CHECK(!heap_ && !record.empty());
  if (unsorted_.size() + record.size() > run_bytes_ || slots_.size() * sizeof(Slot) > run_bytes_) spill();
  Slot slot{{}, static_cast<std::uint32_t>(unsorted_.size()), static_cast<std::uint16_t>(record.size())};
  std::memcpy(slot.prefix.data(), record.data(), std::min(record.size(), sizeof slot.prefix));
  for (std::uint64_t& word : slot.prefix) word = std::byteswap(word);
  slots_.push_back(slot);
  append(unsorted_, record);
  bytes_added_ += record.size();
}

Bytes Sorter::sorted(Bytes records, std::vector<Slot> slots) {
  const auto record_of = [&](const Slot& slot) { return ByteView(records).subspan(slot.offset, slot.length); };
  std::ranges::sort(slots, [&](const Slot& a, const Slot& b) {
    for (std::size_t i = 0; i < a.prefix.size(); ++i)
      if (a.prefix[i] != b.prefix[i]) return a.prefix[i] < b.prefix[i];
    return sorts_before(record_of(a), record_of(b));
  });
  Bytes run(records.size() + slots.size() * sizeof(Slot::length));
  std::uint8_t* out = run.data();
  for (const Slot& slot : slots) {
    std::memcpy(out, &slot.length, sizeof slot.length);
    out = std::ranges::copy(record_of(slot), out + sizeof slot.length).out;
  }
  return run;
}

void Sorter::spill() {
  finish_spill();
  const std::size_t bytes = unsorted_.size(), count = slots_.size();
  spilling_ = std::async(std::launch::async, sorted, std::exchange(unsorted_, {}), std::exchange(slots_, {}));
  unsorted_.reserve(bytes + bytes / 8);
  slots_.reserve(count + count / 8);
}

void Sorter::finish_spill() {
  if (!spilling_.valid()) return;
  const Bytes run = spilling_.get();
  if (!status_) return;
  if (!file_.valid()) file_ = open_temporary_file();
  if (!file_.valid() || !files::write_all(file_, run)) return note_failure();
  const std::uint64_t offset = runs_.empty() ? 0 : runs_.back().end;
  runs_.push_back({.offset = offset, .end = offset + run.size()});
}

// False: the run has ended.
bool Sorter::advance(Run& run) {
  constexpr std::size_t enough = Key::bytes_max + sizeof(Slot::length);
  if (const std::size_t left = run.buffer.size() - run.used; left < enough && run.offset < run.end) {
    const std::size_t more = std::min(std::max(run_bytes_ / runs_.size(), enough), run.end - run.offset);
    run.buffer.erase(run.buffer.begin(), run.buffer.end() - static_cast<std::ptrdiff_t>(left));
    run.buffer.resize(left + more);
    run.used = 0;
    if (::lseek(file_.get(), static_cast<::off_t>(run.offset), SEEK_SET) < 0 ||
        files::read_up_to(file_, std::span(run.buffer).subspan(left)) != more)
      note_failure();
    run.offset += more;
  }
  if (run.used == run.buffer.size() || !status_) return false;
  codec::Reader reader(ByteView(run.buffer).subspan(run.used));
  run.front = reader.raw(reader.fixed<std::uint16_t>());
  run.used = run.buffer.size() - reader.rest().size();
  return true;
}

ByteView Sorter::next() {
  const auto later = [](const Run* a, const Run* b) { return sorts_before(b->front, a->front); };
  if (!heap_) {
    Bytes last = sorted(std::exchange(unsorted_, {}), std::exchange(slots_, {}));
    finish_spill();
    runs_.push_back({.buffer = std::move(last)});
    heap_.emplace();
    for (Run& run : runs_)
      if (advance(run)) heap_->push_back(&run);
    std::ranges::make_heap(*heap_, later);
  } else if (!heap_->empty()) {
    if (advance(*heap_->back()))
      std::ranges::push_heap(*heap_, later);
    else
      heap_->pop_back();
  }
  if (heap_->empty() || !status_) return {};
  std::ranges::pop_heap(*heap_, later);
  bytes_returned_ += heap_->back()->front.size();
  return heap_->back()->front;
}

}  // namespace zef::audit
