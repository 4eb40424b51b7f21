#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "cli/commands.h"
#include "cli/help/help.h"
#include "daemon/version.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

// Each script queries the program for the next words. If there are none, the shell completes file names.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> completions{{
    {"bash", R"sh(_zef() {
  local words
  words=$("${COMP_WORDS[0]}" completion words -- "${COMP_WORDS[@]:1:COMP_CWORD-1}" 2>/dev/null)
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}")
}
complete -o default -F _zef zef
)sh"},
    {"zsh", R"sh(#compdef zef
_zef() {
  local -a candidates
  candidates=(${(f)"$("${words[1]}" completion words -- "${(@)words[2,CURRENT-1]}" 2>/dev/null)"})
  if (( ${#candidates} )); then compadd -a candidates; else _files; fi
}
if [[ "$funcstack[1]" == _zef ]]; then _zef "$@"; else compdef _zef zef; fi
)sh"},
    {"fish", R"sh(complete -c zef -a '(zef completion words -- (commandline -opc)[2..] 2>/dev/null)'
)sh"},
}};

// The commands and flags that can follow `words`, one per line. Nothing where a value or a file belongs.
std::string words_after(const CLI::App& program, const std::vector<std::string>& words) {
  const CLI::App* app = &program;
  bool value_follows = false;
  for (const std::string& word : words) {
    if (std::exchange(value_follows, false)) continue;
    if (word.starts_with('-')) {
      const CLI::Option* option = app->get_option_no_throw(word);
      value_follows = option != nullptr && option->get_items_expected_min() > 0;
    } else if (const CLI::App* inner = subcommand_named(*app, word); inner != nullptr) {
      app = inner;
    }
  }
  std::string lines;
  if (value_follows) return lines;
  for (const CLI::App* inner : app->get_subcommands({}))
    if (!inner->get_group().empty()) lines += inner->get_name() + "\n";
  for (const CLI::Option* option : app->get_options())
    for (const std::string& name : option->get_lnames()) lines += "--" + name + "\n";
  return lines;
}

// Text as roff takes it: no character of it is a command.
std::string roff(std::string_view text) {
  std::string out;
  bool line_begins = true;
  for (const char c : text) {
    if (line_begins && (c == '.' || c == '\'')) out += "\\&";
    if (c == '\\')
      out += "\\e";
    else if (c == '-')
      out += "\\-";
    else
      out += c;
    line_begins = c == '\n';
  }
  return out;
}

void describe(const CLI::App& app, std::string& page) {
  if (app.get_require_subcommand_min() == 0) {  // not of mere groups
    page += fmt::format(".SS {}\n{}\n.PP\nExample: {}\n", roff(synopsis_of(app)), roff(command_summary(app)),
                        roff(example_of(command_path(app))));
    for (const FlagHelp& flag : ordered_flags_of(app)) {
      const std::size_t value = std::min({flag.label.find(" N"), flag.label.find(" VALUE"), flag.label.size()});
      page += fmt::format(".TP\n\\fB{}\\fR{}\n{}\n", roff(flag.label.substr(0, value)), flag.label.substr(value),
                          roff(flag.text));
    }
  }
  for (const CommandSection& section : sections_of(app))
    for (const CLI::App* next : section.commands) describe(*next, page);
}

// "zef 1.2.3 (commit 0123456789ab of 2026-01-31)"
std::string version_text() {
  if (version.commit.empty()) return fmt::format("zef {}", version.number);
  return fmt::format("zef {} (commit {} of {})", version.number, version.commit, version.date);
}

std::string manual(const CLI::App& program) {
  std::string page = fmt::format(
      ".TH ZEF 1 \"{}\" \"zef {}\" \"User commands\"\n"
      ".SH NAME\nzef \\- {}\n"
      ".SH SYNOPSIS\n\\fBzef\\fR \\fIcommand\\fR [\\fIflags\\fR]\n"
      ".SH DESCRIPTION\nEvery command accepts \\fB\\-\\-help\\fR. Results go to stdout, and errors to stderr.\n"
      ".SH COMMANDS\n",
      version.date, version.number, roff(program.get_description()));
  describe(program, page);
  page += ".SH EXIT STATUS\n" + roff(exit_status_summary()) + "\n";
  return page;
}

}  // namespace

void add_shell_commands(Program& program) {
  const auto printing = [](auto make_text) -> Action {
    return [make_text] {
      print_out(make_text());
      return ExitCode::ok;
    };
  };
  CLI::App& completion =
      add_group(program.app, "completion", "Print a script that completes commands and flags in a shell");
  for (const auto& [shell, script] : completions)
    add_command(program, completion, std::string(shell), fmt::format("Print the completion script for {}", shell),
                printing([text = script] { return text; }));
  const auto words = std::make_shared<std::vector<std::string>>();
  CLI::App& after = add_command(program, completion, "words", "List the commands and flags that can follow these words",
                                printing([&program, words] { return words_after(program.app, *words); }));
  after.add_option("words", *words, "The words so far, after '--'");
  after.group("");
  add_command(program, program.app, "manual", "Print the manual page in the format of man(1)",
              printing([&program] { return manual(program.app); }));

  const auto path = std::make_shared<std::vector<std::string>>();
  const Action help = [&program, path]() -> Result<ExitCode> {
    const CLI::App* app = &program.app;
    for (const std::string& word : *path) {
      const CLI::App* inner = subcommand_named(*app, word);
      if (inner == nullptr) return fail(ErrorKind::invalid_input, unknown_command(*app, word));
      app = inner;
    }
    print_out(help_of(*app, HelpDetail::all_flags));
    return ExitCode::ok;
  };
  add_command(program, program.app, "help", "Show the help for a command, with all of its flags", help)
      .add_option("command", *path, "Command to describe, such as 'wallet transfer'. Default: list all commands");
  add_command(program, program.app, "version", "Print the version of this program, as --version does",
              printing([] { return version_text() + "\n"; }));
  program.app.set_version_flag("--version", version_text, "Print the version and exit");
}

}  // namespace zef::cli
