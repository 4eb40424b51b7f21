#include "worker/state/report_keeper.h"

#include <utility>

#include "base/log.h"
#include "base/unix_time.h"
#include "ledger/reports.h"
#include "ledger/voting.h"
#include "protocol/refusal_prefixes.h"
#include "worker/state/lost_votes_record.h"

namespace zef::worker {

using namespace protocol;

bool ReportKeeper::is_outdated() const {
  if (parts_.executor.now() >= cached_until_) return true;
  if (!latest_) return false;
  const ValidatorReport& report = latest_->report;
  return report.epoch != parts_.network.newest().epoch ||
         (report.consent && !report.consent->adopted &&
          to_unix_ms(parts_.executor.wall_now()) >= report.consent->expires_ms);
}

Task<Answer> ReportKeeper::respond(QueryReport query, std::uint64_t shard_epoch) {
  if (query.fresh) prompted_ms_ = std::max(prompted_ms_ + 1, to_unix_ms(parts_.executor.wall_now()));
  const bool has_moved = std::exchange(shard_epoch_, shard_epoch) != shard_epoch;
  if (query.fresh || has_moved || (!updating_ && is_outdated())) ++wanted_;
  const std::uint64_t wanted = wanted_;
  if (served_ < wanted && !std::exchange(updating_, true)) scope_.spawn(update());
  while (served_ < wanted) co_await updated_.wait();
  // The prefix keeps the balancer from holding a probe.
  if (!latest_) co_return Refused{Unavailable{std::string(permanent_refusal_prefix) + latest_.error().message}};
  SignedReport response = *latest_;
  response.prompted_ms = prompted_ms_;
  co_return response;
}

Task<> ReportKeeper::update() {
  while (served_ < wanted_) {
    if (const MonotonicTime now = parts_.executor.now(); now < next_read_)
      co_await sleep_for(parts_.executor, next_read_ - now);
    const std::uint64_t wanted = wanted_;
    latest_ = co_await read_and_sign();
    if (!latest_) {  // its text may name the store or the signer, and the query is public
      log::debug("worker", "cannot make the report: {}", latest_.error().message);
      latest_.error().message = "this validator cannot read or sign its report";
    }
    next_read_ = parts_.executor.now() + read_gap;
    cached_until_ = parts_.executor.now() + (latest_ ? cache_lasts : read_gap);
    served_ = wanted;
    updated_.set();
    updated_.reset();
  }
  updating_ = false;
}

Task<Result<SignedReport>> ReportKeeper::read_and_sign() {
  ZEF_CO_TRY(co_await parts_.epochs.refresh());  // an announcement reaches only one worker
  ZEF_CO_TRY_ASSIGN(auto& report, co_await ledger::read_report(parts_.store, parts_.network.newest().epoch,
                                                               parts_.executor.wall_now()));
  if (latest_ && served_ > 0 && latest_->report == report) co_return latest_;
  ZEF_CO_TRY_ASSIGN(auto& signature,
                    co_await ledger::sign_leaf(parts_.key, parts_.network.id, signing_leaf(parts_.network.id, report)));
  co_return SignedReport{std::move(report), std::move(signature), 0};
}

Task<Result<void>> ReportKeeper::adopt(Approval approval) {
  if (parts_.lost_votes.any()) co_return fail(ErrorKind::refused, lost_votes_detail);
  ZEF_CO_TRY(co_await parts_.epochs.refresh());
  const ledger::EpochVoter voter{parts_.store, parts_.key, parts_.network.newest()};
  ZEF_CO_TRY(co_await ledger::adopt_consented(voter, std::move(approval), parts_.executor.wall_now()));
  cached_until_ = MonotonicTime::min();
  co_return Result<void>{};
}

}  // namespace zef::worker
