// The part of an AccountDriver that lets consecutive transfers overlap (account_driver.h). One call stops at its certificate
// and waits in deliver(), without a Turn. The next operation sends that certificate just before its own first attempt.
//
// Invariant: a release is saved only when nothing is pending (make_pending). If the certificate is not executed, the attempt
// is abandoned, which commits the account to nothing.
#include "base/concurrent.h"
#include "base/mutant.h"
#include "client/account/order_failures.h"
#include "client/account_driver.h"

namespace zef::client {
namespace {

// The next operation needs no network before its attempt. It takes longer only if it has failed, or must read first.
constexpr Duration handover_time_max = std::chrono::milliseconds(50);

}  // namespace

// Other operations change what the next request depends on, such as its signer or its recipient.
bool AccountDriver::can_carry() const {
  return proof_ && is_claimed() && !sequel_ && chain_.synced &&
         std::holds_alternative<Transfer>(pending_->request.operation);
}

Task<Outcome<Completed>> AccountDriver::deliver(Completed certified, bool is_followed) {
  const auto is_pending = [&] { return proof_ && pending_->request == certified.request; };
  if (!is_pending() || mutant("done_before_executed")) co_return certified;
  const auto handover = is_awaited() ? handover_.lock() : std::make_shared<Handover>(quorum_.executor());
  handover_ = handover;
  if (is_followed) co_await handover->ended.wait_for(handover_time_max);
  if (handover->has_begun) co_await handover->ended.wait();
  if (!handover->outcome) {  // with an outcome, the driver is idle and may be gone
    const Turn turn = co_await take_turn();
    if (!is_pending() && !handover->outcome) co_return certified;
    if (!handover->outcome) static_cast<void>(co_await execute_pending());
  }
  const Outcome<ExecutionSummary>& executed = handover->outcome.value();
  if (!executed) co_return std::unexpected(as_pending(executed.error(), certified.request));
  certified.acknowledged = executed->acknowledged;
  co_return certified;
}

// The certificate is executed even if the check fails.
Task<Outcome<void>> AccountDriver::execute_beside(LastCheck check) {
  std::optional<Concurrent<Outcome<void>>> executing;
  if (proof_) executing.emplace(quorum_.executor(), execute_earlier());
  Outcome<void> checked;
  if (check) checked = co_await check();
  if (executing) ZEF_CO_TRY(co_await executing->result());
  co_return checked;
}

}  // namespace zef::client
