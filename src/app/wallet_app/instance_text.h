// Text of swaps and settlements: their terms, the missing locks and the next commands, in words and as
// JSON. Values only.
#pragma once

#include <string>
#include <vector>

#include "wallet_app/text.h"

namespace zef::wallet_app {

// "3/7"; an instance is named by its UID, which looks like an account's.
[[nodiscard]] Result<protocol::Uid> parse_instance(const std::string& text);
// Refuses an account that is named twice.
[[nodiscard]] Result<std::vector<protocol::Uid>> parse_participants(const std::vector<std::string>& texts);
// {"1:2:500", ...}: FROM:TO:AMOUNT each.
[[nodiscard]] Result<std::vector<protocol::Leg>> parse_legs(const std::vector<std::string>& texts,
                                                            const Currency& currency);
[[nodiscard]] codec::Json legs_json(const std::vector<protocol::Leg>& legs);
// Those that pay, each once, in the order of the legs: they have to take part. At least two, at most 16.
[[nodiscard]] Result<std::vector<protocol::Uid>> payers_of(const std::vector<protocol::Leg>& legs);

// "swap" or "settlement"; and the word in the commands: "swap" or "settle".
[[nodiscard]] std::string_view name_of_kind(bool swap);
[[nodiscard]] std::string_view group_of_kind(bool swap);
// "confirmed", "aborted"; "open" while there is none.
[[nodiscard]] std::string_view in_words(const std::optional<protocol::Decision>& decision);
// "1, 2 and 3".
[[nodiscard]] std::string list_of(const std::vector<protocol::Uid>& uids);

// Whether the instance is undecided and can only be aborted.
[[nodiscard]] bool is_dead(const wallet::InstanceReport& report);
// What is wrong with joining, if the wallet's accounts are to lock or to keep waiting: an account that can never lock,
// one that could still change before it locks, one that cannot pay, one that holds less than `at_least` and would
// be received. One line that says what to do; empty: nothing is wrong.
[[nodiscard]] std::string objection(const wallet::InstanceReport& report, protocol::Amount at_least,
                                    const Currency& currency);

// Lines with the participants and their states, the effect on this wallet, and the missing locks.
[[nodiscard]] std::string report_text(const wallet::InstanceReport& report, const Currency& currency);
// The commands that this wallet can give next, complete; `flags` as the person gave them ("--dir town").
[[nodiscard]] std::vector<std::string> next_commands(const wallet::InstanceReport& report, const std::string& flags);

[[nodiscard]] codec::Json report_json(const wallet::InstanceReport& report);

}  // namespace zef::wallet_app
