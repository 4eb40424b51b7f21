#include "wallet/settlement_recipients.h"

#include <fmt/core.h>

#include <set>

#include "base/parallel.h"

namespace zef::wallet {

using namespace client;

namespace {

// A closed recipient takes precedence over one that cannot be read.
Task<void> read_settlement_recipient(QuorumDriver& quorum, Uid recipient, Outcome<void>& checked) {
  if (!checked && checked.error().kind == FailureKind::closed) co_return;
  const auto state = co_await quorum.query_account(recipient);
  if (state && state->closed)
    checked = failed(FailureKind::closed, fmt::format("account {} is closed, and the settlement's payment to it would "
                                                      "be destroyed",
                                                      recipient.text()));
  else if (!state && state.error().kind != FailureKind::not_found && checked)
    checked = failed(FailureKind::unavailable, fmt::format("cannot check that account {} is still open: {}",
                                                           recipient.text(), state.error().message));
}

}  // namespace

Task<Outcome<void>> check_settlement_recipients(QuorumDriver& quorum, std::vector<Leg> legs) {
  constexpr std::size_t recipients_at_once = 256;
  std::set<Uid> distinct;
  for (const Leg& leg : legs) distinct.insert(leg.recipient);
  for (const Leg& leg : legs) distinct.erase(leg.from);
  const std::vector<Uid> recipients(distinct.begin(), distinct.end());
  Outcome<void> checked;
  co_await in_parallel(quorum.executor(), recipients.size(), recipients_at_once,
                       [&](std::size_t i) { return read_settlement_recipient(quorum, recipients[i], checked); });
  co_return checked;
}

}  // namespace zef::wallet
