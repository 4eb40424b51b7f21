#include "sim/relayer.h"

#include <algorithm>

#include "sim/old_keys.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

Relayer::Relayer(World world, std::vector<Uid> targets, SimRng rng)
    : world_(world),
      targets_(std::move(targets)),
      rng_(rng),
      waits_for_rival_(rng_.chance(600'000)),
      process_(world.schedule.make_process()),
      client_(process_, world.network, world.validators) {}

Task<void> Relayer::live() {
  while (true) {
    co_await sleep_for(process_, rng_.between(milliseconds(1), milliseconds(300)));
    scope_.spawn(attack(rng_.one_of(!targets_.empty() && rng_.chance(800'000) ? targets_ : world_.workload.book)));
  }
}

Task<void> Relayer::attack(Uid account) {
  std::map<std::size_t, AccountState> states;
  for (auto& [validator, answer] : co_await collect(QueryAccount{account, {}}))
    if (auto* reported = std::get_if<SignedAccountState>(&answer); reported != nullptr && !world_.byzantine[validator])
      states.emplace(validator, std::move(reported->state));
  even_votes(account, states);
  const auto open = std::ranges::find_if(states, [](const auto& it) { return it.second.pending.has_value(); });
  if (states.empty() || (open == states.end() && rng_.chance(900'000))) co_return;
  const SequenceNumber next = (open != states.end() ? open : states.begin())->second.next;
  if (rng_.chance(100'000)) (void)co_await collect(AskPending{{account, next}, 0, {}});
  if (rng_.chance(100'000)) (void)co_await collect(QueryExecuted{account, next, 1});
  const std::uint64_t newest = rules().newest().epoch.value();
  const Epoch epoch(newest > 0 && rng_.chance(700'000) ? newest - 1 : rng_.between(0, newest));
  relay_standings(account, epoch, co_await collect(AskStanding{account, epoch, {}}));
  even_votes(account, states);
}

Task<HostileClient::Answers> Relayer::collect(Query query) {
  const auto answers = co_await client_.ask(std::move(query), world_.committees.recent());
  for (const auto& [validator, answer] : answers) {
    if (std::holds_alternative<SignedAccountState>(answer)) continue;
    const Bytes bytes = codec::encode(answer);
    if (carries_forgery(bytes)) continue;
    for (const Part& part : find_all(shape_of<Answer>(), bytes, shape_of<Proof>()))
      client_.send(SubmitProof{codec::decode<Proof>(part.bytes).value()}, rng_.one_of(world_.committees.recent()));
    for (const Part& part : find_all(shape_of<Answer>(), bytes, shape_of<RequestOrder>())) {
      const auto order = codec::decode<RequestOrder>(part.bytes).value();
      const Uid& account = order.request.account;
      // A pair lists whatever a faulty member has named (E5).
      const auto* standing = std::get_if<SignedStanding>(&answer);
      const bool of_pair = standing != nullptr && standing->standing.pending.size() == 2;
      if (!world_.byzantine[validator] && !of_pair && order.request.epoch >= rules().newest().epoch)
        world_.journal.violation(
            "E3", account.text(),
            fmt::format("validator {} shows a current order of account {} to a client without a key", validator,
                        account.text()));
      orders_[account].emplace(hash_of(rules().id, order.request), order);
    }
  }
  co_return answers;
}

// Each validator gets a bare quorum of its own.
void Relayer::relay_standings(const Uid& account, Epoch epoch, const HostileClient::Answers& answers) {
  std::map<ValidatorIndex, SignedStanding> standings;
  for (const auto& [validator, answer] : answers)
    if (const auto* reported = std::get_if<SignedStanding>(&answer);
        reported && world_.committees.weight(epoch, validator) > 0)
      standings.emplace(reported->validator, *reported);
  if (standings.empty() || rng_.chance(500'000)) return;
  for (const std::size_t validator : world_.committees.recent()) {
    ShowStandings shown{.account = account, .standings = {}};
    for (auto& [index, standing] : some_signers(standings, rules().in(epoch).committee, rng_))
      shown.standings.push_back(std::move(standing));
    client_.send(shown, validator);
  }
}

// Gives each validator without a vote the order that has the fewest.
void Relayer::even_votes(const Uid& account, const std::map<std::size_t, AccountState>& states) {
  auto& orders = orders_[account];
  std::map<Hash, std::size_t> votes;
  for (const auto& [validator, state] : states) {
    std::erase_if(orders, [&](const auto& it) { return it.second.request.sequence_number < state.next; });
    if (state.pending) ++votes[*state.pending];
  }
  const bool has_rival = std::ranges::any_of(votes, [&](const auto& it) { return !orders.contains(it.first); });
  if (orders.empty() || (waits_for_rival_ && !has_rival)) return;
  for (const auto& [validator, state] : states) {
    if (state.pending && rng_.chance(700'000)) continue;  // it may be a bound, or a vote that has lapsed since
    const auto& [hash, order] = *std::ranges::min_element(orders, {}, [&](const auto& it) { return votes[it.first]; });
    ++votes[hash];
    world_.journal.count("orders relayed without a key");
    client_.send(SubmitOrder{order}, validator);
  }
}

}  // namespace zef::sim
