// Reads a table of payouts as spreadsheets save it (docs/pay/payouts.md). Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/currency.h"

namespace zef::wallet {

inline constexpr std::size_t payout_file_bytes_max = 64U << 20;
inline constexpr std::size_t payout_rows_max = 100'000;
inline constexpr std::size_t payout_reference_bytes_max = 200;

struct PayoutRow {
  std::size_t line = 0;  // on which it starts, from 1
  std::string recipient;
  std::uint64_t amount = 0;
  std::string memo;
  std::string reference;
  std::string from{};  // the paying account, if the file names one
};

struct RowProblem {
  std::size_t line = 0;
  std::string message;
};

struct PayoutTable {
  std::vector<PayoutRow> rows;  // those without a problem; their references differ
  std::vector<RowProblem> problems;
  std::vector<std::string> ignored_columns;
  bool in_coins = false;  // the file names the currency; the rows have base units all the same
};

// invalid_input: the file as a whole cannot be read.
[[nodiscard]] Result<PayoutTable> read_payout_table(std::string_view content, const protocol::Currency& currency);

}  // namespace zef::wallet
