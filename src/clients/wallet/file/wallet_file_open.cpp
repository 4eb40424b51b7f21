// How the file of a wallet is made, opened and brought up to date: its tables, its lock, its format's number.
#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>

#include "base/text.h"
#include "files/files.h"
#include "files/temporary_path.h"
#include "sqlite/sql.h"
#include "wallet/file/saved_network.h"
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

constexpr std::int64_t application_id = 0x5a454657;  // "ZEFW"
constexpr std::int64_t format_version = 6;
constexpr Duration lock_pause = std::chrono::milliseconds(50);

// Formats 1 to 5 have some of these tables and indexes, so the same statements migrate them. Only
// `received` has changed its columns (share_credit_proofs). They do not record which groups the user has accepted, so
// their shared accounts keep the groups that they have.
constexpr std::string_view schema = R"sql(
CREATE TABLE IF NOT EXISTS wallet (
  one INTEGER PRIMARY KEY CHECK (one = 1), network BLOB NOT NULL, created_ms INTEGER NOT NULL,
  ops_limit INTEGER NOT NULL, memory_bytes INTEGER NOT NULL, salt BLOB NOT NULL, nonce BLOB NOT NULL,
  data_key BLOB NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS keys (
  public_key BLOB PRIMARY KEY, nonce BLOB NOT NULL, sealed BLOB NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS accounts (
  uid TEXT PRIMARY KEY, label TEXT NOT NULL, owner BLOB NOT NULL, next INTEGER NOT NULL, head BLOB NOT NULL,
  balance TEXT NOT NULL, closed INTEGER NOT NULL, synced INTEGER NOT NULL, announced INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS requests (
  uid TEXT NOT NULL REFERENCES accounts (uid), number INTEGER NOT NULL, request BLOB NOT NULL, signed_order BLOB,
  proof BLOB, state INTEGER NOT NULL CHECK (state BETWEEN 0 AND 3), at_ms INTEGER NOT NULL,
  PRIMARY KEY (uid, number)) STRICT;
CREATE TABLE IF NOT EXISTS received (
  uid TEXT NOT NULL REFERENCES accounts (uid), sender TEXT NOT NULL, number INTEGER NOT NULL, amount TEXT NOT NULL,
  at_ms INTEGER NOT NULL, PRIMARY KEY (uid, sender, number)) STRICT;
CREATE TABLE IF NOT EXISTS credit_proofs (
  sender TEXT NOT NULL, oldest INTEGER NOT NULL, newest INTEGER NOT NULL, proof BLOB NOT NULL,
  PRIMARY KEY (sender, newest)) STRICT;
CREATE TABLE IF NOT EXISTS cursors (
  uid TEXT NOT NULL REFERENCES accounts (uid), validator INTEGER NOT NULL, position INTEGER NOT NULL,
  PRIMARY KEY (uid, validator)) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS instances (
  instance TEXT PRIMARY KEY, start BLOB, proposed INTEGER NOT NULL, decided BLOB, at_ms INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS locks (
  instance TEXT NOT NULL REFERENCES instances (instance), uid TEXT NOT NULL REFERENCES accounts (uid),
  number INTEGER NOT NULL, delegate BLOB NOT NULL, certificate BLOB, settled INTEGER NOT NULL,
  PRIMARY KEY (instance, uid)) STRICT;
CREATE TABLE IF NOT EXISTS phrase (
  one INTEGER PRIMARY KEY CHECK (one = 1), nonce BLOB NOT NULL, sealed BLOB NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS phrase_keys (number INTEGER PRIMARY KEY, public_key BLOB NOT NULL UNIQUE) STRICT;
CREATE TABLE IF NOT EXISTS contacts (name TEXT PRIMARY KEY, uid TEXT NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS payment_references (
  reference TEXT PRIMARY KEY, uid TEXT NOT NULL, number INTEGER NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS unsaved_keys (public_key BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS retired_phrases (
  id INTEGER PRIMARY KEY, nonce BLOB NOT NULL, sealed BLOB NOT NULL, keys INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS transfer_tags (
  uid TEXT NOT NULL, tag BLOB NOT NULL, number INTEGER NOT NULL, PRIMARY KEY (uid, tag)) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS owning_groups (owner BLOB PRIMARY KEY, description BLOB NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS approvals (
  uid TEXT NOT NULL, number INTEGER NOT NULL, request BLOB NOT NULL, UNIQUE (uid, number, request)) STRICT;
CREATE TABLE IF NOT EXISTS cheques (
  uid TEXT PRIMARY KEY, owner BLOB NOT NULL, amount TEXT NOT NULL,
  state INTEGER NOT NULL CHECK (state BETWEEN 0 AND 4), at_ms INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS cheque_drafts (uid TEXT PRIMARY KEY, owner BLOB NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS cheque_orders (
  uid TEXT PRIMARY KEY, signed_order BLOB NOT NULL, stage INTEGER NOT NULL CHECK (stage BETWEEN 0 AND 2)) STRICT;
CREATE TABLE IF NOT EXISTS cheque_searches (uid TEXT PRIMARY KEY, next INTEGER NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS sequels (uid TEXT PRIMARY KEY, request BLOB NOT NULL, reference TEXT NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS sync_times (uid TEXT PRIMARY KEY, at_ms INTEGER NOT NULL) STRICT, WITHOUT ROWID;
DROP TABLE IF EXISTS copy_mark;
CREATE UNIQUE INDEX IF NOT EXISTS one_unfinished ON requests (uid) WHERE state < 2;
CREATE INDEX IF NOT EXISTS requests_over ON requests (uid, number) WHERE state = 3;
CREATE INDEX IF NOT EXISTS requests_fetched ON requests (uid) WHERE signed_order IS NULL;
CREATE INDEX IF NOT EXISTS references_by_request ON payment_references (uid, number);
DROP INDEX IF EXISTS received_from;
CREATE INDEX IF NOT EXISTS received_in_order ON received (
  uid, IIF(sender || '/' || number = uid, -1, at_ms), number, sender);
INSERT OR IGNORE INTO settings SELECT 'accepted ' || uid || ' ' || lower(hex(owner)), ''
  FROM accounts JOIN owning_groups USING (owner) WHERE (SELECT user_version FROM pragma_user_version) < 6;
)sql";

// Only the holder of the lock may migrate the file. A reader beside it gets empty temporary tables for the missing ones.
Result<void> add_temporary_tables(Database& database) {
  constexpr std::string_view prefix = "\nCREATE TABLE IF NOT EXISTS ";
  for (std::string_view table : split(schema, ';')) {
    if (!table.starts_with(prefix)) continue;
    table.remove_prefix(prefix.size());
    const std::string_view name = table.substr(0, table.find(' '));
    ZEF_TRY_ASSIGN(const bool exists, has_row(database, "SELECT 1 FROM sqlite_master WHERE name = ?", name));
    if (!exists) ZEF_TRY(database.run(fmt::format("CREATE TEMP TABLE IF NOT EXISTS {}", table)));
  }
  return {};
}

// Held while a process uses the wallet; the file beside it stays.
Result<files::FileLock> lock_wallet(const std::filesystem::path& wallet) {
  const std::string path = wallet.string() + ".lock";
  auto lock = files::FileLock::take(path);
  if (!lock && lock.error().kind == ErrorKind::refused)
    return fail(ErrorKind::refused,
                fmt::format("the wallet {} is in use by process {}; wait for that process to finish", wallet.string(),
                            files::holder_of(path)));
  if (!lock) return fail(ErrorKind::io, lock.error().message);
  ZEF_TRY(lock->sign());
  return lock;
}

Result<void> fill(Database& database, const NetworkId& network, const KeyVault& vault, const SealedDataKey& sealed,
                  const WalletFile::First& first, std::uint64_t now_ms) {
  ZEF_TRY(database.run(fmt::format("PRAGMA application_id = {}; BEGIN", application_id)));
  ZEF_TRY(complete_schema(database));
  ZEF_TRY(database.run("INSERT INTO wallet VALUES (1,?,?,?,?,?,?,?)", network.view(), now_ms, sealed.ops_limit,
                       sealed.memory_bytes, sealed.salt, sealed.nonce, sealed.ciphertext));
  ZEF_TRY(insert_phrase(database, vault.seal(first.phrase)));
  for (KeyNumber number = 0; const crypto::SigningKey* key : first.phrase_keys)
    ZEF_TRY(insert_phrase_key(database, {number++, key->public_key(), vault.seal(*key)}));
  for (const auto& account : first.accounts) {
    ZEF_TRY(insert_key(database, account.key->public_key(), vault.seal(*account.key)));
    ZEF_TRY(insert_account(database, account.chain, account.label, true));
    if (account.group) ZEF_TRY(insert_group(database, *account.group));
  }
  if (first.found != nullptr) ZEF_TRY(insert_network(database, *first.found));
  return database.run("COMMIT");
}

}  // namespace

Result<void> check_private(const std::filesystem::path& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0) {
    if (errno == ENOENT)
      return fail(ErrorKind::not_found,
                  fmt::format("there is no wallet at {}; check the path, or create one with 'zef wallet create'",
                              path.string()));
    return fail(ErrorKind::io, fmt::format("cannot read {}: {}", path.string(), std::strerror(errno)));
  }
  if (!S_ISREG(info.st_mode))
    return fail(ErrorKind::invalid_input,
                fmt::format("{} is not a regular file; give the path of the wallet itself, not of a directory or link",
                            path.string()));
  if ((info.st_mode & 077) != 0)
    return fail(ErrorKind::refused, fmt::format("other users can access {}; run chmod 600 on it first", path.string()));
  return {};
}

Result<std::int64_t> read_format(Database& database, const std::filesystem::path& path) {
  ZEF_TRY_ASSIGN(const auto& id, database.pragma("application_id"));
  ZEF_TRY_ASSIGN(const auto& version, database.pragma("user_version"));
  if (id != application_id)
    return fail(ErrorKind::invalid_input, fmt::format("{} is a database, but not a wallet", path.string()));
  if (version < 1 || version > format_version)
    return fail(ErrorKind::invalid_input,
                fmt::format("{} has wallet format {}, but this version reads formats up to {}; upgrade zef",
                            path.string(), version, format_version));
  return version;
}

Result<NetworkId> read_network_id(Database& database) {
  ZEF_TRY_ASSIGN(const auto& stored, database.first("SELECT network FROM wallet", read_bytes));
  const auto id = stored ? NetworkId::from(*stored) : std::nullopt;
  if (!id) return std::unexpected(damaged("a network"));
  return *id;
}

Result<void> complete_schema(Database& database) {
  return database.run(fmt::format("{} PRAGMA user_version = {}", schema, format_version));
}

Result<void> WalletFile::create(const std::filesystem::path& path, const NetworkId& network,
                                const crypto::SecretBytes& passphrase, const First& first, std::uint64_t now_ms,
                                crypto::SealParameters parameters) {
  ZEF_TRY_ASSIGN([[maybe_unused]] const auto& lock, lock_wallet(path));  // held to the end
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::symlink_status(path, ignored)))
    return fail(ErrorKind::refused,
                fmt::format("{} already exists; choose a new file name for the wallet", path.string()));
  // SQLite would take what is in there for changes of the new wallet, old keys included.
  const std::filesystem::path left = path.string() + "-wal";
  if (std::filesystem::exists(std::filesystem::symlink_status(left, ignored)))
    return fail(ErrorKind::refused, fmt::format("{} holds the latest changes of an earlier wallet at this path; move "
                                                "it next to that wallet, or remove it if that wallet is gone",
                                                left.string()));
  ZEF_TRY_ASSIGN(const auto& vault, KeyVault::create(passphrase, parameters));
  // A temporary name ensures that a file at `path` is complete. Remnants of a crash are discarded.
  const std::filesystem::path fresh = files::temporary_path_of(path);
  std::filesystem::remove(fresh, ignored);
  std::filesystem::remove(fresh.string() + "-journal", ignored);
  if (!files::Descriptor(::open(fresh.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600)).valid())
    return fail(ErrorKind::io, fmt::format("cannot create {}: {}", path.string(), std::strerror(errno)));
  {
    ZEF_TRY_ASSIGN(auto& database, Database::open(fresh));
    ZEF_TRY(database->run("PRAGMA synchronous = FULL"));
    if (auto filled = fill(*database, network, vault.vault, vault.sealed, first, now_ms); !filled) {
      database.reset();
      std::filesystem::remove(fresh, ignored);
      return filled;
    }
  }
  if (::rename(fresh.c_str(), path.c_str()) != 0)
    return fail(ErrorKind::io, fmt::format("cannot create {}: {}", path.string(), std::strerror(errno)));
  return files::sync_directory_of(path);
}

Result<std::unique_ptr<WalletFile>> WalletFile::open(const std::filesystem::path& path, Executor& executor,
                                                     const NetworkId& network, const WalletUse& use) {
  ZEF_TRY(check_private(path));
  const bool is_read_only = sqlite::is_read_only(path);
  if (is_read_only && !use.only_look)
    return fail(ErrorKind::io, fmt::format("the wallet {} or its directory is read-only; to change the wallet or to "
                                           "sign, copy it to a directory that you can write to",
                                           path.string()));
  // The WAL is beside the name, so a process that uses another name for the file would not even read the same data.
  std::unique_ptr<Database> under_lock;
  const auto take_locks = [&]() -> Result<files::FileLock> {
    under_lock.reset();
    if (is_read_only) return fail(ErrorKind::io, "a read-only wallet has no lock");
    ZEF_TRY_ASSIGN(auto& of_name, lock_wallet(path));
    ZEF_TRY_SET(under_lock, Database::open(path));
    ZEF_TRY(under_lock->lock_inode());
    return std::move(of_name);
  };
  auto lock = take_locks();
  if (!lock && lock.error().kind == ErrorKind::refused && use.wait_max > Duration::zero() && use.on_wait)
    use.on_wait(lock.error());
  for (Duration waited{}; !lock && lock.error().kind == ErrorKind::refused && waited < use.wait_max;
       waited += lock_pause) {
    std::this_thread::sleep_for(lock_pause);
    lock = take_locks();
  }
  auto opened = std::move(under_lock);  // closes before `lock` is released
  const bool is_in_use = !lock && lock.error().kind == ErrorKind::refused && !opened;
  const bool only_look = use.only_look && (is_read_only || is_in_use);
  if (!lock && !only_look) return std::unexpected(lock.error());
  if (only_look) {
    ZEF_TRY_SET(opened, Database::open(path));
  }
  Database& database = *opened;
  ZEF_TRY_ASSIGN(const auto& version, read_format(database, path));
  ZEF_TRY_ASSIGN(const bool has_old_credits, has_proof_per_credit(database));
  if (only_look && has_old_credits) ZEF_TRY(view_credit_proofs(database));
  if (only_look && version < format_version) ZEF_TRY(add_temporary_tables(database));
  if (only_look) ZEF_TRY(database.run("PRAGMA query_only = ON"));
  // Each page is checked when it is read, not the whole file at every start.
  for (const char* setting : {"PRAGMA cell_size_check = ON", "PRAGMA synchronous = FULL", "PRAGMA foreign_keys = ON",
                              "PRAGMA trusted_schema = OFF"})
    ZEF_TRY(database.run(setting));
  if (!only_look) ZEF_TRY(database.use_wal());
  ZEF_TRY_ASSIGN(const auto& mine, read_network_id(database));
  if (mine != network)
    return fail(ErrorKind::refused, fmt::format("the wallet {} belongs to network {}, but the genesis file defines {}; "
                                                "use a wallet and a genesis file of the same network",
                                                path.string(), mine.hex(), network.hex()));
  if (!only_look && (version < format_version || has_old_credits))
    ZEF_TRY(in_transaction(database, [&]() -> Result<void> {
      ZEF_TRY(complete_schema(database));
      return has_old_credits ? share_credit_proofs(database) : Result<void>();
    }));
  auto held = lock ? std::optional(std::move(*lock)) : std::nullopt;
  std::unique_ptr<WalletFile> file(new WalletFile(path, std::move(held), std::move(opened), executor, network));
  if (!only_look) static_cast<void>(file->erase_old_secrets());  // after a failure the next start retries
  return file;
}

}  // namespace zef::wallet
