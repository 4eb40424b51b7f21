#include "protocol/entering.h"

#include <algorithm>
#include <map>

#include "base/mutant.h"
#include "protocol/group.h"
#include "protocol/proof_reader.h"
#include "protocol/request_rules.h"
#include "protocol/verification.h"

namespace zef::protocol {
namespace {

// Verifies each distinct order once, however many standings name it. Orders with different sets of approvals of one request
// share the verifications of those that they have in common.
class AuthorisedOrders {
 public:
  explicit AuthorisedOrders(const NetworkId& network) : network_(network) {}
  bool contains(const RequestOrder& order) {
    if (order.approved && mutant("standing_approvals_unchecked")) return true;
    const auto [result, is_new] = results_.try_emplace(crypto::sha256(codec::encode(order)));
    if (!approvals_) approvals_.emplace(8 * group_size_max);
    if (is_new) result->second = is_authorised(network_, *approvals_, order);
    return result->second;
  }

 private:
  NetworkId network_;
  std::optional<crypto::RootCache> approvals_;  // most standings name no order
  std::map<Hash, bool> results_;
};

// Only the owner can make a request pending (S3: or its group).
bool is_owners(AuthorisedOrders& authorised, const RequestOrder& order, const Standing& standing, const Hash& head,
               const PublicKey& owner) {
  const Request& request = order.request;
  if (request.account != standing.account || request.sequence_number != standing.next) return false;
  if (request.previous != head || order.owner != owner) return false;
  if (order.proof || !check_shape(request)) return false;  // it would be stored and passed on
  return authorised.contains(order);
}

// E5: no honest member voted for any other request in this epoch. Funds are left out, as a validator that lags would drop a
// certified request.
bool could_get_votes(const Network& network, const Request& request, Epoch epoch) {
  return (request.epoch <= epoch && check_apart_from_funds(network, request)) || mutant("impossible_requests_bind");
}

// A request that standings name, and the weight of those that do.
struct Candidate {
  const RequestOrder* order = nullptr;
  unsigned __int128 alone = 0;
  unsigned __int128 in_pairs = 0;
};

Candidate& candidate_for(std::vector<Candidate>& candidates, const RequestOrder& order) {
  const auto found =
      std::ranges::find_if(candidates, [&](const Candidate& it) { return it.order->request == order.request; });
  return found != candidates.end() ? *found : candidates.emplace_back(Candidate{.order = &order});
}

}  // namespace

Hash ShownStanding::leaf(const NetworkId& network) const {
  const Standing& standing = signed_standing.standing;
  return lock ? signing_leaf(network, LockedStanding{standing, *lock}) : signing_leaf(network, standing);
}

// A proof would be stored and passed on, although a late LockInto needs none.
bool fits_standing(const Release& lock, const Standing& standing) {
  const Request& request = lock.request();
  return request.account == standing.account && request.sequence_number == standing.next &&
         request.previous == standing.head && request.epoch <= lock.rank().epoch &&
         lock.rank().epoch <= standing.epoch && !lock.order.order.proof && check_shape(request);
}

RuleResult<VerifiedStandings> VerifiedStandings::check(const Network& network, RootCaches& caches, const Uid& account,
                                                       const std::vector<SignedStanding>& standings) {
  std::vector<ShownStanding> shown;
  shown.reserve(standings.size());
  for (const SignedStanding& standing : standings) shown.push_back({standing, {}});
  return check(network, caches, account, shown, {});
}

RuleResult<VerifiedStandings> VerifiedStandings::check(const Network& network, RootCaches& caches, const Uid& account,
                                                       std::span<const ShownStanding> standings,
                                                       const codec::Rare<Release>& highest) {
  VerifiedStandings result;
  result.account_ = account;
  if (standings.empty()) return invalid("the list of standings is empty");
  result.epoch_ = standings.front().signed_standing.standing.epoch;
  const Network* old = network.find(result.epoch_);
  if (old == nullptr || network.newest().epoch <= result.epoch_) return refuse(WrongEpoch{network.newest().epoch});
  unsigned __int128 weight = 0;
  std::optional<ValidatorIndex> before;
  Hash leaf;
  result.all_.reserve(standings.size());
  for (const ShownStanding& shown : standings) {
    const SignedStanding& it = shown.signed_standing;
    if (it.standing.account != account || it.standing.epoch != result.epoch_)
      return invalid("the standings are for different accounts or epochs");
    const ValidatorInfo* validator = old->committee.find(it.validator);
    if (validator == nullptr || validator->weight == 0 || (before && it.validator <= *before))
      return invalid("the standings must be signed by committee members, in ascending order");
    before = it.validator;
    if (result.all_.empty() || it.standing != result.all_.back().standing || shown.lock != result.all_.back().lock)
      leaf = shown.leaf(old->id);
    if (!verify_leaf(old->id, caches.validators, validator->public_key, leaf, it.signature))
      return refuse(InvalidSignature{});
    weight += validator->weight;
    result.all_.push_back({it.standing, shown.lock, validator->weight});
  }
  if (weight < old->committee.quorum()) return invalid("the standings do not form a quorum");
  if (highest && (highest->order.order.proof || !verify_release(network, caches, *highest)))
    return invalid("the attached lock is not valid");
  result.attached_ = highest;
  return result;
}

RuleResult<const Release*> VerifiedStandings::lock(SequenceNumber next, const Hash& head,
                                                   const PublicKey& owner) const {
  std::optional<Rank> named;
  for (const One& one : all_) {
    // A member that has executed less names a lock for a number that is used, however high it ranks.
    if (!one.lock || (one.standing.next != next && !mutant("lagging_lock_counts"))) continue;
    const bool is_higher = !named || (one.lock->rank() > *named) != mutant("lowest_lock_inherited");
    if (is_higher) named = one.lock->rank();
  }
  if (!named) return nullptr;
  if (!attached_ || attached_->rank() < *named || attached_->order.order.owner != owner ||
      !fits_standing(*attached_, {.account = account_, .epoch = epoch_, .next = next, .head = head, .pending = {}}))
    return invalid("the highest lock that the standings name is not attached");
  return &*attached_;
}

SequenceNumber VerifiedStandings::highest() const {
  return std::ranges::max(all_, {}, [](const One& one) { return one.standing.next; }).standing.next;
}

bool VerifiedStandings::vouch_for(const Network& network, SequenceNumber next, const Hash& head) const {
  unsigned __int128 weight = 0;
  for (const One& one : all_)
    if (one.standing.next == next && one.standing.head == head) weight += one.weight;
  return weight > network.in(epoch_).committee.faulty_max();
}

std::vector<RequestOrder> VerifiedStandings::bound(const Network& network, SequenceNumber next, const Hash& head,
                                                   const PublicKey& owner) const {
  const Committee& committee = network.in(epoch_).committee;
  unsigned __int128 missing = committee.total_weight();
  unsigned __int128 naming_any = 0;
  std::vector<Candidate> candidates;
  AuthorisedOrders authorised(network.id);
  for (const One& one : all_) {
    missing -= one.weight;
    if (one.standing.next != next) continue;  // it has executed less: what it voted for is done
    std::vector<const RequestOrder*> orders;
    for (const RequestOrder& order : one.standing.pending)
      if (is_owners(authorised, order, one.standing, head, owner)) orders.push_back(&order);
    if (orders.size() == 2 && orders[0]->request != orders[1]->request) {
      naming_any += one.weight;  // never filtered: a pair also covers a certified request that it does not list
      for (const RequestOrder* order : orders)
        candidate_for(candidates, *order).in_pairs += could_get_votes(network, order->request, epoch_) ? one.weight : 0;
    } else if (!orders.empty() && could_get_votes(network, orders[0]->request, epoch_)) {
      candidate_for(candidates, *orders[0]).alone += one.weight;
    }
  }
  const auto may_be_certified = [&](unsigned __int128 weight) {
    return weight > 0 && weight + missing >= committee.quorum() - committee.faulty_max();
  };
  if (!may_be_certified(naming_any))
    std::erase_if(candidates,
                  [&](const Candidate& it) { return it.alone == 0 || !may_be_certified(it.alone + naming_any); });
  // Only certificates of the two that a pair lists are executed (E7), so it lists those with the most weight behind them.
  std::vector<RequestOrder> bound;
  while (bound.size() < 2 && !candidates.empty()) {
    const auto most = std::ranges::max_element(
        candidates, {}, [](const Candidate& it) { return std::pair(it.alone + it.in_pairs, it.alone); });
    bound.push_back(*most->order);
    candidates.erase(most);
  }
  return bound;
}

Epoch same_seats_since(const Network& network, Epoch epoch) {
  const auto is_same = [](const ValidatorInfo& one, const ValidatorInfo& other) {
    return one.public_key == other.public_key && one.weight == other.weight;
  };
  const auto& seats = network.in(epoch).committee.validators();
  std::uint64_t since = epoch.value();
  while (since > 0 && (std::ranges::equal(network.in(Epoch(since - 1)).committee.validators(), seats, is_same) ||
                       mutant("skips_new_seats")))
    --since;
  return Epoch(since);
}

std::vector<RequestOrder> intersect_bounds(std::span<const RequestOrder> first, std::span<const RequestOrder> second) {
  if (second.size() == 2) return {first.begin(), first.end()};
  if (first.size() == 2) return {second.begin(), second.end()};
  if (first.empty() || second.empty() || first[0].request != second[0].request) return {};
  return {first[0]};
}

}  // namespace zef::protocol
