// A deterministic model of this thread's CPU time: it prices signatures, allocations and allocated bytes as on a server
// CPU. Work that grows with untrusted input or with history is covered, because it allocates or verifies signatures.
//
// Thread rule: each thread has its own sum.
#pragma once

#include "base/executor.h"

namespace zef::sim {

[[nodiscard]] Duration cost_so_far();
void count_signature();

// Leaves out the work done during its lifetime: that of checkers, which run inside the calls of the observed process.
class Uncounted {
 public:
  Uncounted();
  Uncounted(const Uncounted&) = delete;
  Uncounted& operator=(const Uncounted&) = delete;
  ~Uncounted();

 private:
  std::uint64_t before_;
};

}  // namespace zef::sim
