// --currency, of the commands that create a network.
#pragma once

#include "protocol/currency.h"
#include "protocol/genesis.h"
#include "terminal/command.h"

namespace zef::cli {

void add_currency_option(CLI::App& app, std::optional<protocol::Currency>& currency);

// A line with the fee of a typical payment, by which to judge the number of decimals. Empty without a currency.
[[nodiscard]] std::string typical_fee_line(const protocol::Genesis& genesis);

}  // namespace zef::cli
