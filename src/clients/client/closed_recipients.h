// Checks the recipients of an abandoned transfer, which may have closed since it was signed.
#pragma once

#include "base/parallel.h"
#include "client/quorum_driver.h"

namespace zef::client {

// Whether executing the request would burn a payment. unavailable: a recipient cannot be read. `driver` is a QuorumDriver
// or its implementation.
template <class Driver>
Task<Outcome<bool>> pays_closed_account(Executor& executor, Driver& driver, const Request& request) {
  constexpr std::size_t queries_at_once = 32;
  const auto* transfer = std::get_if<Transfer>(&request.operation);
  if (transfer == nullptr) co_return false;
  Outcome<bool> found = false;
  const auto check = [](Driver& reader, const Payment& payment, Outcome<bool>& closed) -> Task<void> {
    const auto* recipient = std::get_if<Account>(&payment.recipient);
    if (recipient == nullptr || closed != false) co_return;
    const auto state = co_await reader.read_account(recipient->uid, Fresh::owner);
    if (state && state->closed) closed = true;
    if (!state && state.error().kind != FailureKind::not_found) closed = std::unexpected(state.error());
  };
  co_await in_parallel(executor, transfer->payments.size(), queries_at_once,
                       [&](std::size_t i) { return check(driver, transfer->payments[i], found); });
  co_return found;
}

}  // namespace zef::client
