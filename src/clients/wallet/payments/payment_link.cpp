#include "wallet/payments/payment_link.h"

#include <fmt/core.h>

#include <map>

#include "base/text.h"
#include "codec/text.h"
#include "protocol/address.h"
#include "protocol/checked_key.h"

namespace zef::wallet {
namespace {

std::string_view parameters_of(std::string_view text) {
  text = trimmed(codec::trim_pasted(text), "<>");
  return text.substr(text.find('#') + 1);
}

std::unexpected<Error> bad_payment_link(std::string_view what) {
  return fail(ErrorKind::invalid_input, fmt::format("the payment link has {}; ask the recipient for a new link", what));
}

}  // namespace

bool is_payment_link(std::string_view text) {
  const std::string_view parameters = parameters_of(text);
  return parameters.starts_with("pay=") || parameters.contains("&pay=");
}

Result<PaymentLink> parse_payment_link(std::string_view text) {
  std::map<std::string_view, std::string> values;
  for (const std::string_view part : split(parameters_of(text), '&')) {
    const std::string_view name = part.substr(0, part.find('='));
    if (name.starts_with("amp;")) return bad_payment_link("passed through HTML, which has changed each '&'");
    if (!is_one_of(name, {"pay", "amount", "memo", "invoice", "expires"})) continue;
    std::string encoded(part.substr(std::min(name.size() + 1, part.size())));
    std::ranges::replace(encoded, '+', ' ');
    const auto value = percent_decoded(encoded);
    if (!value) return bad_payment_link(fmt::format("a damaged '{}'", name));
    if (values.emplace(name, *value).first->second != *value)
      return bad_payment_link(fmt::format("more than one '{}'", name));
  }
  PaymentLink link{.to = values["pay"], .amount = {}, .memo = values["memo"], .expires_s = {}};
  // Never the name of a contact or of a file, or "burn".
  const bool is_key = link.to.starts_with("key:") && protocol::read_key(link.to.substr(4));
  // Every link to a key expires, so that its owner can replace the key.
  link.is_invoice = values.contains("invoice") || (values.contains("expires") && !is_key);
  if (!is_key && !protocol::split_payee(link.to)) return bad_payment_link("no valid recipient");
  if (!values["amount"].empty()) {
    const auto units = parse_integer<std::uint64_t>(values["amount"]);
    if (!units || *units == 0) return bad_payment_link("an invalid amount");
    link.amount = protocol::Amount(*units);
  }
  if (values.contains("expires")) {
    link.expires_s = parse_integer<std::uint64_t>(trimmed(values["expires"]));
    if (!link.expires_s) return bad_payment_link("an invalid expiry time");
  }
  return link;
}

std::string invoice_reference(std::string_view to, protocol::Amount amount, std::string_view memo) {
  return fmt::format("invoice:{}:{}:{}", to, amount.value(), memo);
}

}  // namespace zef::wallet
