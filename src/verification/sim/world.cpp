#include "sim/world.h"

#include <fmt/core.h>

#include <numeric>

#include "base/log.h"
#include "sim/attacker.h"
#include "sim/auditing.h"
#include "sim/careless_owner.h"
#include "sim/collectors.h"
#include "sim/equivocator.h"
#include "sim/fleet_world.h"
#include "sim/flood_world.h"
#include "sim/flooder.h"
#include "sim/frames.h"
#include "sim/front.h"
#include "sim/generated_client.h"
#include "sim/genesis.h"
#include "sim/handover_world.h"
#include "sim/healing_world.h"
#include "sim/judge.h"
#include "sim/long_history.h"
#include "sim/nemesis.h"
#include "sim/old_keys.h"
#include "sim/operators.h"
#include "sim/relayer.h"
#include "sim/shared_accounts.h"
#include "sim/shop.h"
#include "sim/spoiler.h"
#include "sim/storage_world.h"
#include "sim/wallet_machine.h"
#include "sim/world_plan.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::size_t trace_lines = 1000;
constexpr std::size_t long_accounts = 4;
constexpr std::size_t shop_accounts = 3;
constexpr std::size_t wallet_copies = 3;
constexpr std::uint64_t group_scenario_divisor = 40;  // its ordinary user makes this fraction of the operations
constexpr std::uint64_t contention_scenario_divisor = 16;
constexpr Duration busy_time_min = seconds(4);  // with faults, if there is that much to do
constexpr Duration busy_time_max = seconds(14);
// Of a world to have controllers, which cost time: reports all the time, and recoveries and moves of all shards.
constexpr std::uint64_t controlled_chance = 333'000;
// Of a server, by what sim/cost.h says. Clients notice a tenth of a second; these worlds are small, and their turns
// take 5 ms at most.
constexpr Duration stall_max = milliseconds(30);
constexpr Duration finish_time_max = std::chrono::minutes(5);  // after the faults, or the last new epoch or round
constexpr Duration world_time_max = std::chrono::hours(6);
constexpr Duration shop_time_max = std::chrono::minutes(3);  // to report all payments, at rest

class World : WorldPlan {
 public:
  explicit World(const WorldOptions& options);
  ~World() { schedule_.clear(); }  // while everything that waits refer to is there
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  void run();
  [[nodiscard]] WorldResult result() const;

 private:
  void make_validators();
  void make_clients();
  void make_copies();
  void make_generated_client();
  void make_relayer_and_spoiler();
  [[nodiscard]] RoundArchive::Accomplices accomplices() const;
  void start_attacks();
  void stop_attacks();
  [[nodiscard]] bool has_honest_owner(const Uid& account) const;
  void make_shared_accounts();
  void start_flooder();
  void overhear(const Sent& sent);
  void let_users_finish();
  void let_shop_finish();
  [[nodiscard]] bool broken() const { return !journal_.violations().empty(); }
  [[nodiscard]] bool may_change() const;
  [[nodiscard]] User::World user_world() {
    return {schedule_, network_, genesis_.genesis, addresses_, workload_, reports_, liveness_, journal_};
  }
  [[nodiscard]] std::vector<Uid> generated_uids(std::size_t count) const;
  [[nodiscard]] bool all_idle() const;
  // Whether that validator is one process on a platform.
  [[nodiscard]] bool is_single(std::size_t validator) const {
    if (options().scenario == "single") return validator % 4 != 3;
    return (options().scenario.empty() || cooling()) && !controlled_ && options().seed % 4 == 2 && validator % 2 == 1;
  }
  [[nodiscard]] std::optional<bool> is_signed(const Request& request, const Hash& hash) const;

  SimRng rng_;
  Schedule schedule_;
  SimExecutor& machine_ = schedule_.make_process();
  Journal journal_;
  Network network_;
  std::optional<GroupPlan> group_plan_;  // made with the genesis
  SimGenesis genesis_;
  protocol::Network rules_;  // knows each epoch at once
  Committees committees_;
  bool controlled_;
  crypto::SigningKey generated_key_;
  Workload workload_;
  Pool pool_;
  Reports reports_{journal_};
  RivalJudge rival_judge_{committees_, genesis_.byzantine, journal_};
  RoundJudge round_judge_{committees_, journal_};
  PaymentJudge payment_judge_{Uid::genesis(wallet_account()), journal_};
  Liveness liveness_{journal_, std::bind_front(&RivalJudge::excuses, &rival_judge_)};
  std::map<std::string, Validator*> by_balancer_;  // by its host
  std::vector<std::unique_ptr<Validator>> validators_;
  std::vector<net::Address> addresses_;      // of the genesis
  std::vector<net::Address> all_addresses_;  // and of those that come in later
  std::vector<std::unique_ptr<User>> users_;
  std::vector<std::unique_ptr<Front>> fronts_;
  std::unique_ptr<GroupJudge> group_judge_;
  std::unique_ptr<Judge> judge_;
  std::unique_ptr<Operators> operators_;
  std::vector<std::unique_ptr<Attacker>> attackers_;
  std::vector<std::unique_ptr<CarelessOwner>> careless_;
  std::deque<WalletMachine> wallets_;
  std::deque<Equivocator> equivocators_;
  std::unique_ptr<GeneratedClient> generated_;
  std::unique_ptr<Relayer> relayer_;
  std::unique_ptr<Spoiler> spoiler_;
  std::unique_ptr<SharedAccounts> shared_;
  std::unique_ptr<Shop> shop_;
  std::unique_ptr<Nemesis> nemesis_;
  std::unique_ptr<Flooder> flooder_;
};

World::World(const WorldOptions& options)
    : WorldPlan(options),
      rng_(options.seed * 0x9e3779b97f4a7c15U + 1),
      journal_(machine_, options.traced),
      network_(schedule_, rng_.fork()),
      genesis_(draw_genesis(rng_, group_plan_)),
      rules_(genesis_.genesis),
      committees_(rules_, genesis_),
      controlled_((rng_.chance(controlled_chance) && options.scenario != "single" && !groups() && !rounds()) ||
                  options.scenario == "pool"),
      generated_key_(crypto::SigningKey::from_seed(genesis_.account_seeds[first_generated()])) {
  schedule_.on_stall(stall_max, [this](const std::string& who, Duration cost) {
    journal_.violation("turn", who,
                       fmt::format("{} worked for {} ms in one turn, which makes everybody wait", who,
                                   cost / std::chrono::milliseconds(1)));
  });
  forbid_overflows(network_, journal_);
  make_validators();
  if (groups()) group_judge_ = std::make_unique<GroupJudge>(genesis_.genesis, rules_, journal_);
  judge_ = std::make_unique<Judge>(
      Judge::World{
          schedule_, network_, genesis_.genesis, rules_, validators_, addresses_, committees_, genesis_.byzantine,
          beyond_f(), [this](const Request& request, const Hash& hash) { return is_signed(request, hash); },
          [this](const PublicKey& key) {
            return std::ranges::any_of(users_, [&](const auto& user) { return user->disk().keys.contains(key); });
          },
          group_judge_.get(), rival_judge_, round_judge_, payment_judge_, reports_, journal_},
      rng_.fork());
  network_.on_sent([this](const Sent& sent) {
    journal_.mix(sent.connection);
    journal_.mix(static_cast<std::uint64_t>(machine_.now().time_since_epoch().count()));
    journal_.mix(without_request_id(sent.frame));
    judge_->witness().sent(sent);
    for (WalletMachine& wallet : wallets_) wallet.overhear(sent);
    if (relayer_) relayer_->overhear(sent);
    overhear(sent);
  });
  make_clients();
  if (genesis_.committees.size() > 1)
    operators_ = std::make_unique<Operators>(
        Operators::World{schedule_, network_, genesis_, committees_, validators_, addresses_, workload_,
                         [this] { return may_change(); }, [this] { return !spoiler_ || spoiler_->ready(); },
                         // One world in 16 has the whole census.
                         [this, seed = options.seed](ShardId shard) {
                           return (seed % 16 == 0 && !groups()) || judge_->has_accounts(shard);
                         },
                         [this](const Uid& account) { return has_honest_owner(account); }, rival_judge_, liveness_,
                         journal_, stops_outgoing()},
        rng_.fork());
  if (!calm())
    nemesis_ =
        std::make_unique<Nemesis>(Nemesis::World{schedule_, network_, validators_, users_, journal_}, rng_.fork());
}

// What passes between clients and balancers.
void World::overhear(const Sent& sent) {
  const auto validator = by_balancer_.find(sent.listening.host);
  if (validator == by_balancer_.end() || sent.frame.size() <= net::request_id_bytes) return;
  const ByteView message = sent.frame.subspan(net::request_id_bytes);
  if (sent.to_listener) validator->second->on_query(message);
  if (const std::size_t index = validator->second->index(); !genesis_.byzantine[index] && !beyond_f()) {
    if (group_judge_) group_judge_->sent(index, sent);
    round_judge_.sent(sent);
  }
  if (calm() || carries_forgery(message)) return;
  if (sent.to_listener) return pool_.add_query(message);
  if (rng_.chance(300'000)) pool_.add_answer(message);
}

void World::make_validators() {
  for (std::size_t i = 0; i < genesis_.validator_keys.size(); ++i) {
    ValidatorOptions validator;
    validator.workers = rng_.between(1, groups() || rounds() ? 2 : 4);
    validator.fee_period = rng_.between(milliseconds(500), seconds(4));
    if (controlled_) {
      validator.controllers = rng_.chance(400'000) ? 2 : 1;
      validator.workers_min = rng_.between(1, validator.workers);
      validator.pool = (options().seed + i) % 2 == 0 || options().scenario == "pool";
    }
    validator.checkpoint_period = milliseconds(rng_.chance(200'000) ? 0 : rng_.between(300, 4000));
    validator.garbage_grace = milliseconds(rng_.chance(300'000) ? 0 : rng_.between(1000, 5000));
    if (genesis_.committees.size() > 1)
      validator.garbage_grace = std::max<Duration>(validator.garbage_grace, seconds(1));
    validator.newcomer = i >= genesis_.genesis.validators.size();
    if (i % 3 == options().seed % 3 && validator.checkpoint_period > Duration::zero() && !beyond_f())
      validator.publish_period = milliseconds(rng_.between(700, 3000));
    if (is_single(i)) validator.single = &journal_;
    validator.use_anchor_by(options().seed + i, journal_, cooling());
    validator.scaled = options().seed % 5 < 2;
    validator.behind_front = genesis_.byzantine[i];
    validators_.push_back(std::make_unique<Validator>(schedule_, network_, rng_.fork(), genesis_.genesis,
                                                      genesis_.validator_keys[i], i, genesis_.indexes[i], validator));
    all_addresses_.push_back(validators_.back()->address());
    by_balancer_.emplace(validators_.back()->inner_address().host, validators_.back().get());
    if (!validator.newcomer) addresses_.push_back(validators_.back()->address());
    if (!genesis_.byzantine[i]) continue;
    fronts_.push_back(std::make_unique<Front>(schedule_, network_, rng_.fork(), rules_, *validators_.back(), pool_,
                                              generated_key_, journal_));
    if (beyond_f()) fronts_.back()->vote_for_every_order();
    if (beyond_f()) fronts_.back()->set_honest_chance(100'000);
  }
}

void World::make_clients() {
  workload_.operations_left = options().operations / (contention()           ? contention_scenario_divisor
                                                      : groups() || rounds() ? group_scenario_divisor
                                                                             : 1);
  const std::size_t accounts = first_shared();
  for (std::size_t i = 0; i < accounts; ++i) workload_.book.push_back(Uid::genesis(i));
  workload_.accounts_max = accounts * 2;
  std::size_t account = 0;
  const auto give = [&](auto& client, std::size_t count) {
    for (std::size_t k = 0; k < count; ++k, ++account)
      client.add_account(client::genesis_chain(genesis_.genesis, rules_, account, true),
                         genesis_.account_seeds[account]);
  };
  for (std::size_t i = 0; i < users(); ++i) {
    users_.push_back(std::make_unique<User>(user_world(), rng_.fork(), i));
    give(*users_.back(), accounts_per_user);
  }
  if (copies()) make_copies();
  for (std::size_t i = 0; i < attackers(); ++i) {
    attackers_.push_back(std::make_unique<Attacker>(
        Attacker::World{schedule_, network_, committees_, all_addresses_, workload_, judge_->witness(), journal_},
        rng_.fork()));
    workload_.strangers.push_back(Uid::genesis(account));
    give(*attackers_.back(), accounts_per_attacker);
  }
  if (!calm() && !is_bare()) make_generated_client();
  for (account = first_equivocator(); account < first_generated() && !calm() && !rounds(); ++account)
    equivocators_.emplace_back(
        Equivocator::World{schedule_, network_, committees_, all_addresses_, workload_, journal_}, accomplices(),
        Uid::genesis(account), genesis_.account_seeds[account], rng_.fork());
  if (beyond_f()) return;
  for (std::size_t i = 0; i < wallet_copies && copies(); ++i)
    wallets_.emplace_back(user_world(), payment_judge_, wallet_account(), genesis_.account_seeds[wallet_account()], i,
                          rng_.fork());
  if (groups()) make_shared_accounts();
  if (!calm()) make_relayer_and_spoiler();
  for (account = first_careless(); account < wallet_account() && genesis_.committees.size() > 1; ++account) {
    careless_.push_back(std::make_unique<CarelessOwner>(user_world(), committees_, all_addresses_, account,
                                                        genesis_.account_seeds[account], accomplices(), rng_.fork()));
  }
  if (is_bare()) return;
  shop_ = std::make_unique<Shop>(
      user_world(), std::vector(workload_.book.begin(), workload_.book.begin() + shop_accounts), rng_.fork());
}

// The first user has its wallet on several machines, with an ordinary account and the reward account.
void World::make_copies() {
  workload_.rewards = Uid::genesis(reward_account);
  for (std::size_t copy = 0; copy < wallet_copies; ++copy) {
    if (copy > 0) users_.push_back(std::make_unique<User>(user_world(), rng_.fork(), users_.size()));
    User& user = *(copy == 0 ? users_.front() : users_.back());
    for (const std::size_t account : {std::size_t{0}, reward_account}) {
      user.add_account(client::genesis_chain(genesis_.genesis, rules_, account, true), genesis_.account_seeds[account]);
      user.share_account(Uid::genesis(account));
    }
  }
}

void World::make_relayer_and_spoiler() {
  std::vector<Uid> targets;
  if (copies()) targets = {Uid::genesis(0), Uid::genesis(reward_account)};
  for (std::size_t account = first_shared(); account < first_equivocator(); ++account)
    targets.push_back(Uid::genesis(account));
  if (contention() || (!rounds() && rng_.chance(genesis_.committees.size() > 1 || copies() ? 700'000 : 100'000)))
    relayer_ = std::make_unique<Relayer>(
        Relayer::World{schedule_, network_, committees_, all_addresses_, genesis_.byzantine, workload_, journal_},
        targets, accomplices(), rng_.fork());
  if (!rounds() && !rng_.chance(250'000)) return;
  std::vector<std::size_t> accounts(rounds() ? rng_.between(2, 3) : 0);
  std::iota(accounts.begin(), accounts.end(), first_generated());
  spoiler_ = std::make_unique<Spoiler>(Spoiler::World{user_world(), committees_, genesis_, all_addresses_}, accounts,
                                       rng_.fork());
  for (const auto& front : fronts_) front->withhold_instance_votes();
}

RoundArchive::Accomplices World::accomplices() const {
  RoundArchive::Accomplices seats;
  for (const auto& validator : validators_)
    if (genesis_.byzantine[validator->index()]) seats.push_back({validator->seat(), &validator->key()});
  return seats;
}

void World::start_attacks() {
  for (Equivocator& equivocator : equivocators_) equivocator.start();
  for (const auto& attacker : attackers_) attacker->start();
  if (generated_) generated_->start();
  if (relayer_) relayer_->start();
  if (spoiler_) spoiler_->start();
  if (attackers() > 0) start_flooder();
}

void World::stop_attacks() {
  for (Equivocator& equivocator : equivocators_) equivocator.stop();
  for (const auto& attacker : attackers_) attacker->stop();
  if (generated_) generated_->stop();
  if (relayer_) relayer_->stop();
  if (spoiler_) spoiler_->stop();
  flooder_.reset();
  if (shared_) shared_->stop_attacks();
}

bool World::has_honest_owner(const Uid& account) const {
  if (const std::uint64_t root = account.parts().front(); root >= first_shared()) return root < first_equivocator();
  return std::ranges::any_of(users_, [&](const auto& user) {
    const auto saved = user->disk().accounts.find(account);
    return saved != user->disk().accounts.end() && user->disk().keys.contains(saved->second.chain.owner);
  });
}

std::vector<Uid> World::generated_uids(std::size_t count) const {
  std::vector<Uid> uids;
  for (std::size_t i = 0; i < count; ++i) uids.push_back(Uid::genesis(first_generated() + i));
  return uids;
}

void World::make_generated_client() {
  const Keyring keys{.owner = &generated_key_, .validators = accomplices()};
  generated_ = std::make_unique<GeneratedClient>(
      GeneratedClient::World{schedule_, network_, committees_, all_addresses_, workload_, pool_, journal_}, keys,
      generated_uids(generated_accounts), rng_.fork());
}

void World::start_flooder() {
  Generator generator(rules_, pool_, {.owner = &generated_key_, .validators = {}}, rng_.fork());
  flooder_ = std::make_unique<Flooder>(
      Flooder::World{schedule_, network_, network_.new_hostile_site(), all_addresses_, seconds(3), journal_},
      std::move(generator), rng_.fork());
}

void World::make_shared_accounts() {
  shared_ = std::make_unique<SharedAccounts>(
      SharedAccounts::World{user_world(), committees_, all_addresses_, *group_plan_, *group_judge_}, accomplices(),
      rng_.fork());
  for (const auto& front : fronts_) shared_->collude_with(*front);
}

// Narrowing ends with the next move (docs/reference/epoch-rules.md, Limits), so careless owners get their turn first.
bool World::may_change() const {
  return (!generated_ || generated_->idle()) &&
         std::ranges::all_of(careless_, [](const auto& owner) { return owner->recovered(); });
}

bool World::all_idle() const {
  return (!operators_ || operators_->idle()) && std::ranges::all_of(careless_, &CarelessOwner::idle) &&
         std::ranges::all_of(wallets_, &WalletMachine::idle) && (!generated_ || generated_->idle()) &&
         (!shared_ || shared_->idle()) && std::ranges::all_of(users_, [](const auto& user) { return user->idle(); });
}

// By the honest owner of the account; nothing if it has none.
std::optional<bool> World::is_signed(const Request& request, const Hash& hash) const {
  // Attackers' signatures are not tracked; their accounts may pass to an honest owner.
  const std::uint64_t root = request.account.parts().front();
  if (root >= users() * accounts_per_user) return std::nullopt;
  bool has_owner = false;  // an account that was swapped has had several
  for (const auto& user : users_) {
    if (!user->disk().accounts.contains(request.account)) continue;
    has_owner = true;
    const auto found = user->disk().signed_requests.find({request.account, request.sequence_number});
    if (found != user->disk().signed_requests.end() && (found->second.hash == hash || found->second.locks)) return true;
  }
  if (!has_owner) return std::nullopt;
  return false;
}

void World::let_users_finish() {
  const MonotonicTime began = schedule_.now();
  const auto is_overdue = [&] {
    return schedule_.now() >
           std::max({began, round_judge_.last_round(), operators_ ? operators_->changed_at() : began}) +
               finish_time_max;
  };
  schedule_.run_until([&] { return all_idle() || broken() || is_overdue(); }, world_time_max);
  if (all_idle() || broken()) return;
  if (operators_ && !operators_->idle())
    journal_.violation("I6", operators_->stuck(),
                       "the change of the committee does not come to an end: " + operators_->state());
  if (shared_) shared_->report_unfinished();
  if (!std::ranges::all_of(careless_, &CarelessOwner::idle))
    journal_.violation("I6", "owner", "an owner who had an accident does not come to an end");
  if (!std::ranges::all_of(wallets_, &WalletMachine::idle))
    journal_.violation("I6", Uid::genesis(wallet_account()).text(), "a wallet does not finish its payments");
  for (const auto& user : users_)
    if (!user->idle()) journal_.violation("I6", "user", "a user does not come to an end: " + user->state());
}

void World::let_shop_finish() {
  start_attacks();
  shop_->start(false);
  schedule_.run_until([&] { return reports_.complete() || broken(); }, shop_time_max);
  shop_->stop();
  reports_.finish();
}

void World::run() {
  judge_->start();
  for (const auto& validator : validators_)
    if (validator->index() < addresses_.size()) validator->start(rules_);
  if (generated_ && !beyond_f() && !groups() && rng_.chance(operators_ ? 700'000 : 100'000))
    add_long_history(schedule_, network_, genesis_, rules_, validators_, generated_uids(long_accounts), journal_);
  for (const auto& user : users_) user->start();
  for (const auto& owner : careless_) owner->start();
  for (WalletMachine& wallet : wallets_) wallet.start();
  if (shared_) shared_->start();
  if (shop_) shop_->start(true);
  start_attacks();
  if (operators_) operators_->start();
  if (nemesis_) nemesis_->start();
  for (const auto& validator : validators_) validator->roughen_platform();
  schedule_.run_until([&] { return all_idle() || broken(); }, rng_.between(busy_time_min, busy_time_max));
  if (nemesis_) nemesis_->stop();
  for (const auto& validator : validators_) validator->tidy_up();
  if (operators_) operators_->hurry();
  journal_.event("the faults stop");
  if (beyond_f()) return;
  liveness_.faults_stopped();
  round_judge_.faults_stopped();
  let_users_finish();
  if (broken()) return;
  for (const auto& user : users_) user->pay_once_more();
  for (WalletMachine& wallet : wallets_) wallet.pay_once_more();
  if (shared_) shared_->order_once_more();
  let_users_finish();
  if (broken()) return;
  stop_attacks();  // validators can be compared only at rest
  if (shop_) shop_->stop();
  if (operators_)
    try_old_keys(schedule_, network_, rng_.fork(), genesis_, committees_, validators_, workload_.book, journal_);
  if (broken()) return;
  journal_.event("the end is compared");
  judge_->finish(workload_.book);
  if (!broken()) audit_all(schedule_, machine_, genesis_.genesis, validators_, journal_);
  if (!broken() && shop_) let_shop_finish();
}

WorldResult World::result() const {
  WorldResult result = result_of(options(), schedule_, journal_);
  result.operations = workload_.done;
  result.counters["frames"] = network_.counters().frames;
  result.faults = network_.counters().cuts + network_.counters().refused + network_.counters().slow;
  for (const auto& validator : validators_) {
    result.faults += validator->bucket().faults();
    validator->count_up(result.counters);
  }
  if (nemesis_) result.faults += nemesis_->injected();
  for (const char* lie : {"lies", "double spends", "forged certificates", "requests against the rules", "replays",
                          "garbage", "floods of questions", "generated queries", "generated lies"})
    if (const auto found = result.counters.find(lie); found != result.counters.end()) result.faults += found->second;
  const std::string& found = result.violations.empty() ? options().about : result.violations.front().subject;
  if (options().traced) result.trace = journal_.trace(options().about.empty() ? found : options().about, trace_lines);
  return result;
}

}  // namespace

WorldResult run_world(const WorldOptions& options) {
  if (options.scenario == "collectors") return run_collectors(options.seed);
  if (options.scenario == "fleet") return run_fleet_world(options);
  if (options.scenario == "storage") return run_storage_world(options);
  if (options.scenario == "flood") return run_flood_world(options);
  if (options.scenario == "handover") return run_handover_world(options);
  if (options.scenario == "healing") return run_healing_world(options);
  World world(options);
  world.run();
  return world.result();
}

}  // namespace zef::sim
