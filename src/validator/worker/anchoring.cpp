#include "worker/anchoring.h"

#include "ledger/objects.h"
#include "ledger/upgrade.h"

namespace zef::worker {

Anchoring::Anchoring(Parts parts, ledger::WatermarkWriter::Options options, bool anchored)
    : parts_(std::move(parts)),
      watermark_({parts_.executor, parts_.store, parts_.self, parts_.log, parts_.on_progress, parts_.on_fenced,
                  parts_.on_lost},
                 options) {
  if (anchored) start();
}

void Anchoring::start() {
  parts_.log.record_unconfirmed_slots();
  watermark_.start();
}

Task<Result<ledger::Anchored<ledger::Owners>>> Anchoring::read() {
  return ledger::patiently(&parts_.executor, [this] { return ledger::read_owners(parts_.store); });
}

Task<Result<ledger::BlockedShards>> Anchoring::claim(ledger::Anchored<ledger::Owners> owners,
                                                     std::span<const ledger::OwnedShard> shards) {
  if (!watermark_.started() && std::ranges::any_of(shards, [](const auto& one) { return one.entry.range_id() != 0; })) {
    ZEF_CO_TRY(co_await ledger::patiently(
        &parts_.executor, [this] { return ledger::upgrade_head(parts_.store, parts_.rng, parts_.self); }));
    start();
  }
  co_return co_await ledger::anchor_owners(parts_.executor, parts_.store, parts_.rng, std::move(owners), shards);
}

}  // namespace zef::worker
