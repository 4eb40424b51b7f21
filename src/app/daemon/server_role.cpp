#include "daemon/server_role.h"

#include <utility>

#include "daemon/process_usage.h"
#include "daemon/version.h"

namespace zef::daemon {

ServerRole::ServerRole(Executor& executor, Rng& rng, store::ServerStore& store, std::string role, std::string name,
                       std::function<ServerWork()> work)
    : executor_(executor),
      store_(store),
      work_(std::move(work)),
      looked_(executor.now()),
      record_(executor, rng, store.without_retries(),
              {.role = std::move(role), .name = std::move(name), .usage = [this] { return usage(); }}) {}

costs::Usage ServerRole::usage() {
  const ServerWork work = work_ ? work_() : ServerWork{};
  const MonotonicTime now = executor_.now();
  kept_mb_s_ += static_cast<double>(work.book_bytes) / 1e6 *
                std::chrono::duration<double>(now - std::exchange(looked_, now)).count();
  costs::Usage used = costs::asked_of_store(store_.metrics());
  used.bytes_sent = work.bytes_sent;
  used.cpu_us =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(processor_time()).count());
  used.kept_mb_s = static_cast<std::uint64_t>(kept_mb_s_);
  used.operations = work.operations;
  used.fees = work.fees;
  return used;
}

}  // namespace zef::daemon
