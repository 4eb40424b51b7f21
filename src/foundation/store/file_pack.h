// A pack: one file that holds up to 256 objects with consecutive numbers, such as WAL slots. One process appends to it.
// A batch of objects costs one write into allocated blocks and one fdatasync; a file for each object would cost a new
// inode and two fsyncs. file_directory_packs.cpp decides between a pack's records and the files of other writers.
//
// Format, in blocks of 4,096 bytes, with little-endian numbers. A check is the first 16 bytes of the SHA-256 of the
// fields before it. An index is the last byte of an object's number.
//
//   block 0     "ZEFPACK\0", version u32 (1), first index u32, nonce [16], check [16]
//   block 1     257 marks of 8 bytes: zeros, or the start of the nonce. Mark i: object i is deleted. Mark 256: all
//               objects are committed.
//   records     nonce [16], index u32, watermark u32, size u64, SHA-256 of the object [32], check [16], the object,
//               zeros up to the next block
//   end marker  a record header with the size 2^64 - 1, which the next record overwrites
//
// Every header states that the objects below its watermark are committed: durable, and acknowledged or about to be.
// A committed object that is missing or fails its hash is damaged. Any other record is undecided if it is whole, and
// otherwise an interrupted write, which does not exist.
//
// Invariant: no block of a record is written twice, so a torn write cannot damage a committed object.
// Thread rule: a PackReader or PackWriter belongs to one thread; a PackOffsets may be shared. Calls block on the disk.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/fixed_bytes.h"
#include "crypto/types.h"
#include "files/descriptor.h"
#include "store/object_store.h"

namespace zef::store {

inline constexpr std::uint32_t pack_objects_max = 256;

using PackNonce = FixedBytes<struct PackNonceTag, 16>;

// Where the records of one pack start, as of one scan.
struct PackScan {
  std::array<std::uint64_t, pack_objects_max> offsets{};  // 0: no valid header
  std::uint32_t watermark = 0;
};

// The scans of recently read packs, so that reading a committed object needs no new scan.
class PackOffsets {
 public:
  [[nodiscard]] std::shared_ptr<const PackScan> find(const PackNonce& pack);
  void keep(const PackNonce& pack, std::shared_ptr<const PackScan> scan);

 private:
  std::mutex mutex_;
  std::map<PackNonce, std::shared_ptr<const PackScan>> scans_;
};

struct PackedObject {
  Bytes bytes;
  crypto::Hash hash;
  bool committed = false;
};

// Reads and deletes the objects of a pack. Damage is reported as `corrupt`, never as absence.
class PackReader {
 public:
  // `path` names the file in errors. `offsets` must outlive the reader.
  static StoreResult<PackReader> open(files::Descriptor file, std::string path, PackOffsets& offsets);

  [[nodiscard]] const files::Descriptor& file() const { return file_; }
  [[nodiscard]] const PackNonce& nonce() const { return nonce_; }
  // Whether damage hides which objects it holds. All reads then report that.
  [[nodiscard]] bool is_unreadable() const { return !damaged_part_.empty(); }
  [[nodiscard]] bool is_deleted(std::uint32_t index) const { return is_marked(index); }
  StoreResult<std::optional<PackedObject>> read(std::uint32_t index);
  // Whether read() would return an object or report its damage.
  StoreResult<bool> holds(std::uint32_t index);
  // All indexes for which holds() is true now, ascending. A full pack needs no scan for this.
  StoreResult<std::vector<std::uint32_t>> indexes();
  // Not synced. The file must be open for writing.
  StoreResult<std::monostate> mark_deleted(std::uint32_t index);

 private:
  PackReader(files::Descriptor file, std::string path, PackOffsets& offsets)
      : file_(std::move(file)), path_(std::move(path)), offsets_(&offsets) {}

  StoreResult<std::monostate> read_marks();
  // Makes scan_ cover the index: from the cache if the object was committed then, else from the file.
  StoreResult<std::monostate> locate(std::uint32_t index);
  // The whole record at that index, if it is whole. After locate().
  StoreResult<std::optional<PackedObject>> read_record(std::uint32_t index);
  [[nodiscard]] bool is_marked(std::uint32_t mark) const { return marks_[mark] == mark_; }
  [[nodiscard]] bool is_committed(std::uint32_t index) const;

  files::Descriptor file_;
  std::string path_;
  PackOffsets* offsets_;
  std::string_view damaged_part_;
  PackNonce nonce_;
  std::uint32_t first_ = 0;
  std::uint64_t mark_ = 0;  // the value of a mark that is set
  std::array<std::uint64_t, pack_objects_max + 1> marks_{};
  std::shared_ptr<const PackScan> scan_;
  bool scanned_ = false;  // scan_ is this reader's own
};

// Appends to a pack. After a call has failed, or write() was not followed by commit(), the writer must be dropped.
class PackWriter {
 public:
  // The contents of a pack without objects. The nonce must be random.
  [[nodiscard]] static Bytes empty_pack(const PackNonce& nonce, std::uint32_t first);
  // `file` holds that empty pack.
  PackWriter(files::Descriptor file, const PackNonce& nonce, std::uint32_t first);

  [[nodiscard]] const files::Descriptor& file() const { return file_; }
  [[nodiscard]] std::uint32_t next() const { return next_; }
  [[nodiscard]] bool full() const { return next_ == pack_objects_max; }

  // Writes undecided records from next() on, without a sync. Returns their hashes, or nothing on failure.
  [[nodiscard]] std::optional<std::vector<crypto::Hash>> write(std::span<const Content> objects);
  // Marks all records as committed, once they are durable. The mark is not synced: a record without it is undecided.
  [[nodiscard]] bool commit();

 private:
  [[nodiscard]] bool allocate_ahead(std::uint64_t bytes_per_object);
  [[nodiscard]] bool holds_at(std::uint64_t offset, const Bytes& expected) const;

  files::Descriptor file_;
  PackNonce nonce_;
  Bytes header_;
  std::uint32_t next_;
  std::uint64_t end_;        // of the records
  std::uint64_t allocated_;  // the size of the file
  Bytes end_marker_;         // of the last commit
};

}  // namespace zef::store
