#include "wallet_app/history_csv.h"

#include <fmt/core.h>

#include <string_view>

#include "client/tags.h"
#include "codec/csv.h"
#include "wallet_app/text.h"

namespace zef::wallet_app {
namespace {

using namespace protocol;

std::string cell(std::string_view text) {
  std::string out = "\"";
  for (const char c : codec::without_formulas(text)) {
    if (c == '"') out += '"';
    out += c;
  }
  return out + "\"";
}

struct Line {
  std::string what;
  std::string other;  // account; in words, as 3/1 would become a date
  std::string in;
  std::string out;
  std::string memo;
  Balance change = 0;  // of the balance, without the fee
};

std::string account_text(const Address& address) {
  const auto* account = std::get_if<protocol::Account>(&address);
  return account ? "account " + account->uid.text() : "nobody (destroyed)";
}

std::string amount_text(Amount amount) { return std::to_string(amount.value()); }
std::string memo_text(const Payment& payment) { return terminal::visible(as_text(payment.memo)); }

std::vector<Line> lines_of(const wallet::HistoryEntry& entry) {
  std::vector<Line> lines;
  if (entry.kind == wallet::HistoryEntry::Kind::received) {
    const std::string sender = "account " + entry.sender.text();
    for (const Payment& payment : entry.payments)
      lines.push_back(
          {"received", sender, amount_text(payment.amount), "", memo_text(payment), payment.amount.value()});
    if (lines.empty()) lines.push_back({"received", sender, amount_text(entry.amount), "", "", entry.amount.value()});
    return lines;
  }
  if (!entry.request) return {{"?", "", "", "", ""}};
  const std::string what(name_of(entry.request->operation));
  const Operation operation = client::without_tag(entry.request->operation);
  if (const auto* transfer = std::get_if<Transfer>(&operation)) {
    for (const Payment& payment : transfer->payments)
      lines.push_back({what, account_text(payment.recipient), "", amount_text(payment.amount), memo_text(payment),
                       -Balance{payment.amount.value()}});
    return lines;
  }
  if (std::holds_alternative<CloseAccount>(operation) && entry.amount.value() > 0)
    return {{what, account_text(Burn{}), "", amount_text(entry.amount), ""}};
  const auto* open = std::get_if<OpenAccount>(&entry.request->operation);
  const bool funded = open != nullptr && open->funding.value() > 0;
  return {{what, open ? "account " + open->new_id.text() : "", "", funded ? amount_text(open->funding) : "", ""}};
}

}  // namespace

std::string csv_heading() {
  return "\xef\xbb\xbf\"time (UTC)\",\"what\",\"operation\",\"other "
         "account\",\"in\",\"out\",\"fee\",\"memo\",\"state\",\"balance\",\"time is when\"\r\n";
}

std::string csv_lines(const wallet::HistoryEntry& entry) {
  std::string text;
  Balance fee = entry.fee.value();
  std::optional<Balance> balance = entry.balance;
  for (const Line& line : lines_of(entry)) {
    text += fmt::format(
        "{},{},{},{},{},{},{},{},{},{},{}\r\n", time_text(entry.at_ms), cell(line.what), entry.sequence_number.value(),
        cell(line.other), line.in, line.out, fee > 0 ? codec::to_decimal(fee) : "", cell(line.memo),
        cell(entry.confirmed ? "confirmed" : "not confirmed yet"), balance ? codec::to_decimal(*balance) : "",
        cell(entry.signed_here ? "signed by this wallet" : "first seen by this wallet"));
    if (balance) *balance -= line.change - fee;
    fee = 0;
  }
  return text;
}

}  // namespace zef::wallet_app
