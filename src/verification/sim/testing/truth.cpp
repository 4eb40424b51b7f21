#include "sim/testing/truth.h"

#include <algorithm>

#include "protocol/effects.h"
#include "protocol/verification.h"

namespace zef::sim::testing {

using namespace protocol;

namespace {

template <class Value>
const Value& at_or_empty(const std::map<Uid, Value>& map, const Uid& account) {
  static const Value empty;
  const auto found = map.find(account);
  return found == map.end() ? empty : found->second;
}

// Numbers from 0 without a gap, each with one value.
bool is_one_sequence(const std::map<std::uint64_t, std::set<Bytes>>& told) {
  return (told.empty() || told.rbegin()->first == told.size() - 1) &&
         std::ranges::all_of(told, [](const auto& entry) { return entry.second.size() == 1; });
}

ReceivedCredit credit_in(const std::set<Bytes>& told) { return codec::decode<ReceivedCredit>(*told.begin()).value(); }

}  // namespace

Truth::Truth(const protocol::testing::TestNetwork& net, const Publication& honest)
    : net_(net), real_(stories_of(honest)) {
  for (const auto& [account, story] : real_)
    for (const auto& [number, told] : story.requests)
      requests_[account].push_back(codec::decode<Request>(*told.begin()).value());
}

Truth::Stories Truth::stories_of(const Publication& publication) const {
  Stories stories;
  for (const ShelfContent* shelf : Publication::shelves_of(publication)) {
    const auto is_here = [&](const Uid& account) { return std::ranges::count(shelf->shards, shard_of(account)) > 0; };
    for (const BookContent& book : shelf->books) {
      for (const books::Chapter& chapter : book.chapters) {
        if (!is_here(chapter.account) || chapter.empty()) continue;
        Story& story = stories[chapter.account];
        for (std::size_t i = 0; i < chapter.received.size(); ++i)
          story.credits[chapter.received_from + i].insert(codec::encode(chapter.received[i]));
        for (const books::Certified& certified : chapter.executed) {
          const Proof proof = books::proof_of(net_.id(), chapter.account, certified);
          story.certificates.insert(codec::encode(std::pair(proof.certificate, proof.lock)));
          const auto requests = requests_of(net_.network(), proof);
          if (!requests) story.certificates.emplace();  // no real one
          for (const auto& item : requests.value_or(ProvenRequests()))
            story.requests[item.request->sequence_number.value()].insert(codec::encode(*item.request));
        }
      }
    }
    if (shelf->table)
      for (const books::AccountRow& row : shelf->table->rows)
        if (is_here(row.account)) stories[row.account].rows.push_back(row);
  }
  return stories;
}

std::optional<Truth::State> Truth::state_after(const Uid& account, std::uint64_t requests) const {
  State state;
  const std::uint64_t last = account.parts().back();
  if (const auto parent = account.parent(); !parent && last < net_.genesis().accounts.size()) {
    state = {net_.genesis().accounts[last].owner, Hash{net_.id().bytes}, false,
             net_.genesis().accounts[last].balance.value()};
  } else if (parent && last < at_or_empty(requests_, *parent).size()) {
    const Request& creator = requests_.at(*parent)[last];
    if (const auto* opening = std::get_if<OpenAccount>(&creator.operation))
      state = {opening->new_owner, hash_of(net_.id(), creator), false, 0};
  }
  const std::vector<Request>& all = at_or_empty(requests_, account);
  if (requests > all.size()) return std::nullopt;
  for (const Request& request : std::span(all).first(requests)) {
    state.funds -= Balance{amount_spent(request).value().value()} + fee_of(net_.network(), request).value();
    if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) state.owner = change->new_owner;
    state.closed = std::holds_alternative<CloseAccount>(request.operation);
    if (state.closed) state.owner.reset();
  }
  if (requests > 0) state.head = hash_of(net_.id(), all[requests - 1]);
  return state;
}

Balance Truth::fees_earned(const Uid& account, const Stories& told) const {
  const auto& validators = net_.network().committee.validators();
  const auto seats = std::ranges::count(validators, account, &ValidatorInfo::reward_account);
  Balance paid = 0;
  for (const auto& [payer, requests] : requests_)
    for (std::size_t i = 0; seats > 0 && i < std::min(requests.size(), at_or_empty(told, payer).requests.size()); ++i)
      paid += fee_of(net_.network(), requests[i]).value();
  return paid / static_cast<Balance>(validators.size()) * seats;
}

std::string Truth::lie_in(const books::AccountRow& row, Balance credited, bool may_be_unopened) const {
  auto state = state_after(row.account, row.next.value());
  if (!state) return "a row of requests that were never made";
  if (may_be_unopened && !row.owner && row.next == SequenceNumber(0)) state = State();
  if (row.owner != state->owner || row.head != state->head || row.closed != state->closed)
    return "another owner or head";
  return row.fees >= 0 && row.balance - (row.closed ? 0 : row.fees) == (row.closed ? 0 : state->funds + credited)
             ? ""
             : "another balance";
}

std::string Truth::lie_in(const Uid& account, const Stories& told) const {
  const Story& story = at_or_empty(told, account);
  const Story& real = at_or_empty(real_, account);
  if (!is_one_sequence(story.requests) || !std::ranges::includes(real.requests, story.requests))
    return "other requests";
  if (!std::ranges::includes(real.certificates, story.certificates)) return "another certificate";
  if (!is_one_sequence(story.credits)) return "credits with a gap or a contradiction";
  const auto is_told = [&](const Uid& sender, std::uint64_t number) {
    return number < at_or_empty(told, sender).requests.size();
  };
  std::multiset<Bytes> expected, received;
  for (const auto& [arrival, bytes] : real.credits)
    if (const ReceivedCredit credit = credit_in(bytes); is_told(credit.sender, credit.sequence_number.value()))
      expected.insert(*bytes.begin());
  std::vector<Balance> credited{0};  // by the first so many
  std::uint64_t funded_at = UINT64_MAX;
  for (const auto& [arrival, bytes] : story.credits) {
    const ReceivedCredit credit = credit_in(bytes);
    received.insert(*bytes.begin());
    credited.push_back(credited.back() + credit.amount.value());
    if (credit.sender == account.parent() && credit.sequence_number.value() == account.parts().back())
      funded_at = arrival;
  }
  if (received != expected) return "other credits";
  const auto parent = account.parent();
  const bool has_owner = !story.requests.empty() || (!story.rows.empty() && story.rows.front().owner);
  if (parent && has_owner && !is_told(*parent, account.parts().back())) return "an owner without an opening";
  const Balance fees = fees_earned(account, told);
  if (state_after(account, story.requests.size()).value().funds + credited.back() + fees < 0) return "an overdraft";
  if (!parent && account.parts()[0] < net_.genesis().accounts.size() && story.rows.empty()) return "no row";
  for (const books::AccountRow& row : story.rows) {
    if (row.next.value() > story.requests.size() || row.received >= credited.size() || row.fees > fees)
      return "a row beyond its history";
    if (std::string lie = lie_in(row, credited[row.received], parent && funded_at >= row.received); !lie.empty())
      return lie;
  }
  return {};
}

std::string Truth::lie_in(const Publication& publication) const {
  std::set<ShardId> shards;
  for (const ShelfContent* shelf : Publication::shelves_of(publication))
    shards.insert(shelf->shards.begin(), shelf->shards.end());
  if (shards.size() != shard_count) return "shards are missing";
  const Stories told = stories_of(publication);
  for (const Stories* stories : {&told, &real_})
    for (const auto& [account, story] : *stories)
      if (std::string lie = lie_in(account, told); !lie.empty()) return account.text() + ": " + lie;
  return {};
}

// An audit of one account cannot know of credits that are left out, so it may report less, but never more.
std::string Truth::lie_in(const audit::AccountProof& proof) const {
  const audit::AccountPast& past = proof.past;
  const auto& credits = at_or_empty(real_, past.uid).credits;
  Balance all = 0;
  for (const auto& [arrival, bytes] : credits) all += credit_in(bytes).amount.value();
  const auto is_possible = [&](Balance credited, std::uint64_t count) {
    return count == credits.size() ? credited == all
                                   : count < credits.size() && credited < all && (count > 0) == (credited > 0);
  };
  const auto state = state_after(past.uid, past.next.value());
  if (!state || (past.next > SequenceNumber(0) && state->head != past.head)) return "other requests";
  if (!is_possible(past.credited - past.spent - state->funds, past.received)) return "other credits";
  if (!proof.row) return {};
  const auto then = state_after(past.uid, proof.row->next.value());
  if (!then || proof.row->fees != 0) return "a row beyond its history";
  const Balance credited = proof.row->balance - then->funds;
  if (!proof.row->closed && !is_possible(credited, proof.row->received)) return "another balance";
  return lie_in(*proof.row, credited, past.uid.depth() > 1);
}

std::vector<Uid> Truth::accounts_touched(const Publication& publication) const {
  const Stories told = stories_of(publication);
  std::set<Uid> touched, all;
  for (const Stories* stories : {&told, &real_}) {
    for (const auto& [account, story] : *stories) {
      all.insert(account);
      if (at_or_empty(told, account) != at_or_empty(real_, account)) touched.insert(account);
    }
  }
  if (touched.empty()) touched = all;
  return {touched.begin(), touched.end()};
}

}  // namespace zef::sim::testing
