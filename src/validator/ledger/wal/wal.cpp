#include "ledger/wal/wal.h"

#include <fmt/core.h>

#include <utility>

#include "base/backoff.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "ledger/wal/segment.h"
#include "store/errors.h"

namespace zef::ledger {
namespace {

constexpr Duration retry_first = std::chrono::milliseconds(20);
constexpr Duration retry_max = std::chrono::seconds(5);
// Reads of an undecodable slot before fencing, since the response may have been damaged in transit.
constexpr int damaged_reads_max = 3;
// Confirmed segments whose positions are kept, besides those that on_confirmed has yet to report.
constexpr std::size_t positions_kept = 1024;
constexpr std::size_t record_overhead_max = 2 + 8 + 5 + 4;

std::string who_took_it(const std::string& key, ByteView bytes) {
  const auto decoded = decode_slot(bytes);
  if (!decoded)
    return fmt::format("{} contains bytes that this worker did not write: {}", key, decoded.error().message);
  if (const auto* seal = std::get_if<Seal>(&*decoded))
    return fmt::format("this worker was taken over: worker {} wrote a SEAL at {}", seal->sealer.hex(), key);
  return fmt::format("{} contains a segment that this process did not write", key);
}

// The handler may destroy the WAL, and with it the member that holds the handler.
void call_handler(const std::weak_ptr<bool>& alive, auto& member, auto argument) {
  if (alive.expired() || !member) return;
  auto handler = std::move(member);
  handler(std::move(argument));
  if (!alive.expired()) member = std::move(handler);
}

}  // namespace

Wal::Wal(Executor& executor, store::ObjectStore& store, const WorkerId& worker, const Options& options)
    : executor_(executor),
      store_(store),
      worker_(worker),
      options_(options),
      next_slot_(options.first_slot),
      rate_(options.flushes_per_second_max, options.flush_burst),
      progress_(executor) {
  ZEF_CHECK(options.in_flight_max > 0);
  ZEF_CHECK(options.in_flight_max <= slots_in_flight_max);  // sealers rely on this bound
  ZEF_CHECK(options.flush_burst > 0);
  ZEF_CHECK(options.segment_bytes_max + record_overhead_max <= payload_bytes_max);
}

Wal::~Wal() {
  executor_.cancel(timer_);
  progress_.set();  // wakes drain()
}

RecordNumber Wal::append(protocol::ShardId shard, std::uint64_t shard_epoch, ByteView body) {
  if (fenced_) return appended_++;  // dropped: the worker is about to stop
  const RecordNumber number = appended_++;
  const std::size_t size = body.size() + record_overhead_max;
  ZEF_CHECK(size <= payload_bytes_max);
  if (pending_.empty() ||
      (pending_.back().count > 0 && pending_.back().payload.size() + size > options_.segment_bytes_max))
    pending_.push_back({.payload = std::exchange(spare_, {}), .count = 0, .since = executor_.now()});
  Pending& back = pending_.back();
  const std::size_t before = back.payload.size();
  append_stored_record(back.payload, shard, shard_epoch, body);
  ++back.count;
  backlog_ += back.payload.size() - before;
  wake();
  return number;
}

bool Wal::due(const Pending& front) const {
  return flights_.empty() || pending_.size() > 1 || front.payload.size() >= options_.flush_bytes ||
         executor_.now() >= front.since + options_.flush_delay;
}

// Called whenever pending records may have become sendable. The flush waits for the end of the event loop iteration, so
// that its records share a slot.
void Wal::wake() {
  if (fenced_ || flush_posted_ || pending_.empty() || flights_.size() >= options_.in_flight_max) return;
  if (!due(pending_.front())) return arm_timer();
  flush_posted_ = true;
  executor_.at_turn_end([this, still = std::weak_ptr<bool>(alive_)] {
    if (still.expired()) return;
    flush_posted_ = false;
    flush();
  });
}

void Wal::flush() {
  while (!fenced_ && !pending_.empty() && flights_.size() < options_.in_flight_max && due(pending_.front()) &&
         rate_.next_allowed() <= executor_.now()) {
    rate_.take(executor_.now());
    send_front();
  }
  ZEF_CHECK(fenced_ || !pending_.empty() || next_frozen_ == appended_);          // each record is pending or in a slot
  if (pending_.empty()) executor_.cancel(std::exchange(timer_, TimerId::none));  // avoids an idle wake-up
  arm_timer();
}

// Arms the only timer for when the first pending records are due and the flush rate allows a write. No timer is needed
// while all slots are in flight, because slot_is_in_store calls wake().
void Wal::arm_timer() {
  if (fenced_ || flush_posted_ || pending_.empty() || flights_.size() >= options_.in_flight_max) return;
  if (timer_ != TimerId::none) return;  // an early timer is armed again by flush()
  const MonotonicTime now = executor_.now();
  const MonotonicTime when_due = due(pending_.front()) ? now : pending_.front().since + options_.flush_delay;
  timer_ = executor_.after(std::max(when_due, rate_.next_allowed()) - now, [this] {
    timer_ = TimerId::none;
    flush();
  });
}

// Freezes the front of the pending records as the next slot, and sends it.
void Wal::send_front() {
  ZEF_CHECK(!fenced_);                                                               // rule 4
  ZEF_CHECK(flights_.size() < options_.in_flight_max);                               // rule 2
  ZEF_CHECK(next_frozen_ == (flights_.empty() ? confirmed_ : flights_.back().end));  // record numbers have no gap
  Pending front = std::move(pending_.front());
  pending_.pop_front();
  ZEF_CHECK(front.count > 0);  // position_of needs distinct first records
  SegmentHeader header{worker_, next_slot_, next_frozen_, front.count, previous_};
  if (!mutant("segment_without_confirmed_count")) header.unconfirmed = static_cast<std::uint8_t>(flights_.size() + 1);
  store::Content bytes = store::content(encode_segment(header, front.payload));
  ZEF_COSTLY_CHECK(decode_slot(*bytes).has_value());  // a successor can replay it
  previous_ = segment_hash(*bytes);
  flights_.push_back({.slot = next_slot_,
                      .first = next_frozen_,
                      .end = next_frozen_ + front.count,
                      .payload_bytes = front.payload.size(),
                      .hash = previous_,
                      .since = executor_.now()});
  ++next_slot_;
  next_frozen_ += front.count;
  ++metrics_.segments;
  metrics_.records += front.count;
  metrics_.bytes += front.payload.size();
  metrics_.bytes_compressed += bytes->size();
  constexpr std::size_t spare_room_max = 4U << 20;
  front.payload.clear();
  if (front.payload.capacity() <= spare_room_max) spare_ = std::move(front.payload);
  scope_.spawn(put_slot(flights_.back().slot, std::move(bytes)));
}

// For a mutant: drops the last record of a slot that was already sent.
store::Content batched_again(const store::Content& bytes) {
  auto segment = std::get<Segment>(*decode_slot(*bytes));
  if (segment.records.size() < 2) return bytes;
  segment.records.pop_back();
  --segment.header.record_count;
  return store::content(encode_segment(segment));
}

// Resends the same bytes until the slot is known to hold them (rule 1) or foreign bytes (rule 4). An ambiguous attempt
// may land at any time, which counts as success because all attempts are identical.
Task<void> Wal::put_slot(Slot slot, store::Content bytes) {
  const std::string key = slot_key(worker_, slot);
  Backoff delays(retry_first, retry_max);
  int damaged_reads = 0;
  for (;;) {
    ZEF_CHECK(slot >= slots_confirmed());  // rule 3: a slot is not confirmed while its outcome is unknown
    ZEF_COSTLY_CHECK(segment_hash(*bytes) == flights_[slot - slots_confirmed()].hash);  // rule 1: retries are identical
    const auto outcome = co_await store_.append(key, bytes);
    if (fenced_) co_return;
    if (!outcome) report_outage(slot, outcome.error());
    bool done = outcome && std::holds_alternative<store::Created>(*outcome);
    if (outcome && !done) done = co_await settle_exists(key, bytes, damaged_reads);
    if (fenced_) co_return;
    if (!done && mutant("rebatch_slot")) bytes = batched_again(bytes);
    if (done) co_return slot_is_in_store(slot);
    co_await sleep_for(executor_, delays.take());
    if (fenced_) co_return;
  }
}

// Returns whether the existing slot holds these bytes, and fences the WAL if it holds others. If the result is false
// and the WAL is not fenced, the caller retries.
Task<bool> Wal::settle_exists(std::string key, const store::Content& bytes, int& damaged_reads) {
  const auto found = co_await store_.get(key);
  if (fenced_) co_return false;
  if (!found) {
    if (found.error().kind == store::StoreErrorKind::corrupt || found.error().kind == store::StoreErrorKind::denied)
      log::warning("ledger", "cannot read back {}: {}", key, found.error().message);
    co_return false;
  }
  // The store's two responses disagree. Another PUT resolves that.
  if (!*found) co_return false;
  if ((*found)->bytes == *bytes || mutant("foreign_slot_is_ours")) co_return true;
  if (!decode_slot((*found)->bytes) && ++damaged_reads < damaged_reads_max) co_return false;
  fence(who_took_it(key, (*found)->bytes));
  co_return false;
}

// Rule 3: confirmed moves only over a prefix of slots that are all in the store.
void Wal::slot_is_in_store(Slot slot) {
  if (mutant("confirm_out_of_order")) {
    if (flights_.empty() || slot < flights_.front().slot) return;
    for (Flight& flight : flights_) flight.in_store |= flight.slot <= slot;
  }
  ZEF_CHECK(!fenced_);  // rule 4: a fenced WAL confirms nothing
  ZEF_CHECK(slot >= slots_confirmed());
  ZEF_CHECK(slot < next_slot_);
  flights_[slot - flights_.front().slot].in_store = true;
  while (!flights_.empty() && flights_.front().in_store) {
    const Flight& front = flights_.front();
    ZEF_CHECK(front.first == confirmed_);  // rule 3
    ZEF_CHECK(backlog_ >= front.payload_bytes);
    confirmed_ = front.end;
    last_confirmed_hash_ = front.hash;
    backlog_ -= front.payload_bytes;
    recent_segments_.push_back({front.first, front.end, front.slot});
    flights_.pop_front();
    notify_confirmed();
  }
  ZEF_CHECK((confirmed_ == appended_) == (backlog_ == 0));  // the backlog is exactly the unconfirmed records
  wake();
}

void Wal::fence(std::string why) {
  ZEF_CHECK(!fenced_);  // rule 4: on_fenced is called once
  fenced_ = true;
  fenced_by_ = {ErrorKind::fenced, std::move(why)};
  log::error("ledger", "worker {}: {}", worker_.hex(), fenced_by_.message);
  executor_.cancel(std::exchange(timer_, TimerId::none));
  pending_.clear();
  call_later(on_fenced_, fenced_by_);
  progress_.set();
  progress_.reset();
}

void Wal::notify_confirmed() {
  progress_.set();
  progress_.reset();
  if (std::exchange(confirmed_posted_, true)) return;
  executor_.post([this, still = std::weak_ptr<bool>(alive_)] {
    if (still.expired() || fenced_) return;
    confirmed_posted_ = false;
    while (recent_segments_.size() > positions_kept && recent_segments_.front().end <= reported_)
      recent_segments_.pop_front();
    ZEF_CHECK(reported_ < confirmed_);  // on_confirmed reports only growth
    reported_ = confirmed_;
    call_handler(still, on_confirmed_, reported_);
  });
}

// Reports only the first slot's errors: later slots fail for the same reason, and cannot be confirmed before it.
void Wal::report_outage(Slot slot, const store::StoreError& error) {
  const bool refuses = error.kind == store::StoreErrorKind::denied || error.kind == store::StoreErrorKind::invalid ||
                       error.kind == store::StoreErrorKind::corrupt;
  if (!refuses || flights_.empty() || slot != flights_.front().slot) return;
  call_later(on_outage_, store::to_error(error));
}

// Callbacks run from the executor, never inside the WAL's own tasks, so that they may destroy the WAL.
template <class Handler>
void Wal::call_later(Handler& handler, Error error) {
  executor_.post([&handler, still = std::weak_ptr<bool>(alive_), error = std::move(error)] {
    call_handler(still, handler, error);
  });
}

Wal::Position Wal::position_of(RecordNumber record) const {
  const auto after = std::ranges::upper_bound(recent_segments_, record, {}, &ConfirmedSegment::first);
  ZEF_CHECK(after != recent_segments_.begin());  // the position has not been forgotten
  const ConfirmedSegment& segment = *std::prev(after);
  ZEF_CHECK(record < segment.end);  // the record is confirmed
  return {segment.slot, static_cast<std::uint32_t>(record - segment.first)};
}

Task<Result<void>> Wal::drain() {
  const std::weak_ptr<bool> still = alive_;
  const RecordNumber target = appended_;
  for (;;) {
    if (fenced_) co_return std::unexpected(fenced_by_);
    if (confirmed_ >= target) co_return Result<void>{};
    co_await progress_.wait();
    if (still.expired()) co_return fail(ErrorKind::cancelled, "the WAL was closed before all records were durable");
  }
}

}  // namespace zef::ledger
