#include "wallet_app/history_csv.h"

#include <fmt/core.h>

#include <string_view>

#include "client/tags.h"
#include "codec/csv.h"
#include "wallet_app/text.h"

namespace zef::wallet_app {
namespace {

using namespace protocol;

constexpr std::array time_sources{"signed by this wallet", "stated by the payer", "first seen by this wallet"};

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
  std::optional<Balance> in{};
  std::optional<Balance> out{};
  std::string memo{};
  Balance change = 0;  // of the balance, without the fee
  std::string reference{};
  std::optional<Customer> customer{};
};

std::string account_text(const Address& address) {
  const auto* account = std::get_if<protocol::Account>(&address);
  return account ? "account " + account->uid.text() : "nobody (destroyed)";
}

std::string memo_text(const Payment& payment) { return terminal::visible(as_text(memo_of(payment))); }

std::vector<Line> lines_of(const wallet::HistoryEntry& entry, const wallet::KnownReferences& references) {
  std::vector<Line> lines;
  if (entry.kind == wallet::HistoryEntry::Kind::received) {
    const std::string sender = "account " + entry.sender.text();
    for (const Payment& payment : entry.payments)
      lines.push_back({"received",
                       sender,
                       payment.amount.value(),
                       {},
                       memo_text(payment),
                       payment.amount.value(),
                       "",
                       customer_of(payment)});
    if (lines.empty()) lines.push_back({"received", sender, entry.amount.value(), {}, "", entry.amount.value()});
    return lines;
  }
  if (!entry.request) return {{"?", ""}};
  const std::string what(name_of(entry.request->operation));
  const Operation operation = client::without_tag(*entry.request);
  if (const auto* transfer = std::get_if<Transfer>(&operation)) {
    const std::vector<std::string> known = references.of(*entry.request);
    for (const Payment& payment : transfer->payments)
      lines.push_back({what,
                       account_text(payment.recipient),
                       {},
                       payment.amount.value(),
                       memo_text(payment),
                       -Balance{payment.amount.value()},
                       terminal::visible(known.at(lines.size())),
                       customer_of(payment)});
    return lines;
  }
  if (std::holds_alternative<CloseAccount>(operation) && entry.amount.value() > 0)
    return {{what, account_text(Burn{}), {}, entry.amount.value()}};
  const auto* open = std::get_if<OpenAccount>(&entry.request->operation);
  const bool funded = open != nullptr && open->funding.value() > 0;
  return {{what,
           open ? "account " + open->new_id.text() : "",
           {},
           funded ? std::optional<Balance>(open->funding.value()) : std::nullopt}};
}

}  // namespace

std::string csv_heading(const Currency& currency) {
  std::string text =
      "\xef\xbb\xbf"
      R"x("time (UTC)","what","operation","other account","in","out","fee","memo","state","balance","time is when","reference")x";
  if (currency)
    for (const char* column : {"in", "out", "fee", "balance"})
      text += fmt::format(",\"{} ({})\"", column, currency.code);
  return text + ",\"id\",\"customer\"\r\n";
}

std::string csv_lines(const wallet::HistoryEntry& entry, const Currency& currency,
                      const wallet::KnownReferences& references) {
  const auto units = [](std::optional<Balance> amount) { return amount ? codec::to_decimal(*amount) : ""; };
  std::string text;
  std::optional<Balance> fee;
  if (entry.fee.value() > 0) fee = entry.fee.value();
  std::optional<Balance> balance = entry.balance;
  auto id = entry.ids.begin();
  for (const Line& line : lines_of(entry, references)) {
    text += fmt::format("{},{},{},{},{},{},{},{},{},{},{},{}", time_text(entry.at_ms), cell(line.what),
                        entry.sequence_number.value(), cell(line.other), units(line.in), units(line.out), units(fee),
                        cell(line.memo), cell(entry.confirmed ? "confirmed" : "not confirmed yet"), units(balance),
                        cell(time_sources.at(std::to_underlying(entry.time_source))), cell(line.reference));
    if (currency)
      for (const auto& amount : {line.in, line.out, fee, balance})
        text += ',' + (amount ? currency.plain(*amount) : "");
    // The number has a word before it, because spreadsheets round beyond 15 digits.
    text += fmt::format(",{},{}\r\n", cell(id != entry.ids.end() ? (id++)->text() : ""),
                        cell(line.customer ? fmt::format("customer {}", *line.customer) : ""));
    if (balance) *balance -= line.change - fee.value_or(0);
    fee.reset();
  }
  return text;
}

}  // namespace zef::wallet_app
