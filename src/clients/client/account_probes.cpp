#include "client/account_probes.h"

#include <algorithm>

#include "base/parallel.h"
#include "client/quorum_impl.h"

namespace zef::client {
namespace {

struct ProbeResponse {
  Weight weight = 0;
  bool has_credits = false;
  SequenceNumber next{};
};
using ProbeResponses = std::vector<ProbeResponse>;

Task<void> probe_one(ValidatorConnection& validator, const AccountProbe& probe, ProbeResponses& responses,
                     Duration timeout, bool& responds) {
  const auto answer = co_await validator.ask(QueryAccount{probe.account, {}}, timeout);
  const auto* known = answer ? std::get_if<SignedAccountState>(&*answer) : nullptr;
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  if (known != nullptr)
    responses.push_back(
        {validator.weight(), known->state.received > probe.positions.at(validator.index().value()), known->state.next});
  else if (refused != nullptr && holds_any<NotFound, InactiveAccount>(refused->why))
    responses.push_back({validator.weight()});
  else if (!answer)
    responds = false;
}

Task<bool> probe_all(QuorumDriver& members, ValidatorConnection& validator, std::span<const AccountProbe> probes,
                     std::vector<ProbeResponses>& responses) {
  bool responds = true;
  co_await in_parallel(members.executor(), probes.size(), probes.size(), [&](std::size_t i) {
    return probe_one(validator, probes[i], responses[i], members.options().query_time_max, responds);
  });
  co_return responds;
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
  const Weight quorum = members.network().committee.quorum();
  std::vector<ProbeResponses> responses(probes.size());
  const auto asking = std::make_shared<Broadcast>(members.executor());
  TaskScope scope;
  for (std::size_t i = 0; i < members.size(); ++i)
    if (ValidatorConnection& validator = members.validator(i); validator.weight() > 0)
      asking->start(scope, validator, probe_all(members, validator, probes, responses));
  co_await asking->wait_for_weight(quorum, members.executor().now() + members.options().query_time_max);
  if (asking->weight() < quorum) co_return false;
  co_await asking->wait_for_stragglers(members.options().straggler_time);  // the quorum may include a liar
  for (std::size_t i = 0; i < probes.size(); ++i) judge_probe(probes[i], responses[i], quorum);
  co_return true;
}

}  // namespace zef::client
