// What a process that holds or guards a key may still ask the kernel for. Both filters last until the process ends, hold
// for all threads made later, and kill the process that breaks them.
#pragma once

#include "base/result.h"

namespace zef::signer {

// Reads and writes of this one descriptor, and its own end: no file, no other socket, no more memory, no process.
[[nodiscard]] Result<void> allow_only(int descriptor);

// Everything but what reaches into other processes or starts programs. For a process with connections.
[[nodiscard]] Result<void> keep_to_itself();

}  // namespace zef::signer
