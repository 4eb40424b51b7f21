#include "cli/shell_commands.h"

#include <fmt/format.h>

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daemon/version.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

// Each asks the program itself what can follow the words so far; a shell completes file names where it says nothing.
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

const CLI::Option* option_named(const CLI::App& app, std::string_view word) {
  for (const CLI::Option* option : app.get_options())
    if (option->check_name(std::string(word))) return option;
  return nullptr;
}

const CLI::App* command_named(const CLI::App& app, const std::string& word) {
  for (const CLI::App* inner : app.get_subcommands({}))
    if (inner->check_name(word)) return inner;
  return nullptr;
}

// What can stand after `words`: commands and flags, one a line. Nothing where a value or a file belongs.
std::string words_after(const CLI::App& program, const std::vector<std::string>& words) {
  const CLI::App* app = &program;
  bool value_follows = false;
  for (const std::string& word : words) {
    if (std::exchange(value_follows, false)) continue;
    if (word.starts_with('-')) {
      const CLI::Option* option = option_named(*app, word);
      value_follows = option != nullptr && option->get_items_expected_min() > 0;
    } else if (const CLI::App* inner = command_named(*app, word); inner != nullptr) {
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

void describe(const CLI::App& app, const std::string& name, std::string& page) {
  const auto inner = app.get_subcommands({});
  std::string heading = name;
  std::string options;
  for (const CLI::Option* option : app.get_options()) {
    if (option->check_lname("help") || option->check_lname("version")) continue;
    if (option->get_positional()) heading += " " + option->get_name(true);
    options += fmt::format(".TP\n\\fB{}\\fR\n{}\n", roff(option->get_name(option->get_positional())),
                           roff(option->get_description()));
  }
  if (inner.empty() || !options.empty())  // not of mere groups
    page += fmt::format(".SS {}\n{}\n{}", roff(heading), roff(app.get_description()), options);
  for (const CLI::App* next : inner)
    if (!next->get_group().empty()) describe(*next, name + " " + next->get_name(), page);
}

std::string manual(const CLI::App& program) {
  std::string page = fmt::format(
      ".TH ZEF 1 \"{}\" \"zef {}\" \"User commands\"\n"
      ".SH NAME\nzef \\- {}\n"
      ".SH SYNOPSIS\n\\fBzef\\fR \\fIcommand\\fR [\\fIflags\\fR]\n"
      ".SH DESCRIPTION\nWith \\fB\\-\\-help\\fR every command lists its flags. With \\fB\\-\\-json\\fR it prints one "
      "JSON "
      "object in one line.\n"
      ".SH COMMANDS\n",
      version.date, version.number, roff(program.get_description()));
  describe(program, "zef", page);
  page += ".SH EXIT STATUS\n" + roff(program.get_footer()) + "\n";
  return page;
}

}  // namespace

void add_shell_commands(Program& program) {
  CLI::App& completion = add_group(program.app, "completion", "What a shell needs to complete commands and flags");
  for (const auto& [shell, script] : completions)
    add_command(program, completion, std::string(shell), fmt::format("Prints it for {}", shell),
                [text = script]() -> Result<ExitCode> {
                  print_out(text);
                  return ExitCode::ok;
                });
  const auto words = std::make_shared<std::vector<std::string>>();
  CLI::App& after = add_command(program, completion, "words", "What can stand after these words",
                                [&program, words]() -> Result<ExitCode> {
                                  print_out(words_after(program.app, *words));
                                  return ExitCode::ok;
                                });
  after.add_option("words", *words, "The words so far, after '--'");
  after.group("");
  add_command(program, program.app, "manual", "Prints this program's manual page, for man(1)",
              [&program]() -> Result<ExitCode> {
                print_out(manual(program.app));
                return ExitCode::ok;
              });
}

}  // namespace zef::cli
