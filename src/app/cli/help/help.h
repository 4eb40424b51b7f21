// The help of `zef`, derived from the registered commands. --help, the manual page and the generated reference
// (tests/e2e/reference.cpp) all use these descriptions.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "terminal/command.h"

namespace zef::cli {

struct ExitStatus {
  terminal::ExitCode code;
  std::string_view summary;
  std::string_view causes;
  std::string_view remedy;
};
[[nodiscard]] std::span<const ExitStatus> exit_statuses();
[[nodiscard]] std::string exit_status_summary();  // one paragraph

// A command line that shows typical use; empty for a mere group. `path` is like "zef wallet show".
[[nodiscard]] std::string example_of(std::string_view path);

// The order of a command's flags in its help. Each list holds names without dashes, separated by spaces.
struct FlagOrder {
  std::string_view main;  // described first, in this order. Empty: all flags that the other lists do not name
  std::string_view shared_title;
  std::string_view shared;  // described next: they choose the wallet, validator or store for a family of commands
  std::string rare;         // --help only names them
};
[[nodiscard]] FlagOrder flag_order_of(std::string_view path);

struct CommandHeading {
  const char* parent;
  const char* title;
  const char* commands;  // separated by spaces
};
[[nodiscard]] std::span<const CommandHeading> command_headings();

struct CommandSection {
  std::string_view title;
  std::vector<const CLI::App*> commands;
};
// The visible subcommands of `app`, under their headings.
[[nodiscard]] std::vector<CommandSection> sections_of(const CLI::App& app);

struct FlagHelp {
  std::string label;  // "--hours N", or "FILE" for a positional argument
  std::string text;   // full sentences, with the accepted values and the default
  bool positional = false;
  [[nodiscard]] std::string name() const { return label.substr(0, label.find_first_of(" ,")); }
  friend bool operator==(const FlagHelp&, const FlagHelp&) = default;
};
// Positional arguments first, then in the order of registration. Leaves out --help and hidden flags.
[[nodiscard]] std::vector<FlagHelp> flag_help_of(const CLI::App& app);

struct FlagSection {
  std::string_view title;
  std::vector<FlagHelp> flags;
  bool is_rare = false;  // --help only names these flags
};
// The flags of flag_help_of() in the order in which people need them. No section is empty.
[[nodiscard]] std::vector<FlagSection> flag_sections_of(const CLI::App& app);
[[nodiscard]] std::vector<FlagHelp> ordered_flags_of(const CLI::App& app);  // of all sections

[[nodiscard]] std::string command_path(const CLI::App& app);     // "zef wallet show"
[[nodiscard]] std::string synopsis_of(const CLI::App& app);      // "zef wallet show [ACCOUNTS...] [flags]"
[[nodiscard]] std::string command_summary(const CLI::App& app);  // full sentences, with the aliases
enum class HelpDetail { main_flags, all_flags };                 // for --help, which fits a screen, and for `zef help`
[[nodiscard]] std::string help_of(const CLI::App& app, HelpDetail detail = HelpDetail::main_flags);
// The subcommand with this name or alias, or nullptr.
[[nodiscard]] const CLI::App* subcommand_named(const CLI::App& app, const std::string& name);

// Breaks `text` at spaces into lines of at most `width` columns. The first line starts with `lead`, and the others with
// `indent` spaces.
[[nodiscard]] std::string wrapped(std::string lead, std::string_view text, std::size_t indent, std::size_t width);

// "unknown command 'shwo'; did you mean 'zef wallet show'?", where `word` follows the command `app`.
[[nodiscard]] std::string unknown_command(const CLI::App& app, const std::string& word);
// "unknown flag '--dri'; did you mean '--dir'?"
[[nodiscard]] std::string unknown_flag(const CLI::App& app, const std::string& word);

}  // namespace zef::cli
