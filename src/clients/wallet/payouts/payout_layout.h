// Finds the table in a payout file: its separator, its header and the meaning of its columns. Internal; pure; any thread.
#pragma once

#include <fmt/core.h>

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace zef::wallet {

using Cells = std::vector<std::string>;

enum Column : std::uint8_t {
  recipient_column,
  amount_column,
  memo_column,
  reference_column,
  currency_column,
  from_column
};
inline constexpr std::array<std::string_view, 6> column_names{"recipient", "amount",   "memo",
                                                              "reference", "currency", "from"};

struct PayoutLayout {
  char separator = ',';
  std::size_t header_line = 0;  // 0: there is no header
  std::size_t width = 4;
  std::array<std::optional<std::size_t>, column_names.size()> columns{0, 1, 2, 3};
  std::string unit{};  // of a header such as "amount (EUR)"
  Cells ignored{};
  std::vector<std::size_t> about_customers{};  // the positions of ignored columns such as "customer" or "Customer ID"
  bool title_names_currency = false;           // or an ignored header does

  // Empty if the table or the row lacks the column.
  [[nodiscard]] std::string_view cell(const Cells& row, Column column) const;
  [[nodiscard]] bool is_ignored(std::size_t position) const;
};

// The separator is the one that yields a header, or else the most rows of four cells. `currency` is the network's code.
[[nodiscard]] Result<PayoutLayout> find_layout(std::string_view text, std::string_view currency);

// "€" for "EUR". Empty for a code without a common sign.
[[nodiscard]] std::string_view sign_of(std::string_view currency);
// By its code or sign. In another letter case, the code must be a word: "eur" and "Euros" name EUR, but not "Chauffeurs".
[[nodiscard]] bool names_currency(std::string_view text, std::string_view currency);

// Up to the last cell that is not empty.
[[nodiscard]] std::size_t filled_width(const Cells& cells);

template <class... Values>
[[nodiscard]] std::unexpected<Error> bad_table(fmt::format_string<Values...> format, Values&&... values) {
  return fail(ErrorKind::invalid_input, fmt::format(format, std::forward<Values>(values)...));
}

}  // namespace zef::wallet
