// The part of a fresh read (fresh_read.cpp) that delivers the credits which only some validators have.
//
// Lists differ in their order, and equal lengths do not imply equal contents, so their entries are compared. The newest
// entries come first: at a busy account, they nearly always show that the difference was only in flight.
#include "base/parallel.h"
#include "client/credit_reader.h"
#include "client/hints.h"
#include "client/proofs.h"
#include "protocol/effects.h"

namespace zef::client {
namespace {

constexpr std::uint64_t newest_examined = 64;  // twice as many are read, since their order differs
constexpr std::size_t proofs_at_once = 16;     // per list

std::uint64_t received_in(const StateReport& report) { return report.state ? report.state->received : 0; }

struct ListedCredits {
  StateReport report;
  std::uint64_t from = 0;
  std::uint64_t end = 0;
  std::vector<CreditId> reported{};  // from `from` on, without those that arrived after the report
  std::set<CreditId> all{};
};

struct ListsQuery : Broadcast {
  using Broadcast::Broadcast;
  std::vector<ListedCredits> lists;

  Task<bool> ask(QuorumDriver::Impl& driver, Uid account, ListedCredits list, MonotonicTime deadline) {
    const auto credits = co_await driver.read_credits(*list.report.validator, std::move(account), list.from, deadline);
    if (!credits) co_return false;
    list.end = list.from;
    for (const ReceivedCredit& credit : *credits) {
      list.all.emplace(credit.sender, credit.sequence_number);
      if (list.end++ < received_in(list.report)) list.reported.emplace_back(credit.sender, credit.sequence_number);
    }
    lists.push_back(std::move(list));
    co_return true;
  }
};

// Each list from `newest` entries before its reported end. A quorum of members comes first: those with most of the
// credits that an honest validator lists, so that a faulty one cannot have all of them delivered again by listing none.
struct Lists {
  std::vector<ListedCredits> all;
  std::size_t of_quorum = 0;  // 0: no quorum responded

  [[nodiscard]] std::span<const ListedCredits> quorum() const { return std::span(all).first(of_quorum); }
  [[nodiscard]] bool lacks(const CreditId& id) const {
    return std::ranges::any_of(quorum(), [&](const ListedCredits& it) { return !it.all.contains(id); });
  }
};

Lists ranked(const Committee& committee, std::vector<ListedCredits> lists) {
  std::map<CreditId, Weight> weights;
  for (const ListedCredits& list : lists)
    for (const CreditId& id : list.all) weights[id] += list.report.is_member ? list.report.validator->weight() : 0;
  std::multimap<std::ptrdiff_t, ListedCredits, std::greater<>> by_rank;
  for (ListedCredits& list : lists) {
    const auto is_backed = [&](const CreditId& id) { return weights[id] > committee.faulty_max(); };
    const std::ptrdiff_t rank = list.report.is_member ? std::ranges::count_if(list.all, is_backed) : -1;
    by_rank.emplace(rank, std::move(list));
  }
  Lists result;
  Weight weight = 0;
  for (auto& [rank, list] : by_rank) {
    if (rank >= 0) weight += list.report.validator->weight();
    result.all.push_back(std::move(list));
    if (result.of_quorum == 0 && weight >= committee.quorum()) result.of_quorum = result.all.size();
  }
  return result;
}

Task<Lists> read_lists(HintsQuery& hints, std::vector<StateReport> reports, std::uint64_t newest) {
  QuorumDriver::Impl& driver = hints.driver;
  const auto query = std::make_shared<ListsQuery>(driver.executor);
  std::erase_if(reports, [](const StateReport& it) { return it.validator->weight() == 0; });
  for (const StateReport& report : reports) {
    const std::uint64_t from = received_in(report) - std::min(received_in(report), newest);
    query->start(driver.scope, report.is_member ? report.validator->weight() : 0,
                 query->ask(driver, hints.account, {report, from}, hints.deadline));
  }
  co_await query->wait_for_weight(driver.network.committee.quorum(), hints.deadline, driver.hint_time());
  co_return ranked(driver.network.committee, query->lists);
}

// Whether a quorum has the list's newest entries, and at least as many in all.
bool looks_shared(const Lists& lists, const ListedCredits& list) {
  const auto newest = std::span(list.reported).last(std::min<std::size_t>(list.reported.size(), newest_examined));
  return std::ranges::none_of(newest, [&](const CreditId& id) { return lists.lacks(id); }) &&
         std::ranges::all_of(lists.quorum(), [&](const auto& it) { return it.end >= received_in(list.report); });
}

struct CreditHints : HintsQuery {
  using HintsQuery::HintsQuery;
  std::set<CreditId> proven;
  std::set<CreditId> delivered;

  Task<bool> follow(ValidatorConnection& validator, std::vector<CreditId> missing) {
    bool is_false = false;
    co_await in_parallel(driver.executor, missing.size(), proofs_at_once,
                         [&](std::size_t i) { return deliver(validator, missing[i], is_false); });
    co_return false;
  }

  Task<void> deliver(ValidatorConnection& validator, CreditId id, bool& is_false) {
    if (is_false || proven.contains(id) || driver.has_passed(deadline)) co_return;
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
  query->deadline = driver.executor.now() + driver.options.effect_time_max;
  for (ListedCredits& list : lists.all)
    if (ValidatorConnection& validator = *list.report.validator; list.report.is_member)
      query->start(driver.scope, validator, query->await(driver, hints.account, std::move(list), hints.delivered));
  const Weight quorum = driver.network.committee.quorum();
  co_await query->wait_for_weight(quorum, query->deadline, driver.options.straggler_time);
  query->deadline = driver.executor.now();
  if (query->weight() >= quorum) co_return Outcome<void>{};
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
  Lists lists = co_await read_lists(*hints, reports, 2 * newest_examined);
  if (lists.of_quorum == 0) co_return hints->lagging();
  if (std::ranges::all_of(lists.all, [&](const auto& it) { return looks_shared(lists, it); }))
    co_return Outcome<void>{};
  if (std::ranges::any_of(lists.all, [](const auto& it) { return it.from > 0; }))
    lists = co_await read_lists(*hints, std::move(reports), driver.options.catch_up_credits_max / 2);
  if (lists.of_quorum == 0) co_return hints->lagging();
  for (const ListedCredits& list : lists.all) {
    std::map<Uid, SequenceNumber> newest;  // a sender's newest credit brings its earlier ones
    const std::size_t skipped = list.from > 0 ? list.reported.size() / 2 : 0;  // may precede the others' `from`
    for (const CreditId& id : std::span(list.reported).subspan(skipped))
      if (lists.lacks(id)) newest[id.first] = id.second;
    hints->start(driver.scope, hints->follow(*list.report.validator, {newest.begin(), newest.end()}));
  }
  ZEF_CO_TRY(co_await hints->finish());
  co_return co_await await_applied(*hints, std::move(lists));
}

}  // namespace zef::client
