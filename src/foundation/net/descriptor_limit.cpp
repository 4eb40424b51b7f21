#include "net/descriptor_limit.h"

#include <sys/resource.h>

#include <algorithm>
#include <limits>

namespace zef::net {

std::size_t descriptor_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : std::numeric_limits<std::size_t>::max();
}

void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

std::size_t connections_that_fit(std::size_t wanted, std::size_t servers) {
  constexpr std::size_t reserve_max = 2048;
  const std::size_t limit = descriptor_limit();
  return std::min(wanted, (limit - std::min(limit / 2, reserve_max)) / servers);
}

}  // namespace zef::net
