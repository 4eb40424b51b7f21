#include "sim/long_history.h"

#include "net/rpc.h"
#include "sim/generator.h"

namespace zef::sim {

using namespace protocol;

namespace {

// One long proof, and one request on each side of the number from which validators remember.
std::vector<Proof> unsigned_history(const NetworkId& network, const Uid& account) {
  std::vector<Proof> proofs;
  Proof proof{.account = account};
  Hash head{network.bytes};
  for (std::uint64_t number = 0; number <= proof_requests_max; ++number) {
    const Request request{first_epoch, account, SequenceNumber(number), head, Skip{}};
    head = hash_of(network, request);
    if (number + 2 < proof_requests_max) {
      proof.earlier.push_back(request);
      continue;
    }
    proof.certificate.value = Value{Confirm{request}};
    proofs.push_back(std::exchange(proof, Proof{.account = account}));
  }
  return proofs;
}

Task<void> upload_history(net::RpcClient& validator, std::vector<Proof> proofs, std::size_t& left) {
  for (const Proof& proof : proofs)
    for (bool executed = false; !executed;) {
      const auto reply = co_await validator.call(codec::encode(Query(SubmitProof{proof})), std::chrono::seconds(5));
      const auto answer = reply ? codec::decode<Answer>(*reply) : std::unexpected(codec::DecodeError::truncated);
      executed = answer && std::holds_alternative<SignedAccountState>(*answer);
    }
  --left;
}

}  // namespace

void add_long_history(Schedule& schedule, Network& network, const SimGenesis& genesis, const protocol::Network& rules,
                      const std::vector<std::unique_ptr<Validator>>& validators, const std::vector<Uid>& accounts,
                      Journal& journal) {
  const Committee& committee = rules.committee;
  for (const ValidatorInfo& validator : committee.validators())
    if (committee.total_weight() - validator.weight < committee.quorum()) return;
  SimExecutor& process = schedule.make_process();
  const auto transport = network.transport(process, network.new_site());
  std::vector<std::unique_ptr<net::RpcClient>> clients;
  std::size_t left = 0;
  TaskScope scope;
  for (const Uid& account : accounts) {
    const std::vector<Proof> history = unsigned_history(rules.id, account);
    for (std::size_t receiver = 0; receiver < committee.size(); ++receiver) {
      std::vector<Proof> proofs = history;
      for (Proof& proof : proofs)
        for (std::size_t signer = 0; signer < committee.size(); ++signer)
          if (signer != receiver)
            proof.certificate.votes.emplace_back(
                ValidatorIndex(static_cast<std::uint16_t>(signer)),
                sign_value(rules.id, genesis.validator_keys[signer], proof.certificate.value));
      clients.push_back(std::make_unique<net::RpcClient>(process, *transport, validators[receiver]->inner_address()));
      ++left;
      scope.spawn(upload_history(*clients.back(), std::move(proofs), left));
    }
  }
  if (!schedule.run_until([&] { return left == 0 || !journal.violations().empty(); }, std::chrono::seconds(20)))
    journal.violation("I6", "validator", "valid proofs are not executed in a network without faults");
  process.kill();
}

}  // namespace zef::sim
