#include "sim/equivocator.h"

#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

namespace {

constexpr std::size_t rivals_per_epoch = 2;
constexpr std::size_t proofs_resent = 3;

}  // namespace

Equivocator::Equivocator(World world, RoundArchive::Accomplices accomplices, Uid account, const KeySeed& seed,
                         SimRng rng)
    : world_(world),
      rng_(rng),
      key_(crypto::SigningKey::from_seed(seed)),
      process_(world.schedule.make_process()),
      client_(process_, world.network, world.validators),
      archive_(rules(), std::move(accomplices), rng_.fork()),
      position_{first_epoch, std::move(account), {}, Hash{rules().id.bytes}, Skip{}} {}

Task<void> Equivocator::live() {
  while (true) {
    co_await sleep_for(process_, rng_.between(milliseconds(1), milliseconds(300)));
    if (rules().newest().epoch > first_epoch && rng_.chance(150'000)) co_await change_epoch();
    if (!history_.empty() && rng_.chance(300'000)) {
      const std::size_t lagging = rng_.one_of(world_.committees.recent());
      const std::size_t count = std::min(history_.size(), proofs_resent);
      for (const Proof& proof : std::span(history_).last(count)) client_.send(SubmitProof{proof}, lagging);
    }
    std::optional<Query> query = rng_.chance(400'000) ? archive_.some_replay(position_.account) : std::nullopt;
    if (!query) query = sign_rival();
    // The proof is withheld, so that the rivals can still get votes.
    for (std::uint64_t steps = rng_.between(1, 5); steps > 0; --steps) {
      std::vector<std::size_t> validators = world_.committees.recent();
      if (rng_.chance(600'000)) std::erase_if(validators, [this](std::size_t) { return rng_.chance(400'000); });
      const std::vector<Query> possible = archive_.learn(co_await client_.ask(std::move(*query), validators));
      if (possible.empty()) break;
      query = rng_.one_of(possible);
      if (const auto* submit = std::get_if<SubmitProof>(&*query)) {
        if (request_in(submit->proof.certificate.value)->sequence_number == position_.sequence_number)
          certified_ = submit->proof;
        break;
      }
    }
    if (certified_ && rng_.chance(250'000)) move_on();
  }
}

SubmitAttempt Equivocator::sign_rival() {
  if (position_.epoch < rules().newest().epoch && rng_.chance(300'000)) position_.epoch = rules().newest().epoch;
  if (std::ranges::count(rivals_, position_.epoch, &Request::epoch) < std::ptrdiff_t{rivals_per_epoch}) {
    const Payment payment{Account{rng_.one_of(world_.workload.book)}, Amount(rng_.between(10, 200)), {}};
    rivals_.emplace_back(position_).operation = Transfer{{payment}};
  }
  const Request& request = rng_.one_of(rivals_);
  if (rng_.chance(rivals_.size() > 1 ? 400'000 : 100'000)) round_ = Round(round_.value() + 1);
  Secret secret;
  rng_.fill(secret.bytes);
  const Round round = rng_.chance(30'000) ? Round(UINT32_MAX) : rng_.chance(100'000) ? Round(0) : round_;
  const Attempt attempt{round, hash_of(rules().id, request), commitment_to(secret)};
  const RoundOrder order{{request, key_.public_key(), sign_value(rules().id, key_, attempt), {}}, attempt};
  archive_.add(order);
  archive_.add(secret);
  world_.journal.count("attempts: signed by an equivocator");
  return archive_.attempt_with(order);
}

Task<void> Equivocator::change_epoch() {
  const Epoch left(rules().newest().epoch.value() - 1);
  const auto answers = co_await client_.ask(AskStanding{position_.account, left, {}}, world_.committees.members(left));
  (void)archive_.learn(answers);
  for (const std::size_t validator : world_.committees.recent())
    if (const auto shown = some_standings(rules(), left, answers, rng_)) client_.send(*shown, validator);
}

void Equivocator::move_on() {
  const Proof& proof = history_.emplace_back(*std::exchange(certified_, std::nullopt));
  for (const std::size_t validator : world_.committees.recent())
    if (rng_.chance(800'000)) client_.send(SubmitProof{proof}, validator);
  position_.sequence_number = SequenceNumber(position_.sequence_number.value() + 1);
  position_.previous = hash_of(rules().id, *request_in(proof.certificate.value));
  rivals_.clear();
  round_ = Round(0);
  world_.journal.count("attempts: numbers that an equivocator has used");
}

}  // namespace zef::sim
