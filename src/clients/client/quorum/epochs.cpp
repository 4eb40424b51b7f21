// Epochs in the client (docs/reference/epoch-rules.md): learning them, sending them to validators, and migrating
// accounts between committees.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "base/log.h"
#include "client/connection/endpoints.h"
#include "client/quorum/epoch_tally.h"
#include "client/quorum/standings.h"
#include "protocol/probes.h"

namespace zef::client {

namespace {

// The transport resumes only connections that it has had. A client that starts while a balancer restarts has none, so it
// repeats its first query.
constexpr Duration first_contact_time_max = std::chrono::seconds(1);
constexpr Duration first_contact_delay = std::chrono::milliseconds(250);
constexpr unsigned searches_max = 8;  // a faulty member can publish new addresses endlessly

// The request for which a member keeps the account in its epoch: a lock, or one that an earlier release voted for
// without keeping the owner's signature.
const Request* pending_in(const Refusal& refusal) {
  if (const auto* locked = std::get_if<AccountLocked>(&refusal)) return &locked->order.request;
  if (const auto* contended = std::get_if<Contended>(&refusal))
    return contended->lock ? &contended->lock->request() : nullptr;
  const auto* unsigned_one = std::get_if<PreviousRequestPending>(&refusal);
  return unsigned_one != nullptr ? &unsigned_one->pending : nullptr;
}

// The standings without those that claim too much. If a quorum has neither executed nor voted for a sequence number, no
// certificate exists for it. Searching for one would let the member that claims it delay the account by not responding.
Standings unrefuted(const Committee& committee, Standings standings) {
  std::map<SequenceNumber, Weight> unused_from;
  for (const auto& [index, signed_standing] : standings)
    if (!signed_standing.names_request()) unused_from[signed_standing.standing.next] += committee.find(index)->weight;
  Weight weight = 0;
  for (const auto& [next, more] : unused_from) {
    weight += more;
    if (weight < committee.quorum()) continue;
    std::erase_if(standings, [&](const auto& one) { return one.second.standing.next > next; });
    break;
  }
  return standings;
}

// Whether the highest sequence number is claimed by so little weight that more standings may refute it.
bool may_be_refuted(const Committee& committee, const StandingsQuery& query) {
  std::map<SequenceNumber, Weight> claims;
  for (const auto& [index, signed_standing] : unrefuted(committee, query.standings))
    claims[signed_standing.standing.next] += committee.find(index)->weight;
  return !claims.empty() && claims.rbegin()->second <= committee.faulty_max();
}

Task<bool> migrate_one(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account) {
  const MonotonicTime deadline = driver.executor.now() + driver.options.operation_time_max;
  if (!co_await driver.teach(validator)) co_return false;
  co_return co_await driver.move_account(validator, std::move(account), deadline) == CatchUpResult::done;
}

struct EpochsQuery : Broadcast {
  explicit EpochsQuery(const QuorumDriver::Impl& driver)
      : Broadcast(driver.executor), tally(driver.network), awaited(driver.validators.size()) {}
  EpochTally tally;
  std::size_t awaited;  // validators that have neither responded nor failed
};

Task<bool> ask_epochs(QuorumDriver::Impl& driver, EpochsQuery& query, ValidatorConnection& validator, Retries retries) {
  const Epoch from = query.tally.from();
  auto answer = co_await validator.ask(AskEpochs{from}, driver.read_time_max(validator), std::move(retries));
  const bool counts = answer && !std::holds_alternative<Refused>(*answer);  // a refusal reveals nothing about epochs
  // A validator that names none may know even less.
  if (auto* known = answer ? std::get_if<KnownEpochs>(&*answer) : nullptr;
      known != nullptr && !known->decisions.empty()) {
    validator.set_knows(Epoch(from.value() - 1 + known->decisions.size()));
    query.tally.add(validator.weight(), std::move(known->decisions));
  }
  const Weight responded = query.weight() + (counts ? validator.weight() : 0);
  if (--query.awaited == 0 || responded >= driver.network.committee.quorum()) {
    query.tally.choose(/*is_complete=*/true);
    driver.follow();  // even if the caller has stopped waiting
  }
  co_return counts;
}

Task<bool> signs_freshly(QuorumDriver::Impl& driver, ValidatorConnection& validator, Retries retries) {
  const QueryAccount probe = key_probe(driver.rng.next_u64());
  const auto state =
      co_await validator.account(probe.account, probe.nonce, driver.read_time_max(validator), std::move(retries));
  co_return state.has_value();
}

}  // namespace

// ---- which epochs there are

QuorumDriver::Impl& QuorumDriver::Impl::newest() {
  Impl* one = this;
  while (one->following) one = one->following.get();
  return *one;
}

void QuorumDriver::Impl::follow() {
  Impl& last = newest();
  const Network* next = network.find(Epoch(last.network.epoch.value() + 1));
  if (next == nullptr) return;
  const auto addresses = addresses_of(network.epochs->decisions().at(last.network.epoch.value()).what.next);
  last.following = std::make_unique<Impl>(executor, rng, transport, *next, addresses, options);
  // H11: an idle account needs standings of an earlier epoch at any later time, when members may have moved.
  for (Impl* earlier = &last; earlier != nullptr; earlier = earlier->previous)
    for (const auto& validator : earlier->validators)
      if (next->committee.is_member(validator->info().public_key))
        validator->set_address(addresses.at(validator->index().value()));
  // A network may have many past epochs. A sweep verifies the standings of the last one, and other signatures are rare.
  constexpr std::size_t past_roots = 64;
  if (last.previous != nullptr) last.previous->caches.validators = crypto::RootCache(past_roots);
  last.following->previous = &last;
  last.following->source = last.source;
  last.following->first_refresh = last.first_refresh;
  last.following->has_confirmed_epochs = last.has_confirmed_epochs;
  follow();
}

// The committee may have changed since this client last ran.
void QuorumDriver::Impl::start_first_refresh() {
  if (first_refresh) return;
  first_refresh = std::make_shared<Event>(executor);
  scope.spawn([](Impl& driver) -> Task<void> {
    (void)co_await driver.learn_epochs(driver.options.query_time_max);
    driver.first_refresh->set();
  }(*this));
}

Task<void> QuorumDriver::Impl::learn_at_first() {
  start_first_refresh();
  return first_refresh->wait();
}

Task<void> QuorumDriver::Impl::learn_epochs() { (void)co_await learn_epochs(options.straggler_time); }

Task<bool> QuorumDriver::Impl::learn_epochs(Duration timeout) {
  Impl* first = this;
  while (first->previous != nullptr) first = first->previous;
  const bool may_repeat = timeout > first_contact_time_max;
  if (may_repeat && !first->first_contact_deadline)
    first->first_contact_deadline = executor.now() + first_contact_time_max;
  for (unsigned searches = 0;;) {
    Impl& last = newest();
    // A caller that waits for a whole query also waits for its retries, and for a cold start.
    const bool is_whole = timeout >= options.query_time_max;
    if (is_whole) timeout = std::max(timeout, last.quorum_read_time_max());
    const auto query = std::make_shared<EpochsQuery>(last);
    last.broadcast(*query, Whom::all,
                   [&](auto& validator) { return ask_epochs(last, *query, validator, query->retries(timeout)); });
    const auto is_decided = [&] {
      return query->weight() >= last.network.committee.quorum() && !query->tally.is_undecided();
    };
    co_await query->wait(executor.now() + timeout, is_decided);
    query->abandon();
    query->tally.choose(is_whole);
    // A search takes any directory's epochs, so it must not overtake validators that are merely slow.
    if (!is_whole && first->on_no_quorum && network.newest().epoch < query->tally.from())
      co_await query->wait(executor.now() + last.quorum_read_time_max(), is_decided);
    first->follow();
    if (&newest() == &last) {
      if (query->tally.is_undecided()) co_return false;
      if (!is_decided()) {
        if (first->on_no_quorum && ++searches <= searches_max && co_await first->on_no_quorum(timeout)) continue;
        if (!may_repeat || executor.now() >= first->first_contact_deadline) co_return false;
        co_await sleep_for(executor, first_contact_delay);
        continue;
      }
      last.has_confirmed_epochs = true;
      if (!last.first_refresh) last.first_refresh = std::make_shared<Event>(executor);
      last.first_refresh->set();
      co_return true;
    }
    log::info("client", "the network is in epoch {}", newest().network.epoch.value());
    if (first->on_epochs) first->on_epochs();
  }
}

Task<bool> QuorumDriver::Impl::confirm_committee() {
  if (!co_await learn_epochs(options.query_time_max)) co_return false;
  Impl& last = newest();
  const Duration timeout = last.quorum_read_time_max();
  const auto query = std::make_shared<Broadcast>(executor);
  last.broadcast(*query, Whom::all,
                 [&](auto& validator) { return signs_freshly(last, validator, query->retries(timeout)); });
  co_await query->wait_for_weight(last.network.committee.quorum(), executor.now() + timeout);
  query->abandon();
  co_return query->weight() >= last.network.committee.quorum();
}

Task<bool> QuorumDriver::Impl::teach(ValidatorConnection& validator) {
  const auto& all = network.epochs->decisions();
  while (validator.knows() < network.newest().epoch) {
    ShowEpochs shown;
    const std::size_t first = std::min<std::size_t>(validator.knows().value(), all.size() - 1);
    const std::size_t count = std::min<std::size_t>(all.size() - first, shown.decisions.max_size_allowed);
    shown.decisions.assign(all.begin() + static_cast<std::ptrdiff_t>(first),
                           all.begin() + static_cast<std::ptrdiff_t>(first + count));
    const auto answer = co_await validator.ask(std::move(shown), options.query_time_max);
    if (!answer || !std::holds_alternative<KnownEpochs>(*answer)) {
      validator.set_knows(first_epoch);  // it may know less than was thought
      co_return false;
    }
    validator.set_knows(Epoch(first + count));
  }
  co_return true;
}

// ---- accounts between them

Task<CatchUpResult> QuorumDriver::Impl::migrate_account(ValidatorConnection& validator, Uid account, Epoch reported,
                                                        MonotonicTime deadline) {
  if (reported > network.epoch) {
    co_await learn_epochs();
    co_return CatchUpResult::impossible;  // here: the newest committee is asked next
  }
  validator.knows_at_most(reported);
  if (!co_await teach(validator)) co_return CatchUpResult::unreached;
  if (previous == nullptr) co_return CatchUpResult::done;
  co_return co_await move_account(validator, std::move(account), deadline);
}

Task<CatchUpResult> QuorumDriver::Impl::move_account(ValidatorConnection& validator, Uid account,
                                                     MonotonicTime deadline) {
  const auto query = previous->ask_standings(account, std::nullopt);
  const Committee& committee = previous->network.committee;
  const Weight needed = committee.quorum();
  co_await query->wait_for_weight(needed, deadline, options.standing_time, [&] {
    return query->weight() >= needed && !query->may_be_bound() && !may_be_refuted(committee, *query);
  });
  if (query->closed && query->weight() < needed) {  // a faulty member may have invented it, or its number
    (void)co_await catch_up_account(validator, account, *query->closed, deadline);
    const auto state = co_await validator.account(account, {}, query_timeout(deadline));
    if (state && state->closed) co_return CatchUpResult::done;
  }
  if (query->weight() < needed) co_return query->holds.empty() ? CatchUpResult::unreached : CatchUpResult::impossible;
  if (!query->insists && co_await previous->is_undecided(query)) co_return CatchUpResult::impossible;
  CatchUpResult caught_up =
      co_await show_standings(validator, account, unrefuted(committee, query->standings), deadline);
  if (caught_up != CatchUpResult::impossible) co_return caught_up;
  co_await query->wait(deadline);
  co_return co_await show_fewer(*this, validator, account, query->standings, deadline);
}

// Whether the account would be bound to a pair, although an offline member could rule out one or both. Narrowing (E12)
// may come too late, because the old committee may stop.
Task<bool> QuorumDriver::Impl::is_undecided(std::shared_ptr<StandingsQuery> query) {
  std::vector<SignedStanding> shown;
  std::set<Hash> pending;
  const Standing* last = nullptr;
  for (const auto& [index, standing] : query->standings) {
    if (standing.lock) co_return false;  // it voids the bound, or no further standing does
    shown.push_back(standing);
    for (const RequestOrder& order : standing.standing.pending) pending.insert(hash_of(network.id, order.request));
    if (last == nullptr || last->next < standing.standing.next) last = &standing.standing;
  }
  if (pending.size() < 2 || query->weight() == network.committee.total_weight()) co_return false;
  const auto verified = VerifiedStandings::check(network, caches, query->account, shown);
  const SequenceNumber next = last->next;
  const Hash head = last->head;
  const auto state = co_await newest().query_account(query->account);
  if (!verified || !state || !state->owner) co_return false;
  if (verified->bound(network, next, head, *state->owner).size() < 2) co_return false;
  query->awaited = unheard(*this, *query);
  co_return true;
}

Task<CatchUpResult> QuorumDriver::Impl::show_standings(ValidatorConnection& validator, Uid account, Standings by_member,
                                                       MonotonicTime deadline) {
  SequenceNumber highest;
  for (const auto& [index, standing] : by_member) highest = std::max(highest, standing.standing.next);
  const auto query = std::make_shared<const Bytes>(codec::encode(query_to_show(account, by_member)));
  Backoff delays = backoff();
  for (int attempt = 0; attempt < 8 && !has_passed(deadline); ++attempt) {
    const auto state = co_await validator.execute(query, account, query_timeout(deadline));
    if (state) co_return CatchUpResult::done;
    const auto* refusal = std::get_if<Refusal>(&state.error());
    if (refusal == nullptr || is_transient(*refusal)) co_return CatchUpResult::unreached;
    if (const auto* epoch = std::get_if<WrongEpoch>(refusal); epoch != nullptr && epoch->current < network.epoch) {
      // Another of its workers may have received the epochs. This worker now checks its store.
      validator.knows_at_most(epoch->current);
      if (!co_await teach(validator)) co_return CatchUpResult::unreached;
      co_await pause(delays.take(rng), deadline);
      continue;
    }
    if (!holds_any<MissingOperations, InactiveAccount>(*refusal)) co_return CatchUpResult::impossible;
    const CatchUpResult caught_up = co_await catch_up_account(validator, account, highest, deadline);
    if (is_behind(caught_up)) co_return caught_up;
  }
  co_return CatchUpResult::unreached;
}

std::shared_ptr<StandingsQuery> QuorumDriver::Impl::ask_standings(const Uid& account,
                                                                  const std::optional<Certificate>& aborted) {
  std::weak_ptr<StandingsQuery>& known = standings[account];
  // Retries that overlap keep a query alive. Once its time is over the members are asked again, as more may answer (E12).
  auto earlier = known.lock();
  if (earlier && (!aborted || aborted == earlier->aborted) && !has_passed(earlier->deadline)) return earlier;
  if (standings.size() > 2 * standings_live) {  // amortised, as a sweep has thousands in flight
    std::erase_if(standings, [&](const auto& one) { return one.second.expired() && one.first != account; });
    standings_live = standings.size();
  }
  auto query = std::make_shared<StandingsQuery>(executor);
  query->account = account;
  query->aborted = earlier && !aborted ? earlier->aborted : aborted;
  query->insists = earlier && earlier->insists;
  query->deadline = executor.now() + options.query_time_max;
  broadcast(*query, Whom::all, [&](auto& validator) { return ask_standing(*query, validator); });
  standings[account] = query;
  return query;
}

Task<bool> QuorumDriver::Impl::ask_standing(StandingsQuery& query, ValidatorConnection& validator) {
  Backoff delays = backoff();
  for (int attempt = 0; attempt < 6 && !has_passed(query.deadline); ++attempt) {
    const auto answer =
        co_await validator.ask(AskStanding{query.account, network.epoch, query.aborted}, query_timeout(query.deadline));
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (answer && refused == nullptr) {
      auto standing = standing_in(*this, validator, query.account, *answer);
      co_return standing&& query.standings.emplace(validator.index(), std::move(*standing)).second;
    }
    if (const Request* pending = refused != nullptr ? pending_in(refused->why) : nullptr) {
      // It may be certified, or its instance may have decided, and this one has not heard of it.
      const auto states = co_await newest().ask_states(query.account);
      SequenceNumber next;
      for (const auto& [index, state] : states.states) next = std::max(next, state.next);
      const SequenceNumber at = pending->sequence_number;
      if (next <= at ||
          co_await catch_up_account(validator, query.account, next, query.deadline) != CatchUpResult::done) {
        if (std::ranges::find(query.holds, refused->why) == query.holds.end()) query.holds.push_back(refused->why);
        break;
      }
    } else if (const auto* epoch = refused ? std::get_if<WrongEpoch>(&refused->why) : nullptr) {
      if (epoch->current > network.epoch) break;
      validator.knows_at_most(epoch->current);
      if (!co_await teach(validator) || epoch->current == network.epoch || previous == nullptr) {
        co_await pause(delays.take(rng), query.deadline);  // its workers look
        continue;
      }
      // A lock may hold the account in an epoch that the other members have skipped (H11).
      const auto earlier = previous->ask_standings(query.account, query.aborted);
      const CatchUpResult moved = co_await move_account(validator, query.account, query.deadline);
      if (moved != CatchUpResult::impossible || earlier->holds.empty()) continue;
      for (const Refusal& hold : earlier->holds)
        if (std::ranges::count(query.holds, hold) == 0) query.holds.push_back(hold);
      break;
    } else if (const auto* closed = refused ? std::get_if<AccountClosed>(&refused->why) : nullptr) {
      query.closed = std::max(query.closed.value_or(SequenceNumber(0)), closed->next);
      break;
    } else if (refused != nullptr && std::holds_alternative<InactiveAccount>(refused->why)) {
      (void)co_await catch_up_account(validator, query.account, SequenceNumber(0), query.deadline);
    } else if (refused != nullptr && !is_transient(refused->why)) {
      break;
    } else {
      co_await pause(delays.take(rng), query.deadline);
    }
  }
  co_return false;
}

Task<Outcome<std::size_t>> QuorumDriver::Impl::migrate_all(Uid account, std::optional<Certificate> aborted,
                                                           bool insist) {
  if (previous == nullptr) co_return voters();
  const auto standing = previous->ask_standings(account, aborted);  // kept, for all that ask from now on
  standing->insists |= insist;
  const auto query = std::make_shared<Broadcast>(executor);
  broadcast(*query, Whom::voters, [&](auto& validator) { return migrate_one(*this, validator, account); });
  co_await query->wait_for_weight(network.committee.quorum(), executor.now() + options.operation_time_max);
  co_await query->wait(executor.now() + options.straggler_time);  // the others continue alone after that
  const bool stays = query->weight() <= network.committee.faulty_max();
  if (stays && !standing->holds.empty() && standing->weight() < previous->network.committee.quorum())
    co_return failed(FailureKind::other_pending, describe(standing->holds.back()), standing->holds.back());
  if (query->count() == 0 && !standing->awaited.empty())
    co_return failed(
        FailureKind::unavailable,
        fmt::format("copies of the key of account {} have signed several requests for one operation, and only {} can "
                    "show which of them may have been certified: wait until that validator responds",
                    account.text(), fmt::join(standing->awaited, " or ")));
  co_return query->count();
}

Task<std::vector<Refusal>> QuorumDriver::Impl::holds_on(Uid account) {
  if (previous == nullptr) co_return std::vector<Refusal>{};
  const auto query = previous->ask_standings(account, std::nullopt);
  co_await query->wait(query->deadline);
  // A lock of a skipped epoch (H11) may show only after that epoch's query has timed out too.
  const Network& left = previous->network;
  std::vector<Refusal> holds = query->holds;
  if (query->weight() < left.committee.quorum() && same_seats_since(network, left.epoch) < left.epoch)
    for (Refusal& hold : co_await previous->holds_on(std::move(account)))
      if (std::ranges::count(holds, hold) == 0) holds.push_back(std::move(hold));
  co_return holds;
}

}  // namespace zef::client
