#include "migration/pass.h"

#include <fmt/core.h>

#include <numeric>

#include "base/mutant.h"
#include "base/parallel.h"
#include "client/quorum/quorum_impl.h"

namespace zef::migration {
namespace {

constexpr std::size_t pass_lanes = 2;  // one reads changes while the other uploads
constexpr std::size_t lane_shards_max = 128;
constexpr std::size_t laps_max = 2 * Uid::depth_max;  // each generation of accounts may take two
constexpr std::size_t idle_laps_max = 2;

// H4: a peer may cost what two full passes a day do. The unit is one listed entry.
constexpr double allowed_entries_min = 100'000;
constexpr double further_page_cost = 64;
constexpr double skip_cost = 256;
constexpr double later_lap_share = 1.0 / 32;  // an honest peer repeats its entries in each lap

// A pass waits for another one only while that is this fast, so a peer that drips cannot hold a shard.
constexpr Duration yield_period = std::chrono::seconds(2);
constexpr std::uint64_t yield_requests_min = 4000;

// Counts an upload for as long as it runs, even if it is cancelled.
class Uploading {
 public:
  explicit Uploading(std::size_t& passes) : passes_(++passes) {}
  Uploading(const Uploading&) = delete;
  Uploading& operator=(const Uploading&) = delete;
  ~Uploading() { --passes_; }

 private:
  std::size_t& passes_;
};

// Both lists ascend by account.
void drop_executed(std::vector<ChangedAccount>& theirs, const std::vector<ChangedAccount>& own) {
  std::erase_if(theirs, [&](const ChangedAccount& entry) {
    const auto found = std::ranges::lower_bound(own, entry.account, {}, &ChangedAccount::account);
    return found != own.end() && found->account == entry.account && found->next >= entry.next;
  });
}

}  // namespace

Pass::Pass(PassContext& context, BatchLink& peer, PeerState& state, const std::vector<HistorySource*>& buckets,
           Share share)
    : context_(context),
      executor_(context.links.quorum().executor()),
      peer_(peer),
      state_(state),
      share_(share),
      upload_(context.links, context.own, buckets, {&peer}, context.metrics.uploads, context.on_avoided) {}

Task<Result<void>> Pass::run() {
  bool lacks_parents = true;
  for (std::size_t idle_laps = 0;; ++lap_) {
    is_last_lap_ = idle_laps == idle_laps_max || lap_ == laps_max;
    const std::uint64_t requests = context_.metrics.uploads.requests;
    const bool is_short = is_last_lap_ || !lacks_parents;
    co_await run_lap(/*skips_completed=*/is_short);
    if (failure_) co_return std::unexpected(*failure_);
    if (completed_.all()) co_return Result<void>{};
    ZEF_CHECK(!is_last_lap_);                           // in which no shard waits
    const bool has_yielded = !left_to_others_.empty();  // to a pass that may have failed since
    auto settled = completed_;
    for (const ShardId shard : left_to_others_) settled.set(shard.value());
    lacks_parents = !settled.all();
    co_await wait_for_other_passes();
    const auto backlog = co_await upload_.wait_for_openings();
    idle_laps = context_.metrics.uploads.requests == requests && !has_yielded && !is_short ? idle_laps + 1 : 0;
    if (!backlog) stop({ErrorKind::unavailable, context_.own.info().name + " does not respond"}, /*is_own=*/true);
  }
}

// A completed shard matters only if the parent of a new account has changed there meanwhile. Under load, every shard has
// new changes in every lap.
Task<> Pass::run_lap(bool skips_completed) {
  ZEF_CHECK(todos_.empty() || failure_);
  for (std::size_t i = 0; i < shard_count && !failure_; ++i) {
    const ShardId shard = spread_shard(share_.first + i);
    if (skips_completed && completed_[shard.value()]) continue;
    todos_.push_back({{shard, state_.cursors[shard.value()], std::nullopt}});
  }
  if (!failure_) co_await take_step(shard_count);
  co_await in_parallel(executor_, pass_lanes, pass_lanes, [this](std::size_t /*lane*/) { return run_lane(); });
}

Task<> Pass::run_lane() {
  while (!todos_.empty() && !failure_) co_await take_step(lane_shards_max);
}

Task<> Pass::take_step(std::size_t shards_max) {
  std::vector<Todo> asked;
  std::vector<ShardCursor> cursors;
  for (; !todos_.empty() && asked.size() < shards_max; todos_.pop_front()) {
    cursors.push_back(todos_.front().cursor);
    asked.push_back(std::move(todos_.front()));
  }
  auto found = co_await peer_.read_changes(std::move(cursors));
  if (!found) co_return stop(std::move(found.error()));
  std::vector<Listed> all = match(std::move(asked), std::move(*found));
  co_await drop_covered(all);
  co_await in_parallel(executor_, all.size(), share_.width, [&](std::size_t i) { return finish_page(all[i]); });
}

// Puts back the shards that the response has left out.
std::vector<Pass::Listed> Pass::match(std::vector<Todo> asked, std::vector<ShardChanges> found) {
  std::vector<ShardChanges*> by_shard(shard_count);
  for (ShardChanges& changes : found) by_shard[changes.shard.value()] = &changes;
  std::vector<Listed> all;
  std::vector<Todo> again;
  for (Todo& todo : asked) {
    ShardChanges* changes = by_shard[todo.cursor.shard.value()];
    if (changes != nullptr && changes->count < todo.cursor.since) {  // the peer has lost state, so its stamps restart
      state_.cursors[todo.cursor.shard.value()] = highest_counts_[todo.cursor.shard.value()] = 0;
      todo = {{todo.cursor.shard, 0, std::nullopt}};
      changes = nullptr;
    }
    if (changes == nullptr) {
      again.push_back(std::move(todo));
      continue;
    }
    if (std::uint64_t& highest = highest_counts_[todo.cursor.shard.value()]; changes->count > highest) {
      highest = changes->count;
      ++state_.rises;
    }
    // An account of an earlier page may have changed since that page was read.
    if (!todo.cursor.after || mutant("cursor_from_last_page")) todo.count = changes->count;
    context_.metrics.listed += changes->accounts.size();
    const auto entries = static_cast<double>(changes->accounts.size());
    spend(std::max(entries, changes->more_after ? further_page_cost : 0) * (lap_ > 0 ? later_lap_share : 1));
    all.push_back({std::move(todo), std::move(*changes)});
  }
  todos_.insert(todos_.begin(), std::make_move_iterator(again.begin()), std::make_move_iterator(again.end()));
  return all;
}

// Two validators that are level have about the same stamps, so the peer's cursor also selects the own changes. An entry
// that these miss only costs a read of the account.
Task<> Pass::drop_covered(std::vector<Listed>& all) {
  struct Open {
    Listed* listed;
    ShardCursor cursor;
  };
  std::map<ShardId, Open> open;
  for (Listed& it : all)
    if (!it.changes.accounts.empty()) open.emplace(it.changes.shard, Open{&it, it.todo.cursor});
  if (const Duration rest = began_ + context_.settle_time - executor_.now(); !open.empty() && rest > Duration::zero())
    co_await sleep_for(executor_, rest);
  while (!open.empty() && !failure_) {
    std::vector<ShardCursor> cursors;
    for (const auto& [shard, it] : open) cursors.push_back(it.cursor);
    auto own = co_await context_.links.to(context_.own).read_changes(std::move(cursors));
    if (!own) co_return stop({ErrorKind::unavailable, std::move(own.error().message)}, /*is_own=*/true);
    for (ShardChanges& changes : *own) {
      Open& it = open.at(changes.shard);
      std::vector<ChangedAccount>& entries = it.listed->changes.accounts;
      context_.own_counts[changes.shard.value()] = changes.count;
      drop_executed(entries, changes.accounts);
      it.cursor.after = std::move(changes.more_after);
      if (!it.cursor.after || entries.empty() || entries.back().account <= *it.cursor.after) open.erase(changes.shard);
    }
  }
}

Task<> Pass::finish_page(Listed& listed) {
  auto& [todo, changes] = listed;
  if (!changes.accounts.empty() && !failure_) {
    const auto turn = co_await uploads_.enter(false);
    co_await upload_entries(todo, changes.accounts);
  }
  if (failure_) co_return;
  if (changes.more_after) {
    todo.cursor.after = std::move(changes.more_after);
    todos_.push_front(std::move(todo));
  } else if (!todo.waits) {  // the validator's responses have waited for its WAL
    context_.metrics.shards += std::exchange(state_.cursors[changes.shard.value()], todo.count) != todo.count ? 1 : 0;
    completed_.set(changes.shard.value());
  }
}

Task<> Pass::upload_entries(Todo& todo, std::span<const ChangedAccount> entries) {
  const ShardId shard = todo.cursor.shard;
  if (context_.uploading[shard.value()] > 0 && yields_ && !is_last_lap_) {
    left_to_others_.push_back(shard);
    todo.waits = true;
    co_return;
  }
  const Uploading uploading(context_.uploading[shard.value()]);
  while (!entries.empty() && !failure_) {
    std::vector<HistoryGoal> goals;
    for (const ChangedAccount& entry : entries.first(std::min(entries.size(), context_.pace.burst(batch_queries_max))))
      goals.push_back({entry.account, entry.next});
    entries = entries.subspan(goals.size());
    co_await context_.pace.turns(goals.size());
    auto uploaded = co_await upload_.read_states(shard, goals);
    if (uploaded) uploaded = co_await upload_within_memory(shard, goals);
    if (!uploaded) co_return stop(std::move(uploaded.error()), /*is_own=*/true);
    const auto advanced = static_cast<std::size_t>(std::ranges::count(goals, true, &HistoryGoal::advanced));
    has_advanced_ |= advanced > 0;
    spend(-static_cast<double>(advanced));  // these entries were needed
    for (const HistoryGoal& goal : goals) {
      if (goal.advanced && context_.advanced != nullptr) context_.advanced->add(goal.account);
      if (goal.is_reached() || failure_) continue;
      if (goal.is_open() && !goal.refusal) {
        const auto& why = upload_.source_error();
        stop({ErrorKind::unavailable, fmt::format("{} supplies no proof of account {}{}", peer_.validator().info().name,
                                                  goal.account.text(), why ? " (" + why->message + ")" : "")});
      } else if (is_last_lap_) {
        co_await resolve(goal);
      } else {
        todo.waits = true;
      }
    }
  }
}

// A page is held decoded and in several encoded copies, so long histories are uploaded for fewer shards at a time.
Task<Result<void>> Pass::upload_within_memory(ShardId shard, std::span<HistoryGoal> goals) {
  constexpr std::uint64_t page_requests_max = 10'000;  // about 1 MiB
  constexpr std::uint64_t requests_per_upload = 2'000;
  std::uint64_t requests = 0;
  for (const HistoryGoal& goal : goals)
    if (goal.is_open() && !goal.is_reached())
      requests += std::min(goal.end.value() - goal.known->state.next.value(), page_requests_max);
  requests = std::min(requests, page_requests_max);
  while (requests_in_flight_ > 0 && requests_in_flight_ + requests > share_.width * requests_per_upload)
    co_await upload_ended_.wait();
  requests_in_flight_ += requests;
  auto uploaded = co_await upload_.upload(shard, goals);
  requests_in_flight_ -= requests;
  upload_ended_.set();
  upload_ended_.reset();
  co_return uploaded;
}

// A certificate of an earlier epoch may need the account's credits first (E7). The validator may also never accept it
// (E7, E11). Then no client can have been told that it is final, provided that a quorum has not executed it.
Task<> Pass::resolve(const HistoryGoal& goal) {
  QuorumDriver& quorum = context_.links.quorum();
  spend(skip_cost);
  if (failure_) co_return;
  const auto fail_with = [&](std::string_view why, bool is_own) {
    stop({ErrorKind::unavailable, fmt::format("{} does not execute the history of account {}: {}",
                                              context_.own.info().name, goal.account.text(), why)},
         is_own);
  };
  if (goal.refusal && is_transient(*goal.refusal)) co_return fail_with(describe(*goal.refusal), /*is_own=*/true);
  const SequenceNumber next = goal.known ? goal.known->state.next : SequenceNumber();
  if (!(co_await quorum.find_deniers(goal.account, next)).empty()) co_return (void)++ context_.metrics.skipped;
  if (co_await quorum.catch_up_validator(context_.own, goal.account, goal.end)) co_return;
  fail_with(goal.refusal ? describe(*goal.refusal) : "it has not opened the account", /*is_own=*/false);
}

Task<> Pass::wait_for_other_passes() {
  constexpr Duration poll_period = std::chrono::milliseconds(50);
  const auto is_free = [this](ShardId shard) { return context_.uploading[shard.value()] == 0; };
  MonotonicTime judged_at = executor_.now();
  std::uint64_t requests = context_.metrics.uploads.requests;
  for (std::erase_if(left_to_others_, is_free); !left_to_others_.empty(); std::erase_if(left_to_others_, is_free)) {
    co_await sleep_for(executor_, poll_period);
    if (executor_.now() - judged_at < yield_period) continue;
    judged_at = executor_.now();
    const std::uint64_t before = std::exchange(requests, context_.metrics.uploads.requests);
    yields_ = requests - before >= yield_requests_min;
    if (!yields_) left_to_others_.clear();
  }
}

void Pass::spend(double entries) {
  if (entries == 0) return;
  const auto is_allowed = [&](double amount, std::uint64_t requests) {
    return state_.spend(amount, allowed_entries_min + 2 * static_cast<double>(requests), executor_.now());
  };
  if (is_allowed(entries, context_.state.goal()) || entries < 0 ||
      is_allowed(0, std::reduce(context_.own_counts.begin(), context_.own_counts.end())))
    return;
  stop({ErrorKind::unavailable, peer_.validator().info().name + " has listed too many entries that were not needed"});
}

void Pass::stop(Error why, bool is_own) {
  if (failure_) return;
  failure_ = std::move(why);
  own_failed_ = is_own;
  todos_.clear();
}

}  // namespace zef::migration
