#include "worker/state/format_watch.h"

#include "base/log.h"

namespace zef::worker {

Task<Result<void>> FormatWatch::check(ledger::WorkerId self) {
  ZEF_CO_TRY_SET(format_, co_await ledger::check_and_mark_format(executor_, store_));
  began_upgraded_ = has_rounds();
  if (began_upgraded_) co_return Result<void>{};
  log::warning(
      "worker",
      "the store has format {}, so current wallets get no votes from this validator: upgrade all its processes, "
      "then run 'zef store upgrade'",
      format_);
  co_return co_await ledger::declare_worker(store_, self);
}

Task<> FormatWatch::watch() {
  while (!has_rounds()) {
    co_await sleep_for(executor_, ledger::format_poll_period);
    if (co_await ledger::is_upgraded(store_) != true) continue;
    format_ = ledger::store_format;
    log::info("worker", "the store now has format {}", format_);
  }
}

}  // namespace zef::worker
