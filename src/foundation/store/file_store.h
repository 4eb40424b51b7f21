// The file provider: an object store in a local directory, the embedded default. See file_directory.h for the layout, for why
// several processes may share a directory, and for what survives what.
//
// Thread rule: the store and its tasks belong to one executor; disk calls run on `threads` threads of its own, and
// appends on one more; their outcomes are posted. The store may be destroyed with work in progress: it waits for the
// disk calls that have started, and tasks that still wait are never resumed (their owner drops them). The executor must
// outlive the store.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/executor.h"
#include "base/result.h"
#include "store/file_directory.h"
#include "store/object_store.h"

namespace zef::store {

struct FileOptions : DirectoryOptions {
  std::size_t threads = 4;
  std::size_t queue_max = 4096;  // waiting calls; more are `throttled`
  // A directory that is not a store yet, or does not exist, is left as it is until the first write. Until then the
  // store is empty, unless another process makes it one.
  bool create_at_first_write = false;
};

[[nodiscard]] Result<std::unique_ptr<ObjectStore>> make_file_store(Executor& executor, const std::string& path,
                                                                   FileOptions options = {});

}  // namespace zef::store
