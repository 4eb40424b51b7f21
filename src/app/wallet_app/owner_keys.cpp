#include "wallet_app/owner_keys.h"

#include "protocol/checked_key.h"
#include "wallet_app/text.h"
#include "wallet_app/wrong_file.h"

namespace zef::wallet_app {

using namespace terminal;

Result<protocol::PublicKey> parse_key(const std::string& text) {
  return naming_wrong_file(text, FileKind::public_key, public_key_from(text));
}

void print_checked_key(const protocol::PublicKey& key, const codec::Json& json, bool as_json) {
  const std::string checked = protocol::checked_key(key);
  if (as_json) return print_json(json_with(json, {{"checked_key", checked}}));
  print_out(checked + "\n");
}

Result<void> refuse_unchecked_keys(const std::vector<std::string>& texts, wallet::Wallet* wallet) {
  for (const std::string& text : texts) {
    const auto key = unchecked_key_in(text);
    if (!key || (wallet != nullptr && wallet->keys().has_key(*key).value_or(false))) continue;
    // The checked form is not shown: it would make a typing error look verified.
    return invalid_usage(
        "key {} has no check characters, so a typing error in it would lose the money; use the checked key that its "
        "owner's 'zef wallet key' prints, or a file with the key",
        key->hex());
  }
  return {};
}

}  // namespace zef::wallet_app
