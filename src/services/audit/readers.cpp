#include "audit/readers.h"

#include "base/parallel.h"

namespace zef::audit {
namespace {

constexpr int reading_per_review = 4;  // the least ratio of their times, while a source is busy

Task<> read_alone(Source& source) {
  co_await source.locate();
  co_await source.locate_with_all_epochs();
  co_await source.read();
  co_await source.seek_links();
}

}  // namespace

// All epochs are compared before any certificate is judged.
Task<> Readers::read_in_turn() {
  co_await in_parallel(work_.executor, sources_.size(), sources_.size(),
                       [this](std::size_t i) { return sources_[i].locate(); });
  for (Source& source : sources_) co_await source.locate_with_all_epochs();
  for (Source& source : sources_) co_await source.read();
  for (Source& source : sources_) co_await source.seek_links();
}

Task<> Readers::run(Lane& lane, Task<> step) {
  lane = {.busy_since = work_.executor.now(), .is_awaited = true, .is_reviewed = false};
  co_await std::move(step);
  lane.busy_since.reset();
  has_any_ended_ = true;
  step_ended_.set();
}

Task<> Readers::wait() {
  while (!has_any_ended_) co_await step_ended_.wait();  // until then there is nothing to report
  const MonotonicTime began = work_.executor.now();
  for (;;) {
    Duration limit{};
    for (const Lane& lane : lanes_)
      if (lane.busy_since)
        limit = std::max({limit, reading_per_review * review_, lane.is_awaited ? share_.value() : Duration()});
    const Duration left = began + limit - work_.executor.now();
    if (left <= Duration::zero()) break;
    step_ended_.set();  // drops the waiter of a wait that timed out
    step_ended_.reset();
    (void)co_await step_ended_.wait_for(left);
  }
  work_.may_read.reset();
  for (Lane& lane : lanes_) lane = {.busy_since = lane.busy_since, .is_reviewed = !lane.busy_since};
}

Task<> Readers::read_news() {
  if (!share_) co_return co_await read_in_turn();
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    if (!lanes_[i].busy_since && lanes_[i].is_reviewed) scope_.spawn(run(lanes_[i], read_alone(sources_[i])));
  co_await wait();
}

Task<> Readers::read_further_back() {
  if (!share_) {
    for (Source& source : sources_) co_await source.read_further_back();
    co_return;
  }
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    if (!lanes_[i].busy_since && lanes_[i].is_reviewed) scope_.spawn(run(lanes_[i], sources_[i].read_further_back()));
  co_await wait();
}

void Readers::resume(Duration review) {
  review_ = review;
  work_.may_read.set();
}

std::optional<Duration> Readers::busy_for(const Source& source) const {
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    if (const auto& since = lanes_[i].busy_since; since && &sources_[i] == &source)
      return work_.executor.now() - *since;
  return std::nullopt;
}

}  // namespace zef::audit
