// The service log of a server: to stderr, and into the validator's store, where `zef logs` finds it (docs/operate/monitoring.md#logs).
//
//   const auto logs = ServerLogs::open(flags.log, {"worker", name});         // first of all: gathers from now on
//   ...
//   LogShipping shipping(**logs, loop, rng, store);                          // last: it uses all of these
//   return run_flow(loop, shipping.around(serve(..., shipping)));            // which calls shipping.start()
//
// Thread rule: the loop's thread; what is logged may come from any.
#pragma once

#include <memory>

#include "daemon/server_flags.h"
#include "logs/shipper.h"

namespace zef::daemon {

class ServerLogs {
 public:
  // Sets how this process logs, and who it is. Errors: io (the spool directory).
  [[nodiscard]] static Result<std::unique_ptr<ServerLogs>> open(const LogFlags& flags, log::Process who);
  ~ServerLogs();
  ServerLogs(const ServerLogs&) = delete;
  ServerLogs& operator=(const ServerLogs&) = delete;

 private:
  friend class LogShipping;
  ServerLogs() = default;
  std::unique_ptr<logs::Spool> spool_;  // nullptr: logs go to stderr only
  std::chrono::days keep_{};
};

class LogShipping {
 public:
  LogShipping(ServerLogs& logs, Executor& executor, Rng& rng, store::ObjectStore& store, bool short_lived = false);
  // From now on lines go to the store, which is known to be this validator's: nothing is written into one of others.
  void start();
  // Ships what has been logged, for at most two seconds, and then nothing more.
  [[nodiscard]] Task<> finish();
  // Runs the server; then what it logged comes into the store, its error included, if that is soon and it has started.
  // Else it stays in the spool directory.
  [[nodiscard]] Task<Result<terminal::ExitCode>> around(Task<Result<terminal::ExitCode>> serve);

 private:
  std::unique_ptr<logs::Shipper> shipper_;
  bool started_ = false;
};

}  // namespace zef::daemon
