// Where passphrases come from: a terminal, a file descriptor, a file. Never arguments or the environment, which other
// programs can read. The result is one line without its line end, 1 to 1024 bytes, in locked memory.
//
// Some editors put a byte-order mark before the text, or save it as UTF-16. A passphrase is what such a file shows: the
// UTF-8 of its text without the mark, the same as from any other editor or typed at the prompt. Spaces at its end are
// part of it, but are invisible, so a failed decryption is retried without them.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "crypto/keys.h"

namespace zef::crypto {

inline constexpr std::size_t passphrase_size_max = 1024;

struct Passphrase : SecretBytes {
  explicit Passphrase(SecretBytes text) : SecretBytes(std::move(text)) {}
  // Of text with a byte-order mark: its bytes with the mark, under which earlier versions sealed. Only for open_with().
  std::optional<SecretBytes> with_mark;
  // Of a line that ends in spaces or tabs: the same without them. Only for open_with().
  std::optional<SecretBytes> without_spaces;
};

// A hint to append to the error for a refused passphrase; "" if there is none.
[[nodiscard]] std::string doubts_about(const SecretBytes& passphrase);

// What `open` makes of the passphrase; if that is `refused`, of the one with the mark or without spaces.
template <class Open>
[[nodiscard]] auto open_with(const Passphrase& passphrase, Open open) {
  const SecretBytes& text = passphrase;
  auto opened = open(text);
  if (opened || opened.error().kind != ErrorKind::refused) return opened;
  for (const auto* other : {&passphrase.with_mark, &passphrase.without_spaces})
    if (*other)
      if (auto again = open(**other)) return again;
  opened.error().message += doubts_about(text);
  return opened;
}

enum class Confirm { no, yes };  // yes: ask twice, for a new passphrase

// Asks on the terminal without echo. The terminal's settings are restored in every case: at the end, and before one of
// the usual signals (Ctrl-C, Ctrl-Z, termination, hang-up) takes its effect. Not for two threads at once.
[[nodiscard]] Result<SecretBytes> passphrase_from_prompt(std::string_view prompt, Confirm confirm = Confirm::no,
                                                         const std::filesystem::path& terminal = "/dev/tty");

// The next line of an open descriptor (`--passphrase-fd 3`); reads nothing after the line and leaves it open.
[[nodiscard]] Result<Passphrase> passphrase_from_descriptor(int descriptor);

// A file of one line, and blank ones after it, and of mode 0600 at most (crypto/private_file.h).
[[nodiscard]] Result<Passphrase> passphrase_from_file(const std::filesystem::path& path);

}  // namespace zef::crypto
