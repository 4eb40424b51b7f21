#include "shop/rights.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "codec/json_parser.h"
#include "crypto/sha256.h"
#include "files/files.h"
#include "files/private_file.h"
#include "protocol/address.h"
#include "rest/request.h"

namespace zef::shop {
namespace {

constexpr std::uint64_t file_bytes_max = 1U << 20;
constexpr std::size_t token_length_min = 32;

struct TokenEntry {
  std::string name;
  std::string token;
  bool invoices = false;
  std::vector<std::string> pay_from;
  protocol::Amount a_day;
  static constexpr auto fields = codec::fields<&TokenEntry::name, &TokenEntry::token, &TokenEntry::invoices,
                                               &TokenEntry::pay_from, &TokenEntry::a_day>;
};

std::expected<std::vector<Token>, std::string> parse_tokens(std::string_view text, const protocol::NetworkId& network,
                                                            const protocol::Currency& currency) {
  ZEF_TRY_ASSIGN(auto& json, codec::parse_json(text, codec::RepeatedNames::refuse_different));
  for (codec::Json& entry : json) {
    if (!entry.is_object()) continue;
    entry.emplace("invoices", false);
    entry.emplace("pay_from", codec::Json::array());
    codec::Json& limit = entry.emplace("a_day", 0).first.value();
    if (!limit.is_string()) continue;
    const auto units = currency.read(limit.get_ref<const std::string&>());
    if (!units) return std::unexpected("a_day: " + units.error().message);
    limit = units->value();
  }
  ZEF_TRY_ASSIGN(const auto& entries, codec::from_json<std::vector<TokenEntry>>(json.dump()));
  std::vector<Token> tokens;
  for (const TokenEntry& entry : entries) {
    Token& token = tokens.emplace_back(Token{entry.name, entry.token, entry.invoices, {}, entry.a_day});
    for (const std::string& written : entry.pay_from) {
      const bool is_subtree = written.ends_with("/*");
      auto account = protocol::parse_address(network, written.substr(0, written.size() - (is_subtree ? 2 : 0)));
      if (!account) return std::unexpected(fmt::format("pay_from of '{}': {}", entry.name, account.error().message));
      if (is_subtree) token.subtrees.push_back(*account);
      token.pay_from.push_back(std::move(*account));
    }
  }
  return tokens;
}

}  // namespace

bool Token::has_in_subtree(const protocol::Uid& account) const {
  return std::ranges::any_of(subtrees, [&](const protocol::Uid& root) {
    return root.depth() <= account.depth() && std::ranges::equal(root.parts(), account.parts().first(root.depth()));
  });
}

bool Token::may_pay_from(const protocol::Uid& account) const {
  return std::ranges::find(pay_from, account) != pay_from.end() || has_in_subtree(account);
}

Result<Rights> Rights::read(const std::filesystem::path& path, const protocol::NetworkId& network,
                            const protocol::Currency& currency) {
  Rights rights;
  rights.path_ = path;
  rights.network_ = network;
  rights.currency_ = currency;
  ZEF_TRY(rights.reload());
  if (!rights.tokens_.empty()) return rights;
  return fail(ErrorKind::invalid_input,
              fmt::format("{}: the file has no tokens, so no request could be authorised", path.string()));
}

Result<bool> Rights::reload() {
  std::optional<Bytes> before = std::exchange(text_, std::nullopt);
  ZEF_TRY(files::open_private_file(path_));
  ZEF_TRY_ASSIGN(auto& text, files::read_file(path_, file_bytes_max));
  if (text == before) {
    text_ = std::move(before);
    return false;
  }
  auto tokens = parse_tokens(as_text(text), network_, currency_);
  const auto wrong = [&](std::string_view what) {
    return fail(ErrorKind::invalid_input, fmt::format("{}: {}", path_.string(), what));
  };
  if (!tokens) return wrong(tokens.error());
  std::vector<protocol::Hash> hashes;
  for (const Token& token : *tokens) {
    const bool plain = !token.name.empty() && std::ranges::all_of(token.name, [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
    });
    if (!plain) return wrong(fmt::format("'{}' cannot name a token: use letters, digits, '-' and '_'", token.name));
    const auto is_twin = [&](const Token& other) { return other.name == token.name && other.token == token.token; };
    if (std::ranges::count_if(*tokens, is_twin) > 1)
      return wrong(fmt::format("two tokens named '{}' have the same secret: generate a new one", token.name));
    if (token.token.size() < token_length_min)
      return wrong(fmt::format(
          "the token of '{}' is short enough to be guessed: generate one with 'openssl rand -hex 32'", token.name));
    hashes.push_back(crypto::sha256(as_bytes(token.token)));
  }
  tokens_ = std::move(*tokens);
  hashes_ = std::move(hashes);
  text_ = std::move(text);
  return true;
}

const Token* Rights::find(std::string_view authorization) const {
  const protocol::Hash hash = crypto::sha256(as_bytes(rest::bearer_token(authorization)));
  const Token* found = nullptr;
  for (std::size_t i = 0; i < tokens_.size(); ++i)
    if (hashes_[i] == hash) found = &tokens_[i];
  return is_usable() ? found : nullptr;
}

}  // namespace zef::shop
