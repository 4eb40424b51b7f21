#include "net/loop.h"

#include <csignal>
#include <exception>

#include "base/check.h"
#include "base/log.h"
#include "net/loop_impl.h"
#include "net/loop_probe.h"

namespace zef::net {
namespace {

// The process cannot run without an epoll descriptor.
std::unique_ptr<Loop::Impl> make_loop_or_die() try {
  return std::make_unique<Loop::Impl>();
} catch (const std::exception& problem) {
  log::error("net", "the event loop cannot start: {}", problem.what());
  check_failed(__FILE__, __LINE__, "event loop");
}

// The loop whose turn this thread is in.
thread_local const Loop::Impl* turning_here = nullptr;

}  // namespace

void observe(Loop& loop, std::function<void(Activity)> observer) { loop.impl().observer = std::move(observer); }

void follow_clock(Loop& loop, const Clock& clock) {
  ZEF_CHECK(loop.impl().deadlines.empty());
  loop.impl().followed = &clock;
}

Loop::Loop() : impl_(make_loop_or_die()) {}

Loop::~Loop() {
  // Callbacks may own things that cancel timers when destroyed: the loop must still be whole then.
  auto timers = std::exchange(impl_->timers, {});
  impl_->deadlines.clear();
  timers.clear();
  std::exchange(impl_->posts, {}).clear();
  std::exchange(impl_->turn_end, {}).clear();
  std::exchange(impl_->turn_work, {}).clear();
}

void Loop::run() {
  while (!impl_->stopped.exchange(false)) turn();
}

void Loop::stop() {
  impl_->stopped = true;
  post([] {});  // wakes the loop
}

bool Loop::turn(std::optional<Duration> wait_max) {
  ZEF_CHECK(!std::exchange(impl_->turning, true));  // callbacks do not turn the loop
  const Impl* const outer = std::exchange(turning_here, impl_.get());
  const bool something = impl_->turn(wait_max);
  impl_->begin(Activity::other);
  turning_here = outer;
  impl_->turning = false;
  return something;
}

bool Loop::Impl::turn(std::optional<Duration> wait_max) {
  try {
    std::size_t handlers = 0;
    const bool end_work = has_end_work();
    begin(Activity::poll);
    if (!end_work) handlers = wait_max ? io.run_one_for(*wait_max) : io.run_one();
    handlers += run_ready();
    if ((shift || followed != nullptr) && !deadlines.empty() && deadlines.begin()->first <= now()) {
      fire_timers();  // the clock has jumped
      handlers += 1 + run_ready();
    }
    if (handlers == 0 && !end_work) return false;
    end_turn();
    return true;
  } catch (const std::exception& problem) {
    log::error("net", "an exception reached the event loop: {}", problem.what());
    check_failed(__FILE__, __LINE__, "no exception leaves a callback");
  }
}

std::size_t Loop::Impl::run_ready() {
  std::size_t handlers = 0;
  const MonotonicTime deadline = now() + turn_time_max;
  while (handlers < handlers_per_turn_min || (handlers < handlers_per_turn_max && now() < deadline)) {
    for (std::size_t round = 0; own_posts && round < post_rounds_max; ++round, ++handlers) run_posts();
    begin(Activity::poll);
    if (io.poll_one() > 0)
      ++handlers;
    else if (!own_posts)
      break;
  }
  return handlers;
}

void Loop::Impl::end_turn() {
  begin(Activity::other);
  for (std::size_t round = 0; round < end_rounds_max && !turn_end.empty(); ++round) {
    auto callbacks = std::exchange(turn_end, {});
    for (Callback& callback : callbacks) callback();
  }
  auto items = std::exchange(turn_work, {});
  if (!items.empty()) begin(Activity::sockets);
  for (const auto& item : items) item->turn_ended();
}

void Loop::post(Callback callback) {
  const bool own = turning_here == impl_.get();
  if (own) impl_->own_posts = true;
  bool wake = false;
  {
    const std::lock_guard lock(impl_->posts_mutex);
    wake = !own && !std::exchange(impl_->wake_posted, true);
    impl_->posts.push_back(std::move(callback));
  }
  if (wake) asio::post(impl_->io, [impl = impl_.get()] { impl->run_posts(); });
}

void Loop::Impl::run_posts() {
  begin(Activity::callbacks);
  own_posts = false;
  std::vector<Callback> batch;
  {
    const std::lock_guard lock(posts_mutex);
    batch.swap(posts);
    wake_posted = false;
  }
  for (Callback& callback : batch) callback();
}

void Loop::at_turn_end(Callback callback) { impl_->turn_end.push_back(std::move(callback)); }

TimerId Loop::after(Duration delay, Callback callback) {
  const auto id = static_cast<TimerId>(++impl_->last_timer);
  const MonotonicTime start = now();
  const Duration longest = MonotonicTime::max() - start;
  const MonotonicTime deadline = start + std::clamp(delay, Duration::zero(), longest);
  impl_->timers.emplace(id, std::pair(deadline, std::move(callback)));
  impl_->deadlines.emplace(deadline, id);
  impl_->arm_timer();
  return id;
}

void Loop::cancel(TimerId timer) {
  const auto found = impl_->timers.find(timer);
  if (found == impl_->timers.end()) return;
  impl_->deadlines.erase({found->second.first, timer});
  // Destroyed last: the callback's destructor may come back here.
  const auto forgotten = impl_->timers.extract(found);
}

MonotonicTime Loop::now() const { return impl_->now(); }
WallTime Loop::wall_now() const {
  if (impl_->followed != nullptr) return impl_->followed->wall_now();
  return impl_->shift ? impl_->shift->wall_now() : std::chrono::system_clock::now();
}

void Loop::Impl::arm_timer() {
  if (followed != nullptr || deadlines.empty() || deadlines.begin()->first >= armed_for) return;
  armed_for = deadlines.begin()->first;
  // Cut: Asio's epoll reactor counts in microseconds and must not overflow.
  timer.expires_after(std::min<Duration>(armed_for - now(), std::chrono::hours(24)));
  timer.async_wait([this](ErrorCode error) {
    if (!error) fire_timers();  // an error: armed again for an earlier deadline
  });
}

void Loop::Impl::fire_timers() {
  begin(Activity::callbacks);
  armed_for = MonotonicTime::max();
  const MonotonicTime fired = now();
  while (!deadlines.empty() && deadlines.begin()->first <= fired) {
    const TimerId id = deadlines.begin()->second;
    deadlines.erase(deadlines.begin());
    auto due = timers.extract(id);
    ZEF_CHECK(!due.empty());
    due.mapped().second();
  }
  arm_timer();
}

void Loop::on_signals(const std::vector<int>& signals, std::move_only_function<void(int)> callback) {
  Impl::Signals& entry = impl_->signals.emplace_back(impl_->io, std::move(callback));
  for (const int signal : signals) {
    // As under nohup. Not SIGINT, which every background job of a script ignores.
    struct sigaction inherited{};
    if (signal == SIGHUP && ::sigaction(signal, nullptr, &inherited) == 0 && inherited.sa_handler == SIG_IGN) continue;
    ErrorCode error;
    entry.set.add(signal, error);
    ZEF_CHECK(!error);
  }
  Impl::await_signal(entry);
}

void Loop::Impl::await_signal(Signals& entry) {
  entry.set.async_wait([&entry](ErrorCode error, int signal) {
    if (error) return;
    await_signal(entry);
    entry.callback(signal);
  });
}

}  // namespace zef::net
