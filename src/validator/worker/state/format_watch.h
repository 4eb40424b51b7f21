// The store's format as a worker knows it. In format 5, workers of release 0.5.0 may still serve beside this one, so it
// must write nothing that they cannot read. It follows the store until `zef store upgrade` has raised the format.
//
// Thread rule: one executor.
#pragma once

#include "base/executor.h"
#include "base/task.h"
#include "ledger/identity/formats.h"

namespace zef::worker {

class FormatWatch {
 public:
  FormatWatch(Executor& executor, store::ObjectStore& store) : executor_(executor), store_(store) {}

  // Call before the worker's first write. Errors: those of ledger::check_and_mark_format().
  Task<Result<void>> check(ledger::WorkerId self);
  void start() { scope_.spawn(watch()); }

  // A10: whether the worker's watermark may rotate. Then no copy of the store from before its upgrade has this worker,
  // so release 0.5.0 finds such a copy to be stale without reading the watermark.
  [[nodiscard]] bool began_upgraded() const { return began_upgraded_; }
  // Whether the worker may log the records of rules P.
  [[nodiscard]] bool has_rounds() const { return format_ == ledger::store_format; }

 private:
  Task<> watch();

  Executor& executor_;
  store::ObjectStore& store_;
  std::uint32_t format_ = ledger::served_format_min;
  bool began_upgraded_ = false;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
