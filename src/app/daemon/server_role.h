// What every server process of a validator does beside its work: it stands in the register of processes, with what it
// uses (costs/process_register.h).
//
//   ServerRole role(loop, rng, store, "worker", "w0", [&] { return ServerWork{...}; });
//   role.serve("127.0.0.1:40001");   // once it serves
//   ...
//   co_await role.end();   // when all else is done
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include <functional>
#include <string>

#include "costs/process_register.h"
#include "store/server_store.h"

namespace zef::daemon {

// What only the role itself knows of what it has done so far.
struct ServerWork {
  std::uint64_t operations = 0;  // requests of accounts executed
  std::uint64_t fees = 0;        // earned with them
  std::uint64_t bytes_sent = 0;  // to clients
  std::uint64_t book_bytes = 0;  // in the store at this moment, which this process answers for
};

class ServerRole {
 public:
  ServerRole(Executor& executor, Rng& rng, store::ServerStore& store, std::string role, std::string name,
             std::function<ServerWork()> work = {});

  // `metrics`: where monitoring finds this process; empty: nowhere.
  void serve(const std::string& metrics) {
    if (!metrics.empty()) record_.set_fact("metrics", metrics);
    record_.start();
  }
  [[nodiscard]] Task<void> end() { return record_.end(); }
  [[nodiscard]] costs::Usage usage();  // so far, but for the time

 private:
  Executor& executor_;
  store::ServerStore& store_;
  std::function<ServerWork()> work_;
  MonotonicTime looked_;  // at the books
  double kept_mb_s_ = 0;  // up to then
  costs::ProcessRecord record_;
};

}  // namespace zef::daemon
