#include "worker/state/lost_votes.h"

#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "ledger/ownership/fencing.h"
#include "worker/state/lost_votes_record.h"

namespace zef::worker {

Task<Result<bool>> has_lost_votes(Executor& executor, store::ObjectStore& store, std::string object) {
  ZEF_CO_TRY_ASSIGN(const auto& found,
                    co_await ledger::both(&executor, ledger::get_object(store, object),
                                          ledger::get_object(store, ledger::anchor_prefix + object)));
  co_return found.first || (found.second && !mutant("lost_votes_not_anchored"));
}

Task<Result<void>> LostVotes::refresh() {
  ZEF_CO_TRY_ASSIGN(const bool found, co_await has_lost_votes(parts_.executor, parts_.store, object_));
  if (found && !std::exchange(confirmed_, true))
    log::error("worker",
               "this validator does not vote, because its store has lost votes. Replace its key "
               "(docs/incidents/lost-store.md)");
  co_return Result<void>{};
}

Task<> LostVotes::watch() {
  while (!confirmed_) {
    co_await sleep_for(parts_.executor, std::chrono::minutes(1));
    (void)co_await refresh();  // a failed read is repeated in a minute
  }
}

void LostVotes::report(const protocol::Uid& account, protocol::SequenceNumber number) {
  if (!std::exchange(reported_, true)) scope_.spawn(confirm(account, number));
}

// Z1. A successor votes only after this worker's head has left Active, and a head never returns to it.
Task<> LostVotes::confirm(protocol::Uid account, protocol::SequenceNumber number) {
  constexpr Duration retry_delay = std::chrono::seconds(1);
  while (!mutant("zombie_reports_lost_votes")) {
    auto active = co_await ledger::check_active(parts_.store, parts_.self, &parts_.executor);
    if (active) break;
    if (active.error().kind == ErrorKind::fenced) co_return parts_.on_fenced(std::move(active.error()));
    co_await sleep_for(parts_.executor, retry_delay);
  }
  confirmed_ = true;
  log::error("worker",
             "a certificate contains a vote by this validator that is missing from its store: the store was lost or "
             "restored from an older copy. This validator has stopped voting permanently. Replace its key "
             "(docs/incidents/lost-store.md)",
             {{"account", account.text()}, {"sequence_number", number.value()}});
  while (!co_await parts_.store.put_if_absent(object_, store::content(to_bytes("1"))))
    co_await sleep_for(parts_.executor, retry_delay);
  if (parts_.on_recorded) parts_.on_recorded();
  while (!co_await parts_.store.put_if_absent(ledger::anchor_prefix + object_, store::content(to_bytes("1"))))
    co_await sleep_for(parts_.executor, retry_delay);
}

}  // namespace zef::worker
