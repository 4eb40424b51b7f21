// An account's history as a table for spreadsheets: one line for each payment, the fee on the first one of its
// operation. RFC 4180 in UTF-8 with a byte-order mark, without which some programs guess another encoding. What others
// have written can neither become a formula nor a date. Lines are newest first, so the balance of a line is that of
// the line below plus its own amounts. Amounts are base units; a currency repeats them in further columns. The payment's ID
// and its customer come last. Pure.
#pragma once

#include <string>

#include "protocol/currency.h"
#include "wallet/payments/known_references.h"

namespace zef::wallet_app {

[[nodiscard]] std::string csv_heading(const protocol::Currency& currency);
[[nodiscard]] std::string csv_lines(const wallet::HistoryEntry& entry, const protocol::Currency& currency,
                                    const wallet::KnownReferences& references);

}  // namespace zef::wallet_app
