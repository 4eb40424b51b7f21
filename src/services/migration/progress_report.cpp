#include "migration/progress_report.h"

#include "base/concurrent.h"
#include "client/quorum/reports.h"
#include "ledger/reports.h"

namespace zef::migration {

Task<Result<void>> publish_progress(const Healer::Parts& healer,
                                    std::function<void(protocol::HealerProgress&)> change) {
  ZEF_CO_TRY_ASSIGN(const bool has_changed, co_await ledger::change_progress(healer.store, std::move(change)));
  if (!has_changed) co_return Result<void>{};
  QuorumDriver& quorum = healer.quorum;
  (void)co_await client::ask_report(healer.own, quorum.network(), /*fresh=*/true);
  const protocol::Epoch newest = quorum.network().epoch;
  Concurrent members(quorum.executor(), client::ask_reports(quorum, /*fresh=*/true));
  if (newest > protocol::first_epoch)
    (void)co_await client::ask_reports(quorum.in(protocol::Epoch(newest.value() - 1)), /*fresh=*/true);
  (void)co_await members.result();
  co_return Result<void>{};
}

}  // namespace zef::migration
