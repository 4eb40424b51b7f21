#include "measurements/hosted_checks.h"

#include <fmt/core.h>

#include <map>

#include "audit/auditor.h"
#include "costs/bill.h"
#include "ledger/map/map_objects.h"
#include "store/errors.h"

namespace zef::measurements {

using namespace drills;

// Keys are taken apart here as docs/reference/storage-formats.md describes them, independently of the collector.
Task<Result<StoreContents>> read_contents(net::Loop& loop, const StandInStore& store) {
  constexpr std::size_t keys_max = 10'000'000;
  const auto bucket = store.open_directly(StandInStore::private_bucket);
  const auto keys = co_await bucket->list("", "", keys_max);
  if (!keys) co_return std::unexpected(store::to_error(keys.error()));
  ZEF_CO_TRY_ASSIGN(const auto& map, co_await ledger::read_map(loop, *bucket));
  std::set<std::string> needed_logs, named_checkpoints;
  for (const ledger::ShardEntry& entry : map.entries) {
    for (const ledger::LineageEntry& part : entry.lineage)
      needed_logs.insert(fmt::format("workers/{}/log", part.worker.hex()));
    if (!entry.checkpoint) continue;
    for (const ledger::CheckpointName& name : entry.checkpoint->objects)
      named_checkpoints.insert(fmt::format("{}-{:08x}", name.worker.hex(), name.number));
  }

  StoreContents found{.keys = {keys->begin(), keys->end()}};
  std::map<std::string, std::vector<std::string>> logs;
  for (const std::string& key : *keys) {
    const std::string directory = key.substr(0, key.rfind('/')), name = key.substr(key.rfind('/') + 1);
    found.lost_votes |= key.starts_with("lost-votes");
    found.activations += key.starts_with("workers/") && name == "head";
    found.permanent += key.starts_with("formats/");
    if (key.starts_with("workers/") && directory.ends_with("/log")) logs[directory].push_back(key);
    if (key.starts_with("probe") || key.starts_with("logs/") ||
        (key.starts_with("checkpoints/") && !named_checkpoints.contains(name)))
      found.garbage.insert(key);
  }
  found.permanent += found.activations + logs.size();
  // A zombie may have written past the SEAL, so the head specifies which slot that is.
  for (const auto& [directory, slots] : logs) {
    if (needed_logs.contains(directory)) continue;
    const auto worker = ledger::WorkerId::parse_hex(directory.substr(directory.find('/') + 1, 32));
    if (!worker) co_return fail(ErrorKind::corrupt, directory + " is not the log of a worker");
    ZEF_CO_TRY_ASSIGN(const auto& head, co_await ledger::read_head(*bucket, *worker));
    const auto* sealed = std::get_if<ledger::Sealed>(&head.value.state);
    for (const std::string& slot : slots)
      if (sealed == nullptr || slot != fmt::format("{}/{:016x}", directory, sealed->at)) found.garbage.insert(slot);
  }
  co_return found;
}

Task<Result<audit::SourceReport>> audit_buckets(net::Loop& loop, const StandInStore& store,
                                                const localnet::LocalNetwork& network) {
  const protocol::Network known(network.genesis());
  const audit::Location location =
      audit::location_of("public", store.open_directly("certified"), store.open_directly("states"));
  ZEF_CO_TRY_ASSIGN(auto& auditor, audit::Auditor::open(loop, network.genesis(), known, {location}, {}));
  ZEF_CO_TRY_ASSIGN(auto& report, co_await auditor.advance());
  if (const auto error = report.error()) co_return std::unexpected(*error);
  co_return std::move(report.sources.front());
}

double monthly_store_bill(costs::Usage day, std::uint64_t bytes, const costs::PriceSheet& prices) {
  constexpr std::chrono::seconds length = std::chrono::days(1);
  day.kept_mb_s = bytes * static_cast<std::uint64_t>(length.count()) / 1'000'000;
  return 30 * costs::bill_of(day, length, prices, {.cores_min = 0}).dollars;
}

}  // namespace zef::measurements
