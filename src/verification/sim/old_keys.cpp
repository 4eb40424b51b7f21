#include "sim/old_keys.h"

#include <algorithm>

#include "crypto/batch_signer.h"
#include "net/rpc.h"
#include "protocol/messages.h"
#include "protocol/signing.h"

namespace zef::sim {

using namespace protocol;

namespace {

constexpr std::size_t accounts_max = 24;
constexpr Duration answer_time_max = std::chrono::seconds(5);

constexpr std::string_view forgery_memo = "signed with old keys";

struct Thief {
  const protocol::Network& rules;
  const Committees& committees;
  const SimGenesis& genesis;
  Journal& journal;

  // Of that epoch: who has left since, and who is Byzantine.
  [[nodiscard]] std::vector<std::size_t> known_keys(Epoch epoch) const {
    std::vector<std::size_t> known = committees.members(epoch);
    std::erase_if(known, [&](std::size_t one) { return committees.is_member(one) && !genesis.byzantine[one]; });
    return known;
  }
  [[nodiscard]] std::optional<Certificate> forge(const Value& value, Epoch epoch) const {
    const Committee& committee = rules.in(epoch).committee;
    const Hash leaf = signing_leaf(rules.id, value);
    Certificate certificate{.value = value, .votes = {}};
    unsigned __int128 weight = 0;
    for (const std::size_t one : known_keys(epoch)) {
      const ValidatorIndex seat(static_cast<std::uint16_t>(genesis.indexes[one]));
      weight += committee.find(seat)->weight;
      certificate.votes.emplace_back(
          seat,
          crypto::sign_batch(genesis.validator_keys[one], std::span(&leaf, 1), batch_root_prefix(rules.id)).front());
    }
    if (weight < committee.quorum()) return std::nullopt;
    std::ranges::sort(certificate.votes, {}, [](const auto& vote) { return vote.first; });
    return certificate;
  }
  // False: the account has not come into an epoch with the newest seats there, so its old committee is needed still.
  static Task<bool> has_moved(net::RpcClient& victim, Uid account, Epoch newest) {
    const auto reply = co_await victim.call(codec::encode(Query(QueryBehind{shard_of(account), newest, std::nullopt})),
                                            answer_time_max);
    const auto answer = reply ? codec::decode<Answer>(*reply) : std::unexpected(codec::DecodeError::truncated);
    const auto* behind = answer ? std::get_if<Behind>(&*answer) : nullptr;
    co_return behind != nullptr&& std::ranges::count(behind->accounts, account) == 0;
  }
  Task<void> rob(net::RpcClient& victim, Uid account, Uid thief) const {
    if (co_await has_moved(victim, account, same_seats_since(rules, rules.newest().epoch)))
      co_await pay_from(victim, account, thief);
  }
  Task<void> pay_from(net::RpcClient& victim, Uid account, Uid thief) const {
    const Epoch newest = rules.newest().epoch;
    const auto reply = co_await victim.call(codec::encode(Query(QueryAccount{account, {}})), answer_time_max);
    const auto answer = reply ? codec::decode<Answer>(*reply) : std::unexpected(codec::DecodeError::truncated);
    const auto* state = answer ? std::get_if<SignedAccountState>(&*answer) : nullptr;
    if (state == nullptr || state->state.closed) co_return;
    Transfer transfer;
    transfer.payments.push_back({Account{thief}, Amount(10), {forgery_memo.begin(), forgery_memo.end()}});
    for (std::uint64_t epoch = 0; epoch < newest.value(); ++epoch) {
      const Request request{Epoch(epoch), account, state->state.next, state->state.head, transfer};
      auto certificate = forge(Value{Confirm{request}}, Epoch(epoch));
      if (!certificate) continue;
      journal.count("certificates by old keys");
      const Proof proof{account, {}, std::move(*certificate), std::nullopt};
      (void)co_await victim.call(codec::encode(Query(SubmitProof{proof})), answer_time_max);
    }
  }
};

Task<void> rob_all(const Thief& thief, std::vector<std::unique_ptr<net::RpcClient>>& victims, std::vector<Uid> accounts,
                   bool& done) {
  for (const Uid& account : accounts)
    for (const auto& victim : victims) co_await thief.rob(*victim, account, accounts.front());
  done = true;
}

}  // namespace

bool carries_forgery(ByteView message) { return as_text(message).contains(forgery_memo); }

Task<void> deceive_newcomer(net::RpcClient& newcomer, const SimGenesis& genesis, const Committees& committees,
                            Uid account, Journal& journal) {
  const Thief thief{committees.rules(), committees, genesis, journal};
  co_await thief.pay_from(newcomer, account, Uid::genesis(0));
}

void try_old_keys(Schedule& schedule, Network& network, SimRng rng, const SimGenesis& genesis,
                  const Committees& committees, const std::vector<std::unique_ptr<Validator>>& validators,
                  const std::vector<Uid>& accounts, Journal& journal) {
  SimExecutor& process = schedule.make_process();
  const auto transport = network.transport(process, network.new_site());
  std::vector<std::unique_ptr<net::RpcClient>> victims;
  for (const std::size_t one : committees.members(committees.rules().newest().epoch))
    if (!genesis.byzantine[one])
      victims.push_back(std::make_unique<net::RpcClient>(process, *transport, validators[one]->inner_address()));
  std::vector<Uid> chosen;
  for (std::size_t i = 0; i < std::min(accounts.size(), accounts_max); ++i)
    chosen.push_back(accounts[rng.pick(accounts.size())]);
  const Thief thief{committees.rules(), committees, genesis, journal};
  bool done = false;
  {
    TaskScope scope;
    scope.spawn(rob_all(thief, victims, std::move(chosen), done));
    schedule.run_until([&] { return done || !journal.violations().empty(); }, std::chrono::minutes(5));
  }
  process.kill();
}

}  // namespace zef::sim
