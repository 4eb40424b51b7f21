#include "sim/dishonest_member.h"

#include <algorithm>

#include "sim/generator.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

namespace {

constexpr const char* forged_orders = "groups: refusals of forged orders";

}  // namespace

DishonestMember::DishonestMember(World world, SimRng rng)
    : world_(std::move(world)),
      rng_(rng),
      process_(world_.schedule.make_process()),
      transport_(world_.network.transport(process_, world_.network.new_hostile_site())) {
  for (const net::Address& address : world_.validators)
    validators_.push_back(std::make_unique<net::RpcClient>(process_, *transport_, address));
}
DishonestMember::~DishonestMember() { process_.kill(); }

Task<void> DishonestMember::live() {
  while (true) {
    co_await sleep_for(process_, rng_.between(milliseconds(1), milliseconds(300)));
    act();
    if (rng_.chance(500'000)) collect_standings(rng_.one_of(world_.accounts));
  }
}

void DishonestMember::act() {
  const std::uint64_t choice = rng_.pick(100);
  if (choice < 5) return use_repeated_key();
  if (choice < 10) return replay_as_owner();
  const Request request = theft_from(rng_.one_of(world_.accounts));
  const Group* group = world_.judge.group_at({request.account, request.sequence_number});
  if (group == nullptr) return;
  if (choice < 35) return pry(*group, request);
  if (choice < 42) return propose_rival(*group, request);
  if (choice < 55) return relay_pending(*group, request);
  send(SubmitOrder{order_with(request, forge(*group, request))}, forged_orders);
}

RequestOrder DishonestMember::invent_order(const Standing& standing) {
  const Request request{standing.epoch, standing.account, standing.next, standing.head, Skip{}};
  const Group* owner = world_.judge.group_at({standing.account, standing.next});
  const Group group = owner != nullptr ? *owner : world_.members.some_group(rng_);
  return {request, group_key(group), zero_signature(), {}, forge(group, request)};
}

Request DishonestMember::theft_from(const Uid& account) {
  const GroupJudge::Position& position = world_.judge.position(account);
  return {world_.committees.rules().newest().epoch, account, position.next, position.head,
          Transfer{{Payment{Account{world_.malformed}, Amount(rng_.between(10, 500)), {}}}}};
}

Approvals DishonestMember::tricked(const NetworkId& network, const Group& group, const Request& request) const {
  Approvals approved{.group = group, .approvals = {}};
  for (std::size_t member = 0; member <= Members::dishonest && approved.approvals.size() < group.threshold; ++member)
    if (const auto approval = approve(network, group, hash_of(network, request), world_.members.key(member)))
      approved.approvals.push_back(*approval);
  std::ranges::sort(approved.approvals, {}, &MemberApproval::member);
  return approved;
}

// If it is no member, it claims to be the first.
Approvals DishonestMember::own_approvals(const Group& group, const Request& request, std::size_t copies) {
  const crypto::SigningKey& key = world_.members.key(Members::dishonest);
  world_.judge.approved(key.public_key(), group, request);
  const GroupApproval approval{group_key(group), hash_of(network(), request)};
  Approvals approved{.group = group, .approvals = {}};
  approved.approvals.assign(
      copies, {member_index(group, key.public_key()).value_or(0), sign_value(network(), key, approval).signature});
  return approved;
}

Approvals DishonestMember::forge(const Group& group, const Request& request) {
  Request other_request = request;
  NetworkId other_network = network();
  Group other_group = group;
  switch (rng_.pick(8)) {
    case 0: return own_approvals(group, request, 1);
    case 1: return own_approvals(group, request, group.threshold);
    case 2:  // it presents a weaker group, and signs for that group or for the owner
      other_group.threshold = 1;
      return {other_group, own_approvals(rng_.chance(500'000) ? group : other_group, request, 1).approvals};
    case 3:  // as the group that owned the account before
      other_group = world_.members.some_group(rng_);
      if (other_group != group) return tricked(network(), other_group, request);
      [[fallthrough]];
    case 4: ++other_group.salt; break;
    case 5: other_request.sequence_number = SequenceNumber(request.sequence_number.value() ^ 1); break;
    case 6:  // these approvals are genuine, so their request must be one that can never get votes
      other_request.operation = Transfer{{Payment{Burn{}, Amount(0), {}}}};
      break;
    default: ++other_network.bytes[0]; break;
  }
  return {group, tricked(other_network, other_group, other_request).approvals};
}

RequestOrder DishonestMember::order_with(const Request& request, Approvals approved) const {
  return {request, world_.judge.position(request.account).owner, zero_signature(), {}, std::move(approved)};
}

// S1: one key approves as two members.
void DishonestMember::use_repeated_key() {
  const Request request = theft_from(world_.malformed);
  Approvals approved = own_approvals(*world_.judge.group_at({request.account, request.sequence_number}), request, 2);
  ++approved.approvals.back().member;
  send(SubmitOrder{order_with(request, std::move(approved))}, forged_orders);
}

// An order file names an honest member's personal account, and the member's approval becomes the owner's signature.
void DishonestMember::replay_as_owner() {
  const Request request = theft_from(world_.dormant);
  const crypto::SigningKey& victim = world_.members.key(0);
  const GroupApproval approval{
      rng_.chance(500'000) ? victim.public_key() : world_.judge.position(world_.malformed).owner,
      hash_of(network(), request)};
  send(SubmitOrder{{request, victim.public_key(), sign_value(network(), victim, approval), {}}}, forged_orders);
}

// S4: it asks in an honest member's name, with its own signature, or with one that the member gave for another number.
void DishonestMember::pry(const Group& group, const Request& request) {
  const Asking asking{request.account, request.sequence_number};
  const Asking other{request.account, SequenceNumber(request.sequence_number.value() ^ 1)};
  const crypto::SigningKey& honest = world_.members.key(world_.members.honest_in(group, rng_).front());
  const BatchSignature signature = rng_.chance(500'000)
                                       ? sign_value(network(), world_.members.key(Members::dishonest), asking)
                                       : sign_value(network(), honest, other);
  send(AskPending{asking, *member_index(group, honest.public_key()), signature.signature},
       "groups: refusals of forged AskPending");
}

// S4 gives a member every order that has a vote.
void DishonestMember::relay_pending(const Group& group, const Request& request) {
  const auto query =
      ask_pending(network(), group, {request.account, request.sequence_number}, world_.members.key(Members::dishonest));
  if (!query) return;
  validators_[rng_.one_of(world_.committees.recent())]->call(
      codec::encode(Query(*query)), milliseconds(300), [this](const Result<Bytes>& response) {
        const auto answer = codec::decode<Answer>(response.value_or(Bytes()));
        if (const auto* pending = answer ? std::get_if<PendingOrder>(&*answer) : nullptr)
          send(SubmitOrder{pending->order}, "groups: refusals of relayed orders", 500'000);
      });
}

// S6: honest members approve it if it is their first request for this number. Some validators get the order.
void DishonestMember::propose_rival(const Group& group, const Request& request) {
  if (!member_index(group, world_.members.key(Members::dishonest).public_key())) return;
  std::vector<std::size_t> asked = world_.members.honest_in(group, rng_);
  asked.resize(group.threshold - 1);
  asked.push_back(Members::dishonest);
  std::vector<MemberApproval> approvals;
  for (const std::size_t member : asked)
    if (const auto approval = world_.members.approve(world_.judge, network(), member, group, request, false))
      approvals.push_back(*approval);
  world_.journal.event("a rival for number {} of account {} has {} approvals", request.sequence_number.value(),
                       request.account.text(), approvals.size());
  world_.journal.count("groups: second approvals refused", asked.size() - approvals.size());
  if (auto order = group_order(network(), request, group, std::move(approvals)))
    send(SubmitOrder{std::move(*order)}, "groups: refusals of rival orders", rng_.between(0, 1'000'000));
}

// S3: it races the members and the sweep into a new epoch.
void DishonestMember::collect_standings(const Uid& account) {
  const Epoch newest = world_.committees.rules().newest().epoch;
  if (newest == first_epoch) return;
  const Epoch left(newest.value() - 1);
  const std::vector<std::size_t> members = world_.committees.members(left);
  const auto standings = std::make_shared<std::vector<SignedStanding>>();
  const auto due = std::make_shared<std::size_t>(members.size());
  const Bytes query = codec::encode(Query(AskStanding{account, left, {}}));
  for (const std::size_t validator : members)
    validators_[validator]->call(query, milliseconds(300), [=, this](const Result<Bytes>& response) {
      const auto answer = response ? codec::decode<Answer>(*response) : std::unexpected(codec::DecodeError::truncated);
      if (const auto* reported = answer ? std::get_if<SignedStanding>(&*answer) : nullptr)
        standings->push_back(*reported);
      if (--*due == 0) show_fewest(account, left, std::move(*standings));
    });
}

// A bare quorum, with those that name group orders first: missing members count for whatever one standing names.
void DishonestMember::show_fewest(const Uid& account, Epoch left, std::vector<SignedStanding> standings) {
  std::ranges::sort(standings, {}, [](const auto& it) { return std::pair(!has_approvals(it.standing), it.validator); });
  if (standings.empty() || !has_approvals(standings.front().standing)) return;
  const Committee& committee = world_.committees.rules().in(left).committee;
  ShowStandings shown{.account = account, .standings = {}};
  unsigned __int128 weight = 0;
  for (SignedStanding& standing : standings) {
    const ValidatorInfo* member = committee.find(standing.validator);
    if (member == nullptr || weight >= committee.quorum()) continue;
    weight += member->weight;
    shown.standings.push_back(std::move(standing));
  }
  if (weight < committee.quorum()) return;
  std::ranges::sort(shown.standings, {}, &SignedStanding::validator);
  world_.journal.count("groups: bare quorums of standings shown");
  send(std::move(shown), "groups: refusals of standings");
}

void DishonestMember::send(const Query& query, const char* refusals, std::uint64_t chance) {
  const Bytes bytes = codec::encode(query);
  for (const std::size_t validator : world_.committees.recent())
    if (rng_.chance(chance))
      validators_[validator]->call(bytes, std::chrono::seconds(1), [this, refusals](const Result<Bytes>& response) {
        const auto answer =
            response ? codec::decode<Answer>(*response) : std::unexpected(codec::DecodeError::truncated);
        if (answer && std::holds_alternative<Refused>(*answer)) world_.journal.count(refusals);
      });
}

}  // namespace zef::sim
