#include "sim/group_judge.h"

#include <algorithm>

#include "net/rpc.h"
#include "protocol/group.h"
#include "protocol/verification.h"
#include "protocol/votes.h"
#include "sim/frames.h"

namespace zef::sim {

using namespace protocol;

namespace {

RequestKey key_of_request(const Request& request) { return {request.account, request.sequence_number}; }

}  // namespace

GroupJudge::GroupJudge(const Genesis& genesis, const protocol::Network& rules, Journal& journal)
    : rules_(rules), journal_(journal) {
  for (std::size_t i = 0; i < genesis.accounts.size(); ++i)
    move_to(Uid::genesis(i), {SequenceNumber(0), *Hash::from(rules.id.view()), genesis.accounts[i].owner});
}

void GroupJudge::add_group(const Group& group) { groups_.emplace(group_key(group), group); }

void GroupJudge::approved(const PublicKey& member, const Group& group, const Request& request,
                          const std::optional<Attempt>& attempt) {
  Approvers& approvers = numbers_[key_of_request(request)].requests[hash_of(rules_.id, request)];
  approvers.members[{group_key(group), attempt ? hash_of(rules_.id, *attempt) : hash_of(rules_.id, request)}].insert(
      member);
  approvers.locks = std::holds_alternative<LockInto>(request.operation);
}

// An instance decides which request is executed in the place of an approved lock.
void GroupJudge::executed(const Request& request) {
  const RequestKey key = key_of_request(request);
  const auto known = positions_.find(request.account);
  if (known == positions_.end() || known->second.next != key.at) return;  // another validator was first
  if (group_at(key) != nullptr) {
    journal_.count("groups: orders executed");
    const Number& number = *find(key);
    const bool locked = std::ranges::any_of(
        number.requests, [&](const auto& one) { return one.second.locks && complete_orders(number, one.second) > 0; });
    if (locked) journal_.count("groups: locks settled");
    if (is_contested(key)) journal_.count("groups: races of two approved requests");
    if (!locked && !is_approved(request)) violation("S2", key, "a request is executed without enough approvals");
  }
  const Hash hash = hash_of(rules_.id, request);
  const auto* change = std::get_if<ChangeOwner>(&request.operation);
  move_to(request.account,
          {SequenceNumber(key.at.value() + 1), hash, change != nullptr ? change->new_owner : known->second.owner});
  if (const auto* open = std::get_if<OpenAccount>(&request.operation))
    move_to(open->new_id, {SequenceNumber(0), hash, open->new_owner});
}

// A bound names approved requests only. It or the inherited lock keeps each request that the Byzantine members could have certified.
void GroupJudge::entered(std::size_t validator, const EpochEntry& entry) {
  const auto& [key, epoch, orders, first_lock, lock] = entry;
  if (group_at(key) == nullptr) return;
  for (const RequestOrder& order : orders)
    if (!is_approved(order.request))
      violation("S3", key, fmt::format("validator {} is bound to a request without enough approvals", validator));
  const Epoch left(epoch.value() - 1);
  const auto votes = find(key)->votes.find(left);
  if (votes == find(key)->votes.end()) return;
  journal_.count("groups: entries with an open vote");
  const Committee& committee = rules_.in(left).committee;
  std::map<Hash, unsigned __int128> weights;
  for (const auto& [voter, request] : votes->second) weights[request] += committee.find(voter)->weight;
  for (const auto& [request, weight] : weights) {
    const bool allowed = orders.size() == 2 ||
                         (orders.size() == 1 && hash_of(rules_.id, orders[0].request) == request) ||
                         (lock && lock->attempt.request == request);
    if (!allowed && weight + committee.faulty_max() >= committee.quorum())
      violation("S3", key,
                fmt::format("the bound of validator {} omits a group order that may be certified", validator));
  }
}

void GroupJudge::sent(std::size_t validator, const Sent& sent) {
  const auto call = [&] { return std::pair(sent.connection, to_bytes(sent.frame.first(net::request_id_bytes))); };
  if (sent.to_listener) {
    if (auto query = message_in<AskPending>(sent)) asked_.insert_or_assign(call(), std::move(*query));
    if (const auto attempt = message_in<SubmitAttempt>(sent))
      attempted_.emplace(hash_of(rules_.id, attempt->order.order.request), attempt->order.order.request);
  } else if (const auto prepared = message_in<SignedRoundVote>(sent)) {
    if (const auto request = attempted_.find(prepared->vote.attempt.request); request != attempted_.end())
      check_approvals(validator, request->second);
  } else if (const auto voted = message_in<Voted>(sent)) {
    check_vote(validator, voted->vote);
  } else {
    const auto pending = message_in<PendingOrder>(sent);
    const auto locked = message_in<PendingLock>(sent);
    if (!pending && !locked) return;
    const RequestOrder& order = pending ? pending->order : locked->lock.order.order;
    const auto query = asked_.find(call());
    if (query != asked_.end()) return check_disclosure(validator, query->second, order);
    violation("S4", key_of_request(order.request), "an order is disclosed without AskPending");
  }
}

void GroupJudge::check_vote(std::size_t validator, const Vote& vote) {
  const Request* request = request_in(vote.value);
  if (request == nullptr) return;
  check_approvals(validator, *request);
  if (const RequestKey key = key_of_request(*request); group_at(key) != nullptr)
    numbers_[key].votes[epoch_of(vote.value)].insert_or_assign(vote.validator, hash_of(rules_.id, *request));
}

void GroupJudge::check_approvals(std::size_t validator, const Request& request) {
  const RequestKey key = key_of_request(request);
  const auto voter = [&](std::string_view what) { return fmt::format("validator {} votes {}", validator, what); };
  if (dormant_.contains(key.account)) violation("R3", key, voter("for a request that the owner did not sign"));
  const Group* group = group_at(key);
  if (group == nullptr) return;
  const bool has_repeated_key = std::set(group->keys.begin(), group->keys.end()).size() < group->keys.size();
  if (!is_approved(request))
    violation(has_repeated_key ? "S1" : "S2", key, voter("for a request that too few members approved"));
}

void GroupJudge::check_disclosure(std::size_t validator, const AskPending& query, const RequestOrder& order) {
  const RequestKey key = key_of_request(order.request);
  const Group* group = group_at(key);
  crypto::RootCache cache(1);
  const BatchSignature signature{.signature = query.signature, .index = 0, .size = 1, .path = {}};
  const auto keys = group != nullptr ? std::span<const PublicKey>(group->keys) : std::span(&order.owner, 1);
  if (query.member >= keys.size() ||
      !verify_signed(rules_, cache, keys[query.member], Asking{key.account, key.at}, signature))
    return violation("S4", key, fmt::format("validator {} discloses an order that no member asked for", validator));
  numbers_[key].disclosed = true;
}

const Group* GroupJudge::group_at(const RequestKey& key) const {
  const Number* number = find(key);
  const auto group = number != nullptr ? groups_.find(number->owner) : groups_.end();
  return group == groups_.end() ? nullptr : &group->second;
}

bool GroupJudge::is_contested(const RequestKey& key) const {
  const Number* number = find(key);
  return number != nullptr && std::ranges::count_if(number->requests, [&](const auto& one) {
                                return complete_orders(*number, one.second) > 0;
                              }) > 1;
}

bool GroupJudge::has_unrivalled_votes(const RequestKey& key) const {
  const protocol::Network& newest = rules_.newest();
  const Number* number = find(key);
  if (number == nullptr || !number->votes.contains(newest.epoch)) return false;
  std::size_t orders = 0;
  for (const auto& [hash, approvers] : number->requests) orders += complete_orders(*number, approvers);
  unsigned __int128 weight = 0;
  for (const auto& [voter, request] : number->votes.at(newest.epoch)) weight += newest.committee.find(voter)->weight;
  return orders == 1 && weight > newest.committee.faulty_max();
}

bool GroupJudge::was_disclosed(const RequestKey& key) const {
  const Number* number = find(key);
  return number != nullptr && number->disclosed;
}

const GroupJudge::Number* GroupJudge::find(const RequestKey& key) const {
  const auto found = numbers_.find(key);
  return found == numbers_.end() ? nullptr : &found->second;
}

// Each key counts once, and only if it belongs to the group that owns the account.
std::size_t GroupJudge::complete_orders(const Number& number, const Approvers& approvers) const {
  const auto group = groups_.find(number.owner);
  if (group == groups_.end()) return 0;
  const auto is_member = [&](const PublicKey& key) { return std::ranges::count(group->second.keys, key) > 0; };
  return static_cast<std::size_t>(std::ranges::count_if(approvers.members, [&](const auto& entry) {
    return entry.first.first == number.owner &&
           std::ranges::count_if(entry.second, is_member) >= group->second.threshold;
  }));
}

bool GroupJudge::is_approved(const Request& request) const {
  const Number* number = find(key_of_request(request));
  if (number == nullptr) return false;
  const auto approvers = number->requests.find(hash_of(rules_.id, request));
  return approvers != number->requests.end() && complete_orders(*number, approvers->second) > 0;
}

void GroupJudge::move_to(const Uid& account, const Position& position) {
  numbers_[{account, position.next}].owner = position.owner;
  positions_.insert_or_assign(account, position);
}

void GroupJudge::violation(std::string rule, const RequestKey& key, std::string_view what) {
  journal_.violation(std::move(rule), "account " + key.account.text(),
                     fmt::format("number {} of account {}: {}", key.at.value(), key.account.text(), what));
}

}  // namespace zef::sim
