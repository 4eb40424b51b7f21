// Several small files travel between an online and an offline machine, and they are easily mixed up. This names the
// file that a command was given in place of another. Thread rule: any thread; blocking.
#pragma once

#include <filesystem>

#include "base/result.h"

namespace zef::wallet_app {

enum class FileKind { wallet, genesis, addresses, order, receipt, public_key };

// Replaces the message of `error`, from reading `path` as `wanted`, if the file is of another kind.
void name_wrong_file(const std::filesystem::path& path, FileKind wanted, Error& error);

// For a file that should hold an encrypted key, before its passphrase is requested: fails if it is of any FileKind.
[[nodiscard]] Result<void> refuse_other_file(const std::filesystem::path& path);

template <class T>
[[nodiscard]] Result<T> naming_wrong_file(const std::filesystem::path& path, FileKind wanted, Result<T> result) {
  if (!result) name_wrong_file(path, wanted, result.error());
  return result;
}

}  // namespace zef::wallet_app
