#include "migration/own_history.h"

#include <fmt/core.h>

#include "client/quorum/gathering.h"
#include "ledger/objects/parallel.h"

namespace zef::migration {
namespace {

constexpr std::size_t shards_checked_at_once = 16;

struct Comparison {
  std::vector<AccountState> own;
  std::vector<Weight> agreeing = std::vector<Weight>(own.size());
};

Task<bool> compare_with(BatchLink& member, const Batch& batch, Comparison& comparison) {
  const auto answers = co_await member.ask(batch);
  for (std::size_t i = 0; answers && i < answers->size(); ++i) {
    const auto* its = std::get_if<SignedAccountState>(&(*answers)[i]);
    const AccountState& own = comparison.own[i];
    if (its != nullptr && its->state.account == own.account && its->state.head == own.head &&
        member.has_signed(its->state, its->signature))
      comparison.agreeing[i] += member.validator().weight();
  }
  co_return answers.has_value();
}

// For an account that has paid meanwhile, or whose certificate has reached only this validator.
Task<Result<void>> check_last_proof(QuorumDriver& quorum, ValidatorConnection& own, AccountState state) {
  const auto proof = co_await quorum.demand_proof(own, state.account, SequenceNumber(state.next.value() - 1));
  if (!proof) co_return fail(ErrorKind::unavailable, own.info().name + " does not show its history");
  const auto trusted = co_await quorum.bear_out(*proof);
  if (trusted) co_return Result<void>{};
  if (trusted.error().kind != FailureKind::not_found) co_return fail(ErrorKind::unavailable, trusted.error().message);
  co_return fail(ErrorKind::refused,
                 fmt::format("{} has executed a request of account {} that retired keys have forged: start again with "
                             "an empty store",
                             own.info().name, state.account.text()));
}

Task<Result<void>> check_accounts(BatchLinks& links, ValidatorConnection& own, ShardId shard,
                                  std::span<const ChangedAccount> accounts) {
  QuorumDriver& quorum = links.quorum();
  const Committee& committee = quorum.network().committee;
  std::vector<BatchedQuery> queries;
  for (const ChangedAccount& it : accounts) queries.emplace_back(QueryAccount{it.account, {}});
  const Batch batch(shard, std::move(queries));
  ZEF_CO_TRY_ASSIGN(auto& answers, co_await links.to(own).ask(batch));
  std::vector<AccountState> states;
  for (BatchedAnswer& answer : answers) {
    auto* it = std::get_if<SignedAccountState>(&answer);
    if (it == nullptr || it->state.next.value() == 0)
      co_return fail(ErrorKind::unavailable, own.info().name + " does not show its accounts");
    states.push_back(std::move(it->state));
  }
  Comparison comparison{std::move(states)};
  {
    const auto asking = std::make_shared<Broadcast>(quorum.executor());
    TaskScope scope;
    for (BatchLink* member : links.members(quorum.network().epoch))
      asking->start(scope, member->validator(), compare_with(*member, batch, comparison));
    co_await asking->wait_for_weight(committee.quorum(), quorum.executor().now() + batch_time_max);
  }
  for (std::size_t i = 0; i < accounts.size(); ++i)
    if (comparison.agreeing[i] <= committee.faulty_max())
      ZEF_CO_TRY(co_await check_last_proof(quorum, own, comparison.own[i]));
  co_return Result<void>{};
}

Task<Result<void>> check_page(BatchLinks& links, ValidatorConnection& own, const ShardChanges& page) {
  for (std::span rest(page.accounts); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), batch_queries_max));
    rest = rest.subspan(some.size());
    ZEF_CO_TRY(co_await check_accounts(links, own, page.shard, some));
  }
  co_return Result<void>{};
}

}  // namespace

bool has_retired_keys_since(const Network& network, Epoch since) {
  const Network& newest = network.newest();
  for (std::uint64_t epoch = since.value(); epoch < newest.epoch.value(); ++epoch)
    for (const ValidatorInfo& seat : network.in(Epoch(epoch)).committee.validators())
      if (seat.weight > 0 && !newest.committee.is_member(seat.public_key)) return true;
  return false;
}

Task<Result<void>> check_own_history(BatchLinks& links, ValidatorConnection& own) {
  std::map<ShardId, std::optional<Uid>> unread;
  for (std::uint16_t shard = 0; shard < shard_count; ++shard) unread.emplace(ShardId(shard), std::nullopt);
  while (!unread.empty()) {
    std::vector<ShardCursor> cursors;
    for (const auto& [shard, after] : unread) cursors.push_back({shard, 0, after});
    const auto pages = co_await links.to(own).read_changes(std::move(cursors));
    if (!pages) co_return fail(ErrorKind::unavailable, pages.error().message);
    ZEF_CO_TRY(co_await ledger::run_until_error(links.quorum().executor(), pages->size(), shards_checked_at_once,
                                                [&](std::size_t i) { return check_page(links, own, (*pages)[i]); }));
    for (const ShardChanges& page : *pages)
      if (!(unread.at(page.shard) = page.more_after)) unread.erase(page.shard);
  }
  co_return Result<void>{};
}

}  // namespace zef::migration
