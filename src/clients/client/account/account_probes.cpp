#include "client/account/account_probes.h"

#include <algorithm>

#include "client/quorum/credit_reader.h"
#include "client/quorum/quorum_impl.h"

namespace zef::client {
namespace {

struct ProbeResponse {
  Weight weight = 0;
  bool has_credits = false;
  SequenceNumber next{};
};
using ProbeResponses = std::vector<ProbeResponse>;

// The probes of one call.
struct Probing {
  Weight quorum;
  std::vector<ProbeResponses> responses;
  std::vector<Weight> heard = std::vector<Weight>(responses.size());
  std::size_t with_quorum = 0;
};

Task<bool> probe_one(ValidatorConnection& validator, const AccountProbe& probe, Probing& probing, std::size_t place) {
  const auto answer = co_await validator.ask(QueryAccount{probe.account, {}}, credit_answer_time_max);
  const auto* known = answer ? std::get_if<SignedAccountState>(&*answer) : nullptr;
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  if (known == nullptr && (refused == nullptr || !holds_any<NotFound, InactiveAccount>(refused->why))) co_return false;
  ProbeResponse& response = probing.responses[place].emplace_back(validator.weight());
  if (known != nullptr) {
    response.has_credits = known->state.received > probe.positions.at(validator.index().value());
    response.next = known->state.next;
  }
  const Weight before = std::exchange(probing.heard[place], probing.heard[place] + response.weight);
  if (before < probing.quorum && probing.heard[place] >= probing.quorum) ++probing.with_quorum;
  co_return true;
}

void judge_probe(AccountProbe& probe, ProbeResponses& responses, Weight quorum) {
  std::ranges::sort(responses, {}, &ProbeResponse::next);
  Weight heard = 0, unchanged = 0;
  probe.next = SequenceNumber(SequenceNumber::max);
  for (const ProbeResponse& response : responses) {
    unchanged += response.has_credits ? 0 : response.weight;
    heard += response.weight;
    if (heard >= quorum) probe.next = std::min(probe.next, response.next);
  }
  probe.has_credits = unchanged < quorum;
}

}  // namespace

Task<bool> probe_accounts(QuorumDriver& members, std::span<AccountProbe> probes) {
  Executor& executor = members.executor();
  Probing probing{members.network().committee.quorum(), std::vector<ProbeResponses>(probes.size())};
  const auto asking = std::make_shared<Broadcast>(executor);
  TaskScope scope;
  for (std::size_t i = 0; i < members.size(); ++i)
    for (std::size_t place = 0; place < probes.size() && members.validator(i).weight() > 0; ++place)
      asking->start(scope, probe_one(members.validator(i), probes[place], probing, place));
  co_await asking->wait(executor.now() + credit_answer_time_max, [&] { return probing.with_quorum == probes.size(); });
  if (probing.with_quorum == 0) co_return false;
  const auto judge_all = [&] {
    for (std::size_t i = 0; i < probes.size(); ++i) judge_probe(probes[i], probing.responses[i], probing.quorum);
  };
  judge_all();
  if (std::ranges::none_of(probes, &AccountProbe::has_credits)) co_return true;
  co_await asking->wait(executor.now() + members.options().straggler_time);  // the quorum may include a liar
  judge_all();
  co_return true;
}

}  // namespace zef::client
