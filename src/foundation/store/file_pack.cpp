#include "store/file_pack.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/check.h"
#include "codec/bcs.h"
#include "crypto/sha256.h"
#include "store/errors.h"
#include "store/file_errors.h"

namespace zef::store {
namespace {

constexpr std::uint64_t pack_block_size = 4096;
constexpr std::uint64_t pack_marks_offset = pack_block_size;
constexpr std::uint64_t pack_records_offset = 2 * pack_block_size;
constexpr std::uint64_t pack_magic = 0x004b434150'46455aULL;  // "ZEFPACK\0"
constexpr std::uint32_t pack_version = 1;
constexpr std::uint32_t pack_full_mark = pack_objects_max;
constexpr std::uint64_t end_marker_size = ~std::uint64_t{0};
constexpr std::size_t pack_check_size = 16;
constexpr std::size_t pack_scans_max = 64;

struct PackHeader {
  static constexpr std::size_t encoded_size = 32 + pack_check_size;
  std::uint64_t magic = pack_magic;
  std::uint32_t version = pack_version;
  std::uint32_t first = 0;
  PackNonce nonce;
  static constexpr auto fields =
      codec::fields<&PackHeader::magic, &PackHeader::version, &PackHeader::first, &PackHeader::nonce>;
};

struct PackRecordHeader {
  static constexpr std::size_t encoded_size = 64 + pack_check_size;
  PackNonce nonce;  // so that neither an object's bytes nor a reused disk block can pass for a header
  std::uint32_t index = 0;
  std::uint32_t watermark = 0;
  std::uint64_t size = 0;
  crypto::Hash hash;
  static constexpr auto fields =
      codec::fields<&PackRecordHeader::nonce, &PackRecordHeader::index, &PackRecordHeader::watermark,
                    &PackRecordHeader::size, &PackRecordHeader::hash>;
};

std::unexpected<StoreError> damaged_pack(std::string_view part, std::string_view path) {
  return store_fail(StoreErrorKind::corrupt,
                    fmt::format("{} of the pack {} is damaged. Nothing was changed. Do not restore it from a "
                                "copy, which may lack votes (docs/incidents/alerts.md#store-damaged)",
                                part, path));
}

template <class Header>
Bytes encode_checked(const Header& header) {
  Bytes bytes = codec::encode(header);
  const crypto::Hash check = crypto::sha256(bytes);
  append(bytes, check.view().first(pack_check_size));
  return bytes;
}

// Empty if the file ends before the header does, or its check fails.
template <class Header>
StoreResult<std::optional<Header>> read_checked(const files::Descriptor& file, const std::string& path,
                                                std::uint64_t offset) {
  std::array<std::uint8_t, Header::encoded_size> bytes{};
  ZEF_TRY_ASSIGN(const std::size_t got, read_at(file, path, offset, bytes));
  const ByteView fields = ByteView(bytes).first(bytes.size() - pack_check_size);
  const crypto::Hash check = crypto::sha256(fields);
  if (got < bytes.size() ||
      !std::ranges::equal(check.view().first(pack_check_size), ByteView(bytes).last(pack_check_size)))
    return std::nullopt;
  return *codec::decode<Header>(fields);
}

// The first record repeats the header. No later one is trusted instead, as an object's bytes could pass for it.
StoreResult<std::optional<PackHeader>> read_pack_header(const files::Descriptor& file, const std::string& path) {
  ZEF_TRY_ASSIGN(const auto& header, read_checked<PackHeader>(file, path, 0));
  if (header) return header;
  ZEF_TRY_ASSIGN(const auto& record, read_checked<PackRecordHeader>(file, path, pack_records_offset));
  if (!record || record->index != record->watermark) return std::nullopt;
  return PackHeader{.first = record->index, .nonce = record->nonce};
}

StoreResult<std::optional<PackRecordHeader>> read_record_header(const files::Descriptor& file, const std::string& path,
                                                                const PackNonce& nonce, std::uint64_t offset) {
  ZEF_TRY_ASSIGN(const auto& header, read_checked<PackRecordHeader>(file, path, offset));
  if (!header || header->nonce != nonce || header->watermark > pack_objects_max) return std::nullopt;
  if (header->size != end_marker_size && (header->index >= pack_objects_max || header->size > object_size_max))
    return std::nullopt;
  return header;
}

std::uint64_t record_size_of(std::uint64_t object_size) {
  return (PackRecordHeader::encoded_size + object_size + pack_block_size - 1) / pack_block_size * pack_block_size;
}

std::uint64_t mark_of(const PackNonce& nonce) {
  std::uint64_t mark = 0;
  std::memcpy(&mark, nonce.bytes.data(), sizeof mark);
  return mark;
}

bool write_at(const files::Descriptor& file, std::uint64_t offset, ByteView bytes) {
  while (!bytes.empty()) {
    const ssize_t wrote = ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote <= 0) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(wrote));
    offset += static_cast<std::uint64_t>(wrote);
  }
  return true;
}

bool write_mark(const files::Descriptor& file, const PackNonce& nonce, std::uint32_t mark) {
  return write_at(file, pack_marks_offset + mark * sizeof(std::uint64_t), nonce.view().first(sizeof(std::uint64_t)));
}

StoreResult<std::uint64_t> pack_file_size(const files::Descriptor& file, const std::string& path) {
  struct stat info{};
  if (::fstat(file.get(), &info) != 0) return std::unexpected(error_of_errno(errno, "read", path));
  return static_cast<std::uint64_t>(info.st_size);
}

// Follows the records up to the end marker. After an invalid header it continues at the next valid one, whose watermark
// distinguishes damage from an interrupted write.
StoreResult<PackScan> scan_pack(const files::Descriptor& file, const std::string& path, const PackNonce& nonce) {
  ZEF_TRY_ASSIGN(const std::uint64_t size, pack_file_size(file, path));
  PackScan scan;
  std::uint64_t expected = pack_records_offset;  // where the last valid record ends
  bool read_twice = false;
  for (std::uint64_t offset = expected; offset < size;) {
    ZEF_TRY_ASSIGN(const auto& header, read_record_header(file, path, nonce, offset));
    if (!header) {
      offset += pack_block_size;
    } else if (offset != expected && !std::exchange(read_twice, true)) {
      offset = expected;  // the writer may have filled the gap since it was read
    } else {
      scan.watermark = std::max(scan.watermark, header->watermark);
      if (header->size == end_marker_size) break;
      scan.offsets[header->index] = offset;
      expected = offset += record_size_of(header->size);
      read_twice = false;
    }
  }
  return scan;
}

}  // namespace

std::shared_ptr<const PackScan> PackOffsets::find(const PackNonce& pack) {
  const std::lock_guard lock(mutex_);
  const auto found = scans_.find(pack);
  return found == scans_.end() ? nullptr : found->second;
}

void PackOffsets::keep(const PackNonce& pack, std::shared_ptr<const PackScan> scan) {
  const std::lock_guard lock(mutex_);
  if (scans_.size() >= pack_scans_max) scans_.clear();
  scans_.insert_or_assign(pack, std::move(scan));
}

// ---- reading

StoreResult<PackReader> PackReader::open(files::Descriptor file, std::string path, PackOffsets& offsets) {
  ZEF_TRY_ASSIGN(const auto& header, read_pack_header(file, path));
  PackReader reader(std::move(file), std::move(path), offsets);
  if (!header || header->magic != pack_magic || header->first >= pack_objects_max) {
    reader.damaged_part_ = "the header";
    return reader;
  }
  if (header->version != pack_version)
    return store_fail(StoreErrorKind::corrupt,
                      fmt::format("the pack {} has version {}: use a newer release", reader.path_, header->version));
  reader.nonce_ = header->nonce;
  reader.first_ = header->first;
  reader.mark_ = mark_of(header->nonce);
  ZEF_TRY(reader.read_marks());
  return reader;
}

StoreResult<std::monostate> PackReader::read_marks() {
  const std::span bytes(reinterpret_cast<std::uint8_t*>(marks_.data()), sizeof marks_);
  ZEF_TRY_ASSIGN(const std::size_t got, read_at(file_, path_, pack_marks_offset, bytes));
  if (got < bytes.size()) damaged_part_ = "the block of marks";
  return std::monostate{};
}

StoreResult<std::monostate> PackReader::locate(std::uint32_t index) {
  if (!scan_) scan_ = offsets_->find(nonce_);
  if (scanned_ || (scan_ && index < scan_->watermark && scan_->offsets[index] != 0)) return std::monostate{};
  ZEF_TRY_ASSIGN(const auto& scan, scan_pack(file_, path_, nonce_));
  scan_ = std::make_shared<const PackScan>(scan);
  scanned_ = true;
  offsets_->keep(nonce_, scan_);
  return std::monostate{};
}

bool PackReader::is_committed(std::uint32_t index) const {
  return is_marked(pack_full_mark) || index < scan_->watermark;
}

StoreResult<std::optional<PackedObject>> PackReader::read_record(std::uint32_t index) {
  const std::uint64_t offset = scan_->offsets[index];
  if (offset == 0) return std::nullopt;
  ZEF_TRY_ASSIGN(const auto& header, read_record_header(file_, path_, nonce_, offset));
  ZEF_TRY_ASSIGN(const std::uint64_t size, pack_file_size(file_, path_));
  if (!header || header->index != index || header->size > size) return std::nullopt;
  PackedObject object{Bytes(header->size), header->hash, is_committed(index)};
  ZEF_TRY_ASSIGN(const std::size_t got, read_at(file_, path_, offset + PackRecordHeader::encoded_size, object.bytes));
  if (got < object.bytes.size() || crypto::sha256(object.bytes) != header->hash) return std::nullopt;
  return object;
}

StoreResult<std::optional<PackedObject>> PackReader::read(std::uint32_t index) {
  if (is_unreadable()) return damaged_pack(damaged_part_, path_);
  if (index < first_ || is_marked(index)) return std::nullopt;
  ZEF_TRY(locate(index));
  ZEF_TRY_ASSIGN(auto& object, read_record(index));
  if (object || !is_committed(index)) return std::move(object);
  return damaged_pack(fmt::format("object {:02x}", index), path_);
}

StoreResult<bool> PackReader::holds(std::uint32_t index) {
  if (is_unreadable()) return damaged_pack(damaged_part_, path_);
  if (index < first_ || is_marked(index)) return false;
  if (is_marked(pack_full_mark)) return true;
  ZEF_TRY(locate(index));
  if (is_committed(index)) return true;
  ZEF_TRY_ASSIGN(const auto& object, read_record(index));
  return object.has_value();
}

StoreResult<std::vector<std::uint32_t>> PackReader::indexes() {
  ZEF_TRY(read_marks());
  scanned_ = false;
  std::vector<std::uint32_t> held;
  for (std::uint32_t index = first_; index < pack_objects_max; ++index) {
    ZEF_TRY_ASSIGN(const bool there, holds(index));
    if (there) held.push_back(index);
  }
  return held;
}

StoreResult<std::monostate> PackReader::mark_deleted(std::uint32_t index) {
  if (!write_mark(file_, nonce_, index)) return std::unexpected(error_of_errno(errno, "delete from", path_));
  marks_[index] = mark_;
  return std::monostate{};
}

// ---- writing

Bytes PackWriter::empty_pack(const PackNonce& nonce, std::uint32_t first) {
  Bytes bytes = encode_checked(PackHeader{.first = first, .nonce = nonce});
  bytes.resize(pack_records_offset);
  return bytes;
}

PackWriter::PackWriter(files::Descriptor file, const PackNonce& nonce, std::uint32_t first)
    : file_(std::move(file)),
      nonce_(nonce),
      header_(encode_checked(PackHeader{.first = first, .nonce = nonce})),
      next_(first),
      end_(pack_records_offset),
      allocated_(end_) {}

std::optional<std::vector<crypto::Hash>> PackWriter::write(std::span<const Content> objects) {
  ZEF_CHECK(!objects.empty() && objects.size() <= pack_objects_max - next_);
  // Otherwise a wiped pack would make all its keys unusable, including that of the SEAL.
  if (!holds_at(0, header_) && !write_at(file_, 0, header_)) return std::nullopt;
  // If the disk has lost a write, readers stop at an earlier end marker, and would never find later records.
  if (!holds_at(end_, end_marker_)) {
    if (write_at(file_, end_, end_marker_)) (void)::fdatasync(file_.get());
    return std::nullopt;
  }
  std::uint64_t size = 0;
  for (const Content& object : objects) size += record_size_of(object->size());
  Bytes blocks(size);
  std::vector<crypto::Hash> hashes;
  const std::uint32_t watermark = next_;
  std::uint8_t* record = blocks.data();
  for (const Content& object : objects) {
    hashes.push_back(crypto::sha256(*object));
    const Bytes header = encode_checked(PackRecordHeader{nonce_, next_, watermark, object->size(), hashes.back()});
    // Not ranges::copy, which libstdc++ 12 runs byte by byte for these types.
    std::copy(object->begin(), object->end(), std::copy(header.begin(), header.end(), record));
    record += record_size_of(object->size());
    ++next_;
  }
  if (!write_at(file_, end_, blocks)) return std::nullopt;
  end_ += size;
  if (!allocate_ahead(record_size_of(size / objects.size() - PackRecordHeader::encoded_size))) return std::nullopt;
  return hashes;
}

// Writes zeros for the end marker and the next records, whose syncs then have no block allocation or file size to
// store. fallocate() would not do: the first write to each of its blocks still changes metadata.
bool PackWriter::allocate_ahead(std::uint64_t bytes_per_object) {
  constexpr std::uint64_t ahead_max = 1U << 20U;
  constexpr std::uint64_t small_object_max = ahead_max / 8;  // for larger ones, writing twice costs more than it saves
  constexpr std::uint64_t growth = 3;                        // a quiet log keeps a small file
  if (end_ + pack_block_size <= allocated_) return true;
  const std::uint64_t expected =
      bytes_per_object > small_object_max ? 0 : bytes_per_object * (pack_objects_max - next_);
  allocated_ = end_ + pack_block_size + std::min({expected, growth * end_, ahead_max});
  // Small writes make small pages in the cache. A later sync would have to examine all blocks of a large one.
  static const std::array<std::uint8_t, 4 * pack_block_size> zeros{};
  for (std::uint64_t offset = end_; offset < allocated_; offset += zeros.size())
    if (!write_at(file_, offset, ByteView(zeros).first(std::min<std::uint64_t>(zeros.size(), allocated_ - offset))))
      return false;
  return true;
}

bool PackWriter::holds_at(std::uint64_t offset, const Bytes& expected) const {
  Bytes found(expected.size());
  return found.empty() ||
         (::pread(file_.get(), found.data(), found.size(), static_cast<off_t>(offset)) > 0 && found == expected);
}

bool PackWriter::commit() {
  end_marker_ = encode_checked(PackRecordHeader{nonce_, next_, next_, end_marker_size, {}});
  return write_at(file_, end_, end_marker_) && (!full() || write_mark(file_, nonce_, pack_full_mark));
}

}  // namespace zef::store
