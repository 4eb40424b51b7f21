#include "drills/drill_load.h"

#include <algorithm>
#include <utility>

#include "base/parallel.h"
#include "drills/demo_check.h"
#include "drills/demo_double_spend.h"

namespace zef::drills {
namespace {

using namespace protocol;
using namespace std::chrono_literals;

constexpr std::size_t load_connections = 4;
constexpr Duration answer_time_max = 40s;  // longer than any drill's trouble: what takes longer is an error
constexpr Duration again_after = 100ms;
constexpr Duration quiet_time_max = 60s;

// Whether the validator says that it has not reached the request's sequence number.
bool is_behind(const client::ValidatorError& error, const Request& request) {
  const auto* refusal = std::get_if<Refusal>(&error);
  const auto* unexpected = std::get_if<UnexpectedSequenceNumber>(refusal);
  const auto* missing = std::get_if<MissingOperations>(refusal);
  return (unexpected != nullptr && unexpected->expected < request.sequence_number) ||
         (missing != nullptr && missing->next < request.sequence_number);
}

}  // namespace

DrillLoad::DrillLoad(Parts parts)
    : parts_(std::move(parts)),
      caches_{crypto::RootCache(16384), crypto::RootCache(1024)},
      acknowledged_(parts_.network),
      pace_(parts_.executor, parts_.accounts.size(), [this](std::size_t account) { return pay(account); }) {
  for (std::size_t i = 0; i < load_connections; ++i)
    connections_.push_back(std::make_unique<client::ValidatorConnection>(
        parts_.executor, parts_.transport, parts_.network, caches_, ValidatorIndex(0), parts_.validator));
  for (std::size_t i = 0; i < parts_.accounts.size(); ++i)
    chains_.push_back(client::genesis_chain(parts_.genesis, parts_.network, i, true));
}

// To be told to come back later is no error; how long it took in all is measured.
void DrillLoad::wrong(const client::ValidatorError& error, const Request& request) {
  if (stale_refusals_ && is_behind(error, request))
    ++*stale_refusals_;
  else if (!is_overload(error))
    found_.add_error(client::describe_validator_error(error));
}

void DrillLoad::waited(MonotonicTime since) {
  found_.longest_gap = std::max(found_.longest_gap, parts_.executor.now() - since);
}

RequestOrder DrillLoad::make_order(std::size_t account, std::uint64_t amount) {
  const client::ChainState& chain = chains_[account];
  const Uid other = chains_[(account + 1 + parts_.rng.below(chains_.size() - 1)) % chains_.size()].account;
  const Transfer transfer{{Payment{Account{other}, Amount(amount), {}}}};
  return sign_order(parts_.network, parts_.accounts[account],
                    {first_epoch, chain.account, chain.next, chain.head, transfer});
}

Task<std::optional<Vote>> DrillLoad::vote_for(RequestOrder order) {
  const auto value = std::make_shared<const Value>(Confirm{order.request});
  const auto bytes = std::make_shared<const Bytes>(codec::encode(Query(SubmitOrder{std::move(order)})));
  const auto vote = co_await connections_.front()->vote(bytes, value, answer_time_max);
  if (!vote || !connections_.front()->check_vote(*vote)) co_return std::nullopt;
  co_return *vote;
}

// The real vote and as many of the others' as a quorum needs.
Certificate DrillLoad::certified(Vote vote) const {
  const Committee& committee = parts_.network.committee;
  Certificate certificate{.value = vote.value, .votes = {}};
  certificate.votes.emplace_back(vote.validator, std::move(vote.signature));
  unsigned __int128 weight = parts_.genesis.validators[0].weight;
  for (std::size_t i = 0; i < parts_.cosigners.size() && weight < committee.quorum(); ++i) {
    certificate.votes.emplace_back(
        ValidatorIndex(static_cast<std::uint16_t>(i + 1)),
        sign_leaf(parts_.network, parts_.cosigners[i], signing_leaf(parts_.network.id, certificate.value)));
    weight += parts_.genesis.validators[i + 1].weight;
  }
  return certificate;
}

Task<> DrillLoad::pay(std::size_t account) {
  const RequestOrder order = make_order(account, 1 + account % 10);
  client::ValidatorConnection& validator = connection(account);
  ++waiting_;
  const MonotonicTime signed_at = parts_.executor.now();
  const auto value = std::make_shared<const Value>(Confirm{order.request});
  const auto asked = std::make_shared<const Bytes>(codec::encode(Query(SubmitOrder{order})));
  MonotonicTime began = parts_.executor.now();
  std::optional<Vote> vote;
  while (!vote) {
    auto got = co_await validator.vote(asked, value, answer_time_max);
    if (got && validator.check_vote(*got)) {
      vote = std::move(*got);
    } else {
      wrong(got ? client::ValidatorError(Error{ErrorKind::corrupt, "a vote has an invalid signature"}) : got.error(),
            order.request);
      co_await sleep_for(parts_.executor, again_after);
    }
  }
  waited(began);
  Proof proof{.account = order.request.account, .earlier = {}, .certificate = certified(std::move(*vote)), .lock = {}};
  const auto shown = std::make_shared<const Bytes>(codec::encode(Query(SubmitProof{std::move(proof)})));
  began = parts_.executor.now();
  for (;;) {
    const auto state = co_await validator.execute(shown, chains_[account].account, answer_time_max);
    if (state && state->next > order.request.sequence_number) break;
    wrong(state ? client::ValidatorError(
                      Error{ErrorKind::corrupt, "the validator returned a stale state after execution"})
                : state.error(),
          order.request);
    co_await sleep_for(parts_.executor, again_after);
  }
  waited(began);
  --waiting_;
  latencies_.add(parts_.executor.now() - signed_at);
  ++found_.acknowledged;
  chains_[account] = client::chain_after(parts_.network, chains_[account], order.request);
  acknowledged_.add(order.request);
}

// ---- afterwards

Task<DrillFindings> DrillLoad::check() {
  client::ValidatorConnection& validator = *connections_.front();
  const MonotonicTime until = parts_.executor.now() + quiet_time_max;
  while (parts_.executor.now() < until) {
    if (const auto totals = co_await validator.totals(answer_time_max); totals && is_quiet(*totals)) {
      found_.supply_ok = supply_in(*totals) == supply_of(parts_.genesis) && totals->conflicts == 0;
      break;
    }
    co_await sleep_for(parts_.executor, again_after);
  }
  co_await in_parallel(parts_.executor, chains_.size(), 8, [this](std::size_t i) {
    return acknowledged_.compare(parts_.executor, connection(i), chains_[i].account, found_);
  });
  co_return found_;
}

}  // namespace zef::drills
