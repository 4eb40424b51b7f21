// Checks the recipients of an abandoned transfer, which may have closed since it was signed.
#pragma once

#include "base/parallel.h"
#include "client/quorum_driver.h"

namespace zef::client {

// Whether executing the request would burn a payment. `driver` is a QuorumDriver or its implementation.
template <class Driver>
Task<bool> pays_closed_account(Executor& executor, Driver& driver, const Request& request) {
  constexpr std::size_t queries_at_once = 32;
  const auto* transfer = std::get_if<Transfer>(&request.operation);
  if (transfer == nullptr) co_return false;
  bool found = false;
  const auto check = [](Driver& reader, const Payment& payment, bool& closed) -> Task<void> {
    const auto* recipient = std::get_if<Account>(&payment.recipient);
    if (recipient == nullptr || closed) co_return;
    const auto state = co_await reader.query_account(recipient->uid);
    if (state && state->closed) closed = true;
  };
  co_await in_parallel(executor, transfer->payments.size(), queries_at_once,
                       [&](std::size_t i) { return check(driver, transfer->payments[i], found); });
  co_return found;
}

}  // namespace zef::client
