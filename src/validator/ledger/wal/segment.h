// The contents of a WAL slot: a segment of records, or a SEAL, which fences the worker by occupying its next slot.
//
//   object = header, payload. All numbers are little-endian.
//
//   offset size header
//   0      8    magic "ZEFLOG1\0"
//   8      1    format version, 1
//   9      1    unconfirmed slots when this one was sent, itself included; 0 before store format 5, and in a SEAL
//   10     1    kind: 1 segment, 2 SEAL
//   11     1    compression: 0 none, 1 zstd (only where that is shorter)
//   12     4    number of records (SEAL: 0)
//   16     16   id of the WAL's worker
//   32     8    slot
//   40     8    number of the first record (SEAL: 0)
//   48     32   hash of the previous segment, zeros for slot 0 (SEAL: zeros)
//   80     4    length of the payload as stored: exactly what follows the header
//   84     4    length of the payload when decompressed, at most 16 MiB
//   88     32   SHA-256 of the payload as stored
//   120    4    CRC-32C of bytes 0 to 119
//
//   payload of a segment = its records, one after the other:
//     shard u16, shard epoch u64, length of the body ULEB128, body, CRC-32C u32 of all of this record before it
//   payload of a SEAL = worker id of the sealer, 16 bytes
//
// The hash of a segment is the SHA-256 of its header, which holds that of the payload: one pass over the bytes.
// Decoders refuse reserved values, inconsistent lengths and trailing bytes. Pure; any thread.
#pragma once

#include <variant>

#include "base/result.h"
#include "ledger/objects/ids.h"
#include "ledger/wal/wal.h"

namespace zef::ledger {

inline constexpr std::size_t slot_header_size = 124;
inline constexpr std::size_t payload_bytes_max = 16U << 20;  // decompressed

struct SegmentHeader {
  WorkerId worker;
  Slot slot = 0;
  RecordNumber first_record = 0;
  std::uint32_t record_count = 0;
  crypto::Hash previous;         // hash of the previous segment; zeros for slot 0
  std::uint8_t unconfirmed = 0;  // stored apart from the other fields
  friend bool operator==(const SegmentHeader&, const SegmentHeader&) = default;
  static constexpr auto fields =
      codec::fields<&SegmentHeader::record_count, &SegmentHeader::worker, &SegmentHeader::slot,
                    &SegmentHeader::first_record, &SegmentHeader::previous>;
};
struct Segment {
  SegmentHeader header;
  std::vector<LogRecord> records;
};
// Written at the first free slot of a WAL to fence its worker. Later slots are ignored.
struct Seal {
  WorkerId worker;  // the WAL's owner
  WorkerId sealer;
  Slot slot = 0;
};

[[nodiscard]] Bytes encode_segment(const Segment& segment);
[[nodiscard]] Bytes encode_seal(const Seal& seal);
// Errors: corrupt. The message names what is wrong (magic, version, length, hash, CRC, decompression).
[[nodiscard]] Result<std::variant<Segment, Seal>> decode_slot(ByteView bytes);
// Decodes a slot, and checks that its header matches this worker and slot.
[[nodiscard]] Result<std::variant<Segment, Seal>> decode_slot_of(const WorkerId& worker, Slot slot, ByteView bytes);

// Whether a slot holds a SEAL, from its first slot_header_size bytes. Errors: corrupt (the header is invalid).
[[nodiscard]] Result<bool> is_seal(ByteView beginning);
// How many slots were confirmed, at least, when the segment in `slot` was sent. A sealer must not treat those as free,
// even if the store has lost them. `beginning` may be damaged.
[[nodiscard]] Slot confirmed_before(Slot slot, ByteView beginning);
// The hash that the next segment's header holds as `previous`. `bytes` must have at least slot_header_size bytes.
[[nodiscard]] crypto::Hash segment_hash(ByteView bytes);

// The two steps of encode_segment, for a WAL that encodes records as they arrive.
void append_stored_record(Bytes& payload, protocol::ShardId shard, std::uint64_t shard_epoch, ByteView body);
[[nodiscard]] Bytes encode_segment(const SegmentHeader& header, ByteView payload);

}  // namespace zef::ledger
