#include "ledger/objects/read_ahead.h"

#include <utility>

#include "base/check.h"

namespace zef::ledger {

ReadAhead::ReadAhead(Executor& executor, store::ObjectStore& store, std::function<std::string(std::uint64_t)> key_of,
                     std::uint64_t from, std::uint64_t end, std::size_t depth, std::optional<store::Range> range)
    : store_(store),
      key_of_(std::move(key_of)),
      next_(from),
      end_(end),
      depth_(depth),
      range_(range),
      arrived_(executor) {
  ZEF_CHECK(depth > 0);
  ZEF_CHECK(from <= end);  // the caller's arithmetic has not wrapped
}

void ReadAhead::fill() {
  for (; next_ < end_ && gets_.size() < depth_; ++next_) scope_.spawn(fetch(key_of_(next_), gets_.emplace_back()));
}

Task<> ReadAhead::fetch(std::string key, std::optional<Outcome>& outcome) {
  outcome.emplace(co_await store_.get(std::move(key), range_));
  arrived_.set();  // resumes the reader through the executor, not inside this task
}

Task<ReadAhead::Outcome> ReadAhead::next() {
  fill();
  ZEF_CHECK(!gets_.empty());  // the caller does not read beyond `end`
  while (!gets_.front()) {
    arrived_.reset();
    co_await arrived_.wait();
  }
  Outcome outcome = std::move(*gets_.front());
  gets_.pop_front();
  fill();
  co_return outcome;
}

}  // namespace zef::ledger
