#include "sim/handover_world.h"

#include <bitset>
#include <deque>
#include <numeric>

#include "base/concurrent.h"
#include "migration/lag.h"
#include "migration/sweeper.h"
#include "protocol/effects.h"
#include "sim/chronicle.h"
#include "sim/frames.h"
#include "sim/front.h"
#include "sim/generator.h"
#include "sim/genesis.h"
#include "sim/money.h"
#include "sim/shop.h"
#include "sim/sparse_census.h"
#include "wallet/payments/payment_draft.h"
#include "wallet/recipients.h"

namespace zef::sim {
namespace {

using namespace protocol;
using client::Outcome;
using std::chrono::seconds;

constexpr Amount child_funding{5000};

class HandoverWorld {
 public:
  explicit HandoverWorld(WorldOptions options) : options_(std::move(options)) { make_validators(); }
  ~HandoverWorld() { schedule_.clear(); }
  HandoverWorld(const HandoverWorld&) = delete;
  HandoverWorld& operator=(const HandoverWorld&) = delete;

  WorldResult run() {
    network_.on_sent([this](const Sent& sent) { journal_.mix(without_request_id(sent.frame)); });
    shop_.start(false);
    open_accounts();
    if (trouble_ == Trouble::withheld) withhold_certificates();
    start_newcomers();
    shop_.stop();
    use_old_committee();
    if (trouble_ == Trouble::withheld || trouble_ == Trouble::outage) away_ = {faulty_};
    adopt(members_);
    if (rng_.chance(300'000)) run_shop(seconds(10));  // what only replaced members have appears at the sweep
    use_new_committee();
    sweep(trouble_ == Trouble::none);
    if (trouble_ == Trouble::outage) away_.clear();
    await_shop();
    if (trouble_ == Trouble::withheld) show_withheld();
    Command(*this).pay(payer, Uid::genesis(till), 777);
    await_shop();
    reports_.finish();
    check_burned();
    WorldResult result = result_of(options_, schedule_, journal_);
    result.operations = executions_.size();
    return result;
  }

 private:
  // What is wrong with validator `faulty_`. With `withheld`, it is lost after it has signed a stranger's certificates.
  enum class Trouble : std::uint8_t { none, outage, withheld, byzantine };
  enum Role : std::uint8_t { payer, till, parent, strangers };  // genesis accounts; a stranger for each seat
  static constexpr std::size_t children = 6;
  static constexpr int attempts_max = 20;

  // One run of a wallet or of an operator's command. It never reaches the validators in `away_`.
  struct Command {
    explicit Command(HandoverWorld& world_in, bool is_informed = false)
        : world(world_in), knows_epochs(is_informed || world.is_swept_ || world.rng_.chance(500'000)) {
      for (const std::size_t validator : world.away_)
        world.network_.block(site, world.validators_[validator]->sites().back());
    }
    ~Command() { executor.kill(); }
    Command(const Command&) = delete;
    Command& operator=(const Command&) = delete;

    template <class T>
    T run(Task<T> task) {
      std::optional<T> result;
      scope.spawn(
          [](Task<T> work, std::optional<T>& to) -> Task<> { to = co_await std::move(work); }(std::move(task), result));
      ZEF_CHECK(world.schedule_.run_until([&] { return result.has_value(); }, std::chrono::hours(1)));
      return std::move(*result);
    }
    // Repeats a step while its outcome is unknown.
    template <class Step>
    auto retry(Step step) {
      auto outcome = run(step());
      for (int attempt = 1; !outcome && outcome.error().kind == client::FailureKind::unavailable; ++attempt) {
        if (attempt == attempts_max) world.journal_.violation("I6", "wallet", outcome.error().message);
        if (attempt >= attempts_max) break;
        outcome = run(step());
      }
      return outcome;
    }
    client::AccountDriver& wallet(const Uid& account) {
      auto key = world.key_of(account);
      client::ChainState chain{.account = account, .owner = key.public_key()};
      wallets.emplace_back(quorum, std::move(chain), std::move(key));
      return wallets.back();
    }
    // As `zef wallet transfer`.
    Task<Outcome<void>> checked_transfer(client::AccountDriver& from, Uid to, std::uint64_t amount) {
      const client::LastCheck check = [&] { return zef::wallet::check_recipient(quorum, to); };
      const Operation transfer = Transfer{{Payment{Account{to}, Amount(amount), {}}}};
      const auto paid = co_await from.run(transfer, {.check = check});
      const bool is_closed = !paid && paid.error().kind == client::FailureKind::closed;
      if (!is_closed) ZEF_CO_TRY(paid);
      world.journal_.count(is_closed ? "payments to closed accounts refused" : "payments");
      co_return Outcome<void>{};
    }
    void pay(Role from, const Uid& to, std::uint64_t amount) {
      client::AccountDriver& driver = wallet(Uid::genesis(from));
      world.expect(retry([&] { return checked_transfer(driver, to, amount); }));
    }
    // As `zef wallet close --to`. A credit that the read misses stays in the account.
    Task<Outcome<void>> send_everything(client::AccountDriver& account) {
      ZEF_CO_TRY(co_await account.finish_pending());
      ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum.read_account(account.uid(), client::Fresh::operations));
      Payment rest{Account{Uid::genesis(till)}, Amount(0), {}};
      const Balance amount =
          found.balance - zef::wallet::transfer_fee(quorum.network(), account.uid(), {&rest, 1}).value();
      rest.amount = Amount(static_cast<std::uint64_t>(std::max<Balance>(amount, 0)));
      if (amount >= 2) ZEF_CO_TRY(co_await account.transfer({rest}));
      world.journal_.count("accounts closed");
      co_return Outcome<void>{};
    }
    Outcome<void> close(const Uid& account) {
      client::AccountDriver& driver = wallet(account);
      return retry([&] { return send_everything(driver); });
    }
    // As other software may, for a child that has only its funding. Wallets must not pay its tombstone.
    Outcome<void> close_for_good(const Uid& account) {
      const auto fee = [&](Operation operation) {
        return fee_of(quorum.network(), {first_epoch, account, {}, {}, std::move(operation)}).value();
      };
      Payment rest{Account{Uid::genesis(till)}, Amount(0), {}};
      rest.amount = Amount(child_funding.value() - fee(Transfer{{rest}}) - fee(CloseAccount{}));
      client::AccountDriver& driver = wallet(account);
      for (const Operation& operation : {Operation(Transfer{{rest}}), Operation(CloseAccount{})})
        ZEF_TRY(retry([&] { return driver.run(operation); }));
      return {};
    }

    HandoverWorld& world;
    bool knows_epochs;
    SimExecutor& executor = world.schedule_.make_process();
    SimRng rng = world.rng_.fork();
    Site site = world.network_.new_site();
    const protocol::Network rules = world.known_rules(knows_epochs);
    std::unique_ptr<net::Transport> transport =
        skip_empty_shards(world.network_.transport(executor, site), executor,
                          [this](ShardId shard) { return world.occupied_[shard.value()]; });
    client::QuorumDriver quorum{executor, rng, *transport, rules, world.addresses_, ClientProcess::options()};
    std::deque<client::AccountDriver> wallets;
    TaskScope scope;
  };

  static SimGenesis equal_genesis(SimRng& rng, std::size_t seats) {
    SimGenesis made = make_genesis(rng, seats, strangers + seats, Byzantine::none);
    for (ValidatorInfo& validator : made.genesis.validators) {
      validator.weight = 1;
      validator.reward_account = Uid::genesis(payer);
    }
    for (GenesisAccount& account : made.genesis.accounts) account.balance = Amount(1'000'000);
    return made;
  }
  [[nodiscard]] protocol::Network known_rules(bool with_epochs) const {
    protocol::Network rules(genesis_.genesis);
    if (with_epochs)
      for (const Adoption& decision : rules_.epochs->decisions()) ZEF_CHECK(learn(rules, decision));
    return rules;
  }
  // A child has the key of its parent.
  [[nodiscard]] crypto::SigningKey key_of(const Uid& account) const {
    return crypto::SigningKey::from_seed(genesis_.account_seeds[account.parts().front()]);
  }
  [[nodiscard]] static Uid child(std::size_t number) { return Uid::genesis(parent).child(SequenceNumber(number)); }
  template <class T>
  void expect(const Outcome<T>& outcome) {
    if (!outcome) journal_.violation("I6", "wallet", "an honest wallet fails: " + outcome.error().message);
  }
  void pass(Duration time) {
    bool over = false;
    machine_.after(time, [&] { over = true; });
    schedule_.run_until([&] { return over; }, 2 * time);
  }

  void make_validators() {
    const std::uint64_t replaced = rng_.between(100'000, 900'000);
    const std::size_t at_least = trouble_ == Trouble::withheld ? faulty_ : rng_.pick(seats_);
    for (std::size_t seat = 0; seat < seats_; ++seat) {
      members_.push_back(seat);
      if (seat != at_least && !rng_.chance(replaced)) continue;
      KeySeed seed;
      rng_.fill(seed);
      members_.back() = genesis_.validator_keys.size();
      genesis_.validator_keys.push_back(crypto::SigningKey::from_seed(seed));
      genesis_.indexes.push_back(seat);
    }
    for (std::size_t i = 0; i < genesis_.validator_keys.size(); ++i) {
      const bool lies = trouble_ == Trouble::byzantine && i == faulty_;
      Validator& validator = *validators_.emplace_back(std::make_unique<Validator>(
          schedule_, network_, rng_.fork(), genesis_.genesis, genesis_.validator_keys[i], i, genesis_.indexes[i],
          ValidatorOptions{.workers = rng_.between(1, 2), .newcomer = i >= seats_, .behind_front = lies}));
      Chronicle& chronicle = chronicles_.emplace_back(i, genesis_.genesis, rules_, journal_);
      chronicle.on_executed([this](const Request& request, const Hash& hash) { record(request, hash); });
      validator.bucket().on_created([&](const std::string& key, ByteView bytes) { chronicle.created(key, bytes); });
      if (lies) {
        chronicle.set_byzantine();
        front_.emplace(schedule_, network_, rng_.fork(), rules_, validator, pool_, stranger_key_, journal_);
      }
      if (i >= seats_) continue;
      addresses_.push_back(validator.address());
      validator.start(rules_);
    }
    for (std::size_t i = 0; i < genesis_.genesis.accounts.size(); ++i) occupied_.set(shard_of(Uid::genesis(i)).value());
  }

  void record(const Request& request, const Hash& hash) {
    reports_.executed(request);
    if (!executions_.contains(hash)) may_burn_ += amount_burned(request);
    if (++executions_[hash] == rules_.committee.quorum()) reports_.settled(request);
    if (const auto* open = std::get_if<OpenAccount>(&request.operation)) occupied_.set(shard_of(open->new_id).value());
  }

  void open_accounts() {
    Command command(*this);
    client::AccountDriver& opener = command.wallet(Uid::genesis(parent));
    for (std::size_t i = 0; i < children; ++i) {
      const OpenAccount open{child(i), key_of(child(i)).public_key(), child_funding};
      expect(command.retry([&] { return opener.run(open); }));
    }
    pass(seconds(1));
  }

  // Each stranger gets a certificate with the vote of `faulty_`, and the other validators' votes for a rival. Without
  // the standing of `faulty_`, the next committee cannot rule out either (E5).
  void withhold_certificates() {
    Command command(*this);
    for (std::size_t seat = 0; seat < seats_; ++seat) {
      const Uid account = Uid::genesis(strangers + seat);
      const crypto::SigningKey key = key_of(account);
      Request request{first_epoch, account, {}, Hash{rules_.id.bytes}, Skip{}};
      const Request rival = request;
      request.operation = Transfer{{Payment{Account{Uid::genesis(till)}, Amount(2), {}}}};
      if (rng_.chance(100'000)) request.operation = OpenAccount{account.child({}), key.public_key(), Amount(100)};
      Certificate certificate{{Confirm{request}}, {}};
      for (std::size_t voter = 0; voter < seats_; ++voter) {
        const bool certifies = (voter + seats_ - faulty_) % seats_ < rules_.committee.quorum();
        const Request& shown = certifies ? request : rival;
        const SubmitOrder order{{shown, key.public_key(), sign_value(rules_.id, key, shown), {}}};
        const Vote vote =
            std::get<Voted>(command.run(command.quorum.validator(voter).ask(order, seconds(5))).value()).vote;
        if (certifies) certificate.votes.emplace_back(vote.validator, vote.signature);
      }
      withheld_.push_back({account, {}, std::move(certificate), {}});
    }
  }

  void start_newcomers() {
    for (std::size_t i = seats_; i < validators_.size(); ++i) validators_[i]->start(rules_);
    pass(seconds(2));
    Command command(*this);
    RootCaches caches = make_caches(rules_.committee, 1, 1, 0);
    const protocol::Network next(with_newcomers());
    for (std::size_t i = seats_; i < validators_.size() && rng_.chance(850'000); ++i) {
      protocol::Network seated(genesis_.genesis);
      seated.committee = next.committee;
      client::ValidatorConnection newcomer(command.executor, *command.transport, seated, caches, validators_[i]->seat(),
                                           validators_[i]->address());
      migration::BatchLinks links(command.quorum);
      migration::Lag lag(links, newcomer, {});
      (void)command.run(lag.become_level());
    }
  }
  [[nodiscard]] Genesis with_newcomers() const {
    Genesis genesis = genesis_.genesis;
    for (std::size_t seat = 0; seat < seats_; ++seat)
      genesis.validators[seat].public_key = validators_[members_[seat]]->key().public_key();
    return genesis;
  }

  // While the operators vote. Each command may miss a validator.
  void use_old_committee() {
    for (std::size_t i = 0; i < children; ++i) {
      away_.clear();
      if (trouble_ != Trouble::byzantine && rng_.chance(700'000)) away_ = {rng_.pick(seats_)};
      Command command(*this);
      if (i % 2 == 0) expect(command.close_for_good(child(i)));
      if (i % 2 == 1) command.pay(payer, child(i), 1000);
      pass(seconds(1));
    }
    away_.clear();
  }

  void adopt(const std::vector<std::size_t>& members) {
    const protocol::Network& newest = rules_.newest();
    NewEpoch next = same_again(newest, std::vector<std::string>(seats_, "-"));
    for (std::size_t seat = 0; seat < seats_; ++seat) {
      next.seats[seat].validator.public_key = validators_[members[seat]]->key().public_key();
      next.seats[seat].address = net::to_string(validators_[members[seat]]->address());
    }
    Adoption decision{{Round(0), std::move(next)}, {}};
    for (const auto& validator : validators_)
      if (newest.committee.is_member(validator->key().public_key()))
        decision.votes.emplace_back(validator->seat(), sign_value(rules_.id, validator->key(), decision.what));
    std::ranges::sort(decision.votes, {}, [](const auto& vote) { return vote.first; });
    ZEF_CHECK(learn(rules_, decision) == true);
    Command operators(*this, true);
    (void)operators.run(operators.quorum.teach_all());
  }

  void use_new_committee() {
    std::vector<std::size_t> order(children - 1);
    std::iota(order.begin(), order.end(), 1);
    std::ranges::rotate(order, order.begin() + static_cast<std::ptrdiff_t>(rng_.pick(order.size())));
    for (const std::size_t i : order) {
      if (i % 2 == 0 || rng_.chance(500'000)) Command(*this).pay(payer, child(i), 1000);
      pass(seconds(1));
      if (i % 2 == 0) continue;
      if (i == order.back())
        race_with_close(child(i));
      else
        expect(Command(*this).close(child(i)));
    }
  }

  void race_with_close(const Uid& account) {
    constexpr std::uint64_t amount = 7;
    Command paying(*this);
    client::AccountDriver& driver = paying.wallet(Uid::genesis(payer));
    Concurrent payment(paying.executor, paying.checked_transfer(driver, account, amount));
    (void)Command(*this).close(account);
    (void)paying.run(payment.result());
    expect(paying.retry([&] { return driver.finish_pending(); }));
  }

  void sweep(bool must_end) {
    Command operators(*this);
    const migration::SweepReport report = operators.run(migration::Sweeper(operators.quorum, {}).run());
    journal_.count("accounts that sweeps call stuck", report.stuck.size());
    if (must_end && (!report.left.empty() || !report.lagging.empty() || !report.unfinished.empty()))
      journal_.violation("I6", "sweep", "a sweep fails although every member responds");
    is_swept_ = true;
    if (options_.seed % 3 == 2 && report.is_swept() && report.awaited.empty()) stop_outgoing();
  }

  // H13. The shop has no directory, so it needs an honest member of the genesis that tells it of the epoch.
  void stop_outgoing() {
    const auto stays = [this](std::size_t member) { return member < seats_ && member != faulty_; };
    if (std::ranges::none_of(members_, stays)) return;
    for (std::size_t seat = 0; seat < seats_; ++seat) {
      if (members_[seat] == seat || validators_[seat]->is_stopped()) continue;
      journal_.count("outgoing validators stopped");
      validators_[seat]->stop_for_good();
    }
  }

  // At the last moment at which E11 trusts them, each to one validator. The others can never follow.
  void show_withheld() {
    {
      Command stranger(*this);
      for (std::size_t seat = 0; seat < seats_; ++seat) {
        const auto answer = stranger.run(stranger.quorum.validator(seat).ask(SubmitProof{withheld_[seat]}, seconds(5)));
        if (answer && std::holds_alternative<SignedAccountState>(*answer)) journal_.count("validators left ahead");
      }
    }
    adopt(members_);
    sweep(true);
  }

  void run_shop(Duration limit) {
    shop_.start(false);
    schedule_.run_until([this] { return reports_.complete(); }, limit);
    shop_.stop();
  }
  void await_shop() {
    run_shop(std::chrono::minutes(1));
    if (!reports_.complete()) reports_.finish();
  }

  void check_burned() {
    pass(seconds(1));
    for (const auto& validator : validators_)
      if (const Balance burned = validator->totals().burned; burned > may_burn_)
        journal_.violation("burned", fmt::format("validator {}", validator->index()),
                           fmt::format("honest wallets have destroyed {} that they were not told to burn",
                                       balance_text(burned - may_burn_)));
  }

  WorldOptions options_;
  SimRng rng_{options_.seed * 0x9e3779b97f4a7c15U + 1};
  Schedule schedule_;
  SimExecutor& machine_ = schedule_.make_process();
  Journal journal_{machine_, options_.traced};
  Network network_{schedule_, rng_.fork()};
  std::size_t seats_ = options_.seed % 5 == 0 ? 7 : 4;
  Trouble trouble_ = static_cast<Trouble>(options_.seed % 4);
  std::size_t faulty_ = rng_.pick(seats_);
  SimGenesis genesis_ = equal_genesis(rng_, seats_);
  protocol::Network rules_{genesis_.genesis};
  crypto::SigningKey stranger_key_ = key_of(Uid::genesis(strangers));
  std::deque<Chronicle> chronicles_;
  std::vector<std::unique_ptr<Validator>> validators_;
  std::vector<net::Address> addresses_;  // of the genesis
  std::vector<std::size_t> members_;     // of the new committee, by seat
  std::vector<std::size_t> away_;
  Pool pool_;
  std::optional<Front> front_;
  std::bitset<shard_count> occupied_;
  std::map<Hash, std::size_t> executions_;
  std::vector<Proof> withheld_;
  Balance may_burn_ = 0;   // the payments to `Burn` in executed requests, which are all tags and stamps
  bool is_swept_ = false;  // commands then know all epochs from a file
  Workload workload_;
  Reports reports_{journal_};
  Liveness liveness_{journal_};
  Shop shop_{{schedule_, network_, genesis_.genesis, addresses_, workload_, reports_, liveness_, journal_},
             {Uid::genesis(till)},
             rng_.fork()};
};

}  // namespace

WorldResult run_handover_world(const WorldOptions& options) { return HandoverWorld(options).run(); }

}  // namespace zef::sim
