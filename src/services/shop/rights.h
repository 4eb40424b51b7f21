// Who may ask a served wallet for what: tokens, each with a name, accounts that it may pay from, and a sum a day. They stand
// in a private file:
//
//   [{"name": "shop", "token": "<at least 32 characters>", "invoices": true, "pay_from": ["0"], "a_day": 1000000}]
//
// "0/*" in `pay_from` names account 0 and all its descendants. Every token may read. Its other permissions default to none. Values only; reading blocks.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/currency.h"

namespace zef::shop {

struct Token {
  std::string name;
  std::string token;
  bool invoices = false;
  std::vector<protocol::Uid> pay_from;
  protocol::Amount a_day;
  std::vector<protocol::Uid> subtrees{};  // those of `pay_from` whose descendants may pay too
  [[nodiscard]] bool may_pay_from(const protocol::Uid& account) const;
  [[nodiscard]] bool has_in_subtree(const protocol::Uid& account) const;
};

class Rights {
 public:
  // refused: others may read the file; invalid_input, with the place. Checked addresses must be of `network`.
  [[nodiscard]] static Result<Rights> read(const std::filesystem::path& path, const protocol::NetworkId& network,
                                           const protocol::Currency& currency = {});
  // Reads the file again, and returns whether it has changed. That invalidates all references to tokens. A file without
  // tokens revokes them all. After a failure, find() finds none until a reload succeeds, because the change may have been
  // a revocation. tokens() then keeps the last list, which payments in progress still need.
  [[nodiscard]] Result<bool> reload();
  [[nodiscard]] bool is_usable() const { return text_.has_value(); }
  // Of "Authorization: Bearer <token>"; nullptr: it is none. Takes the same time whatever is wrong.
  [[nodiscard]] const Token* find(std::string_view authorization) const;
  // A name may occur several times, as while its secret is being replaced.
  [[nodiscard]] const std::vector<Token>& tokens() const { return tokens_; }

 private:
  std::filesystem::path path_;
  protocol::NetworkId network_;
  protocol::Currency currency_;
  std::optional<Bytes> text_;  // of the file that `tokens_` are from; empty after a failed reload
  std::vector<Token> tokens_;
  std::vector<protocol::Hash> hashes_;  // of the tokens: comparing hashes leaks nothing about them
};

}  // namespace zef::shop
