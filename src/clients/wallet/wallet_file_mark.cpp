// The mark that makes a wallet file a copy, whose transfers carry tags (client/tags.h). The file also records its location,
// and marks itself when it is opened at another one.
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <climits>

#include "files/files.h"
#include "wallet/wallet_file.h"
#include "wallet/wallet_rows.h"

namespace zef::wallet {
namespace {

// The machine's id, or its host name if it has none, as in many containers.
std::string machine_name() {
  constexpr std::uint64_t id_bytes_max = 256;
  if (const auto id = files::read_file("/etc/machine-id", id_bytes_max); id && !id->empty())
    return std::string(as_text(*id));
  std::array<char, HOST_NAME_MAX + 1> host{};
  return ::gethostname(host.data(), host.size() - 1) == 0 ? host.data() : "";
}

Result<std::optional<CopyMark>> read_mark(Database& database) {
  return database.first("SELECT marked, location FROM copy_mark", [](const Statement& row) -> Result<CopyMark> {
    return CopyMark{row.integer(0) != 0, row.text(1)};
  });
}

}  // namespace

// Without the device number, which can change at every boot.
std::string location_of(const std::filesystem::path& path) {
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0 ? fmt::format("{} {}", info.st_ino, machine_name()) : "";
}

Result<void> put_mark(Database& database, const CopyMark& mark) {
  return database.run("INSERT OR REPLACE INTO copy_mark VALUES (1,?,?)", mark.marked, mark.location);
}

Result<void> WalletFile::load_mark(const std::filesystem::path& path) {
  ZEF_TRY_ASSIGN(const auto& stored, read_mark(*database_));
  mark_.location = location_of(path);
  const bool unmoved = stored && stored->location == mark_.location;
  mark_.marked = stored && (stored->marked || !unmoved);
  // If this write fails, as on a full disk, the wallet stays readable and the next start decides the same.
  if (!unmoved && lock_) static_cast<void>(set_copy(mark_.marked));
  return {};
}

Result<void> WalletFile::set_copy(bool marked) {
  auto done = write_now([&] { return put_mark(*database_, {marked, mark_.location}); });
  if (done) mark_.marked = marked;
  return done;
}

}  // namespace zef::wallet
