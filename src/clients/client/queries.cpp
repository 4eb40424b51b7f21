// Reads from several validators: states on which more than f weight agrees, and verified proofs.
#include <fmt/core.h>

#include <map>
#include <set>

#include "client/quorum_impl.h"
#include "net/http_address.h"
#include "protocol/effects.h"

namespace zef::client {

// ---- proofs

std::vector<Proof> QuorumDriver::Impl::verify_page(std::vector<Proof> proofs, const Uid& account, SequenceNumber from,
                                                   SequenceNumber to) {
  VerificationBatch batch(network, caches);
  std::vector<std::size_t> indexes;
  for (const Proof& proof : proofs) indexes.push_back(batch.add(proof));
  batch.run();
  SequenceNumber next = from;
  std::size_t good = 0;
  for (; good < proofs.size() && next < to && proofs[good].account == account; ++good) {
    const auto verified = batch.take_proof(indexes[good]);
    if (!verified || verified->requests().empty()) break;
    const SequenceNumber last = verified->requests().back().request->sequence_number;
    if (verified->requests().front().request->sequence_number > next || last < next) break;
    next = SequenceNumber(last.value() + 1);
  }
  proofs.erase(proofs.begin() + static_cast<std::ptrdiff_t>(good), proofs.end());
  return proofs;
}

namespace {

// One page of proofs, from the first validator that has it.
struct PageQuery : Broadcast {
  using Broadcast::Broadcast;
  std::vector<Proof> proofs;

  Task<bool> ask(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account, SequenceNumber from,
                 SequenceNumber to, std::uint32_t limit) {
    auto page = co_await validator.executed(account, from, limit, driver.options.query_time_max);
    if (!page || !proofs.empty()) co_return false;
    if (page->proofs.size() > limit) page->proofs.erase(page->proofs.begin() + limit, page->proofs.end());
    proofs = driver.verify_page(std::move(page->proofs), account, from, to);
    if (!proofs.empty()) driver.preferred = validator.index().value();
    co_return !proofs.empty();
  }
};

}  // namespace

Task<std::vector<Proof>> QuorumDriver::Impl::fetch_page(Uid account, SequenceNumber from, SequenceNumber to,
                                                        std::uint32_t limit, const ValidatorConnection* not_this,
                                                        bool asks_for_next) {
  std::vector<Proof> local;
  if (from >= to || limit == 0) co_return local;
  if (source) {
    SequenceNumber next = from;
    while (next < to && local.size() < limit) {
      auto proof = source->find_proof(account, next);
      const auto last = proof ? last_number(network, *proof) : std::nullopt;
      if (!last || *last < next) break;
      next = SequenceNumber(last->value() + 1);
      local.push_back(std::move(*proof));
    }
    local = verify_page(std::move(local), account, from, to);
    if (!local.empty()) co_return local;
  }
  // One validator after the other, the last good one first. If one is slow, the next is asked as well.
  const auto query = std::make_shared<PageQuery>(executor);
  std::vector<ValidatorConnection*> order;
  for (const bool late : {false, true})
    for (std::size_t i = 0; i < validators.size(); ++i)
      if (ValidatorConnection* it = validators[(preferred + i) % validators.size()].get();
          it != not_this && it->is_late() == late)
        order.push_back(it);
  for (std::size_t i = 0; i < order.size() && query->count() == 0; ++i) {
    query->start(scope, *order[i], query->ask(*this, *order[i], account, from, to, limit));
    co_await query->wait_for_next(options.straggler_time);
  }
  co_await query->wait(executor.now() + options.query_time_max, [&] { return query->count() > 0; });
  // What was certified last may be with members that have left since.
  if (query->count() == 0 && previous != nullptr && !asks_for_next)
    co_return co_await previous->fetch_page(account, from, to, limit, not_this, true);
  co_return std::move(query->proofs);
}

Task<Outcome<std::vector<Proof>>> QuorumDriver::Impl::fetch_executed(Uid account, SequenceNumber from,
                                                                     SequenceNumber to) {
  std::vector<Proof> proofs;
  SequenceNumber next = from;
  while (next < to) {
    auto page = co_await fetch_reliable(account, next, to, options.page_limit);
    if (page.empty()) break;
    next = SequenceNumber(last_number(network, page.back())->value() + 1);
    std::ranges::move(page, std::back_inserter(proofs));
  }
  co_return proofs;
}

Task<Outcome<Proof>> QuorumDriver::Impl::fetch_proof(Uid account, SequenceNumber at) {
  if (at.value() < SequenceNumber::max) {
    auto page = co_await fetch_reliable(account, at, SequenceNumber(at.value() + 1), 1);
    if (!page.empty()) co_return std::move(page.front());
  }
  co_return failed(
      FailureKind::not_found,
      fmt::format("no reachable validator has a certificate of account {}, operation {}", account.text(), at.value()));
}

Task<Outcome<CertifiedCredit>> QuorumDriver::Impl::certify_credit(Uid recipient, ReceivedCredit credit) {
  ZEF_CO_TRY_ASSIGN(auto& proof, co_await fetch_proof(credit.sender, credit.sequence_number));
  const auto requests = requests_of(network, proof);
  ZEF_CHECK(requests);  // fetch_proof verified it
  for (const auto& item : *requests) {
    if (item.request->sequence_number != credit.sequence_number) continue;
    for (const Effect& effect : effects_of(*item.request, item.hash))
      if (target_of(effect) == recipient && amount_of(effect) == credit.amount &&
          !std::holds_alternative<Start>(effect))
        co_return CertifiedCredit{std::move(credit), std::move(proof)};
  }
  co_return failed(
      FailureKind::invalid,
      fmt::format("the certificate of account {}, operation {} does not credit {} to account {}", credit.sender.text(),
                  credit.sequence_number.value(), credit.amount.value(), recipient.text()));
}

// ---- states

namespace {

struct StatesQuery : Broadcast {
  using Broadcast::Broadcast;
  ReportedStates reported;
  SequenceNumber agreed_next;

  Task<bool> ask(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account) {
    Nonce nonce;
    driver.rng.fill(nonce.bytes);
    auto state = co_await validator.account(account, nonce, driver.read_time_max(validator),
                                            retries(driver.options.busy_time_max));
    if (state) {
      if (state->next < agreed_next) validator.set_late(false);  // only a client that waits can catch it up
      reported.states.emplace_back(validator.index(), std::move(*state));
      co_return true;
    }
    const auto* refusal = std::get_if<Refusal>(&state.error());
    reported.last_silence = refusal != nullptr ? describe(*refusal) : std::get<Error>(state.error()).message;
    const bool unknown = refusal != nullptr && holds_any<NotFound, InactiveAccount>(*refusal);
    if (unknown) reported.unknown_weight += validator.weight();
    co_return unknown;
  }
};

// The highest balance that `needed` weight reaches; nothing if less weight responded. States before `from` are ignored,
// because they include money that was spent since.
std::optional<Balance> supported_balance(const Network& network, const ReportedStates& reported, Weight needed,
                                         SequenceNumber from = SequenceNumber(0)) {
  std::map<Balance, Weight> balances{{0, reported.unknown_weight}};
  for (const auto& [index, state] : reported.states)
    if (state.next >= from) balances[state.balance] += network.committee.find(index)->weight;
  return highest_reached(balances, needed);
}

bool same_position(const AccountState& one, const AccountState& other) {
  return one.next == other.next && one.head == other.head && one.owner == other.owner && one.closed == other.closed;
}

// An account that was only credited is further back than one that was opened, although both have `next` 0.
std::pair<SequenceNumber, bool> progress_of(const AccountState& state) {
  return {state.next, state.owner || state.closed};
}

// The most advanced state on which more than f weight agrees.
const AccountState* backed_state(const Network& network, const ReportedStates& reported) {
  const AccountState* best = nullptr;
  for (const auto& [index, state] : reported.states) {
    Weight weight = 0;
    for (const auto& [other_index, other] : reported.states)
      if (same_position(state, other)) weight += network.committee.find(other_index)->weight;
    if (weight > network.committee.faulty_max() && (!best || progress_of(state) > progress_of(*best))) best = &state;
  }
  return best;
}

// The sequence number of a state on which a quorum agrees in all that a reader uses.
std::optional<SequenceNumber> agreed_number(const Network& network, const ReportedStates& reported) {
  if (reported.unknown_weight >= network.committee.quorum()) return SequenceNumber(0);
  for (const auto& [index, state] : reported.states) {
    Weight weight = 0;
    for (const auto& [other_index, other] : reported.states)
      if (same_position(state, other) && state.balance == other.balance && state.pending == other.pending)
        weight += network.committee.find(other_index)->weight;
    if (weight >= network.committee.quorum()) return state.next;
  }
  return std::nullopt;
}

std::optional<Hash> backed_pending(const Network& network, const ReportedStates& reported, SequenceNumber next) {
  for (const auto& [index, state] : reported.states) {
    if (!state.pending || state.next != next) continue;
    Weight weight = 0;
    for (const auto& [other_index, other] : reported.states)
      if (other.next == next && other.pending == state.pending) weight += network.committee.find(other_index)->weight;
    if (weight > network.committee.faulty_max()) return state.pending;
  }
  return std::nullopt;
}

// Whether more than f weight, and so an honest validator, reports votes for different requests at one number.
bool shows_split_votes(const Network& network, const ReportedStates& reported) {
  std::map<SequenceNumber, std::pair<Weight, std::set<Hash>>> votes;
  for (const auto& [index, state] : reported.states) {
    if (!state.pending) continue;
    auto& [weight, requests] = votes[state.next];
    weight += network.committee.find(index)->weight;
    requests.insert(*state.pending);
    if (weight > network.committee.faulty_max() && requests.size() > 1) return true;
  }
  return false;
}

}  // namespace

Duration QuorumDriver::Impl::read_time_max(const ValidatorConnection& validator) const {
  return std::max(options.query_time_max,
                  net::is_http(validator.address()) ? options.start_time_max : Duration::zero());
}

Duration QuorumDriver::Impl::quorum_read_time_max() const {
  Duration longest = options.busy_time_max;
  for (const auto& validator : validators) longest = std::max(longest, read_time_max(*validator));
  return longest;
}

Task<ReportedStates> QuorumDriver::Impl::ask_states(Uid account, Stragglers stragglers) {
  const MonotonicTime began = executor.now();
  const auto query = std::make_shared<StatesQuery>(executor);
  if (first_look && !first_look->is_set()) query->abandon();  // one query with retries is enough
  broadcast(*query, Whom::all, [&](auto& validator) { return query->ask(*this, validator, account); });
  co_await query->wait_for_weight(network.committee.quorum(), executor.now() + quorum_read_time_max());
  read_time = executor.now() - began;
  // The others may know more, such as an abandoned order.
  if (const auto next = agreed_number(network, query->reported); next && stragglers == Stragglers::optional) {
    query->agreed_next = *next;
    co_await query->wait_for_stragglers(std::min(options.straggler_time, options.agreed_time));
  } else {
    co_await query->wait(executor.now() + options.straggler_time);
    co_await query->wait_for_stragglers(Duration::zero());
  }
  // Which request can still win depends on every vote, and a further vote for another can make the split permanent.
  if (shows_split_votes(network, query->reported)) co_await query->wait(executor.now() + options.query_time_max / 2);
  query->abandon();
  query->reported.weight = query->weight();
  co_return query->reported;  // a copy, which later responses do not change
}

Task<Outcome<AccountSummary>> QuorumDriver::Impl::query_account(Uid account) {
  auto reported = co_await ask_states(account, Stragglers::optional);
  const Weight more_than_f = network.committee.faulty_max() + 1;
  // Honest validators may each have executed a different number of requests, and only a client changes that.
  if (reported.weight >= network.committee.quorum() && reported.unknown_weight < more_than_f &&
      backed_state(network, reported) == nullptr && co_await catch_up_all(account))
    reported = co_await ask_states(account);
  const auto balance = supported_balance(network, reported, network.committee.quorum());
  if (!balance)
    co_return failed(FailureKind::unavailable,
                     fmt::format("too few validators responded about account {}; try again{}", account.text(),
                                 reported.last_silence.empty() ? "" : " (last: " + reported.last_silence + ")"));
  const AccountState* state = backed_state(network, reported);
  if (!state) {
    if (reported.unknown_weight >= more_than_f)
      co_return failed(FailureKind::not_found,
                       fmt::format("there is no account {} (yet): check the number, or wait until the request that "
                                   "opens it is executed",
                                   account.text()));
    co_return failed(FailureKind::unavailable,
                     fmt::format("validators do not agree about account {} yet; try again", account.text()));
  }
  const Balance proven = *supported_balance(network, reported, more_than_f, state->next);
  co_return AccountSummary{.account = account,
                           .owner = state->owner,
                           .next = state->next,
                           .head = state->head,
                           .closed = state->closed,
                           .balance = std::min(*balance, proven),
                           .proven_balance = proven,
                           .pending = backed_pending(network, reported, state->next),
                           .answers = reported.states};
}

}  // namespace zef::client
