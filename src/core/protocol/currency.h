// Amounts as people read and write them (docs/reference/protocol.md, "Currency"). The protocol knows base units only. A
// network declares its currency at the end of its name, as in "acme [EUR:2]", so that the network ID covers it.
// sdk/js/src/foundation/amounts.js follows the same rules, and both pass text_cases.json. Pure; any thread.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "codec/json.h"
#include "codec/number.h"
#include "protocol/types.h"

namespace zef::protocol {

struct AmountError {
  enum class Kind {
    malformed,
    no_code,         // a fraction, which base units cannot have
    other_currency,  // another code, or a sign such as €
    ambiguous,       // the separator may be a decimal mark or a thousands separator
    too_precise,
    too_large,
  };
  Kind kind = Kind::malformed;
  std::string message;  // the cause and what to write instead
};

// A number and the code or sign that stands before or after it.
struct WrittenAmount {
  std::string_view number;
  std::string_view unit;
};
[[nodiscard]] WrittenAmount split_amount(std::string_view text);

// Whether our JSON has base units under this name.
[[nodiscard]] bool is_amount_member(std::string_view name);

// The default value stands for a network without a currency, whose amounts are plain base units.
struct Currency {
  std::string code;
  unsigned decimals = 0;

  // "EUR:2": 3 to 8 capital letters, and 0 to 9 decimals.
  [[nodiscard]] static std::optional<Currency> parse(std::string_view text);
  [[nodiscard]] static Currency of_network(std::string_view name);

  explicit operator bool() const { return !code.empty(); }
  friend bool operator==(const Currency&, const Currency&) = default;
  // " [EUR:2]", or nothing.
  [[nodiscard]] std::string name_suffix() const;

  // "1,500.00 EUR"; without a currency, "150,000".
  [[nodiscard]] std::string format(Balance units) const;
  [[nodiscard]] std::string format(Amount units) const { return format(Balance{units.value()}); }
  // "1500.00", for a spreadsheet's cell.
  [[nodiscard]] std::string plain(Balance units) const;

  // A bare integer is base units, and a number with the code is whole coins. Never rounds.
  [[nodiscard]] std::expected<Amount, AmountError> read(std::string_view text) const;
  // Fails unless `unit` is this currency's code, in either case.
  [[nodiscard]] std::expected<void, AmountError> check_unit(std::string_view unit) const;
  // `coins` in base units. `text` is quoted in errors.
  [[nodiscard]] std::expected<Amount, AmountError> units_of(const codec::Decimal& coins, std::string_view text) const;

  // Adds `amount_display` and the like beside each amount in `json`, at any depth. Nothing without a currency.
  void add_displays(codec::Json& json) const;
};

}  // namespace zef::protocol
