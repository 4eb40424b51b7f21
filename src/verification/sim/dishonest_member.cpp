#include "sim/dishonest_member.h"

#include <algorithm>

#include "client/account/order_file.h"
#include "sim/generator.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

namespace {

constexpr const char* forged_orders = "groups: refusals of forged orders";
constexpr int rivals_max = 2;  // for one sequence number; a threshold that approves without end can stall its account

Attempt attempt_at(const NetworkId& network, const Request& request, Round round) {
  return {round, hash_of(network, request), commitment_to(Secret{})};
}

Hash hash_to_approve(const NetworkId& network, const Request& request, std::optional<Round> round) {
  return round ? hash_of(network, attempt_at(network, request, *round)) : hash_of(network, request);
}

}  // namespace

DishonestMember::DishonestMember(World world, RoundArchive::Accomplices accomplices, SimRng rng)
    : world_(std::move(world)),
      rng_(rng),
      process_(world_.schedule.make_process()),
      client_(process_, world_.network, world_.validators),
      archive_(world_.committees.rules(), std::move(accomplices), rng_.fork()) {}
DishonestMember::~DishonestMember() { process_.kill(); }

Task<void> DishonestMember::live() {
  while (true) {
    co_await sleep_for(process_, rng_.between(milliseconds(1), milliseconds(300)));
    act();
    if (rng_.chance(500'000)) scope_.spawn(collect_standings(rng_.one_of(world_.accounts)));
  }
}

void DishonestMember::act() {
  const std::uint64_t choice = rng_.pick(100);
  if (choice < 5) return use_repeated_key();
  if (choice < 10) return replay_as_owner();
  const Request request = theft_from(rng_.one_of(world_.accounts));
  const Group* group = world_.judge.group_at({request.account, request.sequence_number});
  if (group == nullptr) return;
  if (choice < 30) return pry(*group, request);
  if (choice < 42) return propose_rival(*group, request);
  if (choice < 55) return scope_.spawn(relay_pending(*group, request));
  if (choice >= 68) return send_forged(*group, request);
  if (auto replay = archive_.some_replay(request.account)) scope_.spawn(spoil(std::move(*replay)));
}

void DishonestMember::send_forged(const Group& group, const Request& request) {
  if (rng_.chance(500'000)) return send(SubmitOrder{order_with(request, forge(group, request, {}))}, forged_orders);
  const Round round(static_cast<std::uint32_t>(rng_.pick(3)));
  send(SubmitAttempt{{order_with(request, forge(group, request, round)), attempt_at(network(), request, round)}, {}},
       forged_orders);
}

void DishonestMember::receive(const client::ApprovedAttempt& file) {
  archive_.add(file.order);
  archive_.add(file.secret);
  if (rng_.chance(500'000)) scope_.spawn(spoil(SubmitAttempt{file.order, {}}));
}

Task<void> DishonestMember::spoil(Query query) {
  world_.journal.count("groups: rounds attacked");
  (void)co_await pursue(client_, archive_, world_.committees, std::move(query), 300'000, rng_.fork());
}

RequestOrder DishonestMember::invent_order(const Standing& standing) {
  const Request request{standing.epoch, standing.account, standing.next, standing.head, Skip{}};
  const Group* owner = world_.judge.group_at({standing.account, standing.next});
  const Group group = owner != nullptr ? *owner : world_.members.some_group(rng_);
  return {request, group_key(group), zero_signature(), {}, forge(group, request, {})};
}

Request DishonestMember::theft_from(const Uid& account) {
  const GroupJudge::Position& position = world_.judge.position(account);
  return {world_.committees.rules().newest().epoch, account, position.next, position.head,
          Transfer{{Payment{Account{world_.malformed}, Amount(rng_.between(10, 500)), {}}}}};
}

Approvals DishonestMember::tricked(const NetworkId& network, const Group& group, const Request& request,
                                   OptionalRound round) const {
  Approvals approved{.group = group, .approvals = {}};
  for (std::size_t member = 0; member <= Members::dishonest && approved.approvals.size() < group.threshold; ++member)
    if (const auto approval =
            approve(network, group, hash_to_approve(network, request, round), world_.members.key(member)))
      approved.approvals.push_back(*approval);
  std::ranges::sort(approved.approvals, {}, &MemberApproval::member);
  return approved;
}

// If it is no member, it claims to be the first.
Approvals DishonestMember::own_approvals(const Group& group, const Request& request, std::size_t copies,
                                         OptionalRound round) {
  const crypto::SigningKey& key = world_.members.key(Members::dishonest);
  world_.judge.approved(key.public_key(), group, request,
                        round ? std::optional(attempt_at(network(), request, *round)) : std::nullopt);
  const GroupApproval approval{group_key(group), hash_to_approve(network(), request, round)};
  Approvals approved{.group = group, .approvals = {}};
  approved.approvals.assign(
      copies, {member_index(group, key.public_key()).value_or(0), sign_value(network(), key, approval).signature});
  return approved;
}

Approvals DishonestMember::forge(const Group& group, const Request& request, OptionalRound round) {
  Request other_request = request;
  NetworkId other_network = network();
  Group other_group = group;
  switch (rng_.pick(8)) {
    case 0: return own_approvals(group, request, 1, round);
    case 1: return own_approvals(group, request, group.threshold, round);
    case 2:  // it presents a weaker group, and signs for that group or for the owner
      other_group.threshold = 1;
      return {other_group, own_approvals(rng_.chance(500'000) ? group : other_group, request, 1, round).approvals};
    case 3:  // as the group that owned the account before
      other_group = world_.members.some_group(rng_);
      if (other_group != group) return tricked(network(), other_group, request, round);
      [[fallthrough]];
    case 4: ++other_group.salt; break;
    case 5: other_request.sequence_number = SequenceNumber(request.sequence_number.value() ^ 1); break;
    case 6:  // these approvals are genuine, so their request must be one that can never get votes
      other_request.operation = Transfer{{Payment{Burn{}, Amount(0), {}}}};
      break;
    default: ++other_network.bytes[0]; break;
  }
  return {group, tricked(other_network, other_group, other_request, round).approvals};
}

RequestOrder DishonestMember::order_with(const Request& request, Approvals approved) const {
  return {request, world_.judge.position(request.account).owner, zero_signature(), {}, std::move(approved)};
}

// S1: one key approves as two members.
void DishonestMember::use_repeated_key() {
  const Request request = theft_from(world_.malformed);
  Approvals approved =
      own_approvals(*world_.judge.group_at({request.account, request.sequence_number}), request, 2, {});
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

// S4 gives a member every lock, and every fast order that has a vote.
Task<void> DishonestMember::relay_pending(Group group, Request request) {
  const auto query =
      ask_pending(network(), group, {request.account, request.sequence_number}, world_.members.key(Members::dishonest));
  if (!query) co_return;
  const auto answers = co_await client_.ask(*query, world_.committees.recent());
  (void)archive_.learn(answers);
  for (const auto& [validator, answer] : answers)
    if (const auto* pending = std::get_if<PendingOrder>(&answer))
      co_return send(SubmitOrder{pending->order}, "groups: refusals of relayed orders", 500'000);
}

// Honest members approve its order file, whose round competes with that of their own.
void DishonestMember::propose_rival(const Group& group, const Request& request) {
  if (!member_index(group, world_.members.key(Members::dishonest).public_key()) ||
      ++rivals_[{request.account, request.sequence_number}] > rivals_max)
    return;
  std::vector<std::size_t> asked = world_.members.honest_in(group, rng_);
  asked.resize(group.threshold - 1);
  asked.push_back(Members::dishonest);
  const client::DraftRound draft = client::draft_round(process_.wall_now(), rng_);
  const Attempt attempt{draft.round, hash_of(network(), request), commitment_to(draft.secret)};
  world_.journal.event("a rival for number {} of account {} is approved", request.sequence_number.value(),
                       request.account.text());
  receive({{world_.members.approve(world_.judge, network(), asked, group, request, attempt), attempt}, draft.secret});
}

// S3: it races the members and the sweep into a new epoch.
Task<void> DishonestMember::collect_standings(Uid account) {
  const Epoch newest = world_.committees.rules().newest().epoch;
  if (newest == first_epoch) co_return;
  const Epoch left(newest.value() - 1);
  const auto answers = co_await client_.ask(AskStanding{account, left, {}}, world_.committees.members(left));
  (void)archive_.learn(answers);
  std::vector<SignedStanding> standings;
  for (const auto& [validator, answer] : answers)
    if (const auto* reported = std::get_if<SignedStanding>(&answer)) standings.push_back(*reported);
  show_fewest(account, left, std::move(standings));
  if (const auto shown = some_standings(world_.committees.rules(), left, answers, rng_);
      shown && std::holds_alternative<ShowLockedStandings>(*shown))
    send(*shown, "groups: refusals of standings", 500'000);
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
  std::vector<std::size_t> validators = world_.committees.recent();
  std::erase_if(validators, [&](std::size_t) { return !rng_.chance(chance); });
  scope_.spawn(count_refusals(query, refusals, std::move(validators)));
}

Task<void> DishonestMember::count_refusals(Query query, const char* name, std::vector<std::size_t> validators) {
  for (const auto& [validator, answer] : co_await client_.ask(std::move(query), std::move(validators)))
    if (std::holds_alternative<Refused>(answer)) world_.journal.count(name);
}

}  // namespace zef::sim
