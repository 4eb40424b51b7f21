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

void GroupJudge::approved(const PublicKey& member, const Group& group, const Request& request) {
  Approvers& approvers = numbers_[key_of_request(request)].requests[hash_of(rules_.id, request)];
  approvers.by_group[group_key(group)].insert(member);
  approvers.locks = std::holds_alternative<LockInto>(request.operation);
}

void GroupJudge::check_first_approval(const PublicKey& member, const Request& request) {
  const Number& number = numbers_[key_of_request(request)];
  const auto has_signed = [&](const Approvers& approvers) {
    const auto members = approvers.by_group.find(number.owner);
    return members != approvers.by_group.end() && members->second.contains(member);
  };
  if (const auto same = number.requests.find(hash_of(rules_.id, request));
      same != number.requests.end() && has_signed(same->second))
    return;
  if (std::ranges::any_of(number.requests, [&](const auto& other) { return has_signed(other.second); }))
    violation("S6", key_of_request(request), "an honest member approves a second request");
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
        number.requests, [&](const auto& one) { return one.second.locks && is_complete(number, one.second); });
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

// A bound names approved requests only, and allows each request that the Byzantine members could have certified.
void GroupJudge::bound(std::size_t validator, const RequestKey& key, Epoch epoch,
                       std::span<const RequestOrder> orders) {
  entered_.emplace(validator, key.account);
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
    const bool allowed = orders.size() == 2 || (orders.size() == 1 && hash_of(rules_.id, orders[0].request) == request);
    if (!allowed && weight + committee.faulty_max() >= committee.quorum())
      violation("S3", key,
                fmt::format("the bound of validator {} omits a group order that may be certified", validator));
  }
}

void GroupJudge::sent(std::size_t validator, const Sent& sent) {
  const auto call = [&] { return std::pair(sent.connection, to_bytes(sent.frame.first(net::request_id_bytes))); };
  if (sent.to_listener) {
    if (auto query = message_in<AskPending>(sent)) asked_.insert_or_assign(call(), std::move(*query));
  } else if (const auto voted = message_in<Voted>(sent)) {
    check_vote(validator, voted->vote);
  } else if (const auto pending = message_in<PendingOrder>(sent)) {
    const auto query = asked_.find(call());
    if (query != asked_.end()) return check_disclosure(validator, query->second, pending->order);
    violation("S4", key_of_request(pending->order.request), "an order is disclosed without AskPending");
  }
}

void GroupJudge::check_vote(std::size_t validator, const Vote& vote) {
  const Request* request = request_in(vote.value);
  if (request == nullptr) return;
  const RequestKey key = key_of_request(*request);
  const auto voter = [&](std::string_view what) { return fmt::format("validator {} votes {}", validator, what); };
  if (dormant_.contains(key.account)) violation("R3", key, voter("for a request that the owner did not sign"));
  const Group* group = group_at(key);
  if (group == nullptr) return;
  const bool has_repeated_key = std::set(group->keys.begin(), group->keys.end()).size() < group->keys.size();
  if (!is_approved(*request))
    violation(has_repeated_key ? "S1" : "S2", key, voter("for a request that too few members approved"));
  numbers_[key].votes[epoch_of(vote.value)].emplace(vote.validator, hash_of(rules_.id, *request));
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
  return number != nullptr &&
         std::ranges::count_if(number->requests, [&](const auto& one) { return is_complete(*number, one.second); }) > 1;
}

bool GroupJudge::has_open_vote(const RequestKey& key) const {
  const Number* number = find(key);
  return number != nullptr && number->votes.contains(rules_.newest().epoch);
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
bool GroupJudge::is_complete(const Number& number, const Approvers& approvers) const {
  const auto group = groups_.find(number.owner);
  const auto signers = approvers.by_group.find(number.owner);
  if (group == groups_.end() || signers == approvers.by_group.end()) return false;
  const auto is_member = [&](const PublicKey& key) { return std::ranges::count(group->second.keys, key) > 0; };
  return std::ranges::count_if(signers->second, is_member) >= group->second.threshold;
}

bool GroupJudge::is_approved(const Request& request) const {
  const Number* number = find(key_of_request(request));
  if (number == nullptr) return false;
  const auto approvers = number->requests.find(hash_of(rules_.id, request));
  return approvers != number->requests.end() && is_complete(*number, approvers->second);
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
