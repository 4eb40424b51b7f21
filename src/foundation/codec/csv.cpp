#include "codec/csv.h"

#include <array>

namespace zef::codec {
namespace {

std::string_view trimmed_cell(std::string_view text) {
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view space : {" ", "\t", "\n", "\u00a0", "\u202f", "\u200b", "\ufeff"}) {
      if (text.starts_with(space)) text.remove_prefix(space.size());
      if (text.ends_with(space)) text.remove_suffix(space.size());
    }
  }
  return text;
}

}  // namespace

bool CsvReader::skip_line_end() {
  if (!rest_.starts_with('\r') && !rest_.starts_with('\n')) return false;
  rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
  ++line_;
  return true;
}

std::expected<std::string, std::string> CsvReader::read_cell() {
  const auto read_unquoted = [this] {
    const std::array ends{separator_, '\r', '\n'};
    const std::string_view text = rest_.substr(0, rest_.find_first_of(std::string_view(ends.data(), ends.size())));
    rest_.remove_prefix(text.size());
    return trimmed_cell(text);
  };
  while (rest_.starts_with(' ')) rest_.remove_prefix(1);
  if (rest_.starts_with("=\"")) rest_.remove_prefix(1);  // how exports keep leading zeros
  quoted_.push_back(rest_.starts_with('"'));
  if (!quoted_.back()) return std::string(read_unquoted());
  std::string cell;
  for (rest_.remove_prefix(1); !rest_.starts_with('"') || rest_.starts_with("\"\"");) {
    if (rest_.empty()) return std::unexpected("a quotation mark is never closed");
    if (skip_line_end()) {
      cell += '\n';
      continue;
    }
    cell += rest_.front();
    rest_.remove_prefix(rest_.front() == '"' ? 2 : 1);
  }
  rest_.remove_prefix(1);
  if (!read_unquoted().empty())
    return std::unexpected("text follows a closing quotation mark; double the marks within a cell");
  return std::string(trimmed_cell(cell));
}

std::expected<std::vector<std::string>, std::string> CsvReader::next() {
  std::vector<std::string> cells;
  quoted_.clear();
  while (true) {
    auto cell = cells.size() < csv_cells_max ? read_cell() : std::unexpected("the row has too many cells");
    if (!cell) {
      rest_ = {};
      return std::unexpected(std::move(cell.error()));
    }
    cells.push_back(std::move(*cell));
    if (rest_.empty() || skip_line_end()) break;
    rest_.remove_prefix(1);
  }

  return cells;
}

std::string without_formulas(std::string_view text) {
  std::string out;
  bool at_start = true;
  for (const char c : text) {
    if (at_start && std::string_view("=+-@\t\r").contains(c)) out += '\'';
    at_start = c == ';' || (at_start && (c == ' ' || c == '"'));
    out += c;
  }
  return out;
}

}  // namespace zef::codec
