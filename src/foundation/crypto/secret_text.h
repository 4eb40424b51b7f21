// Longer secrets than passphrases (crypto/passphrase.h), such as recovery phrases, from the same sources and with the
// same care: UTF-8 without a byte-order mark, of several lines perhaps, up to 4096 bytes. Defined in passphrase.cpp.
#pragma once

#include <filesystem>
#include <string_view>

#include "base/result.h"
#include "crypto/keys.h"

namespace zef::crypto {

[[nodiscard]] SecretBytes secret_copy(ByteView bytes);

// Without echo. It may take several lines, until there are so many words or a line is empty; lines that are pasted
// together are one text. `invalid_input` if there is no terminal.
[[nodiscard]] Result<SecretBytes> secret_text_from_prompt(std::string_view prompt, std::size_t words,
                                                          const std::filesystem::path& terminal = "/dev/tty");
// What is left in it.
[[nodiscard]] Result<SecretBytes> secret_text_from_descriptor(int descriptor);
// Of mode 0600 at most.
[[nodiscard]] Result<SecretBytes> secret_text_from_file(const std::filesystem::path& path);

}  // namespace zef::crypto
