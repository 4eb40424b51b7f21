#include "audit/ledger_visit.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::string_view export_step = "exporting";
constexpr std::uint64_t caused = UINT64_MAX;  // in place of an arrival, after which it sorts

// Adds to `credits`: recipient, sender, number, amount, and the arrival or `caused`.
Task<Result<void>> visit_accounts(Workspace& work, SourceId order, const LedgerVisitor& visitor, Sorter& credits) {
  for (std::uint64_t i = 0; i < work.genesis.accounts.size(); ++i)  // some may not be stored
    ZEF_CO_TRY(visitor.account(work.ledger.state_of(work.accounts.load(account_key_of(Uid::genesis(i))))));
  for (auto record = work.accounts.first(); record; record = work.accounts.after(*record)) {
    const Uid& account = record->key.account;
    if (!work.accounts.is_genesis(account) && (record->opening || record->credits > 0))
      ZEF_CO_TRY(visitor.account(work.ledger.state_of(*record)));
    Hash previous = record->origin;
    for (std::uint64_t number = 0; number < record->accepted(); ++number) {
      const Fact& fact = work.accounts.fact(*record, number);
      Request request = fact.request(account, number);
      request.previous = std::exchange(previous, fact.after.head);
      ZEF_CO_TRY(visitor.request(request, previous));
      for (const Delivery& delivery : deliveries_of(request, previous))
        if (delivery.amount) credits.add(delivery.recipient.account, account, number, delivery.amount->value(), caused);
      if (work.pace.due()) co_await work.pace.report(export_step, credits.bytes_added(), 0);
    }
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
