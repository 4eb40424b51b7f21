#include "wallet/payout_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/text.h"
#include "codec/csv.h"
#include "codec/json.h"
#include "codec/text.h"
#include "protocol/operations.h"

namespace zef::wallet {
namespace {

using Cells = std::vector<std::string>;
constexpr std::string_view digits = "0123456789";
constexpr std::size_t title_rows_max = 20;

enum Column : std::uint8_t { recipient_column, amount_column, memo_column, reference_column };
constexpr std::array<std::string_view, 4> column_names{"recipient", "amount", "memo", "reference"};

struct Layout {
  char separator = ',';
  std::size_t header_line = 0;  // 0: there is no header
  std::size_t width = 4;
  std::array<std::optional<std::size_t>, 4> columns{0, 1, 2, 3};
  Cells ignored{};
  bool comma_may_be_decimal = true;
};

template <class... Values>
std::unexpected<Error> bad_table(fmt::format_string<Values...> format, Values&&... values) {
  return fail(ErrorKind::invalid_input, fmt::format(format, std::forward<Values>(values)...));
}

std::optional<Column> column_named(std::string_view cell) {
  const std::string name = lower(cell);
  if (name == "to") return recipient_column;
  if (name == "ref") return reference_column;
  const auto* found = std::ranges::find(column_names, name);
  return found == column_names.end() ? std::nullopt : std::optional(static_cast<Column>(found - column_names.begin()));
}

Result<Layout> layout_of_header(const Cells& cells, char separator, std::size_t line) {
  Layout layout{.separator = separator, .header_line = line, .width = cells.size(), .columns = {}};
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const auto column = column_named(cells[i]);
    if (!column && !cells[i].empty()) layout.ignored.push_back(cells[i]);
    if (column && std::exchange(layout.columns.at(*column), i))
      return bad_table("line {}: two columns name the {}; remove one", line, column_names.at(*column));
  }
  for (const Column needed : {recipient_column, amount_column, reference_column})
    if (!layout.columns.at(needed))
      return bad_table(
          "line {}: there is no column '{}'; name the columns recipient, amount, memo (optional) and reference", line,
          column_names.at(needed));
  return layout;
}

// Up to the last cell that is not empty.
std::size_t filled_width(const Cells& cells) {
  return static_cast<std::size_t>(cells.rend() -
                                  std::find_if_not(cells.rbegin(), cells.rend(), std::mem_fn(&std::string::empty)));
}

// The separator is the one that yields a header, or else the most rows of four cells.
Result<Layout> find_layout(std::string_view text) {
  Layout headerless;
  std::size_t most = 0;
  for (const char separator : {'\t', ';', '|', ','}) {
    codec::CsvReader reader(text, separator);
    std::size_t fitting = 0;
    while (!reader.at_end() && reader.line() <= title_rows_max) {
      const std::size_t line = reader.line();
      const Cells cells = reader.next().value_or(Cells());
      if (std::ranges::count_if(cells, [](const std::string& it) { return column_named(it).has_value(); }) >= 2)
        return layout_of_header(cells, separator, line);
      if (filled_width(cells) == headerless.width) ++fitting;
    }
    if (fitting > most) headerless.separator = separator;
    most = std::max(most, fitting);
  }
  if (most > 0) return headerless;
  return bad_table("no table was found; start the file with the line recipient,amount,memo,reference");
}

bool is_utf8(const std::string& text) {
  using Handler = codec::Json::error_handler_t;
  const codec::Json json = text;
  return json.dump(-1, ' ', false, Handler::ignore) == json.dump(-1, ' ', false, Handler::replace);
}

// Whether a spreadsheet has rounded a long number, as in 1.23457E+15.
bool is_scientific(std::string_view text) {
  return text.contains("E+") && text.find_first_not_of("0123456789.,E+") == std::string_view::npos;
}

Result<std::uint64_t> amount_in_cell(const std::string& cell, bool comma_may_be_decimal) {
  std::string text = cell;
  for (const std::string_view space : {"\u00a0", "\u202f", "\u2019"})
    for (std::size_t at = 0; (at = text.find(space)) != std::string::npos;) text.replace(at, space.size(), " ");
  char decimal_mark = 0;
  for (const std::string_view zeros : {".0", ",0", ".00", ",00"})
    if (decimal_mark == 0 && text.ends_with(zeros)) {
      decimal_mark = zeros.front();
      text.resize(text.size() - zeros.size());
    }
  if (const std::size_t first = text.find_first_of(",._' "); first >= 1 && first <= 3 && text.front() != '0') {
    const char mark = text[first];
    bool is_grouped = (text.size() - first) % 4 == 0 && mark != decimal_mark;
    for (std::size_t at = first; at < text.size(); ++at) is_grouped &= (text[at] == mark) == ((at - first) % 4 == 0);
    const bool may_be_fraction = mark == '.' || (mark == ',' && comma_may_be_decimal);
    if (is_grouped && may_be_fraction && decimal_mark == 0 && text.size() == first + 4)
      return bad_table("the amount '{}' could be a fraction; write it without a separator", cell);
    if (is_grouped) std::erase(text, mark);
  }
  if (const auto amount = parse_integer<std::uint64_t>(text); amount && *amount > 0) return *amount;
  return bad_table("the amount '{}' is not a positive whole number of the smallest unit", cell);
}

Result<PayoutRow> row_of(Cells cells, const Layout& layout, std::size_t line, bool spans_lines) {
  constexpr std::size_t memo_bytes_max = decltype(protocol::Payment::memo)::max_size_allowed;
  constexpr std::array<std::size_t, 4> bytes_max{700, 64, memo_bytes_max, payout_reference_bytes_max};
  for (const std::string& cell : cells)
    if (spans_lines && std::ranges::count(cell, layout.separator) >= 2)
      return bad_table("a cell seems to contain another row; check its quotation marks, or remove its line breaks");
  if ((layout.header_line > 0 ? cells.size() : filled_width(cells)) > layout.width)
    return bad_table("the row has {} cells instead of {}; put a cell that contains the separator in quotation marks",
                     cells.size(), layout.width);
  std::array<std::string, 4> values;
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (const auto at = layout.columns[i]; at && *at < cells.size()) values[i] = std::move(cells[*at]);
    const std::string& value = values[i];
    if (value.empty() && i != memo_column) return bad_table("the {} is missing", column_names[i]);
    if (!is_utf8(value)) return bad_table("the {} is not UTF-8; save the file as 'CSV UTF-8'", column_names[i]);
    if (value.size() > bytes_max[i])
      return bad_table("the {} has {} bytes; the limit is {}", column_names[i], value.size(), bytes_max[i]);
    if (is_scientific(value))
      return bad_table("the spreadsheet has rounded the {} to '{}'; format the column as text", column_names[i], value);
  }
  ZEF_TRY_ASSIGN(const std::uint64_t amount, amount_in_cell(values[amount_column], layout.comma_may_be_decimal));
  return PayoutRow{line, values[recipient_column], amount, values[memo_column], values[reference_column]};
}

bool is_title(const Cells& cells, const Layout& layout) {
  const std::size_t amount = layout.columns[amount_column].value();
  return filled_width(cells) < 3 || amount >= cells.size() || cells[amount].find_first_of(digits) != 0;
}

}  // namespace

Result<PayoutTable> read_payout_table(std::string_view content) {
  if (content.starts_with("PK\3\4") || content.starts_with("\xd0\xcf\x11\xe0"))
    return bad_table("this is a workbook or an archive; save the sheet as 'CSV UTF-8'");
  const auto text = codec::plain_text(content);
  if (!text) return bad_table("{}", text.error());
  ZEF_TRY_ASSIGN(auto& layout, find_layout(*text));
  layout.comma_may_be_decimal = layout.separator != ',' || text->contains(",0\"") || text->contains(",00\"");
  PayoutTable table{.ignored_columns = layout.ignored};
  std::map<std::string, std::size_t> lines;  // by reference
  for (codec::CsvReader reader(*text, layout.separator); !reader.at_end();) {
    const std::size_t line = reader.line();
    auto cells = reader.next();
    if (cells && (filled_width(*cells) == 0 || (line <= layout.header_line && is_title(*cells, layout)))) continue;
    if (table.rows.size() + table.problems.size() == payout_rows_max)
      return bad_table("there are more than {} rows; split the file", payout_rows_max);
    const bool has_line_end = !reader.at_end() || text->ends_with('\n') || text->ends_with('\r');
    const bool spans_lines = reader.line() - line > (has_line_end ? 1U : 0U);
    auto row = cells ? row_of(std::move(*cells), layout, line, spans_lines) : bad_table("{}", cells.error());
    if (line < layout.header_line) row = bad_table("the row is above the header; move or remove it");
    if (row && !lines.emplace(row->reference, line).second)
      row = bad_table("line {} has the reference '{}' too; give each payment its own", lines.at(row->reference),
                      row->reference);
    if (row)
      table.rows.push_back(std::move(*row));
    else
      table.problems.push_back({line, std::move(row.error().message)});
  }
  if (table.rows.empty() && table.problems.empty()) return bad_table("there are no rows below the header");
  return table;
}

}  // namespace zef::wallet
