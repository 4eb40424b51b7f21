#include "upgrade/old_wal.h"

#include "ledger/objects/objects.h"

namespace zef::upgrade {
namespace {

using ledger::Slot;
using ledger::WorkerId;

constexpr std::string_view archive_magic("ZEFARCH\0", 8);

struct ArchiveHeader {
  std::uint16_t version = 0;
  WorkerId worker;
  std::uint64_t block = 0;
  Slot end = 0;
  ledger::Section records;
  static constexpr auto fields = codec::fields<&ArchiveHeader::version, &ArchiveHeader::worker, &ArchiveHeader::block,
                                               &ArchiveHeader::end, &ArchiveHeader::records>;
};
struct ArchivedRecord {
  ledger::LogPosition at;
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  Bytes body;
  static constexpr auto fields =
      codec::fields<&ArchivedRecord::at, &ArchivedRecord::shard, &ArchivedRecord::epoch, &ArchivedRecord::body>;
};

Task<Result<void>> read_slot(store::ObjectStore& store, WorkerId worker, Slot slot, Records& records) {
  ZEF_CO_TRY_ASSIGN(const auto& got,
                    co_await ledger::allowing_damage(ledger::get_object(store, ledger::slot_key(worker, slot))));
  if (!got || !*got) co_return Result<void>{};
  auto decoded = ledger::decode_slot_of(worker, slot, (*got)->bytes);
  if (auto* segment = decoded ? std::get_if<ledger::Segment>(&*decoded) : nullptr)
    for (std::uint32_t i = 0; ledger::LogRecord & record : segment->records) records[{slot, i++}] = std::move(record);
  co_return Result<void>{};
}

}  // namespace

std::string archive_key(const WorkerId& worker, std::uint64_t block) {
  return fmt::format("archive/{}/{:016x}", worker.hex(), block);
}

Result<Records> decode_archive(const WorkerId& worker, std::uint64_t block, ByteView bytes) {
  const std::string key = archive_key(worker, block);
  ZEF_TRY_ASSIGN(const auto& opened, ledger::in_object(key, ledger::packed_open(archive_magic, bytes)));
  ZEF_TRY_ASSIGN(const auto& header, ledger::decode_object<ArchiveHeader>(key, opened.header));
  if (header.version != 1 || header.worker != worker || header.block != block)
    return ledger::corrupt_object(key, "the header identifies a different archive");
  ZEF_TRY_ASSIGN(const auto& unpacked, ledger::in_object(key, ledger::unpack(header.records, opened.sections)));
  ZEF_TRY_ASSIGN(auto& archived, ledger::decode_object<std::vector<ArchivedRecord>>(key, unpacked));
  Records records;
  for (ArchivedRecord& record : archived) records[record.at] = {record.shard, record.epoch, std::move(record.body)};
  return records;
}

Task<Result<Records>> read_slots(Executor& executor, store::ObjectStore& store, WorkerId worker, Slot from, Slot to) {
  Records records;
  const auto read = [&](std::size_t i) { return read_slot(store, worker, from + i, records); };
  ZEF_CO_TRY(co_await ledger::run_until_error(executor, to - from, ledger::requests_in_flight, read));
  co_return records;
}

Task<Result<Records>> read_block(Executor& executor, store::ObjectStore& store, WorkerId worker, std::uint64_t block) {
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, archive_key(worker, block)));
  if (got) co_return decode_archive(worker, block, got->bytes);
  co_return co_await read_slots(executor, store, worker, block * block_slots, (block + 1) * block_slots);
}

}  // namespace zef::upgrade
