#include "cli/program.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "cli/admin/costs_command.h"
#include "cli/admin/genesis_commands.h"
#include "cli/admin/keys_commands.h"
#include "cli/admin/logs_command.h"
#include "cli/admin/net_commands.h"
#include "cli/admin/operator_commands.h"
#include "cli/admin/status_command.h"
#include "cli/admin/store_commands.h"
#include "cli/audit/books_commands.h"
#include "cli/audit/commands.h"
#include "cli/epoch/commands.h"
#include "cli/server/balancer_command.h"
#include "cli/server/controller_commands.h"
#include "cli/server/faucet_command.h"
#include "cli/server/gateway_command.h"
#include "cli/server/signer_command.h"
#include "cli/server/worker_command.h"
#include "cli/shell_commands.h"
#include "cli/wallet/commands.h"
#include "crypto/verify_path.h"
#include "daemon/version.h"
#include "drills/bench.h"
#include "drills/demo.h"
#include "drills/drill.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;
using namespace drills;

namespace {

constexpr const char* exit_codes =
    "Exit status: 0 done; 1 a check or an operation failed; 2 wrong flags or input; 3 somebody does not answer, try\n"
    "again; 4 refused (wrong network, foreign store, wrong passphrase, a file that others may read); 5 damaged data;\n"
    "6 another process has taken over; 7 the machine does not allow it (busy port, full disk, permission).";

// The innermost command that the arguments got to.
const CLI::App& innermost(const CLI::App& app) {
  const CLI::App* at = &app;
  while (true) {
    const auto inner = at->get_subcommands();
    if (inner.empty()) return *at;
    at = inner.back();
  }
}

std::string command_name(const CLI::App& app) {
  if (app.get_parent() == nullptr) return "zef";
  return command_name(*app.get_parent()) + " " + app.get_name();
}

std::string one_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  return text;
}

// CLI11 looks for what is missing first, which is often missing because something is misspelt: that is named instead.
std::string what_is_wrong(const CLI::App& app, const CLI::ParseError& error) {
  const bool incomplete = error.get_exit_code() == static_cast<int>(CLI::ExitCodes::RequiredError);
  if (!incomplete && error.get_exit_code() != static_cast<int>(CLI::ExitCodes::ExtrasError)) return error.what();
  auto unknown = app.remaining(true);
  if (unknown.empty()) return error.what();
  // Every command would take it, were the word before it one.
  if (std::ranges::count(unknown, "--json") < std::ssize(unknown)) std::erase(unknown, "--json");
  // A word after an unknown flag may be its value, so the flag comes first.
  const auto flag = std::ranges::find_if(unknown, [](const std::string& word) { return word.starts_with('-'); });
  if (flag != unknown.end()) return fmt::format("there is no flag '{}'", *flag);
  const bool groups = innermost(app).get_require_subcommand_min() > 0;
  return fmt::format("{} '{}'", groups ? "there is no command" : "there is no place for", unknown.front());
}

std::string_view command_name(ErrorKind kind) {
  switch (kind) {
    case ErrorKind::invalid_input: return "invalid";
    case ErrorKind::not_found: return "not_found";
    case ErrorKind::refused: return "refused";
    case ErrorKind::corrupt: return "damaged";
    case ErrorKind::unavailable:
    case ErrorKind::cancelled: return "unavailable";
    case ErrorKind::fenced: return "fenced";
    case ErrorKind::io: return "io";
  }
  return "failed";
}

// Also of arguments that make no sense as a whole.
bool asks_for_json(int argc, const char* const* argv) {
  const std::span<const char* const> words(argv, static_cast<std::size_t>(argc));
  return std::ranges::any_of(words, [](std::string_view word) { return word == "--json"; });
}

// For people the last line on the screen, for programs an object on stdout too.
int tell_error(const Error& error, bool json) {
  const std::string message = one_line(error.message);
  if (json) print_json({{"ok", false}, {"error", command_name(error.kind)}, {"message", message}});
  print_err(fmt::format("zef: {}\n", message));
  return static_cast<int>(terminal::exit_code_of(error.kind));
}

int usage_error(const CLI::App& app, const std::string& what, bool json) {
  if (!json) print_err(app.help() + "\n");
  return tell_error({ErrorKind::invalid_input,
                     fmt::format("{}: {} '{}'", what, json ? "--help lists the flags of" : "see above the flags of",
                                 command_name(innermost(app)))},
                    json);
}

// "zef 0.1.0 (commit 0123456789ab of 2026-01-31)"
std::string version_text() {
  if (version.commit.empty()) return fmt::format("zef {}", version.number);
  return fmt::format("zef {} (commit {} of {})", version.number, version.commit, version.date);
}

}  // namespace

void add_commands(Program& program) {
  CLI::App& app = program.app;
  app.name("zef");
  app.description("A Zefchain validator, its network and its wallet, in one program");
  app.footer(exit_codes);
  app.require_subcommand(1);
  add_net_commands(program);
  add_genesis_commands(program);
  add_keys_commands(program);
  add_worker_command(program);
  add_balancer_command(program);
  add_gateway_command(program);
  add_faucet_command(program);
  add_signer_command(program);
  add_store_commands(program);
  add_controller_commands(program);
  add_status_command(program);
  add_operator_commands(program);
  add_epoch_commands(program);
  add_logs_command(program);
  add_costs_commands(program);
  add_audit_commands(program);
  add_books_commands(program);
  add_drill_commands(program);
  add_wallet_commands(program);
  add_demo_command(program);
  add_bench_command(program);
  add_shell_commands(program);
  app.set_version_flag("--version", version_text, "Print which version this is and exit");
}

namespace {

// What the arguments say; the status.
int run_command(int argc, const char* const* argv) {
  const bool json = asks_for_json(argc, argv);
  Program program;
  add_commands(program);
  try {
    program.app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    print_out(program.app.help());
    return 0;
  } catch (const CLI::CallForAllHelp&) {
    print_out(program.app.help("", CLI::AppFormatMode::All));
    return 0;
  } catch (const CLI::CallForVersion& asked) {
    print_out(fmt::format("{}\n", asked.what()));
    return 0;
  } catch (const CLI::ParseError& error) {
    return usage_error(program.app, what_is_wrong(program.app, error), json);
  }
  if (!program.chosen) return usage_error(program.app, "a command is missing", json);
  // Before the command, so that none begins something that it cannot verify.
  const auto& path = crypto::chosen_verify_path();
  const auto code = path ? program.chosen() : std::unexpected(path.error());
  return code ? static_cast<int>(*code) : tell_error(code.error(), json);
}

}  // namespace

int run_program(int argc, const char* const* argv) {
  const int status = run_command(argc, argv);
  const auto written = check_output();
  return written || status != 0 ? status : tell_error(written.error(), false);
}

}  // namespace zef::cli
