#include "sim/relayer.h"

#include <algorithm>

#include "sim/frames.h"
#include "sim/old_keys.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

Relayer::Relayer(World world, std::vector<Uid> targets, RoundArchive::Accomplices accomplices, SimRng rng)
    : world_(world),
      targets_(std::move(targets)),
      rng_(rng),
      waits_for_rival_(rng_.chance(600'000)),
      process_(world.schedule.make_process()),
      client_(process_, world.network, world.validators),
      archive_(rules(), std::move(accomplices), rng_.fork()) {}

void Relayer::start() {
  is_active_ = true;
  scope_.spawn(live());
}

void Relayer::stop() {
  is_active_ = false;
  scope_.clear();
}

void Relayer::overhear(const Sent& sent) {
  // Frames inside a validator would echo its own replays.
  if (!is_active_ || sent.hostile || !sent.to_listener || std::ranges::count(world_.validators, sent.listening) == 0)
    return;
  const auto attempt = message_in<SubmitAttempt>(sent);
  const auto release = message_in<SubmitRelease>(sent);
  if (!attempt && !release) return;
  if (attempt) archive_.add(attempt->order);
  if (release) archive_.add(release->release);
  const Uid& account = (attempt ? attempt->order : release->release.order).order.request.account;
  if (rng_.chance(std::ranges::count(targets_, account) > 0 ? 150'000 : 20'000))
    scope_.spawn(replay(account, rng_.between(Duration(1), milliseconds(rng_.chance(500'000) ? 2 : 200))));
}

Task<void> Relayer::replay(Uid account, Duration delay) {
  co_await sleep_for(process_, delay);
  auto query = archive_.some_replay(account);
  if (!query) co_return;
  world_.journal.count("attempts: replayed without a key");
  (void)co_await pursue(client_, archive_, world_.committees, std::move(*query), 250'000, rng_.fork());
}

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
  co_await replay(account, Duration(1));
  const auto open = std::ranges::find_if(states, [](const auto& it) { return it.second.pending.has_value(); });
  if (states.empty() || (open == states.end() && rng_.chance(900'000))) co_return;
  const SequenceNumber next = (open != states.end() ? open : states.begin())->second.next;
  if (rng_.chance(100'000)) (void)co_await collect(AskPending{{account, next}, 0, {}});
  if (rng_.chance(100'000)) (void)co_await collect(QueryExecuted{account, next, 1});
  const std::uint64_t newest = rules().newest().epoch.value();
  const Epoch epoch(newest > 0 && rng_.chance(700'000) ? newest - 1 : rng_.between(0, newest));
  relay_standings(epoch, co_await collect(AskStanding{account, epoch, {}}));
  even_votes(account, states);
}

Task<HostileClient::Answers> Relayer::collect(Query query) {
  const auto answers = co_await client_.ask(std::move(query), world_.committees.recent());
  (void)archive_.learn(answers);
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
      const auto* locked = std::get_if<StandingWithLock>(&answer);
      const auto* standing = locked != nullptr ? &locked->signed_standing : std::get_if<SignedStanding>(&answer);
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
void Relayer::relay_standings(Epoch epoch, HostileClient::Answers answers) {
  std::erase_if(answers, [&](const auto& it) { return world_.committees.weight(epoch, it.first) == 0; });
  if (rng_.chance(500'000)) return;
  for (const std::size_t validator : world_.committees.recent())
    if (const auto shown = some_standings(rules(), epoch, answers, rng_)) client_.send(*shown, validator);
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
