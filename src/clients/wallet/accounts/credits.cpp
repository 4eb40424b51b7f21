// Payments that the wallet receives: by a certificate that the payer hands over, or from the validators' lists.
#include <fmt/core.h>

#include "base/log.h"
#include "base/parallel.h"
#include "client/foreign_proof.h"
#include "client/quorum/credit_reader.h"
#include "protocol/effects.h"
#include "wallet/accounts.h"
#include "wallet/accounts/drivers.h"

namespace zef::wallet {
namespace {

// The key of a validator's cursor in the file. A validator that takes over an index in a later epoch has a differently
// ordered list, and so gets another key.
ValidatorIndex cursor_of(const Network& network, const ValidatorConnection& validator) {
  std::uint64_t since = network.epoch.value();
  while (since > 0 && network.in(Epoch(since - 1)).committee.index_of(validator.info().public_key)) --since;
  return ValidatorIndex(
      static_cast<std::uint16_t>(validator.index().value() + protocol::committee_size_max * (since % 256)));
}

// The credits share a proof.
Task<void> save_group(WalletFile& file, Uid account, const FoundCredits& found, const std::vector<CreditId>& ids,
                      Result<void>& result) {
  std::vector<StoredCredit> credits;
  for (const CreditId& id : ids) credits.push_back({.recipient = account, .credit = found.at(id).credit});
  if (auto saved = co_await file.save_credits(std::move(credits), *found.at(ids.front()).proof); !saved) result = saved;
}

// Concurrently, so that they share one commit.
Task<Result<void>> save_credits(Executor& executor, WalletFile& file, Uid account, FoundCredits found) {
  std::vector<CreditId> ids;
  for (const auto& [id, credit] : found) ids.push_back(id);
  const auto groups = group_by_proof(found, ids);
  Result<void> result;
  const ItemFlow flow = [&](std::size_t i) { return save_group(file, account, found, groups[i], result); };
  co_await in_parallel(executor, groups.size(), groups.size(), flow);
  co_return result;
}

// The credits share a proof.
Task<void> deliver(QuorumDriver& quorum, std::vector<CreditId> ids, CreditsRead& read, std::uint64_t& delivered) {
  if (co_await quorum.execute(*read.found.at(ids.front()).proof))
    delivered += ids.size();
  else
    for (const CreditId& id : ids) read.found.erase(id);
}

// Has a quorum execute the new credits that less than a quorum has listed, so that they count in the balance. Removes from
// `read` those for which that fails, and returns whether there were none. Fails if one of those may be final, because the
// validators that have not responded could complete its quorum.
Task<Outcome<bool>> deliver_new(QuorumDriver& quorum, QuorumDriver& members, CreditsRead& read,
                                std::uint64_t& delivered) {
  constexpr std::size_t deliveries_at_once = 16;
  std::map<CreditId, Weight> listed;
  for (std::size_t i = 0; i < members.size(); ++i)
    for (const CreditId& id : std::set(read.lists[i].passed.begin(), read.lists[i].passed.end()))
      listed[id] += members.validator(i).weight();
  std::vector<CreditId> due;
  for (const auto& [id, credit] : read.found)
    if (listed[id] < members.network().committee.quorum()) due.push_back(id);
  const std::size_t before = read.found.size();
  const auto groups = group_by_proof(read.found, due);
  co_await in_parallel(quorum.executor(), groups.size(), deliveries_at_once,
                       [&](std::size_t i) { return deliver(quorum, groups[i], read, delivered); });
  const protocol::Committee& committee = members.network().committee;
  for (const CreditId& id : due)
    if (!read.found.contains(id) && listed[id] + (committee.total_weight() - read.answered) >= committee.quorum())
      co_return failed(
          FailureKind::unavailable,
          fmt::format("too few validators have confirmed a payment from account {}; try again", id.first.text()));
  co_return read.found.size() == before;
}

}  // namespace

Task<Outcome<ExecutionSummary>> Accounts::receive(Proof proof) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  auto summary = co_await execute_foreign(drivers_.quorum(), proof);
  if (!summary) co_return summary;
  std::vector<StoredCredit> credits;
  const auto requests = requests_of(drivers_.network(), proof);
  ZEF_CHECK(requests);
  for (const auto& item : *requests)
    for (const Effect& effect : effects_of(*item.request, item.hash)) {
      const auto* credit = std::get_if<Credit>(&effect);
      if (!credit) continue;
      ZEF_CO_TRY_ASSIGN(const auto& mine, or_storage(file_.account(credit->recipient)));
      if (!mine) continue;
      credits.push_back(
          {.recipient = credit->recipient, .credit = {credit->sender, credit->sequence_number, credit->amount}});
    }
  if (!credits.empty()) ZEF_CO_TRY(or_storage(co_await file_.save_credits(std::move(credits), std::move(proof))));
  co_return summary;
}

// A cursor moves only past credits that are in the file with their certificates, so an entry that cannot be verified or
// delivered now is read again next time.
Task<Outcome<void>> Accounts::sync_credits(Uid uid, SyncReport& report) {
  QuorumDriver& members = drivers_.quorum().in(drivers_.quorum().network().epoch);
  std::vector<std::uint64_t> positions;
  for (std::size_t i = 0; i < members.size(); ++i)
    ZEF_CO_TRY_SET(positions.emplace_back(),
                   or_storage(file_.cursor(uid, cursor_of(members.network(), members.validator(i)))));
  Result<void> stored;
  const CreditReader::Known known = [&](const CreditId& id) {
    const auto here = file_.has_credit(uid, {id.first, id.second, Amount(0)});
    if (!here) stored = std::unexpected(here.error());
    return here.value_or(true);
  };
  CreditReader reader(drivers_.quorum(), members.network().epoch, drivers_.quorum().options().straggler_time);
  std::set<std::size_t> unverified;
  bool has_all = true;
  for (bool more = true; more;) {
    CreditsRead read = co_await reader.read(uid, positions, known);
    more = read.more;
    if (read.answered < members.network().committee.quorum())
      co_return failed(FailureKind::unavailable,
                       fmt::format("too few validators have listed the credits of account {}; try again", uid.text()));
    const auto delivered = co_await deliver_new(drivers_.quorum(), members, read, report.delivered);
    report.received += read.found.size();
    if (stored) stored = co_await save_credits(drivers_.executor(), file_, uid, std::move(read.found));
    if (!delivered) co_return std::unexpected(delivered.error());
    has_all &= *delivered;
    Weight stuck = 0;
    for (std::size_t i = 0; i < members.size(); ++i)
      if (read.lists[i].unverified) stuck += members.validator(i).weight();
    if (stored && stuck > members.network().committee.faulty_max())  // so one of them is honest
      co_return failed(
          FailureKind::unavailable,
          fmt::format("no validator has supplied the certificate of a payment to account {}; try again", uid.text()));
    for (std::size_t i = 0; i < members.size() && stored; ++i) {
      const ListPart& list = read.lists[i];
      if (list.unverified && unverified.insert(i).second)
        log::warning(
            "client", "a credit is not backed by a certificate",
            {{"validator", members.validator(i).info().name}, {"account", uid.text()}, {"position", list.position}});
      if (std::exchange(positions[i], list.position) != list.position && has_all)
        stored = co_await file_.save_cursor(uid, cursor_of(members.network(), members.validator(i)), list.position);
    }
    if (!stored) co_return std::unexpected(storage(stored.error()));
  }
  report.unverified += unverified.size();
  co_return Outcome<void>{};
}

}  // namespace zef::wallet
