// The 2,048 English words of BIP-39 (https://github.com/bitcoin/bips/blob/master/bip-0039/english.txt), in the
// alphabet's order. No two have the same first four letters. The test checks the list by its SHA-256.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace zef::crypto {

inline constexpr std::size_t recovery_words_count = 2048;
inline constexpr std::size_t recovery_word_size_max = 8;

[[nodiscard]] const std::array<std::string_view, recovery_words_count>& recovery_words();

// The index in the list of a word in lower case, or of its first four letters or more.
[[nodiscard]] std::optional<std::uint16_t> find_recovery_word(std::string_view word);

// How many letters have to be put in, taken out, replaced, or exchanged with their neighbour to make one the other.
[[nodiscard]] std::size_t letters_between(std::string_view word, std::string_view other);
// The word of the list that is the fewest letters away.
[[nodiscard]] std::string_view nearest_recovery_word(std::string_view word);

}  // namespace zef::crypto
