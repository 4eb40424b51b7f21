#include "shop/transaction.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "base/text.h"
#include "client/tags.h"
#include "protocol/effects.h"

namespace zef::shop {

using codec::Json;
using protocol::Amount;
using protocol::Balance;

namespace {

constexpr std::array<std::string_view, 4> transaction_kind_names{"payment", "funding", "burn", "fee"};

// Removes one of the `separators`, unless there are none, and then a number of exactly `digits` digits.
std::optional<unsigned> take_digits(std::string_view& text, std::string_view separators, std::size_t digits,
                                    unsigned largest) {
  const std::size_t start = separators.empty() ? 0 : 1;
  if (text.size() < start + digits || (start > 0 && !separators.contains(text.front()))) return std::nullopt;
  const auto number = parse_integer<unsigned>(text.substr(start, digits));
  text.remove_prefix(start + digits);
  return number && *number <= largest ? number : std::nullopt;
}

// Reads "T12:00:00.25+01:00" as the time since the date's midnight in UTC.
std::optional<std::chrono::microseconds> parse_time_of_day(std::string_view text) {
  using namespace std::chrono;
  const auto hour = take_digits(text, "Tt", 2, 23);
  const auto minute = take_digits(text, ":", 2, 59);
  const auto second = take_digits(text, ":", 2, 60);
  if (!hour || !minute || !second) return std::nullopt;
  microseconds time = hours(*hour) + minutes(*minute) + seconds(*second);
  if (text.starts_with('.')) {
    const std::size_t end = std::min(text.find_first_not_of("0123456789", 1), text.size());
    if (end == 1) return std::nullopt;
    std::string fraction(text.substr(1, end - 1));
    fraction.resize(6, '0');
    time += microseconds(parse_integer<unsigned>(fraction).value());
    text.remove_prefix(end);
  }
  if (text == "Z" || text == "z") return time;
  const bool is_east = text.starts_with('+');
  const auto offset_hours = take_digits(text, "+-", 2, 23);
  const auto offset_minutes = take_digits(text, ":", 2, 59);
  if (!offset_hours || !offset_minutes || !text.empty()) return std::nullopt;
  return time + (hours(*offset_hours) + minutes(*offset_minutes)) * (is_east ? -1 : 1);
}

void set_payment(Transaction& transaction, const protocol::PaymentId& id, const protocol::Payment& payment) {
  transaction.id = id.text();
  transaction.customer = protocol::customer_of(payment);
  transaction.amount = payment.amount;
  transaction.memo = as_text(protocol::memo_of(payment));
}

}  // namespace

Microseconds microseconds_of(WallTime time) {
  return static_cast<Microseconds>(std::max(time, WallTime()).time_since_epoch() / std::chrono::microseconds(1));
}

std::string rfc3339(std::uint64_t unix_seconds) {
  constexpr std::uint64_t end_of_9999 = 253'402'300'799;  // a payer may state any time
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}Z",
                     fmt::gmtime(static_cast<std::time_t>(std::min(unix_seconds, end_of_9999))));
}

std::optional<Microseconds> parse_time(std::string_view text) {
  using namespace std::chrono;
  // Neither 2026 nor 20260131 passes for a time in 1970, nor do milliseconds for a time in the far future.
  constexpr std::uint64_t seconds_min = 100'000'000;
  if (const auto number = parse_integer<std::uint64_t>(text)) {
    if ((*number != 0 && *number < seconds_min) || *number > TimeRange::end / microseconds_per_second)
      return std::nullopt;
    return *number * microseconds_per_second;
  }
  const auto y = take_digits(text, "", 4, 9999);
  const auto m = take_digits(text, "-", 2, 12);
  const auto d = take_digits(text, "-", 2, 31);
  if (!y || !m || !d) return std::nullopt;
  const year_month_day date{year(static_cast<int>(*y)), month(*m), day(*d)};
  const auto time_of_day = text.empty() ? microseconds(0) : parse_time_of_day(text);
  if (!date.ok() || !time_of_day) return std::nullopt;
  const microseconds since_1970 = sys_days(date).time_since_epoch() + *time_of_day;
  return std::min(static_cast<Microseconds>(std::max<std::int64_t>(since_1970.count(), 0)), TimeRange::end);
}

Balance Transaction::change() const {
  return (direction == Direction::in ? Balance{amount.value()} : -Balance{amount.value()}) - fee.value();
}

Balance change_of(const Debits& debits) {
  Balance change = 0;
  for (const Transaction& debit : debits) change += debit.change();
  return change;
}

std::vector<Transaction> credits_of(const client::Arrival& arrival, Microseconds time) {
  const protocol::ReceivedCredit& credit = arrival.credit;
  Transaction shared{
      .time = time, .account = arrival.account.text(), .other = credit.sender.text(), .stated_at = arrival.stated_at};
  if (arrival.payments.empty()) {
    shared.id = protocol::PaymentId{credit.sender, credit.sequence_number}.text();
    shared.kind = TransactionKind::funding;
    shared.amount = credit.amount;
    return {shared};
  }
  std::vector<Transaction> credits(arrival.ids.size(), shared);
  for (std::size_t i = 0; i < credits.size(); ++i) set_payment(credits[i], arrival.ids[i], arrival.payments.at(i));
  return credits;
}

Debits debits_of(const protocol::Network& network, const protocol::Request& request, Microseconds time) {
  const std::uint64_t fee = client::fee_with_tag(protocol::fee_of(network, request), request.operation).value();
  const std::vector<protocol::PaymentId> ids = client::payment_ids(request);
  if (ids.empty() && fee == 0) return {};
  Debits debits(std::max<std::size_t>(ids.size(), 1),
                {.time = time,
                 .id = protocol::PaymentId{request.account, request.sequence_number}.text(),
                 .direction = Direction::out,
                 .kind = TransactionKind::fee,
                 .account = request.account.text(),
                 .stated_at = client::time_of(request.operation)});
  for (Transaction& debit : debits) debit.fee = Amount(fee / debits.size());
  debits.front().fee = Amount(fee / debits.size() + fee % debits.size());
  if (const auto* open = std::get_if<protocol::OpenAccount>(&request.operation); open != nullptr && !ids.empty()) {
    debits.front().kind = TransactionKind::funding;
    debits.front().other = open->new_id.text();
    debits.front().amount = open->funding;
  }
  const auto* transfer = std::get_if<protocol::Transfer>(&request.operation);
  for (std::size_t i = 0; transfer != nullptr && i < ids.size(); ++i) {
    const protocol::Payment& payment = transfer->payments.at(ids[i].index);
    const auto payee = protocol::payee_of(payment);
    set_payment(debits[i], ids[i], payment);
    debits[i].kind = payee ? TransactionKind::payment : TransactionKind::burn;
    if (payee) debits[i].other = payee->account.text();
  }
  return debits;
}

std::vector<Transaction> in_order_seen(std::vector<Transaction> credits, std::vector<Debits> operations,
                                       Balance opening) {
  std::erase_if(operations, [](const Debits& debits) { return debits.empty(); });
  std::ranges::sort(credits, {}, [](const Transaction& it) {  // a shorter ID of one payer has a lower number
    return std::tuple(it.time, it.id.size(), std::string_view(it.id));
  });
  // An opening states no time, so the wallet may have seen it long after the account's first payments.
  if (const auto funding = std::ranges::find(credits, TransactionKind::funding, &Transaction::kind);
      funding != credits.end()) {
    funding->time = std::min(credits.front().time, operations.empty() ? funding->time : operations[0][0].time);
    std::rotate(credits.begin(), funding, funding + 1);
  }
  std::vector<Transaction> ordered;
  Balance balance = opening;
  auto credit = credits.begin();
  for (Debits& debits : operations) {
    balance += change_of(debits);
    for (; credit != credits.end() && (credit->time <= debits.front().time || balance < 0); ++credit) {
      balance += credit->change();
      ordered.push_back(std::move(*credit));
    }
    std::ranges::move(debits, std::back_inserter(ordered));
  }
  std::move(credit, credits.end(), std::back_inserter(ordered));
  return ordered;
}

Json json_of(const Transaction& transaction) {
  const bool is_in = transaction.direction == Direction::in;
  Json json{{"id", transaction.id},
            {"account", transaction.account},
            {"direction", is_in ? "in" : "out"},
            {"kind", transaction_kind_names.at(static_cast<std::size_t>(transaction.kind))},
            {"from", is_in ? transaction.other : transaction.account}};
  if (!transaction.other.empty()) json["to"] = is_in ? transaction.account : transaction.other;
  if (transaction.customer) json[is_in ? "customer" : "to_customer"] = std::to_string(*transaction.customer);
  json["amount"] = codec::to_decimal(transaction.change() + transaction.fee.value());
  json["fee"] = std::to_string(transaction.fee.value());
  json["balance"] = transaction.balance ? Json(codec::to_decimal(*transaction.balance)) : Json(nullptr);
  json["memo"] = transaction.memo;
  json["time"] = rfc3339((transaction.seen != 0 ? transaction.seen : transaction.time) / microseconds_per_second);
  json["stated_time"] = transaction.stated_at ? Json(rfc3339(*transaction.stated_at)) : Json(nullptr);
  return json;
}

}  // namespace zef::shop
