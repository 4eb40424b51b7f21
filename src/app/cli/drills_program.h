// `zef bench` and `zef drill` need an S3 server, a forger and flood generators, which do not belong in a validator. They
// are in a second program, `zef-drills`, which is installed beside `zef` and takes the same command lines.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

inline constexpr const char* drill_description =
    "Inject failures into a local network under load, and report what clients observe";
inline constexpr const char* bench_description =
    "Measure throughput, latency and CPU time on a temporary local network";

// Registers the two commands.
using AddDrills = void (*)(terminal::Program& program);

// Registers only their names, for the help of `zef`.
void add_drills_names(terminal::Program& program);

// Replaces this process by `zef-drills` if the command line runs or describes one of its commands. `argv` ends with a
// null pointer, as that of main() does. Errors: io, if the command cannot do without that program.
[[nodiscard]] Result<void> forward_to_drills_program(int argc, const char* const* argv);

}  // namespace zef::cli
