// Reads a passphrase from a terminal, a file descriptor or a file. Arguments and the environment are not supported,
// because other programs can read them. The result is one line without its line ending, in locked memory. A line that
// is empty or longer than 1024 bytes fails with `invalid_input`.
//
// Some editors put a byte-order mark before the text, or save it as UTF-16. The passphrase is always the UTF-8 of the
// text without the mark, so it does not depend on the editor and equals what is typed at a prompt. Trailing spaces are
// part of it, but they are invisible, so open_with() retries a failed decryption without them. Systems also differ in
// whether an accent is part of its letter or a character of its own, so open_with() tries both spellings.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "crypto/keys.h"

namespace zef::crypto {

inline constexpr std::size_t passphrase_size_max = 1024;

// A passphrase, with the alternative readings of its text that only open_with() uses.
struct Passphrase : SecretBytes {
  explicit Passphrase(SecretBytes text) : SecretBytes(std::move(text)) {}
  // The raw bytes of a text that has a byte-order mark. Earlier releases encrypted under these.
  std::optional<SecretBytes> with_mark;
  // The line without its trailing spaces and tabs, if it has any.
  std::optional<SecretBytes> without_spaces;
};

// The alternative readings, and the composed (NFC) and decomposed (NFD) spellings of the text, each once and without
// the text itself.
[[nodiscard]] std::vector<SecretBytes> other_readings(const Passphrase& passphrase);

// Returns a hint to append to the error for a refused passphrase that has non-ASCII characters, and otherwise "".
[[nodiscard]] std::string doubts_about(const SecretBytes& passphrase);

// Returns `open(passphrase)`, where `open` takes a SecretBytes and returns a Result. If that fails with `refused`, the
// alternative readings are tried. If they fail too, the first error is returned with doubts_about() appended.
template <class Open>
[[nodiscard]] auto open_with(const Passphrase& passphrase, Open open) {
  const SecretBytes& text = passphrase;
  auto opened = open(text);
  if (opened || opened.error().kind != ErrorKind::refused) return opened;
  for (const SecretBytes& other : other_readings(passphrase))
    if (auto again = open(other)) return again;
  opened.error().message += doubts_about(text);
  return opened;
}

enum class Confirm { no, yes };  // `yes` asks twice, as for a new passphrase

// Prompts on the terminal without echo. The terminal's settings are always restored, also before one of the usual
// signals (Ctrl-C, Ctrl-Z, termination, hang-up) takes effect. Only one thread may prompt at a time. Fails with
// `invalid_input` if there is no terminal or the two entries differ, and with `cancelled` if a signal interrupts it.
[[nodiscard]] Result<SecretBytes> passphrase_from_prompt(std::string_view prompt, Confirm confirm = Confirm::no,
                                                         const std::filesystem::path& terminal = "/dev/tty");

// Reads the next line from an open descriptor, as for `--passphrase-fd 3`. It reads nothing beyond that line, and
// leaves the descriptor open. Fails with `io` if it cannot be read.
[[nodiscard]] Result<Passphrase> passphrase_from_descriptor(int descriptor);

// Reads a file that has one line, optionally followed by blank ones. Fails with `not_found` if it is missing, and with
// `refused` if it is not a regular file or its mode is wider than 0600 (files/private_file.h has the exact rule).
[[nodiscard]] Result<Passphrase> passphrase_from_file(const std::filesystem::path& path);

}  // namespace zef::crypto
