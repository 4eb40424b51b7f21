#include "sqlite/database.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <limits>
#include <map>
#include <mutex>

#include "base/at_exit.h"
#include "base/check.h"
#include "base/log.h"
#include "files/descriptor.h"

namespace zef::sqlite {
namespace {

constexpr int database_busy_ms_max = 2000;

// Closing any descriptor of a file drops SQLite's locks on it in the whole process. The descriptor of lock_inode()
// therefore stays open until the last connection to the file has closed.
struct OpenInode {
  int connections = 0;
  files::Descriptor descriptor;
  bool locked = false;
};
struct OpenInodes {
  std::mutex mutex;
  std::map<std::pair<std::uint64_t, std::uint64_t>, OpenInode> by_id;
};
OpenInodes& open_inodes() {
  static auto* const inodes = new OpenInodes;  // outlives a static Database
  return *inodes;
}

// Locks the first byte after those that SQLite locks. Not flock(), which covers those too on network file systems.
bool set_inode_lock(const files::Descriptor& file, short type) {
  constexpr off_t after_sqlite_locks = 0x40000000 + 512;
  struct flock range{};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = after_sqlite_locks;
  range.l_len = 1;
  return ::fcntl(file.get(), F_OFD_SETLK, &range) == 0;
}

std::string uri_of(const std::filesystem::path& path) {
  std::string uri = "file:";
  for (const char c : path.string()) uri += fmt::format("%{:02x}", static_cast<unsigned char>(c));
  return uri;
}

}  // namespace

bool is_read_only(const std::filesystem::path& path) {
  const auto denies_writes = [](const std::filesystem::path& it) {
    return ::faccessat(AT_FDCWD, it.c_str(), W_OK, AT_EACCESS) != 0 && (errno == EROFS || errno == EACCES);
  };
  return denies_writes(path) || denies_writes(path.parent_path() / ".");
}

// Prepared statements by their text, for the next use.
struct Database::Cache {
  std::unordered_multimap<std::string, sqlite3_stmt*> idle;
  ~Cache() {
    for (const auto& [sql, handle] : idle) sqlite3_finalize(handle);
  }
};

Database::Database(std::filesystem::path path) : path_(std::move(path)) {}

Result<std::unique_ptr<Database>> Database::open(const std::filesystem::path& path) {
  std::unique_ptr<Database> database(new Database(path));
  const int code =
      sqlite3_open_v2(path.c_str(), &database->handle_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  if (code != SQLITE_OK) return std::unexpected(database->error(code));
  if (struct stat info{}; ::stat(path.c_str(), &info) == 0) {  // a temporary database has no name
    database->inode_.emplace(info.st_dev, info.st_ino);
    const std::scoped_lock guard(open_inodes().mutex);
    ++open_inodes().by_id[*database->inode_].connections;
  }
  sqlite3_extended_result_codes(database->handle_, 1);
  sqlite3_busy_timeout(database->handle_, database_busy_ms_max);  // another program may be reading the file
  database->cache_ = std::make_unique<Cache>();
  ZEF_TRY(database->set_aside_foreign_log());
  if (database->inode_ && is_read_only(path)) ZEF_TRY(database->read_without_shared_memory());
  return database;
}

// In WAL mode, SQLite needs the files -wal and -shm even to read, and cannot create them here. If one is missing, no
// process has the database open, as in a snapshot, so it is read without locks.
Result<void> Database::read_without_shared_memory() {
  const int probed = sqlite3_exec(handle_, "PRAGMA schema_version", nullptr, nullptr, nullptr) & 0xff;
  std::error_code ignored;
  const bool has_log = std::filesystem::exists(path_.string() + "-wal", ignored);
  if ((probed != SQLITE_CANTOPEN && probed != SQLITE_READONLY) ||
      (has_log && std::filesystem::exists(path_.string() + "-shm", ignored)) ||
      std::filesystem::exists(path_.string() + "-journal", ignored))  // only a writer can roll it back
    return {};
  ZEF_CHECK(sqlite3_close(std::exchange(handle_, nullptr)) == SQLITE_OK);
  // An immutable database ignores its log. An exclusive one keeps the log's index in this process's memory.
  const std::string uri = uri_of(path_) + (has_log ? "?vfs=unix-none" : "?immutable=1");
  const int code =
      sqlite3_open_v2(uri.c_str(), &handle_, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, nullptr);
  if (code != SQLITE_OK) return std::unexpected(error(code));
  sqlite3_extended_result_codes(handle_, 1);
  return run("PRAGMA locking_mode = EXCLUSIVE");
}

// SQLite applies any log that it finds beside a database, and so would mix the pages of a killed process into a copy that
// has replaced its file. The header of a backup or a closed database names the rollback journal, and a database has a log
// of its own only while its header names the WAL.
Result<void> Database::set_aside_foreign_log() {
  const std::filesystem::path wal = path_.string() + "-wal";
  std::error_code failure;
  if (std::filesystem::file_size(wal, failure) == 0 || failure) return {};
  // Through SQLite's descriptor: closing another one would drop this process's locks on the file.
  sqlite3_file* file = nullptr;
  if (sqlite3_file_control(handle_, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file)) != SQLITE_OK ||
      file->pMethods == nullptr)
    return {};
  // The shared lock keeps another process from switching to the WAL before the rename.
  constexpr int pause_ms = 10;
  for (int waited_ms = 0;; waited_ms += pause_ms) {
    const int code = file->pMethods->xLock(file, SQLITE_LOCK_SHARED);
    if (code == SQLITE_OK) break;
    if (code != SQLITE_BUSY || waited_ms >= database_busy_ms_max) return std::unexpected(error(code));
    sqlite3_sleep(pause_ms);
  }
  const AtExit unlock([file] { file->pMethods->xUnlock(file, SQLITE_LOCK_NONE); });
  constexpr int versions_offset = 18;
  constexpr std::array<std::uint8_t, 2> rollback_versions{1, 1};
  std::array<std::uint8_t, 2> versions{};
  if (file->pMethods->xRead(file, versions.data(), versions.size(), versions_offset) != SQLITE_OK ||
      versions != rollback_versions)
    return {};
  const std::filesystem::path aside = wal.string() + ".replaced";
  std::filesystem::rename(wal, aside, failure);
  if (failure == std::errc::no_such_file_or_directory) return {};  // its process has closed the database meanwhile
  if (failure)
    return fail(ErrorKind::io, fmt::format("{} belongs to an earlier file at {} and cannot be renamed: {}; remove it",
                                           wal.string(), path_.string(), failure.message()));
  std::filesystem::remove(path_.string() + "-shm", failure);
  log::warning("wallet", "the database was replaced, so the log of its predecessor was set aside",
               {{"database", path_.string()}, {"log", aside.string()}});
  return {};
}

// Entering and leaving the WAL changes a few bytes of the header. Without a journal file, each takes one fsync.
Result<void> Database::use_wal() {
  if (sqlite3_db_readonly(handle_, "main") == 1) return {};
  const auto mode_after = [this](const char* sql) {
    return first(sql, [](const Statement& row) -> Result<std::string> { return row.text(0); });
  };
  ZEF_TRY_ASSIGN(const auto& found, mode_after("PRAGMA journal_mode"));
  if (found == "wal") {
    wal_use_ = WalUse::found;
    return {};
  }
  ZEF_TRY(run("PRAGMA journal_mode = MEMORY"));
  ZEF_TRY(run("PRAGMA journal_mode = WAL"));
  ZEF_TRY_ASSIGN(const auto& switched, mode_after("PRAGMA journal_mode"));
  if (switched != "wal") return run("PRAGMA journal_mode = DELETE");
  wal_use_ = WalUse::started;
  return {};
}

Database::~Database() {
  cache_.reset();
  // A file that was found in WAL mode may have its log beside another name, and that log is valid until the file changes.
  // Leaving the WAL fails at once while a reader has it open; the next writer then retries.
  if (wal_use_ == WalUse::started || (wal_use_ == WalUse::found && sqlite3_total_changes(handle_) > 0))
    static_cast<void>(run("PRAGMA journal_mode = MEMORY"));
  if (handle_) ZEF_CHECK(sqlite3_close(handle_) == SQLITE_OK);  // no statement may outlive the database
  leave_inode();
}

Result<void> Database::lock_inode() {
  if (!inode_ || has_inode_lock_) return {};
  const std::scoped_lock guard(open_inodes().mutex);
  OpenInode& inode = open_inodes().by_id[*inode_];
  if (!inode.descriptor.valid()) inode.descriptor = files::Descriptor(::open(path_.c_str(), O_RDWR | O_CLOEXEC));
  if (!inode.locked && set_inode_lock(inode.descriptor, F_WRLCK)) {
    inode.locked = has_inode_lock_ = true;
    return {};
  }
  // A file that is read-only, or whose file system has no such locks, stays usable.
  if (!inode.locked && errno != EAGAIN && errno != EACCES) return {};
  return fail(ErrorKind::refused,
              fmt::format("{} is in use under another name, such as a hard link or a mount of the file alone; stop the "
                          "process that uses it, or share the whole directory with that process",
                          path_.string()));
}

void Database::leave_inode() {
  if (!inode_) return;
  const std::scoped_lock guard(open_inodes().mutex);
  OpenInode& inode = open_inodes().by_id[*inode_];
  if (has_inode_lock_) {
    static_cast<void>(set_inode_lock(inode.descriptor, F_UNLCK));
    inode.locked = false;
  }
  if (--inode.connections == 0) open_inodes().by_id.erase(*inode_);
}

Error Database::error(int code) const {
  const std::string name = path_.string();
  const int kind = code & 0xff;
  has_disk_failure_ |=
      kind == SQLITE_FULL || kind == SQLITE_IOERR || kind == SQLITE_READONLY || kind == SQLITE_CANTOPEN;
  switch (kind) {
    case SQLITE_FULL:
      return {
          ErrorKind::io,
          fmt::format("no space left for {}; free some disk space and run the command again. Nothing was lost", name)};
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return {ErrorKind::corrupt,
              fmt::format("{} is damaged or is not a wallet; restore it from a backup, then synchronise", name)};
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return {ErrorKind::unavailable,
              fmt::format("{} is locked by another program; close that program and try again", name)};
    case SQLITE_CANTOPEN:
    case SQLITE_PERM:
    case SQLITE_READONLY:
      return {ErrorKind::io, fmt::format("cannot open {} for writing; check that it exists and that you own it", name)};
    default:
      return {ErrorKind::io, fmt::format("{}: {}", name, handle_ ? sqlite3_errmsg(handle_) : sqlite3_errstr(code))};
  }
}

Result<void> Database::run(const std::string& sql) {
  const int code = sqlite3_exec(handle_, sql.c_str(), nullptr, nullptr, nullptr);
  if (code != SQLITE_OK) return std::unexpected(error(code));
  return {};
}

Result<Statement> Database::prepare(std::string_view sql) {
  std::string key(sql);
  if (const auto idle = cache_->idle.extract(key)) return Statement(this, idle.mapped(), std::move(key));
  sqlite3_stmt* handle = nullptr;
  const int code = sqlite3_prepare_v3(handle_, key.c_str(), static_cast<int>(key.size()), SQLITE_PREPARE_PERSISTENT,
                                      &handle, nullptr);
  if (code != SQLITE_OK) return std::unexpected(error(code));
  return Statement(this, handle, std::move(key));
}

Result<std::int64_t> Database::pragma(const std::string& name) {
  ZEF_TRY_ASSIGN(auto& statement, prepare("PRAGMA " + name));
  ZEF_TRY_ASSIGN(const auto& row, statement.step());
  return row ? statement.integer(0) : 0;
}

Result<void> Database::copy_to(Database& other) {
  sqlite3_backup* copying = sqlite3_backup_init(other.handle_, "main", handle_, "main");
  if (!copying) return std::unexpected(other.error(sqlite3_errcode(other.handle_)));
  const int stepped = sqlite3_backup_step(copying, -1);  // all pages
  const int finished = sqlite3_backup_finish(copying);
  if (stepped == SQLITE_DONE && finished == SQLITE_OK) return {};
  return std::unexpected(other.error(finished != SQLITE_OK ? finished : stepped));
}

int Database::changed_rows() const { return sqlite3_changes(handle_); }
bool Database::in_transaction() const { return sqlite3_get_autocommit(handle_) == 0; }

Statement::Statement(Statement&& other) noexcept
    : database_(other.database_),
      handle_(std::exchange(other.handle_, nullptr)),
      sql_(std::move(other.sql_)),
      bound_(other.bound_),
      bind_error_(std::move(other.bind_error_)) {}

Statement::~Statement() {
  if (!handle_) return;
  sqlite3_reset(handle_);
  sqlite3_clear_bindings(handle_);
  database_->cache_->idle.emplace(std::move(sql_), handle_);
}

Statement& Statement::after_bind(int code) {
  if (code != SQLITE_OK) bind_error_ = database_->error(code);
  return *this;
}
Statement& Statement::bind(std::int64_t value) { return after_bind(sqlite3_bind_int64(handle_, ++bound_, value)); }
Statement& Statement::bind(std::uint64_t value) {
  ZEF_CHECK(value <= static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max()));
  return bind(static_cast<std::int64_t>(value));
}
Statement& Statement::bind(std::string_view value) {
  return after_bind(sqlite3_bind_text64(handle_, ++bound_, value.data(), value.size(), SQLITE_TRANSIENT, SQLITE_UTF8));
}
Statement& Statement::bind(ByteView value) {
  // An empty view may have no address, which would bind NULL.
  return after_bind(value.empty()
                        ? sqlite3_bind_zeroblob(handle_, ++bound_, 0)
                        : sqlite3_bind_blob64(handle_, ++bound_, value.data(), value.size(), SQLITE_TRANSIENT));
}
Statement& Statement::bind_null() { return after_bind(sqlite3_bind_null(handle_, ++bound_)); }

Result<bool> Statement::step() {
  if (bind_error_) return std::unexpected(*bind_error_);
  const int code = sqlite3_step(handle_);
  if (code == SQLITE_ROW) return true;
  if (code == SQLITE_DONE) return false;
  return std::unexpected(database_->error(code));
}

Result<void> Statement::run() {
  ZEF_TRY(step());
  return {};
}

std::int64_t Statement::integer(int column) const { return sqlite3_column_int64(handle_, column); }
std::string Statement::text(int column) const {
  const auto* data = reinterpret_cast<const char*>(sqlite3_column_text(handle_, column));
  return data ? std::string(data, static_cast<std::size_t>(sqlite3_column_bytes(handle_, column))) : std::string();
}
Bytes Statement::bytes(int column) const {
  const auto* data = static_cast<const std::uint8_t*>(sqlite3_column_blob(handle_, column));
  return data ? Bytes(data, data + sqlite3_column_bytes(handle_, column)) : Bytes();
}
bool Statement::is_null(int column) const { return sqlite3_column_type(handle_, column) == SQLITE_NULL; }

}  // namespace zef::sqlite
