#include "crypto/private_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

#include "files/private_file.h"

namespace zef::crypto {

Result<SecretBytes> read_private_file(const std::filesystem::path& path, std::size_t size_max) {
  ZEF_TRY_ASSIGN(const auto& file, files::open_private_file(path));
  SecretBytes buffer(size_max + 1);
  const auto size = files::read_up_to(file, {buffer.data(), buffer.size()});
  if (!size) return fail(ErrorKind::io, path.string() + ": cannot read: " + std::strerror(errno));
  if (*size > size_max)
    return fail(ErrorKind::invalid_input, path.string() + ": is longer than " + std::to_string(size_max) + " bytes");
  SecretBytes content(*size);
  std::copy_n(buffer.data(), *size, content.data());
  return content;
}

}  // namespace zef::crypto
