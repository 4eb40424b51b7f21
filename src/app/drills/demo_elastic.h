// The demo's last act, on a network of one validator of its own: workers are added as the load rises; when the load has
// ended, `zef validator` takes over the same store, rests, and wakes for one payment.
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "net/loop.h"

namespace zef::drills {

// An error names the step that failed.
[[nodiscard]] Task<Result<void>> show_elasticity(net::Loop& loop, std::function<void(const std::string& text)> print);

}  // namespace zef::drills
