// Waits for a quorum to have the funds for a request. Validators apply credits and fee totals at different times, and a
// signed order cannot be withdrawn.
#include <fmt/core.h>

#include "client/quorum_impl.h"

namespace zef::client {
namespace {

struct FundsQuery : Broadcast {
  using Broadcast::Broadcast;
  Uid account;
  SequenceNumber next;
  Balance needed = 0;
  MonotonicTime deadline;
  std::set<ValidatorIndex> lacking;

  // A validator beyond `next` counts too: the number is used, so no request can get votes for it.
  Task<bool> await(QuorumDriver::Impl& driver, ValidatorConnection& validator) {
    for (Backoff delays = driver.backoff(); !driver.has_passed(deadline);
         co_await driver.pause(delays.take(driver.rng), deadline)) {
      Nonce nonce;
      driver.rng.fill(nonce.bytes);
      const auto state = co_await validator.account(account, nonce, driver.query_timeout(deadline), retries());
      if (state && (state->next > next || (state->next == next && state->balance >= needed))) {
        lacking.erase(validator.index());
        co_return true;
      }
      if (driver.has_passed(deadline) || (!state && std::holds_alternative<Error>(state.error()))) continue;
      if (!state || !state->owner || state->next < next)
        (void)co_await driver.catch_up_account(validator, account, next, deadline);
      else if (lacking.insert(validator.index()).second || delays.next() == driver.options.retry_delay_max)
        (void)co_await driver.catch_up_credits(validator, account, deadline);
    }
    co_return false;
  }
};

}  // namespace

Task<Outcome<void>> QuorumDriver::Impl::await_funds(Uid account, SequenceNumber next, Balance needed) {
  const auto query = std::make_shared<FundsQuery>(executor);
  query->account = account;
  query->next = next;
  query->needed = needed;
  query->deadline = executor.now() + options.operation_time_max;
  broadcast(*query, Whom::voters, [&](auto& validator) { return query->await(*this, validator); });
  co_await query->wait_for_weight(network.committee.quorum(), query->deadline);
  query->deadline = executor.now();
  query->abandon();
  if (query->weight() >= network.committee.quorum()) co_return Outcome<void>{};
  Weight lacking = 0;
  for (const ValidatorIndex index : query->lacking) lacking += network.committee.find(index)->weight;
  co_return failed(
      lacking > network.committee.faulty_max() ? FailureKind::insufficient_funds : FailureKind::unavailable,
      fmt::format("the funds of account {} have not reached a quorum of validators yet; nothing was signed",
                  account.text()));
}

}  // namespace zef::client
