#include "migration/follower.h"

#include "client/quorum/quorum_impl.h"
#include "ledger/parallel.h"

namespace zef::migration {
namespace {

using namespace protocol;

constexpr std::size_t shards_followed_at_once = 32;

// Whether more history, from this source or another, may remove the obstacle. By E7, credits may have to come first.
bool may_pass(const Refusal& refusal) {
  return client::holds_any<InactiveAccount, MissingOperations, TestimonyNeeded, InsufficientFunds>(refusal);
}

}  // namespace

Follower::Follower(BatchLinks& links, client::ValidatorConnection& target, store::ObjectStore& certified,
                   std::size_t waiting_max)
    : links_(links),
      target_(target),
      bucket_(links.quorum().executor(), links.quorum().network(), certified),
      waiting_max_(waiting_max) {}

// Each pass opens the accounts of the next.
Task<Result<void>> Follower::follow() {
  ZEF_CO_TRY(co_await bucket_.refresh());
  target_.knows_at_most(first_epoch);  // E11: it must know which keys are retired before it sees any proof
  if (!co_await links_.quorum().teach(target_))
    co_return fail(ErrorKind::unavailable, "the validator does not accept the epochs: check that it is running");
  HistoryUpload upload(links_, target_, {&bucket_}, {});
  std::vector<Remainder> remainders(shard_count);
  kept_ = 0;
  for (bool is_first = true;; is_first = false) {
    const std::uint64_t accounts = metrics_.accounts, proofs = upload.proofs();
    const auto done = co_await ledger::run_until_error(links_.quorum().executor(), shard_count, shards_followed_at_once,
                                                       [&](std::size_t i) {
                                                         const ShardId shard = spread_shard(i);
                                                         return follow_shard(upload, shard, remainders[shard.value()]);
                                                       });
    metrics_.books = bucket_.books_opened();
    metrics_.proofs += upload.proofs() - proofs;
    ZEF_CO_TRY(done);
    metrics_.waiting = 0;
    for (const Remainder& it : remainders) metrics_.waiting += it.count;
    if (metrics_.waiting == 0 || (!is_first && metrics_.accounts == accounts)) break;
    (void)co_await upload.wait_for_openings();  // accounts that stay unopened count as waiting
  }
  for (std::uint16_t id = 0; id < shard_count; ++id)
    if (remainders[id].count > 0) bucket_.skip_no_books(ShardId(id));  // the validator may have lost what they hold
  co_return Result<void>{};
}

Task<Result<void>> Follower::follow_shard(HistoryUpload& upload, ShardId shard, Remainder& remainder) {
  if (remainder.count == 0) co_return Result<void>{};
  std::vector<HistoryCursor> accounts = std::exchange(remainder.kept, {});
  kept_ -= accounts.size();
  if (accounts.empty()) {
    ZEF_CO_TRY_ASSIGN(auto& listed, co_await bucket_.list(shard));
    for (books::RequestRun& it : listed) accounts.push_back({std::move(it.account), it.end});
  }
  std::vector<HistoryCursor> waiting;
  for (std::size_t first = 0; first < accounts.size(); first += batch_queries_max) {
    std::vector<HistoryGoal> goals;
    for (std::size_t i = first; i < std::min(accounts.size(), first + batch_queries_max); ++i)
      goals.push_back({accounts[i].account, accounts[i].from});
    ZEF_CO_TRY(co_await upload.read_states(shard, goals));
    ZEF_CO_TRY(co_await upload.upload(shard, goals));
    if (upload.source_error()) co_return std::unexpected(*upload.source_error());
    for (HistoryGoal& goal : goals) {
      metrics_.accounts += goal.advanced ? 1 : 0;
      if (goal.is_reached()) continue;
      if (goal.refusal && !may_pass(*goal.refusal))
        co_return fail(client::is_transient(*goal.refusal) ? ErrorKind::unavailable : ErrorKind::refused,
                       "account " + goal.account.text() + ": " + describe(*goal.refusal));
      waiting.push_back({std::move(goal.account), goal.end});
    }
  }
  remainder.count = waiting.size();
  if (waiting.empty()) bucket_.skip_books(shard);
  if (kept_ + waiting.size() > waiting_max_) co_return Result<void>{};
  kept_ += waiting.size();
  remainder.kept = std::move(waiting);
  co_return Result<void>{};
}

}  // namespace zef::migration
