// Text of the wallet's commands: accounts from arguments, operations and failures in words and as JSON. Values only.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "protocol/currency.h"
#include "terminal/command.h"
#include "wallet/wallet.h"

namespace zef::wallet_app {

using protocol::Currency;

template <class T>
[[nodiscard]] bool contains(const std::vector<T>& all, const T& one) {
  return std::ranges::find(all, one) != all.end();
}

// "3/0/17". Names and checked addresses are replaced by such UIDs beforehand (account_names.h).
[[nodiscard]] Result<protocol::Uid> parse_account(const std::string& text);
[[nodiscard]] Result<std::vector<protocol::Uid>> parse_account_list(const std::vector<std::string>& texts);
// A UID, or a deposit address that AccountNames::replace_payee() has verified.
[[nodiscard]] Result<protocol::Payee> parse_recipient(const std::string& text);
// "account 1", "customer 42 of account 1".
[[nodiscard]] std::string payee_text(const protocol::Payee& payee);

// Adds the checked `address` beside the member `account`, and `new_address` beside `new_account`.
[[nodiscard]] codec::Json with_addresses(const protocol::NetworkId& network, codec::Json object);
// A line with the checked addresses of the accounts that the operation pays or opens; empty if there are none.
[[nodiscard]] std::string addresses_line(const protocol::NetworkId& network, const protocol::Operation& operation);

// A memo in double quotes, which nothing in it can close.
[[nodiscard]] std::string quoted_memo(ByteView memo);
// "1 account", "1,200 accounts".
[[nodiscard]] std::string counted(std::size_t count, std::string_view noun);
// "a, b, c and 2 more", with at most `shown` items.
[[nodiscard]] std::string abridged(const std::vector<std::string>& items, std::size_t shown = 3);
// "transfer", "open", ...
[[nodiscard]] std::string_view name_of(const protocol::Operation& operation);
// "pays 500 to account 1", "opens account 2/0 with a balance of 100", ...
[[nodiscard]] std::string in_words(const protocol::Operation& operation, const Currency& currency);

// The failure with its amounts in the currency, if it is a lack of funds.
[[nodiscard]] client::Failure in_currency(client::Failure failure, const Currency& currency);
// What became of an operation, and what to do about it; one line.
[[nodiscard]] std::string in_words(const client::Failure& failure);
[[nodiscard]] terminal::ExitCode exit_code_for(client::FailureKind kind);

// Puts the amount under `key` and, always as a string, under `key`_text. Many readers keep numbers as doubles, so
// beyond 2^53 `key` is a string too: a number would be read as another amount.
void put_amount(codec::Json& json, const std::string& key, protocol::Amount amount);
[[nodiscard]] codec::Json request_json(const protocol::Request& request);
// Also has the `id` of each payment, and of the first one at the top. Until a request is certified, a rival may take its IDs.
[[nodiscard]] codec::Json certified_json(const protocol::Request& request);
[[nodiscard]] codec::Json account_json(const wallet::AccountView& account);
[[nodiscard]] codec::Json history_json(const wallet::HistoryEntry& entry);
[[nodiscard]] std::vector<std::string> history_row(const wallet::HistoryEntry& entry, const Currency& currency);
// "2026-11-27 21:05:09", UTC.
[[nodiscard]] std::string time_text(std::uint64_t at_ms);
// "open", "being opened", "given away", "closed", and whether an operation is pending.
[[nodiscard]] std::string status_text(const wallet::AccountView& account, const Currency& currency);
// An object with these members of `value`, under their own names.
template <auto... Members>
[[nodiscard]] codec::Json members_json(const auto& value) {
  return {{codec::member_name<Members>, codec::to_json(value.*Members)}...};
}
// The members of `first`, then those of `second`.
[[nodiscard]] codec::Json json_with(codec::Json first, const codec::Json& second);

}  // namespace zef::wallet_app
