// Epochs, from a client's side (docs/epochs.md): learning of them, teaching validators that do not know them, and bringing
// accounts from one committee to the next.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "base/log.h"
#include "base/parallel.h"
#include "client/hunts.h"
#include "client/quorum_impl.h"
#include "protocol/request_rules.h"

namespace zef::client {

struct EpochHunt {
  explicit EpochHunt(Executor& executor) : done(executor) {}
  std::size_t running = 0;
  Weight answered = 0;
  Event done;
};

// What a committee says of an account that leaves its epoch.
struct StandingHunt {
  explicit StandingHunt(Executor& executor) : changed(executor) {}
  Uid account;
  std::optional<Certificate> aborted;
  MonotonicTime deadline;
  std::map<ValidatorIndex, SignedStanding> standings;
  std::vector<Refusal> holds;            // what members voted for: it cannot leave before that is done (pending_in)
  std::optional<SequenceNumber> closed;  // its last number: it moves no more
  Weight weight = 0;
  std::size_t running = 0;
  bool insists = false;              // the account is to move, whatever becomes of it
  std::vector<std::string> awaited;  // members without whom it would be bound to two requests
  Event changed;

  // More answers may show that none of these was certified.
  [[nodiscard]] bool may_be_bound() const {
    return std::ranges::any_of(standings, [](const auto& one) { return !one.second.standing.pending.empty(); });
  }
};

namespace {

// For which a member does not let the account leave: a lock, or what it voted for as an earlier release, without keeping the
// owner's signature.
const Request* pending_in(const Refusal& refusal) {
  if (const auto* locked = std::get_if<AccountLocked>(&refusal)) return &locked->order.request;
  const auto* unsigned_one = std::get_if<PreviousRequestPending>(&refusal);
  return unsigned_one != nullptr ? &unsigned_one->pending : nullptr;
}

// Another standing could make the message that shows them too long for any validator.
bool is_well_formed(const Standing& standing) {
  return std::ranges::all_of(standing.pending, [](const RequestOrder& order) {
    return !order.proof && check_shape(order.request).has_value();
  });
}

// The members of that committee whose standings are missing.
std::vector<std::string> unheard(const QuorumDriver::Impl& committee, const StandingHunt& hunt) {
  std::vector<std::string> names;
  for (const auto& validator : committee.validators)
    if (validator->weight() > 0 && !hunt.standings.contains(validator->index()))
      names.push_back(validator->info().name);
  return names;
}

struct Replies {
  Weight weight = 0;
  std::optional<Refusal> conflict;
};

Task<void> ask_once(ValidatorConnection& validator, Query order, Duration time, Replies& replies) {
  const auto answer = co_await validator.ask(std::move(order), time);
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  const bool conflicts = refused != nullptr && std::holds_alternative<PreviousRequestPending>(refused->why);
  if (conflicts) replies.conflict = refused->why;
  if (conflicts || (answer && std::holds_alternative<Voted>(*answer))) replies.weight += validator.weight();
}

// An owner who signed several requests may have taken the vote of at most f weight away from this one. If a Byzantine member
// withholds its vote too, no retry helps: that is reported as a conflict, so that the two cannot hold up a sweep.
Task<Outcome<Certificate>> submit_bound(QuorumDriver::Impl& driver, RequestOrder order) {
  auto certificate = co_await driver.submit(order);
  if (certificate || certificate.error().kind != FailureKind::unavailable) co_return certificate;
  Replies replies;
  co_await in_parallel(driver.executor, driver.validators.size(), driver.validators.size(), [&](std::size_t i) {
    return ask_once(*driver.validators[i], SubmitOrder{order}, driver.options.query_time_max, replies);
  });
  if (!replies.conflict || replies.weight < driver.network.committee.quorum()) co_return certificate;
  certificate = co_await driver.submit(std::move(order));
  if (certificate || certificate.error().kind != FailureKind::unavailable) co_return certificate;
  co_return failed(FailureKind::other_pending, describe(*replies.conflict), std::move(replies.conflict));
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
  std::vector<net::Address> addresses;
  for (const Seat& seat : network.epochs->decisions().at(last.network.epoch.value()).what.next.seats)
    addresses.push_back(net::parse_public_address(seat.address).value_or(net::Address{seat.address, 0}));
  last.following = std::make_unique<Impl>(executor, rng, transport, *next, addresses, options);
  last.following->previous = &last;
  last.following->source = last.source;
  last.following->asked_for_epochs = last.asked_for_epochs;
  follow();
}

// Whoever comes back after a long time may have been left behind: once, before the first question.
Task<void> QuorumDriver::Impl::learn_at_first() {
  if (!std::exchange(asked_for_epochs, true)) (void)co_await learn_epochs(options.query_time_max);
}

Task<void> QuorumDriver::Impl::learn_epochs() { (void)co_await learn_epochs(options.straggler_time); }

Task<bool> QuorumDriver::Impl::learn_epochs(Duration patience) {
  for (;;) {
    Impl& last = newest();
    auto hunt = std::make_shared<EpochHunt>(executor);
    hunt->running = last.validators.size();
    for (auto& validator : last.validators) scope.spawn(last.ask_epochs(hunt, *validator));
    co_await hunt->done.wait_for(patience);
    Impl* first = this;
    while (first->previous != nullptr) first = first->previous;
    first->follow();
    if (&newest() == &last) co_return hunt->answered >= last.network.committee.quorum();
    log::info("client", "the network is in epoch {}", newest().network.epoch.value());
    if (first->on_epochs) first->on_epochs();
  }
}

Task<void> QuorumDriver::Impl::ask_epochs(std::shared_ptr<EpochHunt> hunt, ValidatorConnection& validator) {
  const Epoch from(network.newest().epoch.value() + 1);
  const auto answer = co_await validator.ask(AskEpochs{from}, options.query_time_max);
  // A release without epochs answers Malformed. Other refusals say nothing about epochs.
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  if (answer && (refused == nullptr || std::holds_alternative<Malformed>(refused->why)))
    hunt->answered += validator.weight();
  if (const auto* known = answer ? std::get_if<KnownEpochs>(&*answer) : nullptr) {
    for (const Adoption& decision : known->decisions)
      if (!learn(network, decision)) break;  // it lies
    if (!known->decisions.empty())           // else it may know even less
      validator.set_knows(Epoch(from.value() - 1 + known->decisions.size()));
    follow();  // also if nobody waits any more
  }
  --hunt->running;
  if (hunt->running == 0 || hunt->answered >= network.committee.quorum()) hunt->done.set();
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

Task<Brought> QuorumDriver::Impl::bring_along(ValidatorConnection& validator, Uid account, Epoch says,
                                              MonotonicTime deadline) {
  if (says > network.epoch) {
    co_await learn_epochs();
    co_return Brought::impossible;  // here: the newest committee is asked next
  }
  validator.knows_at_most(says);
  if (!co_await teach(validator)) co_return Brought::unreached;
  if (previous == nullptr) co_return Brought::done;
  co_return co_await move_account(validator, std::move(account), deadline);
}

Task<Brought> QuorumDriver::Impl::move_account(ValidatorConnection& validator, Uid account, MonotonicTime deadline) {
  const auto hunt = previous->ask_standings(account, std::nullopt);
  std::optional<MonotonicTime> give_up;
  const Weight needed = previous->network.committee.quorum();
  while (hunt->running > 0 && !past(deadline)) {
    if (hunt->weight >= needed && !give_up) give_up = executor.now() + options.standing_time;
    if (hunt->weight >= needed && (!hunt->may_be_bound() || past(*give_up))) break;
    hunt->changed.reset();
    co_await hunt->changed.wait_for(until(give_up ? std::min(*give_up, deadline) : deadline));
  }
  if (hunt->closed && hunt->weight < needed)
    co_return co_await bring_account(validator, std::move(account), *hunt->closed, deadline);
  if (hunt->weight < needed) co_return hunt->holds.empty() ? Brought::unreached : Brought::impossible;
  if (!hunt->insists && co_await previous->is_undecided(hunt)) co_return Brought::impossible;
  Brought brought = co_await show_standings(validator, account, hunt->standings, deadline);
  if (brought != Brought::impossible) co_return brought;
  // Some may have claimed to have executed more than can be shown: the others do without them.
  co_await wait_for_all(hunt, deadline);
  auto others = hunt->standings;
  for (Weight weight = hunt->weight; brought == Brought::impossible;) {
    const auto highest = std::ranges::max_element(others, {}, [](const auto& one) { return one.second.standing.next; });
    weight -= previous->network.committee.find(highest->first)->weight;
    if (weight < needed) break;
    others.erase(highest);
    brought = co_await show_standings(validator, account, others, deadline);
  }
  co_return brought;
}

Task<void> QuorumDriver::Impl::wait_for_all(std::shared_ptr<StandingHunt> hunt, MonotonicTime deadline) {
  while (hunt->running > 0 && !past(deadline)) {
    hunt->changed.reset();
    co_await hunt->changed.wait_for(until(deadline));
  }
}

// Whether the account would be bound to a pair, although a member that is away could tell that there is one request or none.
// Narrowing (E12) may come too late: validators of an earlier release do not narrow, and the old committee may stop.
Task<bool> QuorumDriver::Impl::is_undecided(std::shared_ptr<StandingHunt> hunt) {
  std::vector<SignedStanding> shown;
  std::set<Hash> pending;
  const Standing* last = nullptr;
  for (const auto& [index, standing] : hunt->standings) {
    shown.push_back(standing);
    for (const RequestOrder& order : standing.standing.pending) pending.insert(hash_of(network.id, order.request));
    if (last == nullptr || last->next < standing.standing.next) last = &standing.standing;
  }
  if (pending.size() < 2 || hunt->weight == network.committee.total_weight()) co_return false;
  const auto verified = VerifiedStandings::check(network, caches, hunt->account, shown);
  const SequenceNumber next = last->next;
  const Hash head = last->head;
  const auto state = co_await newest().query_account(hunt->account);
  if (!verified || !state || !state->owner) co_return false;
  if (verified->bound(network, next, head, *state->owner).size() < 2) co_return false;
  hunt->awaited = unheard(*this, *hunt);
  co_return true;
}

Task<Brought> QuorumDriver::Impl::show_standings(ValidatorConnection& validator, Uid account,
                                                 std::map<ValidatorIndex, SignedStanding> by_member,
                                                 MonotonicTime deadline) {
  ShowStandings shown{.account = account, .standings = {}};
  SequenceNumber highest;
  for (const auto& [index, standing] : by_member) {
    shown.standings.push_back(standing);
    highest = std::max(highest, standing.standing.next);
  }
  const auto query = std::make_shared<const Bytes>(codec::encode(Query(std::move(shown))));
  Backoff delays = backoff();
  for (int attempt = 0; attempt < 8 && !past(deadline); ++attempt) {
    const auto state = co_await validator.execute(query, account, question_time(deadline));
    if (state) co_return Brought::done;
    const auto* refusal = std::get_if<Refusal>(&state.error());
    if (refusal == nullptr || is_transient(*refusal)) co_return Brought::unreached;
    if (const auto* epoch = std::get_if<WrongEpoch>(refusal); epoch != nullptr && epoch->current < network.epoch) {
      // Told already, it was another of its workers: this one looks now that it has heard.
      validator.knows_at_most(epoch->current);
      if (!co_await teach(validator)) co_return Brought::unreached;
      co_await sleep_for(executor, std::min(delays.take(rng), until(deadline)));
      continue;
    }
    const bool lags =
        std::holds_alternative<MissingOperations>(*refusal) || std::holds_alternative<InactiveAccount>(*refusal);
    if (!lags) co_return Brought::impossible;
    const Brought brought = co_await bring_account(validator, account, highest, deadline);
    if (brought == Brought::impossible || brought == Brought::unreached) co_return brought;
  }
  co_return Brought::unreached;
}

std::shared_ptr<StandingHunt> QuorumDriver::Impl::ask_standings(const Uid& account,
                                                                const std::optional<Certificate>& aborted) {
  std::weak_ptr<StandingHunt>& known = standings[account];
  // Retries that overlap keep a hunt alive. Once its time is over the members are asked again, as more may answer (E12).
  auto earlier = known.lock();
  if (earlier && !aborted && !past(earlier->deadline)) return earlier;
  std::erase_if(standings, [&](const auto& one) { return one.second.expired() && one.first != account; });
  auto hunt = std::make_shared<StandingHunt>(executor);
  hunt->account = account;
  hunt->aborted = earlier && !aborted ? earlier->aborted : aborted;
  hunt->insists = earlier && earlier->insists;
  hunt->deadline = executor.now() + options.query_time_max;
  hunt->running = validators.size();
  for (auto& validator : validators) scope.spawn(ask_standing(hunt, *validator));
  standings[account] = hunt;
  return hunt;
}

Task<void> QuorumDriver::Impl::ask_standing(std::shared_ptr<StandingHunt> hunt, ValidatorConnection& validator) {
  Backoff delays = backoff();
  for (int attempt = 0; attempt < 6 && !past(hunt->deadline); ++attempt) {
    const auto answer =
        co_await validator.ask(AskStanding{hunt->account, network.epoch, hunt->aborted}, question_time(hunt->deadline));
    if (const auto* standing = answer ? std::get_if<SignedStanding>(&*answer) : nullptr) {
      const bool fits = standing->validator == validator.index() && standing->standing.account == hunt->account &&
                        standing->standing.epoch == network.epoch && validator.weight() > 0 &&
                        is_well_formed(standing->standing) &&
                        verify_signed(network, caches.validators, validator.info().public_key, standing->standing,
                                      standing->signature);
      if (fits && hunt->standings.emplace(validator.index(), *standing).second) hunt->weight += validator.weight();
      break;
    }
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (const Request* pending = refused != nullptr ? pending_in(refused->why) : nullptr) {
      // It may be certified, or its instance may have decided, and this one has not heard of it.
      const auto states = co_await newest().ask_states(hunt->account);
      SequenceNumber next;
      for (const auto& [index, state] : states->states) next = std::max(next, state.next);
      const SequenceNumber at = pending->sequence_number;
      if (next <= at || co_await bring_account(validator, hunt->account, next, hunt->deadline) != Brought::done) {
        if (std::ranges::find(hunt->holds, refused->why) == hunt->holds.end()) hunt->holds.push_back(refused->why);
        break;
      }
    } else if (const auto* epoch = refused ? std::get_if<WrongEpoch>(&refused->why) : nullptr) {
      if (epoch->current > network.epoch) break;
      validator.knows_at_most(epoch->current);
      if (co_await teach(validator) && epoch->current < network.epoch && previous != nullptr)
        (void)co_await move_account(validator, hunt->account, hunt->deadline);
      else
        co_await sleep_for(executor, std::min(delays.take(rng), until(hunt->deadline)));  // its workers look
    } else if (const auto* closed = refused ? std::get_if<AccountClosed>(&refused->why) : nullptr) {
      hunt->closed = std::max(hunt->closed.value_or(SequenceNumber(0)), closed->next);
      break;
    } else if (refused != nullptr && std::holds_alternative<InactiveAccount>(refused->why)) {
      (void)co_await bring_account(validator, hunt->account, SequenceNumber(0), hunt->deadline);
    } else if (refused != nullptr && !is_transient(refused->why)) {
      break;
    } else {
      co_await sleep_for(executor, std::min(delays.take(rng), until(hunt->deadline)));
    }
  }
  --hunt->running;
  hunt->changed.set();
}

Task<void> QuorumDriver::Impl::bring_one_into(std::shared_ptr<StateHunt> hunt, ValidatorConnection& validator) {
  const MonotonicTime deadline = executor.now() + options.operation_time_max;
  if (co_await teach(validator) && co_await move_account(validator, hunt->account, deadline) == Brought::done) {
    ++hunt->reached;
    hunt->reached_weight += validator.weight();
  }
  const bool enough = hunt->reached_weight >= network.committee.quorum() && !std::exchange(hunt->enough, true);
  if (--hunt->running == 0 || enough) hunt->done.set();
}

Task<Outcome<std::size_t>> QuorumDriver::Impl::bring_all_into(Uid account, std::optional<Certificate> aborted,
                                                              bool insist) {
  if (previous == nullptr) co_return voters();
  const auto standing = previous->ask_standings(account, aborted);  // kept, for all that ask from now on
  standing->insists |= insist;
  auto hunt = std::make_shared<StateHunt>(executor);
  hunt->account = account;
  hunt->running = voters();
  for (auto& validator : validators)
    if (validator->weight() > 0) scope.spawn(bring_one_into(hunt, *validator));
  co_await hunt->done.wait_for(options.operation_time_max);
  if (hunt->running > 0) {  // the others have a moment, and go on alone after it
    hunt->done.reset();
    co_await hunt->done.wait_for(options.straggler_time);
  }
  const bool stays = hunt->reached_weight <= network.committee.faulty_max();
  if (stays && !standing->holds.empty() && standing->weight < previous->network.committee.quorum())
    co_return failed(FailureKind::other_pending, describe(standing->holds.back()), standing->holds.back());
  if (hunt->reached == 0 && !standing->awaited.empty())
    co_return failed(
        FailureKind::unavailable,
        fmt::format("copies of the key of account {} have signed several requests for one operation, and only "
                    "{} can tell which of them may have been certified: wait until it answers",
                    hunt->account.text(), fmt::join(standing->awaited, " or ")));
  co_return hunt->reached;
}

Task<std::vector<Refusal>> QuorumDriver::Impl::holds_on(Uid account) {
  if (previous == nullptr) co_return std::vector<Refusal>{};
  const auto hunt = previous->ask_standings(account, std::nullopt);
  co_await wait_for_all(hunt, hunt->deadline);
  co_return hunt->holds;
}

Task<Outcome<bool>> QuorumDriver::Impl::finish_bound(Uid account) {
  if (previous == nullptr) co_return false;
  const auto hunt = previous->ask_standings(account, std::nullopt);
  ZEF_CO_TRY(co_await bring_all_into(account, std::nullopt, true));
  ZEF_CO_TRY_ASSIGN(const auto& state, co_await query_account(account));
  // Only what more than f weight is bound to: any other request could split the votes for one that its owner sends now.
  if (!state.pending || !state.owner) co_return false;
  std::optional<RequestOrder> bound;
  for (const auto& [index, standing] : hunt->standings)
    for (const RequestOrder& order : standing.standing.pending)
      if (!bound && order.owner == *state.owner && hash_of(network.id, order.request) == *state.pending &&
          verify_signed(network, caches.clients, order.owner, order.request, order.signature))
        bound = order;
  if (!bound && hunt->weight < previous->network.committee.quorum())
    co_return failed(FailureKind::unavailable, "too few validators of the previous epoch report what they voted for");
  if (!bound) co_return false;  // a request of this epoch, which its owner is finishing
  Weight for_others = 0;
  for (const auto& [index, answer] : state.answers)
    if (answer.next == state.next && answer.pending && answer.pending != state.pending)
      for_others += network.committee.find(index)->weight;
  if (for_others > network.committee.faulty_max())
    co_return failed(FailureKind::other_pending, "its owner has split the votes among several requests for one number");
  if (for_others > 0) {  // that member had no bound, so the standings that are still missing may lift it everywhere
    co_await wait_for_all(hunt, hunt->deadline);
    (void)co_await bring_all_into(account, std::nullopt, true);
    if (const auto now = co_await query_account(account); now && now->pending != state.pending) co_return false;
  }
  auto certificate = co_await submit_bound(*this, std::move(*bound));
  if (!certificate && certificate.error().kind == FailureKind::out_of_date) co_return false;  // the owner was faster
  if (const auto names = unheard(*previous, *hunt); !certificate && certificate.error().refusal && !names.empty())
    co_return failed(FailureKind::unavailable,
                     fmt::format("only the standing of {} in epoch {} can still free it", fmt::join(names, " or "),
                                 previous->network.epoch.value()),
                     std::move(certificate.error().refusal));
  if (!certificate) co_return std::unexpected(std::move(certificate.error()));
  auto executed = co_await execute(std::make_shared<const Proof>(Proof{account, {}, std::move(*certificate), {}}));
  if (!executed) co_return std::unexpected(std::move(executed.error()));
  co_return true;
}

}  // namespace zef::client
