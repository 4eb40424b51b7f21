#include "sim/round_archive.h"

#include <algorithm>

#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

namespace {

constexpr std::size_t latest_attempts_max = 6;  // of each account

const Release* lock_in(const Answer& answer) {
  if (const auto* standing = std::get_if<StandingWithLock>(&answer)) return &standing->lock;
  if (const auto* pending = std::get_if<PendingLock>(&answer)) return &pending->lock;
  const auto* refused = std::get_if<Refused>(&answer);
  const auto* contended = refused != nullptr ? std::get_if<Contended>(&refused->why) : nullptr;
  return contended != nullptr && contended->lock ? &*contended->lock : nullptr;
}

}  // namespace

void RoundArchive::add(const RoundOrder& order) {
  const auto [known, is_new] = orders_.try_emplace(codec::encode(order.attempt), order);
  if (!is_new) return;
  auto& latest = latest_[order.order.request.account];
  std::erase_if(latest, [&](const RoundOrder* it) {
    return it->order.request.sequence_number < order.order.request.sequence_number;
  });
  if (latest.size() == latest_attempts_max) latest.pop_front();
  latest.push_back(&known->second);
}

void RoundArchive::add(const Release& release) {
  add(release.order);
  add(release.secret);
  add(release.certificate);
}

void RoundArchive::add(const RoundCertificate& certificate) {
  auto& known = certificates_[certificate.vote.attempt.request];
  if (std::ranges::count(known, certificate.vote, &RoundCertificate::vote) == 0) known.push_back(certificate);
}

bool RoundArchive::is_valid(const SignedRoundVote& vote) {
  const protocol::Network* network = rules_.find(vote.vote.epoch);
  const ValidatorInfo* member = network != nullptr ? network->committee.find(vote.validator) : nullptr;
  return member != nullptr && member->weight > 0 &&
         verify_signed(rules_, caches_.validators, member->public_key, vote.vote, vote.signature);
}

template <class Voted>
std::optional<decltype(Certificate::votes)> RoundArchive::quorum_for(const Voted& voted, Epoch epoch) {
  const Committee& committee = rules_.in(epoch).committee;
  Signatures signatures = votes_[signed_message(rules_.id, voted)];
  for (const auto& [seat, key] : accomplices_)
    if (const ValidatorInfo* member = committee.find(seat);
        member != nullptr && member->weight > 0 && member->public_key == key->public_key())
      signatures.try_emplace(seat, sign_value(rules_.id, *key, voted));
  unsigned __int128 weight = 0;
  for (const auto& [seat, signature] : signatures) weight += committee.find(seat)->weight;
  if (weight < committee.quorum()) return std::nullopt;
  return decltype(Certificate::votes)(signatures.begin(), signatures.end());
}

std::vector<Query> RoundArchive::learn(const HostileClient::Answers& answers) {
  std::vector<RoundVote> round_votes;
  std::vector<Value> values;
  for (const auto& [validator, answer] : answers) {
    if (const Release* lock = lock_in(answer); lock != nullptr && verify_release(rules_, caches_, *lock)) add(*lock);
    if (const auto* vote = std::get_if<SignedRoundVote>(&answer); vote != nullptr && is_valid(*vote)) {
      votes_[signed_message(rules_.id, vote->vote)].emplace(vote->validator, vote->signature);
      if (std::ranges::count(round_votes, vote->vote) == 0) round_votes.push_back(vote->vote);
    }
    if (const auto* voted = std::get_if<Voted>(&answer); voted && verify_vote(rules_, caches_, voted->vote)) {
      votes_[signed_message(rules_.id, voted->vote.value)].emplace(voted->vote.validator, voted->vote.signature);
      if (std::ranges::count(values, voted->vote.value) == 0) values.push_back(voted->vote.value);
    }
  }
  std::vector<Query> possible;
  for (const RoundVote& vote : round_votes) {
    const auto order = orders_.find(codec::encode(vote.attempt));
    auto votes = quorum_for(vote, vote.epoch);
    if (!votes || order == orders_.end()) continue;
    const RoundCertificate certificate{vote, std::move(*votes)};
    add(certificate);
    possible.emplace_back(SubmitRelease{release_of(order->second, certificate)});
  }
  for (const Value& value : values) {
    const Request* request = request_in(value);
    if (auto votes = quorum_for(value, epoch_of(value)); votes && request && !std::holds_alternative<Lock>(value.kind))
      possible.emplace_back(SubmitProof{{request->account, {}, {value, std::move(*votes)}, {}}});
  }
  return possible;
}

Release RoundArchive::release_of(const RoundOrder& order, const RoundCertificate& certificate) const {
  const auto secret = secrets_.find(order.attempt.commitment);
  return {order, secret != secrets_.end() ? secret->second : Secret{}, certificate};
}

SubmitAttempt RoundArchive::attempt_with(const RoundOrder& order) {
  const auto& latest = latest_[order.order.request.account];
  const RoundOrder& certified = !latest.empty() && rng_.chance(100'000) ? *latest[rng_.pick(latest.size())] : order;
  const auto& known = certificates_[certified.attempt.request];
  if (known.empty() || rng_.chance(150'000)) return {order, {}};
  return {order, rng_.chance(600'000) ? known.back() : rng_.one_of(known)};
}

std::optional<Query> RoundArchive::some_replay(const Uid& account) {
  const auto& latest = latest_[account];
  if (latest.empty()) return std::nullopt;
  const RoundOrder& order = *latest[rng_.pick(latest.size())];
  std::vector<RoundCertificate> fitting = certificates_[order.attempt.request];
  if (rng_.chance(900'000)) std::erase_if(fitting, [&](const auto& it) { return it.vote.attempt != order.attempt; });
  if (fitting.empty() || rng_.chance(400'000)) return attempt_with(order);
  return SubmitRelease{release_of(order, rng_.one_of(fitting))};
}

Task<std::optional<Proof>> pursue(HostileClient& client, RoundArchive& archive, const Committees& committees,
                                  Query query, std::uint64_t omitted, SimRng rng) {
  constexpr int steps = 4;  // an attempt, two releases and a proof
  std::optional<Proof> proof;
  for (int step = 0; step < steps && !proof; ++step) {
    if (const auto* submit = std::get_if<SubmitProof>(&query)) proof = submit->proof;
    std::vector<std::size_t> validators = committees.recent();
    std::erase_if(validators, [&](std::size_t) { return rng.chance(omitted); });
    const std::vector<Query> possible = archive.learn(co_await client.ask(std::move(query), std::move(validators)));
    if (possible.empty() || rng.chance(omitted)) break;
    query = rng.one_of(possible);
  }
  co_return proof;
}

std::optional<Query> some_standings(const protocol::Network& rules, Epoch epoch, const HostileClient::Answers& answers,
                                    SimRng& rng) {
  struct Reported {
    ShownStanding shown;
    const Release* lock = nullptr;
    [[nodiscard]] auto progress() const { return std::pair(shown.signed_standing.standing.next, lock->rank()); }
  };
  const protocol::Network* left = rules.find(epoch);
  std::map<ValidatorIndex, Reported> standings;
  for (const auto& [validator, answer] : answers) {
    if (const auto* plain = std::get_if<SignedStanding>(&answer))
      standings.emplace(plain->validator, Reported{{*plain, {}}});
    if (const auto* locked = std::get_if<StandingWithLock>(&answer))
      standings.emplace(locked->signed_standing.validator, Reported{locked->shown(), &locked->lock});
  }
  if (left == nullptr) return std::nullopt;
  std::erase_if(standings, [&](const auto& it) {
    const ValidatorInfo* member = left->committee.find(it.first);
    return member == nullptr || member->weight == 0 || it.second.shown.signed_standing.standing.epoch != epoch;
  });
  if (standings.empty()) return std::nullopt;
  const Uid& account = standings.begin()->second.shown.signed_standing.standing.account;
  ShowStandings plain{.account = account, .standings = {}};
  ShowLockedStandings shown{.account = account, .standings = {}, .highest = {}};
  std::vector<Reported> locked;
  for (const auto& [index, one] : some_signers(standings, left->committee, rng)) {
    plain.standings.push_back(one.shown.signed_standing);
    shown.standings.push_back(one.shown);
    if (one.lock != nullptr) locked.push_back(one);
  }
  if (locked.empty() || rng.chance(50'000)) return plain;
  if (rng.chance(700'000))
    shown.highest = *std::ranges::max(locked, {}, &Reported::progress).lock;
  else if (rng.chance(700'000))
    shown.highest = *rng.one_of(locked).lock;
  return shown;
}

}  // namespace zef::sim
