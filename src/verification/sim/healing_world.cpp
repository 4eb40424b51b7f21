#include "sim/healing_world.h"

#include <deque>

#include "client/account_driver.h"
#include "migration/healer.h"
#include "migration/seat_link.h"
#include "migration/sweep_duty.h"
#include "protocol/vacant_seats.h"
#include "sim/chronicle.h"
#include "sim/client_process.h"
#include "sim/false_lister.h"
#include "sim/frames.h"
#include "sim/generator.h"
#include "sim/genesis.h"

namespace zef::sim {
namespace {

using namespace protocol;

// A healer as a controller runs it, with a probe every few seconds.
struct HealerProcess {
  HealerProcess(Schedule& schedule, Network& network, SimRng rng, const Genesis& genesis,
                const std::vector<net::Address>& addresses, Validator& validator_in)
      : validator(validator_in),
        rules(genesis),
        client(schedule, network, network.new_site(), rules, addresses, rng),
        store(validator.bucket().open(client.executor)),
        own(client.executor, *client.transport, rules, validator.seat(), *rules.committee.find(validator.seat()),
            validator.inner_address()),
        healer({client.quorum, own.connection(), std::bind_front(&HealerProcess::call_worker, this), *store}) {
    migration::add_sweep_duty(healer);
    scope.spawn(run());
  }
  HealerProcess(const HealerProcess&) = delete;
  HealerProcess& operator=(const HealerProcess&) = delete;
  ~HealerProcess() { client.executor.kill(); }

  Task<Result<Bytes>> call_worker(ledger::peer::PeerRequest request) {
    for (const worker::Worker* worker : validator.workers()) {
      if (!worker->serves(ShardId(0))) continue;
      net::RpcClient link(client.executor, *client.transport, worker->internal_address());
      co_return co_await link.call(codec::encode(request), std::chrono::seconds(2));
    }
    co_return fail(ErrorKind::unavailable, "no worker is serving shard 0");
  }
  Task<> run() {
    while (!co_await healer.load()) co_await sleep_for(client.executor, std::chrono::seconds(1));
    for (;; co_await sleep_for(client.executor, std::chrono::seconds(4))) healer.probe_soon(migration::Reach::all);
  }

  Validator& validator;
  protocol::Network rules;
  ClientProcess client;
  std::unique_ptr<store::ObjectStore> store;
  migration::SeatLink own;
  migration::Healer healer;
  TaskScope scope;
};

class HealingWorld {
 public:
  explicit HealingWorld(WorldOptions options) : options_(std::move(options)) { make_validators(); }
  ~HealingWorld() { schedule_.clear(); }
  HealingWorld(const HealingWorld&) = delete;
  HealingWorld& operator=(const HealingWorld&) = delete;

  WorldResult run() {
    network_.on_sent([this](const Sent& sent) { journal_.mix(without_request_id(sent.frame)); });
    for (std::size_t seat = 0; seat < seats_; ++seat) restart_healer(seat);
    scope_.spawn(check_levels());
    for (int phase = 0; phase < phases && !is_broken(); ++phase) {
      if (outgoing_ > 0 && phase == 1) remove_seats();
      if (outgoing_ > 0 && phase == 2) stop_outgoing();
      pay_without(rng_.pick(seats_));
      inject_fault();
      pass(rng_.between(std::chrono::milliseconds(1), std::chrono::seconds(8)));
      inject_fault();
    }
    for (const auto& validator : validators_) validator->tidy_up();
    await_convergence();
    if (!is_broken()) check_idleness();
    WorldResult result = result_of(options_, schedule_, journal_);
    result.operations = acknowledged_.size();
    result.faults = faults_;
    return result;
  }

 private:
  static constexpr int phases = 4;
  static constexpr std::size_t accounts = 6;
  struct Acknowledged {
    Uid account;
    SequenceNumber next;
    MonotonicTime at;
  };

  static SimGenesis equal_genesis(SimRng& rng, std::size_t seats) {
    SimGenesis made = make_genesis(rng, seats, accounts, Byzantine::none);
    for (ValidatorInfo& validator : made.genesis.validators) validator.weight = 1;
    for (GenesisAccount& account : made.genesis.accounts) account.balance = Amount(1'000'000'000);
    return made;
  }
  [[nodiscard]] bool is_broken() const { return !journal_.violations().empty(); }
  [[nodiscard]] bool is_honest(std::size_t seat) const { return !lister_ || seat != 0; }
  void pass(Duration time) {
    const MonotonicTime end = schedule_.now() + time;
    machine_.after(time, [] {});
    schedule_.run_until([&] { return schedule_.now() >= end || is_broken(); }, 2 * time);
  }

  void make_validators() {
    const std::uint64_t lie = options_.seed % 5;  // 4: none
    for (std::size_t seat = 0; seat < seats_; ++seat) {
      const bool lies = seat == 0 && lie < 4;
      Validator& validator = *validators_.emplace_back(std::make_unique<Validator>(
          schedule_, network_, rng_.fork(), genesis_.genesis, genesis_.validator_keys[seat], seat, seat,
          ValidatorOptions{.workers = rng_.between(1, 2), .behind_front = lies, .cools = rng_.chance(500'000)}));
      Chronicle& chronicle = chronicles_.emplace_back(seat, genesis_.genesis, rules_, journal_);
      chronicle.on_executed([this, seat](const Request& request, const Hash& /*hash*/) {
        SequenceNumber& next = executed_[seat][request.account];
        next = std::max(next, SequenceNumber(request.sequence_number.value() + 1));
      });
      validator.bucket().on_created([&](const std::string& key, ByteView bytes) { chronicle.created(key, bytes); });
      validator.bucket().on_written([this](const std::string& key) { writes_ += key == migration::healing_key; });
      if (lies)
        lister_.emplace(schedule_, network_, rng_.fork(), rules_, validator, static_cast<FalseLister::Lie>(lie));
      addresses_.push_back(validator.address());
      validator.start(rules_);
    }
    for (std::size_t i = 0; i < accounts; ++i) open_.push_back(Uid::genesis(i));
  }

  void restart_healer(std::size_t seat) {
    healers_[seat].reset();
    healers_[seat] = std::make_unique<HealerProcess>(schedule_, network_, rng_.fork(), genesis_.genesis, addresses_,
                                                     *validators_[seat]);
  }

  // The next wallet announces the epoch.
  void remove_seats() {
    std::vector<std::string> addresses;
    for (const net::Address& address : addresses_) addresses.push_back(net::to_string(address));
    Adoption decision{{Round(0), same_again(rules_, addresses)}, {}};
    for (std::size_t i = 0; i < outgoing_; ++i) decision.what.next.seats[--seats_].validator.weight = 0;
    reassign_vacant_shares(decision.what.next);
    for (const auto& validator : validators_)
      decision.votes.emplace_back(validator->seat(), sign_value(rules_.id, validator->key(), decision.what));
    ZEF_CHECK(learn(rules_, decision) == true);
  }

  void stop_outgoing() {
    for (int second = 0; healers_.size() > seats_ && !is_broken(); ++second) {
      if (second == 300) journal_.violation("H13", "healers", "an outgoing validator may never stop");
      pass(std::chrono::seconds(1));
      while (healers_.size() > seats_ && healers_.back()->healer.status().sweep.may_stop == true) {
        journal_.count("outgoing validators stopped");
        healers_.back()->validator.stop_for_good();
        healers_.pop_back();
      }
    }
  }

  // ---- wallets and faults

  void pay_without(std::size_t seat) {
    const Site site = network_.new_site();
    network_.block(site, validators_[seat]->sites().back());
    ClientProcess process(schedule_, network_, site, rules_, addresses_, rng_.fork());
    bool is_done = false;
    TaskScope scope;
    scope.spawn(pay_some(process.quorum, is_done));
    schedule_.run_until([&] { return is_done || is_broken(); }, std::chrono::hours(1));
    process.executor.kill();
  }

  // A child has the key of its parent. An operation whose outcome is unknown is simply not counted.
  Task<> pay_some(client::QuorumDriver& quorum, bool& is_done) {
    for (std::uint64_t left = std::max<std::uint64_t>(options_.operations / 40, 4); left > 0; --left) {
      const Uid account = rng_.one_of(open_);
      auto key = crypto::SigningKey::from_seed(genesis_.account_seeds[account.parts().front()]);
      const PublicKey owner = key.public_key();
      const auto found = co_await quorum.read_account(account, client::Fresh::operations);
      if (!found || found->closed) continue;
      client::AccountDriver wallet(quorum, {.account = account, .owner = owner}, std::move(key));
      const Uid child = account.child(found->next);
      const bool opens = rng_.chance(400'000), closes = !opens && account.depth() > 1 && rng_.chance(300'000);
      Operation operation = Transfer{{Payment{Account{Uid::genesis(0)}, Amount(20), {}}}};
      if (opens) operation = OpenAccount{child, owner, Amount(static_cast<std::uint64_t>(found->balance / 8))};
      if (closes) operation = CloseAccount{};
      if (!co_await wallet.run(operation)) continue;
      acknowledged_.push_back({account, SequenceNumber(found->next.value() + 1), schedule_.now()});
      if (opens) open_.push_back(child);
      if (closes) std::erase(open_, account);
    }
    is_done = true;
  }

  void inject_fault() {
    const std::size_t seat = rng_.pick(seats_);
    Validator& validator = *validators_[seat];
    const std::uint64_t kind = rng_.pick(4);
    ++faults_;
    if (kind == 0)
      validator.crash_worker(rng_.pick(validator.worker_count()),
                             rng_.between(std::chrono::milliseconds(1), std::chrono::seconds(3)), rng_.chance(500'000));
    if (kind == 1 && validator.worker_count() > 1) validator.move_shards(0, 1);
    if (kind == 2) (void)validator.bucket().state().del(migration::healing_key);
    if (kind >= 2) restart_healer(seat);
  }

  // ---- oracles

  [[nodiscard]] SequenceNumber next_at(std::size_t seat, const Uid& account) const {
    const auto found = executed_[seat].find(account);
    return found != executed_[seat].end() ? found->second : SequenceNumber();
  }

  Task<> check_levels() {
    for (;; co_await sleep_for(machine_, std::chrono::milliseconds(100))) {
      for (std::size_t seat = 0; seat < seats_; ++seat) {
        const auto level = healers_[seat]->healer.lag().state().level_as_of(schedule_.now());
        for (const Acknowledged& it : acknowledged_)
          if (is_honest(seat) && level > it.at && next_at(seat, it.account) < it.next)
            co_return journal_.violation("H6", it.account.text(),
                                         fmt::format("validator {} is level, but lacks an earlier request", seat));
      }
    }
  }

  [[nodiscard]] bool have_converged() const {
    for (std::size_t seat = 0; seat + 1 < seats_; ++seat)
      if (is_honest(seat) && executed_[seat] != executed_[seat + 1]) return false;
    return true;
  }

  void await_convergence() {
    const MonotonicTime began = schedule_.now();
    const auto is_level = [&](const auto& it) { return it->healer.lag().state().level_as_of(schedule_.now()) > began; };
    for (int second = 0; second < 300 && !is_broken(); ++second) {
      if (have_converged() && std::ranges::all_of(healers_, is_level)) return;
      pass(std::chrono::seconds(1));
    }
    if (!is_broken()) journal_.violation("I3", "healers", "the honest validators do not converge without a client");
  }

  // A liar whose counts keep changing causes passes, and so writes.
  void check_idleness() {
    const auto listed = [this] {
      std::uint64_t sum = 0;
      for (const auto& it : healers_) sum += it->healer.lag().metrics().listed;
      return sum;
    };
    if (lister_) return;
    pass(std::chrono::seconds(90));  // for the last passes, and the minute until their cursors are saved
    const auto before = std::pair(writes_, listed());
    pass(std::chrono::seconds(70));
    if (before != std::pair(writes_, listed()))
      journal_.violation("H5", "healers", "the healers of an idle network keep listing or writing");
  }

  WorldOptions options_;
  SimRng rng_{options_.seed * 0x9e3779b97f4a7c15U + 1};
  Schedule schedule_;
  SimExecutor& machine_ = schedule_.make_process();
  Journal journal_{machine_, options_.traced};
  Network network_{schedule_, rng_.fork()};
  std::size_t outgoing_ = options_.seed % 6 == 5 ? 3 : 0;  // without them, the first committee has no quorum
  std::size_t seats_ = (options_.validators > 0 ? options_.validators : 4) + outgoing_;  // with weight
  SimGenesis genesis_ = equal_genesis(rng_, seats_);
  protocol::Network rules_{genesis_.genesis};
  std::deque<Chronicle> chronicles_;
  std::vector<std::map<Uid, SequenceNumber>> executed_{seats_};  // by validator, as its WAL shows
  std::vector<std::unique_ptr<Validator>> validators_;
  std::vector<net::Address> addresses_;
  std::optional<FalseLister> lister_;  // in front of validator 0
  std::vector<std::unique_ptr<HealerProcess>> healers_{seats_};
  std::vector<Uid> open_;
  std::vector<Acknowledged> acknowledged_;
  std::uint64_t writes_ = 0;  // of the object `healing`
  std::uint64_t faults_ = 0;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace

WorldResult run_healing_world(const WorldOptions& options) { return HealingWorld(options).run(); }

}  // namespace zef::sim
