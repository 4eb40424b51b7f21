#include "sim/rival_judge.h"

#include <algorithm>

#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

void RivalJudge::logged_fast_vote(std::size_t validator, const Request& request, Epoch epoch) {
  Number& number = numbers_[{request.account, request.sequence_number}];
  const Hash hash = hash_of(rules().id, request);
  number.epochs[epoch].fast.emplace(validator, hash);
  number.fast_orders.insert(hash);
}

void RivalJudge::logged_attempt(std::size_t validator, const RequestKey& key) {
  const auto number = numbers_.find(key);
  if (number != numbers_.end() && number->second.entered.contains(validator))
    number->second.epochs[number->second.entered[validator]].has_attempt = true;
}

void RivalJudge::logged_lock(std::size_t validator, const RequestKey& key, const RoundVote& lock) {
  auto& locks = numbers_[key].locks;
  if (std::ranges::any_of(locks, [&](const auto& it) { return it.second.attempt.request != lock.attempt.request; }))
    journal_.count("attempts: locks beside a rival lock");
  RoundVote& highest = locks.try_emplace(validator, lock).first->second;
  if (lock.rank() > highest.rank()) highest = lock;
}

void RivalJudge::entered(std::size_t validator, const EpochEntry& entry) {
  if (entry.bound.empty() && !numbers_.contains(entry.key)) return;
  Number& number = numbers_[entry.key];
  std::vector<Hash>& bound = number.epochs[entry.epoch].bounds[validator];
  bound.clear();
  for (const RequestOrder& order : entry.bound) bound.push_back(hash_of(rules().id, order.request));
  number.fast_orders.insert(bound.begin(), bound.end());
  number.entered[validator] = entry.epoch;
  auto& inherited = number.epochs[entry.epoch].inherited;
  inherited.erase(validator);
  const std::optional<Hash> locked =
      entry.newest_lock ? std::optional(entry.newest_lock->attempt.request) : std::nullopt;
  if (bound.size() == 1 && locked.value_or(bound[0]) == bound[0]) inherited[validator] = bound[0];
  if (bound.empty() && locked) inherited[validator] = *locked;
  inheriting_.insert(entry.key.account);
}

void RivalJudge::executed(const Request& request) {
  SequenceNumber& next = next_[request.account];
  next = std::max(next, SequenceNumber(request.sequence_number.value() + 1));
}

// I1, also for certificates that no client has assembled. Byzantine validators vote for anything.
void RivalJudge::cast_final_vote(std::size_t validator, const Request& request, Epoch epoch) {
  Finals& finals = finals_[{request.account, request.sequence_number}];
  const Hash hash = hash_of(rules().id, request);
  std::set<std::size_t>& voters = finals.voters[{epoch, hash}];
  voters.insert(validator);
  client::Weight weight = faulty_weight(epoch);
  for (const std::size_t voter : voters) weight += committees_.weight(epoch, voter);
  if (weight < rules().in(epoch).committee.quorum()) return;
  if (std::exchange(finals.certifiable, hash).value_or(hash) != hash)
    journal_.violation("I1", request.account.text(),
                       fmt::format("two requests of account {} at number {} can be certified", request.account.text(),
                                   request.sequence_number.value()));
}

client::Weight RivalJudge::faulty_weight(Epoch epoch) const {
  client::Weight weight = 0;
  for (const std::size_t validator : committees_.members(epoch))
    if (byzantine_[validator]) weight += committees_.weight(epoch, validator);
  return weight;
}

// P3, for an attempt that carries the highest certificate of this request that an honest member can show.
bool RivalJudge::would_prepare(const Number& number, std::size_t validator, const Hash& request, bool by_bounds) const {
  const Epoch newest = rules().newest().epoch;
  std::optional<Rank> carried;
  for (const auto& [holder, lock] : number.locks)
    if (lock.attempt.request == request && committees_.is_member(holder))
      carried = std::max(carried, std::optional(lock.rank()));
  if (const auto lock = number.locks.find(validator); lock != number.locks.end() && carried < lock->second.rank())
    return false;
  const auto votes = number.epochs.find(newest);
  if (votes == number.epochs.end() || (carried && carried->epoch == newest)) return true;
  if (const auto fast = votes->second.fast.find(validator); fast != votes->second.fast.end())
    return fast->second == request;
  const auto bound = votes->second.bounds.find(validator);
  return !by_bounds || bound == votes->second.bounds.end() || bound->second.empty() ||
         bound->second == std::vector{request} || (carried && carried->epoch.value() + 1 == newest.value());
}

// Whether the honest members can give a quorum to no request.
bool RivalJudge::is_blocked(const Number& number, bool by_bounds) const {
  const protocol::Network& newest = rules().newest();
  std::set<Hash> requests = number.fast_orders;
  for (const auto& [holder, lock] : number.locks) requests.insert(lock.attempt.request);
  return std::ranges::none_of(requests, [&](const Hash& request) {
    client::Weight weight = 0;
    for (const std::size_t validator : committees_.members(newest.epoch))
      if (!byzantine_[validator] && would_prepare(number, validator, request, by_bounds))
        weight += committees_.weight(newest.epoch, validator);
    return weight >= newest.committee.quorum();
  });
}

// E5: even with the standings of all honest members, either of two requests may have been certified.
bool RivalJudge::is_undecidable(const Votes& votes, Epoch epoch) const {
  const Committee& committee = rules().in(epoch).committee;
  const client::Weight unknown = faulty_weight(epoch);
  std::map<Hash, client::Weight> weights;
  for (const auto& [validator, hash] : votes.fast) weights[hash] += committees_.weight(epoch, validator);
  return std::ranges::count_if(weights, [&](const auto& entry) {
           return entry.second + unknown >= committee.quorum() - committee.faulty_max();
         }) > 1;
}

const RivalJudge::Number* RivalJudge::open_number(const Uid& account) const {
  const auto next = next_.find(account);
  const auto found = numbers_.find({account, next == next_.end() ? SequenceNumber(0) : next->second});
  return found == numbers_.end() ? nullptr : &found->second;
}

void RivalJudge::check_swept(const std::function<bool(const Uid&)>& has_honest_owner) {
  const Epoch newest = rules().newest().epoch;
  if (faulty_weight(Epoch(newest.value() - 1)) + faulty_weight(newest) > 0) return;  // a liar can make a sweep give up
  for (const Uid& account : inheriting_) {
    const Number* number = open_number(account);
    if (number == nullptr || !number->epochs.contains(newest) || !has_honest_owner(account)) continue;
    const Votes& votes = number->epochs.at(newest);
    const auto agrees = [&](std::size_t validator) {
      return votes.inherited.contains(validator) && votes.inherited.at(validator) == votes.inherited.begin()->second;
    };
    if (votes.fast.empty() && !votes.has_attempt && std::ranges::all_of(committees_.members(newest), agrees))
      journal_.violation("sweep", account.text(),
                         fmt::format("the sweep leaves an inherited order of account {} open", account.text()));
  }
}

bool RivalJudge::excuses(const Uid& account) const {
  const Number* found = open_number(account);
  if (found == nullptr || found->fast_orders.empty()) return false;
  const Number& number = *found;
  const Epoch newest = rules().newest().epoch;
  const bool has_rival_lock = std::ranges::any_of(number.locks, [&](const auto& entry) {
    return entry.second.epoch < newest && number.fast_orders != std::set{entry.second.attempt.request};
  });
  if (has_rival_lock) return is_blocked(number, true);
  if (number.fast_orders.size() < 2) return false;
  const bool has_lasting_bound = std::ranges::any_of(number.epochs, [&](const auto& entry) {
    return entry.first < newest && is_undecidable(entry.second, entry.first);
  });
  return is_blocked(number, has_lasting_bound);
}

}  // namespace zef::sim
