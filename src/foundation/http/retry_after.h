// The Retry-After header (RFC 9110, section 10.2.3). Pure.
#pragma once

#include "base/executor.h"
#include "http/client.h"

namespace zef::http {

// The delay that the response states, in seconds or as a date, but at most `limit`. Zero if it states none.
[[nodiscard]] Duration retry_after(const Response& response, WallTime now, Duration limit);

}  // namespace zef::http
