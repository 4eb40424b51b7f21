// The public keys that wallet commands print, and that they take as new owners. A typing error in such a key loses the
// account, so they are printed with check characters. Thread rule: the main thread; blocking.
#pragma once

#include "wallet_app/session.h"

namespace zef::wallet_app {

// terminal::public_key_from(), which also names a file of another kind.
[[nodiscard]] Result<protocol::PublicKey> parse_key(const std::string& text);

// Prints the checked key, or with `as_json`, `json` and the checked key.
void print_checked_key(const protocol::PublicKey& key, const codec::Json& json, bool as_json);

// Refuses any of `texts` that is a key without check characters, unless `wallet` has it. A file's key was not typed.
[[nodiscard]] Result<void> refuse_unchecked_keys(const std::vector<std::string>& texts, wallet::Wallet* wallet);

}  // namespace zef::wallet_app
