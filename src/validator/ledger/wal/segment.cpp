#include "ledger/wal/segment.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "codec/bcs.h"
#include "crypto/sha256.h"
#include "ledger/objects/compression.h"
#include "ledger/objects/corrupt.h"
#include "ledger/objects/crc32c.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

constexpr std::array<std::uint8_t, 8> segment_magic = {'Z', 'E', 'F', 'L', 'O', 'G', '1', 0};
constexpr std::uint8_t segment_version = 1;
constexpr std::uint8_t kind_segment = 1;
constexpr std::uint8_t kind_seal = 2;
constexpr std::uint8_t as_it_is = 0;
constexpr std::uint8_t zstd = 1;
constexpr std::size_t header_crc_at = slot_header_size - 4;

// Small segments are not worth the compressor's start-up (about 5 us); a higher level gains little on records, which
// are mostly signatures and hashes, and costs several times as much.
constexpr std::size_t segment_compress_from = 4096;

// What follows the magic, up to the CRC.
struct SlotHeader {
  std::uint8_t version = segment_version;
  std::uint8_t unconfirmed = 0;
  std::uint8_t kind = kind_segment;
  std::uint8_t compression = as_it_is;
  SegmentHeader segment;
  std::uint32_t payload_length = 0;
  std::uint32_t raw_length = 0;
  crypto::Hash payload_hash;
  static constexpr auto fields =
      codec::fields<&SlotHeader::version, &SlotHeader::unconfirmed, &SlotHeader::kind, &SlotHeader::compression,
                    &SlotHeader::segment, &SlotHeader::payload_length, &SlotHeader::raw_length,
                    &SlotHeader::payload_hash>;
};

// `stored` is the payload as it is written: compressed if it is shorter than `raw_length`.
Bytes encode_slot(std::uint8_t kind, const SegmentHeader& header, ByteView stored, std::size_t raw_length) {
  // read_header refuses a slot that breaks either condition.
  ZEF_CHECK(stored.size() <= raw_length);
  ZEF_CHECK(header.unconfirmed <= slots_in_flight_max);
  Bytes out;
  out.reserve(slot_header_size + stored.size());
  append(out, segment_magic);
  codec::encode_into(out, SlotHeader{.unconfirmed = header.unconfirmed,
                                     .kind = kind,
                                     .compression = stored.size() < raw_length ? zstd : as_it_is,
                                     .segment = header,
                                     .payload_length = static_cast<std::uint32_t>(stored.size()),
                                     .raw_length = static_cast<std::uint32_t>(raw_length),
                                     .payload_hash = crypto::sha256(stored)});
  codec::encode_into(out, crc32c(out));
  ZEF_CHECK(out.size() == slot_header_size);
  append(out, stored);
  return out;
}

Result<SlotHeader> read_header(ByteView bytes) {
  if (bytes.size() < slot_header_size)
    return corrupt(fmt::format("truncated: {} bytes, shorter than a header", bytes.size()));
  if (!std::ranges::equal(bytes.first(segment_magic.size()), segment_magic))
    return corrupt("wrong magic number: not a WAL segment");
  codec::Reader reader(bytes.subspan(segment_magic.size(), slot_header_size - segment_magic.size()));
  auto header = codec::read<SlotHeader>(reader);
  header.segment.unconfirmed = header.unconfirmed;
  const auto crc = reader.fixed<std::uint32_t>();
  if (header.version != segment_version)
    return corrupt(
        fmt::format("unsupported format version {} (this program reads version {})", header.version, segment_version));
  if (crc != crc32c(bytes.first(header_crc_at))) return corrupt("CRC mismatch in the header");
  if (header.kind != kind_segment && header.kind != kind_seal)
    return corrupt(fmt::format("unknown kind {}", header.kind));
  if (header.compression != as_it_is && header.compression != zstd)
    return corrupt(fmt::format("unknown compression {}", header.compression));
  if (header.unconfirmed > slots_in_flight_max) return corrupt("too many unconfirmed slots");
  if (header.raw_length > payload_bytes_max)
    return corrupt(fmt::format("payload of {} bytes exceeds the limit", header.raw_length));
  const bool lengths_fit = header.compression == zstd ? header.payload_length < header.raw_length
                                                      : header.payload_length == header.raw_length;
  if (!lengths_fit) return corrupt("the payload lengths are inconsistent");
  return header;
}

Result<std::vector<LogRecord>> read_records(ByteView payload, std::uint32_t count) {
  constexpr std::size_t smallest_record = 2 + 8 + 1 + 4;
  if (count > payload.size() / smallest_record)
    return corrupt(fmt::format("{} records do not fit in the payload", count));
  std::vector<LogRecord> records;
  records.reserve(count);
  codec::Reader reader(payload);
  for (std::uint32_t i = 0; i < count; ++i) {
    const ByteView at = reader.rest();
    const auto shard = codec::read<protocol::ShardId>(reader);
    const auto epoch = reader.fixed<std::uint64_t>();
    const ByteView body = reader.raw(reader.length());
    const std::size_t covered = at.size() - reader.rest().size();
    const auto crc = reader.fixed<std::uint32_t>();
    if (const auto error = reader.error()) return corrupt(fmt::format("record {}: {}", i, codec::to_string(*error)));
    if (crc != crc32c(at.first(covered))) return corrupt(fmt::format("CRC mismatch in record {}", i));
    records.push_back({shard, epoch, to_bytes(body)});
  }
  if (!reader.rest().empty()) return corrupt(fmt::format("{} bytes after the last record", reader.rest().size()));
  return records;
}

Result<Seal> read_seal(const SlotHeader& header, ByteView payload) {
  const auto sealer = WorkerId::from(payload);
  if (!sealer || header.compression != as_it_is) return corrupt("a SEAL has the wrong length");
  const SegmentHeader expected{header.segment.worker, header.segment.slot, 0, 0, {}};
  if (header.segment != expected) return corrupt("a SEAL has segment fields set");
  return Seal{header.segment.worker, *sealer, header.segment.slot};
}

}  // namespace

void append_stored_record(Bytes& payload, protocol::ShardId shard, std::uint64_t shard_epoch, ByteView body) {
  const std::size_t begin = payload.size();
  codec::Writer writer(payload);
  writer.fixed(shard.value());
  writer.fixed(shard_epoch);
  writer.length(body.size());
  writer.raw(body);
  writer.fixed(crc32c(writer.written().subspan(begin)));
}

Bytes encode_segment(const SegmentHeader& header, ByteView payload) {
  ZEF_CHECK(payload.size() <= payload_bytes_max);
  thread_local Bytes buffer;
  const auto compressed = payload.size() < segment_compress_from
                              ? std::nullopt
                              : compress_if_it_pays(payload, buffer, ContentKind::signatures);
  return encode_slot(kind_segment, header, compressed.value_or(payload), payload.size());
}

Bytes encode_segment(const Segment& segment) {
  ZEF_CHECK(segment.header.record_count == segment.records.size());
  Bytes payload;
  for (const LogRecord& record : segment.records)
    append_stored_record(payload, record.shard, record.shard_epoch, record.body);
  return encode_segment(segment.header, payload);
}

Bytes encode_seal(const Seal& seal) {
  return encode_slot(kind_seal, {seal.worker, seal.slot}, seal.sealer.view(), WorkerId::size);
}

Result<bool> is_seal(ByteView beginning) {
  ZEF_TRY_ASSIGN(const auto& header, read_header(beginning));
  return header.kind == kind_seal;
}

Slot confirmed_before(Slot slot, ByteView beginning) {
  const auto header = read_header(beginning);
  const bool recorded = header && header->segment.slot == slot && header->unconfirmed > 0;
  return slot + 1 - std::min<Slot>(slot + 1, recorded ? header->unconfirmed : slots_in_flight_max);
}

crypto::Hash segment_hash(ByteView bytes) {
  ZEF_CHECK(bytes.size() >= slot_header_size);
  return crypto::sha256(bytes.first(slot_header_size));
}

Result<std::variant<Segment, Seal>> decode_slot(ByteView bytes) {
  ZEF_TRY_ASSIGN(const auto& header, read_header(bytes));
  const ByteView payload = bytes.subspan(slot_header_size);
  if (payload.size() != header.payload_length)
    return corrupt(fmt::format("{}: the payload has {} bytes, but the header specifies {}",
                               payload.size() < header.payload_length ? "truncated" : "too long", payload.size(),
                               header.payload_length));
  if (crypto::sha256(payload) != header.payload_hash) return corrupt("SHA-256 mismatch in the payload");
  if (header.kind == kind_seal) return read_seal(header, payload);
  const bool compressed = header.compression == zstd;
  ZEF_TRY_ASSIGN(const auto& raw,
                 compressed ? decompress(payload, header.raw_length) : Bytes());  // read_header bounds it
  ZEF_TRY_ASSIGN(auto& records, read_records(compressed ? ByteView(raw) : payload, header.segment.record_count));
  return Segment{header.segment, std::move(records)};
}

Result<std::variant<Segment, Seal>> decode_slot_of(const WorkerId& worker, Slot slot, ByteView bytes) {
  auto decoded = decode_slot(bytes);
  if (!decoded) return corrupt_object(slot_key(worker, slot), decoded.error().message);
  const auto* seal = std::get_if<Seal>(&*decoded);
  const WorkerId& named_worker = seal ? seal->worker : std::get<Segment>(*decoded).header.worker;
  const Slot named_slot = seal ? seal->slot : std::get<Segment>(*decoded).header.slot;
  if (named_worker != worker || named_slot != slot)
    return corrupt_object(slot_key(worker, slot),
                          fmt::format("contains slot {} of worker {}", named_slot, named_worker.hex()));
  return decoded;
}

}  // namespace zef::ledger
