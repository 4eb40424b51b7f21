// The autoscaling driver for processes on one machine. A file holds the desired number of workers, and a supervisor
// (`zef net up`, or a service manager's path unit) starts and stops processes to match. The number therefore survives a
// controller's crash, and any local controller may change it.
//
// Thread rule: one executor. The file is small and local, so I/O is synchronous.
#pragma once

#include <filesystem>

#include "controller/driver.h"

namespace zef::controller {

// The file holds one decimal number and a newline. Errors: io, corrupt.
[[nodiscard]] Result<int> read_worker_count(const std::filesystem::path& file);
[[nodiscard]] Result<void> write_worker_count(const std::filesystem::path& file, int count);

class ProcessDriver final : public Driver {
 public:
  explicit ProcessDriver(std::filesystem::path file) : file_(std::move(file)) {}

  Task<Result<int>> current() override;
  Task<Result<void>> set(int count) override;
  Task<Result<void>> retire(std::string worker) override;

 private:
  std::filesystem::path file_;
};

}  // namespace zef::controller
