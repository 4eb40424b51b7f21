// The program `zef`: all commands, from arguments to exit status.
//
// Thread rule: the main thread, once per process (tests call it several times, with commands that start nothing).
#pragma once

#include "terminal/configuration.h"

namespace zef::cli {

// Registers every command. Parsing the arguments fills in the result.
std::shared_ptr<const terminal::Configuration> add_commands(terminal::Program& program);

// The value of "error" in the JSON of a failure.
[[nodiscard]] std::string_view json_name_of(ErrorKind kind);

// Parses, runs, prints what went wrong on stderr, and returns the exit status.
[[nodiscard]] int run_program(int argc, const char* const* argv);

}  // namespace zef::cli
