#include "cli/program.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <span>

#include "base/keyed_hash.h"
#include "cli/commands.h"
#include "cli/help/help.h"
#include "cli/wallet/commands.h"
#include "crypto/keys.h"
#include "crypto/verify_path.h"
#include "demo/demo.h"
#include "drills/commands.h"
#include "net/descriptor_limit.h"
#include "net/system_rng.h"
#include "terminal/configuration.h"
#include "wallet/cheques/cheque_link.h"

// Has jemalloc, if it is linked, use huge pages, because a worker accesses a large state at random.
extern "C" const char* malloc_conf = "thp:always,metadata_thp:auto";  // NOLINT(readability-identifier-naming)

namespace zef::cli {

using namespace terminal;

namespace {

// The innermost command that the arguments got to.
const CLI::App& innermost(const CLI::App& app) {
  const auto inner = app.get_subcommands();
  return inner.empty() ? app : innermost(*inner.back());
}

std::string one_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  return text;
}

using Arguments = std::span<const char* const>;  // without the program's name

Arguments arguments_of(int argc, const char* const* argv) {
  return Arguments(argv, static_cast<std::size_t>(argc)).subspan(argc > 0 ? 1 : 0);
}

// Even if the arguments cannot be parsed.
bool asks_for_json(Arguments words) { return std::ranges::count(words, std::string_view("--json")) > 0; }

// CLI11 first reports what is missing or malformed, which is often the result of a misspelt word. That word is named
// instead, with the command that it follows.
std::pair<std::string, const CLI::App*> diagnose(const CLI::App& program, Arguments words,
                                                 const CLI::ParseError& error) {
  const CLI::App* app = &program;
  for (const std::string word : words) {
    if (word == "--json") continue;  // the command would accept it, if its name were right
    if (word.starts_with('-')) break;
    if (const CLI::App* inner = subcommand_named(*app, word); inner != nullptr) {
      app = inner;
      continue;
    }
    const bool has_arguments = std::ranges::any_of(flag_help_of(*app), &FlagHelp::positional);
    if (!has_arguments && !sections_of(*app).empty()) return {unknown_command(*app, word), app};
    break;
  }
  app = &innermost(program);
  auto unknown = program.remaining(true);
  std::erase(unknown, "--");
  if (std::ranges::count(unknown, "--json") < std::ssize(unknown)) std::erase(unknown, "--json");
  // A word after an unknown flag may be its value, so the flag comes first.
  const auto flag = std::ranges::find_if(unknown, [](const std::string& word) { return word.starts_with('-'); });
  if (flag != unknown.end()) return {unknown_flag(*app, *flag), app};
  if (!unknown.empty()) return {fmt::format("unexpected argument '{}'", unknown.front()), app};
  return {app->get_require_subcommand_min() > 0 ? "a command is required" : plain_message(error.what()), app};
}

// Refuses what was given to the parent of `command`, as in `zef validator --store URL init`, where it would be ignored.
std::optional<std::string> misplaced_argument(const CLI::App& command) {
  const auto& given = command.get_parent()->parse_order();
  if (given.empty()) return std::nullopt;
  const CLI::Option& first = *given.front();
  if (!first.nonpositional())
    return fmt::format("unexpected argument '{}' before '{}'", first.results().front(), command.get_name());
  if (command.get_option_no_throw(first.get_name()) != nullptr) return unknown_flag(command, first.get_name());
  return fmt::format("'{}' takes no {}", command_path(command), first.get_name());
}

// A flag that has lost its value, as to an unset shell variable. CLI11 takes the next word instead, even --dry-run.
std::optional<std::string> flag_without_value(const CLI::App& command, Arguments words) {
  const auto flag_in = [&command](const std::string& word) -> const CLI::Option* {
    return word.starts_with('-') ? command.get_option_no_throw(word.substr(0, word.find('='))) : nullptr;
  };
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    std::string word = words[i];
    if (word == "--") break;
    const CLI::Option* flag = flag_in(word);
    if (flag == nullptr || flag->get_items_expected_min() == 0) continue;
    const std::size_t equals = word.find('=');
    if (equals == word.size() - 1) return word.substr(0, equals);
    if (equals != std::string::npos) continue;
    ++i;  // to the value
    if (flag_in(words[i]) != nullptr) return word;
  }
  return std::nullopt;
}

// Prints the error on stderr, and with `json` on stdout too. Returns the exit status.
int print_error(const Error& error, bool json) {
  const std::string message = one_line(wallet::without_link_keys(error.message));  // errors quote arguments
  if (json) print_json({{"ok", false}, {"error", json_name_of(error.kind)}, {"message", message}});
  print_err("zef: {}\n", message);
  return static_cast<int>(terminal::exit_code_of(error.kind));
}

int usage_error(const CLI::App& app, const std::string& what, bool json) {
  if (!json) print_err(help_of(app) + "\n");
  const std::string hint = fmt::format(
      fmt::runtime(json ? "--help shows the usage of '{}'" : "the usage of '{}' is above"), command_path(app));
  return print_error({ErrorKind::invalid_input, fmt::format("{} ({})", what, hint)}, json);
}

}  // namespace

std::string_view json_name_of(ErrorKind kind) {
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

namespace {

void describe_program(CLI::App& app) {
  app.name("zef");
  app.description("The reference validator and wallet for Zefchain, a Byzantine fault-tolerant payment network");
  app.option_defaults()->always_capture_default();  // every command inherits it
  app.require_subcommand(1);
}

int run_parsed(Program& program, const Configuration& configuration, Arguments words) {
  const bool json = asks_for_json(words);
  const CLI::App& command = innermost(program.app);
  if (!program.chosen) return usage_error(command, "a command is required", json);
  if (const auto problem = misplaced_argument(command)) return usage_error(command, *problem, json);
  if (const auto flag = flag_without_value(command, words))
    return usage_error(
        command,
        fmt::format("{0} needs a value; check for an unset shell variable, or write {0}=VALUE if it looks like a flag",
                    *flag),
        json);
  if (const auto paths = check_paths(command); !paths) return print_error(paths.error(), json);
  // Before the command, so that none begins something that it cannot verify.
  const auto& path = crypto::chosen_verify_path();
  const auto code = path ? program.chosen() : std::unexpected(path.error());
  return code ? static_cast<int>(*code) : print_error(configuration.with_origins(code.error()), json);
}

// Registering all commands takes longer than a payment. A command that reads no configuration file needs only its own
// group, unless there is help or an error to print. Returns whether the arguments were parsed.
bool parse_in_own_group(Program& program, int argc, const char* const* argv) try {
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (first != "wallet" && first != "version") return false;
  describe_program(program.app);
  first == "wallet" ? add_wallet_commands(program) : add_shell_commands(program);
  program.app.parse(argc, argv);
  return true;
} catch (const CLI::ParseError&) {
  return false;
}

// Runs the command that the arguments name, and returns its exit status.
int run_command(int argc, const char* const* argv, AddCommands add_more) {
  const Arguments words = arguments_of(argc, argv);
  const bool json = asks_for_json(words);
  if (Program part; parse_in_own_group(part, argc, argv)) return run_parsed(part, {}, words);
  Program program;
  const auto configuration = add_commands(program, add_more);
  try {
    program.app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    print_out(help_of(innermost(program.app)));
    return 0;
  } catch (const CLI::CallForVersion& asked) {
    print_out("{}\n", asked.what());
    return 0;
  } catch (const CLI::ParseError& error) {
    if (configuration->error) return print_error(*configuration->error, json);
    const auto [what, app] = diagnose(program.app, words, error);
    return usage_error(*app, what, json);
  }
  if (configuration->error) return print_error(*configuration->error, json);
  return run_parsed(program, *configuration, words);
}

}  // namespace

std::shared_ptr<const Configuration> add_commands(Program& program, AddCommands add_more) {
  CLI::App& app = program.app;
  describe_program(app);
  add_net_commands(program);
  add_validator_command(program);
  add_genesis_commands(program);
  add_config_commands(program);
  add_keys_commands(program);
  add_worker_command(program);
  add_balancer_command(program);
  add_gateway_command(program);
  add_faucet_command(program);
  add_signer_command(program);
  add_store_commands(program);
  add_controller_commands(program);
  add_status_command(program);
  add_doctor_command(program);
  add_operator_commands(program);
  add_epoch_commands(program);
  add_logs_command(program);
  add_costs_commands(program);
  add_audit_commands(program);
  add_wallet_commands(program);
  demo::add_demo_command(program);
  drills::add_drill_commands(program);
  drills::add_bench_command(program);
  add_shell_commands(program);
  if (add_more != nullptr) add_more(program);
  return add_configuration(program);  // last, as it covers the flags of all other commands
}

int run_program(int argc, const char* const* argv, AddCommands add_more) {
  const int status = run_command(argc, argv, add_more);
  ignore_closed_output();
  const auto written = check_output();
  return written || status != 0 ? status : print_error(written.error(), false);
}

int run_process(int argc, const char* const* argv, AddCommands add_more) {
  std::signal(SIGPIPE, SIG_IGN);  // a closed socket or pipe fails one write, not the process
  net::raise_descriptor_limit();
  if (const auto ready = crypto::protect_process(); !ready)
    return print_error(ready.error(), asks_for_json(arguments_of(argc, argv)));
  net::SystemRng rng;
  set_hash_key({rng.next_u64(), rng.next_u64()});
  return run_program(argc, argv, add_more);
}

}  // namespace zef::cli
