#include "client/newcomer_catch_up.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "base/concurrent.h"
#include "base/parallel.h"
#include "client/census.h"
#include "client/pace.h"

namespace zef::client {
namespace {

constexpr std::size_t comparisons_at_once = 2048;  // enough to keep distant validators busy
constexpr std::size_t catch_ups_at_once = 256;
constexpr int catch_up_attempts_max = 3;
constexpr std::size_t failures_max = 256;  // in a row: it is not about these accounts, then

class NewcomerCatchUp {
 public:
  NewcomerCatchUp(QuorumDriver& quorum, ValidatorConnection& newcomer, double accounts_per_second)
      : quorum_(quorum), newcomer_(newcomer), pace_(quorum.executor(), accounts_per_second) {}

  Task<Outcome<CatchUpReport>> run() {
    co_await quorum_.learn_epochs();
    // Each generation opens the next, so no list of the accounts that were compared is needed.
    for (std::size_t depth = 1;; ++depth) {
      const std::uint64_t accounts = co_await wait_for_openings();
      bool any = false;
      for (const CensusScope& scope : split_shards(accounts, census_accounts_max)) {
        ZEF_CO_TRY_ASSIGN(const bool found, co_await catch_up_generation(depth, scope));
        any |= found;
      }
      if (!any) co_return std::move(report_);
    }
  }

 private:
  struct Screening {
    std::vector<Uid> suspects;
    std::size_t unanswered = 0;  // in a row
  };

  // Waits for as long as the newcomer's backlog of effects keeps shrinking. Returns its number of accounts.
  Task<std::uint64_t> wait_for_openings() {
    Executor& executor = quorum_.executor();
    const Duration stall_max = 2 * quorum_.options().effect_time_max;
    Totals least{.effects_waiting = UINT64_MAX};
    for (MonotonicTime shrunk = executor.now(); executor.now() - shrunk < stall_max;) {
      const auto totals = co_await newcomer_.totals(quorum_.options().query_time_max);
      if (totals && totals->effects_waiting < least.effects_waiting) {
        least = *totals;
        shrunk = executor.now();
      }
      if (least.effects_waiting == 0) break;
      co_await sleep_for(executor, std::chrono::milliseconds(50));
    }
    co_return least.accounts;
  }

  // Whether the scope has accounts of this depth or a greater one.
  Task<Outcome<bool>> catch_up_generation(std::size_t depth, CensusScope scope) {
    const auto open =
        co_await list_accounts(quorum_, newcomer_, Epoch(quorum_.network().epoch.value() + 1), std::move(scope));
    if (!open)
      co_return failed(FailureKind::unavailable,
                       fmt::format("{} does not list its accounts: start it, and check with 'zef epoch ready'",
                                   newcomer_.info().name));
    std::vector<Uid> fresh;
    std::ranges::copy_if(*open, std::back_inserter(fresh), [&](const Uid& it) { return it.depth() == depth; });
    Screening screening;
    co_await in_parallel(quorum_.executor(), fresh.size(), comparisons_at_once,
                         [&](std::size_t i) { return screen(fresh[i], screening); });
    co_await in_parallel(quorum_.executor(), screening.suspects.size(), catch_ups_at_once,
                         [&](std::size_t i) { return level(screening.suspects[i]); });
    if (failures_ >= failures_max) co_return failed(FailureKind::unavailable, report_.left.back().why);
    co_return std::ranges::any_of(*open, [&](const Uid& it) { return it.depth() >= depth; });
  }

  // One round trip shows that an account needs nothing. During an outage, level() finds and reports the cause.
  Task<void> screen(Uid account, Screening& screening) {
    ++report_.compared;
    if (screening.unanswered <= comparisons_at_once) {
      co_await pace_.turn();
      Concurrent committee(quorum_.executor(), quorum_.query_account(account));
      const auto its = co_await newcomer_.account(account, {}, quorum_.options().query_time_max);
      const auto theirs = co_await committee.result();
      screening.unanswered = its && theirs ? 0 : screening.unanswered + 1;
      if (its && theirs && its->next == theirs->next && its->head == theirs->head) co_return;
    }
    screening.suspects.push_back(std::move(account));
  }

  Task<void> level(Uid account) {
    if (failures_ >= failures_max) co_return;
    co_await pace_.turn();
    std::string why;
    for (int attempt = 0; attempt < catch_up_attempts_max; ++attempt)
      if (why = co_await compare(account); why.empty()) break;
    failures_ = why.empty() && failures_ < failures_max ? 0 : failures_ + 1;
    if (!why.empty()) report_.left.push_back({std::move(account), std::move(why)});
  }

  // Catches up one account. Returns an error message, or "" on success.
  Task<std::string> compare(Uid account) {
    const auto theirs = co_await quorum_.query_account(account);
    if (!theirs) co_return theirs.error().message;
    auto its = co_await newcomer_.account(account, {}, quorum_.options().query_time_max);
    const bool lacks = its && its->next < theirs->next;
    while (its && its->next < theirs->next) {  // a long history takes several calls
      const SequenceNumber before = its->next;
      (void)co_await quorum_.catch_up_validator(newcomer_, account, theirs->next);
      its = co_await newcomer_.account(account, {}, quorum_.options().query_time_max);
      if (its && its->next <= before)
        co_return fmt::format("{} refuses operation {} of the account", newcomer_.info().name, before.value());
    }
    if (!its) co_return describe_validator_error(its.error());
    if (lacks) ++report_.brought;
    if (!co_await has_executed_too(*its, *theirs))
      co_return fmt::format("{} has executed a different request than the committee: start again with an empty store",
                            newcomer_.info().name);
    co_return "";
  }

  // Whether the committee has what the newcomer has, which may be more than it had a moment ago.
  Task<bool> has_executed_too(AccountState its, AccountSummary theirs) {
    if (its.next == theirs.next) co_return its.head == theirs.head;
    const SequenceNumber last(its.next.value() - 1);
    const auto proof = co_await quorum_.fetch_proof(its.account, last);
    if (!proof) co_return false;
    const auto requests = requests_of(quorum_.network(), *proof);
    co_return requests&& std::ranges::any_of(*requests, [&](const auto& item) { return item.hash == its.head; });
  }

  QuorumDriver& quorum_;
  ValidatorConnection& newcomer_;
  Pace pace_;
  CatchUpReport report_;
  std::size_t failures_ = 0;
};

}  // namespace

Task<Outcome<CatchUpReport>> catch_up_newcomer(QuorumDriver& quorum, ValidatorConnection& newcomer,
                                               double accounts_per_second) {
  NewcomerCatchUp catch_up(quorum, newcomer, accounts_per_second);
  co_return co_await catch_up.run();
}

}  // namespace zef::client
