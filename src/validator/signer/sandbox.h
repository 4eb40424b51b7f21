// Seccomp filters for processes that hold or guard a key. They are permanent, apply to threads that start later, and
// kill the process on a violation.
#pragma once

#include "base/result.h"

namespace zef::signer {

// Allows only exiting, and reading and writing this descriptor. The process cannot obtain more memory.
[[nodiscard]] Result<void> allow_only(int descriptor);

// Forbids accessing other processes and running programs. For a process with network connections.
[[nodiscard]] Result<void> keep_to_itself();

}  // namespace zef::signer
