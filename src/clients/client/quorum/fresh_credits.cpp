// The part of a fresh read (fresh_read.cpp) that delivers the credits which only some validators have.
//
// Lists differ in their order, and equal lengths do not imply equal contents, so their entries are compared. The newest
// entries come first: at a busy account, they nearly always show that the difference was only in flight.
//
// Of a member that is behind a quorum, only the newest entries are examined: one that has missed a payment may stay behind
// permanently. A payment that a quorum has executed is also in the list of an honest member of the quorum that is ahead.
//
// Of a very long list, only the end is read. An entry that seems to be missing may then precede it, so it is delivered
// without waiting for it to appear.
#include "base/parallel.h"
#include "client/quorum/credit_reader.h"
#include "client/quorum/hints.h"
#include "client/quorum/proofs.h"
#include "protocol/effects.h"

namespace zef::client {
namespace {

constexpr std::uint64_t newest_entries = 128;
constexpr std::size_t cuts_max = 64;
constexpr std::size_t proofs_at_once = 16;             // per list
constexpr std::size_t doubtful_deliveries_max = 1024;  // per list, if only the ends were read

std::uint64_t received_in(const StateReport& report) { return report.state ? report.state->received : 0; }

// Whether `one` has more credits and money than `other`. Balances are comparable only at one sequence number.
bool is_ahead_of(const StateReport& one, const StateReport& other) {
  if (!one.state || !other.state) return one.state.has_value();
  const AccountState& ahead = *one.state;
  const AccountState& behind = *other.state;
  if (ahead.next == behind.next) return ahead.received > behind.received && ahead.balance > behind.balance;
  return std::pair(ahead.received, ahead.next) > std::pair(behind.received, behind.next);
}

// The reports, in which those that are behind a quorum no longer count as members. A quorum of members remains.
std::vector<StateReport> without_laggards(const Committee& committee, const std::vector<StateReport>& reports) {
  std::vector<StateReport> result = reports;
  for (StateReport& report : result) {
    Weight ahead = 0;
    for (const StateReport& other : reports)
      if (other.is_member && is_ahead_of(other, report)) ahead += other.validator->weight();
    if (ahead >= committee.quorum()) report.is_member = false;
  }
  return result;
}

// The position from which the newest entries of the members' lists are compared.
std::uint64_t start_of_newest(const std::vector<StateReport>& reports) {
  std::optional<std::uint64_t> shortest;
  for (const StateReport& report : reports)
    if (report.is_member) shortest = std::min(shortest.value_or(received_in(report)), received_in(report));
  return shortest.value_or(0) - std::min(shortest.value_or(0), newest_entries);
}

struct ListedCredits {
  StateReport report;
  std::uint64_t from = 0;
  std::uint64_t end = 0;
  std::vector<CreditId> reported{};       // from `from` on, without those that arrived after the report
  std::vector<Balance> sums{0};           // of the first i of those
  std::map<CreditId, std::size_t> all{};  // with their offsets from `from`

  // The reported balance without the entries from this offset on.
  [[nodiscard]] Balance balance_before(std::size_t offset) const {
    constexpr Balance bound = Balance{1} << 100;  // a faulty validator may report any number
    return std::clamp(report.state->balance, -bound, bound) - (sums.back() - sums[offset]);
  }
};

struct ListsQuery : Broadcast {
  using Broadcast::Broadcast;
  std::vector<ListedCredits> lists;

  Task<bool> ask(QuorumDriver::Impl& driver, Uid account, ListedCredits list, MonotonicTime deadline) {
    const auto credits = co_await driver.read_credits(*list.report.validator, std::move(account), list.from, deadline);
    if (!credits) co_return false;
    list.end = list.from;
    for (const ReceivedCredit& credit : *credits) {
      const CreditId id(credit.sender, credit.sequence_number);
      list.all.emplace(id, list.end - list.from);
      if (list.end++ >= received_in(list.report)) continue;
      list.reported.push_back(id);
      list.sums.push_back(list.sums.back() + credit.amount.value());
    }
    lists.push_back(std::move(list));
    co_return true;
  }
};

// A quorum of members comes first: those with most of the
// credits that an honest validator lists, so that a faulty one cannot have all of them delivered again by listing none.
struct Lists {
  std::vector<ListedCredits> all;
  std::size_t of_quorum = 0;  // 0: no quorum responded
  bool are_whole = true;      // false: only the end of an honest member's list was read

  [[nodiscard]] std::span<const ListedCredits> quorum() const { return std::span(all).first(of_quorum); }
  [[nodiscard]] bool lacks(const CreditId& id) const {
    return std::ranges::any_of(quorum(), [&](const ListedCredits& it) { return !it.all.contains(id); });
  }
};

Lists ranked(const Committee& committee, std::vector<ListedCredits> lists) {
  std::map<CreditId, Weight> weights;
  for (const ListedCredits& list : lists)
    for (const auto& [id, offset] : list.all)
      weights[id] += list.report.is_member ? list.report.validator->weight() : 0;
  std::multimap<std::ptrdiff_t, ListedCredits, std::greater<>> by_rank;
  for (ListedCredits& list : lists) {
    const auto is_backed = [&](const auto& entry) { return weights[entry.first] > committee.faulty_max(); };
    const std::ptrdiff_t rank = list.report.is_member ? std::ranges::count_if(list.all, is_backed) : -1;
    by_rank.emplace(rank, std::move(list));
  }
  Lists result;
  Weight weight = 0;
  Weight truncated = 0;
  for (auto& [rank, list] : by_rank) {
    if (rank >= 0 && list.from > 0) truncated += list.report.validator->weight();
    if (rank >= 0) weight += list.report.validator->weight();
    result.all.push_back(std::move(list));
    if (result.of_quorum == 0 && weight >= committee.quorum()) result.of_quorum = result.all.size();
  }
  result.are_whole = truncated <= committee.faulty_max();
  return result;
}

Task<Lists> read_lists(HintsQuery& hints, std::vector<StateReport> reports, std::uint64_t first) {
  QuorumDriver::Impl& driver = hints.driver;
  const auto query = std::make_shared<ListsQuery>(driver.executor);
  for (const StateReport& report : reports) {
    const std::uint64_t received = received_in(report);
    const std::uint64_t entries_max = driver.options.catch_up_credits_max / 2;
    const std::uint64_t newest = received - std::min(received, newest_entries);  // before `first` only for a laggard
    const std::uint64_t from = std::max(std::min(first, newest), received - std::min(received, entries_max));
    query->start(driver.scope, report.is_member ? report.validator->weight() : 0,
                 query->ask(driver, hints.account, {report, from}, hints.deadline));
  }
  co_await query->wait_for_weight(driver.network.committee.quorum(), hints.deadline, driver.hint_time());
  co_return ranked(driver.network.committee, query->lists);
}

// Whether `member` has all the money that `other` reported: at some position their balances were equal, and it has every
// later entry. Neighbouring entries may be swapped, so several positions are tried.
bool has_all_of(const ListedCredits& member, const ListedCredits& other) {
  const auto is_read = [](const ListedCredits& it) { return it.report.state && it.end >= it.report.state->received; };
  if (!is_read(member) || !is_read(other) || member.from != other.from ||
      member.report.state->next != other.report.state->next)
    return false;
  for (std::size_t cut = 0; cut <= std::min({cuts_max, member.reported.size(), other.reported.size()}); ++cut) {
    const auto follows = [&](const CreditId& id) { return member.all.contains(id) && member.all.at(id) >= cut; };
    if (member.balance_before(cut) == other.balance_before(cut) &&
        std::ranges::all_of(std::span(other.reported).subspan(cut), follows))
      return true;
  }
  return false;
}

// Whether the quorum has what any member reported.
bool quorum_has_all(const Lists& lists) {
  return std::ranges::all_of(lists.quorum(), [&](const ListedCredits& member) {
    return std::ranges::all_of(
        lists.all, [&](const ListedCredits& other) { return !other.report.is_member || has_all_of(member, other); });
  });
}

// The newest of each sender, which brings its earlier ones.
std::vector<CreditId> missing_of(const Lists& lists, const ListedCredits& list) {
  const bool are_whole = lists.are_whole;
  const std::size_t oldest = list.from > 0 ? list.reported.size() / 2 : 0;  // others may have those before their `from`
  std::map<Uid, SequenceNumber> newest;
  for (std::size_t i = list.reported.size(); i > oldest && (are_whole || newest.size() < doubtful_deliveries_max); --i)
    if (lists.lacks(list.reported[i - 1])) newest.insert(list.reported[i - 1]);
  return {newest.begin(), newest.end()};
}

struct CreditHints : HintsQuery {
  using HintsQuery::HintsQuery;
  std::set<CreditId> proven;
  std::set<CreditId> delivered;
  bool only_laggards = false;  // their newest entries may precede those that were read of the quorum

  Task<bool> follow(ValidatorConnection& validator, std::vector<CreditId> missing) {
    bool is_false = false;
    co_await in_parallel(driver.executor, missing.size(), proofs_at_once,
                         [&](std::size_t i) { return deliver(validator, missing[i], is_false); });
    co_return false;
  }

  Task<void> deliver(ValidatorConnection& validator, CreditId id, bool& is_false) {
    if (is_false || proven.contains(id) || driver.has_passed(deadline)) co_return;
    if (only_laggards && (co_await driver.find_deniers(id.first, id.second)).empty()) co_return;
    auto proof = co_await driver.demand_proof(validator, id.first, id.second);
    if (!proof || amount_credited(driver.network, *proof, id.second, account) == Amount(0)) {
      is_false = true;
      co_return;
    }
    proven.insert(id);
    if (co_await execute(std::move(*proof))) delivered.insert(id);
  }
};

struct AppliedQuery : Broadcast {
  using Broadcast::Broadcast;
  MonotonicTime deadline;

  Task<bool> await(QuorumDriver::Impl& driver, Uid account, ListedCredits list, std::set<CreditId> due) {
    std::erase_if(due, [&](const CreditId& id) { return list.all.contains(id); });
    for (Backoff delays = driver.backoff(); !due.empty() && !driver.has_passed(deadline);) {
      const auto credits = co_await driver.read_credits(*list.report.validator, account, list.end, deadline);
      for (const ReceivedCredit& credit : credits.value_or(std::vector<ReceivedCredit>())) {
        due.erase({credit.sender, credit.sequence_number});
        ++list.end;
      }
      if (!due.empty()) co_await driver.pause(delays.take(driver.rng), deadline);
    }
    co_return due.empty();
  }
};

// An executed credit is an effect, which takes a moment to reach its recipient.
Task<Outcome<void>> await_applied(CreditHints& hints, Lists lists) {
  QuorumDriver::Impl& driver = hints.driver;
  const auto query = std::make_shared<AppliedQuery>(driver.executor);
  const bool are_whole = lists.are_whole;
  query->deadline = driver.executor.now() + (are_whole ? driver.options.effect_time_max : driver.hint_time());
  for (ListedCredits& list : lists.all)
    if (ValidatorConnection& validator = *list.report.validator; list.report.is_member)
      query->start(driver.scope, validator, query->await(driver, hints.account, std::move(list), hints.delivered));
  const Weight quorum = driver.network.committee.quorum();
  co_await query->wait_for_weight(quorum, query->deadline, driver.options.straggler_time);
  query->deadline = driver.executor.now();
  if (query->weight() >= quorum || !are_whole) co_return Outcome<void>{};
  // A closed account burns its credits, and lists none of them.
  if (const auto now = co_await driver.query_account(hints.account); now && now->closed) co_return Outcome<void>{};
  co_return hints.lagging();
}

}  // namespace

bool hints_at_credits(std::span<const StateReport> reports) {
  return std::ranges::any_of(reports, [&](const StateReport& one) {
    const auto differs = [&](const StateReport& other) {
      return other.is_member && (received_in(other) != received_in(one) || other.state->balance != one.state->balance);
    };
    return received_in(one) > 0 && (!one.is_member || std::ranges::any_of(reports, differs));
  });
}

Task<Outcome<void>> spread_credits(QuorumDriver::Impl& driver, Uid account, std::vector<StateReport> reports) {
  const auto hints = std::make_shared<CreditHints>(driver, std::move(account));
  std::erase_if(reports, [](const StateReport& it) { return it.validator->weight() == 0; });
  // Each committee has credits that the other lacks, and their sums may be equal.
  const bool has_replaced = !std::ranges::all_of(reports, &StateReport::is_member);
  std::vector<StateReport> current = without_laggards(driver.network.committee, reports);
  const std::uint64_t first = has_replaced ? 0 : start_of_newest(current);
  Lists lists;
  if (first > 0) lists = co_await read_lists(*hints, std::move(current), first);
  hints->only_laggards = lists.of_quorum > 0 && quorum_has_all(lists);
  if (!hints->only_laggards) lists = co_await read_lists(*hints, std::move(reports), 0);
  if (lists.of_quorum == 0) co_return hints->lagging();
  for (const ListedCredits& list : lists.all)
    if (!hints->only_laggards || !list.report.is_member)
      hints->start(driver.scope, hints->follow(*list.report.validator, missing_of(lists, list)));
  ZEF_CO_TRY(co_await hints->finish());
  co_return co_await await_applied(*hints, std::move(lists));
}

}  // namespace zef::client
