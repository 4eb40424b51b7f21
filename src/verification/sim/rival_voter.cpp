#include "sim/rival_voter.h"

#include "protocol/votes.h"
#include "sim/generator.h"
#include "worker/worker.h"

namespace zef::sim {

using namespace protocol;

RivalVoter::RivalVoter(SimExecutor& process, Network& network, SimRng rng, const SimGenesis& genesis,
                       Validator& validator, Journal& journal, std::size_t spare)
    : process_(process),
      transport_(network.transport(process, network.new_site())),
      rng_(rng),
      genesis_(genesis),
      network_(network_id_of(genesis.genesis)),
      validator_(validator),
      journal_(journal),
      spare_(spare) {
  for (const KeySeed& seed : genesis.account_seeds) accounts_.push_back({crypto::SigningKey::from_seed(seed)});
  scope_.spawn(run());
}

Task<> RivalVoter::run() {
  for (;;) {
    co_await sleep_for(process_, rng_.between(std::chrono::milliseconds(1), std::chrono::milliseconds(60)));
    const std::size_t account = rng_.pick(accounts_.size() - spare_);
    const std::size_t next = accounts_[account].chain.size();
    ask(account, rng_.chance(700'000) ? next : next - rng_.pick(std::min<std::size_t>(next, 3) + 1));
  }
}

void RivalVoter::add_erased_votes(const worker::Worker& worker) {
  for (std::size_t account = accounts_.size() - std::exchange(spare_, 0); account < accounts_.size(); ++account) {
    if (!worker.serves(shard_of(Uid::genesis(account)))) continue;
    ++accounts_[account].votes[0];
    ask(account, 0);
  }
}

void RivalVoter::ask_everywhere() {
  for (std::size_t account = 0; account < accounts_.size(); ++account)
    for (std::size_t number = 0; number <= accounts_[account].chain.size(); ++number) ask(account, number);
}

void RivalVoter::ask(std::size_t account, std::size_t number) {
  const Uid uid = Uid::genesis(account);
  const Hash previous =
      number == 0
          ? Hash{network_.bytes}
          : hash_of(network_, std::get<Confirm>(accounts_[account].chain[number - 1].certificate.value.kind).request);
  for (const worker::Worker* worker : validator_.workers()) {
    if (!worker->serves(shard_of(uid))) continue;
    const Payment unique{.recipient = protocol::Account{Uid::genesis((account + 1) % accounts_.size())},
                         .amount = Amount(2 + ++orders_)};
    scope_.spawn(send(worker->id(), worker->client_address(), account,
                      {first_epoch, uid, SequenceNumber(number), previous, Transfer{{unique}}}));
  }
}

// Without this validator's own vote, from which it would learn that it has lost one.
void RivalVoter::certify(Account& account, const Request& request) {
  Proof& proof = account.chain.emplace_back(Proof{.account = request.account});
  proof.certificate.value = Value{Confirm{request}};
  for (std::uint16_t signer = 1; signer < 4; ++signer)
    proof.certificate.votes.emplace_back(
        ValidatorIndex(signer), sign_value(network_, genesis_.validator_keys[signer], proof.certificate.value));
}

Task<> RivalVoter::send(ledger::WorkerId worker, net::Address address, std::size_t index, Request request) {
  constexpr Duration timeout = std::chrono::seconds(20);
  Account& account = accounts_[index];
  const std::size_t number = request.sequence_number.value();
  auto& client = clients_[worker];
  if (!client) client = std::make_unique<net::RpcClient>(process_, *transport_, address);
  if (number > 0)
    client->call(codec::encode(Query(SubmitProof{account.chain[number - 1]})), timeout, [](const Result<Bytes>&) {});
  const RequestOrder order{
      .request = request, .owner = account.key.public_key(), .signature = sign_value(network_, account.key, request)};
  const auto reply = co_await client->call(codec::encode(Query(SubmitOrder{order})), timeout);
  if (!reply) co_return;
  const Answer answer = codec::decode<Answer>(*reply).value();
  if (std::holds_alternative<Voted>(answer)) {
    ++account.votes[number];
    journal_.event("worker {} votes for account {} at {}", worker.hex(), request.account.text(), number);
    journal_.count("storage: votes");
  }
  if (number == account.chain.size() && rng_.chance(account.votes.contains(number) ? 600'000 : 100'000))
    certify(account, request);
}

void RivalVoter::judge() {
  for (std::size_t account = 0; account < accounts_.size(); ++account) {
    for (const auto& [number, votes] : accounts_[account].votes) {
      journal_.count("storage: votes judged", votes);
      if (votes > 1)  // no request is sent twice
        journal_.violation("votes", "",
                           fmt::format("the key signed two requests for account {} at {} (shard {})", account, number,
                                       shard_of(Uid::genesis(account)).value()));
    }
  }
}

}  // namespace zef::sim
