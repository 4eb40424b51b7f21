#include "crypto/verify_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/ed25519/dispatch.h"
#include "crypto/verify_vectors.h"

namespace zef::crypto {
namespace {

constexpr std::size_t sample = 3;              // every third vector, where all would take longer than they are worth
constexpr std::size_t large_table_sample = 7;  // 15 or more vectors: one group of every size

struct TestCase {
  SignedItem item;
  bool valid = false;
  std::string_view what;
  std::size_t number = 0;  // from 1 on, among those of the same kind
};

const std::vector<TestCase>& test_cases() {
  static std::vector<Bytes> messages;
  static const std::vector<TestCase> made = [] {
    std::vector<TestCase> all;
    for (const auto& [what, vectors] : verify_vectors())
      for (std::size_t number = 0; const VerifyVector& vector : vectors) {
        messages.push_back(from_hex(vector.message).value());  // moves no other message's bytes
        const auto signature = Signature::parse_hex(std::string(vector.r) + std::string(vector.s));
        const SignedItem item{PublicKey::parse_hex(vector.key).value(), messages.back(), signature.value()};
        all.push_back({.item = item, .valid = vector.valid, .what = what, .number = ++number});
      }
    return all;
  }();
  return made;
}

// Calls `verify(first, count)` for groups of the sizes that a path treats differently.
void in_groups(std::size_t total, const std::function<void(std::size_t first, std::size_t count)>& verify) {
  for (std::size_t first = 0, size = 1; first < total; first += size, size = size == 8 ? 1 : 2 * size)
    verify(first, std::min(size, total - first));
}

Verifier in_groups_with_tables(VerifyPath path, const ed25519::TableShape& shape) {
  return [path, shape](std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
    ed25519::TableMemory memory(shape, 8);
    in_groups(items.size(), [&](std::size_t first, std::size_t count) {
      std::vector<PublicKey> keys;
      for (const SignedItem& item : items.subspan(first, count)) keys.push_back(item.key);
      const auto tables = memory.tables().first(count);
      ed25519::make_key_tables(path, shape, keys, tables);
      ed25519::verify_with_tables(path, shape, items.subspan(first, count), tables, valid.subspan(first, count));
    });
  };
}

}  // namespace

Result<void> check_verifier(std::string_view name, const Verifier& verifier, std::size_t turns, std::size_t every) {
  std::vector<TestCase> asked;
  for (std::size_t i = 0; i < test_cases().size(); i += every) asked.push_back(test_cases()[i]);
  std::vector<SignedItem> items(asked.size());
  std::vector<std::uint8_t> valid(asked.size());
  for (std::size_t turn = 0; turn < turns; ++turn) {
    if (turn > 0) std::ranges::rotate(asked, asked.begin() + 1);
    std::ranges::transform(asked, items.begin(), &TestCase::item);
    verifier(items, valid);
    for (std::size_t i = 0; i < asked.size(); ++i) {
      if (valid[i] == (asked[i].valid ? 1 : 0)) continue;
      return fail(ErrorKind::refused,
                  fmt::format("signature verification does not follow the protocol: {} {} test signature {} with {}; "
                              "select another implementation with ZEF_VERIFY",
                              name, asked[i].valid ? "refuses" : "accepts", asked[i].number, asked[i].what));
    }
  }
  return {};
}

Result<void> check_verification() {
  ZEF_TRY_ASSIGN(const VerifyPath chosen, chosen_verify_path());
  return check_verification(chosen);
}

Result<void> check_verification(VerifyPath path) {
  const std::string name(name_of(path));
  const auto many = [path](auto items, auto valid) { verify_many(items, valid, path); };
  if (path == VerifyPath::libsodium) return check_verifier(name, many, 1);  // one by one in any case
  ZEF_TRY(check_verifier(name, many, 2));
  const auto few = [many](std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
    in_groups(items.size(), [&](std::size_t first, std::size_t count) {
      many(items.subspan(first, count), valid.subspan(first, count));
    });
  };
  ZEF_TRY(check_verifier(name + " in small batches", few, 1, sample));
  const auto alone = [many](std::span<const SignedItem> items, std::span<std::uint8_t> valid) {
    for (std::size_t i = 0; i < items.size(); ++i) many(items.subspan(i, 1), valid.subspan(i, 1));
  };
  ZEF_TRY(check_verifier(name + ", one at a time,", alone, 1, sample));
  ZEF_TRY(check_verifier(name + " with key tables", in_groups_with_tables(path, ed25519::small_key_shape), 1, sample));
  return check_verifier(name + " with large key tables", in_groups_with_tables(path, ed25519::large_key_shape), 1,
                        large_table_sample);
}

}  // namespace zef::crypto
