#include "wallet/settlement_recipients.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/parallel.h"
#include "net/flow.h"
#include "protocol/verification.h"
#include "wallet/recipients.h"

namespace zef::wallet {

using namespace client;

namespace {

constexpr std::size_t recipients_at_once = 256;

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

// Only the parent's operation with the last number of a UID can open that account.
Task<Outcome<bool>> can_still_open(QuorumDriver& quorum, Uid account, const std::vector<InstanceParty>& parties) {
  while (const auto parent = account.parent()) {
    const std::uint64_t number = account.parts().back();
    const auto locks_there = [&](const auto& it) { return it.account == *parent && it.number.value() == number; };
    if (number > SequenceNumber::max || std::ranges::any_of(parties, locks_there)) co_return false;
    const auto state = co_await quorum.query_account(*parent);
    if (!state && state.error().kind != FailureKind::not_found) co_return std::unexpected(state.error());
    if (state && state->next.value() > number) {
      const auto proof = co_await quorum.fetch_proof(*parent, SequenceNumber(number));
      if (!proof) co_return failed(FailureKind::unavailable, proof.error().message);
      const Request* request = vouched_request(*proof, SequenceNumber(number));
      co_return (request != nullptr && std::holds_alternative<OpenAccount>(request->operation));
    }
    if (state && (state->closed || state->owner)) co_return !state->closed;
    account = *parent;
  }
  co_return account.parts().front() < quorum.network().genesis_accounts;
}

// Whether the recipient is not open yet.
Task<Outcome<bool>> awaits_opening(QuorumDriver& quorum, Uid recipient, const std::vector<InstanceParty>& parties) {
  const auto checked = co_await check_recipient(quorum, recipient);
  if (checked) co_return false;
  if (checked.error().kind != FailureKind::not_found) co_return std::unexpected(checked.error());
  ZEF_CO_TRY_ASSIGN(const bool can_open, co_await can_still_open(quorum, recipient, parties));
  if (can_open) co_return true;
  co_return failed(FailureKind::not_found,
                   fmt::format("account {} can never be opened, and money sent there would be lost", recipient.text()));
}

}  // namespace

Task<Outcome<void>> check_settlement_recipients(QuorumDriver& quorum, std::vector<Leg> legs) {
  std::set<Uid> distinct;
  for (const Leg& leg : legs) distinct.insert(leg.recipient);
  for (const Leg& leg : legs) distinct.erase(leg.from);
  const std::vector<Uid> recipients(distinct.begin(), distinct.end());
  Outcome<void> checked;
  co_await in_parallel(quorum.executor(), recipients.size(), recipients_at_once,
                       [&](std::size_t i) { return read_settlement_recipient(quorum, recipients[i], checked); });
  co_return checked;
}

Task<Outcome<std::vector<Uid>>> find_unopened_recipients(QuorumDriver& quorum, std::vector<Leg> legs,
                                                         std::vector<InstanceParty> parties) {
  std::set<Uid> distinct;
  for (const Leg& leg : legs) distinct.insert(leg.recipient);
  for (const InstanceParty& party : parties)
    if (party.owner) distinct.erase(party.account);
  const std::vector<Uid> recipients(distinct.begin(), distinct.end());
  std::vector<std::optional<Outcome<bool>>> awaits(recipients.size());
  co_await in_parallel(quorum.executor(), recipients.size(), recipients_at_once, [&](std::size_t i) {
    return net::detail::keep_result(awaits_opening(quorum, recipients[i], parties), awaits[i]);
  });
  std::vector<Uid> unopened;
  for (std::size_t i = 0; i < recipients.size(); ++i) {
    ZEF_CO_TRY_ASSIGN(const bool is_unopened, *awaits[i]);
    if (is_unopened) unopened.push_back(recipients[i]);
  }
  co_return unopened;
}

Task<Outcome<std::vector<Uid>>> find_unopened_recipients(QuorumDriver& quorum, InstanceReport report, Uid payer) {
  std::erase_if(report.legs, [&](const Leg& leg) { return leg.from != payer; });
  return find_unopened_recipients(quorum, std::move(report.legs), std::move(report.parties));
}

}  // namespace zef::wallet
