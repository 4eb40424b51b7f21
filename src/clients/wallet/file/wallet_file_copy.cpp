// A backup of the wallet's file and of its shop's database, while both are in use.
#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "base/at_exit.h"
#include "files/descriptor.h"
#include "files/files.h"
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

Error machine_error(const std::filesystem::path& path, int error = errno) {
  if (error == EEXIST)
    return {ErrorKind::refused, fmt::format("{} already exists; choose a new file name for the backup", path.string())};
  return {ErrorKind::io, fmt::format("cannot write {}: {}", path.string(), std::strerror(error))};
}

// Durable, and there only if nothing was. Not by link(), which memory sticks know nothing of.
bool move_file(const files::Descriptor& file, const std::string& name, const std::filesystem::path& path) {
  if (::fsync(file.get()) != 0) return false;
  if (::renameat2(AT_FDCWD, name.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0) return true;
  return errno == EINVAL && ::link(name.c_str(), path.c_str()) == 0;  // nor some network disks of the former
}

std::filesystem::path default_shop_file(const std::filesystem::path& wallet) { return wallet.string() + ".shop"; }

bool is_present(const std::filesystem::path& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0;
}

// Writes a single-file snapshot of `source`, changed by `adjust`, to a new file of mode 0600.
Result<void> write_snapshot(Database& source, const std::filesystem::path& path,
                            const std::function<Result<void>(Database&)>& adjust) {
  std::string temporary = path.string() + ".XXXXXX";
  const files::Descriptor made(::mkostemp(temporary.data(), O_CLOEXEC));  // mode 0600
  if (!made.valid()) return std::unexpected(machine_error(path));
  const AtExit remove_temporary([&] {
    for (const char* more : {"", "-journal", "-wal", "-shm"}) ::unlink((temporary + more).c_str());
  });
  const auto fill = [&]() -> Result<void> {
    ZEF_TRY_ASSIGN(const auto& copy, Database::open(temporary));
    ZEF_TRY(source.copy_to(*copy));
    const auto verdict = copy->first("PRAGMA integrity_check(1)", read_bytes);
    if (!verdict && verdict.error().kind != ErrorKind::corrupt) return std::unexpected(verdict.error());
    if (!verdict || as_text(verdict->value()) != "ok")
      return fail(
          ErrorKind::corrupt,
          fmt::format(
              "the original of {} is damaged, so it was not copied; keep your earlier backups, and restore from one",
              path.string()));
    if (adjust) ZEF_TRY(adjust(*copy));
    return copy->run("PRAGMA journal_mode = DELETE");
  };
  if (const auto filled = fill(); !filled) {  // about the file that was asked for
    std::string message = filled.error().message;
    if (const auto at = message.find(temporary); at != std::string::npos)
      message.replace(at, temporary.size(), path.string());
    return fail(filled.error().kind, std::move(message));
  }
  if (!move_file(made, temporary, path)) return std::unexpected(machine_error(path));
  return files::sync_directory_of(path);
}

Result<void> copy_shop(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!is_present(from)) {
    auto missing = files::io_error("read", from);
    missing.error().message += "; restore it, or if the shop has closed, put an empty file of mode 0600 in its place";
    return missing;
  }
  ZEF_TRY_ASSIGN(const auto& database, Database::open(from));
  return write_snapshot(*database, to, nullptr);
}

}  // namespace

Result<void> WalletFile::set_shop_file(const std::filesystem::path& path) {
  std::error_code ignored;
  std::optional<std::string> value;
  if (!std::filesystem::equivalent(path, default_shop_file(path_), ignored) && path != default_shop_file(path_))
    value = std::filesystem::absolute(path, ignored).string();
  ZEF_TRY_ASSIGN(const auto& before, read_setting(setting::shop_file));
  return before == value ? Result<void>{} : put_setting(setting::shop_file, value);
}

Result<std::optional<std::filesystem::path>> WalletFile::shop_file() {
  ZEF_TRY_ASSIGN(const auto& recorded, read_setting(setting::shop_file));
  if (recorded) return std::filesystem::path(*recorded);
  ZEF_TRY_ASSIGN(const auto& served, read_setting(setting::served));
  if (served || is_present(default_shop_file(path_))) return default_shop_file(path_);
  return std::nullopt;
}

Result<void> WalletFile::copy_to(const std::filesystem::path& path) {
  // Also without a shop: a stray file would later pass for this backup's.
  const std::filesystem::path shop_copy = default_shop_file(path);
  for (const auto& target : {path, shop_copy})
    if (is_present(target)) return std::unexpected(machine_error(target, EEXIST));
  ZEF_TRY_ASSIGN(const auto& shop_path, shop_file());
  const auto shop =
      shop_path ? copy_shop(*shop_path, shop_copy) : Result<void>{};  // must not prevent a backup of the keys
  std::vector<Bytes> saved;
  auto copied = write_snapshot(*database_, path, [&](Database& copy) -> Result<void> {
    ZEF_TRY(complete_schema(copy));  // a reader has not migrated the original
    ZEF_TRY(write_setting(copy, setting::shop_file, std::nullopt));
    ZEF_TRY_SET(saved, copy.all("SELECT public_key FROM unsaved_keys", read_bytes));
    return copy.run("DELETE FROM unsaved_keys");
  });
  if (!copied) {
    if (shop_path && shop) ::unlink(shop_copy.c_str());
    return copied;
  }
  // Beside another process this is the one thing that is changed; if it fails, one more backup is asked for.
  static_cast<void>(database_->run("PRAGMA query_only = OFF"));
  for (const Bytes& key : saved)
    static_cast<void>(database_->run("DELETE FROM unsaved_keys WHERE public_key = ?", key));
  if (!lock_) static_cast<void>(database_->run("PRAGMA query_only = ON"));
  if (shop) return {};
  return fail(shop.error().kind,
              fmt::format("{} has the wallet, but not its shop's database: {}", path.string(), shop.error().message));
}

}  // namespace zef::wallet
