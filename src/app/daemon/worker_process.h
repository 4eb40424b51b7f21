// A worker as a process of its own. Thread rule: the main thread.
#pragma once

#include "daemon/startup.h"
#include "daemon/worker_key.h"
#include "daemon/worker_tuning.h"

namespace zef::daemon {

struct WorkerFlags : ProcessFlags {
  std::string listen = "127.0.0.1:0";
  std::filesystem::path genesis;
  WorkerKeyFlags key;
  WorkerTuning tuning;
  std::string internal_listen = "127.0.0.1:0";
  std::string advertise;
  std::string internal_advertise;
  std::filesystem::path tls;
};

// Serves until SIGTERM, and then drains.
[[nodiscard]] Result<terminal::ExitCode> run_worker(const WorkerFlags& flags, const Startup& startup);

// Ends the process `limit` after this task starts, or after the last moment of a repair, whichever is later.
Task<> limit_stop(Executor& executor, std::chrono::seconds limit, std::function<bool()> is_repairing);

}  // namespace zef::daemon
