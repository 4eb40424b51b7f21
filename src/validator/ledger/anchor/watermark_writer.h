// Keeps a worker's watermark in the anchor. Output leaves only when the watermark covers its slot (A5). A closed
// watermark fences the worker, even if a rollback has erased the SEAL. So does one that the worker has not written: its
// machine was then reverted with its memory.
//
// Thread rule: one executor. The callbacks must not destroy this object.
#pragma once

#include "ledger/anchor/watermark.h"
#include "ledger/wal/wal.h"

namespace zef::ledger {

class WatermarkWriter {
 public:
  struct Options {
    Duration overdue_after = std::chrono::seconds(10);  // without a confirmation from the anchor
  };
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    WorkerId self;
    Wal& log;
    bool rotates = false;               // A10
    std::function<void()> on_progress;  // releasable() may have grown
    std::function<void(Error)> on_fenced;
    std::function<void()> on_lost;  // the anchor has lost what it confirmed
  };
  WatermarkWriter(Parts parts, Options options);

  // Output that depends on the records below this number may leave. Also starts the write that is due, so call it
  // whenever the WAL has grown.
  [[nodiscard]] RecordNumber releasable();
  // Waits until releasable() reaches `records`. Returns false if the deadline comes first.
  Task<bool> await_releasable(RecordNumber records, MonotonicTime deadline);
  // The slots that a sealer is sure to know of, even if the head is lost.
  [[nodiscard]] Slot slots() const { return slots_; }
  [[nodiscard]] const StoredWatermark& stored() const { return stored_; }
  [[nodiscard]] bool is_overdue() const;
  // Explains why the watermark cannot be updated. Empty unless an update is overdue.
  [[nodiscard]] std::string error() const;

 private:
  Task<> run();
  Task<Result<void>> update();
  Task<Result<void>> read_back();
  [[nodiscard]] bool is_due() const { return parts_.log.slots_confirmed() > slots_; }

  Parts parts_;
  Options options_;
  Slot slots_ = 0;                 // anchored
  Slot slots_written_ = 0;         // the most that were ever anchored
  std::optional<Watermark> sent_;  // until it is known to be stored
  StoredWatermark stored_;
  RecordNumber releasable_ = 0;
  std::optional<MonotonicTime> updating_since_;
  std::string failure_;
  bool idle_ = false;
  Event due_;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::ledger
