#include "wallet/payouts/payout_layout.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/text.h"
#include "codec/csv.h"
#include "codec/text.h"

namespace zef::wallet {
namespace {

constexpr std::size_t title_rows_max = 20;

// A header as it looks: each run of spaces and line breaks is one space, and full-width characters are ASCII.
std::string plain_header(std::string_view cell) {
  constexpr std::uint32_t full_width_first = 0xff01, full_width_last = 0xff5e;
  std::string plain;
  while (!cell.empty()) {
    const codec::Character next = codec::first_character(as_bytes(cell));
    const codec::Decoration decoration = codec::decoration_of(next.code);
    if (next.code >= full_width_first && next.code <= full_width_last)
      plain += static_cast<char>(next.code - full_width_first + '!');
    else if (decoration == codec::Decoration::space)
      plain += plain.ends_with(' ') ? "" : " ";
    else if (decoration != codec::Decoration::invisible)
      plain += cell.substr(0, next.size);
    cell.remove_prefix(next.size);
  }
  return std::string(trimmed(plain));
}

std::optional<Column> column_named(std::string_view cell) {
  const std::string name = lower(cell);
  if (name == "to") return recipient_column;
  if (name == "ref") return reference_column;
  const auto* found = std::ranges::find(column_names, name);
  return found == column_names.end() ? std::nullopt : std::optional(static_cast<Column>(found - column_names.begin()));
}

// "EUR" for "Amount (EUR)", "Amount, EUR", "amount in EUR" and "amount_EUR".
std::optional<std::string_view> unit_in_header(std::string_view cell) {
  const std::string_view name = column_names[amount_column];
  if (cell.size() <= name.size() || !lower(cell).starts_with(name) ||
      !std::string_view(" _([,:").contains(cell[name.size()]))
    return std::nullopt;
  const std::string_view unit = trimmed(cell.substr(name.size()), " _()[],:");
  return lower(unit).starts_with("in ") ? unit.substr(3) : unit;
}

bool is_header(const Cells& cells) {
  const auto names_payment = [](const std::string& cell) {
    return column_named(cell).value_or(from_column) <= reference_column || unit_in_header(cell);
  };
  return std::ranges::count_if(cells, names_payment) >= 2;
}

// A title or header may also join the code to another word, as in "TotalEur" and "Eurobetrag".
bool heading_names_currency(std::string_view text, std::string_view currency) {
  if (currency.empty()) return false;
  return names_currency(text, currency) || text.contains(currency.front() + lower(currency.substr(1)));
}

Result<PayoutLayout> layout_of_header(const Cells& cells, char separator, std::size_t line, std::string_view currency) {
  PayoutLayout layout{.separator = separator, .header_line = line, .width = cells.size(), .columns = {}};
  // Beside a plain "amount", other amounts are remarks. With a currency, they could be the ones to pay.
  const bool has_plain_amount = std::ranges::count(cells, amount_column, column_named) > 0;
  const bool has_currency_column = std::ranges::count(cells, currency_column, column_named) > 0;
  const auto may_be_due = [&](const std::string& header) {
    return !currency.empty() &&
           (lower(header).contains("amount") || (!has_currency_column && heading_names_currency(header, currency)));
  };
  for (std::size_t i = 0; i < cells.size(); ++i) {
    auto column = column_named(cells[i]);
    const auto unit = unit_in_header(cells[i]);
    if (has_plain_amount ? !column && may_be_due(cells[i]) : unit.has_value()) {
      column = amount_column;
      layout.unit = unit && !unit->empty() && unit == sign_of(currency) ? currency : unit.value_or("");
    }
    if (!column && !cells[i].empty()) layout.ignored.push_back(cells[i]);
    if (!column && lower(cells[i]).contains("customer")) layout.about_customers.push_back(i);
    layout.title_names_currency |= !column && heading_names_currency(cells[i], currency);
    if (column && std::exchange(layout.columns.at(*column), i))
      return bad_table("line {}: two columns name the {}; remove or rename one, such as '{}'", line,
                       column_names.at(*column), cells[i]);
  }
  for (const Column needed : {recipient_column, amount_column, reference_column})
    if (!layout.columns.at(needed))
      return bad_table(
          "line {}: there is no column '{}'; name the columns recipient, amount, memo (optional) and reference", line,
          column_names.at(needed));
  return layout;
}

}  // namespace

std::string_view PayoutLayout::cell(const Cells& row, Column column) const {
  const auto at = columns.at(column);
  return at && *at < row.size() ? std::string_view(row[*at]) : std::string_view();
}

bool PayoutLayout::is_ignored(std::size_t position) const { return std::ranges::count(columns, position) == 0; }

std::string_view sign_of(std::string_view currency) {
  for (const std::string_view known : {"EUR€", "GBP£", "USD$", "JPY¥"})
    if (known.substr(0, 3) == currency) return known.substr(3);
  return {};
}

bool names_currency(std::string_view text, std::string_view currency) {
  if (currency.empty()) return false;
  const std::string_view sign = sign_of(currency);
  if (text.contains(currency) || (!sign.empty() && text.contains(sign))) return true;
  const std::string folded = lower(text), code = lower(currency);
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  for (std::size_t at = folded.find(code); at != std::string::npos; at = folded.find(code, at + 1)) {
    const std::string_view rest = std::string_view(folded).substr(at + code.size());
    const std::string_view ending(rest.begin(), std::ranges::find_if_not(rest, is_letter));
    if ((at == 0 || !is_letter(folded[at - 1])) && is_one_of(ending, {"", "s", "o", "os"})) return true;
  }
  return false;
}

std::size_t filled_width(const Cells& cells) {
  return static_cast<std::size_t>(cells.rend() -
                                  std::find_if_not(cells.rbegin(), cells.rend(), std::mem_fn(&std::string::empty)));
}

Result<PayoutLayout> find_layout(std::string_view text, std::string_view currency) {
  PayoutLayout headerless;
  std::size_t most = 0;
  for (const char separator : {'\t', ';', '|', ','}) {
    codec::CsvReader reader(text, separator);
    std::size_t fitting = 0;
    bool is_titled = false;
    while (!reader.at_end() && reader.line() <= title_rows_max) {
      const std::size_t line = reader.line();
      const Cells cells = reader.next().value_or(Cells());
      Cells names(cells.size());
      std::ranges::transform(cells, names.begin(), plain_header);
      if (is_header(names)) {
        ZEF_TRY_ASSIGN(auto& layout, layout_of_header(names, separator, line, currency));
        layout.title_names_currency |= is_titled;
        return std::move(layout);
      }
      is_titled |=
          std::ranges::any_of(names, [&](const std::string& cell) { return heading_names_currency(cell, currency); });
      if (filled_width(cells) == headerless.width) ++fitting;
    }
    if (fitting > most) headerless.separator = separator;
    most = std::max(most, fitting);
  }
  if (most > 0) return headerless;
  return bad_table("no table was found; start the file with the header recipient,amount,memo,reference");
}

}  // namespace zef::wallet
