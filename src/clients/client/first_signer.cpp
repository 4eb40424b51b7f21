#include "client/first_signer.h"

#include <algorithm>
#include <array>

#include "base/backoff.h"
#include "client/quorum_impl.h"
#include "crypto/batch_signer.h"
#include "protocol/group.h"

namespace zef::client {
namespace {

struct SignaturesQuery : Broadcast {
  using Broadcast::Broadcast;
  RequestOrder order;
  std::map<Signature, Weight> weights;

  Task<bool> ask(QuorumDriver& quorum, ValidatorConnection& validator, AskPending query) {
    const Duration limit = quorum.options().query_time_max;
    auto answer = co_await validator.ask(query, limit);
    if (answer && !std::holds_alternative<PendingOrder>(*answer)) {  // all clients must count the same votes
      (void)co_await validator.ask(SubmitOrder{order}, limit);
      answer = co_await validator.ask(query, limit);
    }
    const auto* held = answer ? std::get_if<PendingOrder>(&*answer) : nullptr;
    crypto::RootCache roots(1);
    // A client that only completes the request signs it without a second leaf.
    if (held != nullptr && held->order.request == order.request && held->order.owner == order.owner &&
        held->order.signature.size > 1 && is_authorised(quorum.network().id, roots, held->order))
      weights[held->order.signature.signature] += validator.weight();
    co_return answer.has_value();
  }

  // Of equal weights, the lowest signature.
  [[nodiscard]] std::pair<Signature, Weight> leader() const {
    if (weights.empty()) return {order.signature.signature, 0};
    return *std::ranges::max_element(weights, {}, [](const auto& it) { return it.second; });
  }
};

Task<bool> is_executed_anywhere(QuorumDriver& quorum, const Request& request) {
  const auto found = co_await quorum.query_account(request.account);
  const auto has_passed = [&](const auto& answer) { return answer.second.next > request.sequence_number; };
  if (!found || std::ranges::none_of(found->answers, has_passed)) co_return false;
  co_return (co_await quorum.fetch_proof(request.account, request.sequence_number)).has_value();
}

}  // namespace

BatchSignature unique_signature(const NetworkId& network, const crypto::SigningKey& key, const Request& request,
                                Rng& rng) {
  std::array<Hash, 2> leaves{signing_leaf(network, request)};
  rng.fill(leaves[1].bytes);
  return crypto::sign_batch(key, leaves, batch_root_prefix(network)).front();
}

Task<bool> is_first_signer(QuorumDriver& quorum, RequestOrder order, const crypto::SigningKey& key) {
  const auto& options = quorum.options();
  const Request& request = order.request;
  const Weight needed = quorum.network().committee.quorum();
  const AskPending query = ask_pending(quorum.network().id, {request.account, request.sequence_number}, key);
  const auto held = std::make_shared<SignaturesQuery>(quorum.executor());
  held->order = order;
  TaskScope scope;
  for (std::size_t i = 0; i < quorum.size(); ++i)
    if (ValidatorConnection& validator = quorum.validator(i); validator.weight() > 0)
      held->start(scope, validator, held->ask(quorum, validator, query));
  co_await held->wait_for_weight(needed, quorum.executor().now() + options.query_time_max, options.standing_time,
                                 [&] { return held->leader().second >= needed; });
  const auto [signature, weight] = held->leader();
  if (signature == order.signature.signature)
    co_return weight >= needed || !co_await is_executed_anywhere(quorum, request);
  co_await yield_to_signer(quorum, request);
  co_return false;
}

Task<void> yield_to_signer(QuorumDriver& quorum, Request request) {
  const auto& options = quorum.options();
  const MonotonicTime give_up = quorum.executor().now() + options.yield_time;
  Backoff delays(options.retry_delay_min, options.retry_delay_max);
  while (quorum.executor().now() < give_up && !co_await is_executed_anywhere(quorum, request))
    co_await sleep_for(quorum.executor(), delays.take());
}

}  // namespace zef::client
