#include "crypto/recovery_phrase.h"

#include <openssl/evp.h>
#include <sodium.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "base/check.h"
#include "codec/text.h"
#include "crypto/recovery_words.h"
#include "crypto/secret_text.h"
#include "crypto/sha256.h"

namespace zef::crypto {
namespace {

constexpr std::size_t word_bits = 11;
constexpr std::size_t words_max = 24;
constexpr std::size_t new_entropy_size = 16;
constexpr std::size_t seed_size = 64;
constexpr int seed_rounds = 2048;

// Of n bytes n / 4 bits are the checksum.
constexpr bool is_entropy_size(std::size_t size) { return size >= 16 && size <= 32 && size % 4 == 0; }
constexpr bool is_words_count(std::size_t count) { return count >= 12 && count <= words_max && count % 3 == 0; }

// The indexes of a phrase's words in the list, two bytes each.
class WordIndexes {
 public:
  void add(std::uint16_t index) { set(count_++, index); }
  void set(std::size_t word, std::uint16_t index) {
    bytes_.data()[2 * word] = static_cast<std::uint8_t>(index >> 8U);
    bytes_.data()[2 * word + 1] = static_cast<std::uint8_t>(index);
  }
  [[nodiscard]] std::uint16_t operator[](std::size_t word) const {
    const ByteView bytes = bytes_.view();
    return static_cast<std::uint16_t>((bytes[2 * word] << 8U) | bytes[2 * word + 1]);
  }
  [[nodiscard]] std::size_t size() const { return count_; }

 private:
  SecretBytes bytes_{2 * words_max};
  std::size_t count_ = 0;
};

WordIndexes indexes_of(ByteView entropy) {
  SecretBytes bits(entropy.size() + 1);
  std::ranges::copy(entropy, bits.data());
  bits.data()[entropy.size()] = sha256(entropy).bytes[0];
  WordIndexes indexes;
  for (std::size_t word = 0; word < entropy.size() * 3 / 4; ++word) {
    std::uint16_t index = 0;
    for (std::size_t bit = word * word_bits; bit < (word + 1) * word_bits; ++bit)
      index = static_cast<std::uint16_t>((index << 1U) | ((bits.view()[bit / 8] >> (7 - bit % 8)) & 1U));
    indexes.add(index);
  }
  return indexes;
}

// Nothing if the checksum is another.
std::optional<SecretBytes> entropy_of(const WordIndexes& indexes) {
  SecretBytes bits(indexes.size() * word_bits / 8 + 1);
  for (std::size_t bit = 0; bit < indexes.size() * word_bits; ++bit) {
    const unsigned set = (indexes[bit / word_bits] >> (word_bits - 1 - bit % word_bits)) & 1U;
    bits.data()[bit / 8] |= static_cast<std::uint8_t>(set << (7 - bit % 8));
  }
  SecretBytes entropy = secret_copy(bits.view().first(indexes.size() / 3 * 4));
  const std::size_t checked = indexes.size() / 3;  // bits
  const std::uint8_t difference = bits.view()[entropy.size()] ^ sha256(entropy.view()).bytes[0];
  if (difference >> (8 - checked) != 0) return std::nullopt;
  return entropy;
}

// ---- text as people write it

constexpr char nothing = 0;

// A small letter, a digit, a space between words, nothing, or '?' for what no word of the list has.
char plain(std::uint32_t code) {
  constexpr std::uint32_t full_width = 0xff01 - 0x21;
  if (code >= 0xff01 && code <= 0xff5e) code -= full_width;
  if (code >= 'A' && code <= 'Z') return static_cast<char>(code - 'A' + 'a');
  if ((code >= 'a' && code <= 'z') || (code >= '0' && code <= '9')) return static_cast<char>(code);
  const codec::Decoration decoration = codec::decoration_of(code);
  if (decoration == codec::Decoration::invisible) return nothing;
  return code < 0x80 || decoration != codec::Decoration::none ? ' ' : '?';
}

// Not longer than the text.
SecretBytes plain_words(ByteView text) {
  SecretBytes buffer(text.size());
  std::size_t size = 0;
  while (!text.empty()) {
    const codec::Character character = codec::first_character(text);
    text = text.subspan(character.size);
    if (const char letter = plain(character.code); letter != nothing)
      buffer.data()[size++] = static_cast<std::uint8_t>(letter);
  }
  return secret_copy(buffer.view().first(size));
}

// The words of plain text. If they are numbered from 1 without a gap, as in columns, the numbers give their order.
std::vector<std::string_view> ordered_words(std::string_view text) {
  constexpr std::string_view separators = " 0123456789";
  std::vector<std::string_view> written, numbered(words_max);
  for (std::size_t number = 0; !text.empty();) {
    const std::string_view word = text.substr(0, text.find_first_of(separators));
    if (word.empty()) {
      const auto digits = std::from_chars(text.begin(), text.end(), number).ptr - text.begin();
      text.remove_prefix(std::max<std::size_t>(static_cast<std::size_t>(digits), 1));
      continue;
    }
    written.push_back(word);
    if (number >= 1 && number <= words_max) numbered[number - 1] = word;
    number = 0;
    text.remove_prefix(word.size());
  }
  numbered.resize(written.size());
  return std::ranges::count(numbered, "") == 0 ? numbered : written;
}

Error unknown_word(std::size_t number, std::string_view word) {
  constexpr std::size_t shown_max = 20;
  const std::string shown(word.substr(0, shown_max));
  return {ErrorKind::invalid_input, "word " + std::to_string(number) + " of the recovery phrase, '" + shown +
                                        "', is not in the word list; the nearest is '" +
                                        std::string(nearest_recovery_word(shown)) + "'"};
}

// All are words of the list. The likely mistake is a word one letter away from the right one; with 12 words, one in
// sixteen of the others fits by chance.
Error wrong_checksum(WordIndexes indexes) {
  constexpr std::size_t named_max = 3;
  std::string message = "not a valid recovery phrase: a word is wrong, or the words are in the wrong order";
  std::size_t named = 0;
  const auto& words = recovery_words();
  for (std::size_t i = 0; i < indexes.size(); ++i) {
    const std::uint16_t given = indexes[i];
    for (std::uint16_t other = 0; other < words.size() && named < named_max; ++other) {
      if (other == given || letters_between(words[given], words[other]) != 1) continue;
      indexes.set(i, other);
      if (!entropy_of(indexes)) continue;
      message += named++ == 0 ? "; perhaps " : ", or ";
      message += "word " + std::to_string(i + 1) + " is '" + std::string(words[other]) + "' and not '" +
                 std::string(words[given]) + "'";
    }
    indexes.set(i, given);
  }
  return {ErrorKind::invalid_input, std::move(message)};
}

}  // namespace

RecoveryPhrase RecoveryPhrase::generate() {
  SecretBytes entropy(new_entropy_size);
  randombytes_buf(entropy.data(), entropy.size());
  return RecoveryPhrase(std::move(entropy));
}

Result<RecoveryPhrase> RecoveryPhrase::from_entropy(ByteView entropy) {
  if (!is_entropy_size(entropy.size()))
    return fail(ErrorKind::invalid_input, "a recovery phrase encodes 16, 20, 24, 28 or 32 bytes");
  return RecoveryPhrase(secret_copy(entropy));
}

Result<RecoveryPhrase> RecoveryPhrase::parse(ByteView text) {
  if (text.size() > recovery_text_size_max)
    return fail(ErrorKind::invalid_input, "the input is too long for a recovery phrase");
  const SecretBytes letters = plain_words(text);
  WordIndexes indexes;
  std::size_t count = 0;
  for (const std::string_view word : ordered_words(as_text(letters.view()))) {
    const auto index = find_recovery_word(word);
    if (!index) return std::unexpected(unknown_word(count + 1, word));
    if (count++ < words_max) indexes.add(*index);
  }
  if (!is_words_count(count))
    return fail(ErrorKind::invalid_input,
                "a recovery phrase has 12, 15, 18, 21 or 24 words, but this one has " + std::to_string(count));
  auto entropy = entropy_of(indexes);
  if (!entropy) return std::unexpected(wrong_checksum(std::move(indexes)));
  return RecoveryPhrase(std::move(*entropy));
}

SecretBytes RecoveryPhrase::text() const {
  const WordIndexes indexes = indexes_of(entropy());
  SecretBytes buffer(indexes.size() * (recovery_word_size_max + 1));
  std::size_t size = 0;
  for (std::size_t i = 0; i < indexes.size(); ++i) {
    if (i > 0) buffer.data()[size++] = ' ';
    for (const char letter : recovery_words()[indexes[i]]) buffer.data()[size++] = static_cast<std::uint8_t>(letter);
  }
  return secret_copy(buffer.view().first(size));
}

SecretBytes RecoveryPhrase::seed(ByteView password) const {
  const SecretBytes words = text();
  Bytes salt = to_bytes(std::string_view("mnemonic"));
  append(salt, password);
  SecretBytes seed(seed_size);
  ZEF_CHECK(PKCS5_PBKDF2_HMAC(as_text(words.view()).data(), static_cast<int>(words.size()), salt.data(),
                              static_cast<int>(salt.size()), seed_rounds, EVP_sha512(), static_cast<int>(seed.size()),
                              seed.data()) == 1);
  return seed;
}

}  // namespace zef::crypto
