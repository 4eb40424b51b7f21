// Reads CSV records (RFC 4180) with any separator and any kind of line end, and makes text safe to write into one.
// Pure; any thread.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace zef::codec {

inline constexpr std::size_t csv_cells_max = 16'384;  // per record, as in a spreadsheet

// Adds an apostrophe wherever a spreadsheet would start a formula. One that splits on semicolons ignores a cell's quotes,
// and starts a cell after each semicolon.
[[nodiscard]] std::string without_formulas(std::string_view text);

class CsvReader {
 public:
  CsvReader(std::string_view text, char separator) : rest_(text), separator_(separator) {}

  [[nodiscard]] bool at_end() const { return rest_.empty(); }
  // The line on which the next record starts, from 1.
  [[nodiscard]] std::size_t line() const { return line_; }
  // The cells without surrounding white space. An error ends the reading.
  [[nodiscard]] std::expected<std::vector<std::string>, std::string> next();
  // Whether this cell of the last record was in quotation marks.
  [[nodiscard]] bool was_quoted(std::size_t cell) const { return cell < quoted_.size() && quoted_[cell]; }

 private:
  bool skip_line_end();
  std::expected<std::string, std::string> read_cell();

  std::string_view rest_;
  char separator_;
  std::size_t line_ = 1;
  std::vector<bool> quoted_;
};

}  // namespace zef::codec
