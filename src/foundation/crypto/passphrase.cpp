#include "crypto/passphrase.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <termios.h>
#include <unistd.h>
#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>

#include "base/check.h"
#include "codec/text.h"
#include "crypto/private_file.h"
#include "crypto/secret_text.h"
#include "files/descriptor.h"

namespace zef::crypto {
namespace {

Result<SecretBytes> checked_line(ByteView line) {
  if (!line.empty() && line.back() == '\r') line = line.first(line.size() - 1);
  if (line.empty()) return fail(ErrorKind::invalid_input, "the passphrase is empty");
  if (line.size() > passphrase_size_max)
    return fail(ErrorKind::invalid_input, "the passphrase is longer than 1024 bytes");
  return secret_copy(line);
}

// The line end may be "\r\n" and not counted, hence two bytes more than a passphrase may have.
constexpr std::size_t line_size_max = passphrase_size_max + 2;
// Of a text with its mark, in UTF-16 perhaps.
constexpr std::size_t text_size_max = 2 * line_size_max + 3;
constexpr std::size_t long_text_size_max = 4096;

// Whether the last character is a line feed.
bool at_line_end(ByteView text) {
  const std::size_t size = text.size();
  switch (codec::marked_encoding(text)) {
    case codec::TextEncoding::utf16_little: return size % 2 == 0 && text[size - 2] == '\n' && text[size - 1] == 0;
    case codec::TextEncoding::utf16_big: return size % 2 == 0 && text[size - 2] == 0 && text[size - 1] == '\n';
    case codec::TextEncoding::unmarked:
    case codec::TextEncoding::utf32:
    case codec::TextEncoding::utf8: break;
  }
  return size > 0 && text.back() == '\n';
}

// The text as UTF-8, without a mark.
Result<SecretBytes> plain_text(ByteView text) {
  SecretBytes buffer(2 * text.size());
  const auto size = codec::decode_marked_text(text, {buffer.data(), buffer.size()});
  if (!size) return fail(ErrorKind::invalid_input, size.error());
  return secret_copy(buffer.view().first(*size));
}

bool is_blank(std::uint8_t character) {
  return character == ' ' || character == '\t' || character == '\r' || character == '\n';
}

// Nothing if the text is not UTF-8. utf8proc works in the given buffer, so the secret stays in locked memory.
std::optional<SecretBytes> normalized(ByteView text, utf8proc_option_t form) {
  const auto size = static_cast<utf8proc_ssize_t>(text.size());
  const utf8proc_ssize_t count = utf8proc_decompose(text.data(), size, nullptr, 0, form);
  if (count <= 0) return std::nullopt;
  SecretBytes buffer((static_cast<std::size_t>(count) + 1) * sizeof(utf8proc_int32_t));  // with a final zero
  ZEF_CHECK(reinterpret_cast<std::uintptr_t>(buffer.data()) % alignof(utf8proc_int32_t) == 0);
  auto* const codes = reinterpret_cast<utf8proc_int32_t*>(buffer.data());
  ZEF_CHECK(utf8proc_decompose(text.data(), size, codes, count, form) == count);
  const utf8proc_ssize_t bytes = utf8proc_reencode(codes, count, form);
  ZEF_CHECK(bytes > 0);
  return secret_copy(buffer.view().first(static_cast<std::size_t>(bytes)));
}

Result<Passphrase> passphrase_of(ByteView text) {
  ZEF_TRY_ASSIGN(const auto& plain, plain_text(text));
  const ByteView whole = plain.view();
  const ByteView line = whole.first(static_cast<std::size_t>(std::ranges::find(whole, '\n') - whole.begin()));
  if (!std::ranges::all_of(whole.subspan(line.size()), is_blank))
    return fail(ErrorKind::invalid_input, "more than one line; a passphrase is one line");
  ZEF_TRY_ASSIGN(auto& checked, checked_line(line));
  Passphrase passphrase(std::move(checked));
  const ByteView text_of_line = passphrase.view();
  std::size_t seen = text_of_line.size();
  while (seen > 0 && is_blank(text_of_line[seen - 1])) --seen;
  if (seen > 0 && seen < text_of_line.size()) passphrase.without_spaces = secret_copy(text_of_line.first(seen));
  if (codec::marked_encoding(text) != codec::TextEncoding::unmarked) {
    auto marked = checked_line(text.first(static_cast<std::size_t>(std::ranges::find(text, '\n') - text.begin())));
    if (marked) passphrase.with_mark = std::move(*marked);
  }
  return passphrase;
}

// The signals that end or stop a program that waits at a prompt.
constexpr std::array caught_signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGTTIN, SIGTTOU};

std::atomic<int> wake_up_pipe = -1;
static_assert(std::atomic<int>::is_always_lock_free);  // used in a signal handler

extern "C" void remember_signal(int number) {
  const int saved = errno;
  const auto byte = static_cast<unsigned char>(number);
  [[maybe_unused]] const ssize_t written = ::write(wake_up_pipe.load(), &byte, 1);
  errno = saved;
}

// While it lives, the caught signals are written to a pipe instead of taking their effect: whichever thread the system
// hands them to, the reader of the prompt wakes up.
class SignalsHeld {
 public:
  SignalsHeld() {
    if (::pipe2(pipe_, O_CLOEXEC | O_NONBLOCK) != 0) return;
    wake_up_pipe = pipe_[1];
    struct sigaction action{};
    action.sa_handler = remember_signal;
    sigemptyset(&action.sa_mask);
    for (std::size_t i = 0; i < caught_signals.size(); ++i) {
      ::sigaction(caught_signals[i], nullptr, &old_[i]);
      // What is ignored (nohup) stays ignored.
      if (old_[i].sa_handler != SIG_IGN) ::sigaction(caught_signals[i], &action, nullptr);
    }
  }
  SignalsHeld(const SignalsHeld&) = delete;
  SignalsHeld& operator=(const SignalsHeld&) = delete;
  ~SignalsHeld() {
    if (!ok()) return;
    for (std::size_t i = 0; i < caught_signals.size(); ++i) ::sigaction(caught_signals[i], &old_[i], nullptr);
    wake_up_pipe = -1;
    ::close(pipe_[0]);
    ::close(pipe_[1]);
  }
  [[nodiscard]] bool ok() const { return pipe_[0] >= 0; }
  [[nodiscard]] int wake_up() const { return pipe_[0]; }
  // The next signal that arrived, or 0.
  [[nodiscard]] int arrived() const {
    unsigned char number = 0;
    return ::read(pipe_[0], &number, 1) == 1 ? number : 0;
  }

 private:
  int pipe_[2] = {-1, -1};
  std::array<struct sigaction, caught_signals.size()> old_{};
};

class EchoOff {
 public:
  explicit EchoOff(int terminal) : terminal_(terminal) {
    if (::tcgetattr(terminal_, &old_) != 0) return;
    termios quiet = old_;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO | ECHONL);
    quiet.c_lflag |= ICANON | ISIG;
    ok_ = ::tcsetattr(terminal_, TCSAFLUSH, &quiet) == 0;
  }
  EchoOff(const EchoOff&) = delete;
  EchoOff& operator=(const EchoOff&) = delete;
  ~EchoOff() {
    if (ok_) ::tcsetattr(terminal_, TCSAFLUSH, &old_);
  }
  [[nodiscard]] bool ok() const { return ok_; }

 private:
  int terminal_;
  termios old_{};
  bool ok_ = false;
};

void show(int terminal, std::string_view text) {
  [[maybe_unused]] const ssize_t written = ::write(terminal, text.data(), text.size());
}

struct Line {
  Result<SecretBytes> passphrase;
  int signal = 0;  // arrived meanwhile; to be raised once everything is as it was
};

std::size_t count_words(ByteView text) {
  std::size_t words = 0;
  for (std::size_t i = 0; i < text.size(); ++i) words += text[i] > ' ' && (i == 0 || text[i - 1] <= ' ');
  return words;
}

// Whether a line is there already: people do not type so fast.
bool is_pasting(int terminal) {
  constexpr int timeout_ms = 100;
  pollfd waiting{terminal, POLLIN, 0};
  return ::poll(&waiting, 1, timeout_ms) > 0;
}

// Waits for a signal, or for as many lines as `words` words take: what is pasted together is one text, and an empty line
// ends it too. 0: one line.
Line read_line(int terminal, const SignalsHeld& signals, std::size_t words) {
  SecretBytes buffer(words == 0 ? line_size_max : long_text_size_max);
  std::size_t size = 0;
  while (true) {
    std::array<pollfd, 2> waiting{{{terminal, POLLIN, 0}, {signals.wake_up(), POLLIN, 0}}};
    if (::poll(waiting.data(), waiting.size(), -1) < 0 && errno != EINTR)
      return {fail(ErrorKind::io, std::string("cannot wait for the terminal: ") + std::strerror(errno))};
    if (const int signal = signals.arrived())
      return {fail(ErrorKind::cancelled, "interrupted while asking for the passphrase"), signal};
    if (waiting[0].revents == 0) continue;
    std::uint8_t byte = 0;
    const ssize_t got = ::read(terminal, &byte, 1);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (got < 0) return {fail(ErrorKind::io, std::string("cannot read the terminal: ") + std::strerror(errno))};
    const ByteView text = buffer.view().first(size);
    if (words == 0 && (got == 0 || byte == '\n')) return {checked_line(text)};
    if (got == 0) return {secret_copy(text)};
    if (byte == '\n' && !is_pasting(terminal)) {
      const bool is_empty = text.empty() || text.back() == '\n';
      if (is_empty || count_words(text) >= words) return {secret_copy(text)};
      show(terminal, "\nremaining words: ");
    }
    if (size < buffer.size()) buffer.data()[size++] = byte;  // the rest of a line that is too long is dropped
  }
}

Line ask_quietly(int terminal, std::string_view prompt, std::size_t words, const SignalsHeld& signals) {
  const EchoOff quiet(terminal);
  if (!quiet.ok())
    return {fail(ErrorKind::io, std::string("cannot turn off the terminal's echo: ") + std::strerror(errno))};
  show(terminal, prompt);
  Line line = read_line(terminal, signals, words);
  show(terminal, "\n");
  return line;
}

Line ask_once(int terminal, std::string_view prompt, std::size_t words) {
  const SignalsHeld signals;
  if (!signals.ok()) return {fail(ErrorKind::io, std::string("cannot create a pipe: ") + std::strerror(errno))};
  Line line = ask_quietly(terminal, prompt, words, signals);
  // One that came after the line must not get lost.
  if (line.signal == 0) line.signal = signals.arrived();
  return line;
}

// Asks until a line came; a signal takes its effect in between, and after a stop (Ctrl-Z, fg) the prompt returns.
Result<SecretBytes> ask(int terminal, std::string_view prompt, std::size_t words = 0) {
  while (true) {
    Line line = ask_once(terminal, prompt, words);
    if (line.signal == 0) return std::move(line.passphrase);
    ::kill(::getpid(), line.signal);
    const bool stops = line.signal == SIGTSTP || line.signal == SIGTTIN || line.signal == SIGTTOU;
    if (!stops) return std::move(line.passphrase);
  }
}

}  // namespace

SecretBytes secret_copy(ByteView bytes) {
  SecretBytes copy(bytes.size());
  std::ranges::copy(bytes, copy.data());
  return copy;
}

std::vector<SecretBytes> other_readings(const Passphrase& passphrase) {
  std::vector<SecretBytes> readings;
  const auto add = [&](ByteView text) {
    const auto is_same = [text](const SecretBytes& known) { return std::ranges::equal(known.view(), text); };
    if (!is_same(passphrase) && std::ranges::none_of(readings, is_same)) readings.push_back(secret_copy(text));
  };
  const auto add_spellings = [&](ByteView text) {
    add(text);
    for (const utf8proc_option_t form : {UTF8PROC_COMPOSE, UTF8PROC_DECOMPOSE})
      if (const auto spelling = normalized(text, form)) add(spelling->view());
  };
  if (passphrase.with_mark) add(passphrase.with_mark->view());
  add_spellings(passphrase.view());
  if (passphrase.without_spaces) add_spellings(passphrase.without_spaces->view());
  return readings;
}

std::string doubts_about(const SecretBytes& passphrase) {
  const bool plain = std::ranges::all_of(passphrase.view(), [](std::uint8_t byte) { return byte < 0x80; });
  return plain ? ""
               : "; it has characters beyond ASCII, such as accents or no-break spaces, which programs encode in "
                 "different ways: save the file as UTF-8, or type the passphrase again";
}

Result<SecretBytes> passphrase_from_prompt(std::string_view prompt, Confirm confirm,
                                           const std::filesystem::path& terminal) {
  const files::Descriptor opened(::open(terminal.c_str(), O_RDWR | O_CLOEXEC | O_NOCTTY));
  if (!opened.valid())
    return fail(ErrorKind::invalid_input,
                "no terminal to ask for the passphrase: pass it in a file descriptor, or in a file of mode 0600");
  auto passphrase = ask(opened.get(), prompt);
  if (!passphrase || confirm == Confirm::no) return passphrase;
  ZEF_TRY_ASSIGN(const auto& again, ask(opened.get(), "Again: "));
  if (!std::ranges::equal(passphrase->view(), again.view()))
    return fail(ErrorKind::invalid_input, "the two passphrases differ");
  return passphrase;
}

Result<Passphrase> passphrase_from_descriptor(int descriptor) {
  SecretBytes buffer(text_size_max);
  std::size_t size = 0;
  while (size < buffer.size() && !at_line_end(buffer.view().first(size))) {
    // Byte by byte: what follows the line belongs to another reader.
    const ssize_t got = ::read(descriptor, buffer.data() + size, 1);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0)
      return fail(ErrorKind::io, "cannot read the passphrase from file descriptor " + std::to_string(descriptor) +
                                     ": " + std::strerror(errno));
    if (got == 0) break;
    ++size;
  }
  return passphrase_of(buffer.view().first(size));
}

Result<Passphrase> passphrase_from_file(const std::filesystem::path& path) {
  ZEF_TRY_ASSIGN(const auto& content, read_private_file(path, text_size_max));
  auto passphrase = passphrase_of(content.view());
  if (!passphrase) return fail(passphrase.error().kind, path.string() + ": " + passphrase.error().message);
  return passphrase;
}

Result<SecretBytes> secret_text_from_prompt(std::string_view prompt, std::size_t words,
                                            const std::filesystem::path& terminal) {
  const files::Descriptor opened(::open(terminal.c_str(), O_RDWR | O_CLOEXEC | O_NOCTTY));
  if (!opened.valid()) return fail(ErrorKind::invalid_input, "no terminal to prompt on");
  return ask(opened.get(), prompt, words);
}

Result<SecretBytes> secret_text_from_descriptor(int descriptor) {
  SecretBytes buffer(long_text_size_max + 1);
  std::size_t size = 0;
  while (size < buffer.size()) {
    const ssize_t got = ::read(descriptor, buffer.data() + size, buffer.size() - size);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0)
      return fail(ErrorKind::io,
                  "cannot read file descriptor " + std::to_string(descriptor) + ": " + std::strerror(errno));
    if (got == 0) return plain_text(buffer.view().first(size));
    size += static_cast<std::size_t>(got);
  }
  return fail(ErrorKind::invalid_input,
              "the input from file descriptor " + std::to_string(descriptor) + " is too long");
}

Result<SecretBytes> secret_text_from_file(const std::filesystem::path& path) {
  ZEF_TRY_ASSIGN(const auto& content, read_private_file(path, long_text_size_max));
  return plain_text(content.view());
}

}  // namespace zef::crypto
