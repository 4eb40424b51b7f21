#include "worker/requests/pacer.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace zef::worker {
namespace {

constexpr Duration load_memory = std::chrono::seconds(1);  // without a query for so long, the load is zero
constexpr std::size_t load_decay = 16;                     // each tick forgets this fraction of the peak
constexpr std::size_t batch_min = 2;

}  // namespace

Pacer::Pacer(Executor& executor, Handlers handlers, Options options)
    : executor_(executor), handlers_(std::move(handlers)), options_(options) {}

Duration Pacer::delay() const {
  if (!waits_ || load_ < options_.busy_from) return Duration::zero();
  return std::min(options_.delay_per_query * static_cast<Duration::rep>(load_), options_.delay_max);
}

void Pacer::add_query() {
  if (queries_++ == 0) {
    const MonotonicTime now = executor_.now();
    if (now - std::exchange(gathering_since_, now) >= load_memory) load_ = 0;
  }
  const MonotonicTime deadline = last_tick_ + delay();
  if (deadline <= gathering_since_) tick_now();
  gather(1, deadline);
}

void Pacer::add_effects(std::size_t count) {
  const MonotonicTime now = executor_.now();
  if (now - gathering_since_ >= load_memory) load_ = 0;
  if (delay() == Duration::zero()) tick_now();
  gather(count, now + delay());
}

void Pacer::gather(std::size_t messages, MonotonicTime deadline) {
  gathered_ += messages;
  if (gathered_ >= std::min(std::max(load_ / 2, batch_min), options_.batch_max)) tick_now();
  if (!scheduled_) tick_by(deadline);
}

void Pacer::add_acknowledgement() {
  if (!waits_) return tick_now();
  if (!scheduled_ && timer_ == TimerId::none) tick_by(executor_.now() + options_.acknowledgement_delay);
}

void Pacer::stop_waiting() {
  waits_ = false;
  tick_now();
}

void Pacer::tick_by(MonotonicTime deadline) {
  if (deadline >= deadline_) return;
  executor_.cancel(timer_);
  deadline_ = deadline;
  timer_ = executor_.after(std::max(deadline - executor_.now(), Duration::zero()), [this] { tick_now(); });
}

void Pacer::tick_now() {
  if (std::exchange(scheduled_, true)) return;
  if (timer_ != TimerId::none) executor_.cancel(std::exchange(timer_, TimerId::none));
  deadline_ = MonotonicTime::max();
  executor_.at_turn_end([this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) run_tick();
  });
}

void Pacer::run_tick() {
  ZEF_CHECK(timer_ == TimerId::none);  // a leftover timer would keep tick_by() from setting a later deadline
  scheduled_ = false;
  gathered_ = 0;
  last_tick_ = executor_.now();
  // Unanswered queries alone are no load: they may wait for history or for a signer's budget.
  if (const std::size_t queries = std::exchange(queries_, 0); queries > 0)
    load_ = queries < options_.busy_from / 4 ? load_ / 2
                                             : std::max(load_ * (load_decay - 1) / load_decay, handlers_.unanswered());
  handlers_.tick();
}

}  // namespace zef::worker
