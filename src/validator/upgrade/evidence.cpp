#include "upgrade/evidence.h"

#include "shard/records.h"
#include "upgrade/old_wal.h"

namespace zef::upgrade {

Task<Result<std::vector<Evidence>>> find_evidence(Executor& executor, store::ObjectStore& store,
                                                  std::vector<ledger::WorkerHead> sealed) {
  std::vector<Evidence> found;
  for (const ledger::WorkerHead& head : sealed) {
    const ledger::Slot end = std::get<ledger::Sealed>(head.state).at;
    for (ledger::Slot from = head.trim; from < end; from += block_slots) {
      ZEF_CO_TRY_ASSIGN(auto& records,
                        co_await read_slots(executor, store, head.worker, from, std::min(from + block_slots, end)));
      for (auto& [at, record] : records) {
        const auto decoded = codec::decode<shard::Record>(record.body);
        if (const protocol::Uid* account = decoded ? shard::subject_of_evidence(*decoded) : nullptr)
          found.push_back({*account, record.shard_epoch, at, std::move(record.body)});
      }
    }
  }
  co_return found;
}

}  // namespace zef::upgrade
