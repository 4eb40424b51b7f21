#include "client/quorum/credit_reader.h"

#include <algorithm>
#include <memory>

#include "base/concurrent.h"
#include "base/mutant.h"
#include "base/parallel.h"
#include "client/quorum/credit_alerts.h"
#include "protocol/effects.h"

namespace zef::client {
namespace {

constexpr std::size_t certificates_at_once_max = 64;
constexpr std::size_t proven_bytes_max = 64U << 20;

CreditId id_of(const ReceivedCredit& credit) { return {credit.sender, credit.sequence_number}; }

// The requests of a sender that one proof may span, by the first of them.
CreditId proof_span_of(const CreditId& id) {
  return {id.first, SequenceNumber(id.second.value() - id.second.value() % proof_requests_max)};
}

Amount amount_credited(const Request& request, const Hash& hash, const Uid& recipient) {
  for (const Effect& effect : effects_of(request, hash))
    if (target_of(effect) == recipient) return amount_of(effect);
  return Amount(0);
}

}  // namespace

std::vector<std::vector<CreditId>> group_by_proof(const FoundCredits& found, const std::vector<CreditId>& ids) {
  std::vector<std::vector<CreditId>> groups;
  for (const CreditId& id : ids) {
    if (groups.empty() || found.at(groups.back().back()).proof != found.at(id).proof) groups.emplace_back();
    groups.back().push_back(id);
  }
  return groups;
}

struct CreditReader::Reading {
  explicit Reading(Executor& executor) : changed(executor) {}
  Uid account;
  Known known;
  CreditsRead result;
  std::map<CreditId, std::unique_ptr<Event>> lookups;    // one per credit, shared by all lists; set when it has ended
  std::map<CreditId, std::set<ValidatorIndex>> deniers;  // a quorum for each
  std::map<CreditId, std::size_t> proofs_fetched;        // by proof_span_of()
  std::set<std::size_t> running;
  Event changed;

  // A denier that lists the credit has executed it since, or lies.
  [[nodiscard]] bool may_pass(const ListPart& list, const CreditId& id) const {
    const auto denied = deniers.find(id);
    const ValidatorIndex lister(static_cast<std::uint16_t>(&list - result.lists.data()));
    return denied != deniers.end() && !denied->second.contains(lister) && !mutant("entry_blocks_list");
  }
};

CreditReader::CreditReader(QuorumDriver& quorum, Epoch epoch, Duration timeout, CreditAlerts* alerts)
    : quorum_(quorum), members_(quorum.in(epoch)), timeout_(timeout), alerts_(alerts) {
  for (std::size_t i = 0; i < members_.size() && timeout <= quorum.options().straggler_time; ++i)
    if (members_.validator(i).is_late()) slow_.insert(i);
}

Task<CreditsRead> CreditReader::read(Uid account, std::vector<std::uint64_t> positions, Known known) {
  ZEF_CHECK(positions.size() == members_.size());
  Reading reading(quorum_.executor());
  reading.account = std::move(account);
  reading.known = std::move(known);
  CreditsRead& result = reading.result;
  for (const std::uint64_t position : positions) result.lists.emplace_back().position = position;
  {
    TaskScope scope;  // cancels the reads that are still running
    for (std::size_t i = 0; i < members_.size(); ++i) {
      if (members_.validator(i).weight() == 0) continue;
      reading.running.insert(i);
      scope.spawn(read_list(reading, i));
    }
    co_await wait_for_lists(reading);
  }
  co_await keep_executed(reading);
  Weight more = 0;
  for (std::size_t i = 0; i < members_.size(); ++i)
    if (result.lists[i].more) more += members_.validator(i).weight();
  result.more = more > members_.network().committee.faulty_max();
  co_return std::move(result);
}

Task<void> CreditReader::wait_for_lists(Reading& reading) {
  Executor& executor = quorum_.executor();
  while (!reading.running.empty() && reading.result.answered < members_.network().committee.quorum()) {
    reading.changed.reset();
    co_await reading.changed.wait();
  }
  const MonotonicTime deadline = executor.now() + timeout_;
  while (!std::ranges::includes(slow_, reading.running) && executor.now() < deadline) {
    reading.changed.reset();
    co_await reading.changed.wait_for(deadline - executor.now());
  }
  slow_.insert(reading.running.begin(), reading.running.end());
}

Task<void> CreditReader::read_list(Reading& reading, std::size_t validator) {
  ValidatorConnection& connection = members_.validator(validator);
  ListPart& list = reading.result.lists[validator];
  const std::uint32_t limit = quorum_.options().page_limit;
  for (std::size_t pages = 1;; ++pages) {
    auto page = co_await connection.received(reading.account, list.position, limit, credit_answer_time_max);
    if (!page) break;
    list.total = page->total;
    if (page->credits.size() > limit) page->credits.resize(limit);
    // A list never shrinks, so false pages have advanced the position. Reading again from the start repeats nothing.
    const bool rewinds = list.position > list.total && list.passed.empty();
    if (rewinds) list.position = 0;
    const bool advanced = !page->credits.empty() && co_await pass_page(reading, list, std::move(page->credits));
    const bool unfinished = (rewinds || advanced) && list.position < list.total;
    if (unfinished && pages < credit_pages_max) continue;
    list.more = unfinished;
    list.answered = true;
    break;
  }
  if (list.answered) reading.result.answered += connection.weight();
  reading.running.erase(validator);
  reading.changed.set();
}

// False: an entry has no certificate. The number of concurrent lookups starts at one and doubles, so the lookups that a
// validator can waste are proportional to the new credits that it has listed.
Task<bool> CreditReader::pass_page(Reading& reading, ListPart& list, std::vector<ReceivedCredit> page) {
  const auto is_settled = [&](const ReceivedCredit& hint) {
    return reading.result.found.contains(id_of(hint)) || reading.known(id_of(hint)) ||
           reading.may_pass(list, id_of(hint));
  };
  std::size_t width = 1;
  for (auto hint = page.begin(); hint != page.end(); ++hint) {
    if (!is_settled(*hint) && !take_proven(reading, id_of(*hint))) {
      const auto count = std::min(width, static_cast<std::size_t>(page.end() - hint));
      const std::vector<ReceivedCredit> due = choose_lookups(reading, {&*hint, count});
      const ItemFlow flow = [&](std::size_t i) { return certify(reading, due[i]); };
      co_await in_parallel(quorum_.executor(), due.size(), count, flow);
      width = std::min(2 * width, certificates_at_once_max);
      list.unverified = !is_settled(*hint);
      if (list.unverified) co_return false;
    }
    if (mutant("arrivals_trust_lists"))
      if (const auto found = reading.result.found.find(id_of(*hint)); found != reading.result.found.end())
        found->second.credit.amount = hint->amount;
    list.passed.push_back(id_of(*hint));
    ++list.position;
  }
  co_return true;
}

// Lookups that may all return the same proof run one at a time, and one more at once for each proof that fell short. The
// limit applies within one list, so that a false entry cannot delay the lists of other validators.
std::vector<ReceivedCredit> CreditReader::choose_lookups(Reading& reading, std::span<const ReceivedCredit> hints) {
  std::vector<ReceivedCredit> due;
  std::map<CreditId, std::size_t> chosen;
  for (const ReceivedCredit& hint : hints) {
    const CreditId id = id_of(hint);
    if (reading.result.found.contains(id) || reading.known(id) || take_proven(reading, id)) continue;
    const CreditId span = proof_span_of(id);
    if (chosen[span]++ <= reading.proofs_fetched[span]) due.push_back(hint);
  }
  return due;
}

bool CreditReader::take_proven(Reading& reading, const CreditId& id) {
  const auto proven = proven_.find(reading.account);
  if (proven == proven_.end()) return false;
  auto credit = proven->second.extract(id);
  if (!credit) return false;
  reading.result.found.insert(std::move(credit));
  return true;
}

// The proof is verified. Its later credits wait until a list has them, since only that shows their execution.
void CreditReader::note_proof(Reading& reading, const CreditId& id, Proof fetched) {
  const auto proof = std::make_shared<const Proof>(std::move(fetched));
  const auto requests = requests_of(quorum_.network(), *proof);
  ZEF_CHECK(requests);
  ++reading.proofs_fetched[proof_span_of(id)];
  FoundCredits later;
  for (const auto& item : *requests) {
    const SequenceNumber number = item.request->sequence_number;
    const Amount amount = number < id.second ? Amount(0) : amount_credited(*item.request, item.hash, reading.account);
    if (amount == Amount(0)) continue;
    FoundCredits& credits = number == id.second ? reading.result.found : later;
    credits.emplace(CreditId(id.first, number), FoundCredit{{id.first, number, amount}, proof});
  }
  if (later.empty()) return;
  if (proven_bytes_ > proven_bytes_max) {
    proven_.clear();
    proven_bytes_ = 0;
  }
  proven_bytes_ += codec::encode(*proof).size();
  proven_[reading.account].merge(later);
}

Task<void> CreditReader::certify(Reading& reading, ReceivedCredit hint) {
  const CreditId id = id_of(hint);
  std::unique_ptr<Event>& lookup = reading.lookups[id];
  if (lookup) co_return co_await lookup->wait();
  lookup = std::make_unique<Event>(quorum_.executor());
  if (auto proof = co_await (alerts_ != nullptr ? alerts_->fetch_proof(id) : quorum_.fetch_proof(id.first, id.second)))
    note_proof(reading, id, std::move(*proof));
  else
    co_await ask_for_denials(reading, id);
  lookup->set();
}

Task<void> CreditReader::ask_for_denials(Reading& reading, CreditId id) {
  if (auto deniers = co_await members_.find_deniers(id.first, id.second); !deniers.empty())
    reading.deniers.emplace(std::move(id), std::move(deniers));
}

// The credits share a proof.
Task<void> CreditReader::execute_credits(Reading& reading, std::vector<CreditId> ids, std::set<CreditId>& unexecuted) {
  const auto done = co_await quorum_.execute(*reading.result.found.at(ids.front()).proof);
  for (const CreditId& id : ids) {
    if (done)
      unexecuted.erase(id);
    else if (done.error().refusal)
      co_await ask_for_denials(reading, id);
  }
}

// A sender and a faulty validator could show a certificate to the recipient alone, and the money would never arrive. So a
// credit that at most f weight has listed counts only after a quorum has executed it.
Task<void> CreditReader::keep_executed(Reading& reading) {
  CreditsRead& result = reading.result;
  std::map<CreditId, Weight> listed;
  for (std::size_t i = 0; i < members_.size() && !result.found.empty(); ++i)
    for (const CreditId& id : std::set(result.lists[i].passed.begin(), result.lists[i].passed.end()))
      listed[id] += members_.validator(i).weight();
  std::set<CreditId> unexecuted;
  for (const auto& [id, credit] : result.found)
    if (listed[id] <= members_.network().committee.faulty_max()) unexecuted.insert(id);
  if (unexecuted.empty()) co_return;
  if (result.answered >= members_.network().committee.quorum()) {
    const auto groups = group_by_proof(result.found, std::vector<CreditId>(unexecuted.begin(), unexecuted.end()));
    const ItemFlow flow = [&](std::size_t i) { return execute_credits(reading, groups[i], unexecuted); };
    TaskScope scope;
    auto executions = in_parallel(quorum_.executor(), groups.size(), certificates_at_once_max, flow);
    co_await spawn_and_wait(quorum_.executor(), scope, std::move(executions), credit_answer_time_max);
  }
  for (const CreditId& id : unexecuted) result.found.erase(id);
  for (ListPart& list : result.lists) {
    const auto first = std::ranges::find_if(
        list.passed, [&](const CreditId& id) { return unexecuted.contains(id) && !reading.may_pass(list, id); });
    if (first == list.passed.end()) continue;
    list.position -= static_cast<std::uint64_t>(list.passed.end() - first);
    list.passed.erase(first, list.passed.end());
    list.more = !result.found.empty();
  }
}

}  // namespace zef::client
