#include "protocol/address.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "protocol/check_characters.h"

namespace zef::protocol {
namespace {

constexpr std::size_t quoted_suffix_max = 8;     // a longer one may be a secret
constexpr std::size_t payee_text_max = 33 * 21;  // 33 numbers of 20 digits, with separators
constexpr std::size_t searched_uid_max = 40;     // characters; bounds the search for a typing error to 1,000 hashes

std::string check_characters(const NetworkId& network, const Payee& payee) {
  Bytes message = to_bytes(network.view());
  if (payee.customer) {
    append(message, as_bytes("Deposit::" + payee.text()));
  } else {
    append(message, as_bytes("Address::"));
    codec::encode_into(message, payee.account);
  }
  return check_characters_of(message);
}

// Whether one character of `written` is wrong, or two adjacent ones are swapped.
bool is_mistyped_check(std::string written, std::string_view right) {
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(written, right).in1 - written.begin());
  if (at + 1 >= check_length || written.substr(at + 1) == right.substr(at + 1)) return true;
  std::swap(written[at], written[at + 1]);
  return written == right;
}

// Whether the check belongs to a payee that is one substitution, insertion, deletion or adjacent swap away.
bool is_mistyped_number(const NetworkId& network, const std::string& uid, std::string_view check) {
  if (uid.size() > searched_uid_max) return false;
  const auto fits = [&](const std::string& text) {
    const auto payee = Payee::parse(text);
    return payee && check_characters(network, *payee) == check;
  };
  for (std::size_t at = 0; at <= uid.size(); ++at) {
    const std::string before = uid.substr(0, at);
    for (const char c : std::string_view("0123456789/."))
      if (fits(before + c + uid.substr(at)) || (at < uid.size() && fits(before + c + uid.substr(at + 1)))) return true;
    if (at < uid.size() && fits(before + uid.substr(at + 1))) return true;
    if (at + 1 < uid.size() && fits(before + uid[at + 1] + uid[at] + uid.substr(at + 2))) return true;
  }
  return false;
}

std::unexpected<AddressError> address_error(AddressError::Kind kind, std::string message) {
  return std::unexpected(AddressError{kind, std::move(message)});
}

std::unexpected<AddressError> malformed_address(std::string_view text, std::string_view why) {
  const std::size_t suffix = text.size() - std::min(text.find_first_not_of("0123456789/."), text.size());
  const bool printable = std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
  const bool quoted = printable && suffix <= quoted_suffix_max && text.size() <= searched_uid_max;
  return address_error(AddressError::Kind::malformed,
                       fmt::format("{} is not an account: {}", quoted ? fmt::format("'{}'", text) : "the text", why));
}

}  // namespace

std::string format_address(const NetworkId& network, const Uid& account) {
  return format_address(network, Payee{account});
}

std::string format_address(const NetworkId& network, const Payee& payee) {
  return payee.text() + '-' + check_characters(network, payee);
}

std::expected<WrittenPayee, AddressError> split_payee(std::string_view text) {
  const std::size_t hyphen = text.find('-');
  const std::string_view numbers = text.substr(0, hyphen);
  auto payee = numbers.size() <= payee_text_max ? Payee::parse(numbers) : std::nullopt;
  if (!payee)
    return malformed_address(text, "accounts are written like 3 or 3/0/17, or with check characters like 3/0/17-k7qm");
  if (hyphen == std::string_view::npos && payee->customer)
    return malformed_address(text, "a deposit address ends with '-' and four check characters; copy the address again");
  if (hyphen == std::string_view::npos) return WrittenPayee{std::move(*payee), std::nullopt};

  if (payee->text() != numbers) return malformed_address(text, "a number has a leading zero; copy the address again");
  auto check = read_check_characters(text.substr(hyphen + 1));
  if (!check)
    return malformed_address(text, "four letters or digits, other than u, must follow the '-'; copy the address again");
  return WrittenPayee{std::move(*payee), std::move(check)};
}

std::expected<Payee, AddressError> parse_payee(const NetworkId& network, std::string_view text,
                                               std::span<const OtherNetwork> others) {
  using Kind = AddressError::Kind;
  ZEF_TRY_ASSIGN(auto& written, split_payee(text));
  if (!written.check) return std::move(written.payee);
  const std::string right = check_characters(network, written.payee);
  if (*written.check == right) return std::move(written.payee);

  for (const OtherNetwork& other : others)
    if (*written.check == check_characters(other.id, written.payee))
      return address_error(Kind::other_network,
                           fmt::format("address {} belongs to another network, {}: ask for an address of this network",
                                       text, other.name));
  // No correction is offered: a guess could name a stranger.
  if (is_mistyped_check(*written.check, right) || is_mistyped_number(network, written.payee.text(), *written.check))
    return address_error(Kind::mistyped, fmt::format("address {} has a typing error: copy it again", text));
  return address_error(Kind::mismatch, fmt::format("address {} belongs to another network or has typing errors: copy "
                                                   "it again, and check which network it is for",
                                                   text));
}

std::expected<WrittenAddress, AddressError> split_address(std::string_view text) {
  ZEF_TRY_ASSIGN(auto& written, split_payee(text));
  if (written.payee.customer)
    return address_error(AddressError::Kind::deposit,
                         fmt::format("{} is a deposit address, which can only receive a transfer; an account's own "
                                     "address is needed here",
                                     text));
  return WrittenAddress{std::move(written.payee.account), std::move(written.check)};
}

std::expected<Uid, AddressError> parse_address(const NetworkId& network, std::string_view text,
                                               std::span<const OtherNetwork> others) {
  ZEF_TRY(split_address(text));
  ZEF_TRY_ASSIGN(auto& payee, parse_payee(network, text, others));
  ZEF_CHECK(!payee.customer);
  return std::move(payee.account);
}

}  // namespace zef::protocol
