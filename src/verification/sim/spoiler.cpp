#include "sim/spoiler.h"

#include <algorithm>

#include "protocol/instance_rules.h"
#include "sim/generator.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

namespace {

constexpr Duration spoiler_pause = milliseconds(300);
constexpr Duration spoiler_pause_max = std::chrono::seconds(4);
constexpr std::uint64_t head_start_rounds_max = 9;

const PublicKey& delegate_in(const Certificate& lock) {
  return std::get<LockInto>(std::get<Lock>(lock.value.kind).request.operation).delegate;
}

}  // namespace

Spoiler::Spoiler(World world, std::vector<std::size_t> accounts, SimRng rng)
    : world_(world),
      accounts_(std::move(accounts)),
      known_(world.clients.genesis),
      process_(world.clients.schedule, world.clients.network, world.clients.network.new_hostile_site(), known_,
               world.clients.validators, rng),
      client_(process_.executor, world.clients.network, world.validators) {
  for (const std::size_t account : accounts_)
    wallets_.emplace_back(process_.quorum, client::genesis_chain(world.clients.genesis, known_, account),
                          crypto::SigningKey::from_seed(world.genesis.account_seeds[account]));
}

void Spoiler::start() {
  scope_.spawn(follow_offers());
  if (!accounts_.empty()) scope_.spawn(start_instances());
}

Task<void> Spoiler::follow_offers() {
  const auto& offers = world_.clients.workload.offers;
  for (std::size_t seen = 0;; co_await sleep_for(process_.executor, spoiler_pause))
    while (seen < offers.size()) scope_.spawn(spoil({.instance = offers[seen++].instance}));
}

Task<void> Spoiler::start_instances() {
  const Workload& workload = world_.clients.workload;
  for (; workload.epochs_to_come; co_await sleep_for(process_.executor, spoiler_pause)) {
    const Epoch epoch = rules().newest().epoch;
    if (ready() || workload.swept < epoch) continue;
    co_await process_.quorum.learn_epochs();
    const bool abandons = process_.rng.chance(250'000);  // only members act in it
    const auto instance = co_await start_instance(abandons);
    const Round head_start(abandons ? 0 : static_cast<std::uint32_t>(process_.rng.between(1, head_start_rounds_max)));
    if (instance) co_await spoil({.instance = *instance, .head_start = head_start});
    ready_in_ = epoch;
  }
}

Task<client::Outcome<Uid>> Spoiler::start_instance(bool abandons) {
  std::vector<Participant> participants;
  for (client::AccountDriver& wallet : wallets_) {
    ZEF_CO_TRY(co_await wallet.run(Skip{}));  // takes in how the last instance ended
    participants.push_back({wallet.uid(), wallet.chain().next});
  }
  const AtomicPayments payments{{{wallets_.front().uid(), wallets_.back().uid(), Amount(10)}}};
  ZEF_CO_TRY_ASSIGN(const auto& started, co_await wallets_.front().start_instance(payments, participants));
  const Uid instance = started_by(started.request).new_id;
  const PublicKey delegate =
      abandons ? wallets_.back().chain().owner
               : world_.clients.workload.add_dishonest_delegate(world_.genesis.account_seeds[accounts_.front()]);
  client::InstanceDriver instances(process_.quorum);
  for (client::AccountDriver& wallet : wallets_) {
    ZEF_CO_TRY_ASSIGN(const auto& lock,
                      co_await wallet.lock_into(instance, wallet.chain().next, delegate, started.proof));
    ZEF_CO_TRY(co_await instances.show_locks(instance, {lock}));
  }
  co_return instance;
}

Task<void> Spoiler::spoil(Target target) {
  Backoff idle(spoiler_pause, spoiler_pause_max);
  while (co_await poll(target)) {
    if (target.head_start && target.round >= *target.head_start) ready_in_ = target.epoch;
    if (!target.locks.empty()) co_await try_retired_keys(target);
    if (target.locks.empty() || keys_for(target).empty()) {
      co_await sleep_for(process_.executor, idle.take());
      continue;
    }
    if (target.head_start && !target.confirmation && target.round == Round(0)) co_await prepare_confirmation(target);
    split_votes(target);
    const Duration left = co_await end_round(target);
    co_await sleep_for(process_.executor, std::min(left, spoiler_pause_max));
    if (left <= spoiler_pause_max) (void)co_await end_round(target);
  }
}

Task<bool> Spoiler::poll(Target& target) {
  std::vector<std::size_t> asked = target.audience.empty() ? world_.committees.recent() : target.audience;
  std::erase_if(asked, [this](std::size_t validator) { return world_.genesis.byzantine[validator]; });
  for (auto& [validator, answer] : co_await client_.ask(QueryInstance{target.instance}, asked)) {
    auto* state = std::get_if<InstanceState>(&answer);
    if (state == nullptr) continue;
    if (state->decided || state->start.epoch < world_.clients.workload.swept) co_return false;
    target.epoch = state->start.epoch;
    if (target.audience.empty()) choose_audience(target);
    target.round = std::max(target.round, state->round);
    if (state->locks.size() > target.locks.size()) target.locks = std::move(state->locks);
  }
  co_return target.audience.empty() || target.epoch >= world_.clients.workload.swept;  // its audience may have stopped
}

void Spoiler::choose_audience(Target& target) {
  std::uint64_t spare = 0;  // honest weight that its quorums can do without
  for (const std::size_t validator : world_.committees.members(target.epoch))
    if (world_.genesis.byzantine[validator]) spare += world_.committees.weight(target.epoch, validator);
  if (process_.rng.chance(500'000)) spare = 0;
  for (const std::size_t validator : world_.committees.members(target.epoch)) {
    if (world_.genesis.byzantine[validator]) continue;
    if (const std::uint64_t weight = world_.committees.weight(target.epoch, validator); weight <= spare)
      spare -= weight;
    else
      target.audience.push_back(validator);
  }
}

std::vector<const crypto::SigningKey*> Spoiler::keys_for(const Target& target) {
  std::vector<const crypto::SigningKey*> keys;
  const auto& delegates = world_.clients.workload.dishonest_delegates;
  for (const Certificate& lock : target.locks)
    if (const auto found = delegates.find(delegate_in(lock));
        found != delegates.end() && std::ranges::count(keys, &found->second) == 0)
      keys.push_back(&found->second);
  if (target.epoch < rules().newest().epoch)
    for (const std::size_t validator : world_.committees.recent())
      if (world_.genesis.byzantine[validator]) keys.push_back(&world_.genesis.validator_keys[validator]);
  return keys;
}

SubmitProposal Spoiler::proposal(const Target& target, const crypto::SigningKey& key, bool confirms) const {
  const Proposal proposed{target.epoch, target.instance, target.round, confirms ? Decision(Confirmed{}) : Aborted{}};
  return {.proposal = proposed,
          .delegate = key.public_key(),
          .signature = sign_value(rules().id, key, proposed),
          .locks = {target.locks.begin(), target.locks.end()},
          .carried = confirms ? target.confirmation : std::nullopt,
          .start = {}};
}

AskTimeout Spoiler::timeout(const Target& target, const crypto::SigningKey& key) const {
  const auto own = std::ranges::find(target.locks, key.public_key(), delegate_in);
  return {.instance = target.instance,
          .round = target.round,
          .delegate = key.public_key(),
          .signature = sign_value(rules().id, key, AskedTimeout{target.epoch, target.instance, target.round}),
          .lock = own != target.locks.end() ? *own : target.locks.front(),
          .start = {}};
}

Task<void> Spoiler::prepare_confirmation(Target& target) {
  target.confirmation =
      certify(target.epoch, co_await client_.ask(proposal(target, *keys_for(target).front(), true), target.audience));
}

void Spoiler::split_votes(const Target& target) {
  for (const crypto::SigningKey* key : keys_for(target))
    for (std::size_t i = 0; i < target.audience.size(); ++i)
      client_.send(proposal(target, *key, i % 2 == 1), target.audience[i]);
}

Task<Duration> Spoiler::end_round(Target& target) {
  const auto keys = keys_for(target);
  if (keys.empty()) co_return spoiler_pause;
  const auto answers = co_await client_.ask(timeout(target, *keys.front()), target.audience);
  if (const auto certificate = certify(target.epoch, answers)) {
    for (const std::size_t validator : world_.committees.members(target.epoch))
      if (world_.genesis.byzantine[validator] || std::ranges::count(target.audience, validator) > 0)
        client_.send(SubmitInstanceCertificate{target.instance, *certificate, {}}, validator);
    target.timeout = certificate;
    target.round = Round(target.round.value() + 1);
    split_votes(target);
    world_.clients.journal.count("rounds spoilt");
    co_return spoiler_pause;
  }
  Duration left = Duration::zero();
  for (const auto& [validator, answer] : answers) {
    const auto* refused = std::get_if<Refused>(&answer);
    const auto* why = refused != nullptr ? std::get_if<InstanceRefused>(&refused->why) : nullptr;
    if (why != nullptr) left = std::max<Duration>(left, milliseconds(why->retry_after_ms));
    if (why != nullptr && why->state.round < target.round && target.timeout)  // a fault has lost it
      client_.send(SubmitInstanceCertificate{target.instance, *target.timeout, {}}, validator);
  }
  co_return left > Duration::zero() ? left : spoiler_pause;
}

// E9: a key without weight in either committee has no authority, whether or not it still has a seat.
Task<void> Spoiler::try_retired_keys(const Target& target) {
  const std::size_t holder = process_.rng.pick(world_.genesis.validator_keys.size());
  const Epoch next(target.epoch.value() + 1);
  if (rules().newest().epoch != next ||
      world_.committees.weight(target.epoch, holder) + world_.committees.weight(next, holder) > 0)
    co_return;
  const crypto::SigningKey& key = world_.genesis.validator_keys[holder];
  Target first_round = target;
  first_round.round = Round(0);
  for (const Query& query : {Query(proposal(target, key, false)), Query(timeout(first_round, key))})
    for (const auto& [validator, answer] : co_await client_.ask(query, target.audience))
      if (std::holds_alternative<Voted>(answer))
        world_.clients.journal.violation(
            "E9", target.instance.text(),
            fmt::format("validator {} votes in instance {} at the request of a key without weight", validator,
                        target.instance.text()));
}

std::optional<Certificate> Spoiler::certify(Epoch epoch, const HostileClient::Answers& answers) const {
  std::optional<Certificate> certificate;
  for (const auto& [validator, answer] : answers)
    if (const auto* voted = std::get_if<Voted>(&answer)) certificate = {voted->vote.value, {}};
  if (!certificate) return std::nullopt;
  std::uint64_t weight = 0;
  for (const std::size_t validator : world_.committees.members(epoch)) {
    const auto answer = answers.find(validator);
    const auto* voted = answer != answers.end() ? std::get_if<Voted>(&answer->second) : nullptr;
    if (voted == nullptr && !world_.genesis.byzantine[validator]) continue;
    weight += world_.committees.weight(epoch, validator);
    certificate->votes.emplace_back(
        ValidatorIndex(static_cast<std::uint16_t>(world_.genesis.indexes[validator])),
        voted != nullptr ? voted->vote.signature
                         : sign_value(rules().id, world_.genesis.validator_keys[validator], certificate->value));
  }
  return weight >= rules().in(epoch).committee.quorum() ? certificate : std::nullopt;
}

}  // namespace zef::sim
