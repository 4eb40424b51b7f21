#include "shop/key_uses.h"

#include <algorithm>

namespace zef::shop {
namespace {

const KeyUse* use_of(std::span<const KeyUse> uses, const std::string& name) {
  const auto found = std::ranges::find_if(uses, [&](const KeyUse& use) { return use.spender == name; });
  return found == uses.end() ? nullptr : &*found;
}

}  // namespace

bool is_of_other_token(const KeyUse& use, const Rights& rights, const Token& token) {
  return use.spender && use.spender != token.name &&
         std::ranges::count(rights.tokens(), *use.spender, &Token::name) > 0;
}

const KeyUse* use_to_repeat(std::span<const KeyUse> uses, const Token& token, const PaymentMatcher& matches) {
  const KeyUse* own = use_of(uses, token.name);
  if (own != nullptr && !own->is_shared()) return own;
  for (const KeyUse& use : uses)
    if (matches(use.payment.request)) return &use;
  const auto shared = std::ranges::find_if(uses, &KeyUse::is_shared);
  return shared == uses.end() ? nullptr : &*shared;
}

OwnUse use_to_report(std::span<const KeyUse> uses, const Rights& rights, const Token& token) {
  if (const KeyUse* own = use_of(uses, token.name)) return {own};
  OwnUse found;
  for (const KeyUse& use : uses) {
    if (is_of_other_token(use, rights, token)) continue;
    // Of an unknown spender: a token that can pay from the account, and has no other payment with the key.
    bool possible = false;
    bool contested = false;
    for (const Token& other : rights.tokens())
      if (!use.spender && other.may_pay_from(use.payment.request.account) && use_of(uses, other.name) == nullptr)
        (other.name == token.name ? possible : contested) = true;
    if (contested && !possible) continue;
    found = {&use, found.use == nullptr && !contested};
  }
  return found;
}

}  // namespace zef::shop
