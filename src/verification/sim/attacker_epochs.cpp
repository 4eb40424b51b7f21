// Attacks on accounts that are between two epochs: votes of the old committee and of the new one, for two requests of one
// number; certificates that are shown late; and standings that leave out who knows.
#include <algorithm>

#include "protocol/messages.h"
#include "sim/attacker_impl.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

// Who does not know the new epoch yet votes in the old one.
Task<void> Attacker::teach(Process& process) {
  const auto& decisions = rules().epochs->decisions();
  ShowEpochs shown;
  shown.decisions.assign(decisions.begin(), decisions.end());
  const Bytes query = codec::encode(Query(std::move(shown)));
  for (const std::size_t validator : some(process))
    (void)co_await process.validators[validator]->call(query, answer_time_max);
}

// Two requests for one number, one of them perhaps certified by the old committee, and hidden. Then the account moves, once
// or several times, and the other one is tried.
Task<void> Attacker::straddle(Process& process, Purse& purse) {
  SimRng& rng = process.rng;
  world_.journal.count("double spends over epochs");
  co_await look_up(process, purse);
  std::array<Bid, 2> bids{Bid{.request = make_request(process, purse)}, Bid{.request = make_request(process, purse)}};
  if (rng.chance(300'000))
    bids[0].request.operation = OpenAccount{purse.account.child(purse.next),
                                            crypto::SigningKey::from_seed(purse.seed).public_key(), Amount(200)};
  const Epoch old = purse.epoch;
  if (rng.chance(500'000)) co_await bid(process, purse, bids[1], old, some(process));
  if (rng.chance(700'000)) co_await bid(process, purse, bids[0], old, everybody());
  co_await teach(process);
  const std::vector<SignedStanding> standings = co_await leave(process, purse);
  if (rng.chance(700'000)) co_await bid(process, purse, bids[0], old, everybody());
  co_await enter(process, purse, standings);
  for (int i = 0; i < 8 && rng.chance(500'000); ++i) {  // perhaps there is one more
    if (purse.epoch < rules().newest().epoch) co_await enter(process, purse, co_await leave(process, purse));
    co_await sleep_for(process.executor, milliseconds(500));
  }
  if (rng.chance(500'000)) std::swap(bids[0], bids[1]);
  for (Bid& one : bids) co_await bid(process, purse, one, purse.epoch, everybody());
  for (const Bid& one : bids)
    for (const Certificate& certificate : one.certificates) {
      world_.journal.count("certificates over epochs");
      co_await show(process, certificate, rng.chance(500'000) ? everybody() : some(process));
    }
  for (const Bid& one : bids)
    if (!one.certificates.empty()) {
      if (std::holds_alternative<OpenAccount>(one.request.operation)) co_await use_child(process, purse, one, old);
      move_on(purse, one.request);
    }
}

// Asks these for what is missing of a certificate in that epoch.
Task<void> Attacker::bid(Process& process, const Purse& purse, Bid& one, Epoch epoch, std::vector<std::size_t> whom) {
  const Value value = value_of(one.request, epoch);
  Votes& votes = one.votes[epoch];
  const bool was_certified = is_certified(value, votes);
  co_await gather(process, sign(one.request, purse.seed), value, std::move(whom), votes);
  drop_repeated(votes);
  if (!was_certified && is_certified(value, votes)) one.certificates.push_back(certificate_of(value, votes));
}

// An account that was opened on the way is tried in both epochs.
Task<void> Attacker::use_child(Process& process, const Purse& purse, const Bid& opened, Epoch old) {
  Purse child{.account = std::get<OpenAccount>(opened.request.operation).new_id,
              .next = SequenceNumber(0),
              .head = hash_of(rules().id, opened.request),
              .seed = purse.seed,
              .epoch = old};
  co_await sleep_for(process.executor, milliseconds(300));
  for (const Epoch epoch : {old, purse.epoch}) {
    child.epoch = epoch;
    Bid one{.request = make_request(process, child)};
    co_await bid(process, child, one, epoch, everybody());
    for (const Certificate& certificate : one.certificates) co_await show(process, certificate, everybody());
  }
}

Task<std::vector<SignedStanding>> Attacker::leave(Process& process, const Purse& purse) {
  const Bytes ask = codec::encode(Query(AskStanding{purse.account, purse.epoch, std::nullopt}));
  std::vector<SignedStanding> standings;
  for (const std::size_t validator : world_.committees.members(purse.epoch)) {
    if (process.rng.chance(100'000)) continue;
    const auto reply = co_await process.validators[validator]->call(ask, answer_time_max);
    auto answer = reply ? codec::decode<Answer>(*reply) : std::unexpected(codec::DecodeError::truncated);
    if (auto* standing = answer ? std::get_if<SignedStanding>(&*answer) : nullptr)
      standings.push_back(std::move(*standing));
  }
  co_return standings;
}

// Into the next epoch: each of its members is shown another quorum's word, or less.
Task<void> Attacker::enter(Process& process, Purse& purse, std::vector<SignedStanding> standings) {
  if (purse.epoch == rules().newest().epoch || standings.empty()) co_return;
  const Epoch next(purse.epoch.value() + 1);
  const Committee& old = rules().in(purse.epoch).committee;
  const unsigned __int128 enough = process.rng.chance(100'000) ? old.faulty_max() : old.quorum();
  bool entered = false;
  for (const std::size_t validator : world_.committees.members(next)) {
    ShowStandings shown{.account = purse.account, .standings = {}};
    std::vector<SignedStanding> left = standings;
    unsigned __int128 weight = 0;
    while (!left.empty() && weight < enough) {
      const auto one = left.begin() + static_cast<std::ptrdiff_t>(process.rng.pick(left.size()));
      const ValidatorInfo* member = old.find(one->validator);
      weight += member == nullptr ? 0 : member->weight;
      shown.standings.push_back(std::move(*one));
      left.erase(one);
    }
    std::ranges::sort(shown.standings, {}, &SignedStanding::validator);
    const auto reply =
        co_await process.validators[validator]->call(codec::encode(Query(std::move(shown))), answer_time_max);
    const auto answer = reply ? codec::decode<Answer>(*reply) : std::unexpected(codec::DecodeError::truncated);
    entered |= answer && std::holds_alternative<SignedAccountState>(*answer);
  }
  if (entered) purse.epoch = next;
}

}  // namespace zef::sim
