// Keys of rows and readers of single columns, for the parts of ShopFile. Any thread.
#pragma once

#include <fmt/core.h>

#include "client/arrivals.h"
#include "codec/json.h"
#include "protocol/types.h"
#include "sqlite/sql.h"

namespace zef::shop {

// A setting from an upgrade until all payments are read. An earlier release may have seen those, so their excess stays.
inline constexpr const char* just_upgraded = "upgraded";

inline constexpr std::string_view payment_received = "payment.received";
inline constexpr std::string_view invoice_settled = "invoice.settled";

// Identifies an incoming transfer.
[[nodiscard]] inline std::string subject_of(const client::Arrival& arrival) {
  return fmt::format("{}:{}:{}", arrival.account.text(), arrival.credit.sender.text(),
                     arrival.credit.sequence_number.value());
}

[[nodiscard]] inline Result<std::string> first_text(const sqlite::Statement& row) { return row.text(0); }
[[nodiscard]] inline std::uint64_t number_at(const sqlite::Statement& row, int column) {
  return static_cast<std::uint64_t>(row.integer(column));
}
[[nodiscard]] inline Result<std::uint64_t> first_number(const sqlite::Statement& row) { return number_at(row, 0); }

[[nodiscard]] inline std::unexpected<Error> damaged_row(std::string_view what) {
  return fail(ErrorKind::corrupt,
              fmt::format("the shop's state file has a damaged {}: restore the file from a backup", what));
}

// Amounts are stored as decimal text, because they exceed SQLite's integers.
[[nodiscard]] inline Result<protocol::Balance> sum_at(const sqlite::Statement& row, int column) {
  if (const auto sum = codec::parse_decimal(row.text(column))) return *sum;
  return damaged_row("amount");
}
[[nodiscard]] inline Result<protocol::Amount> amount_at(const sqlite::Statement& row, int column) {
  ZEF_TRY_ASSIGN(const protocol::Balance sum, sum_at(row, column));
  return protocol::Amount(static_cast<std::uint64_t>(sum));
}

}  // namespace zef::shop
