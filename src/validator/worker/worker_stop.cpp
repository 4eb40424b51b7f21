// How a worker ends its work in good order: the drain of a stop, and the rest of an idle single process.
#include "base/log.h"
#include "worker/worker.h"

namespace zef::worker {
namespace {

constexpr Duration last_publication_time_max = std::chrono::seconds(8);  // twice in a drain
constexpr Duration last_effects_time_max = std::chrono::seconds(2);  // before a rest; the successor delivers the others
constexpr Duration last_anchor_time_max = std::chrono::seconds(2);

}  // namespace

Task<Result<void>> Worker::drain() {
  if (cooler_) cooler_->stop();
  if (publication_ && !stopped_) co_await publication_->flush(last_publication_time_max);
  if (moves_ && !stopped_) co_await moves_->give_all(options_.drain_time_max);
  serving_ = false;
  requests_.stop_waiting();
  // Shared: a connection that closes only after the time is up still sets it.
  const auto done = std::make_shared<Event>(world_.executor);
  requests_.drain([done] { done->set(); });
  co_await done->wait_for(std::chrono::seconds(10));
  if (stopped_) co_return fail(ErrorKind::fenced, "fenced while draining");
  if (log_) ZEF_CO_TRY(co_await release_last_output());
  // What happened since the drain began, in shards that no other worker took.
  if (publication_ && !stopped_ && shards_.size() > 0) co_await publication_->flush(last_publication_time_max);
  if (publication_) publication_->stop();
  if (log_) co_await save_for_successor();
  if (scrubber_) co_await scrubber_->finish();
  const Result<void> kept = check_writes_kept();
  if (std::exchange(stopped_, true)) co_return fail(ErrorKind::fenced, "fenced while draining");
  if (!kept && kept.error().kind == ErrorKind::corrupt) co_return kept;
  // A long log has many slots: the search for the first free one begins where ours are known to end.
  ZEF_CO_TRY(co_await ledger::seal_self(world_.store, world_.rng, self_, slots_confirmed(), &world_.executor));
  co_return kept;
}

Task<Result<void>> Worker::rest() {
  cooler_->stop();
  serving_ = false;
  requests_.stop_waiting();
  world_.executor.cancel(fee_timer_);
  // At least twice: the first tick may still execute requests, whose fees the second one pays out.
  const MonotonicTime give_up = world_.executor.now() + last_effects_time_max;
  for (int ticks = 0; !stopped_ && (ticks < 2 || totals().effects_waiting > 0) && world_.executor.now() < give_up;
       ++ticks) {
    requests_.send_fee_totals();
    co_await sleep_for(world_.executor, std::chrono::milliseconds(1));
  }
  co_return co_await release_last_output();
}

// Output that the anchor does not confirm in time never leaves, so its callers retry with the successor.
Task<Result<void>> Worker::release_last_output() {
  ZEF_CO_TRY(co_await log_->drain());
  co_await anchoring_->watermark().await_releasable(log_->confirmed(), world_.executor.now() + last_anchor_time_max);
  requests_.release();
  co_return Result<void>{};
}

Task<Result<void>> Worker::save_and_publish(Duration publication_time_max) {
  co_await save_for_successor();  // first: a platform may end the process before the public bucket responds
  co_await scrubber_->finish();
  if (!stopped_) co_await publication_->flush(publication_time_max);
  // The publication saves too, so it can find a loss.
  publication_->stop();
  if (!stopped_) co_await checkpointer_->verify_interrupted();
  if (!stopped_) co_await scrubber_->finish();
  co_return Result<void>{};
}

Result<void> Worker::check_writes_kept() const {
  if (scrubber_) ZEF_TRY(scrubber_->outcome());
  return checkpointer_ ? checkpointer_->check_verified() : Result<void>{};
}

// Saves all groups, so that the successor has nothing to replay.
Task<> Worker::save_for_successor() {
  if (stopped_) co_return;
  const bool saves = options_.checkpoints.every > Duration::zero();
  if (saves) checkpointer_->stop();
  co_await checkpointer_->verify_interrupted();
  if (!saves) co_return;
  if (const auto saved = co_await checkpointer_->save_all(); !saved)
    log::warning("worker", "the final checkpoint failed, so the next worker will replay the WAL: {}",
                 saved.error().message);
}

}  // namespace zef::worker
