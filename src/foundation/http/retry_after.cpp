#include "http/retry_after.h"

#include <algorithm>
#include <charconv>
#include <ctime>

namespace zef::http {

Duration retry_after(const Response& response, WallTime now, Duration limit) {
  using std::chrono::seconds;
  const std::string text(response.header("Retry-After"));
  const std::int64_t most = std::chrono::floor<seconds>(limit).count();
  std::int64_t delay = 0;
  if (text.find_first_not_of("0123456789") == std::string::npos) {
    if (std::from_chars(text.data(), text.data() + text.size(), delay).ec == std::errc::result_out_of_range)
      delay = most;
  } else if (std::tm date{}; ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date) != nullptr) {
    delay = ::timegm(&date) - std::chrono::floor<seconds>(now.time_since_epoch()).count();
  }
  return seconds(std::clamp<std::int64_t>(delay, 0, most));
}

}  // namespace zef::http
