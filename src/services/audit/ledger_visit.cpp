#include "audit/ledger_visit.h"

#include "protocol/effects.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::string_view export_step = "exporting";
constexpr std::uint64_t caused = UINT64_MAX;  // in place of an arrival, after which it sorts

// Adds to `credits`: recipient, sender, number, amount, and the arrival or `caused`.
Task<Result<void>> visit_account(Workspace& work, AuditedAccount record, const LedgerVisitor& visitor,
                                 Sorter& credits) {
  const Uid& uid = record.key.account;
  LedgerAccount account{.state = work.ledger.state_of(record), .opening = work.accounts.genesis_balance(uid)};
  account.received = record.income - account.opening;
  std::vector<std::pair<SourceId, std::uint64_t>> published;  // how much of the chain each source has
  for (const View& view : record.views)
    published.emplace_back(view.source, work.accounts.common(record, record.chain, view));
  LedgerRequest entry{.hash = record.chain.origin};
  for (std::uint64_t number = 0; number < record.accepted(); ++number) {
    const Fact& fact = work.accounts.fact(record.key, record.chain, number);
    entry.request = fact.request(uid, number);
    entry.request.previous = std::exchange(entry.hash, fact.after.head);
    const Consequences consequences = consequences_of(work.network, entry.request, entry.hash);
    entry.fee = consequences.fee;
    entry.destroyed = fact.after.closed ? record.income + account.state.fees - fact.after.spent : 0;
    if (number == 0 || std::ranges::any_of(published, [&](const auto& it) { return it.second == number; }))
      entry.weight =
          static_cast<Balance>(work.witnesses.weight_of(work.witnesses.publishers(record, record.chain, number + 1)));
    ZEF_CO_TRY(visitor.request(entry));
    account.fees_paid += entry.fee;
    account.burned += amount_burned(entry.request) + entry.destroyed;
    for (const auto& [recipient, amount, opening] : consequences.deliveries) {
      if (!amount) continue;
      account.sent += amount->value();
      credits.add(recipient.account, uid, number, amount->value(), caused);
    }
    if (work.pace.due()) co_await work.pace.report(export_step, credits.bytes_added(), 0);
  }
  if (record.opening || record.credits > 0 || account.state.fees > 0) ZEF_CO_TRY(visitor.account(account));
  co_return Result<void>();
}

Task<Result<void>> visit_accounts(Workspace& work, SourceId order, const LedgerVisitor& visitor, Sorter& credits) {
  // Genesis accounts and reward accounts may not be stored.
  const std::vector<Uid> rewarded = reward_accounts(work.network);
  for (std::uint64_t i = 0; i < work.genesis.accounts.size(); ++i)
    ZEF_CO_TRY(co_await visit_account(work, work.accounts.load(account_key_of(Uid::genesis(i))), visitor, credits));
  for (const Uid& account : rewarded)
    if (!work.accounts.is_genesis(account))
      ZEF_CO_TRY(co_await visit_account(work, work.accounts.load(account_key_of(account)), visitor, credits));
  for (auto record = work.accounts.first(); record; record = work.accounts.after(*record)) {
    const Uid& account = record->key.account;
    if (!work.accounts.is_genesis(account) && !std::ranges::binary_search(rewarded, account))
      ZEF_CO_TRY(co_await visit_account(work, *record, visitor, credits));
    const View* view = record->view_of(order);
    for (std::uint64_t arrival = 0; view != nullptr && arrival < view->receipts.size; ++arrival) {
      const ReceivedCredit& credit = work.accounts.receipt(record->key, *view, arrival).credit;
      credits.add(account, credit.sender, credit.sequence_number.value(), credit.amount.value(), arrival);
    }
    if (work.pace.due()) co_await work.pace.report(export_step, credits.bytes_added(), 0);
  }
  co_return work.file.status();
}

ReceivedCredit read_credit(KeyReader& reader) {
  return {reader.uid(), SequenceNumber(reader.number()), Amount(reader.number())};
}

}  // namespace

Task<Result<void>> visit_ledger(Workspace& work, SourceId order, LedgerVisitor visitor) {
  Sorter credits;
  ZEF_CO_TRY(co_await visit_accounts(work, order, visitor, credits));
  Sorter by_arrival;
  std::optional<std::pair<Uid, ReceivedCredit>> previous;
  std::uint64_t arrival = 0;
  for (ByteView next = credits.next(); !next.empty(); next = credits.next()) {
    KeyReader reader(next);
    const std::pair<Uid, ReceivedCredit> entry{reader.uid(), read_credit(reader)};
    const std::uint64_t position = reader.number();
    if (std::exchange(previous, entry) != entry) arrival = position;
    const auto& [recipient, credit] = entry;
    if (position == caused)
      by_arrival.add(recipient, arrival, credit.sender, credit.sequence_number.value(), credit.amount.value());
  }
  ZEF_CO_TRY(credits.status());
  std::optional<Uid> last;
  for (ByteView next = by_arrival.next(); !next.empty(); next = by_arrival.next()) {
    KeyReader reader(next);
    const Uid recipient = reader.uid();
    reader.number();
    if (std::exchange(last, recipient) != recipient) arrival = 0;
    ZEF_CO_TRY(visitor.credit(recipient, arrival++, read_credit(reader)));
    if (work.pace.due()) co_await work.pace.report(export_step, by_arrival.bytes_returned(), by_arrival.bytes_added());
  }
  co_return by_arrival.status();
}

}  // namespace zef::audit
