// How `zef doctor` has a `zef validator` repair its store. That process has no internal port, so the request is the
// object `scrub-request`.
//
// Thread rule: that of the store.
#pragma once

#include <functional>

#include "base/executor.h"
#include "base/task.h"
#include "store/object_store.h"

namespace zef::daemon {

Task<Result<void>> request_scrub(store::ObjectStore& store);
// Calls `scrub` within 10 s of each request. Never returns.
Task<> serve_scrub_requests(Executor& executor, store::ObjectStore& store, std::function<void()> scrub);

}  // namespace zef::daemon
