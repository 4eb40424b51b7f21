#include "audit/row_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "codec/json.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr Balance claimed_fees_max = Balance{1} << 120;  // keeps sums from overflowing

Inconsistency wrong_state(std::string what) { return {"state", std::move(what)}; }

std::optional<Inconsistency> check_counters(Counters row, Counters least, Counters most) {
  for (const auto& [kind, name] :
       {std::pair(&Counters::requests, "requests"), std::pair(&Counters::credits, "credits")}) {
    if (row.*kind > most.*kind)
      return wrong_state(
          fmt::format("the table row counts {} {}, but the books contain {}", row.*kind, name, most.*kind));
    if (row.*kind < least.*kind)
      return wrong_state(
          fmt::format("the row of a new table counts {} {}, but an earlier public head's books contain {}", row.*kind,
                      name, least.*kind));
  }
  return std::nullopt;
}

std::optional<Inconsistency> check_owner(const Reading& reading, const AuditedAccount& record, const View& view,
                                         const books::AccountRow& row, const AccountTotals& totals) {
  Workspace& work = reading.work;
  const bool is_genesis = work.accounts.is_genesis(row.account);
  const bool has_requests = row.next > SequenceNumber(0);
  AccountClaim claim{
      .kind = AccountClaim::Kind::not_opened, .source = view.source, .since = reading.head(), .account = row.account};
  if (!row.owner && !has_requests) {  // credited, and not opened yet
    if (is_genesis) return wrong_state("the account has an owner, but its table row has none");
    if (row.head != Hash()) return wrong_state("the table row has a head, but the account is not open");
    if (view.funded_by > 0 && view.funded_by <= row.received) work.claims.add(claim);
    return std::nullopt;
  }
  if (!is_genesis && row.account.depth() == 1)
    return Inconsistency{"creation", "the account has an owner, but is not in the genesis"};
  std::optional<PublicKey> owner = work.accounts.changed_owner(record.key, record.chain_of(view), totals);
  if (is_genesis && !owner) owner = record.opening->owner;
  if (has_requests ? row.head != totals.head : is_genesis && row.head != record.opening->origin)
    return wrong_state("the table row's head is not the hash of the last request");
  if (row.closed ? row.owner.has_value() : !row.owner || (owner && row.owner != owner))
    return wrong_state("the table row has the wrong owner");
  if (owner || row.closed) return std::nullopt;
  claim.kind = AccountClaim::Kind::opened;
  claim.origin = has_requests ? record.chain_of(view).origin : row.head;
  claim.owner = row.owner;
  work.claims.add(claim);
  return std::nullopt;
}

bool is_blank(const books::AccountRow& row) { return row == books::AccountRow{.account = row.account}; }

bool is_unknown(const Reading& reading, const AuditedAccount& record) {
  return record.view_of(reading.source.replay.id) == nullptr && !reading.work.accounts.is_genesis(record.key.account);
}

}  // namespace

bool shows_new_account(const Reading& reading, const AuditedAccount& record, const books::AccountRow& row) {
  return is_unknown(reading, record) && !is_blank(row);
}

std::optional<Inconsistency> check_row(const Reading& reading, AuditedAccount& record, const books::AccountRow& row,
                                       std::uint64_t table_since) {
  Workspace& work = reading.work;
  const AccountKey& key = record.key;
  if (is_unknown(reading, record) && is_blank(row)) return std::nullopt;
  // A copy may lack the epoch that names this reward account.
  if (row.fees > 0 && !std::ranges::binary_search(reward_accounts(work.network), row.account))
    return Inconsistency{"state", "the table row has fees, but no published epoch pays this account any", false};
  View& view = reading.view_in(record);
  const Counters counters{row.next.value(), row.received};
  if (auto problem = check_counters(counters, view.counters_before(table_since), view.counters())) return problem;

  const AccountTotals totals = work.accounts.totals_after(key, record.chain_of(view), counters.requests);
  if (row.closed != totals.closed)
    return wrong_state(row.closed ? "the table row is closed, but the account was not closed"
                                  : "the table row is open, but the account was closed");
  if (auto problem = check_owner(reading, record, view, row, totals)) return problem;
  if (row.fees < 0 || row.fees > claimed_fees_max)
    return wrong_state("the table row has fees that this account cannot have earned");
  const Balance income =
      work.accounts.genesis_balance(row.account) + work.accounts.credited_after(key, view, counters.credits) + row.fees;
  if (const Balance expected = row.closed ? 0 : income - totals.spent; row.balance != expected)
    return wrong_state(fmt::format("the table row's balance is {}, but the history gives {}",
                                   codec::to_decimal(row.balance), codec::to_decimal(expected)));
  if (row.fees > 0)
    work.claims.add({.kind = AccountClaim::Kind::fees,
                     .source = view.source,
                     .since = reading.head(),
                     .account = row.account,
                     .amount = row.fees});
  if (std::exchange(view.row, counters) != counters) work.accounts.store(record);
  return std::nullopt;
}

}  // namespace zef::audit
