// Executes a proof at all validators until a quorum has acknowledged it, then continues in the background.

#include "base/log.h"
#include "client/quorum/quorum_impl.h"
#include "net/http_address.h"

namespace zef::client {

struct Execution : Gathering {
  using Gathering::Gathering;

  std::shared_ptr<const Proof> proof;
  Bytes query;
  SequenceNumber last;  // number and hash of the last request
  Hash head;
  std::optional<std::pair<AccountState, Hash>> hashed;  // validators mostly acknowledge with the same state

  [[nodiscard]] const Hash& leaf_of(const AccountState& state) {
    if (!hashed || hashed->first != state) hashed.emplace(state, signing_leaf(driver.network.id, state));
    return hashed->second;
  }

  // Whether the state shows that the proof was executed.
  [[nodiscard]] bool confirmed_by(const AccountState& state) const {
    if (state.next <= last) return false;
    return state.next.value() != last.value() + 1 || state.head == head;
  }
};

std::optional<SequenceNumber> last_number(const Network& network, const Proof& proof) {
  const auto requests = requests_of(network, proof);
  if (!requests || requests->empty()) return std::nullopt;
  return requests->back().request->sequence_number;
}

// The first response is nearly always a state, which needs no task.
void QuorumDriver::Impl::on_first_state(const std::shared_ptr<Execution>& execution, ValidatorConnection& validator,
                                        Result<Bytes> answer) {
  auto state = validator.read_state(validator.read_answer(std::move(answer)), execution->proof->account, Nonce{});
  if (!state) {
    watch_deadline(execution);
    return scope.spawn(push_again(execution, validator, std::move(state.error())));
  }
  add_state(*execution, validator, std::move(*state));
  end_push(execution, validator);
}

// An acknowledgement counts once its signature is checked. Any other state ends the attempts, unverified.
void QuorumDriver::Impl::add_state(Execution& execution, const ValidatorConnection& validator,
                                   SignedAccountState&& answer) {
  if (execution.finished) return;
  if (execution.confirmed_by(answer.state))
    add_answer(execution, {validator.index(), execution.leaf_of(answer.state), std::move(answer.signature)});
  else
    execution.verdict.add_silent(validator.info().name + " returned a state from before the execution");
}

void QuorumDriver::Impl::end_push(const std::shared_ptr<Execution>& execution, const ValidatorConnection& validator) {
  --execution->running;
  go_on(execution);
  if (--behind[validator.index().value()].pushes == 0) quiet.set();
}

// Retries after a first response that was not a state.
Task<void> QuorumDriver::Impl::push_again(std::shared_ptr<Execution> execution, ValidatorConnection& validator,
                                          ValidatorError validator_error) {
  constexpr int helps_max = 4;
  Backoff delays = backoff();
  int helps = 0;
  bool last_word = false;
  while (true) {
    Duration delay = delays.take(rng);
    bool continue_asking = false;
    if (const auto* error = std::get_if<Error>(&validator_error)) {
      if (validator.weight() > 0) execution->verdict.add_silent(error->message);
      last_word = error->kind == ErrorKind::corrupt;
    } else {
      const Refusal refusal = std::get<Refusal>(std::move(validator_error));
      if (const auto* epoch = std::get_if<WrongEpoch>(&refusal); epoch && helps++ < helps_max) {
        validator.knows_at_most(epoch->current);
        (void)co_await teach(validator);
        continue_asking = true;
      }
      if ((holds_any<TestimonyNeeded, InsufficientFunds>(refusal)) && helps++ < helps_max)
        continue_asking =
            co_await upload(validator, execution->proof, execution->deadline) != CatchUpResult::impossible;
      const bool lags = holds_any<MissingOperations, InactiveAccount, NotFound>(refusal);
      if (is_transient(refusal)) {
        execution->verdict.add_silent(describe(refusal));
        delay = std::max(delay, asked_delay(refusal));
      } else if (continue_asking) {
        // The validator has now received the epochs, testimonies or credits that it lacked.
      } else if (lags && execution->finished) {
        break;  // the quorum is complete: the background does the rest, a few accounts at a time
      } else if (lags && helps++ < helps_max) {
        const SequenceNumber first(execution->last.value() - execution->proof->earlier.size());
        const CatchUpResult caught_up =
            co_await catch_up_account(validator, execution->proof->account, first, execution->deadline);
        last_word = caught_up == CatchUpResult::impossible;
        if (!is_behind(caught_up)) delay = Duration::zero();
      } else {
        last_word = true;
      }
      if (last_word) {
        execution->verdict.add(validator.weight(), refusal);
        if (std::holds_alternative<ConflictingCertificate>(refusal))
          log::error("client", "{} executed another request: account={} number={}", validator.info().name,
                     execution->proof->account.text(), execution->last.value());
      }
    }
    if (last_word || execution->finished) break;
    co_await pause(delay, execution->deadline);
    if (has_passed(execution->deadline)) break;
    auto state = validator.read_state(
        co_await validator.ask_encoded({execution, &execution->query}, query_timeout(execution->deadline)),
        execution->proof->account, Nonce{});
    if (state) {
      add_state(*execution, validator, std::move(*state));
      co_return end_push(execution, validator);
    }
    validator_error = std::move(state.error());
  }
  if (last_word && execution->verdict.decided()) execution->finish();
  if (!last_word) go_on_in_background(validator, execution->proof);
  end_push(execution, validator);
}

Task<Outcome<ExecutionSummary>> QuorumDriver::Impl::execute(std::shared_ptr<const Proof> proof) {
  const auto pass = co_await semaphore.enter(true);
  const auto requests = requests_of(network, *proof);
  if (!requests) co_return failed(FailureKind::invalid, describe(requests.error()), requests.error());
  auto execution = std::make_shared<Execution>(*this);
  execution->proof = proof;
  execution->last = requests->back().request->sequence_number;
  execution->head = requests->back().hash;
  execution->query = encode_query_of<SubmitProof>(*proof);
  execution->running = validators.size();
  for (Behind& waiting : behind) ++waiting.pushes;
  const Duration timeout = query_timeout(execution->deadline);
  for (auto& validator : validators)
    validator->ask_encoded(execution->query, timeout, [its = execution, &validator = *validator](Result<Bytes> answer) {
      its->driver.on_first_state(its, validator, std::move(answer));
    });
  co_await execution->done.wait();
  if (execution->weight < network.committee.quorum())
    co_return std::unexpected(execution->verdict.without_quorum("executed the certificate in time"));
  ++counters.executions;
  const SequenceNumber next(execution->last.value() + 1);
  std::vector<ValidatorIndex> acknowledged;
  acknowledged.reserve(execution->valid);
  for (const SignedAnswer& answer : std::span(execution->answers).first(execution->valid))
    acknowledged.push_back(answer.validator);
  co_return ExecutionSummary{proof->account, next, execution->head, std::move(acknowledged)};
}

// ---- the background

Task<CatchUpResult> QuorumDriver::Impl::deliver(ValidatorConnection& validator, std::shared_ptr<const Proof> proof,
                                                MonotonicTime deadline) {
  CatchUpResult caught_up = co_await upload(validator, proof, deadline);
  if (caught_up != CatchUpResult::impossible) co_return caught_up;
  const auto last = last_number(network, *proof);
  if (!last) co_return CatchUpResult::impossible;
  const SequenceNumber first(last->value() - proof->earlier.size());
  caught_up = co_await catch_up_account(validator, proof->account, first, deadline);
  if (is_behind(caught_up)) co_return caught_up;
  co_return co_await upload(validator, std::move(proof), deadline);
}

void QuorumDriver::Impl::go_on_in_background(ValidatorConnection& validator,
                                             const std::shared_ptr<const Proof>& proof) {
  const std::size_t index = validator.index().value();
  Behind& waiting = behind[index];
  const auto found = waiting.proofs.find(proof->account);
  if (found != waiting.proofs.end()) {
    if (last_number(network, *found->second) < last_number(network, *proof)) found->second = proof;
  } else if (waiting.proofs.size() + waiting.in_work >= options.background_accounts_max) {
    ++counters.background_dropped;  // the next operation of that account brings the validator up to date
    return;
  } else {
    waiting.proofs.emplace(proof->account, proof);
    waiting.order.push_back(proof->account);
  }
  start_background(index);
}

void QuorumDriver::Impl::start_background(std::size_t validator) {
  Behind& waiting = behind[validator];
  if (waiting.tasks == 0) waiting.last_success = executor.now();
  while (waiting.tasks < options.background_tasks_max && waiting.tasks < waiting.proofs.size()) {
    ++waiting.tasks;
    scope.spawn(work_in_background(validator));
  }
}

Task<void> QuorumDriver::Impl::work_in_background(std::size_t validator) {
  Backoff delays = backoff();
  while (!behind[validator].order.empty()) {
    Behind& waiting = behind[validator];
    const Uid account = waiting.order.front();
    waiting.order.pop_front();
    std::shared_ptr<const Proof> proof = std::move(waiting.proofs.extract(account).mapped());
    ++waiting.in_work;
    const CatchUpResult caught_up =
        co_await deliver(*validators[validator], proof, executor.now() + options.answer_time_max);
    --behind[validator].in_work;
    if (!is_behind(caught_up)) {
      ++counters.background_done;
      behind[validator].last_success = executor.now();
      delays = backoff();
      continue;
    }
    if (caught_up == CatchUpResult::impossible) {
      log::warning("client", "{} cannot be caught up: account={}", validators[validator]->info().name, account.text());
      continue;
    }
    if (behind[validator].proofs.emplace(account, std::move(proof)).second) behind[validator].order.push_back(account);
    if (executor.now() - behind[validator].last_success > options.background_time_max) break;
    co_await sleep_for(executor, delays.take(rng));
  }
  --behind[validator].tasks;
  quiet.set();
}

Task<bool> QuorumDriver::Impl::finish_background(Duration limit, Stragglers stragglers) {
  const MonotonicTime began = executor.now();
  const auto deadline_for = [&](const ValidatorConnection& validator) {
    const Behind& waiting = behind[validator.index().value()];
    if (waiting.pushes + waiting.tasks == 0) return began;
    if (stragglers == Stragglers::wanted || !validator.is_late()) return began + limit;
    // A frame is in its socket already, but an HTTP request may need a connection of its own.
    return net::is_http(validator.address()) ? began + std::min(read_time, limit) : began;
  };
  for (std::size_t i = 0; i < behind.size(); ++i) start_background(i);
  while (true) {
    MonotonicTime deadline = began;
    for (const auto& validator : validators) deadline = std::max(deadline, deadline_for(*validator));
    if (has_passed(deadline)) break;
    quiet.reset();
    co_await quiet.wait_for(until(deadline));
  }
  co_return std::ranges::all_of(behind,
                                [](const Behind& it) { return it.pushes + it.tasks == 0 && it.proofs.empty(); });
}

}  // namespace zef::client
