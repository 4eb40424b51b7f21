#include "wallet/payouts/payout_file.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "codec/csv.h"
#include "codec/text.h"
#include "protocol/address.h"
#include "protocol/operations.h"
#include "wallet/payments/reference_spellings.h"
#include "wallet/payouts/payout_amounts.h"
#include "wallet/payouts/spreadsheet_values.h"

namespace zef::wallet {
namespace {

// A row as the file has it.
struct PayoutRecord {
  std::size_t line = 0;
  Result<Cells> cells;
  bool spans_lines = false;
  bool amount_is_bare = false;  // neither it nor the next cell is in quotation marks
};

bool is_title(const Cells& cells, const PayoutLayout& layout) {
  return filled_width(cells) < 3 ||
         protocol::split_amount(layout.cell(cells, amount_column)).number.find_first_of("0123456789") != 0;
}

// Visits the rows below the header, and those above it that look like payments. The file is read once for each pass, because
// a table with many columns would take far more memory than its text.
Result<void> visit_records(std::string_view text, const PayoutLayout& layout,
                           const std::function<void(PayoutRecord&)>& visit) {
  const std::size_t amount = layout.columns[amount_column].value();
  std::size_t count = 0;
  for (codec::CsvReader reader(text, layout.separator); !reader.at_end();) {
    const std::size_t line = reader.line();
    auto cells = reader.next();
    if (cells && (filled_width(*cells) == 0 || line == layout.header_line)) continue;
    if (cells && line < layout.header_line && is_title(*cells, layout)) continue;
    if (cells && line == 1 && filled_width(*cells) == 1 && lower(cells->front()).starts_with("sep=")) continue;
    if (++count > payout_rows_max) return bad_table("there are more than {} rows; split the file", payout_rows_max);
    const bool has_line_end = !reader.at_end() || text.ends_with('\n') || text.ends_with('\r');
    PayoutRecord record{.line = line,
                        .cells = cells ? Result<Cells>(std::move(*cells)) : bad_table("{}", cells.error()),
                        .spans_lines = reader.line() - line > (has_line_end ? 1U : 0U),
                        .amount_is_bare = !reader.was_quoted(amount) && !reader.was_quoted(amount + 1)};
    visit(record);
  }
  if (count == 0) return bad_table("there are no rows below the header");
  return {};
}

// Whether a spreadsheet has rounded a long number, as in 1.23457E+15.
bool is_scientific(std::string_view text) {
  return lower(text).contains("e+") && text.find_first_not_of("0123456789.,Ee+") == std::string_view::npos &&
         text.find_first_of("0123456789") == 0;
}

// Repairing such a reference would make the row a new payment.
Result<void> check_reference_is_intact(std::string_view reference) {
  const bool has_control = std::ranges::any_of(reference, [](char c) { return c == '\0' || c == '\x1a'; });
  if (!has_control && !looks_like_error(reference)) return {};
  return bad_table("the reference {}; correct it, or delete the row if it is paid",
                   has_control ? "has a control character" : fmt::format("'{}' is an error value", reference));
}

Result<void> check_shape_of(const PayoutRecord& record, const PayoutLayout& layout) {
  ZEF_TRY(record.cells);
  const Cells& cells = *record.cells;
  if (record.line < layout.header_line) return bad_table("the row is above the header; move or remove it");
  for (const std::string& cell : cells)
    if (record.spans_lines && std::ranges::count(cell, layout.separator) >= 2)
      return bad_table("a cell seems to contain another row; check its quotation marks, or remove its line breaks");
  const std::string_view amount = layout.cell(cells, amount_column);
  if (layout.header_line == 0 && !amount.empty() && amount.find_first_of("0123456789") == std::string_view::npos)
    return bad_table(
        "the row has no amount. If it is the header, name the columns recipient, amount, memo and reference");
  if ((layout.header_line > 0 ? cells.size() : filled_width(cells)) > layout.width)
    return bad_table("the row has {} cells instead of {}; put a cell that contains the separator in quotation marks",
                     cells.size(), layout.width);
  const std::string recipient = lower(layout.cell(cells, recipient_column));
  const auto starts_recipient = [&](const char* word) { return recipient.starts_with(word); };
  if (layout.cell(cells, reference_column).empty() && !amount.empty() &&
      (recipient.empty() ||
       std::ranges::any_of(std::array{"total", "subtotal", "sum", "gesamt", "somm"}, starts_recipient)))
    return bad_table("the row has no reference, and looks like a total; remove it");
  return {};
}

// Scripts that hold a column as floating-point numbers write account 7 as 7.0. Not 7.000, which may be thousands.
std::string account_in(std::string cell) {
  if (cell.size() > 2 && cell.ends_with(".0") && cell.find_first_not_of("0123456789") == cell.size() - 2)
    cell.resize(cell.size() - 2);
  return cell;
}

// A spreadsheet adds the present year to the ID 3/1, and the result is another account's ID.
bool may_be_dated_id(const std::string& recipient) {
  constexpr std::uint64_t first_year = 26;
  const auto id = protocol::Uid::parse(recipient);
  return id && id->depth() == 3 && looks_like_date(recipient) && std::ranges::min(id->parts()) > 0 &&
         std::max(id->parts().front(), id->parts().back()) >= first_year;
}

// DOS programs end a file with Ctrl-Z. Unless it has its own line, it may belong to a reference that has been paid.
std::string_view without_end_mark(std::string_view text) {
  if (!text.ends_with("\n\x1a") && !text.ends_with("\r\x1a")) return text;
  return text.substr(0, text.size() - 1);
}

// Also as `history --csv` writes it: "customer 42".
bool is_customer_number(std::string_view cell) {
  if (cell.starts_with("customer ")) cell.remove_prefix(cell.find(' ') + 1);
  cell = trimmed(cell, "'#");
  const auto separators = std::ranges::count_if(cell, [](char c) { return c < '0' || c > '9'; });
  const bool is_whole_date = separators > 1 && looks_like_date(cell);
  return looks_like_value(cell) && !is_whole_date;
}

// Paying the bare account would lose the customer's number.
Result<void> check_no_ignored_deposit(const Cells& cells, const PayoutLayout& layout) {
  const std::string_view recipient = layout.cell(cells, recipient_column);
  const auto to = protocol::split_payee(recipient);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (std::ranges::count(layout.about_customers, i) > 0 && is_customer_number(cells[i]) &&
        !(to && to->payee.customer))
      return bad_table(
          "'{}' may be the customer's number at the recipient; pay the deposit address, which includes that number, or "
          "else remove the column",
          cells[i]);
    if (!layout.is_ignored(i) || !cells[i].contains('.') || !cells[i].contains('-')) continue;
    const auto written = protocol::split_payee(cells[i]);
    if (written && written->payee.customer && written->payee.account.text() == recipient.substr(0, recipient.find('-')))
      return bad_table("the deposit address {} is in a column that is ignored; put it into the recipient's column",
                       cells[i]);
  }
  return {};
}

Result<PayoutRow> row_of(const PayoutRecord& record, const PayoutLayout& layout, const PayoutAmounts& amounts) {
  constexpr std::size_t memo_bytes_max = decltype(protocol::Payment::memo)::max_size_allowed;
  constexpr std::array<std::size_t, 4> bytes_max{700, 64, memo_bytes_max, payout_reference_bytes_max};
  ZEF_TRY(check_shape_of(record, layout));
  const auto cell = [&](Column column) { return std::string(layout.cell(*record.cells, column)); };
  for (const Column column : {recipient_column, amount_column, memo_column, reference_column}) {
    const std::string value = cell(column);
    const std::string_view name = column_names.at(column);
    if (value.empty() && column != memo_column) return bad_table("the {} is missing", name);
    if (!codec::is_utf8(value)) return bad_table("the {} is not UTF-8; save the file as 'CSV UTF-8'", name);
    if (value.size() > bytes_max.at(column))
      return bad_table("the {} has {} bytes; the limit is {}", name, value.size(), bytes_max.at(column));
    if (is_scientific(value))
      return bad_table("the spreadsheet has rounded the {} to '{}'; format the column as text", name, value);
  }
  if (may_be_dated_id(cell(recipient_column)))
    return bad_table(
        "a spreadsheet may have turned another ID into this date, '{}'; write the address with its check characters",
        cell(recipient_column));
  ZEF_TRY(check_reference_is_intact(cell(reference_column)));
  ZEF_TRY(check_no_ignored_deposit(*record.cells, layout));
  ZEF_TRY_ASSIGN(const protocol::Amount amount, amounts.read(*record.cells));
  return PayoutRow{record.line,
                   account_in(cell(recipient_column)),
                   amount.value(),
                   cell(memo_column),
                   cell(reference_column),
                   account_in(cell(from_column))};
}

// Finds rows in which an unquoted comma may have split the amount, as in 1,500, so that the later cells have moved. The row
// then has one cell too many, which shows only if all rows are meant to have the same number.
class SplitAmounts {
 public:
  explicit SplitAmounts(const PayoutLayout& layout) : layout_(layout) {}

  void observe(const PayoutRecord& record, const PayoutAmounts& amounts) {
    if (layout_.separator != ',' || !record.cells) return;
    const Cells& cells = *record.cells;
    const std::size_t at = layout_.columns[amount_column].value();
    ++rows_;
    has_short_row_ |= cells.size() < layout_.width;
    if (!record.amount_is_bare || at + 1 >= cells.size() || !amounts.could_be_split(cells[at], cells[at + 1])) return;
    Cells moved = cells;
    moved.erase(moved.begin() + static_cast<std::ptrdiff_t>(at) + 1);
    const std::string_view reference = layout_.cell(moved, reference_column);
    if (layout_.header_line > 0 && (reference.empty() || layout_.cell(moved, recipient_column).empty())) return;
    moved_references_.emplace(reference);
    const auto number = parse_integer<std::uint64_t>(cells[at + 1]);
    is_numbered_ &= number >= least_invoice_number && (suspects_.empty() || *number == last_number_ + 1);
    last_number_ = number.value_or(0);
    suspects_.emplace(record.line, cells[at] + ',' + cells[at + 1]);
  }

  // By line, each with the amount that may have been meant.
  [[nodiscard]] std::map<std::size_t, std::string> doubtful() const {
    const std::size_t last = layout_.width - 1;
    const bool last_is_optional = layout_.columns[memo_column] == last || layout_.is_ignored(last);
    // Not if the references would then repeat, or the cells after the amounts count up like invoice numbers.
    const bool all_may_lack_a_cell =
        last_is_optional && moved_references_.size() == rows_ && !(is_numbered_ && rows_ > 1);
    const bool may_have_moved = layout_.header_line == 0 || has_short_row_ || all_may_lack_a_cell;
    return may_have_moved ? suspects_ : std::map<std::size_t, std::string>();
  }

 private:
  static constexpr std::uint64_t least_invoice_number = 100;  // smaller ones may be cents

  const PayoutLayout& layout_;
  std::map<std::size_t, std::string> suspects_;
  std::size_t rows_ = 0;
  bool has_short_row_ = false;
  std::set<std::string> moved_references_;  // of the suspects, if their amounts were joined
  bool is_numbered_ = true;
  std::uint64_t last_number_ = 0;
};

}  // namespace

Result<PayoutTable> read_payout_table(std::string_view content, const protocol::Currency& currency) {
  if (content.starts_with("PK\3\4") || content.starts_with("\xd0\xcf\x11\xe0"))
    return bad_table("this is a workbook or an archive; save the sheet as 'CSV UTF-8'");
  const auto decoded = codec::plain_text(content);
  if (!decoded) return bad_table("{}", decoded.error());
  const std::string_view text = without_end_mark(*decoded);
  ZEF_TRY_ASSIGN(const auto& layout, find_layout(text, currency.code));
  PayoutAmounts amounts(currency, layout);
  ZEF_TRY(visit_records(text, layout, [&](const PayoutRecord& record) {
    if (record.cells) amounts.observe(*record.cells);
  }));

  PayoutTable table{.ignored_columns = layout.ignored, .in_coins = amounts.in_coins()};
  SplitAmounts split(layout);
  std::map<std::string, std::size_t> lines;  // by reference
  ZEF_TRY(visit_records(text, layout, [&](const PayoutRecord& record) {
    split.observe(record, amounts);
    auto row = row_of(record, layout, amounts);
    if (row && !lines.emplace(plain_spelling(row->reference), row->line).second)
      row = bad_table("line {} has the reference '{}' too; give each payment its own",
                      lines.at(plain_spelling(row->reference)), row->reference);
    if (row)
      table.rows.push_back(std::move(*row));
    else
      table.problems.push_back({record.line, std::move(row.error().message)});
  }));
  const auto doubtful = split.doubtful();
  std::erase_if(table.rows, [&](const PayoutRow& row) {
    const auto found = doubtful.find(row.line);
    if (found == doubtful.end()) return false;
    table.problems.push_back(
        {row.line, fmt::format("'{}' may be one amount, which its comma has split; put the amount in quotation marks",
                               found->second)});
    return true;
  });
  return table;
}

}  // namespace zef::wallet
