#include "migration/newcomer_catch_up.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "base/concurrent.h"
#include "base/parallel.h"
#include "client/quorum/gathering.h"
#include "client/quorum/quorum_impl.h"
#include "migration/census.h"
#include "migration/history_upload.h"
#include "migration/pace.h"

namespace zef::migration {
namespace {

constexpr std::size_t shards_in_flight = 48;
constexpr std::size_t single_accounts_max = 16;  // in flight
constexpr int catch_up_attempts_max = 3;
constexpr std::size_t failures_max = 256;  // in a row: it is not about these accounts, then
constexpr Duration distrust_time = std::chrono::minutes(1);

// What the members have signed about one account.
struct Reports {
  using Position = std::pair<SequenceNumber, Hash>;  // `next` and `head`
  std::vector<std::pair<const BatchLink*, Position>> all;
  Weight heard = 0;  // of the members that sent a state or a final refusal

  // The most advanced position that an honest member reports.
  [[nodiscard]] std::optional<Position> agreed(Weight faulty_max) const {
    std::optional<Position> best;
    for (const auto& [member, position] : all) {
      Weight weight = 0;
      for (const auto& [other, its] : all) weight += its == position ? other->validator().weight() : 0;
      if (weight > faulty_max && best < position) best = position;
    }
    return best;
  }
};

Task<bool> read_reports(BatchLink& member, const Batch& batch, std::vector<Reports>& reports) {
  const auto answers = co_await member.ask(batch);
  bool is_heard = false;
  for (std::size_t i = 0; answers && i < reports.size(); ++i) {
    const auto& query = std::get<QueryAccount>(batch.queries[i]);
    if (const auto* refused = std::get_if<Refused>(&(*answers)[i]); refused == nullptr || !is_transient(refused->why)) {
      reports[i].heard += member.validator().weight();
      is_heard = true;
    }
    const auto* it = std::get_if<SignedAccountState>(&(*answers)[i]);
    if (it != nullptr && it->state.account == query.account && it->state.nonce == query.nonce &&
        (it->state.owner || it->state.closed) && member.has_signed(it->state, it->signature))
      reports[i].all.push_back({&member, {it->state.next, it->state.head}});
  }
  co_return is_heard;
}

class NewcomerCatchUp {
 public:
  NewcomerCatchUp(QuorumDriver& quorum, ValidatorConnection& newcomer, const CatchUpOptions& options)
      : quorum_(quorum),
        newcomer_(newcomer),
        pace_(quorum.executor(), options.accounts_per_second),
        links_(quorum),
        upload_(links_, newcomer, options.sources, peers_of(links_, quorum.network().epoch, newcomer),
                options.on_avoided),
        singles_(quorum.executor(), single_accounts_max) {}

  // Each generation opens the next, so no list of the accounts that were compared is needed.
  Task<Outcome<CatchUpReport>> run() {
    bool had_backlog = false;
    for (std::size_t depth = 1;; ++depth) {
      const auto backlog = co_await upload_.wait_for_openings();
      const bool is_member = quorum_.network().committee.is_member(newcomer_.info().public_key);
      if (!backlog || (*backlog > 0 && !is_member)) co_return failed(FailureKind::unavailable, lacks_accounts());
      if (*backlog > 0 && depth > 1) co_await find_unopened(depth);  // it may just be busy
      had_backlog |= *backlog > 0;
      const auto before = std::pair(report_.brought, upload_.proofs());  // a retried page may not count as brought
      co_await in_parallel(quorum_.executor(), shard_count, shards_in_flight,
                           [&](std::size_t i) { return catch_up_generation(depth, spread_shard(i)); });
      if (failure_) co_return failed(FailureKind::unavailable, std::move(*failure_));
      report_.proofs = upload_.proofs();
      if (deepest_ > depth || before != std::pair(report_.brought, report_.proofs)) continue;
      if (had_backlog) co_await find_unopened(SIZE_MAX);  // such as the children of closed accounts
      if (failure_) co_return failed(FailureKind::unavailable, std::move(*failure_));
      if (deepest_ <= depth) co_return std::move(report_);  // else some have opened only now
    }
  }

 private:
  [[nodiscard]] std::string lacks_accounts() const {
    return fmt::format(
        "{} does not list its accounts, or has not finished opening them: start it and check with 'zef epoch ready', "
        "or run 'zef doctor'",
        newcomer_.info().name);
  }

  // The catch-up itself can keep the validator busy for longer than a census waits.
  Task<std::optional<std::set<Uid>>> list_own_accounts(ShardId shard) {
    const Epoch all(quorum_.network().epoch.value() + 1);
    const MonotonicTime give_up = quorum_.executor().now() + quorum_.options().operation_time_max;
    for (;;) {
      auto open = co_await list_accounts(quorum_, newcomer_, all, {shard.value(), shard.value() + std::size_t{1}});
      if (open || failure_ || quorum_.executor().now() >= give_up) co_return open;
      co_await sleep_for(quorum_.executor(), quorum_.options().retry_delay_max);
    }
  }

  // Fails the catch-up if the validator lacks an account that a quorum may have.
  Task<void> find_unopened(std::size_t depth_max) {
    co_await in_parallel(quorum_.executor(), shard_count, shards_in_flight,
                         [&](std::size_t i) { return find_unopened_in(spread_shard(i), depth_max); });
  }

  Task<void> find_unopened_in(ShardId shard, std::size_t depth_max) {
    if (failure_) co_return;
    const Epoch all(quorum_.network().epoch.value() + 1);
    const CensusScope scope{shard.value(), shard.value() + std::size_t{1}, silent_};
    Census census = co_await take_census(quorum_, all, scope);
    add_silent(quorum_, census, silent_);
    std::erase(silent_, newcomer_.info().name);  // it may just have been busy
    const auto own = co_await list_own_accounts(shard);
    if (const auto seat = quorum_.network().committee.index_of(newcomer_.info().public_key))
      census[seat->value()] = own;
    Weight heard = 0, unheard = 0;
    for (std::size_t i = 0; i < census.size(); ++i) (census[i] ? heard : unheard) += quorum_.validator(i).weight();
    if (own && heard < quorum_.network().committee.quorum()) {
      failure_ = "too few validators list their accounts: check the committee, then run this again";
      co_return;
    }
    std::set<Uid> missing;
    for (const auto& listed : census)
      if (listed && own) std::ranges::set_difference(*listed, *own, std::inserter(missing, missing.end()));
    std::vector<HistoryGoal> goals;
    for (const Uid& account : missing)
      if (account.depth() <= depth_max &&
          weight_of(quorum_, census, account) + unheard > quorum_.network().committee.faulty_max())
        goals.push_back({account, {}});
    for (const HistoryGoal& goal : goals) deepest_ = std::max(deepest_, goal.account.depth());
    if (own)
      for (const Uid& account : *own) deepest_ = std::max(deepest_, account.depth());
    if (!goals.empty()) co_await sleep_for(quorum_.executor(), quorum_.options().effect_time_max);  // opened just now
    if (own && co_await upload_.read_states(shard, goals) && std::ranges::all_of(goals, &HistoryGoal::is_open))
      co_return;
    failure_ = lacks_accounts();
    // Their parents' wallets may never have reached this validator. The next run compares them and their children.
    for (const HistoryGoal& goal : goals)
      if (!goal.is_open() && !co_await quorum_.catch_up_validator(newcomer_, goal.account, SequenceNumber(0))) break;
  }

  Task<void> catch_up_generation(std::size_t depth, ShardId shard) {
    if (failure_) co_return;
    std::vector<Uid> accounts;
    if (const auto open = co_await list_own_accounts(shard)) {
      for (const Uid& account : *open) {
        deepest_ = std::max(deepest_, account.depth());
        if (account.depth() == depth) accounts.push_back(account);
      }
    } else {
      failure_ = fmt::format("{} does not list its accounts: start it, and check with 'zef epoch ready'",
                             newcomer_.info().name);
    }
    for (std::span rest(accounts); !rest.empty() && !failure_;) {
      const auto page = rest.first(std::min(rest.size(), pace_.burst(batch_queries_max)));
      rest = rest.subspan(page.size());
      co_await pace_.turns(page.size());
      Result<void> done = co_await catch_up_page(shard, page);
      for (int attempt = 1; !done && !failure_ && attempt < catch_up_attempts_max; ++attempt) {
        co_await sleep_for(quorum_.executor(), quorum_.options().retry_delay_max);
        done = co_await catch_up_page(shard, page);
      }
      if (!done && !failure_) failure_ = done.error().message;
    }
  }

  Task<Result<std::vector<Reports>>> ask_committee(ShardId shard, std::span<const Uid> accounts) {
    Nonce nonce;
    quorum_.rng().fill(nonce.bytes);
    std::vector<BatchedQuery> queries;
    for (const Uid& account : accounts) queries.emplace_back(QueryAccount{account, nonce});
    const Batch batch(shard, std::move(queries));
    std::vector<Reports> reports(accounts.size());
    const Network& network = quorum_.network();
    const auto asking = std::make_shared<Broadcast>(quorum_.executor());
    TaskScope scope;
    for (BatchLink* member : links_.members(network.epoch))
      if (distrusted_until_[member] <= quorum_.executor().now())
        asking->start(scope, member->validator(), read_reports(*member, batch, reports));
    co_await asking->wait_for_weight(network.committee.quorum(), quorum_.executor().now() + batch_time_max);
    if (asking->weight() >= network.committee.quorum()) co_return reports;
    distrusted_until_.clear();  // the next attempt asks all
    co_return fail(ErrorKind::unavailable,
                   "too few validators respond to compare the accounts: check the committee, then run this again");
  }

  // Only one member of a quorum is sure to be both honest and up to date, so the goal is the highest claim.
  [[nodiscard]] static SequenceNumber goal_of(const Reports& reports) {
    SequenceNumber goal;
    for (const auto& [member, position] : reports.all) goal = std::max(goal, position.first);
    return goal;
  }

  // What a quorum has executed, honest members of more than f weight have. If less weight failed, one of them was asked.
  [[nodiscard]] bool may_be_withheld(const HistoryGoal& goal) {
    if (goal.is_reached() || goal.unanswered.empty()) return false;
    Weight failed = 0;
    for (const BatchLink* member : links_.members(quorum_.network().epoch))
      failed += std::ranges::count(goal.unanswered, member) > 0 ? member->validator().weight() : 0;
    return failed > quorum_.network().committee.faulty_max();
  }

  // A claim that no source can prove costs a search of all books, so for a while the quorum is formed without
  // that member.
  [[nodiscard]] bool is_level(const HistoryGoal& goal, const Reports& reports) {
    const auto& its = goal.known;
    if (!its || reports.heard < quorum_.network().committee.quorum() ||
        reports.agreed(quorum_.network().committee.faulty_max()) != std::pair(its->state.next, its->state.head) ||
        !links_.to(newcomer_).has_signed(its->state, its->signature))
      return false;
    for (const auto& [member, position] : reports.all)
      if (position.first == goal.end && !goal.is_reached())
        distrusted_until_[member] = quorum_.executor().now() + distrust_time;
    return goal.is_reached() || !goal.refusal || holds_any<InvalidCertificate, Malformed>(*goal.refusal);
  }

  Task<Result<void>> catch_up_page(ShardId shard, std::span<const Uid> accounts) {
    std::vector<HistoryGoal> goals;
    for (const Uid& account : accounts) goals.push_back({account, {}});
    Concurrent own(quorum_.executor(), upload_.read_states(shard, goals));
    ZEF_CO_TRY_ASSIGN(const auto& reports, co_await ask_committee(shard, accounts));
    ZEF_CO_TRY(co_await own.result());
    for (std::size_t i = 0; i < goals.size(); ++i) goals[i].end = goal_of(reports[i]);
    ZEF_CO_TRY(co_await upload_.upload(shard, goals));
    std::vector<const HistoryGoal*> differing;
    bool is_decided = true;
    for (std::size_t i = 0; i < goals.size(); ++i) {
      if (may_be_withheld(goals[i]))
        is_decided = false;
      else if (is_level(goals[i], reports[i]))
        failures_ = 0;
      else
        differing.push_back(&goals[i]);
      report_.brought += goals[i].advanced ? 1 : 0;
    }
    if (!is_decided) {
      const auto& why = upload_.source_error();
      co_return fail(ErrorKind::unavailable,
                     fmt::format("too few validators supply the history{}: check the committee, then run this again",
                                 why ? " (" + why->message + ")" : ""));
    }
    co_await in_parallel(quorum_.executor(), differing.size(), single_accounts_max,
                         [&](std::size_t i) { return catch_up_singly(*differing[i]); });
    report_.compared += goals.size();
    co_return Result<void>{};
  }

  // For an account that has paid meanwhile, needs its credits first (E7), or differs.
  Task<void> catch_up_singly(const HistoryGoal& goal) {
    const auto pass = co_await singles_.enter(false);
    if (failure_) co_return;
    std::string why;
    bool advanced = false;
    for (int attempt = 0; attempt < catch_up_attempts_max; ++attempt)
      if (why = co_await compare(goal.account, advanced); why.empty()) break;
    report_.brought += advanced && !goal.advanced ? 1 : 0;
    failures_ = why.empty() ? 0 : failures_ + 1;
    if (why.empty()) co_return;
    if (goal.refusal) why += ": " + describe(*goal.refusal);
    if (failures_ >= failures_max) failure_ = why;
    report_.left.push_back({goal.account, std::move(why)});
  }

  // Catches up one account. Returns an error message, or "" on success.
  Task<std::string> compare(Uid account, bool& advanced) {
    const auto theirs = co_await quorum_.read_account(account, Fresh::operations);
    if (!theirs) co_return theirs.error().message;
    auto its = co_await newcomer_.account(account, {}, quorum_.options().query_time_max);
    while (its && its->next < theirs->next) {  // a long history takes several calls
      const SequenceNumber before = its->next;
      (void)co_await quorum_.catch_up_validator(newcomer_, account, theirs->next);
      its = co_await newcomer_.account(account, {}, quorum_.options().query_time_max);
      if (its && its->next <= before)
        co_return fmt::format("{} refuses operation {} of the account, or no validator supplies it",
                              newcomer_.info().name, before.value());
      advanced = true;
    }
    if (!its) co_return describe_validator_error(its.error());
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
  BatchLinks links_;
  HistoryUpload upload_;
  PrioritySemaphore singles_;
  std::map<const BatchLink*, MonotonicTime> distrusted_until_;
  std::vector<std::string> silent_;  // members that failed a census
  CatchUpReport report_;
  std::size_t deepest_ = 0;  // of the accounts listed so far
  std::size_t failures_ = 0;
  std::optional<std::string> failure_;  // ends the catch-up
};

Task<void> read_executed(ValidatorConnection& validator, Duration timeout, std::vector<std::uint64_t>& counts) {
  if (validator.weight() == 0) co_return;
  if (const auto totals = co_await validator.totals(timeout)) counts.push_back(totals->executed);
}

}  // namespace

Task<Outcome<CatchUpReport>> catch_up_newcomer(QuorumDriver& quorum, ValidatorConnection& newcomer,
                                               double accounts_per_second) {
  return catch_up_newcomer(quorum, newcomer, CatchUpOptions{accounts_per_second});
}

Task<Outcome<CatchUpReport>> catch_up_newcomer(QuorumDriver& quorum, ValidatorConnection& newcomer,
                                               CatchUpOptions options) {
  co_await quorum.learn_epochs();
  newcomer.knows_at_most(first_epoch);  // E11: it must know which keys are retired before it sees any proof
  const bool knows_epochs = co_await quorum.teach(newcomer);
  if (!knows_epochs)
    co_return failed(
        FailureKind::unavailable,
        fmt::format("{} does not accept the epochs: start it, and check with 'zef epoch ready'", newcomer.info().name));
  NewcomerCatchUp catch_up(quorum, newcomer, options);
  co_return co_await catch_up.run();
}

Task<void> watch_catch_up(QuorumDriver& quorum, ValidatorConnection& validator, CatchUpProgress show) {
  constexpr Duration committee_period = std::chrono::seconds(30);
  Executor& executor = quorum.executor();
  const Duration timeout = quorum.options().query_time_max;
  std::optional<std::uint64_t> first;
  std::uint64_t goal = 0;
  for (MonotonicTime due = executor.now();; co_await sleep_for(executor, std::chrono::seconds(1))) {
    const auto own = co_await validator.totals(timeout);
    if (!own) continue;
    first = std::min(first.value_or(own->executed), own->executed);
    if (executor.now() >= due) {
      std::vector<std::uint64_t> counts;
      co_await in_parallel(executor, quorum.size(), quorum.size(),
                           [&](std::size_t i) { return read_executed(quorum.validator(i), timeout, counts); });
      std::ranges::sort(counts);
      if (!counts.empty()) goal = counts[counts.size() / 2];
      due = executor.now() + committee_period;
    }
    if (goal > *first) show(std::min(own->executed, goal) - *first, goal - *first);
  }
}

}  // namespace zef::migration
