#include "books/journal.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "shard/received.h"

namespace zef::books {
namespace {

using namespace protocol;
using ledger::RecordNumber;

// How many of the entries were made by records below `end`.
template <class Entries>
std::ptrdiff_t count_before(const Entries& entries, RecordNumber end) {
  return std::ranges::partition_point(entries, [end](const auto& entry) { return entry.number < end; }) -
         entries.begin();
}

// The number after its last request.
SequenceNumber end_of(const Proof& proof) {
  const auto numbers = numbers_of(proof);
  ZEF_CHECK(numbers);  // it was executed
  return numbers->end;
}

std::size_t bytes_of(const Proof& proof) {
  std::size_t bytes = 0;
  for (const Request& request : proof.earlier) bytes += encoded_size(request);
  return bytes + request_bytes_max;
}

template <class Entries>
void drop_before(Entries& entries, RecordNumber end) {
  entries.erase(entries.begin(), entries.begin() + count_before(entries, end));
}

}  // namespace

Proof Journal::Execution::proof() const {
  auto decoded = codec::decode<Proof>(encoded);
  ZEF_CHECK(decoded);  // note() has encoded it
  return std::move(*decoded);
}

std::size_t Journal::AccountHistory::bytes() const {
  std::size_t sum = sizeof(Uid) + sizeof(AccountHistory) + received.size() * sizeof(Arrival);
  for (const Execution& execution : executed) sum += sizeof(Execution) + execution.encoded.size();
  return sum;
}

std::pair<const Uid, Journal::AccountHistory>& Journal::entry_of(const Uid& account, const shard::Shard& shard) {
  const auto [found, fresh] = accounts_.try_emplace(account);
  if (fresh) {
    bytes_ += found->second.bytes();
    found->second.executed_from = shard.next(account);
    found->second.received_from = shard.received_count(account);
  }
  return *found;
}

void Journal::note(RecordNumber number, const shard::Record& record, SequenceNumber executed_from,
                   const shard::Shard& shard) {
  if (const auto* executed = std::get_if<shard::Executed>(&record)) {
    const Proof& proof = *executed->proof;
    AccountHistory& history = entry_of(proof.account, shard).second;
    if (history.executed.empty()) history.executed_from = executed_from;
    // What was executed before need not be kept again.
    const bool all_new = proof.earlier.empty() || proof.earlier.front().sequence_number >= executed_from;

    history.executed.push_back(
        {number, executed_from, all_new ? codec::encode(proof) : codec::encode(proof_from(proof, executed_from))});
    bytes_ += sizeof(Execution) + history.executed.back().encoded.size();
  } else if (const auto* received = std::get_if<shard::EffectsReceived>(&record)) {
    std::vector<std::pair<const Uid, AccountHistory>*> first_ones;
    for (const Effect& effect : received->effects) {
      auto entry = shard::received_entry(effect);
      if (!entry) continue;
      auto& history = entry_of(entry->recipient, shard);
      if (history.second.received.empty()) first_ones.push_back(&history);
      history.second.received.push_back({number, std::move(entry->credit)});
      bytes_ += sizeof(Arrival);
    }
    // The shard has counted them already.
    for (auto* history : first_ones)
      history->second.received_from = shard.received_count(history->first) - history->second.received.size();
  } else if (const Uid* subject = shard::subject_of_evidence(record)) {
    entry_of(*subject, shard).second.evidence.push_back({number, codec::encode(record)});
  }
}

std::vector<AccountSegment> Journal::segments(RecordNumber end) const {
  std::vector<const std::pair<const Uid, AccountHistory>*> order;
  order.reserve(accounts_.size());
  for (const auto& history : accounts_) order.push_back(&history);
  std::ranges::sort(order, {}, [](const auto* history) -> const Uid& { return history->first; });
  std::vector<AccountSegment> result;
  for (const auto* it : order) {
    const AccountHistory& history = it->second;
    AccountSegment segment{
        .account = it->first, .executed_from = history.executed_from, .received_from = history.received_from};
    for (const Execution& execution : history.executed)
      if (execution.number < end) add(segment.executed, certified_of(execution.proof(), execution.from));
    const auto received = history.received.begin() + count_before(history.received, end);
    segment.received.reserve(static_cast<std::size_t>(received - history.received.begin()));
    for (auto arrival = history.received.begin(); arrival != received; ++arrival)
      segment.received.push_back(arrival->credit);
    for (const Evidence& evidence : history.evidence)
      if (evidence.number < end) segment.evidence.push_back(evidence.record);
    if (!segment.empty()) result.push_back(std::move(segment));
  }
  return result;
}

void Journal::forget(RecordNumber end) {
  bytes_ = 0;
  for (auto it = accounts_.begin(); it != accounts_.end();) {
    AccountHistory& history = it->second;
    history.received_from += static_cast<std::uint64_t>(count_before(history.received, end));
    // An entry that is about to be erased is not worth decoding a proof.
    if (const auto gone = static_cast<std::size_t>(count_before(history.executed, end)); gone < history.executed.size())
      history.executed_from = history.executed[gone].from;
    else if (gone > 0 &&
             (count_before(history.received, end) < std::ssize(history.received) || !history.evidence.empty()))
      history.executed_from = end_of(history.executed.back().proof());
    drop_before(history.executed, end);
    drop_before(history.received, end);
    drop_before(history.evidence, end);
    bytes_ += history.empty() ? 0 : history.bytes();
    it = history.empty() ? accounts_.erase(it) : std::next(it);
  }
}

std::vector<Proof> Journal::executed(const Uid& account, SequenceNumber from, std::size_t limit, RecordNumber end,
                                     std::size_t bytes_max) const {
  std::vector<Proof> result;
  const auto found = accounts_.find(account);
  if (found == accounts_.end()) return result;
  const auto& all = found->second.executed;
  auto next = std::ranges::partition_point(all, [from](const Execution& it) { return it.from <= from; });
  if (next != all.begin()) --next;
  for (std::size_t bytes = 0; next != all.end() && next->number < end && result.size() < limit && bytes < bytes_max;
       ++next) {
    bytes += bytes_of(result.emplace_back(next->proof()));
  }
  return result;
}

Journal::Received Journal::received(const Uid& account, std::uint64_t from, std::size_t limit, RecordNumber end) const {
  Received result;
  const auto found = accounts_.find(account);
  if (found == accounts_.end()) return result;
  const auto& [uid, history] = *found;
  result.from = std::max(from, history.received_from);
  for (std::uint64_t i = result.from - history.received_from; i < history.received.size(); ++i) {
    if (history.received[i].number >= end || result.credits.size() == limit) break;
    result.credits.push_back(history.received[i].credit);
  }
  return result;
}

}  // namespace zef::books
