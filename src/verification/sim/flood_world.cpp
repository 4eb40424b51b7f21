#include "sim/flood_world.h"

#include "base/parallel.h"
#include "client/connection/retry.h"
#include "sim/flooder.h"
#include "sim/genesis.h"

namespace zef::sim {
namespace {

using namespace protocol;

class FloodWorld {
 public:
  explicit FloodWorld(const WorldOptions& options) : options_(options) {}
  ~FloodWorld() {
    client_.kill();
    schedule_.clear();
  }
  FloodWorld(const FloodWorld&) = delete;
  FloodWorld& operator=(const FloodWorld&) = delete;

  WorldResult run() {
    forbid_overflows(network_, journal_);
    validator_.start(rules_);
    schedule_.run_until([this] { return validator_.complete(); }, duration);
    scope_.spawn(play());
    schedule_.run_until([this] { return finished_ || !journal_.violations().empty(); }, 10 * duration);
    if (!finished_ && journal_.violations().empty())
      journal_.violation("bystander", "", "the validator does not store the large values");
    return {.seed = options_.seed,
            .operations = payments_,
            .digest = journal_.digest(),
            .steps = schedule_.steps(),
            .virtual_time = schedule_.now().time_since_epoch(),
            .violations = journal_.violations(),
            .counters = journal_.counters(),
            .trace = journal_.trace("", 100)};
  }

 private:
  static constexpr Duration duration = std::chrono::seconds(15);
  static constexpr Duration deadline = std::chrono::seconds(1);  // of a payment, and of one page
  static constexpr std::uint64_t long_requests = 1024;           // these, and the epochs, exceed a scaled frame
  static constexpr std::uint64_t epochs = 96;
  // Genesis accounts. The neighbour shares the flooder's address.
  enum Role : std::uint8_t { flooder, long_history, payer, neighbour, roles };

  struct Client {
    Client(FloodWorld& world, Site site, Role role)
        : transport(world.network_.transport(world.client_, site)),
          rpc(world.client_, *transport, world.validator_.address()),
          key(crypto::SigningKey::from_seed(world.genesis_.account_seeds[role])),
          state{.account = Uid::genesis(role), .head = Hash{world.rules_.id.bytes}} {}
    std::unique_ptr<net::Transport> transport;
    net::RpcClient rpc;
    crypto::SigningKey key;
    AccountState state;
  };

  static SimGenesis equal_genesis(SimRng& rng) {
    SimGenesis made = make_genesis(rng, 4, roles, Byzantine::none);
    for (ValidatorInfo& validator : made.genesis.validators) validator.weight = 1;
    for (GenesisAccount& account : made.genesis.accounts) account.balance = Amount(1'000'000);
    return made;
  }
  static Transfer burns(std::size_t count) {
    Transfer transfer;
    transfer.payments.resize(count, {Burn{}, Amount(2), {}});
    for (Payment& payment : transfer.payments) payment.memo.resize(64);
    return transfer;
  }
  BallotVotes other_votes(const auto& value) const {
    BallotVotes votes;
    for (std::uint16_t i = 0; i < 4; ++i)
      if (i != index_) votes.emplace_back(ValidatorIndex(i), sign_value(rules_.id, genesis_.validator_keys[i], value));
    return votes;
  }
  SubmitOrder order_of(const Client& client, Operation operation) const {
    const Request request{rules_.newest().epoch, client.state.account, client.state.next, client.state.head,
                          std::move(operation)};
    return {{request, client.key.public_key(), sign_value(rules_.id, client.key, request), {}}};
  }
  // Certifies the client's next `count` requests.
  SubmitProof advance(Client& client, const Operation& operation, std::size_t count = 1) const {
    AccountState& state = client.state;
    Proof proof{.account = state.account};
    for (std::size_t i = 0; i < count; ++i) {
      proof.earlier.push_back({rules_.newest().epoch, state.account, state.next, state.head, operation});
      state.head = hash_of(rules_.id, proof.earlier.back());
      state.next = SequenceNumber(state.next.value() + 1);
    }
    const Value value{Confirm{proof.earlier.back()}};
    proof.earlier.pop_back();
    proof.certificate = {value, other_votes(value)};
    return {std::move(proof)};
  }

  // The oracle: the expected response arrives by `until`. Retries are those of the shipped client.
  template <class Expected>
  Task<> expect(Client& client, Query query, MonotonicTime until) {
    const auto bytes = std::make_shared<const Bytes>(codec::encode(query));
    pool_.add_query(*bytes);
    std::string outcome = "misses its deadline";
    if (const auto response = co_await client::call_with_retries(client_, client.rpc, bytes, until - client_.now())) {
      journal_.mix(*response);
      const Answer answer = codec::decode<Answer>(*response).value();
      if (std::holds_alternative<Expected>(answer)) co_return;
      const Refusal& why = std::get<Refused>(answer).why;
      if (!std::holds_alternative<Overloaded>(why)) outcome = "is refused: " + describe(why);
    }
    journal_.violation("bystander", "", fmt::format("a bystander's query of kind {} {}", query.index(), outcome));
  }

  Task<> store_large_values(Client& attacker, Client& reader) {
    const MonotonicTime until = client_.now() + 4 * duration;
    for (std::uint64_t i = 0; i < epochs; ++i) {
      const Adopt adopt{Round(0), same_again(rules_.newest(), {"v0:7000", "v1:7000", "v2:7000", "v3:7000"})};
      ShowEpochs shown;
      shown.decisions.push_back({adopt, other_votes(adopt)});
      ZEF_CHECK(learn(rules_, shown.decisions.front()));
      co_await expect<KnownEpochs>(reader, std::move(shown), until);
    }
    while (reader.state.next.value() < long_requests)
      co_await expect<SignedAccountState>(reader, advance(reader, Skip{}, 64), until);
    for (std::uint64_t left = rng_.between(1, 12); left > 0; --left)
      co_await expect<SignedAccountState>(attacker, advance(attacker, burns(100)), until);
    co_await expect<Voted>(attacker, order_of(attacker, burns(100)), until);
  }
  // As a shop does at its start: more queries at once than the validator admits.
  Task<> read_in_bulk(Client& client) {
    constexpr std::size_t queries = 200;
    const MonotonicTime until = client_.now() + duration;
    co_await in_parallel(client_, queries, queries, [&](std::size_t) {
      return expect<SignedAccountState>(client, QueryAccount{client.state.account, {}}, until);
    });
  }
  Task<> keep_paying(Client& client) {
    for (;; ++payments_) {
      co_await sleep_for(client_, rng_.between(deadline / 10, deadline));
      const MonotonicTime until = client_.now() + deadline;
      const Transfer transfer = burns(rng_.chance(500'000) ? 1 : 16);
      co_await expect<SignedAccountState>(client, QueryAccount{client.state.account, {}}, until);
      co_await expect<Voted>(client, order_of(client, transfer), until);
      co_await expect<SignedAccountState>(client, advance(client, transfer), until);
    }
  }
  Task<> keep_reading(Client& client) {
    for (;;) {
      co_await sleep_for(client_, deadline / 4);
      const SequenceNumber from(rng_.pick(long_requests));
      co_await expect<ExecutedPage>(client, QueryExecuted{client.state.account, from, 256}, client_.now() + deadline);
      co_await expect<KnownEpochs>(client, AskEpochs{Epoch(rng_.pick(epochs))}, client_.now() + deadline);
    }
  }
  Task<> play() {
    const Site shared = network_.new_site();
    Client attacker(*this, shared, flooder);
    Client near(*this, shared, neighbour);
    Client far(*this, network_.new_site(), payer);
    Client reader(*this, network_.new_site(), long_history);
    co_await store_large_values(attacker, reader);
    co_await read_in_bulk(reader);
    for (Client* client : {&near, &far})  // a certificate moves the account into the newest epoch (E7)
      co_await expect<SignedAccountState>(*client, advance(*client, Skip{}), client_.now() + deadline);
    Generator generator(rules_, pool_, {.owner = &attacker.key, .validators = {}}, rng_.fork());
    generator.accounts()[attacker.state.account] = attacker.state;
    const Flooder flood({schedule_, network_, shared, {validator_.address()}, std::chrono::milliseconds(10), journal_},
                        std::move(generator), rng_.fork());
    TaskScope bystanders;
    bystanders.spawn(keep_paying(near));
    bystanders.spawn(keep_paying(far));
    bystanders.spawn(keep_reading(reader));
    network_.set_fault_rates({.delay_min = std::chrono::milliseconds(8), .delay_max = std::chrono::milliseconds(12)});
    co_await sleep_for(client_, duration);
    finished_ = true;
  }

  WorldOptions options_;
  SimRng rng_{options_.seed * 0x9e3779b97f4a7c15U + 3};
  std::size_t index_ = 1 + options_.seed % 2;  // validator 2 has its key outside the process
  Schedule schedule_;
  SimExecutor& client_ = schedule_.make_process();
  Journal journal_{client_, options_.traced};
  Network network_{schedule_, rng_.fork()};
  SimGenesis genesis_ = equal_genesis(rng_);
  protocol::Network rules_{genesis_.genesis};
  Validator validator_{schedule_,
                       network_,
                       rng_.fork(),
                       genesis_.genesis,
                       genesis_.validator_keys[index_],
                       index_,
                       index_,
                       {.workers = 1, .checkpoint_period = std::chrono::milliseconds(300), .scaled = true}};
  Pool pool_;
  std::uint64_t payments_ = 0;
  bool finished_ = false;
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace

WorldResult run_flood_world(const WorldOptions& options) { return FloodWorld(options).run(); }

}  // namespace zef::sim
