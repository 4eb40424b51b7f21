#include "localnet/scratch_directory.h"

#include <fmt/core.h>

#include <cstdlib>

#include "store/open_store.h"

namespace zef::localnet {

namespace fs = std::filesystem;

Result<std::unique_ptr<ScratchDirectory>> ScratchDirectory::make(std::string_view what) {
  std::error_code error;
  const fs::path base = fs::temp_directory_path(error);
  std::string name = ((error ? fs::path("/tmp") : base) / fmt::format("zef-{}-XXXXXX", what)).string();
  if (::mkdtemp(name.data()) == nullptr)
    return fail(ErrorKind::io,
                fmt::format("cannot create the temporary directory {}; set TMPDIR to a writable directory", name));
  auto directory = std::make_unique<ScratchDirectory>();
  directory->path_ = name;
  return directory;
}

ScratchDirectory::~ScratchDirectory() {
  std::error_code ignored;
  if (!path_.empty()) fs::remove_all(path_, ignored);
  if (!store_.empty()) fs::remove_all(store_, ignored);
}

std::string ScratchDirectory::store_url(const std::string& asked) {
  const std::string url = store::part_of_store(asked, path_.filename().string());
  if (const auto directory = store::directory_of_store(url)) store_ = *directory;
  return url;
}

}  // namespace zef::localnet
