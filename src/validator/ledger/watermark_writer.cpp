#include "ledger/watermark_writer.h"

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/objects.h"

namespace zef::ledger {

WatermarkWriter::WatermarkWriter(Parts parts, Options options)
    : parts_(std::move(parts)), options_(options), due_(parts_.executor) {
  scope_.spawn(run());
}

// The greater age on the two clocks, because the monotonic clock may stop while a machine is suspended.
Duration WatermarkWriter::lease_age() const {
  if (!seen_open_) return Duration::max();
  return std::max<Duration>(parts_.executor.now() - seen_open_->first,
                            std::chrono::abs(parts_.executor.wall_now() - seen_open_->second));
}

// After an idle time, the lease is renewed by a read that runs concurrently with the next WAL write.
bool WatermarkWriter::is_due() const {
  if (parts_.log.slots_confirmed() > slots_) return true;
  return !options_.wait && parts_.log.appended() > releasable_ && lease_age() > options_.lease / 2;
}

RecordNumber WatermarkWriter::releasable() {
  const RecordNumber confirmed = parts_.log.confirmed();
  const bool waits = options_.wait && !mutant("anchor_wait_ignored");
  if (confirmed > releasable_ && !waits && (lease_age() < options_.lease || mutant("lease_never_ends")))
    releasable_ = confirmed;
  ZEF_CHECK(releasable_ <= confirmed);  // output commit: the anchor can only delay output
  if (idle_ && is_due()) {
    idle_ = false;
    due_.set();
  }
  return releasable_;
}

Task<bool> WatermarkWriter::await_releasable(RecordNumber records, MonotonicTime deadline) {
  ZEF_CHECK(records <= parts_.log.appended());  // later records might never be written
  constexpr Duration poll_period = std::chrono::milliseconds(5);
  while (releasable() < records) {
    if (parts_.executor.now() >= deadline) co_return false;
    co_await sleep_for(parts_.executor, poll_period);
  }
  co_return true;
}

std::string WatermarkWriter::error() const {
  const Duration waited = parts_.executor.now() - updating_since_.value_or(parts_.executor.now());
  if (waited < options_.lease / 3) return "";
  return fmt::format("the anchor has not confirmed a request for {} s{}", waited / std::chrono::seconds(1),
                     failure_.empty() ? "" : ": " + failure_);
}

// Reads the watermark, to renew the lease or to learn the outcome of a write. Errors: fenced, and those of the store.
Task<Result<void>> WatermarkWriter::read_back() {
  ZEF_CO_TRY_ASSIGN(auto& found, co_await read_watermark(parts_.store, parts_.self));
  if (found.value.closed && !mutant("closed_watermark_ignored"))
    co_return fail(ErrorKind::fenced, "another process has closed this worker's watermark");
  if (found.value == sent_)
    sent_.reset();
  else if (found.value.slots > slots_written_ && !found.value.closed && !mutant("foreign_watermark_accepted"))
    co_return fail(ErrorKind::fenced,
                   "the anchor has WAL slots of this worker that it has not written: its machine was reverted to a "
                   "snapshot, or cloned (docs/operate/runbooks/lost-store.md)");
  if (found.value.slots < slots_) parts_.on_lost();
  tag_ = std::move(found.tag);
  slots_ = std::min(parts_.log.slots_confirmed(), found.value.slots);
  co_return Result<void>{};
}

// Renews the lease. All slots that were confirmed when the lease began are anchored.
Task<Result<void>> WatermarkWriter::update() {
  const std::string key = watermark_key(parts_.self);
  for (;;) {
    const std::pair sent(parts_.executor.now(), parts_.executor.wall_now());
    const Slot slots = parts_.log.slots_confirmed();
    const RecordNumber records = parts_.log.confirmed();
    if (!sent_ && slots > slots_) {
      sent_ = {.slots = slots, .prefix = WalPrefix{slots, parts_.log.last_confirmed_hash()}};
      if (mutant("watermark_without_prefix")) sent_->prefix.reset();
    }
    ZEF_CHECK(!sent_ || sent_->slots <= slots);  // A1: the anchor receives only slots that the store has confirmed
    std::optional<store::Tag> written;
    if (sent_) ZEF_CO_TRY_SET(written, co_await write_version(parts_.store, key, encode_watermark(*sent_), tag_));
    if (written) {
      tag_ = std::move(written);
      slots_ = std::exchange(sent_, std::nullopt)->slots;
    } else {
      ZEF_CO_TRY(co_await read_back());
    }
    ZEF_CHECK(slots_ <= parts_.log.slots_confirmed());  // garbage collection trims up to slots()
    slots_written_ = std::max(slots_written_, slots_);
    if (slots_ < slots) continue;
    seen_open_ = sent;
    releasable_ = std::max(releasable_, records);
    co_return Result<void>{};
  }
}

Task<> WatermarkWriter::run() {
  for (Backoff delays(std::chrono::milliseconds(50), std::chrono::seconds(2));;) {
    idle_ = !updating_since_ && !is_due();
    due_.reset();
    if (idle_) co_await due_.wait();
    const MonotonicTime began = parts_.executor.now();
    const Slot before = slots_;
    updating_since_ = updating_since_.value_or(began);
    auto updated = co_await update();
    if (!updated && updated.error().kind == ErrorKind::fenced) co_return parts_.on_fenced(std::move(updated.error()));
    failure_ = updated ? "" : updated.error().message;
    if (!updated) {
      co_await sleep_for(parts_.executor, delays.take());
      continue;
    }
    delays.reset();
    updating_since_.reset();
    parts_.on_progress();
    if (const Duration left = began + options_.period - parts_.executor.now();
        slots_ > before && !options_.wait && left > Duration::zero())
      co_await sleep_for(parts_.executor, left);
  }
}

}  // namespace zef::ledger
