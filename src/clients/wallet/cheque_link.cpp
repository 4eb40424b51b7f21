#include "wallet/cheque_link.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/address.h"
#include "wallet/pasted_link.h"

namespace zef::wallet {
namespace {

constexpr std::size_t link_seed_bytes = 32;
constexpr std::size_t link_network_bytes = 8;
constexpr std::size_t link_base_bytes_max = 2048;

std::unexpected<Error> damaged_link(std::string_view cause) {
  return fail(ErrorKind::invalid_input,
              fmt::format("the cheque link is cut or edited: {}; copy the whole link again, and put it in quotes in a "
                          "shell",
                          cause));
}

Result<std::string> only_value(const PastedLink& link, const std::string& name, const std::set<std::string>& values,
                               std::string_view form) {
  if (!link.has(name)) return damaged_link(fmt::format("its part '{}' is missing", name));
  if (values.empty()) return damaged_link(fmt::format("its part '{}' is not {}", name, form));
  if (values.size() > 1)
    return fail(ErrorKind::invalid_input,
                fmt::format("the text has two parts named '{}'; give one cheque link at a time", name));
  return *values.begin();
}

Result<Bytes> link_bytes(const PastedLink& link, const std::string& name, std::size_t size) {
  ZEF_TRY_ASSIGN(const auto& digits, only_value(link, name, link.hex_values(name, 2 * size),
                                                fmt::format("{} hexadecimal digits", 2 * size)));
  return from_hex(digits).value();
}

}  // namespace

Result<void> check_link_base(std::string_view base) {
  const bool web = base.starts_with("https://") || base.starts_with("http://");
  const bool plain = std::ranges::all_of(base, [](char c) { return c > ' ' && c <= '~' && c != '#'; });
  if (base.empty() || (web && plain && !base.ends_with("://") && base.size() <= link_base_bytes_max)) return {};
  return fail(ErrorKind::invalid_input,
              fmt::format("expected the URL of a web wallet, such as https://wallet.example.com/, of at most {} ASCII "
                          "characters and without spaces or '#'",
                          link_base_bytes_max));
}

std::string format_cheque_link(const protocol::NetworkId& network, const ChequeLink& link, std::string_view base) {
  return fmt::format("{}#cheque={}&key={}&network={}", base, link.cheque.text(), to_hex(link.key.seed()),
                     to_hex(network.view().first(link_network_bytes)));
}

Result<ChequeLink> parse_cheque_link(const protocol::NetworkId& network, std::string_view text) {
  if (text.size() > cheque_text_bytes_max)
    return fail(ErrorKind::invalid_input,
                fmt::format("the text is longer than {} bytes; give only the cheque link", cheque_text_bytes_max));
  const PastedLink link(text);
  if (!link.has("cheque") && !link.has("key"))
    return fail(
        ErrorKind::invalid_input,
        "this is not a cheque link, or its end is cut off; a link has the form URL#cheque=...&key=...&network=...");
  ZEF_TRY_ASSIGN(const auto& id, only_value(link, "cheque", link.account_values("cheque"), "the ID of a cheque"));
  ZEF_TRY_ASSIGN(const auto& seed, link_bytes(link, "key", link_seed_bytes));
  ZEF_TRY_ASSIGN(const auto& prefix, link_bytes(link, "network", link_network_bytes));
  const ByteView ours = network.view().first(link_network_bytes);
  if (!std::ranges::equal(prefix, ours))
    return fail(ErrorKind::refused,
                fmt::format("the cheque link is for another network: its network ID starts with {}, and this wallet's "
                            "with {}; use a wallet of the cheque's network",
                            to_hex(prefix), to_hex(ours)));
  auto cheque = protocol::parse_address(network, id);
  if (!cheque || !cheque->parent()) return damaged_link("its part 'cheque' is not the ID of a cheque");
  return ChequeLink{std::move(*cheque), crypto::SigningKey::from_seed(seed)};
}

std::string without_link_keys(std::string text) {
  constexpr std::string_view name = "key=";
  constexpr std::size_t harmless_digits_max = 8;
  for (std::size_t at = text.find(name); at != std::string::npos; at = text.find(name, at)) {
    at += name.size();
    const std::size_t digits = std::min(text.find_first_not_of("0123456789abcdefABCDEF", at), text.size()) - at;
    if (digits > harmless_digits_max) text.replace(at, digits, "(secret)");
  }
  if (PastedLink(text).hex_values("key", 2 * link_seed_bytes).empty()) return text;
  return "a cheque link is not expected here; pass it to 'zef wallet cheque claim'";
}

}  // namespace zef::wallet
