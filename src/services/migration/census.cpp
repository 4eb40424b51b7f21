#include "migration/census.h"

#include <algorithm>
#include <map>

#include "base/parallel.h"

namespace zef::migration {
namespace {

constexpr int attempts_max = 3;  // per query, since a single lost response would hide a validator
constexpr Duration census_pause = std::chrono::milliseconds(200);
constexpr Duration poll_period = std::chrono::milliseconds(50);
constexpr Duration timeout_min = std::chrono::seconds(10);       // with the others, after a quorum has finished
constexpr Duration long_timeout_min = std::chrono::minutes(10);  // the same, if some of that quorum have failed

struct Taking {
  QuorumDriver& quorum;
  Epoch epoch;
  Listing listing = list_behind;
  CensusScope scope{};
  bool counts_only = false;
  MonotonicTime began{};
  Census census{};
  std::map<const ValidatorConnection*, std::uint64_t> counts{};
  Weight finished = 0;
  Weight ended = 0;  // with those that failed
  std::optional<MonotonicTime> end{};
};

// Whether the page is sorted, within the shard, and advances. Otherwise a validator could send pages endlessly.
bool go_on(const ListingPage& page, ShardId shard, const std::optional<Uid>& after) {
  const auto fits = [&](const Uid& account) { return shard_of(account) == shard && after < account; };
  if (page.more_after &&
      (!fits(*page.more_after) || (!page.accounts.empty() && *page.more_after < page.accounts.back())))
    return false;
  return std::ranges::all_of(page.accounts, fits) && std::ranges::is_sorted(page.accounts, std::ranges::less_equal());
}

// Each attempt waits longer, as the validator may be busy, or may have to read a large table.
Task<void> list_shard(Taking& taking, ValidatorConnection& validator, ShardId shard, std::vector<Uid>& its,
                      bool& silent) {
  Executor& executor = taking.quorum.executor();
  std::optional<Uid> after;
  MonotonicTime progressed = executor.now();
  for (int attempt = 0; !silent;) {
    const Duration timeout = taking.quorum.options().query_time_max * (attempt + 1) / attempts_max;
    const auto answer = co_await validator.ask(QueryListing{shard, taking.listing, taking.epoch, after}, timeout);
    const auto* page = answer ? std::get_if<ListingPage>(&*answer) : nullptr;
    const bool late = taking.end && executor.now() > *taking.end;
    if (late || (page && !go_on(*page, shard, after))) silent = true;
    if (silent) co_return;
    if (!page) {
      // A validator whose budget for bulk queries is spent is not silent.
      const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
      const bool is_paced = refused != nullptr && std::holds_alternative<Overloaded>(refused->why) &&
                            executor.now() < progressed + taking.quorum.options().operation_time_max;
      silent = !is_paced && ++attempt == attempts_max;
      co_await sleep_for(executor, census_pause);
      continue;
    }
    taking.counts[&validator] += page->accounts.size();
    if (!taking.counts_only) its.insert(its.end(), page->accounts.begin(), page->accounts.end());
    if (!page->more_after) co_return;
    after = page->more_after;
    progressed = executor.now();
    attempt = 0;
  }
}

Task<std::optional<std::set<Uid>>> list_shards(Taking& taking, ValidatorConnection& validator) {
  std::vector<Uid> its;
  bool silent = false;
  co_await in_parallel(
      taking.quorum.executor(), taking.scope.end - taking.scope.first, taking.scope.shards_at_once, [&](std::size_t i) {
        return list_shard(taking, validator, ShardId(static_cast<std::uint16_t>(taking.scope.first + i)), its, silent);
      });
  if (silent) co_return std::nullopt;
  std::ranges::sort(its);
  co_return std::set<Uid>(its.begin(), its.end());
}

Task<void> list(Taking& taking, std::size_t index, ValidatorConnection& validator) {
  if (validator.weight() == 0) co_return;  // it has left
  if (std::ranges::count(taking.scope.skipped, validator.info().name) == 0)
    taking.census[index] = co_await list_shards(taking, validator);
  if (index >= taking.quorum.size()) co_return;
  taking.ended += validator.weight();
  taking.finished += taking.census[index] ? validator.weight() : 0;
  const Weight quorum = taking.quorum.network().committee.quorum();
  if (taking.ended < quorum) co_return;
  const MonotonicTime now = taking.quorum.executor().now();
  const MonotonicTime end =
      now + std::max(now - taking.began, taking.finished >= quorum ? timeout_min : long_timeout_min);
  taking.end = std::min(end, taking.end.value_or(end));
}

Task<Census> list_all(Taking taking, std::vector<std::optional<std::uint64_t>>* counts = nullptr) {
  QuorumDriver& quorum = taking.quorum;
  std::vector<ValidatorConnection*> validators;
  for (std::size_t i = 0; i < quorum.size(); ++i) validators.push_back(&quorum.validator(i));
  if (taking.listing == list_bound) std::ranges::copy(outgoing_members(quorum), std::back_inserter(validators));
  taking.began = quorum.executor().now();
  taking.census.resize(validators.size());
  co_await in_parallel(quorum.executor(), taking.census.size(), taking.census.size(),
                       [&](std::size_t index) { return list(taking, index, *validators[index]); });
  for (std::size_t i = 0; counts != nullptr && i < validators.size(); ++i)
    counts->push_back(taking.census[i] ? std::optional(taking.counts[validators[i]]) : std::nullopt);
  co_return std::move(taking.census);
}

}  // namespace

void add_silent(QuorumDriver& quorum, const Census& census, std::vector<std::string>& silent) {
  for (std::size_t i = 0; i < std::min(census.size(), quorum.size()); ++i) {
    const ValidatorInfo& validator = quorum.validator(i).info();
    if (!census[i] && validator.weight > 0 && std::ranges::count(silent, validator.name) == 0)
      silent.push_back(validator.name);
  }
}

std::vector<ValidatorConnection*> outgoing_members(QuorumDriver& quorum) {
  std::vector<ValidatorConnection*> members;
  if (quorum.network().epoch == first_epoch) return members;
  QuorumDriver& before = quorum.in(Epoch(quorum.network().epoch.value() - 1));
  for (std::size_t i = 0; i < before.size(); ++i)
    if (before.validator(i).weight() > 0 &&
        !quorum.network().committee.is_member(before.validator(i).info().public_key))
      members.push_back(&before.validator(i));
  return members;
}

std::vector<CensusScope> split_shards(std::uint64_t accounts, std::uint64_t accounts_max) {
  const std::uint64_t parts =
      std::min<std::uint64_t>(accounts / std::max<std::uint64_t>(accounts_max, 1), shard_count - 1) + 1;
  std::vector<CensusScope> scopes;
  for (std::size_t i = 0; i < parts; ++i) scopes.push_back({i * shard_count / parts, (i + 1) * shard_count / parts});
  return scopes;
}

Task<Census> take_census(QuorumDriver& quorum, Epoch before, CensusScope scope) {
  return list_all({quorum, before, list_behind, std::move(scope)});
}
Task<Census> take_census_of_bound(QuorumDriver& quorum, CensusScope scope) {
  return list_all({quorum, quorum.network().epoch, list_bound, std::move(scope)});
}
Task<Census> take_census_of_active(QuorumDriver& quorum, CensusScope scope) {
  return list_all({quorum, quorum.network().epoch, list_active, std::move(scope)});
}

Task<std::vector<std::optional<std::uint64_t>>> count_accounts(QuorumDriver& quorum, Epoch before) {
  std::vector<std::optional<std::uint64_t>> counts;
  (void)co_await list_all({.quorum = quorum, .epoch = before, .counts_only = true}, &counts);
  co_return counts;
}

Task<std::optional<std::set<Uid>>> list_accounts(QuorumDriver& quorum, ValidatorConnection& validator, Epoch before,
                                                 CensusScope scope) {
  Taking taking{quorum, before, list_behind, std::move(scope)};
  co_return co_await list_shards(taking, validator);
}

Task<void> wait_for_effects(QuorumDriver& quorum, ValidatorConnection& validator) {
  std::uint64_t ignored = 0;
  co_await wait_for_effects(quorum, validator, ignored);
}

Task<void> wait_for_effects(QuorumDriver& quorum, ValidatorConnection& validator, std::uint64_t& accounts) {
  const MonotonicTime give_up = quorum.executor().now() + quorum.options().effect_time_max;
  while (validator.weight() > 0 && quorum.executor().now() < give_up) {
    const auto totals = co_await validator.totals(quorum.options().query_time_max / attempts_max);
    if (totals) accounts = totals->accounts;
    if (!totals || totals->effects_waiting == 0) co_return;
    co_await sleep_for(quorum.executor(), poll_period);
  }
}

Weight weight_of(QuorumDriver& quorum, const Census& census, const Uid& account) {
  Weight weight = 0;
  for (std::size_t index = 0; index < census.size(); ++index)
    if (census[index] && census[index]->contains(account)) weight += quorum.validator(index).weight();
  return weight;
}

}  // namespace zef::migration
