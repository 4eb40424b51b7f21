#include "migration/batch_migration.h"

#include <numeric>

#include "base/parallel.h"
#include "client/quorum/quorum_impl.h"

namespace zef::migration {
namespace {

constexpr int askings_max = 6;
constexpr int showings_max = 3;
constexpr std::size_t parent_shards_at_once = 4;

// The verified standings of one account that name no order.
struct PlainStandings {
  std::vector<SignedStanding> all;
  std::optional<Standing> agreed;  // by a quorum
};

// The standings of one page.
struct Collection {
  std::vector<PlainStandings> found;
  std::set<const BatchLink*> finished{}, heard{};
};

// A member gives no standing for an epoch until it knows the next one.
bool lacks_next_epoch(const std::vector<BatchedAnswer>& answers, Epoch left) {
  return std::ranges::any_of(answers, [&](const BatchedAnswer& answer) {
    const auto* refused = std::get_if<Refused>(&answer);
    const auto* wrong = refused != nullptr ? std::get_if<WrongEpoch>(&refused->why) : nullptr;
    return wrong != nullptr && wrong->current == left;
  });
}

// The members of that epoch's committee, except the validator with the key of `target`.
std::vector<HistorySource*> peers_of(BatchLinks& links, Epoch epoch, const ValidatorConnection& target) {
  std::vector<HistorySource*> peers;
  for (BatchLink* member : links.members(epoch))
    if (member->validator().info().public_key != target.info().public_key) peers.push_back(member);
  return peers;
}

Task<bool> ask_member(QuorumDriver& quorum, BatchLink& member, const Batch& batch, Epoch left, Collection& collection) {
  auto& [found, finished, heard] = collection;
  const Committee& committee = quorum.network().in(left).committee;
  auto answers = co_await member.ask(batch);
  Backoff delays(quorum.options().retry_delay_min, quorum.options().retry_delay_max);
  for (int attempt = 1; attempt < askings_max && answers && lacks_next_epoch(*answers, left); ++attempt) {
    member.validator().knows_at_most(left);
    (void)co_await quorum.teach(member.validator());
    co_await sleep_for(quorum.executor(), delays.take(quorum.rng()));  // until all its workers have read the epoch
    answers = co_await member.ask(batch);
  }
  finished.insert(&member);
  if (answers && !lacks_next_epoch(*answers, left)) heard.insert(&member);
  for (std::size_t i = 0; answers && i < found.size(); ++i) {
    const auto& asked = std::get<AskStanding>(batch.queries[i]);
    auto* given = std::get_if<SignedStanding>(&(*answers)[i]);
    if (found[i].agreed || given == nullptr || given->validator != member.validator().index() ||
        given->standing.account != asked.account || given->standing.epoch != asked.epoch ||
        !given->standing.pending.empty() || !member.has_signed(given->standing, given->signature))
      continue;
    const Standing& standing = found[i].all.emplace_back(std::move(*given)).standing;
    Weight weight = 0;
    for (const SignedStanding& it : found[i].all)
      if (it.standing == standing) weight += committee.find(it.validator)->weight;
    if (weight >= committee.quorum()) found[i].agreed = standing;
  }
  co_return answers.has_value();
}

}  // namespace

struct BatchMigration::Page {
  Batch batch;  // of ShowStandings
  Epoch left;
  std::vector<std::size_t> moved = std::vector<std::size_t>(batch.queries.size());
  std::vector<bool> refused = std::vector<bool>(batch.queries.size());
  std::set<const BatchLink*> finished{};
};

Task<std::vector<std::size_t>> BatchMigration::migrate(ShardId shard, std::span<const Uid> accounts) {
  std::vector<std::size_t> moved(accounts.size());
  const Network& network = quorum_.network();
  if (network.epoch == first_epoch) co_return moved;
  const Epoch left(network.epoch.value() - 1);
  Page page{{shard, co_await collect_standings(shard, accounts, left)}, left};
  if (page.batch.queries.empty()) co_return moved;

  const std::vector<BatchLink*> members = links_.members(network.epoch);
  const auto showing = std::make_shared<Broadcast>(quorum_.executor());
  TaskScope scope;
  for (BatchLink* member : members) showing->start(scope, member->validator(), show(*member, page));
  const DriverOptions& options = quorum_.options();
  co_await showing->wait_for_weight(network.committee.quorum(), quorum_.executor().now() + batch_time_max,
                                    options.straggler_time);
  co_await wait_for_stragglers(*showing, members, page.finished);  // the next pass finds what they miss
  for (std::size_t i = 0, at = 0; i < page.moved.size(); ++i) {
    while (accounts[at] != account_in(page.batch.queries[i])) ++at;
    if (!page.refused[i]) moved[at] = page.moved[i];
  }
  co_return moved;
}

// The slowest validator sets the pace, unless it stalls.
Task<void> BatchMigration::wait_for_stragglers(Broadcast& broadcast, const std::vector<BatchLink*>& members,
                                               const std::set<const BatchLink*>& finished) {
  co_await broadcast.wait(quorum_.executor().now() + quorum_.options().query_time_max, [&] {
    return std::ranges::all_of(members,
                               [&](const BatchLink* it) { return finished.contains(it) || late_.contains(it); });
  });
  for (const BatchLink* member : members) {
    if (finished.contains(member))
      late_.erase(member);
    else
      late_.insert(member);
  }
}

// A ShowStandings for each ordinary account.
Task<std::vector<BatchedQuery>> BatchMigration::collect_standings(ShardId shard, std::span<const Uid> accounts,
                                                                  Epoch left) {
  std::vector<BatchedQuery> queries;
  for (const Uid& account : accounts) queries.emplace_back(AskStanding{account, left, {}});
  const Batch batch(shard, std::exchange(queries, {}));
  const Committee& committee = quorum_.network().in(left).committee;
  Collection collection{std::vector<PlainStandings>(accounts.size())};
  std::vector<PlainStandings>& found = collection.found;
  for (PlainStandings& it : found) it.all.reserve(committee.size());
  queries.reserve(accounts.size());
  const auto asking = std::make_shared<Broadcast>(quorum_.executor());
  const std::vector<BatchLink*> members = links_.members(left);
  TaskScope scope;
  for (BatchLink* member : members)
    asking->start(scope, member->validator(), ask_member(quorum_, *member, batch, left, collection));
  co_await asking->wait_for_weight(
      committee.quorum(), quorum_.executor().now() + batch_time_max, quorum_.options().standing_time,
      [&] { return std::ranges::all_of(found, [](const PlainStandings& it) { return it.agreed.has_value(); }); });
  co_await wait_for_stragglers(*asking, members, collection.finished);
  for (const BatchLink* member : members)
    if (!collection.heard.contains(member)) missed_.insert(&member->validator());
  for (std::size_t i = 0; i < accounts.size(); ++i) {
    if (!found[i].agreed) continue;
    ShowStandings shown{accounts[i], {}};
    for (SignedStanding& it : found[i].all)
      if (it.standing == *found[i].agreed) shown.standings.push_back(std::move(it));
    std::ranges::sort(shown.standings, {}, &SignedStanding::validator);
    queries.emplace_back(std::move(shown));
  }
  co_return queries;
}

// The responses only guide the sweep, whose last listing decides, so their signatures are not verified.
Task<bool> BatchMigration::show(BatchLink& validator, Page& page) {
  HistoryUpload& upload = uploads_
                              .try_emplace(&validator, links_, validator.validator(), std::vector<HistorySource*>(),
                                           peers_of(links_, page.left, validator.validator()), uploaded_)
                              .first->second;
  std::vector<std::size_t> positions(page.moved.size());
  std::iota(positions.begin(), positions.end(), 0);
  std::optional<Batch> rest;
  bool responds = true;
  for (int showing = 1; responds && !positions.empty(); ++showing) {
    const auto answers = co_await validator.ask(rest ? *rest : page.batch);
    responds = answers.has_value();
    std::map<Uid, SequenceNumber> ends;
    std::vector<BatchedQuery> again;
    const std::vector<std::size_t> asked = std::exchange(positions, {});
    for (std::size_t i = 0; responds && i < asked.size(); ++i) {
      const auto& shown = std::get<ShowStandings>(page.batch.queries[asked[i]]);
      const auto* refused = std::get_if<Refused>(&(*answers)[i]);
      if (refused == nullptr) {
        ++page.moved[asked[i]];
      } else if (showing < showings_max && holds_any<MissingOperations, InactiveAccount>(refused->why)) {
        ends.emplace(shown.account, shown.standings.front().standing.next);
        again.emplace_back(shown);
        positions.push_back(asked[i]);
      } else {
        page.refused[asked[i]] = true;
      }
    }
    rest.emplace(page.batch.shard, std::move(again));
    if (!ends.empty()) responds = (co_await catch_up(upload, std::move(ends))).has_value();
  }
  page.finished.insert(&validator);
  co_return responds;
}

// Accounts that the validator lacks are opened first, by catching up their parents.
Task<Result<void>> BatchMigration::catch_up(HistoryUpload& upload, std::map<Uid, SequenceNumber> ends) {
  std::map<ShardId, std::vector<HistoryGoal>> by_shard;
  for (const auto& [account, end] : ends) by_shard[shard_of(account)].push_back({account, end});
  std::vector<std::vector<HistoryGoal>> pages;
  for (auto& [shard, goals] : by_shard) pages.push_back(std::move(goals));
  Result<void> outcome;
  const auto catch_up_all = [&] {
    return in_parallel(quorum_.executor(), pages.size(), parent_shards_at_once,
                       [&](std::size_t i) { return catch_up_shard(upload, pages[i], outcome); });
  };
  co_await catch_up_all();
  std::map<Uid, SequenceNumber> parents;
  for (std::vector<HistoryGoal>& goals : pages) {
    std::erase_if(goals, [](const HistoryGoal& it) { return it.is_open(); });
    for (const HistoryGoal& goal : goals)
      if (const auto parent = goal.account.parent(); parent && goal.account.parts().back() < SequenceNumber::max)
        parents[*parent] = std::max(parents[*parent], SequenceNumber(goal.account.parts().back() + 1));
  }
  if (!outcome || parents.empty()) co_return outcome;
  ZEF_CO_TRY(co_await catch_up(upload, std::move(parents)));
  co_await sleep_for(quorum_.executor(), quorum_.options().straggler_time);  // for the effects between its workers
  co_await catch_up_all();
  co_return outcome;
}

Task<void> BatchMigration::catch_up_shard(HistoryUpload& upload, std::vector<HistoryGoal>& goals,
                                          Result<void>& outcome) {
  if (goals.empty() || !outcome) co_return;
  const ShardId shard = shard_of(goals.front().account);
  Result<void> done = co_await upload.read_states(shard, goals);
  if (done) done = co_await upload.upload(shard, goals);
  if (!done) outcome = std::move(done);
}

}  // namespace zef::migration
