#include "ledger/anchor/watermark_writer.h"

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/anchor/anchor.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {

WatermarkWriter::WatermarkWriter(Parts parts, Options options)
    : parts_(std::move(parts)), options_(options), due_(parts_.executor) {
  scope_.spawn(run());
}

RecordNumber WatermarkWriter::releasable() {
  const RecordNumber confirmed = parts_.log.confirmed();
  if (mutant("anchor_wait_ignored")) releasable_ = confirmed;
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

bool WatermarkWriter::is_overdue() const {
  return updating_since_ && parts_.executor.now() - *updating_since_ >= options_.overdue_after;
}

std::string WatermarkWriter::error() const {
  if (!is_overdue()) return "";
  const Duration waited = parts_.executor.now() - *updating_since_;
  return fmt::format("the anchor has not confirmed a request for {} s{}", waited / std::chrono::seconds(1),
                     failure_.empty() ? "" : ": " + failure_);
}

// Reads the watermark, to learn the outcome of a write. Errors: fenced, and those of the store.
Task<Result<void>> WatermarkWriter::read_back() {
  ZEF_CO_TRY_ASSIGN(auto& found, co_await read_watermark(parts_.store, parts_.self, &parts_.executor));
  if (found.value.closed && !mutant("closed_watermark_ignored"))
    co_return fail(ErrorKind::fenced, "another process has closed this worker's watermark");
  if (found.value == sent_)
    sent_.reset();
  else if (found.value.slots > slots_written_ && !found.value.closed && !mutant("foreign_watermark_accepted"))
    co_return fail(ErrorKind::fenced,
                   "the anchor has WAL slots of this worker that it has not written: its machine was reverted to a "
                   "snapshot, or cloned (docs/incidents/lost-store.md)");
  if (found.value.slots < slots_) {
    // An external anchor without `owners` is another one, such as an emptied bucket. The right one may come back.
    ZEF_CO_TRY(co_await read_owners(parts_.store));
    parts_.on_lost();
  }
  slots_ = std::min(parts_.log.slots_confirmed(), found.value.slots);
  // A10: after the loss of object 0, the rotation must resume above the versions that the other objects still hold.
  if (!found.rotates) found.version = stored_.version;
  stored_ = std::move(found);
  co_return Result<void>{};
}

// Anchors all slots that are confirmed now, with one write in flight.
Task<Result<void>> WatermarkWriter::update() {
  for (;;) {
    const Slot slots = parts_.log.slots_confirmed();
    const RecordNumber records = parts_.log.confirmed();
    if (!sent_ && slots > slots_) {
      sent_ = {.slots = slots, .prefix = WalPrefix{slots, parts_.log.last_confirmed_hash()}};
      if (mutant("watermark_without_prefix")) sent_->prefix.reset();
    }
    ZEF_CHECK(!sent_ || sent_->slots <= slots);  // A1: the anchor receives only slots that the store has confirmed
    // The first rotation creates its objects, which would also succeed in an anchor that has been emptied.
    if (sent_ && stored_.rotates && !stored_.tags[(stored_.version + 1) % watermark_objects])
      ZEF_CO_TRY(co_await read_owners(parts_.store));
    bool written = false;
    if (sent_)
      ZEF_CO_TRY_SET(written, co_await write_watermark(parts_.store, parts_.self, stored_, *sent_, parts_.rotates));
    if (written)
      slots_ = std::exchange(sent_, std::nullopt)->slots;
    else
      ZEF_CO_TRY(co_await read_back());
    ZEF_CHECK(slots_ <= parts_.log.slots_confirmed());  // garbage collection trims up to slots()
    slots_written_ = std::max(slots_written_, slots_);
    if (slots_ < slots) continue;
    releasable_ = std::max(releasable_, records);
    co_return Result<void>{};
  }
}

Task<> WatermarkWriter::run() {
  for (Backoff delays(std::chrono::milliseconds(50), std::chrono::seconds(2));;) {
    idle_ = !updating_since_ && !is_due();
    due_.reset();
    if (idle_) co_await due_.wait();
    updating_since_ = updating_since_.value_or(parts_.executor.now());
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
  }
}

}  // namespace zef::ledger
