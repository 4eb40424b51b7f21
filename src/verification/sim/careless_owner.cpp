#include "sim/careless_owner.h"

#include <algorithm>

#include "sim/generator.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

CarelessOwner::CarelessOwner(User::World world, const Committees& committees,
                             const std::vector<net::Address>& validators, std::uint64_t account, const KeySeed& seed,
                             RoundArchive::Accomplices accomplices, SimRng rng)
    : world_(world),
      committees_(committees),
      uid_(Uid::genesis(account)),
      seed_(seed),
      rules_(world.genesis),
      process_(world.schedule, world.network, world.network.new_site(), rules_, world.validators, rng),
      lost_wallet_(process_.executor, world.network, validators),
      archive_(committees.rules(), std::move(accomplices), process_.rng.fork()) {}
CarelessOwner::~CarelessOwner() { process_.executor.kill(); }

Task<void> CarelessOwner::live() {
  const Workload& workload = world_.workload;
  while (workload.epochs_to_come) {
    co_await sleep_for(process_.executor, process_.rng.between(milliseconds(1), milliseconds(300)));
    co_await process_.quorum.learn_epochs();
    const auto state = co_await process_.quorum.query_account(uid_);
    const Epoch epoch = process_.quorum.network().epoch;
    if (!state || !workload.epochs_to_come || epoch != committees_.rules().newest().epoch) continue;
    accident_ = epoch;
    co_await have_accident({epoch, uid_, state->next, state->head, Skip{}});
    const bool waits_for_sweep = process_.rng.chance(600'000);
    while ((waits_for_sweep ? workload.swept : committees_.rules().newest().epoch) <= epoch)
      co_await sleep_for(process_.executor, milliseconds(200));
    const bool paid = co_await pay();
    accident_.reset();
    idle_ = !paid;
    if (idle_) co_return;
  }
  const Epoch last = committees_.rules().newest().epoch;
  while (workload.swept < last) co_await sleep_for(process_.executor, milliseconds(200));
  if (process_.rng.chance(300'000)) {
    co_await abandon_lock(last, true);
    (void)co_await pay();
  } else if (const auto state = co_await process_.quorum.query_account(uid_); state && process_.rng.chance(700'000)) {
    const Request request{last, uid_, state->next, state->head, Skip{}};
    co_await (process_.rng.chance(500'000) ? abandon_rivals(request)
                                           : split_votes(request, process_.rng.between(1, 2)));
    (void)co_await pay();
  }
  idle_ = true;
}

Task<void> CarelessOwner::have_accident(Request request) {
  SimRng& rng = process_.rng;
  const std::uint64_t kind = rng.pick(7);
  world_.journal.event("the owner of account {} has an accident of kind {}", uid_.text(), kind);
  world_.journal.count("accidents of owners");
  std::vector<std::size_t> validators = committees_.members(request.epoch);
  if (kind == 0) co_return co_await abandon_lock(request.epoch, false);
  if (kind == 1) {
    request.operation = payment(rng.chance(500'000) ? 0 : 1ULL << 40);
    co_return co_await send(request, validators, std::nullopt);
  }
  if (kind <= 4) co_await abandon_rivals(request);
  if (kind >= 4) co_await split_votes(request, kind == 4 ? 1 : rng.between(1, 4));
}

// Each copy of the key dies somewhere in its round.
Task<void> CarelessOwner::abandon_rivals(Request request) {
  std::uint32_t round = 0;
  for (std::uint64_t copies = process_.rng.between(1, 4); copies > 0; --copies) {
    request.operation = payment(10 + copies);
    co_await abandon_attempt(request, Round(round), std::nullopt);
    if (process_.rng.chance(300'000)) continue;
    co_await sleep_for(process_.executor, milliseconds(100 << round++));  // P8
  }
}

Task<void> CarelessOwner::abandon_attempt(Request request, Round round, std::optional<Proof> start) {
  const crypto::SigningKey key = crypto::SigningKey::from_seed(seed_);
  Secret secret;
  process_.rng.fill(secret.bytes);
  const Attempt attempt{round, hash_of(rules_.id, request), commitment_to(secret)};
  const RoundOrder order{{request, key.public_key(), sign_value(rules_.id, key, attempt), std::move(start)}, attempt};
  archive_.add(order);
  archive_.add(secret);
  std::vector<Query> next{SubmitAttempt{order, {}}};
  while (!next.empty() && !std::holds_alternative<SubmitProof>(next.front())) {
    std::vector<std::size_t> validators = committees_.members(request.epoch);
    const std::uint64_t omitted = std::holds_alternative<SubmitAttempt>(next.front()) ? 150'000 : 550'000;
    std::erase_if(validators, [&](std::size_t) { return process_.rng.chance(omitted); });
    next = archive_.learn(co_await lost_wallet_.ask(next.front(), std::move(validators)));
    if (process_.rng.chance(100'000)) break;
  }
}

// Any split may result. The oracle decides which ones must recover.
Task<void> CarelessOwner::split_votes(Request request, std::uint64_t copies) {
  SimRng& rng = process_.rng;
  std::vector<std::size_t> validators = committees_.members(request.epoch);
  for (std::uint64_t copy = 0; copy < copies && !validators.empty(); ++copy) {
    std::vector<std::size_t> voters;
    while (!validators.empty() && (voters.empty() || rng.chance(200'000))) {
      voters.push_back(rng.one_of(validators));
      std::erase(validators, voters.back());
    }
    request.operation = payment(10 + copy);
    co_await send(request, std::move(voters), std::nullopt);
  }
}

Task<void> CarelessOwner::abandon_lock(Epoch epoch, bool aborted) {
  const auto wallet = restore_wallet();
  std::vector<Participant> participants{{uid_, {}}, {Uid::genesis(0), sequence_number_last}};
  client::ChainState other{.owner = wallet->chain().owner};
  if (aborted) {
    const auto opened = co_await wallet->open(other.owner, Amount(500));
    if (!opened) co_return;
    other.account = std::get<OpenAccount>(opened->request.operation).new_id;
    participants.back() = {other.account, {}};
  }
  const auto started = co_await wallet->start_instance(AtomicSwap{}, std::move(participants));
  if (!started || started->request.epoch != epoch) co_return;
  std::vector<std::size_t> validators = committees_.members(epoch);
  std::erase_if(validators, [this](std::size_t) { return process_.rng.chance(400'000); });
  const client::ChainState& chain = wallet->chain();
  const LockInto lock{std::get<StartInstance>(started->request.operation).new_id, chain.owner};
  if (aborted && !co_await abort_as(other, lock.instance, started->proof)) co_return;
  const Request request{epoch, uid_, chain.next, chain.head, lock};
  if (process_.rng.chance(500'000))
    co_await send(request, std::move(validators), started->proof);
  else
    co_await abandon_attempt(request, Round(static_cast<std::uint32_t>(process_.rng.pick(2))), started->proof);
}

Task<bool> CarelessOwner::abort_as(client::ChainState other, Uid instance, Proof start) {
  const crypto::SigningKey key = crypto::SigningKey::from_seed(seed_);
  client::AccountDriver wallet(process_.quorum, other, crypto::SigningKey::from_seed(seed_));
  const auto lock = co_await wallet.lock_into(instance, SequenceNumber(0), key.public_key(), std::move(start));
  if (!lock) co_return false;
  client::InstanceDriver instances(process_.quorum);
  const auto view = co_await instances.drive(instance, {{other.account, &key}}, {*lock}, client::DesiredDecision::abort,
                                             std::chrono::seconds(4));
  co_return view.has_value();
}

Task<void> CarelessOwner::send(Request request, std::vector<std::size_t> validators, std::optional<Proof> start) {
  const crypto::SigningKey key = crypto::SigningKey::from_seed(seed_);
  const SubmitOrder order{{request, key.public_key(), sign_value(rules_.id, key, request), std::move(start)}};
  (void)co_await lost_wallet_.ask(order, std::move(validators));
}

Task<bool> CarelessOwner::pay() {
  const auto wallet = restore_wallet();
  const Transfer transfer = payment(process_.rng.between(20, 200));
  while (true) {
    co_await process_.quorum.learn_epochs();
    const auto paid = co_await wallet->run(transfer);
    if (paid) {
      world_.reports.done(paid->request);
      world_.liveness.paid(uid_);
      co_return true;
    }
    world_.liveness.payment_failed(uid_, paid.error().message);
    if (world_.liveness.excuses(uid_)) {
      accident_ = world_.workload.decided;
      if (!co_await world_.workload.await_next_epoch(process_.executor)) co_return false;
    }
    co_await sleep_for(process_.executor, milliseconds(300));
  }
}

Transfer CarelessOwner::payment(std::uint64_t amount) {
  Transfer transfer;
  transfer.payments.push_back({Account{process_.rng.one_of(world_.workload.book)}, Amount(amount), {}});
  return transfer;
}

std::unique_ptr<client::AccountDriver> CarelessOwner::restore_wallet() {
  auto driver = std::make_unique<client::AccountDriver>(
      process_.quorum, client::genesis_chain(world_.genesis, rules_, uid_.parts().front()),
      crypto::SigningKey::from_seed(seed_));
  return driver;
}

}  // namespace zef::sim
