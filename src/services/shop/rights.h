// Who may ask a served wallet for what: tokens, each with a name, accounts that it may pay from, and a sum a day. They stand
// in a private file:
//
//   [{"name": "shop", "token": "<at least 32 characters>", "invoices": true, "pay_from": ["0"], "a_day": 1000000}]
//
// Every token may read. Its other permissions default to none. Values only; reading blocks.
#pragma once

#include <algorithm>
#include <filesystem>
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
  [[nodiscard]] bool may_pay_from(const protocol::Uid& account) const {
    return std::ranges::find(pay_from, account) != pay_from.end();
  }
};

class Rights {
 public:
  // refused: others may read the file; invalid_input, with the place. Checked addresses must be of `network`.
  [[nodiscard]] static Result<Rights> read(const std::filesystem::path& path, const protocol::NetworkId& network,
                                           const protocol::Currency& currency = {});
  // Of "Authorization: Bearer <token>"; nullptr: it is none. Takes the same time whatever is wrong.
  [[nodiscard]] const Token* find(std::string_view authorization) const;
  // A name may occur several times, as while its secret is being replaced.
  [[nodiscard]] const std::vector<Token>& tokens() const { return tokens_; }

 private:
  std::vector<Token> tokens_;
  std::vector<protocol::Hash> hashes_;  // of the tokens: comparing hashes leaks nothing about them
};

}  // namespace zef::shop
