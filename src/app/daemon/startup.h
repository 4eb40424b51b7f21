// The part of a server's start that `zef config check` runs too, so that the two cannot disagree.
//
// A server's command first validates its flags and opens its local files. With `dry_run` it then returns: it binds no
// port, writes no file, prompts for nothing, and contacts no store, signer, HSM or KMS.
//
// Thread rule: the main thread.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include "daemon/server_logs.h"
#include "terminal/command.h"

namespace zef::daemon {

struct Startup {
  bool dry_run = false;
  terminal::UnusedSettings unused = {};

  // Opens the service log, and reports the unused settings in it. nullptr in a dry run.
  [[nodiscard]] Result<std::unique_ptr<ServerLogs>> open_logs(const LogFlags& flags, log::Process who) const;
};

// Like terminal::add_command, for a server that the configuration file describes.
template <class Flags, class Value>
std::pair<CLI::App&, Flags&> add_server(terminal::Program& program, std::string name, std::string description,
                                        Result<Value> (*run)(const Flags&, const Startup&)) {
  const auto flags = std::make_shared<Flags>();
  program.dry_runs[name] = [flags, run] { return terminal::as_exit(run(*flags, {.dry_run = true})); };
  const terminal::Action serve = [&program, flags, run] {
    return terminal::as_exit(run(*flags, {.unused = program.unused}));
  };
  return {terminal::add_command(program, program.app, std::move(name), std::move(description), serve), *flags};
}

// Prints a server's line on stdout. If the reader has stalled, a thread waits for it instead of the server.
void print_server_line(const codec::Json& line);

// The value of --max-connections, for each of `servers`. Lowers it, with a warning, to fit the limit on open files.
[[nodiscard]] std::size_t fit_max_connections(std::size_t wanted, std::size_t servers = 1);

struct ListenFlag {
  std::string_view flag;
  std::string address;  // "" or "off": none
};
// Errors: invalid_input (an address is malformed, or two need the same port).
[[nodiscard]] Result<void> check_listeners(std::initializer_list<ListenFlag> listeners);

}  // namespace zef::daemon
