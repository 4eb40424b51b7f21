#include "terminal/command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <utility>

#include "base/controls.h"
#include "base/error_output.h"
#include "base/text.h"
#include "codec/number.h"
#include "codec/text.h"
#include "crypto/sealed.h"
#include "crypto/verify.h"
#include "files/files.h"
#include "protocol/checked_key.h"

ZEF_OPTION_TYPES(ZEF_OPTION_TEMPLATE)

namespace zef::terminal {
namespace {

constexpr Duration quiet_time = std::chrono::seconds(1);
constexpr Duration terminal_period = std::chrono::milliseconds(200);
constexpr Duration line_period = std::chrono::seconds(10);

int output_error = 0;  // errno of the first failure of stdout

std::expected<protocol::WrittenKey, protocol::KeyError> pasted_key(std::string_view text) {
  text = codec::trim_pasted(text);
  if (text.ends_with('.') || text.ends_with(',')) text.remove_suffix(1);
  return protocol::read_key(codec::trim_pasted(text));
}

// The output of `zef wallet key`, with or without --json.
std::expected<protocol::WrittenKey, protocol::KeyError> printed_key(std::string_view text) {
  const auto json = codec::parse_json(text);
  if (!json || !json->is_object() || json->empty()) return pasted_key(text);
  std::optional<protocol::WrittenKey> found;
  for (const auto& [name, value] : json->items()) {
    if (!is_one_of(name, {"public_key", "checked_key"}) || !value.is_string())
      return std::unexpected(protocol::KeyError::malformed);
    ZEF_TRY_ASSIGN(const auto& one, pasted_key(value.get_ref<const std::string&>()));
    if (found && found->key != one.key) return std::unexpected(protocol::KeyError::mistyped);
    if (!found || one.is_checked) found = one;
  }
  return found.value();
}

// Passphrases and tokens are often 64 hexadecimal digits too, and half of those are valid keys.
bool is_named_as_secret(const std::filesystem::path& file) {
  const std::string name = lower(file.filename().string());
  constexpr std::array words{"pass", "token", "secret", "seed", "private"};
  return !name.ends_with(".pub") && std::ranges::any_of(words, [&](const char* word) { return name.contains(word); });
}

}  // namespace

ExitCode exit_code_of(ErrorKind kind) {
  switch (kind) {
    case ErrorKind::invalid_input:
    case ErrorKind::not_found: return ExitCode::usage;
    case ErrorKind::refused: return ExitCode::refused;
    case ErrorKind::corrupt: return ExitCode::corrupt;
    case ErrorKind::unavailable:
    case ErrorKind::cancelled: return ExitCode::unavailable;
    case ErrorKind::fenced: return ExitCode::fenced;
    case ErrorKind::io: return ExitCode::io;
  }
  return ExitCode::failed;
}

std::optional<ErrorKind> kind_of_exit(int status) {
  using enum ErrorKind;
  for (const ErrorKind kind : {invalid_input, unavailable, refused, corrupt, fenced, io})
    if (static_cast<int>(exit_code_of(kind)) == status) return kind;
  return std::nullopt;
}

CLI::App& add_command(Program& program, CLI::App& parent, std::string name, std::string description, Action action) {
  CLI::App& app = *parent.add_subcommand(std::move(name), std::move(description));
  // Inner commands call back first and outer ones after them, so the first one counts.
  app.callback([&program, action = std::move(action)] {
    if (!program.chosen) program.chosen = action;
  });
  return app;
}

CLI::App& add_group(CLI::App& parent, std::string name, std::string description) {
  CLI::App& app = *parent.add_subcommand(std::move(name), std::move(description));
  app.require_subcommand(1);
  return app;
}

void add_json_flag(CLI::App& app, bool& json) {
  app.add_flag("--json", json, "Print the result, or the error, as one line of JSON on stdout");
}

void add_duration(CLI::App& app, const std::string& name, Duration& value, int min, int max, std::string help) {
  const Duration unit = std::chrono::milliseconds(name.ends_with("-ms") ? 1 : 1000);
  const auto set = [&value, unit](const std::uint64_t& count) { value = unit * static_cast<Duration::rep>(count); };
  app.add_option_function<std::uint64_t>(name, set, std::move(help))
      ->default_str(std::to_string(value / unit))
      ->check(CLI::Range(min, max));
}

void add_choice(CLI::App& app, std::string name, std::string& value, std::vector<std::string> choices,
                std::string help) {
  app.add_option(std::move(name), value, std::move(help))->check(CLI::IsMember(std::move(choices)));
}

std::vector<std::string> split_value(const std::string& text, char separator) {
  return CLI::detail::split(text + separator, separator);
}

std::optional<double> parse_real(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

bool path_exists(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

Result<void> require_absent(const std::filesystem::path& path) {
  if (!path_exists(path)) return {};
  return fail(ErrorKind::refused, path.string() + " already exists: choose a new file name");
}

CLI::Validator not_empty() {
  return {[](const std::string& text) {
            return std::string(text.empty() ? "the value is empty; check for an unset shell variable" : "");
          },
          ""};
}

std::array<CLI::Option*, 2> PassphraseOptions::add_to(CLI::App& app, const std::string& name) {
  std::string flag = "--" + name;
  std::ranges::replace(flag, ' ', '-');
  auto* from_file = app.add_option(flag + "-file", file,
                                   "File of mode 0600 that contains the " + name + ". Default: prompt on the terminal");
  auto* from_descriptor =
      app.add_option(flag + "-fd", descriptor, "Number of an open file descriptor from which to read the " + name);
  return {from_file, from_descriptor->check(CLI::NonNegativeNumber)->excludes(from_file)};
}

Result<crypto::Passphrase> PassphraseOptions::read(std::string_view prompt, crypto::Confirm confirm) const {
  if (!file.empty()) return crypto::passphrase_from_file(file);
  if (descriptor >= 0) return crypto::passphrase_from_descriptor(descriptor);
  ZEF_TRY_ASSIGN(auto& typed, crypto::passphrase_from_prompt(prompt, confirm));
  return crypto::Passphrase(std::move(typed));
}

Result<crypto::PublicKey> public_key_from(const std::string& text) {
  using protocol::KeyError;
  auto written = printed_key(text);
  if (!written && written.error() == KeyError::malformed) {
    const auto content = files::read_file(text, crypto::sealed_size_max);
    if (!content)
      return invalid_usage("'{}' is neither a public key (64 hexadecimal digits) nor a readable key file: {}",
                           visible(text), content.error().message);
    written = printed_key(codec::plain_text(as_text(*content)).value_or(""));
    if (!written) {
      auto sealed = crypto::sealed_public_key(*content);
      if (sealed || written.error() == KeyError::malformed) return attributed_to(text, std::move(sealed));
    }
    if (is_named_as_secret(text))
      return invalid_usage("{} is named like a secret; if it holds a public key, give it the extension .pub",
                           visible(text));
  }
  if (!written) return invalid_usage("{}: {}", visible(text), describe(written.error()));
  if (!crypto::is_usable(written->key))
    return fail(ErrorKind::invalid_input, visible(text) + " is not a usable Ed25519 key");
  return written->key;
}

std::optional<crypto::PublicKey> unchecked_key_in(const std::string& text) {
  const auto written = printed_key(text);
  return written && !written->is_checked ? std::optional(written->key) : std::nullopt;
}

void print_json(const codec::Json& json) { print_out(codec::json_line(json) + "\n"); }
void print_out(std::string_view text) {
  errno = 0;
  const bool written = std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0;
  if (!written && output_error == 0) output_error = errno != 0 ? errno : EIO;
}
void print_err(std::string_view text) { standard_error().write(text); }

std::string visible(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto [code, size, is_valid] = codec::first_character(as_bytes(text));
    if (is_valid && leading_control(text).size == 0)
      out += text.substr(0, size);
    else
      for (const char c : text.substr(0, size)) out += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    text.remove_prefix(size);
  }
  return out;
}

void ignore_closed_output() {
  if (output_error == EPIPE || output_error == EBADF) output_error = 0;
}

Result<void> check_output() {
  const int error = std::exchange(output_error, 0);
  if (error == 0) return {};
  return fail(ErrorKind::io, fmt::format("the command completed, but its result could not be written to stdout: {}",
                                         std::strerror(error)));
}

void TextTable::add(std::vector<std::string> cells) {
  ZEF_CHECK(cells.size() == columns_.size());
  for (std::string& cell : cells) cell = visible(cell);
  rows_.push_back(std::move(cells));
}

std::string TextTable::text() const {
  std::vector<std::size_t> widths;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    widths.push_back(columns_[i].title.size());
    for (const auto& row : rows_) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string out;
  const auto add_line = [&](const auto& cell_of) {
    std::string line;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      const std::string& cell = cell_of(i);
      line += columns_[i].number ? fmt::format("{:>{}}", cell, widths[i]) : fmt::format("{:<{}}", cell, widths[i]);
      line += "  ";
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + "\n";
  };
  add_line([&](std::size_t i) -> const std::string& { return columns_[i].title; });
  for (const auto& row : rows_) add_line([&](std::size_t i) -> const std::string& { return row[i]; });
  return out;
}

std::string grouped(std::uint64_t number) { return codec::with_thousands(std::to_string(number)); }
std::string grouped(__int128 number) { return codec::with_thousands(codec::to_decimal(number)); }

Progress::Progress(const Clock& clock, std::string what, Format format)
    : clock_(clock),
      what_(std::move(what)),
      format_(format),
      started_(clock.now()),
      shown_(clock.now()),
      terminal_(::isatty(STDERR_FILENO) == 1) {}

Progress::~Progress() {
  if (visible_ && terminal_) print_err(format_ != nullptr ? "\r\x1b[K" : "\n");
}

void Progress::update(std::uint64_t done, std::uint64_t total) {
  const MonotonicTime now = clock_.now();
  if (now - started_ < quiet_time) return;
  if (visible_ && now - shown_ < (terminal_ ? terminal_period : line_period)) return;
  visible_ = true;
  shown_ = now;
  const std::string line = format_ != nullptr
                               ? format_(what_, done, total, std::chrono::duration<double>(now - started_).count())
                           : total == 0 ? fmt::format("{}: {}", what_, grouped(done))
                                        : fmt::format("{}: {} of {}", what_, grouped(done), grouped(total));
  print_err(terminal_ ? fmt::format("\r{}\x1b[K", line) : line + "\n");
}

std::string time_left_line(const std::string& what, std::uint64_t done, std::uint64_t total, double seconds) {
  const auto clock = [](double time) {
    const auto whole = std::llround(time);
    return whole < 3600 ? fmt::format("{} min {} s", whole / 60, whole % 60)
                        : fmt::format("{} h {} min", whole / 3600, whole / 60 % 60);
  };
  const std::string line = fmt::format("{}: {} % after {}", what, 100 * done / total, clock(seconds));
  if (done == 0 || done == total) return line + (done == 0 ? "" : "; checking that none remain");
  return fmt::format("{}, about {} left", line,
                     clock(seconds * static_cast<double>(total - done) / static_cast<double>(done)));
}

}  // namespace zef::terminal
