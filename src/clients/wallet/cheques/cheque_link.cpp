#include "wallet/cheques/cheque_link.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/text.h"
#include "protocol/address.h"

namespace zef::wallet {
namespace {

constexpr std::size_t link_seed_bytes = 32;
constexpr std::size_t link_network_bytes = 8;
constexpr std::size_t link_base_bytes_max = 2048;

constexpr std::string_view link_word_characters = "0123456789abcdefghijklmnopqrstuvwxyz";

std::unexpected<Error> damaged_link(std::string_view cause) {
  return fail(ErrorKind::invalid_input,
              fmt::format("the cheque link is cut or edited: {}; copy the whole link again, and put it in quotes in a "
                          "shell",
                          cause));
}

// Removes `name` and its value from the start of `text`. Nothing unless the value is `size` bytes in hexadecimal.
std::optional<Bytes> take_link_bytes(std::string_view& text, std::string_view name, std::size_t size) {
  if (!text.starts_with(name)) return std::nullopt;
  text.remove_prefix(name.size());
  const std::string_view digits = text.substr(0, text.find_first_not_of(link_word_characters));
  text.remove_prefix(digits.size());
  return digits.size() == 2 * size ? from_hex(digits) : std::nullopt;
}

// The ID, seed and network of each whole link. sdk/js/src/wallet/cheque_links.js finds the same ones.
std::set<std::tuple<std::string, Bytes, Bytes>> links_in(std::string_view text) {
  constexpr std::string_view name = "cheque=";
  std::set<std::tuple<std::string, Bytes, Bytes>> links;
  while (text.contains(name)) {
    text.remove_prefix(text.find(name) + name.size());
    const std::string_view id = text.substr(0, text.find_first_of("&="));
    std::string_view rest = text.substr(id.size());
    const auto seed = take_link_bytes(rest, "&key=", link_seed_bytes);
    const auto network = take_link_bytes(rest, "&network=", link_network_bytes);
    if (seed && network) links.emplace(percent_decoded(id).value_or(""), *seed, *network);
  }
  return links;
}

// Replaces each run of at least `digits_min` hexadecimal digits after "key=".
void hide_link_keys(std::string& text, std::size_t digits_min) {
  constexpr std::string_view name = "key=";
  for (std::size_t at = text.find(name); at != std::string::npos; at = text.find(name, at)) {
    at += name.size();
    const std::size_t digits = std::min(text.find_first_not_of("0123456789abcdefABCDEF", at), text.size()) - at;
    if (digits >= digits_min) text.replace(at, digits, "(secret)");
  }
}

// Whether a key is still readable in a link that was wrapped or encoded on its way.
bool has_mangled_link_key(std::string_view original) {
  std::string text = lower(original);
  std::erase_if(text, [](char c) { return c <= ' ' || c > '~' || c == '>' || c == '\\'; });
  for (const char* name : {"key=", "key%", "key-3d"})
    for (std::size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1))
      if (std::min(text.find_first_not_of("0123456789abcdef=%-", at + 4), text.size()) - (at + 4) >=
          2 * link_seed_bytes)
        return true;
  return false;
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
  const auto links = links_in(lower(text));
  if (links.empty()) return damaged_link("a link has the form URL#cheque=...&key=...&network=..., on one line");
  if (links.size() > 1) return fail(ErrorKind::invalid_input, "the text has several cheque links; give one at a time");
  const auto& [id, seed, prefix] = *links.begin();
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
  constexpr std::size_t harmless_digits_max = 8;
  hide_link_keys(text, 2 * link_seed_bytes);
  if (has_mangled_link_key(text)) return "a cheque link is not expected here; pass it to 'zef wallet cheque claim'";
  hide_link_keys(text, harmless_digits_max + 1);
  return text;
}

}  // namespace zef::wallet
