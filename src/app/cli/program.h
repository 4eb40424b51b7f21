// The program `zef`: all commands, from arguments to exit status.
//
// Thread rule: the main thread, once per process (tests call it several times, with commands that start nothing).
#pragma once

#include <memory>
#include <string_view>

#include "base/result.h"

namespace zef::terminal {
struct Configuration;
struct Program;
}  // namespace zef::terminal

namespace zef::cli {

// Registers the further commands of a program that extends `zef`.
using AddCommands = void (*)(terminal::Program& program);

// Registers every command. Parsing the arguments fills in the result.
std::shared_ptr<const terminal::Configuration> add_commands(terminal::Program& program, AddCommands add_more = nullptr);

// The value of "error" in the JSON of a failure.
[[nodiscard]] std::string_view json_name_of(ErrorKind kind);

// Parses, runs, prints what went wrong on stderr, and returns the exit status.
[[nodiscard]] int run_program(int argc, const char* const* argv, AddCommands add_more = nullptr);

// The body of main(): prepares the process and calls run_program().
[[nodiscard]] int run_process(int argc, const char* const* argv, AddCommands add_more = nullptr);

}  // namespace zef::cli
