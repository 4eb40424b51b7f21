#include "audit/state/state_file.h"

#include <fcntl.h>
#include <fmt/format.h>

#include "files/descriptor.h"
#include "ledger/objects/crc32c.h"
#include "sqlite/database.h"

namespace zef::audit {
namespace {

constexpr std::int64_t application_id = 0x5a454641;  // "ZEFA"
constexpr std::int64_t state_version = 5;            // 1 to 3: legacy_state.h
constexpr int cache_kib = 16 << 10;

std::uint32_t checksum_of(ByteView key, ByteView packed) { return ledger::crc32c(key) ^ ledger::crc32c(packed); }

// Most words have few bytes that are not zero, or no zero at all.
void pack_zeros(ByteView value, Bytes& packed) {
  constexpr std::uint64_t low_bits = 0x7f7f7f7f7f7f7f7fU;
  packed.resize(value.size() + value.size() / 8 + 2);
  std::uint8_t* out = packed.data();
  *out++ = static_cast<std::uint8_t>(value.size() % 8);
  for (; value.size() >= 8; value = value.subspan(8)) {
    std::uint64_t word = 0;
    std::memcpy(&word, value.data(), sizeof word);
    const std::uint64_t kept = (((word & low_bits) + low_bits) | word) & ~low_bits;  // the top bit of each such byte
    unsigned mask = *out++ = static_cast<std::uint8_t>((kept >> 7) * 0x0102040810204080U >> 56);
    if (mask == 0xff)
      out = std::ranges::copy(value.first<8>(), out).out;
    else
      for (; mask != 0; mask &= mask - 1) *out++ = value[static_cast<std::size_t>(std::countr_zero(mask))];
  }
  packed.resize(static_cast<std::size_t>(std::ranges::copy(value, out).out - packed.data()));
}

bool unpack_zeros(ByteView packed, Bytes& value) {
  if (packed.empty() || packed.front() >= packed.size()) return false;
  const ByteView rest = packed.last(packed.front());
  std::size_t size = rest.size();
  std::size_t at = 1;
  for (; at < packed.size() - rest.size(); size += 8) at += 1 + static_cast<std::size_t>(std::popcount(packed[at]));
  if (at != packed.size() - rest.size()) return false;
  value.assign(size, 0);
  std::uint8_t* out = value.data();
  for (const std::uint8_t* in = packed.data() + 1; in != rest.data(); out += 8) {
    unsigned mask = *in++;
    if (mask == 0xff)
      std::memcpy(out, std::exchange(in, in + 8), 8);
    else
      for (; mask != 0; mask &= mask - 1) out[std::countr_zero(mask)] = *in++;
  }
  std::ranges::copy(rest, out);
  return true;
}

}  // namespace

StateFile::StateFile(std::filesystem::path path) : path_(std::move(path)) { note(open()); }
StateFile::~StateFile() = default;

Result<void> StateFile::open() {
  // Private, as it holds the key of the digests. SQLite reports a failure.
  if (!path_.empty())
    const files::Descriptor created(::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  ZEF_TRY_SET(database_, sqlite::Database::open(path_));
  ZEF_TRY(database_->run(fmt::format(
      "PRAGMA page_size = 16384; PRAGMA cache_size = -{}; PRAGMA secure_delete = OFF; PRAGMA {}; BEGIN EXCLUSIVE",
      cache_kib, path_.empty() ? "journal_mode = OFF" : "locking_mode = EXCLUSIVE")));
  ZEF_TRY_ASSIGN(const std::int64_t id, database_->pragma("application_id"));
  ZEF_TRY_ASSIGN(const std::int64_t version, database_->pragma("user_version"));
  ZEF_TRY_ASSIGN(const std::int64_t schema, database_->pragma("schema_version"));
  if (id == 0 && schema == 0)
    return database_->run(
        fmt::format("PRAGMA application_id = {}; PRAGMA user_version = {}", application_id, state_version));
  if (id != application_id)
    return fail(ErrorKind::invalid_input, path_.string() + ": not a file written by 'zef audit --resume'");
  has_format_4_ = version == 4;
  if (has_format_4_) return database_->run(fmt::format("PRAGMA user_version = {}", state_version));
  if (version != state_version)
    return fail(ErrorKind::invalid_input,
                path_.string() + ": written by an incompatible version of zef: delete the file to start a new audit");
  return {};
}

void StateFile::note(const Result<void>& outcome) {
  if (outcome || !status_) return;
  if (path_.empty())
    status_ = fail(ErrorKind::io, "cannot use the audit's temporary file; set TMPDIR to a directory with free space");
  else if (outcome.error().kind == ErrorKind::corrupt)
    status_ = fail(ErrorKind::corrupt, path_.string() + " is damaged: delete the file to start a new audit");
  else
    status_ = outcome;
}

void StateFile::note_damage() { note(fail(ErrorKind::corrupt, "")); }

void StateFile::commit() {
  if (status_ && !path_.empty()) note(database_->run("COMMIT; BEGIN EXCLUSIVE"));
}

RawTable::RawTable(StateFile& file, std::string_view name)
    : file_(file),
      select_{fmt::format("SELECT * FROM {} WHERE key = ?", name),
              fmt::format("SELECT * FROM {} WHERE key <= ? ORDER BY key DESC LIMIT 1", name),
              fmt::format("SELECT * FROM {} WHERE key > ? ORDER BY key LIMIT 1", name)},
      insert_(fmt::format("REPLACE INTO {} VALUES (?, ?)", name)),
      name_(name) {
  if (file_.status())
    file_.note(file_.database_->run(
        fmt::format("CREATE TABLE IF NOT EXISTS {} (key BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID", name)));
}

void RawTable::erase(ByteView first, ByteView last) {
  if (file_.status())
    file_.note(file_.database_->run("DELETE FROM " + name_ + " WHERE key BETWEEN ? AND ?", first, last));
}

void RawTable::clear() {
  if (file_.status()) file_.note(file_.database_->run("DELETE FROM " + name_));
}

std::uint64_t RawTable::size() {
  if (!file_.status()) return 0;
  const auto read = [](const sqlite::Statement& row) { return Result<std::uint64_t>(row.integer(0)); };
  const auto count = file_.database_->first("SELECT COUNT(*) FROM " + name_, read);
  if (!count) file_.note(std::unexpected(count.error()));
  return count ? count->value() : 0;
}

void RawTable::write(ByteView key, ByteView value) {
  if (!file_.status()) return;
  pack_zeros(value, packed_);
  codec::encode_into(packed_, checksum_of(key, packed_));
  file_.note(file_.database_->run(insert_, key, packed_));
}

std::optional<Bytes> RawTable::find(Seek seek, ByteView key, Bytes& value) {
  if (!file_.status()) return std::nullopt;
  const auto read = [&](const sqlite::Statement& row) -> Result<Bytes> {
    Bytes found = row.bytes(0);
    const Bytes stored = row.bytes(1);
    codec::Reader reader(stored);
    const ByteView packed = reader.raw(stored.size() - sizeof(std::uint32_t));
    if (reader.error() || reader.fixed<std::uint32_t>() != checksum_of(found, packed) || !unpack_zeros(packed, value))
      return fail(ErrorKind::corrupt, "");
    return found;
  };
  auto found = file_.database_->first(select_.at(static_cast<std::size_t>(seek)), read, key);
  if (found) return std::move(*found);
  file_.note(std::unexpected(found.error()));
  return std::nullopt;
}

}  // namespace zef::audit
