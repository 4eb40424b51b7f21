// What an audit knows, in an SQLite file: the --resume file, or an unnamed temporary one. Every table maps keys
// (state/key.h) to values:
//
//   value  = packed, CRC-32C(packed) ^ CRC-32C(key)
//   packed = the length of the BCS modulo 8; for each 8 bytes, a mask and those that are not zero; the remaining bytes
//
// The first failure is kept in status(); from then on tables look empty and ignore writes, so callers check once, before
// they use a result. Thread rule: one thread; blocks on the disk.
#pragma once

#include <filesystem>
#include <memory>

#include "audit/state/key.h"
#include "base/result.h"

namespace zef::sqlite {
class Database;
}

namespace zef::audit {

class StateFile {
 public:
  // Creates the file if it is missing, and locks it. An empty path: a temporary file.
  explicit StateFile(std::filesystem::path path);
  ~StateFile();  // discards what was not committed

  [[nodiscard]] const Result<void>& status() const { return status_; }
  void note_damage();
  void commit();
  // Its records must be migrated (state_migration.h). The next commit saves them as format 5.
  [[nodiscard]] bool has_format_4() const { return has_format_4_; }

 private:
  friend class RawTable;
  Result<void> open();
  void note(const Result<void>& outcome);

  std::filesystem::path path_;
  std::unique_ptr<sqlite::Database> database_;
  Result<void> status_;
  bool has_format_4_ = false;
};

class RawTable {
 public:
  // The file must outlive this.
  RawTable(StateFile& file, std::string_view name);

  void erase(ByteView first, ByteView last);
  void erase(ByteView key) { erase(key, key); }
  void clear();
  [[nodiscard]] std::uint64_t size();

 protected:
  enum class Seek : std::uint8_t { equal, at_most, above };
  // Returns the key, and leaves the value in `value`.
  std::optional<Bytes> find(Seek seek, ByteView key, Bytes& value);
  void write(ByteView key, ByteView value);
  void note_damage() { file_.note_damage(); }

 private:
  StateFile& file_;
  std::array<std::string, 3> select_;
  std::string insert_;
  std::string name_;
  Bytes packed_;
};

struct NoValue {
  static constexpr auto fields = codec::fields<>;
};

template <class Value = NoValue>
class StateTable : public RawTable {
 public:
  using RawTable::RawTable;
  struct Row {
    Bytes key;
    Value value;
  };

  [[nodiscard]] std::optional<Value> get(ByteView key) {
    auto found = row(Seek::equal, key);
    return found ? std::optional(std::move(found->value)) : std::nullopt;
  }
  [[nodiscard]] std::optional<Row> at_most(ByteView key) { return row(Seek::at_most, key); }
  [[nodiscard]] std::optional<Row> above(ByteView key) { return row(Seek::above, key); }
  [[nodiscard]] std::optional<Row> first() { return above({}); }
  void put(ByteView key, const Value& value = {}) {
    codec::with_encoding(value, [&](ByteView bytes) { write(key, bytes); });
  }

 private:
  std::optional<Row> row(Seek seek, ByteView key) {
    auto found = find(seek, key, value_);
    if (!found) return std::nullopt;
    auto value = codec::decode<Value>(value_);
    if (value) return Row{std::move(*found), std::move(*value)};
    note_damage();
    return std::nullopt;
  }

  Bytes value_;
};

}  // namespace zef::audit
