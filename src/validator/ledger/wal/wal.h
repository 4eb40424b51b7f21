// A worker's write-ahead log (WAL). It batches records into segments and writes each to the next slot in the store.
// Output that depends on a record may leave once the record is confirmed (docs/internals/storage.md#the-write-ahead-log).
//
// 1. A slot's bytes are frozen before the first send, so retries are identical.
// 2. At most Options::in_flight_max PUTs are in flight.
// 3. Output commit: confirmed() counts only records whose slot *and all earlier slots* are stored.
// 4. Fencing: if a slot holds a SEAL or foreign bytes, on_fenced is called once and nothing more is confirmed.
//
// Thread rule: one executor. Callbacks are posted, never run inside append() or one another, and may destroy the WAL.
// Destruction is always safe, though writes in flight may still land. Memory: the caller bounds unconfirmed records by
// refusing requests while backlog_bytes() exceeds Options::backlog_bytes_max.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>

#include "base/task.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::ledger {

// A record in a segment. `body` is BCS(shard::Record).
struct LogRecord {
  protocol::ShardId shard;
  std::uint64_t shard_epoch = 0;
  Bytes body;
};

class Wal {
 public:
  struct Options {
    std::size_t in_flight_max = slots_in_flight_max;       // must not exceed this default
    Duration flush_delay = std::chrono::milliseconds(25);  // applies only while a PUT is in flight
    std::size_t flush_bytes = 1U << 20;                    // flushed when this much is buffered
    std::size_t segment_bytes_max = 4U << 20;
    double flushes_per_second_max = 0;  // sustained; 0: unlimited (file store). 40 on a store that bills requests
    std::size_t flush_burst = 8;
    std::size_t backlog_bytes_max = 64U << 20;
    Slot first_slot = 0;  // for tests; must equal the head's `trim`
  };
  struct Metrics {
    std::uint64_t segments = 0, records = 0, bytes = 0, bytes_compressed = 0;
  };

  // A new WAL: slot 0 is free because the worker id is new. The store must outlive the WAL.
  Wal(Executor& executor, store::ObjectStore& store, const WorkerId& worker, const Options& options);
  ~Wal();

  // Called on the executor whenever confirmed() has grown.
  void on_confirmed(std::move_only_function<void(RecordNumber confirmed)> callback) {
    on_confirmed_ = std::move(callback);
  }
  // Called once if another process has sealed this WAL. The worker must stop at once, without responding to any query.
  void on_fenced(std::move_only_function<void(Error why)> callback) { on_fenced_ = std::move(callback); }
  // Called for each attempt that the store refuses outright (full, denied). The WAL retries every 20 ms to 5 s, so it
  // resumes after the outage.
  void on_outage(std::move_only_function<void(const Error& why)> callback) { on_outage_ = std::move(callback); }

  // Buffers a record and returns its number. Records from one event loop iteration are sent together.
  RecordNumber append(const LogRecord& record) { return append(record.shard, record.shard_epoch, record.body); }
  RecordNumber append(protocol::ShardId shard, std::uint64_t shard_epoch, ByteView body);
  // All records with a number below this are durable.
  [[nodiscard]] RecordNumber confirmed() const { return confirmed_; }
  // One past the newest record. A response computed now may leave when confirmed() reaches this.
  [[nodiscard]] RecordNumber appended() const { return appended_; }
  [[nodiscard]] std::size_t backlog_bytes() const { return backlog_; }
  // The age of the oldest record that has not been sent to the store.
  [[nodiscard]] Duration waiting() const {
    return pending_.empty() ? Duration::zero() : executor_.now() - pending_.front().since;
  }
  // How long the oldest unconfirmed slot has been in flight.
  [[nodiscard]] Duration writing() const {
    return flights_.empty() ? Duration::zero() : executor_.now() - flights_.front().since;
  }
  [[nodiscard]] Duration flush_interval() const { return std::max(options_.flush_delay, rate_.interval()); }
  // All slots below this are stored, so a search for the first free slot may start here.
  [[nodiscard]] Slot slots_confirmed() const { return next_slot_ - flights_.size(); }
  [[nodiscard]] const crypto::Hash& last_confirmed_hash() const { return last_confirmed_hash_; }
  // The position of a confirmed record.
  struct Position {
    Slot slot = 0;
    std::uint32_t index = 0;  // of the record in its segment
  };
  [[nodiscard]] Position position_of(RecordNumber confirmed_record) const;  // recent ones only: from on_confirmed
  [[nodiscard]] Metrics metrics() const { return metrics_; }
  [[nodiscard]] std::size_t slots_in_flight() const { return flights_.size(); }

  // Waits until everything appended so far is durable, or fenced (an error).
  Task<Result<void>> drain();

 private:
  // Records that wait for a slot. The payload grows in place, so that sending copies it only once.
  struct Pending {
    Bytes payload;
    std::uint32_t count = 0;
    MonotonicTime since;  // of the first record
  };

  // A frozen slot that is in flight, or stored ahead of an earlier one.
  struct Flight {
    Slot slot = 0;
    RecordNumber first = 0;
    RecordNumber end = 0;
    std::size_t payload_bytes = 0;
    crypto::Hash hash;
    MonotonicTime since;
    bool in_store = false;
  };

  struct ConfirmedSegment {
    RecordNumber first;
    RecordNumber end;
    Slot slot;
  };

  // A token bucket, represented by the time at which it is full again.
  class FlushRate {
   public:
    FlushRate(double per_second, std::size_t burst)
        : interval_(per_second > 0 ? Duration(static_cast<Duration::rep>(1e9 / per_second)) : Duration::zero()),
          tolerance_(interval_ * static_cast<Duration::rep>(burst - 1)) {}

    [[nodiscard]] Duration interval() const { return interval_; }
    [[nodiscard]] MonotonicTime next_allowed() const { return full_again_ - tolerance_; }
    void take(MonotonicTime now) { full_again_ = std::max(full_again_, now) + interval_; }

   private:
    Duration interval_;
    Duration tolerance_;
    MonotonicTime full_again_{};
  };

  void wake();
  void flush();
  void arm_timer();
  [[nodiscard]] bool due(const Pending& pending) const;
  void send_front();
  Task<void> put_slot(Slot slot, store::Content bytes);
  Task<bool> settle_exists(std::string key, const store::Content& bytes, int& damaged_reads);
  void slot_is_in_store(Slot slot);
  void fence(std::string why);
  void notify_confirmed();
  void report_outage(Slot slot, const store::StoreError& error);
  template <class Handler>
  void call_later(Handler& handler, Error error);

  Executor& executor_;
  store::ObjectStore& store_;
  const WorkerId worker_;
  const Options options_;

  std::deque<Pending> pending_;  // all but the last are full
  Bytes spare_;                  // a reused buffer for the next payload
  std::deque<Flight> flights_;   // consecutive slots; the first is not in the store, or there is none
  Slot next_slot_;
  RecordNumber next_frozen_ = 0;      // first record that no slot holds yet
  crypto::Hash previous_;             // of the last frozen segment
  crypto::Hash last_confirmed_hash_;  // of the last confirmed segment
  RecordNumber appended_ = 0;
  RecordNumber confirmed_ = 0;
  std::size_t backlog_ = 0;
  bool fenced_ = false;
  Error fenced_by_;
  Metrics metrics_;

  FlushRate rate_;
  bool flush_posted_ = false;
  TimerId timer_ = TimerId::none;

  std::deque<ConfirmedSegment> recent_segments_;
  bool confirmed_posted_ = false;
  RecordNumber reported_ = 0;
  std::move_only_function<void(RecordNumber)> on_confirmed_;
  std::move_only_function<void(Error)> on_fenced_;
  std::move_only_function<void(const Error&)> on_outage_;
  Event progress_;  // pulsed to wake drain()

  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // expires with the WAL, for posted callbacks
  TaskScope scope_;                                             // last: its tasks use all of the above
};

}  // namespace zef::ledger
