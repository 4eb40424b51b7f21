#include "client/instance_driver.h"

#include <fmt/core.h>

#include <array>

#include "client/account/instance_impl.h"
#include "client/quorum/proofs.h"
#include "crypto/batch_signer.h"

namespace zef::client {
namespace {

constexpr std::size_t starts_max = 64;
constexpr int start_waits_max = 6;  // for the effect that creates an instance at a validator that has caught up

}  // namespace

// ---- views

bool InstanceView::all_locked() const {
  return std::ranges::all_of(locks, [](const auto& lock) { return lock.has_value(); });
}

std::optional<Decision> InstanceView::decision() const {
  if (!decided) return std::nullopt;
  return commit_of(*decided).proposal.decision;
}

std::optional<std::size_t> InstanceView::index_of(const Uid& account) const {
  for (std::size_t index = 0; index < terms.accounts.size(); ++index)
    if (terms.accounts[index].account == account) return index;
  return std::nullopt;
}

Round InstanceView::round(const Network& network) const {
  const Request* started = find_start(start, instance);  // E9: the positions are those of its committee
  const Committee& committee = network.in(started != nullptr ? started->epoch : network.epoch).committee;
  // More than f weight: an honest validator is there.
  std::map<Round, Weight> rounds;
  for (const auto& [index, position] : positions) rounds[position.round] += committee.find(index)->weight;
  return highest_reached(rounds, committee.faulty_max() + 1).value_or(Round(0));
}

std::optional<Proof> decided_proof(const InstanceView& view, std::size_t index) {
  if (!view.decided) return std::nullopt;
  Proof proof{view.terms.accounts.at(index).account, {}, *view.decided, std::nullopt};
  if (std::holds_alternative<Confirmed>(*view.decision())) return proof;
  if (!view.locks[index]) return std::nullopt;
  proof.lock = view.locks[index];
  return proof;
}

std::size_t received_index(const StartInstance& terms, std::size_t index) {
  return (index + terms.accounts.size() - 1) % terms.accounts.size();
}

// ---- broadcasts

InstanceDriver::Impl::Impl(QuorumDriver& quorum_in)
    : quorum(quorum_in),
      executor(quorum_in.executor()),
      network(quorum_in.network()),
      caches{crypto::RootCache(quorum_in.options().root_cache_entries), crypto::RootCache(4)} {}

InstanceView InstanceDriver::Impl::empty_view(const Uid& instance, const Proof& start) const {
  InstanceView view{.instance = instance, .start = start, .terms = started_by(*find_start(start, instance))};
  view.locks.resize(view.terms.accounts.size());
  return view;
}

std::shared_ptr<Asking> InstanceDriver::Impl::ask_all(const Query& query, MonotonicTime deadline) {
  auto asking = std::make_shared<Asking>(executor);
  asking->query = std::make_shared<const Bytes>(codec::encode(query));
  asking->deadline = deadline;
  spawn_all(asking);
  return asking;
}

void InstanceDriver::Impl::spawn_all(const std::shared_ptr<Asking>& asking) {
  for (std::size_t i = 0; i < quorum.size(); ++i)
    asking->start(scope, quorum.validator(i), ask_one(*asking, quorum.validator(i)));
}

// Retries until the validator responds, the deadline passes or the query is closed.
Task<bool> InstanceDriver::Impl::ask_one(Asking& asking, ValidatorConnection& validator) {
  Backoff delays(quorum.options().retry_delay_min, quorum.options().retry_delay_max);
  auto query = asking.query;
  int start_waits = 0;
  while (!asking.closed) {
    if (acts_as_member) (void)co_await quorum.teach(validator);
    auto answer =
        co_await validator.ask_encoded(query, std::min(until(asking.deadline), quorum.options().answer_time_max));
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    const bool lacks_instance = refused && std::holds_alternative<NotFound>(refused->why) && asking.with_start;
    if (lacks_instance && query != asking.with_start) {
      query = asking.with_start;
      continue;
    }
    // E9: a validator that knows a later epoch ignores a shown start. It has to execute the creator's request.
    bool awaits_start = lacks_instance && asking.started && validator.weight() > 0 && start_waits < start_waits_max;
    if (awaits_start && start_waits++ == 0)
      awaits_start =
          co_await quorum.catch_up_validator(validator, asking.creator, SequenceNumber(asking.started->value() + 1));
    Duration delay = delays.take(quorum.rng());
    if (!answer) {
      if (validator.weight() > 0) asking.last_error = answer.error().message;
    } else if (refused && (awaits_start || is_transient(refused->why))) {
      asking.last_error = describe(refused->why);
      delay = std::max(delay, asked_delay(refused->why));
    } else {
      co_return take_answer(asking, validator, std::move(*answer));
    }
    if (asking.closed || has_passed(asking.deadline)) break;
    co_await sleep_for(executor, std::min(delay, until(asking.deadline)));
    if (has_passed(asking.deadline)) break;
  }
  co_return false;
}

bool InstanceDriver::Impl::take_answer(Asking& asking, ValidatorConnection& validator, Answer answer) {
  if (auto* voted = std::get_if<Voted>(&answer)) {
    const bool fits = asking.wanted && voted->vote.validator == validator.index() &&
                      voted->vote.value == *asking.wanted && validator.check_vote(voted->vote);
    if (!fits) {
      asking.last_error = validator.info().name + " returned an invalid vote";
      return false;
    }
    asking.vote_weight += validator.weight();
    asking.votes.emplace(validator.index(), std::move(voted->vote.signature));
    return true;
  }
  if (auto* state = std::get_if<InstanceState>(&answer)) {
    asking.states.emplace_back(validator.index(), std::move(*state));
    return true;
  }
  if (auto* timeout = std::get_if<LastTimeout>(&answer)) {
    asking.timeouts.push_back(std::move(timeout->certificate));
    return true;
  }
  auto* refused = std::get_if<Refused>(&answer);
  if (!refused) {
    asking.last_error = validator.info().name + " returned a response to another query";
    return false;
  }
  asking.last_error = describe(refused->why);
  if (std::holds_alternative<NotFound>(refused->why)) asking.ignorant.push_back(validator.index());
  if (auto* why = std::get_if<InstanceRefused>(&refused->why)) {
    asking.retry_after = std::max<Duration>(asking.retry_after, std::chrono::milliseconds(why->retry_after_ms));
    asking.states.emplace_back(validator.index(), std::move(why->state));
  }
  return true;
}

Task<void> InstanceDriver::Impl::gather(std::shared_ptr<Asking> asking, Duration grace) {
  co_await asking->wait_for_weight(quorum_weight(), asking->deadline, grace,
                                   [&] { return asking->wanted && asking->vote_weight >= quorum_weight(); });
}

Certificate InstanceDriver::Impl::certificate_of(const Asking& asking) const {
  ZEF_CHECK(asking.wanted && asking.vote_weight >= quorum_weight());
  Certificate certificate{*asking.wanted, {}};
  for (const auto& [index, signature] : asking.votes) certificate.votes.emplace_back(index, signature);
  return certificate;
}

// ---- verifying responses

void InstanceDriver::Impl::absorb_locks(InstanceView& view, const std::vector<Certificate>& locks) {
  const Epoch epoch = find_start(view.start, view.instance)->epoch;  // E9: no other committee has a say
  for (const Certificate& certificate : locks) {
    const auto* lock = std::get_if<Lock>(&certificate.value.kind);
    const auto index = lock ? index_of_lock(view.terms, lock->request) : std::nullopt;
    if (index && !view.locks[*index] && lock->request.epoch == epoch &&
        verify_certificate(network, caches, certificate))
      view.locks[*index] = certificate;
  }
}

void InstanceDriver::Impl::absorb(InstanceView& view, ValidatorIndex index, const InstanceState& state) {
  const Request* start = find_start(view.start, view.instance);
  if (state.start != *start) return;  // the state of another instance
  view.positions[index] = {state.round, state.voted};
  if (state.locks.size() <= view.locks.size()) absorb_locks(view, state.locks);  // else it lies, to make us work
  if (state.lock) {
    const auto* value = std::get_if<PreCommit>(&state.lock->value.kind);
    const bool newer = value && value->proposal.instance == view.instance && value->epoch == start->epoch &&
                       (!view.precommit || precommit_of(*view.precommit).proposal.round < value->proposal.round);
    if (newer && verify_certificate(network, caches, *state.lock)) view.precommit = state.lock;
  }
  if (state.decided && !view.decided) {
    const auto* value = std::get_if<Commit>(&state.decided->value.kind);
    if (value && value->proposal.instance == view.instance && value->epoch == start->epoch &&
        verify_certificate(network, caches, *state.decided))
      view.decided = state.decided;
  }
}

void InstanceDriver::Impl::absorb(InstanceView& view, const Asking& asking) {
  for (const ValidatorIndex index : asking.ignorant) view.positions[index] = {};
  for (const auto& [index, state] : asking.states) absorb(view, index, state);
}

// ---- what callers run

Task<Outcome<Proof>> InstanceDriver::Impl::start_proof(Uid instance) {
  if (const auto known = starts.find(instance); known != starts.end()) co_return known->second;
  const auto creator = instance.parent();
  const std::uint64_t number = instance.parts().back();
  if (!creator || number > sequence_number_last.value())
    co_return failed(FailureKind::not_found, fmt::format("{} is not an instance: it has no creator", instance.text()));
  auto proof = co_await quorum.fetch_proof(*creator, SequenceNumber(number));
  if (!proof)
    co_return failed(
        proof.error().kind,
        fmt::format("there is no instance {} (yet), or no validator that knows it responds: check the ID, or try again",
                    instance.text()));
  Proof start = std::move(*proof);
  drop_requests_before(start, SequenceNumber(number));
  const Request* request = find_start(start, instance);
  if (!request || !check_start(network, *request))
    co_return failed(FailureKind::not_found,
                     fmt::format("{} is not an instance: operation {} of account {} did not start one", instance.text(),
                                 number, creator->text()));
  if (starts.size() >= starts_max) starts.clear();
  starts.emplace(std::move(instance), start);
  co_return start;
}

Task<Outcome<InstanceDriver::Impl*>> InstanceDriver::Impl::of_instance(Uid instance) {
  ZEF_CO_TRY_ASSIGN(auto& start, co_await start_proof(instance));
  const Epoch epoch = find_start(start, instance)->epoch;
  auto& its = committees[epoch];
  if (!its) its = std::make_unique<Impl>(quorum.in(epoch));
  its->starts.emplace(std::move(instance), std::move(start));
  co_return its.get();
}

Task<Outcome<InstanceView>> InstanceDriver::Impl::query(Uid instance) {
  ZEF_CO_TRY_ASSIGN(auto& start, co_await start_proof(instance));
  InstanceView view = empty_view(instance, start);
  auto asking = ask_all(QueryInstance{instance}, executor.now() + quorum.options().query_time_max);
  co_await gather(asking, Duration::zero());
  co_await asking->wait_for_stragglers(quorum.options().straggler_time);
  asking->closed = true;
  absorb(view, *asking);
  if (asking->weight() < quorum_weight() && !view.decided)
    co_return failed(FailureKind::unavailable,
                     fmt::format("too few validators responded about instance {}; try again{}", instance.text(),
                                 asking->last_error.empty() ? "" : " (last: " + asking->last_error + ")"));
  co_return view;
}

Task<Outcome<void>> InstanceDriver::Impl::show_locks(Uid instance, std::vector<Certificate> locks) {
  ZEF_CO_TRY_ASSIGN(auto& start, co_await start_proof(instance));
  ShowLocks message{.instance = instance, .locks = {}, .start = std::nullopt};
  for (Certificate& lock : locks) message.locks.push_back(std::move(lock));
  auto asking = ask_all(std::move(message), start, std::nullopt, executor.now() + quorum.options().operation_time_max);
  co_await gather(asking, Duration::zero());  // the rest continues in the background
  if (asking->weight() < quorum_weight())
    co_return failed(FailureKind::unavailable, fmt::format("no quorum of validators has seen the lock; try again "
                                                           "(last: {})",
                                                           asking->last_error));
  co_return Outcome<void>{};
}

namespace {

Task<bool> execute_one(QuorumDriver& quorum, Proof proof) {
  co_return (co_await quorum.execute(std::move(proof))).has_value();
}

}  // namespace

Task<std::size_t> InstanceDriver::Impl::execute_all(InstanceView decided, Duration time) {
  const auto executions = std::make_shared<Broadcast>(executor);
  for (std::size_t index = 0; index < decided.terms.accounts.size(); ++index)
    if (auto proof = decided_proof(decided, index)) executions->start(scope, execute_one(quorum, std::move(*proof)));
  co_await executions->wait(executor.now() + time);
  co_return executions->count();
}

InstanceDriver::InstanceDriver(QuorumDriver& quorum) : impl_(std::make_unique<Impl>(quorum)) {}
InstanceDriver::~InstanceDriver() = default;

Task<Outcome<Proof>> InstanceDriver::start_proof(Uid instance) { return impl_->start_proof(std::move(instance)); }
Task<Outcome<InstanceView>> InstanceDriver::query(Uid instance) {
  ZEF_CO_TRY_ASSIGN(const auto& its, co_await impl_->of_instance(instance));
  auto reported = co_await its->query(instance);
  const bool has_responded = reported.has_value();
  auto view = co_await impl_->as_of_today(instance, std::move(reported));
  if (view || has_responded) co_return view;
  auto lapsed = co_await impl_->find_lapsed(instance);  // its committee may have stopped after the sweep
  if (lapsed) co_return std::move(*lapsed);
  co_return view;
}
Task<Outcome<Certificate>> InstanceDriver::lock(RequestOrder order) {
  ZEF_CHECK(std::holds_alternative<LockInto>(order.request.operation) && order.proof);
  return impl_->quorum.submit(std::move(order));
}
Task<Outcome<void>> InstanceDriver::show_locks(Uid instance, std::vector<Certificate> locks) {
  ZEF_CO_TRY_ASSIGN(const auto& its, co_await impl_->of_instance(instance));
  co_return co_await its->show_locks(std::move(instance), std::move(locks));
}
Task<Outcome<InstanceView>> InstanceDriver::drive(Uid instance, std::vector<Delegate> delegates,
                                                  std::vector<Certificate> locks, DesiredDecision desired,
                                                  Duration time) {
  ZEF_CO_TRY_ASSIGN(const auto& its, co_await impl_->of_instance(instance));
  co_return co_await impl_->as_of_today(
      instance, co_await its->drive(instance, std::move(delegates), std::move(locks), desired, time));
}
Task<Outcome<InstanceView>> InstanceDriver::end(Uid instance, MemberSigner member, Duration time) {
  ZEF_CO_TRY_ASSIGN(const auto& its, co_await impl_->of_instance(instance));
  co_return co_await its->end(std::move(instance), std::move(member), time);
}
Task<std::size_t> InstanceDriver::execute_all(InstanceView decided, Duration time) {
  return impl_->execute_all(std::move(decided), time);
}

}  // namespace zef::client
