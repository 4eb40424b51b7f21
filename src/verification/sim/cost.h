// What the code of this thread has cost, by a model that gives the same sum in every run and on every machine:
// signatures, allocations and allocated bytes, at what they take on a server's processor. Work that grows with what
// strangers send or with the past allocates on its way, or checks signatures.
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
