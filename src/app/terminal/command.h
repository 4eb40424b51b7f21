// How a command of the program `zef` is made: it registers with CLI11, runs, and returns an exit code or an error; the
// program (cli/program.h) prints the error, once, as "zef: <what happened and what to do>".
//
//   struct GreetFlags { std::string name; bool json = false; };
//   Result<void> greet(const GreetFlags& flags);
//
//   auto [app, flags] = add_command(program, parent, "greet", "Print a greeting", greet);
//   app.add_option("--name", flags.name, "Name of the person to greet")->required();
//   add_json_flag(app, flags.json);
//
// Rules. stdout carries the result only: a table for people, or with --json one object in one line. Progress and
// remarks go to stderr. Secrets never come from arguments or the environment. Thread rule: the main thread.
#pragma once

#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <array>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/text.h"
#include "codec/json.h"
#include "crypto/passphrase.h"

// Marks the flags whose values are paths, which a configuration file gives relative to its own directory.
template <>
constexpr const char* CLI::detail::type_name<std::filesystem::path>() {
  return "PATH";
}

// Code for the common option types is generated once, in command.cpp.
#define ZEF_OPTION_TYPES(X) \
  X(std::string)            \
  X(std::filesystem::path)  \
  X(std::vector<std::string>) X(std::uint64_t) X(std::optional<std::uint64_t>) X(unsigned) X(int) X(double)
#define ZEF_OPTION_TEMPLATE(...) template CLI::Option* CLI::App::add_option(std::string, __VA_ARGS__&, std::string);
#define ZEF_EXTERN_OPTION(...) extern ZEF_OPTION_TEMPLATE(__VA_ARGS__)
ZEF_OPTION_TYPES(ZEF_EXTERN_OPTION)

namespace zef::terminal {

// What the program's exit status means (docs/reference/exit-statuses.md). Scripts may rely on it.
enum class ExitCode : int {
  ok = 0,
  failed = 1,       // a check or an operation did not succeed
  usage = 2,        // wrong flags, or input that makes no sense
  unavailable = 3,  // a peer or the store does not respond: retry
  refused = 4,      // wrong network, foreign store, wrong passphrase, a file that others may read
  corrupt = 5,      // stored bytes are damaged
  fenced = 6,       // another process has taken over
  io = 7,           // the machine does not allow it: busy port, full disk, permission
  incomplete = 8,   // an audit found nothing wrong, but could not prove everything
};
[[nodiscard]] ExitCode exit_code_of(ErrorKind kind);
// The error behind a child's exit status. Empty for `ok`, and for a status that is not an ExitCode.
[[nodiscard]] std::optional<ErrorKind> kind_of_exit(int status);

using Action = std::function<Result<ExitCode>()>;

[[nodiscard]] inline Result<ExitCode> as_exit(Result<ExitCode> result) { return result; }
[[nodiscard]] inline Result<ExitCode> as_exit(const Result<void>& result) {
  return result ? Result<ExitCode>(ExitCode::ok) : std::unexpected(result.error());
}

// What the configuration file and the environment set, but the chosen command does not read.
struct UnusedSettings {
  std::vector<std::string> warnings;        // about likely mistakes
  std::vector<std::string> of_other_roles;  // names of keys and variables
};

struct Program {
  CLI::App app;
  Action chosen;                      // of the command that the arguments name
  std::filesystem::path config_file;  // the configuration file that this command reads, if any
  UnusedSettings unused;
  std::map<std::string, Action> dry_runs;  // of the servers, by name (daemon/startup.h)
};

// A subcommand with an action. The reference lives as long as the program.
CLI::App& add_command(Program& program, CLI::App& parent, std::string name, std::string description, Action action);
// A subcommand with flags of its own, which `run` receives. `run` returns Result<ExitCode>, or Result<void> for ok.
template <class Flags, class Value>
std::pair<CLI::App&, Flags&> add_command(Program& program, CLI::App& parent, std::string name, std::string description,
                                         Result<Value> (*run)(const Flags&)) {
  const auto flags = std::make_shared<Flags>();
  const Action action = [flags, run] { return as_exit(run(*flags)); };
  return {add_command(program, parent, std::move(name), std::move(description), action), *flags};
}
// A subcommand that only groups others ("wallet"): calling it alone is a usage error that lists them.
CLI::App& add_group(CLI::App& parent, std::string name, std::string description);
void add_json_flag(CLI::App& app, bool& json);
// An option that accepts numbers from `min` to `max`.
template <class T, class Bound>
CLI::Option* add_ranged(CLI::App& app, std::string name, T& value, Bound min, Bound max, std::string help) {
  return app.add_option(std::move(name), value, std::move(help))->check(CLI::Range(min, max));
}
// A time from `min` to `max`, in the unit that ends the name: "-ms" or "-s".
void add_duration(CLI::App& app, const std::string& name, Duration& value, int min, int max, std::string help);
// An option that accepts one of `choices`.
void add_choice(CLI::App& app, std::string name, std::string& value, std::vector<std::string> choices,
                std::string help);
// For options whose value may not be "", as of a variable that is not set.
[[nodiscard]] CLI::Validator not_empty();
template <class T>
CLI::Option* add_nonempty(CLI::App& app, std::string name, T& value, std::string help) {
  return app.add_option(std::move(name), value, std::move(help))->check(not_empty());
}

// The parts of a flag's value. An empty text has one empty part.
[[nodiscard]] std::vector<std::string> split_value(const std::string& text, char separator);
// Empty unless the whole text is a number.
[[nodiscard]] std::optional<double> parse_real(std::string_view text);
// An error in the flags or input of a command.
template <class... Args>
[[nodiscard]] std::unexpected<Error> invalid_usage(fmt::format_string<const Args&...> format, const Args&... args) {
  return fail(ErrorKind::invalid_input, fmt::format(format, args...));
}
// Puts "<subject>: " before the message of an error. The subject is a flag, a file or a URL.
template <class T>
[[nodiscard]] Result<T> attributed_to(std::string_view subject, Result<T> result) {
  if (!result) result.error().message.insert(0, std::string(subject) + ": ");
  return result;
}
// Follows symbolic links. False on any error.
[[nodiscard]] bool path_exists(const std::filesystem::path& path);
// refused if the path exists.
[[nodiscard]] Result<void> require_absent(const std::filesystem::path& path);

// --passphrase-file and --passphrase-fd; without them, a prompt on the terminal.
struct PassphraseOptions {
  std::filesystem::path file;
  int descriptor = -1;

  // Returns the two options. The name "new passphrase" gives --new-passphrase-file and --new-passphrase-fd.
  std::array<CLI::Option*, 2> add_to(CLI::App& app, const std::string& name = "passphrase");
  // `prompt` like "Passphrase of the wallet: "; Confirm::yes asks twice for a new one (prompt only).
  // Open what exists with crypto::open_with().
  [[nodiscard]] Result<crypto::Passphrase> read(std::string_view prompt,
                                                crypto::Confirm confirm = crypto::Confirm::no) const;
};

// A public key from the command line: a checked key, 64 hexadecimal digits, or the name of a file with either or with an
// encrypted key.
[[nodiscard]] Result<crypto::PublicKey> public_key_from(const std::string& text);
// The key, if `text` is bare hexadecimal digits, in which nothing would reveal a typing error.
[[nodiscard]] std::optional<crypto::PublicKey> unchecked_key_in(const std::string& text);

// One JSON object in one line on stdout, flushed.
void print_json(const codec::Json& json);
// Text to stdout or stderr as it is, flushed. check_output() reports a failure of stdout.
void print_out(std::string_view text);
void print_err(std::string_view text);
template <class First, class... Rest>
void print_out(fmt::format_string<First, Rest...> format, First&& first, Rest&&... rest) {
  print_out(fmt::format(format, std::forward<First>(first), std::forward<Rest>(rest)...));
}
template <class First, class... Rest>
void print_err(fmt::format_string<First, Rest...> format, First&& first, Rest&&... rest) {
  print_err(fmt::format(format, std::forward<First>(first), std::forward<Rest>(rest)...));
}
template <class T>
[[nodiscard]] codec::Json json_or_null(const std::optional<T>& value) {
  return value ? codec::Json(*value) : codec::Json();
}
// io if something could not be written to stdout since the last call, as on a full disk or into a closed pipe.
[[nodiscard]] Result<void> check_output();
// Forgets that stdout was closed, as by `| head`. Only for output that the program records nowhere as delivered.
void ignore_closed_output();

// Makes untrusted text printable. Control characters, direction marks and invalid UTF-8 become \xNN, so that the text
// can neither control a terminal nor imitate another text.
[[nodiscard]] std::string visible(std::string_view text);

// Columns for people: the first is aligned left, those marked as numbers right.
class TextTable {
 public:
  struct Column {
    std::string title;
    bool number = false;
  };
  explicit TextTable(std::vector<Column> columns) : columns_(std::move(columns)) {}
  void add(std::vector<std::string> cells);
  [[nodiscard]] std::string text() const;  // each line ended
  [[nodiscard]] const std::vector<Column>& columns() const { return columns_; }
  [[nodiscard]] const std::vector<std::vector<std::string>>& rows() const { return rows_; }

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

// "1,234,567", for people.
[[nodiscard]] std::string grouped(std::uint64_t number);
[[nodiscard]] std::string grouped(__int128 number);

// Reports on stderr the progress of work that takes longer than a second. On a terminal it rewrites one line;
// elsewhere it prints a line every 10 s.
class Progress {
 public:
  // Formats the line. Such a line is erased from a terminal at the end.
  using Format = std::string (*)(const std::string& what, std::uint64_t done, std::uint64_t total, double seconds);
  Progress(const Clock& clock, std::string what, Format format = nullptr);
  ~Progress();  // ends the line, if there is one
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;
  // `total` 0: unknown.
  void update(std::uint64_t done, std::uint64_t total);

 private:
  const Clock& clock_;
  std::string what_;
  Format format_;
  MonotonicTime started_;
  MonotonicTime shown_;
  bool terminal_;
  bool visible_ = false;
};

// A Progress::Format with the percentage and the estimated time left.
[[nodiscard]] std::string time_left_line(const std::string& what, std::uint64_t done, std::uint64_t total,
                                         double seconds);

}  // namespace zef::terminal
