// A wrapper of SQLite with typed bindings and Results. Thread rule: one thread.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

struct sqlite3;
struct sqlite3_stmt;

namespace zef::sqlite {

class Database;

// One use of a prepared statement; goes back to the database when it ends.
class Statement {
 public:
  Statement(Statement&& other) noexcept;
  Statement& operator=(Statement&&) = delete;
  ~Statement();

  // In the order of the question marks.
  Statement& bind(std::int64_t value);
  Statement& bind(std::uint64_t value);  // below 2^63 (checked)
  Statement& bind(bool value) { return bind(std::int64_t{value}); }
  Statement& bind(std::string_view value);
  Statement& bind(const std::string& value) { return bind(std::string_view(value)); }
  Statement& bind(const char* value) { return bind(std::string_view(value)); }
  Statement& bind(ByteView value);
  Statement& bind(const Bytes& value) { return bind(ByteView(value)); }
  Statement& bind_null();

  // Whether there is a row.
  [[nodiscard]] Result<bool> step();
  // Runs a statement that gives no rows.
  [[nodiscard]] Result<void> run();

  [[nodiscard]] std::int64_t integer(int column) const;
  [[nodiscard]] std::string text(int column) const;
  [[nodiscard]] Bytes bytes(int column) const;
  [[nodiscard]] bool is_null(int column) const;

 private:
  friend class Database;
  Statement(Database* database, sqlite3_stmt* handle, std::string sql)
      : database_(database), handle_(handle), sql_(std::move(sql)) {}
  Statement& after_bind(int code);
  Database* database_;
  sqlite3_stmt* handle_;
  std::string sql_;
  int bound_ = 0;
  std::optional<Error> bind_error_;
};

// What a reader of rows makes of one.
template <class Read>
using RowOf = typename std::invoke_result_t<Read&, const Statement&>::value_type;

// Whether this process may not write to the file, or to the directory that holds its journal.
[[nodiscard]] bool is_read_only(const std::filesystem::path& path);

class Database {
 public:
  // The file must exist. If it is a restored copy, a write-ahead log that its predecessor left is renamed first.
  // A database in a read-only place can be read, with the changes in its log.
  [[nodiscard]] static Result<std::unique_ptr<Database>> open(const std::filesystem::path& path);
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  // Locks the file itself until this connection closes, whichever hard link or mount names it. refused: it is locked.
  [[nodiscard]] Result<void> lock_inode();
  // Uses a write-ahead log until this connection closes. Only for the file's one writer: readers follow its header.
  [[nodiscard]] Result<void> use_wal();

  [[nodiscard]] Result<void> run(const std::string& sql);  // several statements, no values
  [[nodiscard]] Result<Statement> prepare(std::string_view sql);
  // One statement that gives no rows, with values for its question marks.
  template <class Value, class... More>
  [[nodiscard]] Result<void> run(std::string_view sql, const Value& value, const More&... more) {
    ZEF_TRY_ASSIGN(auto& statement, bound(sql, value, more...));
    return statement.run();
  }
  // What `read`, a Result<T>(const Statement& row), makes of the first row; nothing if there is none.
  template <class Read, class... Values, class T = RowOf<Read>>
  [[nodiscard]] Result<std::optional<T>> first(std::string_view sql, Read read, const Values&... values) {
    ZEF_TRY_ASSIGN(auto& statement, bound(sql, values...));
    ZEF_TRY_ASSIGN(const auto& row, statement.step());
    if (!row) return std::nullopt;
    ZEF_TRY_ASSIGN(auto& value, read(std::as_const(statement)));
    return std::move(value);
  }
  // And of all rows, in their order.
  template <class Read, class... Values, class T = RowOf<Read>>
  [[nodiscard]] Result<std::vector<T>> all(std::string_view sql, Read read, const Values&... values) {
    ZEF_TRY_ASSIGN(auto& statement, bound(sql, values...));
    std::vector<T> rows;
    while (true) {
      ZEF_TRY_ASSIGN(const auto& row, statement.step());
      if (!row) return rows;
      ZEF_TRY_ASSIGN(auto& value, read(std::as_const(statement)));
      rows.push_back(std::move(value));
    }
  }
  [[nodiscard]] Result<std::int64_t> pragma(const std::string& name);
  // Overwrites `other` with a consistent snapshot, even during concurrent writes.
  [[nodiscard]] Result<void> copy_to(Database& other);
  [[nodiscard]] int changed_rows() const;
  // False also after a failure that took the whole transaction back (a full disk, for instance).
  [[nodiscard]] bool in_transaction() const;
  // What the last failure means for people: disk full, damaged, in use.
  [[nodiscard]] Error error(int code) const;
  // Whether the file or its disk has caused a failure since the last call.
  [[nodiscard]] bool take_disk_failure() { return std::exchange(has_disk_failure_, false); }

 private:
  friend class Statement;
  explicit Database(std::filesystem::path path);
  Result<void> set_aside_foreign_log();
  Result<void> read_without_shared_memory();
  void leave_inode();
  template <class... Values>
  Result<Statement> bound(std::string_view sql, const Values&... values) {
    auto statement = prepare(sql);
    if (statement) static_cast<void>((statement->bind(values), ...));
    return statement;
  }
  struct Cache;
  std::filesystem::path path_;
  sqlite3* handle_ = nullptr;
  std::unique_ptr<Cache> cache_;
  std::optional<std::pair<std::uint64_t, std::uint64_t>> inode_;  // device and number
  bool has_inode_lock_ = false;
  mutable bool has_disk_failure_ = false;
  enum class WalUse { none, found, started } wal_use_ = WalUse::none;
};

}  // namespace zef::sqlite
